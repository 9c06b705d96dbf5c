package io.raftoral.workflow.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotated.Calls;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.javac.WorkflowProcessor;
import io.raftoral.workflow.lint.scan.Programs.Program;
import io.raftoral.workflow.weave.WeaveMain;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import javax.tools.Diagnostic;
import javax.tools.JavaFileObject;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** javac and registration reject the same edition 3 programs, all of which edition 2 accepts. */
class EditionThreeLintTest {
  private static final String MEMBERS =
      """

      int n; record Item(int count) {}
      public static class Refusal extends RuntimeException {} public static class OutOfStock extends Refusal {}
      static class Post { @SideEffect void send(String to) {} }
      static class Bank { @SideEffect(timeout = "1s") int pay() { return 1; } }
      @SideEffect(timeout = "1s") int reserve() { return 1; }
      @SideEffect(timeout = "1s", notOn = OutOfStock.class) int listed() { return 1; }
      @SideEffect(timeout = "1s") void fetch() throws IOException {}
      """;

  private static final List<String> LINT = List.of("-processor", WorkflowProcessor.class.getName());

  /** Only registration can know that these have a problem. */
  private static final List<Program> REGISTERED_ONLY =
      List.of(
          new Program(
              "CopiedInput",
              "",
              "int sum; record Add(int n) { void applyTo(CopiedInput w) { w.sum += n; } } public void run(Add add) { add.applyTo(this); }",
              3),
          new Program(
              "Reused",
              "",
              """
              static class Bank { @SideEffect(timeout = "1s") void pay() {} } public void run() {}
              static class Base { void charge() { new Bank().pay(); } }
              @DistributedWorkflow(edition = 3) static class Derived extends Base { public void run() { charge(); } }
              @DistributedWorkflow(edition = 1) static class Earlier extends Derived { public void run() {} }
              """,
              3));

  @TempDir private static Path directory;
  private static List<Diagnostic<? extends JavaFileObject>> diagnostics = List.of();

  @SuppressWarnings("NullAway.Init")
  private static URLClassLoader loader;

  static List<Program> programs() throws IOException {
    return programs(3);
  }

  private static List<Program> programs(int edition) throws IOException {
    // A line after a blank one is a heading.
    return Programs.read("edition-3.txt").stream()
        .map(each -> new Program(each.name(), "", each.body().replaceAll("\n\n.*", "") + MEMBERS))
        .map(each -> each.inEdition(edition))
        .toList();
  }

  @BeforeAll
  static void compile() throws IOException {
    diagnostics =
        Programs.compile(Files.createDirectory(directory.resolve("linted")), programs(), LINT);
    Path classes = Files.createDirectory(directory.resolve("classes"));
    Programs.assertCompiles(Programs.compile(classes, programs(), List.of("-proc:none")));
    Programs.assertCompiles(Programs.compile(classes, REGISTERED_ONLY, List.of("-proc:none")));
    loader = loaderOf(classes);
  }

  private static URLClassLoader loaderOf(Path classes) throws IOException {
    return new URLClassLoader(new URL[] {classes.toUri().toURL()}, Programs.class.getClassLoader());
  }

  @AfterAll
  static void close() throws IOException {
    loader.close();
  }

  @ParameterizedTest
  @MethodSource("programs")
  void javacReportsTheExpectedFinding(Program program) {
    String phrase = phrase(program);
    assertThat(diagnostics)
        .filteredOn(each -> isAbout(each, program))
        .hasSize(phrase.isEmpty() ? 0 : 1)
        .allSatisfy(
            each -> {
              assertThat(each.getMessage(Locale.ROOT)).contains(phrase.replace("note: ", ""));
              assertThat(each.getKind())
                  .isEqualTo(isRejected(program) ? Diagnostic.Kind.ERROR : Diagnostic.Kind.NOTE);
            });
  }

  @ParameterizedTest
  @MethodSource("programs")
  void registrationRejectsWhatJavacRejects(Program program) throws Exception {
    assertRegistration(loader, program);
  }

  private static void assertRegistration(ClassLoader classes, Program program) throws Exception {
    if (isRejected(program)) {
      assertThatThrownBy(() -> register(classes, program))
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining(phrase(program));
    } else {
      assertThat(register(classes, program).edition()).isEqualTo(3);
    }
  }

  @Test
  void buildTimeWeavingChangesNoFindingAboutTimeLimitsAndRetries(@TempDir Path output)
      throws Exception {
    List<Program> programs =
        programs().stream().takeWhile(each -> !each.name().equals("Clock")).toList();
    Programs.assertCompiles(Programs.compile(output, programs, List.of("-proc:none")));
    WeaveMain.weave(output);
    try (URLClassLoader woven = loaderOf(output)) {
      assertThat(programs).allSatisfy(each -> assertRegistration(woven, each));
    }
  }

  @Test
  void editionTwoCompilesEveryProgram(@TempDir Path output) throws IOException {
    assertThat(Programs.compile(output, programs(2), LINT))
        .allMatch(each -> each.getKind() == Diagnostic.Kind.NOTE);
  }

  @Test
  void anInputThatWeavingCopiesIsRejected() {
    assertThatThrownBy(() -> WorkflowType.of(loader.loadClass("CopiedInput")))
        .hasMessageContaining("CopiedInput$Add refers to the workflow");
  }

  @Test
  void aClassThatAnotherHasWovenInPartIsRejected() throws Exception {
    var _ = WorkflowType.of(loader.loadClass("Reused$Earlier"));
    assertThatThrownBy(() -> WorkflowType.of(loader.loadClass("Reused$Derived")))
        .hasMessageContaining("Register Reused$Derived first");
  }

  @Test
  void aPlainTypeWhoseInputWouldBeLostIsRejected() {
    var type = WorkflowType.of("lossy", 1, Runnable.class, String.class, (_, _) -> "");
    new Calls().checkValues(type.withEdition(2), LintPolicy.DEFAULT);
    assertThatThrownBy(() -> new Calls().checkValues(type.withEdition(3), LintPolicy.DEFAULT))
        .hasMessageContaining("its input would be lost");
  }

  private static WorkflowType<?, ?> register(ClassLoader classes, Program program)
      throws ReflectiveOperationException {
    Class<?> type =
        classes.loadClass(program.name() + (program.body().contains("Derived") ? "$Derived" : ""));
    if (!program.body().contains("WorkflowType.of(")) {
      return WorkflowType.of(type);
    }
    Field field = type.getDeclaredField("TYPE");
    field.setAccessible(true);
    var plain = (WorkflowType<?, ?>) field.get(null);
    new Calls().checkValues(plain, LintPolicy.DEFAULT);
    return plain;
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
