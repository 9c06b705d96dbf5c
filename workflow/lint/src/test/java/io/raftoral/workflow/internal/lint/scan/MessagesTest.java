package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the call paths and suggested fixes in findings, and the scope of suppressions. */
class MessagesTest {
  @TempDir private Path directory;

  private List<String> messages(String body) {
    Program program = new Program("Flow", "", body);
    Programs.assertCompiles(Programs.compile(directory, List.of(program), List.of("-proc:none")));
    return Programs.scan(directory, "Flow").stream().map(Finding::message).toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "CountDownLatch l = new CountDownLatch(1); l.await();| use Workflow.await(() -> …) with a field that a @Signal method sets",
        "new ArrayBlockingQueue<String>(1).take();| use Workflow.receive(",
        "Math.random();| use Workflow.random()",
        "UUID.randomUUID();| use Workflow.randomUuid()",
        "DayOfWeek.MONDAY.hashCode();| use its name() or ordinal()",
        "LocalDate.now();| use Workflow.now().atZone(ZoneId.of(",
        "Clock.systemUTC();| use Workflow.now()"
      })
  void eachFindingSuggestsTheMatchingFix(String statement, String fix) {
    assertThat(messages("public void run() throws Exception { " + statement + " }"))
        .singleElement()
        .asString()
        .contains(fix);
  }

  @Test
  void aFindingInAHelperShowsTheCallPath() {
    assertThat(
            messages(
                """
                static class Prices { long total() { return List.of(1).stream().mapToLong(x -> Stamps.now()).sum(); } }
                static class Stamps { static long now() { return System.nanoTime(); } }
                public long run() { return sum(); }
                private long sum() { return new Prices().total(); }
                """))
        .singleElement()
        .asString()
        .contains(
            "in Flow.Stamps.now (Flow.java:"
                + (Programs.HEAD_LINES + 2)
                + "), called by Flow.Prices.total, by Flow.sum,"
                + " by Flow.run: ");
  }

  @Test
  void aMisspeltRuleIsReported() {
    assertThat(
            messages(
                "@AllowNondeterminism(reason = \"measured\", rules = \"clocks\") public long run() { return System.nanoTime(); }"))
        .hasSize(2)
        .anyMatch(each -> each.contains("[clock]"))
        .anyMatch(each ->
            each.contains("[suppression] @AllowNondeterminism of \"clocks\"")
                && each.contains("write one of clock,"));
  }

  @Test
  void aSuppressionCoversOneOverload() {
    assertThat(
            messages(
                """
                @AllowNondeterminism(reason = "logged") private long stamp(int x) { return System.nanoTime(); }
                private long stamp(String x) { return System.nanoTime(); }
                public void run() { stamp(1); stamp("1"); }
                """))
        .singleElement()
        .asString()
        .contains("(Flow.java:" + (Programs.HEAD_LINES + 2) + ")");
  }

  @Test
  void aSuppressionOptionallyCoversCallees() {
    String helper =
        "static class Timer { long now() { return System.nanoTime(); } } public void run() { measure(); }";
    assertThat(
            messages(
                helper
                    + "@AllowNondeterminism(reason = \"logged\") void measure() { new Timer().now(); }"))
        .hasSize(1);
    assertThat(
            messages(
                helper
                    + "@AllowNondeterminism(reason = \"logged\", callees = true) void measure() { new Timer().now(); }"))
        .isEmpty();
  }

  @Test
  void aPureServiceCanBeAllowedOnItsType() {
    String service =
        "interface Taxes { int rate(String country); } private final Taxes taxes; W(Taxes taxes) { this.taxes = taxes; }";
    String run = "public int run(String country) { return taxes.rate(country); }";
    assertThat(messages(service + run))
        .singleElement()
        .asString()
        .contains("[io] Flow.Taxes.rate() on a constructor argument");
    assertThat(messages("@AllowNondeterminism(reason = \"a table\") " + service + run)).isEmpty();
  }
}
