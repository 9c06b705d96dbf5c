package io.raftoral.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that only the readers of stored data know a cluster format below 10 (decision 0023). It
 * reads the sources, because the compiler inlines constants.
 */
class OldFormatsTest {
  private static final Path ROOT =
      Path.of(System.getProperty("raftoral.root")).toAbsolutePath().normalize();

  private static final List<String> READERS =
      List.of(
          "io/raftoral/workflow/internal/engine/state/",
          "io/raftoral/workflow/internal/payload/",
          "io/raftoral/workflow/internal/wire/Format.java",
          "io/raftoral/workflow/internal/base/RecordedRule.java",
          // A RaftServer has formats of its own.
          "io/raftoral/server/ReplicatedSettings.java");

  private static final Pattern OLD_FORMAT =
      Pattern.compile(
          String.join(
              "|",
              "\\bFormat\\.FIRST\\b",
              "\\bFormat\\.[A-Z]+ - \\d",
              "\\bOldLogRule\\b",
              "[fF]ormat(\\(\\))? (?:[<>]=?|[=!]=) [1-9]\\b",
              "(Payloads\\.of|[a-z]Format|isIn)\\([1-9][,)]"));

  @Test
  void onlyTheReadersOfStoredDataKnowOldFormats() throws IOException {
    List<Path> sources = mainSources();
    List<String> uses = new ArrayList<>();
    for (Path file : sources) {
      if (READERS.stream().noneMatch(file.toUri().getPath()::contains)) {
        OLD_FORMAT
            .matcher(Files.readString(file))
            .results()
            .forEach(use -> uses.add(ROOT.relativize(file) + ": " + use.group()));
      }
    }

    assertThat(sources).anyMatch(file -> file.endsWith("ClusterCapabilities.java"));
    assertThat(uses).as("uses that need a RecordedRule instead").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"Format.FIRST", "Format.TENTH - 1", "run.format() >= 6", "Payloads.of(8)"})
  void theCheckRecognizesAnOldFormat(String code) {
    assertThat(code).containsPattern(OLD_FORMAT);
  }

  private static List<Path> mainSources() throws IOException {
    List<Path> sources = new ArrayList<>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes attributes) {
            return Stream.of("target", "node_modules", ".git", "src/test").anyMatch(dir::endsWith)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (file.toUri().getPath().matches(".*/src/main/.*\\.java")) {
              sources.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return sources;
  }
}
