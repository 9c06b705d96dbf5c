package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.RetentionPolicy;
import io.raftoral.workflow.internal.spi.NodeSettings.RetentionRule;
import io.raftoral.workflow.internal.wire.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every node removes finished runs after the retention period. */
class RetentionTest {
  private static final long RETENTION_MS = 10_000;

  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  private TestCluster startCluster() {
    TestCluster cluster =
        program.on(TestCluster.of(3, config -> config.withRetentionMs(RETENTION_MS), program.type));
    cluster.elect(1);
    cluster.settle();
    return cluster;
  }

  private static void assertReplicasAgree(TestCluster cluster) {
    assertThat(cluster.digests()).hasSize(3).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void anExpiredRunIsRemovedWithAllItsData() {
    TestCluster cluster = startCluster();
    String emptyDigest = cluster.engine(1).stateDigest().sha256();
    cluster.submit("program", "w", "\"catnl\"");
    cluster.advance(ProgramWorkflow.SLEEP.toMillis());
    cluster.submit("program", "open", "\"" + "t".repeat(60) + "\"");
    cluster.advance(RETENTION_MS / 2);
    assertThat(cluster.describe(2, "w").summary().status().ended()).isTrue();

    cluster.advance(RETENTION_MS);
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.engine(node).views().describe("w")).isNull();
      assertThat(cluster.engine(node).status().endedRuns()).isZero();
      assertThat(cluster.engine(node).views().list(RunFilter.ALL).runs())
          .extracting(RunSummary::workflowId)
          .containsExactly("open");
    }
    assertReplicasAgree(cluster);

    cluster.advance(60 * ProgramWorkflow.SLEEP.toMillis() + 2 * RETENTION_MS);
    assertThat(cluster.engine(1).status().openRuns()).isZero();
    assertThat(cluster.engine(1).stateDigest().sha256()).isNotEqualTo(emptyDigest);
    assertThat(cluster.engine(1).views().list(RunFilter.ALL).runs()).isEmpty();
    assertReplicasAgree(cluster);
  }

  @Test
  void anIdIsFreeOnceItsRunIsRemoved() throws Exception {
    TestCluster cluster = startCluster();
    cluster.submit("program", "w", "\"a\"");
    cluster.settle();
    long first = cluster.describe(1, "w").summary().run();
    cluster.advance(2 * RETENTION_MS);

    var again = cluster.start("program", "w", "\"c\"");
    cluster.settle();
    assertThat(again.get()).isNotEqualTo(new Answer.Started(first));
    assertThat(cluster.describe(1, "w").summary().run()).isGreaterThan(first);
    assertReplicasAgree(cluster);
  }

  @Test
  void manyExpiredRunsAreRemovedInBatches() {
    TestCluster cluster = startCluster();
    for (int i = 0; i < 300; i++) {
      cluster.submit("program", "w" + i, "\"a\"");
    }
    cluster.settle();
    assertThat(cluster.engine(1).status().endedRuns()).isEqualTo(300);
    Set<Long> remainingCounts = new LinkedHashSet<>();
    for (int i = 0; i < 3_000; i++) {
      remainingCounts.add(cluster.engine(1).status().endedRuns());
      cluster.advance(5);
    }
    assertThat(remainingCounts).containsExactly(300L, 172L, 44L, 0L);
    assertReplicasAgree(cluster);
  }

  @Test
  @Tag("long")
  void runsThatFinishedBetweenPassesDoNotEnlargeTheNextBatch() {
    TestCluster singleNode =
        program.on(TestCluster.of(1, config -> config.withRetentionMs(10_000), program.type));
    singleNode.elect(1);
    singleNode.settle();
    int finished = 0;
    long largestBatch = 0;
    // 200 runs per second, for longer than they are retained.
    for (int round = 0; round < 2_600; round++) {
      long deleted = finished - singleNode.engine(1).status().endedRuns();
      singleNode.submit("program", "w" + finished++, "\"a\"");
      singleNode.advance(5);
      largestBatch =
          Math.max(largestBatch, finished - singleNode.engine(1).status().endedRuns() - deleted);
    }

    assertThat(largestBatch).as("runs deleted within 5 ms").isEqualTo(128);
    assertThat(singleNode.engine(1).status().endedRuns()).isLessThan(2_300);
  }

  @Test
  void batchesDoNotPileUpWhileTheLogIsNotApplied() {
    TestCluster cluster = startCluster();
    for (int i = 0; i < 1_000; i++) {
      cluster.submit("program", "w" + i, "\"a\"");
    }
    cluster.settle();
    while (cluster.engine(1).status().endedRuns() == 1_000) {
      cluster.advance(5);
    }
    long before = cluster.engine(1).status().endedRuns();

    for (int i = 0; i < 40; i++) {
      cluster.runtime.pass(5);
      cluster.runtime.runUntilIdle();
    }
    cluster.settle();

    assertThat(cluster.engine(1).status().endedRuns()).isEqualTo(before - 128);
    cluster.advance(1_000);
    assertThat(cluster.engine(1).status().endedRuns()).isZero();
  }

  @Test
  @Tag("long")
  void deletionKeepsUpWithAHighCompletionRate() {
    TestCluster singleNode =
        program.on(TestCluster.of(1, config -> config.withRetentionMs(1_000), program.type));
    singleNode.elect(1);
    singleNode.settle();
    // 8,000 runs per second.
    for (int round = 0; round < 250; round++) {
      for (int i = 0; i < 80; i++) {
        singleNode.submit("program", round + "-" + i, "\"a\"");
      }
      singleNode.advance(10);
    }

    assertThat(singleNode.engine(1).status().endedRuns())
        .as("one retention period's worth, and one pause between passes")
        .isBetween(7_000L, 10_000L);
  }

  @Test
  void theMostSpecificRuleDecidesHowLongARunIsKept() {
    List<RetentionRule> rules =
        List.of(
            new RetentionRule("audit", RunStatus.FAILED, Duration.ofMillis(7 * RETENTION_MS)),
            new RetentionRule("audit", null, Duration.ofMillis(5 * RETENTION_MS)),
            new RetentionRule(null, RunStatus.FAILED, Duration.ofMillis(3 * RETENTION_MS)));
    TestCluster cluster = withCompletedAndFailedRuns(new RetentionPolicy(RETENTION_MS, rules));

    cluster.advance(2 * RETENTION_MS);
    assertThat(ids(cluster))
        .containsExactlyInAnyOrder("order failed", "audit completed", "audit failed");
    cluster.advance(2 * RETENTION_MS);
    assertThat(ids(cluster)).containsExactlyInAnyOrder("audit completed", "audit failed");
    cluster.advance(2 * RETENTION_MS);
    assertThat(ids(cluster)).containsExactly("audit failed");
    cluster.advance(2 * RETENTION_MS);
    assertThat(ids(cluster)).isEmpty();
    assertReplicasAgree(cluster);
  }

  @Test
  void withoutADefaultRunsThatNoRuleMatchesAreKept() {
    List<RetentionRule> rules =
        List.of(new RetentionRule("order", RunStatus.COMPLETED, Duration.ofMillis(RETENTION_MS)));
    TestCluster cluster =
        withCompletedAndFailedRuns(new RetentionPolicy(EngineConfig.KEEP_FOREVER, rules));

    cluster.advance(10 * RETENTION_MS);

    assertThat(ids(cluster))
        .containsExactlyInAnyOrder("order failed", "audit completed", "audit failed");
    assertReplicasAgree(cluster);
  }

  private static TestCluster withCompletedAndFailedRuns(RetentionPolicy policy) {
    TestCluster cluster =
        TestCluster.of(
            3,
            config -> config.withRetention(policy),
            failingOnRequest("order"),
            failingOnRequest("audit"));
    cluster.elect(1);
    cluster.settle();
    for (String type : List.of("order", "audit")) {
      cluster.submit(type, type + " completed", "false");
      cluster.submit(type, type + " failed", "true");
    }
    cluster.settle();
    return cluster;
  }

  private static WorkflowType<Boolean, String> failingOnRequest(String name) {
    return WorkflowType.of(
        name,
        1,
        Boolean.class,
        String.class,
        (context, fails) -> {
          if (fails) {
            throw new IllegalStateException("as requested");
          }
          return "done";
        });
  }

  private static List<String> ids(TestCluster cluster) {
    return cluster.engine(2).views().list(RunFilter.ALL).runs().stream()
        .map(RunSummary::workflowId)
        .toList();
  }

  @Test
  void aNewLeaderContinuesRemovingExpiredRuns() {
    TestCluster cluster = startCluster();
    cluster.submit("program", "w", "\"a\"");
    cluster.settle();
    cluster.crash(1);
    cluster.elect(2);
    cluster.advance(2 * RETENTION_MS);

    assertThat(cluster.engine(3).views().describe("w")).isNull();
  }

  @Test
  void aLaggingNodeDropsRunsThatWereRemovedMeanwhile() {
    TestCluster cluster = startCluster();
    cluster.crash(3);
    // Write more entries than are cached for lagging threads.
    cluster.submit("program", "w", "\"" + "a".repeat(1_100) + "t\"");
    cluster.settle();
    int entriesBeforeRemoval = (int) cluster.committedIndex();
    cluster.advance(3 * RETENTION_MS);
    assertThat(cluster.engine(1).views().describe("w")).isNull();

    // The run's thread is first scheduled after all these entries are applied.
    cluster.restart(3);
    cluster.deliver(3, entriesBeforeRemoval);
    cluster.deliver(3);
    cluster.settle();
    assertThat(cluster.engine(3).status().openRuns()).isZero();
    assertReplicasAgree(cluster);
  }

  @Test
  @Tag("long")
  void aChildIsRetainedUntilItsParentEndsWithoutDelayingOtherRemovals() {
    WorkflowType<String, String> parent =
        WorkflowType.of(
            "parent",
            1,
            String.class,
            String.class,
            (context, input) -> {
              List<ChildWorkflow<String>> parts = new ArrayList<>();
              for (int i = 0; i < 300; i++) {
                parts.add(context.startChild(program.type, "part-" + i, "a"));
              }
              context.sleep(Duration.ofMillis(10 * RETENTION_MS));
              return parts.stream().map(ChildWorkflow::result).distinct().toList().toString();
            });
    TestCluster cluster =
        program.on(
            TestCluster.of(
                3, config -> config.withRetentionMs(RETENTION_MS), program.type, parent));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("parent", "w", "\"\"");
    cluster.submit("program", "other", "\"a\"");
    cluster.advance(9 * RETENTION_MS);
    assertThat(cluster.engine(2).status().endedRuns()).isEqualTo(300);
    assertThat(cluster.engine(2).views().describe("other")).isNull();

    cluster.advance(RETENTION_MS + 1);
    assertThat(cluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    cluster.advance(2 * RETENTION_MS);
    assertThat(cluster.engine(2).status().endedRuns()).isZero();
    assertReplicasAgree(cluster);
  }

  @Test
  void aNodeWhoseClockIsBehindOrWasSetBackRemovesNothingEarlier() {
    TestCluster cluster = startCluster();
    cluster.runtime.jump(5 * RETENTION_MS);
    cluster.submit("program", "w", "\"a\"");
    cluster.settle();
    cluster.runtime.jump(-5 * RETENTION_MS);
    cluster.advance(RETENTION_MS / 2);
    assertThat(cluster.engine(1).views().describe("w")).isNotNull();
    cluster.advance(RETENTION_MS);
    assertThat(cluster.engine(1).views().describe("w"))
        .as("the run is not removed late either")
        .isNull();
  }
}
