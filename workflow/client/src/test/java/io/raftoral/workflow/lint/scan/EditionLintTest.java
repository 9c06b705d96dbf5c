package io.raftoral.workflow.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.lint.javac.WorkflowProcessor;
import io.raftoral.workflow.lint.scan.Programs.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import javax.tools.Diagnostic;
import javax.tools.Diagnostic.Kind;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EditionLintTest {
  static final String STEPS =
      """

      @SideEffect int charge() { return 1; } @SideEffect void refund() {} @SideEffect void send(String to) {}
      static class Declined extends RuntimeException {} interface Bank { @SideEffect void withdraw(); }
      """;

  @TempDir private Path directory;

  @Test
  void editionTwoRejectsExactlyTheWrongPrograms() throws IOException {
    List<Program> programs = programs(2);
    var diagnostics = compile(programs, "lock=warning");
    assertThat(messages(diagnostics, Kind.WARNING)).isEmpty();
    assertThat(messages(diagnostics, Kind.ERROR)).allMatch(each -> each.startsWith("["));
    SoftAssertions softly = new SoftAssertions();
    for (Program program : programs) {
      String expected = program.body().lines().findFirst().orElseThrow().substring(2).strip();
      var errors =
          softly
              .assertThat(
                  messages(diagnostics, Kind.ERROR).stream()
                      .filter(each -> each.contains("(" + program.name() + ".java")))
              .as(program.name());
      if (expected.isEmpty()) {
        errors.isEmpty();
      } else {
        errors.isNotEmpty().allMatch(each -> each.contains(expected));
      }
    }
    softly.assertAll();
  }

  @Test
  void newFindingsAreOnlyNotesInEditionOneUnderTheStrictestPolicy() throws IOException {
    var diagnostics =
        compile(programs(1).stream().filter(each -> each.rules().equals("new")).toList(), "error");
    assertThat(messages(diagnostics, Kind.ERROR)).isEmpty();
    assertThat(messages(diagnostics, Kind.WARNING)).as("errors with -Werror").isEmpty();
    assertThat(String.join("\n", messages(diagnostics, Kind.NOTE)))
        .contains(
            "(Payroll.java",
            "(LoneWrapperCatch.java",
            "(FieldWrite.java",
            "(ArgumentWrite.java",
            "(ComputeInABranch.java",
            "(StopFlag.java")
        .doesNotContain("unshielded");
  }

  @Test
  void javacNotesEachTypeWithoutAnEdition() {
    String plain =
        "Object type = WorkflowType.of(\"echo\", 1, String.class, String.class, (c, in) -> in)";
    var diagnostics =
        compile(
            List.of(
                new Program("Undeclared", "", "public void run() {}", 0),
                new Program("First", "", "public void run() {}", 1),
                new Program("Plain", "", plain + ";"),
                new Program("PlainFirst", "", plain + ".withEdition(1);")),
            "error");
    assertThat(diagnostics).hasSize(2);
    assertThat(messages(diagnostics, Kind.NOTE))
        .satisfiesExactly(
            note -> assertThat(note).contains("Undeclared", "@DistributedWorkflow(edition = 3)"),
            note -> assertThat(note).contains("echo", "withEdition(3)"));
  }

  private static List<Program> programs(int edition) throws IOException {
    return Programs.read("editions.txt").stream()
        .map(each -> new Program(each.name(), each.rules(), each.body() + STEPS).inEdition(edition))
        .toList();
  }

  private List<? extends Diagnostic<?>> compile(List<Program> programs, String policy) {
    return Programs.compile(
        directory,
        programs,
        List.of("-processor", WorkflowProcessor.class.getName(), "-Araftoral.lint=" + policy));
  }

  private static List<String> messages(List<? extends Diagnostic<?>> diagnostics, Kind kind) {
    return diagnostics.stream()
        .filter(each -> each.getKind() == kind)
        .map(each -> each.getMessage(Locale.ROOT))
        .toList();
  }
}
