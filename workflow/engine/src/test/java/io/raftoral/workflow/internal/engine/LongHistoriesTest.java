package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A run with a long history is rarely replayed, and takes no memory that other runs need. */
class LongHistoriesTest {
  private static final int BUDGET_BYTES = 1_000_000;
  private static final String VALUE = "x".repeat(25_000);

  /** How often a replica of an entity or payment has started its code. */
  private int executions;

  private final TestCluster cluster =
      TestCluster.of(
          3,
          config -> config.withLimits(config.limits().withMaxRunMemoryBytes(BUDGET_BYTES)),
          type("entity", this::entity),
          type("batch", this::batch),
          type("other-batch", this::batch),
          type("payment", this::payment));

  private String entity(WorkflowContext context, String entries) {
    executions++;
    context.replicated("state", String.class, "").set(VALUE);
    IntStream.range(0, Integer.parseInt(entries)).forEach(_ -> context.now());
    context.onSignal("event", String.class, _ -> {});
    context.sleep(Duration.ofHours(1));
    return "";
  }

  private String batch(WorkflowContext context, String items) {
    context.all(
        Collections.nCopies(Integer.parseInt(items), 0),
        4,
        _ -> context.sideEffect("load", String.class, _ -> VALUE).call().length());
    return slowCall(context, 60_000);
  }

  private String payment(WorkflowContext context, String input) {
    executions++;
    context.sleep(Duration.ofMillis(100));
    return slowCall(context, 200);
  }

  private String slowCall(WorkflowContext context, long ms) {
    return context
        .sideEffect(
            "call",
            String.class,
            _ -> {
              long endMs = cluster.runtime.nowMs() + ms;
              cluster.runtime.schedule(ms, cluster.runtime.current()::wake);
              while (cluster.runtime.nowMs() < endMs) {
                cluster.runtime.block();
              }
              return "done";
            })
        .call();
  }

  @BeforeEach
  void elect() {
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(3_000);
  }

  private void start(String type, String id, int input) {
    cluster.submit(type, id, "\"" + input + "\"");
    cluster.advance(2);
  }

  private void execute(Request.Command command) {
    var response = cluster.engine(1).requests().execute(command);
    cluster.settle();
    assertThat(response).isCompleted();
  }

  private long asleep() {
    return cluster.engine(1).status().asleepRuns();
  }

  @ParameterizedTest
  @CsvSource({"10, 10", "500, 50", "2000, 200"})
  void anIdleRunStaysLoadedInProportionToItsHistory(int entries, long seconds) {
    start("entity", "w", entries);
    cluster.advance((seconds - 1) * 1_000);
    assertThat(asleep()).isZero();
    cluster.advance(12_000);
    assertThat(asleep()).isOne();
    assertThat(cluster.engine(2).status().memory().usedBytes()).isZero();
  }

  @Test
  void occasionalSignalsReplayNothingOnAnyNode() {
    start("entity", "w", 500);
    for (int i = 0; i < 5; i++) {
      cluster.advance(22_000);
      Scenarios.send(cluster, "event", "r" + i, "", false);
    }
    assertThat(executions).isEqualTo(3);
  }

  @Test
  void idleRunsKeepAtMostHalfTheBudgetAndSleepBeforeOthersAreEvicted() {
    for (int i = 0; i < 12; i++) {
      start("entity", "e" + i, 500);
    }
    cluster.advance(22_000);
    assertThat(asleep()).isBetween(1L, 4L);
    assertThat(cluster.engine(2).status().memory().usedBytes()).isLessThan(BUDGET_BYTES * 51 / 100);

    List<String> ids = IntStream.range(0, 12).mapToObj(i -> "short" + i).toList();
    ids.forEach(id -> start("entity", id, 0));
    assertThat(asleep()).isEqualTo(12);
    assertThat(executions).isEqualTo(3 * 24);
    assertThat(cluster.engine(1).status().memory().suspendedRuns()).isZero();
    assertThat(ids)
        .allMatch(id -> cluster.engine(2).views().replica(id).state() == RunReplica.State.SHADOW);
  }

  @ParameterizedTest
  @CsvSource({"PT30M, 1", "PT2H, 0", "PT0S, 0"})
  void aLongSleepStillReleasesThePermit(Duration longSleep, int released) {
    execute(
        new Request.PutQueue("q", QueueLimits.atMost(1).withLongSleep(longSleep), false, "put"));
    for (String id : List.of("w", "next")) {
      Request.Start start = new Request.Start("entity", 0, id, Scenarios.json("\"1000\""));
      execute(
          new Request.StartAgain(
              start, id, IdReuse.NEVER, "", new byte[0], false, QueueEntry.in("q")));
    }
    cluster.advance(21_000);
    assertThat(executions).isEqualTo(3 + 3 * released);

    // It sleeps early only once, to release the permit.
    Scenarios.send(cluster, "event", "first", "", false);
    cluster.advance(22_000);
    Scenarios.send(cluster, "event", "second", "", false);
    assertThat(executions).isEqualTo(3 + 6 * released);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void otherTypesKeepTheReserveWhenRunsOutgrowTheBudget(boolean twoTypes) {
    start("batch", "import", 30);
    if (twoTypes) {
      start("other-batch", "export", 25);
    }
    cluster.advance(500);
    assertThat(cluster.engine(1).healthChecks().problems())
        .map(NodeProblem::message)
        .anyMatch(message -> message.contains("workflow \"import\" is charged"));

    // An eighth of the budget holds two runs with a call in flight.
    List<String> ids = List.of("p1", "p2");
    ids.forEach(id -> start("payment", id, 0));
    cluster.advance(350);
    assertThat(ids).map(id -> cluster.describe(1, id).result()).containsOnly("\"done\"");
    assertThat(executions).isEqualTo(3 * ids.size());
  }
}
