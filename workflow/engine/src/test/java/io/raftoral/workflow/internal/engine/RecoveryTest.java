package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.VariableCondition.Comparison;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Restarts, snapshots, and timers that outlive them. */
class RecoveryTest {
  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  private TestCluster started(String operations) {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"" + operations + "\"");
    return cluster;
  }

  private static void flushAll(TestCluster cluster) {
    for (int node = 1; node <= 3; node++) {
      cluster.engine(node).makeDurable();
    }
  }

  private static void restartAll(TestCluster cluster) {
    cluster.crashAll();
    for (int node = 1; node <= 3; node++) {
      cluster.restart(node);
    }
  }

  @Test
  void aColdStartReplaysTheJournalWithoutRunningEffects() {
    TestCluster cluster = started("clmuntla");
    cluster.settle();
    int calls = cluster.world.calls().size();
    assertThat(calls).isEqualTo(2);
    flushAll(cluster);

    restartAll(cluster);
    cluster.settle();
    assertThat(cluster.engine(2).status().openRuns()).isEqualTo(1);
    assertThat(cluster.world.calls()).hasSize(calls);

    cluster.elect(2);
    cluster.advance(ProgramWorkflow.SLEEP.toMillis());
    assertThat(cluster.world.calls()).hasSize(3);
    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(cluster, node, "w");
    }
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void unflushedEntriesAreReappliedFromTheLog() {
    TestCluster cluster = started("clt");
    cluster.settle();
    cluster.crash(3);
    assertThat(cluster.engine(2).durableIndex()).isZero();
    cluster.advance(ProgramWorkflow.SLEEP.toMillis());

    cluster.restart(3);
    assertThat(cluster.engine(3).applied().index()).isZero();
    cluster.settle();
    ProgramWorkflow.check(cluster, 3, "w");
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void aTimerSurvivesTheDeathOfEveryNodeFiresOnceAndNeverEarly() {
    TestCluster cluster = started("t");
    cluster.settle();
    flushAll(cluster);
    cluster.advance(400);
    restartAll(cluster);
    cluster.advance(300);
    cluster.elect(3);
    cluster.settle();

    cluster.advance(299);
    assertThat(cluster.describe(3, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    cluster.advance(1);
    assertThat(cluster.describe(3, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.describe(3, "w").journal())
        .extracting(checkpoint -> checkpoint.kind())
        .containsExactly("timer-set", "timer-fired", "completed");
  }

  @Test
  void aTimerThatIsDueWhenTheLeaderChangesFiresOnce() {
    TestCluster cluster = started("ta");
    cluster.settle();
    cluster.runtime.pass(ProgramWorkflow.SLEEP.toMillis());
    // Both leaders find the timer due, and each proposes that it has fired.
    cluster.runtime.runUntilIdle();
    assertThat(cluster.uncommitted()).isPositive();
    cluster.elect(2, cluster.uncommitted());
    cluster.settle();

    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(cluster, node, "w");
    }
  }

  @Test
  void aTimerFollowsAClockThatJumpsAhead() {
    TestCluster cluster = TestCluster.of(1, sleeper(Duration.ofDays(30)));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("sleeper", "w", "1");
    cluster.settle();

    cluster.runtime.jump(Duration.ofDays(31).toMillis());
    cluster.advance(60_000);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  private static io.raftoral.workflow.WorkflowType<Integer, Integer> sleeper(Duration duration) {
    return io.raftoral.workflow.WorkflowType.of(
        "sleeper",
        1,
        Integer.class,
        Integer.class,
        (context, input) -> {
          context.sleep(duration);
          return input;
        });
  }

  @Test
  void anInfiniteSleepDoesNotOverflow() {
    TestCluster singleNode = TestCluster.of(1, sleeper(Duration.ofSeconds(Long.MAX_VALUE)));
    singleNode.elect(1);
    singleNode.settle();
    singleNode.submit("sleeper", "w", "1");
    singleNode.advance(1_000_000);
    assertThat(singleNode.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    assertThat(singleNode.describe(1, "w").journal()).hasSize(1);
  }

  @Test
  void aLaggingFollowerCatchesUpFromASnapshot() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "ended", "\"cl\"");
    cluster.submit("program", "open", "\"" + "ca".repeat(40) + "tlm" + "\"");
    var ended = cluster.engine(3).waits().awaitEnd("ended");
    for (int round = 0; round < 20; round++) {
      cluster.runtime.runUntilIdle();
      cluster.runLater();
      cluster.commit();
      cluster.deliver(1);
      cluster.deliver(2);
    }
    assertThat(cluster.engine(3).views().describe("open")).isNull();
    var applied = cluster.engine(3).waits().awaitIndex(cluster.engine(1).applied().index());
    assertThat(applied).isNotDone();

    cluster.sendSnapshot(1, 3);
    assertThat(ended).isCompleted();
    assertThat(applied).isCompleted();
    assertThat(cluster.engine(3).durableIndex()).isEqualTo(cluster.engine(1).applied().index());
    assertThat(cluster.engine(3).stateDigest()).isEqualTo(cluster.engine(1).stateDigest());

    cluster.crash(1);
    cluster.elect(3);
    cluster.advance(5_000);
    ProgramWorkflow.check(cluster, 3, "open");
    ProgramWorkflow.check(cluster, 2, "open");
    assertThat(cluster.world.calls())
        .extracting(call -> call.context().node())
        .containsExactly("n1", "n3", "n3");
  }

  @Test
  void aSnapshotAdvancesARunningWorkflowThread() {
    TestCluster cluster = started("cataca");
    cluster.settle();
    cluster.runtime.pass(1_000);
    for (int round = 0; round < 10; round++) {
      cluster.runtime.runUntilIdle();
      cluster.commit();
      cluster.deliver(1);
      cluster.deliver(2);
    }
    assertThat(cluster.describe(3, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    cluster.sendSnapshot(1, 3);
    cluster.settle();
    ProgramWorkflow.check(cluster, 3, "w");
    assertThat(cluster.engine(3).status().openRuns()).isZero();
    assertThat(cluster.node(3).blocked).isEmpty();
  }

  @Test
  void stateIsFlushedAutomaticallyAfterEnoughEntries() {
    TestCluster singleNode =
        program.on(TestCluster.of(1, config -> config.withFlushBytes(200), program.type));
    singleNode.elect(1);
    singleNode.settle();
    singleNode.submit("program", "w", "\"" + "ca".repeat(50) + "\"");
    singleNode.settle();
    long durable = singleNode.engine(1).durableIndex();
    assertThat(durable).isPositive();

    singleNode.crash(1);
    singleNode.restart(1);
    assertThat(singleNode.engine(1).applied().index()).isGreaterThanOrEqualTo(durable);
  }

  @Test
  void runsAreFoundByTheTimeOfTheirStartAndByTheirVariables() {
    TestCluster singleNode = program.on(1);
    singleNode.elect(1);
    singleNode.settle();
    singleNode.submit("program", "early", "\"ca\"");
    singleNode.advance(1_000);
    Instant later = Instant.ofEpochMilli(singleNode.runtime.nowMs());
    singleNode.submit("program", "late", "\"a\"");
    singleNode.settle();

    WorkflowEngine engine = singleNode.engine(1);
    assertThat(engine.views().list(RunFilter.ALL.withStarted(later, null)).runs())
        .extracting(RunSummary::workflowId)
        .containsExactly("late");
    assertThat(engine.views().list(RunFilter.ALL.withStarted(null, later)).runs())
        .extracting(RunSummary::workflowId)
        .containsExactly("early");
    assertThat(engine.views().list(RunFilter.ALL.where("seen", Comparison.EQUAL, "\"\"")).runs())
        .extracting(RunSummary::workflowId)
        .containsExactly("late");
    RunFilter seen = RunFilter.ALL.where("seen", Comparison.AT_LEAST, "\"\"");
    assertThat(engine.views().list(seen).runs()).hasSize(2);
    assertThat(engine.views().list(seen.where("seen", Comparison.LESS, "\"\"")).runs()).isEmpty();
    assertThat(engine.views().list(seen.where("other", Comparison.NOT_EQUAL, "1")).runs())
        .isEmpty();
    assertThatThrownBy(() -> engine.views().list(seen.where("seen", Comparison.LESS, "true")))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("the value for variable seen: true cannot be ordered");
  }

  @Test
  void aHistoryIsReadPageByPageToItsEnd() {
    int positions = 2 * HistoryPage.MAX_PAGE_SIZE + 1;
    TestCluster singleNode = program.on(1);
    singleNode.elect(1);
    singleNode.settle();
    singleNode.submit("program", "w", "\"" + "n".repeat(positions - 1) + "\"");
    singleNode.settle();

    List<HistoryEntry> entries = new ArrayList<>();
    HistoryPage page = Objects.requireNonNull(singleNode.engine(1).views().history("w", ""));
    entries.addAll(page.entries());
    while (!page.nextPageToken().isEmpty()) {
      page =
          Objects.requireNonNull(singleNode.engine(1).views().history("w", page.nextPageToken()));
      entries.addAll(page.entries());
    }
    assertThat(entries)
        .extracting(HistoryEntry::position)
        .hasSize(positions)
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(entries.getFirst().text()).matches("1  2023-11-14T22:13:20Z  term 1  now = .*Z");
    assertThat(entries.getLast().kind()).isEqualTo("completed");
    assertThat(singleNode.engine(1).views().history("other", "")).isNull();
    assertThatThrownBy(() -> singleNode.engine(1).views().history("w", "x"))
        .hasMessageContaining("not a page token");
  }

  @Test
  void listingPagesThroughAllRunsAndFilters() {
    TestCluster singleNode = program.on(1);
    singleNode.elect(1);
    singleNode.settle();
    for (int i = 0; i < 25; i++) {
      singleNode.submit("program", "w" + i, i % 5 == 0 ? "\"t\"" : "\"c\"");
    }
    singleNode.settle();

    java.util.List<String> ids = new java.util.ArrayList<>();
    String token = "";
    do {
      var page =
          singleNode.engine(1).views().list(RunFilter.ALL.withPageSize(10).withPageToken(token));
      page.runs().forEach(run -> ids.add(run.workflowId()));
      token = page.nextPageToken();
    } while (!token.isEmpty());
    assertThat(ids).hasSize(25).doesNotHaveDuplicates();
    assertThat(
            singleNode
                .engine(1)
                .views()
                .list(RunFilter.ALL.withType("program").withStatus(RunStatus.RUNNING))
                .runs())
        .hasSize(5);
    assertThat(singleNode.engine(1).views().list(RunFilter.ALL.withType("other")).runs()).isEmpty();
    assertThat(singleNode.engine(1).status().openRuns()).isEqualTo(5);
    assertThat(singleNode.engine(1).status().endedRuns()).isEqualTo(20);
  }
}
