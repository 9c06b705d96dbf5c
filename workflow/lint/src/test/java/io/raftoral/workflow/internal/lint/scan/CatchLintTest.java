package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.tools.Diagnostic;
import javax.tools.JavaFileObject;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the compile error for catching a side effect's exception that cannot be restored
 * faithfully.
 */
class CatchLintTest {
  private static final Program SHOP =
      new Program(
          "Shop",
          "",
          """
          public static class Declined extends Exception {
            final int code; final List<Duration> waits = List.of();
            Declined(int code) { super("declined"); this.code = code; }
          }
          public static class Refused extends RuntimeException {
            final HttpResponse<String> answer;
            Refused(HttpResponse<String> answer) { this.answer = answer; }
          }
          @SideEffect(timeout = "1s", notOn = Exception.class) void pay() throws Declined {}
          void again() throws Declined { pay(); }
          public void run() {
            try { "local".length(); } catch (Refused e) {}
            try {
              again();
            } catch (Declined e) {
            } catch (Refused e) {}
          }\
          """);

  @TempDir private Path directory;

  private List<Diagnostic<? extends JavaFileObject>> diagnostics(String... more) {
    List<String> options =
        new ArrayList<>(
            List.of("-processor", "io.raftoral.workflow.internal.lint.javac.WorkflowProcessor"));
    options.addAll(List.of(more));
    return Programs.compile(directory, List.of(SHOP), options).stream()
        .filter(each -> each.getMessage(Locale.ROOT).startsWith("[value] catch ("))
        .toList();
  }

  @Test
  void anExceptionWithAnUnserializableFieldIsAnErrorAtTheEffectCall() {
    assertThat(diagnostics())
        .singleElement()
        .satisfies(each -> {
          assertThat(each.getKind()).isEqualTo(Diagnostic.Kind.ERROR);
          assertThat(each.getLineNumber()).isEqualTo(Programs.HEAD_LINES + 14);
          assertThat(each.getMessage(Locale.ROOT))
              .contains(
                  "cannot store field answer of Shop.Refused, a HttpResponse",
                  "isA(Shop.Refused.class)");
        });
    assertThat(directory.resolve("Shop.class")).doesNotExist();
  }

  @Test
  void theErrorCanBeDowngradedToAWarning() {
    assertThat(diagnostics("-Araftoral.lint=warning"))
        .singleElement()
        .satisfies(each -> assertThat(each.getKind()).isNotEqualTo(Diagnostic.Kind.ERROR));
    assertThat(directory.resolve("Shop.class")).exists();
  }

  @Test
  void aClassInTheDefaultPackageKeepsItsLeadingL() {
    Program loan = new Program("Loan", "", SHOP.body());
    List<String> options =
        List.of("-processor", "io.raftoral.workflow.internal.lint.javac.WorkflowProcessor");

    assertThat(Programs.compile(directory, List.of(loan), options))
        .anySatisfy(each ->
            assertThat(each.getMessage(Locale.ROOT))
                .contains("catch (Loan.Refused)", "in Loan.run", "a HttpResponse; catch"));
  }
}
