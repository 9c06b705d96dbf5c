package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import io.raftoral.workflow.internal.support.ClassSource;
import java.io.IOException;
import java.lang.classfile.ClassModel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.JavaFileObject;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the lint for value types that do not survive a JSON round trip. */
class LossyValuesLintTest {
  private static final String TYPES =
      """
      interface Animal {}
      record Cat(String name) implements Animal {}
      record Cage(Animal animal) {}
      record Point(int x, int y) {}
      static class Stock { private BitSet free = new BitSet(); public BitSet getFree() { return free; } }
      """;

  @TempDir private Path directory;

  private List<String> compileAndLint(String body) {
    Program program = new Program("Shop", "", TYPES + body);
    Programs.assertCompiles(Programs.compile(directory, List.of(program), List.of("-proc:none")));
    return findingsIn("Shop");
  }

  private List<String> findingsIn(String name) {
    ClassIndex index =
        new ClassIndex(
            ClassSource.of(directory)
                .or(ClassSource.of(LossyValuesLintTest.class.getClassLoader())));
    ClassModel model = Objects.requireNonNull(index.find(name));
    return Stream.concat(
            PayloadTypes.of(index, model).stream().map(LintMessage::message),
            LostValues.in(index, model).stream().map(LintMessage::message))
        .toList();
  }

  @Test
  void everyValueTypeOfAWorkflowClassIsChecked() {
    assertThat(
            compileAndLint(
                """
                @Replicated private Cage cage;
                public Calendar run(List<Stock> stocks) { return null; }
                @SideEffect Map<Point, String> find() { return Map.of(); }
                @Signal public void move(Animal animal) {}
                @Update public Iterator<String> change(int a) { return null; }
                @Query public Optional<Optional<String>> what() { return null; }
                """))
        .satisfiesExactlyInAnyOrder(
            each ->
                assertThat(each)
                    .contains(" of Shop.cage ")
                    .contains("Shop.Cage.animal: Shop.Animal is an interface"),
            each ->
                assertThat(each).contains(" of Shop.run ").contains("a BitSet is not serializable"),
            each -> assertThat(each).contains("the result of Shop.run ").contains("ZonedDateTime"),
            each ->
                assertThat(each)
                    .contains(" of Shop.find ")
                    .contains("Shop.Point cannot be a map key"),
            each -> assertThat(each).contains(" of Shop.move ").contains("Shop.Animal"),
            each -> assertThat(each).contains(" of Shop.change ").contains("Iterator"),
            each -> assertThat(each).contains(" of Shop.what ").contains("Optional"));
  }

  @Test
  void everyPlainApiCallIsChecked() {
    assertThat(
            compileAndLint(
                """
                public void run() {}
                static final WorkflowType<Cage, String> TYPE = WorkflowType.of("shop", 1, Cage.class, String.class, (context, cage) -> {
                  context.replicated("stock", Stock.class, new Stock());
                  context.sideEffect("find", new TypeRef<Map<Point, String>>() {}, call -> Map.of()).call();
                  context.<Animal>receive("animal", Animal.class);
                  context.<Integer, BitSet>onUpdate("bits", Integer.class, BitSet.class, n -> new BitSet());
                  return context.compute("later", java.util.concurrent.CompletableFuture.class, () -> null).toString();
                });
                """))
        .hasSize(6)
        .anyMatch(each ->
            each.startsWith("[value] of(…) in Shop.<clinit>")
                && each.contains("Animal is an interface"))
        .anyMatch(each -> each.startsWith("[value] replicated(…)") && each.contains("Stock.free"))
        .anyMatch(each ->
            each.startsWith("[value] TypeRef(…)") && each.contains("Point cannot be a map key"))
        .anyMatch(each -> each.startsWith("[value] receive(…)"))
        .anyMatch(each -> each.startsWith("[value] onUpdate(…)") && each.contains("BitSet"))
        .anyMatch(each -> each.startsWith("[value] compute(…)"));
  }

  @Test
  @Tag("long")
  void typesThatSurviveARoundTripAreNotReported() throws IOException {
    assertThat(
            compileAndLint(
                """
                sealed interface Shape permits Dot, Line {}
                record Dot(Point at) implements Shape {}
                record Line(List<Dot> dots, Shape next) implements Shape {}
                record Key(@com.fasterxml.jackson.annotation.JsonKey String name) {}
                @com.fasterxml.jackson.annotation.JsonTypeInfo(use = com.fasterxml.jackson.annotation.JsonTypeInfo.Id.CLASS)
                interface Named {}
                enum Color { RED }
                static class Bean { private final Object lock = new Object(); public String name = ""; }
                @Replicated private Map<Color, Set<Shape>> shapes = Map.of();
                @AllowNondeterminism(reason = "nobody reads it") static void allowed(WorkflowContext context) { context.receive("a", Animal.class); }
                public Optional<Bean> run(Map<Key, Named> a, Object any, ZonedDateTime[] dates, Map<UUID, ? extends Shape> more) { return null; }
                """))
        .isEmpty();

    List<Program> programs = new ArrayList<>(Programs.read("innocent.txt"));
    Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    assertThat(programs)
        .hasSizeGreaterThan(50)
        .allSatisfy(each -> assertThat(findingsIn(each.name())).isEmpty());
  }

  @Test
  void uncalledSideEffectsAndIneffectiveCatchesAreReported() {
    assertThat(
            compileAndLint(
                """
                static class Declined extends RuntimeException {}
                interface Bank { String charge(String s) throws Declined; }
                static void check(String s) { if (s.isEmpty()) { throw new Declined(); } }
                static String pay(WorkflowContext context, Bank bank, String s) {
                  context.sideEffect("mail", String.class, call -> s).withTimeout(Duration.ofSeconds(1));
                  try {
                    return context.<String>sideEffect("pay", String.class, call -> bank.charge(s)).call();
                  } catch (Declined declined) {
                    return "declined";
                  }
                }
                static String fine(WorkflowContext context, Bank bank, String s) {
                  Effect<String> effect = context.sideEffect("pay", String.class, call -> bank.charge(s));
                  try {
                    check(s);
                    return effect.call();
                  } catch (Declined declined) {
                    return "declined";
                  } catch (SideEffectFailedException failed) {
                    return failed.isA(Declined.class) ? "declined" : "failed";
                  }
                }
                public void run() {}
                """))
        .satisfiesExactlyInAnyOrder(
            each ->
                assertThat(each)
                    .isEqualTo(
                        "[io] withTimeout(…) in Shop.pay builds a side effect that is never called: add .call()"),
            each ->
                assertThat(each)
                    .startsWith(
                        "[io] call(…) in Shop.pay is in a try whose catch (Shop.Declined) never matches")
                    .contains("isA(Shop.Declined.class)"));
  }

  @Test
  void aFindingIsACompileErrorAtTheCall() {
    String body =
        TYPES
            + "public void run() {}\nstatic void plain(WorkflowContext context) {\n  context.receive(\"a\", Animal.class);\n}";
    List<String> processor =
        List.of("-processor", "io.raftoral.workflow.internal.lint.javac.WorkflowProcessor");

    List<Diagnostic<? extends JavaFileObject>> diagnostics =
        Programs.compile(directory, List.of(new Program("Shop", "", body)), processor);

    assertThat(diagnostics)
        .filteredOn(each -> each.getKind() == Diagnostic.Kind.ERROR)
        .singleElement()
        .satisfies(each -> {
          assertThat(each.getMessage(Locale.ROOT)).contains("Animal is an interface");
          assertThat(each.getLineNumber())
              .isEqualTo(Programs.HEAD_LINES + body.lines().count() - 1);
        });
    assertThat(directory.resolve("Shop.class")).doesNotExist();
  }
}
