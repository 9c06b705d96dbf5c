package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import javax.tools.Diagnostic;
import javax.tools.JavaFileObject;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the lint reports the same findings and lines at compile time as at registration. */
class CompilationLintTest {
  private static final List<String> PROCESSOR =
      List.of("-processor", "io.raftoral.workflow.internal.lint.javac.WorkflowProcessor");

  @TempDir private Path directory;

  @Test
  @Tag("long")
  void compileTimeAndRegistrationLintReportTheSameFindings() throws IOException {
    List<Program> programs = new ArrayList<>(Programs.read("nondeterministic.txt"));
    for (Program deterministicProgram : Programs.read("innocent.txt")) {
      programs.add(new Program("I" + deterministicProgram.name(), "", deterministicProgram.body()));
    }
    List<String> options = new ArrayList<>(PROCESSOR);
    options.addAll(List.of("-Araftoral.lint=warning", "-Xmaxwarns", "1000"));

    Set<String> compileTimeFindings = new TreeSet<>();
    for (Diagnostic<? extends JavaFileObject> each :
        Programs.compile(directory, programs, options)) {
      assertThat(each.getKind()).as(each.toString()).isNotEqualTo(Diagnostic.Kind.ERROR);
      String message = each.getMessage(Locale.ROOT);
      if (message.startsWith("[")) {
        compileTimeFindings.add(each.getLineNumber() + " " + message);
      }
    }
    Set<String> registrationFindings = new TreeSet<>();
    for (Program program : programs) {
      StateLint state = Programs.stateLint(directory, program.name());
      state
          .advisories()
          .forEach(each -> registrationFindings.add(each.line() + " " + each.message()));
      for (Finding finding : state.withoutSafeSharing(Programs.scan(directory, program.name()))) {
        long line = finding.line() > 0 ? finding.line() : Diagnostic.NOPOS;
        registrationFindings.add(line + " " + finding.message());
      }
    }
    registrationFindings.removeIf(each -> each.startsWith("-1 "));
    assertThat(registrationFindings).hasSizeGreaterThan(90);
    assertThat(compileTimeFindings).containsAll(registrationFindings);
    assertThat(compileTimeFindings).hasSizeLessThan(registrationFindings.size() + 5);
  }

  @Test
  void lintErrorsFailTheBuildAtTheirLineAndAgainOnRebuild() {
    Program clock =
        new Program(
            "Late", "", "public String run() {\n  return \"\"\n    + Instant\n      .now();\n}");

    for (int i = 0; i < 2; i++) {
      List<Diagnostic<? extends JavaFileObject>> diagnostics =
          Programs.compile(directory, List.of(clock), PROCESSOR);
      assertThat(diagnostics)
          .filteredOn(each -> each.getKind() == Diagnostic.Kind.ERROR)
          .singleElement()
          .satisfies(each -> {
            assertThat(each.getMessage(Locale.ROOT))
                .startsWith("[clock] Instant.now() in Late.run")
                .contains("Workflow.now()");
            assertThat(each.getLineNumber()).isEqualTo(Programs.HEAD_LINES + 4);
          });
      assertThat(directory.resolve("Late.class"))
          .as("an error leaves no class file behind")
          .doesNotExist();
    }
  }

  @Test
  void codeOfThePlainApiIsCheckedToo() {
    Program plain =
        new Program(
            "Plain",
            "",
            """
            static final WorkflowType<String, Long> TYPE =
                WorkflowType.of("w", 1, String.class, Long.class, (context, in) ->
                    Stamps.now());
            static class Stamps { static long now() {
              return System.nanoTime(); } }
            """);

    assertThat(Programs.compile(directory, List.of(plain), PROCESSOR))
        .filteredOn(each -> each.getKind() == Diagnostic.Kind.ERROR)
        .singleElement()
        .satisfies(each -> {
          assertThat(each.getMessage(Locale.ROOT))
              .startsWith("[clock] System.nanoTime() in Plain.Stamps.now (Plain.java:")
              .contains("called by Plain: ", "use context.now()");
          assertThat(each.getLineNumber()).isEqualTo(Programs.HEAD_LINES + 5);
        });
    assertThat(directory.resolve("Plain.class")).doesNotExist();
  }

  @Test
  void aWeavingErrorIsReportedAtTheDeclaration() {
    Program bad =
        new Program(
            "Bad",
            "",
            "@Replicated final int one = 1;\n@Replicated List<String> two;\npublic void run() {}\npublic void go() {}\n"
                + "@SideEffect(totalTimeout = \"soon\", verify = \"find\") int pay() { return 1; }");
    Program duplicateName =
        new Program(
            "Same",
            "",
            "public void run() {}\n}\n@DistributedWorkflow(name = \"Same\") class Other { public void run() {}");

    List<Diagnostic<? extends JavaFileObject>> diagnostics =
        Programs.compile(directory, List.of(bad, duplicateName), PROCESSOR);

    int first = Programs.HEAD_LINES + 1;
    assertThat(diagnostics)
        .filteredOn(each -> each.getKind() == Diagnostic.Kind.ERROR)
        .extracting(each ->
            each.getLineNumber()
                - first
                + " "
                + each.getMessage(Locale.ROOT).replaceAll("[:,].*", ""))
        .containsExactlyInAnyOrder(
            "0 @Replicated Bad.one is final",
            "1 @Replicated Bad.two is a List",
            "3 Bad has 2 candidate entry methods",
            "4 @SideEffect Bad.pay",
            "4 @SideEffect Bad.pay",
            "4 @SideEffect Bad.pay has a verifier",
            "-1 workflow Same version 1 is also declared by Other");
  }

  @Test
  void aWorkflowIsRecheckedWhenOnlyItsCalleeIsRecompiled() throws IOException {
    Program workflow =
        new Program("Caller", "", "public long run() { return new Callee().now(); }");
    Program harmless = new Program("Callee", "", "public long now() { return 1; }");
    Program clock = new Program("Callee", "", "public long now() { return System.nanoTime(); }");
    Programs.assertCompiles(Programs.compile(directory, List.of(workflow, harmless), PROCESSOR));
    assertThat(directory.resolve("Caller.class")).exists();

    List<String> options = new ArrayList<>(PROCESSOR);
    options.addAll(
        List.of(
            "-cp", System.getProperty("java.class.path") + java.io.File.pathSeparator + directory));
    assertThat(Programs.compile(directory, List.of(clock), options))
        .extracting(each -> each.getMessage(Locale.ROOT))
        .anyMatch(each -> each.contains("[clock] System.nanoTime() in Callee.now"));
    assertThat(directory.resolve("Caller.class")).doesNotExist();
  }

  @Test
  void onlyEditionThreeCanBeDeclared() {
    List<Program> programs = new ArrayList<>();
    for (int edition = 1; edition <= 3; edition++) {
      programs.add(
          new Program(
              "Annotated" + edition,
              "",
              "public void run() {} @DistributedWorkflow(name = \"e"
                  + edition
                  + "\", edition = "
                  + edition
                  + ") static class In { public void run() {} }"));
      programs.add(
          new Program(
              "Plain" + edition,
              "",
              "Object type = WorkflowType.of(\"p\", 1, String.class, String.class, (c, in) -> in).withEdition("
                  + edition
                  + ");"));
    }

    assertThat(Programs.compile(directory, programs, PROCESSOR))
        .allMatch(each -> each.getKind() == Diagnostic.Kind.ERROR)
        .allMatch(each -> each.getMessage(Locale.ROOT).contains("UPGRADING.md#remove-editions"))
        .extracting(each -> each.getSource().getName())
        .containsExactlyInAnyOrder(
            "/Annotated1.java", "/Annotated2.java", "/Plain1.java", "/Plain2.java");
  }

  @Test
  void failedCompilationIsNotScanned() {
    Program broken =
        new Program("Broken", "", "public long run() { return System.nanoTime() + \"\"; }");

    assertThat(Programs.compile(directory, List.of(broken), PROCESSOR))
        .extracting(each -> each.getMessage(Locale.ROOT))
        .noneMatch(each -> each.contains("[clock]"));
  }

  @Test
  void anInvalidSettingIsAnError() {
    Program fine = new Program("Fine", "", "public void run() {}");
    List<String> options = new ArrayList<>(PROCESSOR);
    options.add("-Araftoral.lint=clocks=off");

    assertThat(Programs.compile(directory, List.of(fine), options))
        .extracting(each -> each.getMessage(Locale.ROOT))
        .anyMatch(each -> each.contains("unknown rule \"clocks\""));
  }
}
