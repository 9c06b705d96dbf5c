package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.lint.javac.WorkflowProcessor;
import io.raftoral.workflow.internal.lint.scan.Programs;
import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import io.raftoral.workflow.weave.WeaveMain;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.tools.Diagnostic;
import javax.tools.JavaFileObject;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * javac and registration reject the same misuses of steps, handlers and services. A program's first
 * line has a phrase of its findings, which are errors unless it starts with "note:".
 */
class MisuseLintTest {
  static final List<String> FILES =
      List.of("steps.txt", "cleanup-and-writes.txt", "time.txt", "continuations.txt");

  private static final List<String> LINT =
      List.of("-processor", WorkflowProcessor.class.getName(), "-Xmaxerrs", "1000");

  @TempDir private Path directory;

  @ParameterizedTest
  @FieldSource("FILES")
  void javacReportsTheExpectedFindingsAndTheirSuppressionsWork(String file, @TempDir Path fixed)
      throws IOException {
    List<Program> programs = Programs.readWithMembers(file);
    var diagnostics = Programs.compile(directory, programs, LINT);
    List<Program> suppressed = new ArrayList<>();
    SoftAssertions softly = new SoftAssertions();
    for (Program program : programs) {
      var own = diagnostics.stream().filter(each -> isAbout(each, program)).toList();
      softly
          .assertThat(own.isEmpty())
          .as("%s: %s", program.name(), own)
          .isEqualTo(phrase(program).isEmpty());
      for (var each : own) {
        softly
            .assertThat(each.getMessage(Locale.ROOT))
            .contains(phrase(program).replace("note: ", ""));
        softly
            .assertThat(each.getKind())
            .as("%s", each)
            .isEqualTo(isRejected(program) ? Diagnostic.Kind.ERROR : Diagnostic.Kind.NOTE);
      }
      String message = own.isEmpty() ? "" : own.getFirst().getMessage(Locale.ROOT);
      // The only fix for a side effect of the workflow class is to give it a timeout.
      if (isRejected(program)
          && !message.isEmpty()
          && !message.matches("@SideEffect .* has no time limit.*")) {
        suppressed.add(program.suppressedAsAdvised(message));
      }
    }

    softly.assertThat(suppressed).hasSizeGreaterThan(5);
    softly.assertThat(Programs.compile(fixed, suppressed, LINT)).isEmpty();
    try (URLClassLoader loader = Programs.loader(fixed)) {
      for (Program each : suppressed) {
        softly
            .assertThatCode(() -> Registrations.register(loader, each))
            .as(each.name())
            .doesNotThrowAnyException();
      }
    }
    softly.assertAll();
  }

  @ParameterizedTest
  @FieldSource("FILES")
  @Tag("long")
  void registrationRejectsWhatJavacRejects(String file) throws IOException {
    List<Program> programs = Programs.readWithMembers(file);
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    assertRegistration(programs);
  }

  @Test
  @Tag("long")
  void buildTimeWeavingChangesNoFindingAboutTimeLimitsAndRetries() throws Exception {
    List<Program> programs =
        Programs.readWithMembers("steps.txt").stream()
            .takeWhile(each -> !each.name().equals("Clock"))
            .toList();
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    WeaveMain.weave(directory);
    assertRegistration(programs);
  }

  private void assertRegistration(List<Program> programs) throws IOException {
    try (URLClassLoader loader = Programs.loader(directory)) {
      assertThat(programs)
          .allSatisfy(program -> {
            if (isRejected(program)) {
              assertThatThrownBy(() -> Registrations.register(loader, program))
                  .isInstanceOf(ConfigurationException.class)
                  .hasMessageContaining(phrase(program));
            } else {
              Registrations.register(loader, program);
            }
          });
    }
  }

  private static boolean isAbout(Diagnostic<? extends JavaFileObject> diagnostic, Program program) {
    String file = program.name() + ".java";
    return diagnostic.getMessage(Locale.ROOT).contains("(" + file)
        || diagnostic.getSource() != null && diagnostic.getSource().getName().endsWith("/" + file);
  }

  private static String phrase(Program program) {
    return program.body().lines().findFirst().orElseThrow().substring(2).strip();
  }

  private static boolean isRejected(Program program) {
    return !phrase(program).isEmpty() && !phrase(program).startsWith("note: ");
  }
}
