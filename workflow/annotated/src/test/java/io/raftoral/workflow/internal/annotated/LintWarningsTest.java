package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests where lint warnings are written, with and without an SLF4J provider. Each test starts a
 * JVM, because SLF4J selects its provider only once.
 */
class LintWarningsTest {
  private static final String WARNING = "[locale]";

  @TempDir private Path directory;

  @DistributedWorkflow
  public static class Shout {
    @SuppressWarnings("StringCaseLocaleUsage") // the mistake that the lint reports
    public String run(String word) {
      return word.toUpperCase();
    }
  }

  static final class Launcher {
    private Launcher() {}

    public static void main(String[] arguments) {
      RegistrationLint.check(Shout.class, LintPolicy.DEFAULT);
    }
  }

  @Test
  @Tag("long")
  void warningsGoToStandardErrorWithoutAProvider() throws Exception {
    assertThat(standardError(entry -> !entry.matches(".*(slf4j-(?!api)|logback-)[^/]*\\.jar")))
        .contains("No SLF4J providers")
        .containsOnlyOnce(WARNING);
  }

  @Test
  void warningsGoOnlyToTheProviderIfThereIsOne() throws Exception {
    assertThat(standardError(_ -> true)).doesNotContain(WARNING);
    assertThat(directory.resolve("log")).content().containsOnlyOnce(WARNING);
  }

  private String standardError(Predicate<String> onClassPath) throws Exception {
    Path errors = directory.resolve("errors");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Dorg.slf4j.simpleLogger.logFile=" + directory.resolve("log"),
                "-cp",
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                    .filter(onClassPath)
                    .collect(Collectors.joining(File.pathSeparator)),
                Launcher.class.getName())
            .redirectError(errors.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
      String output = Files.readString(errors);
      assertThat(process.exitValue()).as(output).isZero();
      return output;
    } finally {
      process.destroyForcibly();
    }
  }
}
