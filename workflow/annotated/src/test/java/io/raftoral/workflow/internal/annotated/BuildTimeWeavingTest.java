package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.analysis.CodeAnalysis;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Finding;
import io.raftoral.workflow.internal.lint.scan.KnownCalls;
import io.raftoral.workflow.internal.lint.scan.Programs;
import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import io.raftoral.workflow.internal.lint.scan.Scan;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.internal.weave.Twin;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.weave.WeaveMain;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.LineNumber;
import java.lang.classfile.instruction.LocalVariable;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@link WeaveMain}, which rewrites (weaves) workflow classes at build time, so that
 * registration can use them unchanged.
 */
class BuildTimeWeavingTest {
  @TempDir private Path directory;

  @Test
  @Tag("long")
  void wovenClassesKeepTheirNames() throws Exception {
    Program program =
        new Program(
            "Built",
            "",
            "@Replicated int n; class In { void up() { n++; } } @SideEffect(timeout = \"1s\") private int one() { return 1; }"
                + " public int run() { new In().up(); n += one(); return n; }");
    Programs.assertCompiles(Programs.compile(directory, List.of(program), List.of("-proc:none")));

    assertThat(WeaveMain.weave(directory))
        .containsExactly(directory.resolve("Built$In.class"), directory.resolve("Built.class"));
    assertThat(WeaveMain.weave(directory)).as("files changed by weaving again").isEmpty();

    try (URLClassLoader loader =
        new URLClassLoader(
            new URL[] {directory.toUri().toURL()}, BuildTimeWeavingTest.class.getClassLoader())) {
      Class<?> built = loader.loadClass("Built");
      WorkflowType<?, ?> type = Registration.of(built, false, LintPolicy.DEFAULT);

      assertThat(Twin.of(built)).isSameAs(built);
      assertThat(type.name()).isEqualTo("Built");
      Object instance = built.getDeclaredConstructor().newInstance();
      assertThat(built.getMethod("run").invoke(instance)).as("outside a run").isEqualTo(2);
    }
  }

  @Test
  void queriesSeeChangesInPlace() throws Exception {
    String body =
        """
        public static class Cart { public int count; }
        @Replicated Cart cart = new Cart(); @Replicated long n;
        public void run() { n++; Workflow.await(() -> false); }
        @Signal void add() { cart.count++; }
        @Query int count() { return cart.count; }
        @Query long n() { return n; }
        """;
    Programs.assertCompiles(
        Programs.compile(directory, List.of(new Program("Shop", "", body)), List.of("-proc:none")));
    WeaveMain.weave(directory);

    try (var loader =
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())) {
      CodeAnalysis analysis = CodeAnalysis.of(WorkflowType.of(loader.loadClass("Shop")));

      assertThat(analysis.queryNeedsReplay("count")).isTrue();
      assertThat(analysis.queryNeedsReplay("n")).isFalse();
    }
  }

  @ParameterizedTest
  @CsvSource({"Base, pay", "Mailing, mail", "Stock, reserve", "Unused, ''"})
  void callsThatTheBuildDidNotWeaveAreReported(String inAnotherModule, String unrecorded)
      throws Exception {
    String body =
        """
        interface Bank { @SideEffect(timeout = "1s") void pay(); }
        interface Stock { @SideEffect(timeout = "1s") void reserve(); }
        interface Mailing { @SideEffect(timeout = "1s") default void mail() {} }
        interface Unused {}
        static class Base { Bank bank; void charge() { bank.pay(); } }
        @DistributedWorkflow static class Sale extends Base implements Mailing {
          Stock stock;
          @SideEffect(timeout = "1s") void own() { stock.reserve(); }
          public void run() {
            own(); charge(); mail(); stock.reserve(); List.of(bank).forEach(Bank::pay);
          }
        }
        """;
    assertMissed(body, inAnotherModule, unrecorded);
  }

  @Test
  void aSuperclassThatTheBuildDidNotWeaveIsRejected() throws Exception {
    String body =
        """
        static class Base { @SideEffect(timeout = "1s") void pay() {} }
        @DistributedWorkflow static class Sale extends Base {
          @SideEffect(timeout = "1s") void own() {}
          public void run() { own(); pay(); }
        }
        """;
    assertThat(scanWovenWithout(body, "Base").findings())
        .extracting(Finding::member)
        .containsExactly("pay");
  }

  private Scan.Result scanWovenWithout(String body, String inAnotherModule) throws Exception {
    Programs.assertCompiles(
        Programs.compile(directory, List.of(new Program("Shop", "", body)), List.of("-proc:none")));
    Path file = directory.resolve("Shop$" + inAnotherModule + ".class");
    Path hidden = Files.move(file, directory.resolve("hidden"));
    WeaveMain.weave(directory);
    Files.move(hidden, file);

    var classes = ClassSource.of(directory);
    var index = new ClassIndex(classes.or(ClassSource.of(getClass().getClassLoader())));
    return Scan.of(
        index,
        Objects.requireNonNull(index.find("Shop$Sale")),
        each -> classes.bytes(each) != null,
        KnownCalls.SHIPPED);
  }

  private void assertMissed(String body, String inAnotherModule, String unrecorded)
      throws Exception {
    Scan.Result result = scanWovenWithout(body, inAnotherModule);

    assertThat(result.notes()).isEmpty();
    assertThat(result.findings().stream().map(Finding::member).collect(Collectors.joining()))
        .isEqualTo(unrecorded);
    assertThat(result.findings()).allMatch(each -> each.message().contains("WeaveMain"));
  }

  @Test
  void aDebuggerFindsTheSameLinesAndVariables() throws Exception {
    Program program =
        new Program(
            "Debugged",
            "",
            """
            @Replicated int n;
            @SideEffect(timeout = "1s") private int charge(int cents, String card) {
              long fee = cents / 10;
              return (int) fee;
            }
            public int run(int cents) {
              int doubled = 2 * cents;
              for (int i = 0; i < 3; i++) {
                n += doubled;
              }
              java.util.function.IntUnaryOperator add = more -> {
                int sum = n + more;
                return sum;
              };
              return add.applyAsInt(charge(cents, "x"));
            }
            """);
    Programs.assertCompiles(
        Programs.compile(directory, List.of(program), List.of("-proc:none", "-g")));
    Path file = directory.resolve("Debugged.class");
    Map<String, String> originalDebugInfo = debugInfo(file);
    assertThat(WeaveMain.weave(directory)).containsExactly(file);
    assertThat(originalDebugInfo.get("run")).contains("cents", "doubled", "i", "add");
    assertThat(debugInfo(file)).containsAllEntriesOf(originalDebugInfo);
  }

  /** Names of the local variables, and the lines, of each method. */
  private static Map<String, String> debugInfo(Path file) throws IOException {
    Map<String, String> methods = new TreeMap<>();
    for (MethodModel method : ClassFile.of().parse(Files.readAllBytes(file)).methods()) {
      Set<String> variables = new TreeSet<>();
      Set<Integer> lines = new TreeSet<>();
      method
          .code()
          .ifPresent(code ->
              code.forEach(element -> {
                if (element instanceof LocalVariable variable) {
                  variables.add(variable.name().stringValue());
                } else if (element instanceof LineNumber line) {
                  lines.add(line.line());
                }
              }));
      methods.put(method.methodName().stringValue(), variables + " " + lines);
    }
    return methods;
  }
}
