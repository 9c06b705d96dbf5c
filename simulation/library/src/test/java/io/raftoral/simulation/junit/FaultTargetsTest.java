package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftoral.simulation.faults.FaultList;
import io.raftoral.simulation.faults.FaultSummary;
import io.raftoral.simulation.faults.FaultTarget;
import io.raftoral.simulation.faults.PlannedFault;
import io.raftoral.simulation.faults.PlannedFault.Kind;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Named and late faults, the optional kinds, and what reports and summaries say about them. */
class FaultTargetsTest {
  private static final TaskType<String, String> RENDER = FaultPlanTest.Booking.RENDER;

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Order {
    private final List<String> requests;
    @Replicated private String note = "";

    public Order(List<String> requests) {
      this.requests = requests;
    }

    /** Takes its steps as words. */
    public void run(String steps) {
      int number = 0;
      for (String step : steps.split(" ", -1)) {
        switch (step) {
          case "charge" -> charge(++number);
          case "check" -> check();
          case "log" -> log();
          case "render" -> Workflow.task(RENDER, "x").withTimeout(Duration.ofMinutes(1)).call();
          default -> Workflow.sleep(Duration.ofDays(1));
        }
      }
    }

    @Signal
    public void annotate(String text) {
      note = text;
    }

    @Signal
    public void fail() {
      throw new IllegalStateException("a broken handler");
    }

    @Query
    public String getNote() {
      return note;
    }

    @SideEffect
    void charge(int number) {
      send("charge" + number);
    }

    @SideEffect
    void check() {
      send("a");
      send("b");
    }

    @SideEffect
    void log() {}

    private void send(String request) {
      SimulatedCall.taking(Duration.ofMillis(80)).run(() -> requests.add(request));
    }
  }

  private final List<String> requests = new ArrayList<>();

  private SimulatedCluster.Builder under(FaultPlan plan) {
    return VirtualCluster.of(3)
        .register(Order.class, requests)
        .worker(worker ->
            worker.handle(
                RENDER,
                (text, task) -> {
                  SimulatedCall.taking(Duration.ofMillis(80))
                      .run(() -> requests.add("render" + task.attempt()));
                  return text;
                }))
        .faults(plan);
  }

  private SimulatedCluster.Builder under(String faults) {
    return under(FaultPlan.parse("seed 1; " + faults));
  }

  private void run(String faults, String steps) {
    under(faults).run(cluster -> cluster.start(Order::run, "order", steps).result());
  }

  private static String reportOf(SimulatedCluster.Builder builder, SimulatedCluster.Workload test) {
    return String.valueOf(
        catchThrowable(() ->
                builder.run(cluster -> {
                  test.run(cluster);
                  throw new AssertionError("wrong");
                }))
            .getMessage());
  }

  /** Users keep such text in their tests. No row may be changed or removed. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          crash 100ms after step charge               | charge           | charge1 charge1
          crash 100ms after step charge               | log check charge | a b charge1 charge1
          crash 100ms after step charge #2            | charge charge    | charge1 charge2 charge2
          lose-reply at call check/2                  | check            | a b a b
          crash 100ms after commit effect charge      | charge check     | charge1 a b
          crash 100ms after commit timer-set after log | sleep log sleep charge | charge1
          crash 100ms after step #2                   | log charge check | charge1 charge1 a b
          crash 100ms after step #1 every 2           | charge charge charge | charge1 charge1 charge2 charge3 charge3
          optional crash-workers at call render       | render           | render1
          crash-workers at call render                | render           | render1 render2
          fail at call charge; fail at call charge #1.2; crash 100ms after step charge #2 | charge charge | charge1 charge2 charge2
          fail at call charge; crash 100ms after step charge #1.2 | charge charge | charge1 charge1 charge2
          """)
  void theTextOfAFaultKeepsItsMeaning(String faults, String steps, String expected) {
    run(faults, steps);
    assertThat(String.join(" ", requests)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "crash 100ms after step pay",
        "crash 100ms after step charge #3",
        "fail at call charge #1.2",
        "stop at call charge"
      })
  void aNamedFaultThatNeverStrikesFailsTheTest(String fault) {
    assertThatThrownBy(() -> run(fault, "charge charge"))
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll("\"" + fault + "\" never struck", "[charge #1 to #2]");
  }

  @Test
  void aReportNamesTheFaultsThatStruckAndOmitsTheOthers() {
    assertThat(
            reportOf(
                under("crash 100ms after step 2.1; fail at call 9.1; catch-up 100ms at call 9.1"),
                cluster -> cluster.start(Order::run, "order", "log charge").result()))
        .contains("parse(\"seed 1 compacting; crash 100ms after step charge\")");
  }

  @ParameterizedTest
  @CsvSource({"check/2 #1.2", "1.3"}) // 0.9.0 counted that call as a first one
  void overlappingExecutionsNumberTheirOwnCalls(String target) {
    assertThat(
            reportOf(
                under("pause 2000ms before step check; lose-reply at call " + target),
                cluster -> cluster.start(Order::run, "order", "check").result()))
        .containsSubsequence(
            "lose-reply at call check/2 #1.2", "resumes", "call 2 of check will take effect");
  }

  @Test
  @Tag("long")
  void theTextInAReportRepeatsEveryEvent() {
    SimulatedCluster.Workload test =
        cluster -> {
          var run = cluster.start(Order::run, "order", "charge check sleep charge render charge");
          cluster.advanceUpTo(Duration.ofHours(1));
          run.signal(Order::annotate, "note", "urgent");
          run.result();
        };
    for (long seed = 0; seed < Long.getLong("faults.tries", 12); seed++) {
      FaultPlan plan = FaultPlan.fromSeed(seed).with("outage", "downtime", "worker");
      String report = reportOf(under(plan), test);
      String text = report.split("Replay with: FaultPlan.parse\\(\"|\"\\)\n", -1)[1];
      // The name of the timeline's file is a hash of all events.
      assertThat(reportOf(under(FaultPlan.parse(text)), test)).as("%s", plan).isEqualTo(report);
    }
  }

  @Test
  void everyNameSurvivesTheTextOfAPlan() {
    Random random = new Random(1);
    int[] characters = "a1. #;%\"\\\n/é😀".codePoints().toArray();
    for (int i = 0; i < 2_000; i++) {
      int[] drawn =
          random.ints(random.nextInt(6), 0, characters.length).map(at -> characters[at]).toArray();
      String name = FaultTarget.Named.escape(new String(drawn, 0, drawn.length));
      FaultTarget target = new FaultTarget.Named(name, 1 + i % 2, 1 + i % 3);
      FaultList plan =
          new FaultList(
              1,
              List.of(
                  new PlannedFault(
                      PlannedFault.Action.FAIL, 0, PlannedFault.Trigger.AT_CALL, target)));
      assertThat(FaultList.parse(plan.toString())).isEqualTo(plan);
      assertThat(plan.toString()).doesNotContain("\"", "\\", "\n");
    }
  }

  @Test
  @Tag("long")
  void theCallFaultsOfAHundredPlansRepeatEachOfTwentyCalls() {
    String steps = String.join(" ", Collections.nCopies(20, "charge"));
    Set<String> repeated = new HashSet<>();
    for (long seed = 0; seed < 100; seed++) {
      requests.clear();
      under(FaultPlan.fromSeed(seed).only("call"))
          .run(cluster -> cluster.start(Order::run, "order", steps).result());
      requests.stream()
          .filter(request -> Collections.frequency(requests, request) > 1)
          .forEach(repeated::add);
    }
    assertThat(repeated).hasSize(20);
  }

  @Test
  void aGeneratedPlanHasAnOptionalKindOnlyOnRequest() {
    assertThat(enabledKinds(plan -> plan)).doesNotContain(Kind.OUTAGE, Kind.DOWNTIME, Kind.WORKER);
    assertThat(enabledKinds(plan -> plan.with("outage")))
        .contains(Kind.OUTAGE, Kind.CRASH)
        .doesNotContain(Kind.DOWNTIME, Kind.WORKER);
    assertThat(enabledKinds(plan -> plan.only("worker"))).containsOnly(Kind.WORKER, Kind.MOMENT);
  }

  @Test
  void anOptionalKindCanBeEnabledAfterASelection() {
    assertThat(enabledKinds(plan -> plan.only("crash").with("outage")))
        .containsOnly(Kind.CRASH, Kind.OUTAGE, Kind.MOMENT);
    assertThat(enabledKinds(plan -> plan.with("outage").only("crash")))
        .containsOnly(Kind.CRASH, Kind.MOMENT);
    assertThat(enabledKinds(plan -> plan.with("worker").without("worker")))
        .doesNotContain(Kind.WORKER);
    assertThat(enabledKinds(plan -> plan.without("worker").with("worker"))).contains(Kind.WORKER);
  }

  @Test
  void aKindThatIsNotOptionalCannotBeEnabled() {
    assertThatThrownBy(() -> FaultPlan.fromSeed(1).only("crash").with("call"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("\"call\" is not an optional kind", "only(");
  }

  private static List<Kind> enabledKinds(UnaryOperator<FaultPlan> selection) {
    return LongStream.range(0, 100)
        .mapToObj(FaultPlan::fromSeed)
        .flatMap(plan -> selection.apply(plan).contents.faults().stream())
        .filter(fault -> !fault.isOptional())
        .map(fault -> fault.action().kind())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"outage, charge1", "outage-all, ''"})
  void anOutageFailsCallsUntilItEnds(String outage, String meanwhile) {
    under(outage + " 7200000ms at call check")
        .run(cluster -> {
          Instant start = cluster.now();
          cluster.start(Order::run, "first", "check");
          cluster.advance(Duration.ofSeconds(1));
          cluster.start(Order::run, "second", "charge");
          cluster.advance(Duration.ofHours(1));
          assertThat(String.join(" ", requests)).isEqualTo(meanwhile);
          cluster.endFaults();
          assertThat(Duration.between(start, cluster.now()).toMinutes()).isEqualTo(120);
          cluster.advance(Duration.ofMinutes(20));
          assertThat(requests).containsExactlyInAnyOrder("a", "b", "charge1");
        });
  }

  @Test
  void noFaultBeginsAfterTheirEnd() {
    under("crash 100ms after step 1.1; fail at call 1.1")
        .run(cluster -> {
          cluster.endFaults();
          cluster.start(Order::run, "order", "charge").result();
        });
    assertThat(requests).containsExactly("charge1");
  }

  @Test
  void aDowntimeSpansATimerAndRequestsOutwaitIt() {
    under("downtime 7200000ms before due timer after log")
        .run(cluster -> {
          Instant start = cluster.now();
          var run = cluster.start(Order::run, "order", "log sleep charge sleep");
          cluster.kill("n1");
          cluster.advance(Duration.ofHours(25));
          assertThat(requests).isEmpty();
          assertThat(run.query(Order::getNote)).isEmpty();
          assertThat(Duration.between(start, cluster.now()).toMinutes())
              .isBetween(26 * 60 - 1L, 26 * 60L);
          run.result();
          assertThat(requests).containsExactly("charge1");
          assertThat(cluster.session().control().isUp(1)).isFalse();
        });
  }

  @Test
  void theTestActsAtTheChosenMomentOrAtTheLimit() {
    under("stop at call charge")
        .run(cluster -> {
          cluster.start(Order::run, "order", "sleep charge sleep");
          Instant start = cluster.now();
          cluster.advanceUpTo(Duration.ofHours(1));
          assertThat(Duration.between(start, cluster.now()).toMinutes()).isEqualTo(60);
          cluster.advanceUpTo(Duration.ofDays(9));
          assertThat(requests).isEmpty();
          cluster.advance(Duration.ofMillis(100));
          assertThat(requests).containsExactly("charge1");
        });
  }

  @Test
  void theReliableClientSeesNoInjectedErrors() {
    under("refuse at client #1 every 1")
        .run(cluster -> {
          cluster.reliableClient().start(Order::run, "order", "charge").awaitResult();
          assertThat(cluster.reliableClient().describe("order")).isNotNull();
          assertThatThrownBy(() -> cluster.client().describe("order"))
              .hasMessageContaining("the fault plan has refused");
        });
  }

  @Test
  void aReportShowsValuesAssignmentsAndWarnings() throws IOException {
    String report =
        reportOf(
            under("fail at call charge; lose-reply at call render"),
            cluster -> {
              cluster.allowHandlerFailures("order");
              var run = cluster.start(Order::run, "order", "sleep charge render");
              run.signal(Order::annotate, "urgent");
              run.signal(Order::fail);
              run.result();
            });
    assertThat(report)
        .containsSubsequence(
            "receives signal annotate (\"urgent\")",
            "order: note = \"urgent\"",
            "charge executes, with (1), key .../1/",
            "worker  FAULT: order: the call of render")
        .containsOnlyOnce("WARNING: order: [" + RunWarning.HANDLER_FAILED + "]");
    assertThat(Files.readString(Path.of(URI.create(report.split("Timeline: ", -1)[1]))))
        .contains("<div class=\"failure\">order: charge has failed", ">worker");
  }

  @Test
  void aSummarySaysWhatWasNeverTested() throws Exception {
    FaultSummary summary = new FaultSummary();
    summary.collect(() -> {
      run("crash 100ms after step charge", "log charge check");
      run("fail at call charge", "log charge");
      return true;
    });
    assertThat(summary.toString().lines().map(line -> line.strip().replaceAll(" +", " ")))
        .containsExactly(
            "",
            "executed repeated call struck step",
            "2 0 0 log",
            "2 2 1 charge",
            "1 0 0 check",
            "Of 2 plans, these struck: crash 1, call 1",
            "Never struck: log, check",
            "No SimulatedCall, so never delayed or failed: log");
  }
}
