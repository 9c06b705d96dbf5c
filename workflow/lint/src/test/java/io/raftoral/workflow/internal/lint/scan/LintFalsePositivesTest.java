package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.RawNode;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.lint.Severity;
import java.io.IOException;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.LineNumber;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Measures the lint's false positives on the Raft core. The simulator shows that this code is
 * deterministic, so every finding is false.
 */
class LintFalsePositivesTest {
  /** The lint may report at most one false positive per this many executable lines. */
  private static final int LINES_PER_FALSE_ALARM = 1_000;

  @Test
  void theRaftCoreCausesFewFalsePositives() throws IOException, URISyntaxException {
    List<String> classes = coreClasses();
    ClassIndex index = new ClassIndex(ClassSource.of(RawNode.class.getClassLoader()));

    List<Finding> alarms =
        Scan.ofAll(index, classes).stream()
            .filter(each -> each.rule().severity() == Severity.ERROR)
            .toList();

    long lines = classes.stream().mapToLong(name -> executableLines(index, name)).sum();
    String messages = alarms.stream().map(Finding::message).collect(Collectors.joining("\n"));
    assertThat(lines).isGreaterThan(1_500);
    assertThat(alarms.size())
        .as("%d lines%n%s", lines, messages)
        .isLessThanOrEqualTo((int) (lines / LINES_PER_FALSE_ALARM));
  }

  private static List<String> coreClasses() throws IOException, URISyntaxException {
    Path location =
        Path.of(RawNode.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    if (Files.isDirectory(location)) {
      return classesBelow(location);
    }
    try (FileSystem jar = FileSystems.newFileSystem(location)) {
      return classesBelow(jar.getPath("/"));
    }
  }

  private static List<String> classesBelow(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files
          .map(file -> root.relativize(file).toString().replace('\\', '/'))
          .filter(file ->
              file.endsWith(".class") && !file.contains("/driver/") && !file.contains("-info"))
          .map(file -> file.substring(0, file.length() - ".class".length()))
          .sorted()
          .toList();
    }
  }

  private static long executableLines(ClassIndex index, String name) {
    Set<Integer> lines = new TreeSet<>();
    for (MethodModel method : Objects.requireNonNull(index.find(name)).methods()) {
      method
          .code()
          .ifPresent(code ->
              code.forEach(element -> {
                if (element instanceof LineNumber number) {
                  lines.add(number.line());
                }
              }));
    }
    return lines.size();
  }
}
