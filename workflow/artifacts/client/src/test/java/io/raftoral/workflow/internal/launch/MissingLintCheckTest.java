package io.raftoral.workflow.internal.launch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Workflow;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs javac in a process of its own, with the class paths that an application's build has. */
@Timeout(300)
class MissingLintCheckTest {
  private static final String READS_THE_CLOCK =
      """
      import io.raftoral.workflow.annotation.*;
      @DistributedWorkflow public class Shop {
        public long run() { return System.currentTimeMillis(); }
      }
      """;
  private static final String PLAIN =
      """
      import io.raftoral.workflow.*;
      class Shop {
        Object type = WorkflowType.of("echo", 1, String.class, String.class, (_, in) -> in);
      }
      """;
  private static final String CLIENT = "class Shop { io.raftoral.workflow.RaftoralClient client; }";

  @TempDir private Path directory;

  private record Compilation(int exitCode, String output) {}

  @ParameterizedTest(name = "{index}")
  @ValueSource(strings = {READS_THE_CLOCK, PLAIN})
  @Tag("long")
  void aBuildThatCannotFindTheLintFailsWithTheLinesToAdd(String source) throws Exception {
    Compilation compilation = javac(source, "-proc:full");

    assertThat(compilation.exitCode()).isOne();
    assertThat(compilation.output())
        .contains("<annotationProcessorPaths>", "annotationProcessor(", "1 error");
  }

  @Test
  @Tag("long")
  void theLintRunsFromTheProcessorPath() throws Exception {
    Compilation compilation =
        javac(READS_THE_CLOCK, "-processorpath", System.getProperty("java.class.path"));

    assertThat(compilation.exitCode()).isOne();
    assertThat(compilation.output())
        .contains("currentTimeMillis")
        .doesNotContain("<annotationProcessorPaths>");
  }

  @Test
  void aBuildWithoutWorkflowsNeedsNoLint() throws Exception {
    assertThat(javac(CLIENT, "-proc:full")).isEqualTo(new Compilation(0, ""));
  }

  @Test
  void aBuildThatTurnsTheLintOffDoesNotNeedIt() throws Exception {
    assertThat(javac(READS_THE_CLOCK, "-proc:full", "-Araftoral.lint=off"))
        .isEqualTo(new Compilation(0, ""));
  }

  private Compilation javac(String source, String... options) throws Exception {
    List<String> classPath = new ArrayList<>();
    for (Class<?> type : List.of(Workflow.class, MissingLintCheck.class, Nullable.class)) {
      classPath.add(
          Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString());
    }
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "javac").toString());
    command.addAll(List.of("-cp", String.join(File.pathSeparator, classPath)));
    command.addAll(List.of(options));
    command.add(Files.writeString(directory.resolve("Shop.java"), source).toString());
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    // The JVM would announce these options.
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Compilation(process.waitFor(), output);
  }
}
