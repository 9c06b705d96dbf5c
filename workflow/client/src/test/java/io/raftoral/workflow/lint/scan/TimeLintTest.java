package io.raftoral.workflow.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.lint.javac.WorkflowProcessor;
import io.raftoral.workflow.lint.scan.Programs.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import javax.tools.Diagnostic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Notes about missed failures, timeouts and clocks, which must fail no build. */
class TimeLintTest {
  private static final String STEPS =
      """

      @SideEffect(timeout = "1s") int charge() { return 1; } @SideEffect void mail() {}
      @SideEffectDefaults(totalTimeout = "1h")
      static class Bank { @SideEffect void send() {} @SideEffect(totalTimeout = "") void unlimited() {} }
      """;

  @Test
  void exactlyTheWrongProgramsGetANoteUnderTheStrictestPolicy(@TempDir Path directory)
      throws IOException {
    List<Program> programs =
        Programs.read("time.txt").stream()
            .map(each -> new Program(each.name(), "", each.body() + STEPS).inEdition(2))
            .toList();

    var diagnostics =
        Programs.compile(
            directory,
            programs,
            List.of("-processor", WorkflowProcessor.class.getName(), "-Araftoral.lint=error"));

    assertThat(diagnostics).allMatch(each -> each.getKind() == Diagnostic.Kind.NOTE);
    assertThat(programs)
        .allSatisfy(
            program -> {
              String expected =
                  program.body().lines().findFirst().orElseThrow().substring(2).strip();
              assertThat(diagnostics.stream().map(each -> each.getMessage(Locale.ROOT)))
                  .filteredOn(each -> each.contains("(" + program.name() + ".java"))
                  .hasSize(expected.isEmpty() ? 0 : 1)
                  .allMatch(each -> each.contains(expected));
            });
  }
}
