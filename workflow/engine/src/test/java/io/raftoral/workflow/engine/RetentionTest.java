package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.NodeSettings.RetentionRule;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.cluster.EngineConfig;
import io.raftoral.workflow.engine.cluster.RetentionPolicy;
import io.raftoral.workflow.wire.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Every node removes finished runs after the retention period. */
class RetentionTest {
  private static final long RETENTION_MS = 10_000;

  private final ProgramWorkflow program = new ProgramWorkflow();

  private TestCluster three() {
    TestCluster three =
        program.on(TestCluster.of(3, config -> config.withRetentionMs(RETENTION_MS), program.type));
    three.elect(1);
    three.settle();
    return three;
  }

  private static void assertReplicasAgree(TestCluster three) {
    assertThat(three.digests()).hasSize(3).containsOnly(three.digests().getFirst());
  }

  @Test
  void anExpiredRunIsRemovedWithAllItsData() {
    TestCluster three = three();
    String empty = three.engine(1).stateDigest().sha256();
    three.submit("program", "w", "\"catnl\"");
    three.advance(ProgramWorkflow.SLEEP.toMillis());
    three.submit("program", "open", "\"" + "t".repeat(60) + "\"");
    three.advance(RETENTION_MS / 2);
    assertThat(three.describe(2, "w").summary().status().ended()).isTrue();

    three.advance(RETENTION_MS);
    for (int node = 1; node <= 3; node++) {
      assertThat(three.engine(node).views().describe("w")).isNull();
      assertThat(three.engine(node).status().endedRuns()).isZero();
      assertThat(three.engine(node).views().list(RunFilter.ALL).runs())
          .extracting(RunSummary::workflowId)
          .containsExactly("open");
    }
    assertReplicasAgree(three);

    three.advance(60 * ProgramWorkflow.SLEEP.toMillis() + 2 * RETENTION_MS);
    assertThat(three.engine(1).status().openRuns()).isZero();
    assertThat(three.engine(1).stateDigest().sha256()).isNotEqualTo(empty);
    assertThat(three.engine(1).views().list(RunFilter.ALL).runs()).isEmpty();
    assertReplicasAgree(three);
  }

  @Test
  void anIdIsFreeOnceItsRunIsRemoved() throws Exception {
    TestCluster three = three();
    three.submit("program", "w", "\"a\"");
    three.settle();
    long first = three.describe(1, "w").summary().run();
    three.advance(2 * RETENTION_MS);

    var again = three.start("program", "w", "\"c\"");
    three.settle();
    assertThat(again.get()).isNotEqualTo(new Answer.Started(first));
    assertThat(three.describe(1, "w").summary().run()).isGreaterThan(first);
    assertReplicasAgree(three);
  }

  @Test
  void manyExpiredRunsAreRemovedInBatches() {
    TestCluster three = three();
    for (int i = 0; i < 100; i++) {
      three.submit("program", "w" + i, "\"a\"");
    }
    three.settle();
    assertThat(three.engine(1).status().endedRuns()).isEqualTo(100);
    Set<Long> left = new LinkedHashSet<>();
    for (int i = 0; i < 3_000; i++) {
      left.add(three.engine(1).status().endedRuns());
      three.advance(5);
    }
    assertThat(left).containsExactly(100L, 84L, 68L, 52L, 36L, 20L, 4L, 0L);
    assertReplicasAgree(three);
  }

  @Test
  void runsThatFinishedBetweenPassesDoNotEnlargeTheNextBatch() {
    TestCluster one =
        program.on(TestCluster.of(1, config -> config.withRetentionMs(10_000), program.type));
    one.elect(1);
    one.settle();
    int finished = 0;
    long largestBatch = 0;
    // 200 runs per second, for longer than they are retained.
    for (int round = 0; round < 2_600; round++) {
      long deleted = finished - one.engine(1).status().endedRuns();
      one.submit("program", "w" + finished++, "\"a\"");
      one.advance(5);
      largestBatch =
          Math.max(largestBatch, finished - one.engine(1).status().endedRuns() - deleted);
    }

    assertThat(largestBatch).as("runs deleted within 5 ms").isBetween(16L, 32L);
    assertThat(one.engine(1).status().endedRuns()).isLessThan(2_300);
  }

  @Test
  void batchesDoNotPileUpWhileTheLogIsNotApplied() {
    TestCluster three = three();
    for (int i = 0; i < 1_000; i++) {
      three.submit("program", "w" + i, "\"a\"");
    }
    three.settle();
    while (three.engine(1).status().endedRuns() == 1_000) {
      three.advance(5);
    }
    long before = three.engine(1).status().endedRuns();

    for (int i = 0; i < 40; i++) {
      three.runtime.pass(5);
      three.runtime.runUntilIdle();
    }
    three.settle();

    assertThat(three.engine(1).status().endedRuns()).isEqualTo(before - 16);
    three.advance(1_000);
    assertThat(three.engine(1).status().endedRuns()).isZero();
  }

  @Test
  void deletionKeepsUpWithRunsThatFinishFasterThanItsBaseRate() {
    TestCluster one =
        program.on(TestCluster.of(1, config -> config.withRetentionMs(1_000), program.type));
    one.elect(1);
    one.settle();
    // 8,000 runs per second, where the base rate is 3,200.
    for (int round = 0; round < 250; round++) {
      for (int i = 0; i < 80; i++) {
        one.submit("program", round + "-" + i, "\"a\"");
      }
      one.advance(10);
    }

    assertThat(one.engine(1).status().endedRuns())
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
    TestCluster three = withCompletedAndFailedRuns(new RetentionPolicy(RETENTION_MS, rules));

    three.advance(2 * RETENTION_MS);
    assertThat(ids(three))
        .containsExactlyInAnyOrder("order failed", "audit completed", "audit failed");
    three.advance(2 * RETENTION_MS);
    assertThat(ids(three)).containsExactlyInAnyOrder("audit completed", "audit failed");
    three.advance(2 * RETENTION_MS);
    assertThat(ids(three)).containsExactly("audit failed");
    three.advance(2 * RETENTION_MS);
    assertThat(ids(three)).isEmpty();
    assertReplicasAgree(three);
  }

  @Test
  void withoutADefaultRunsThatNoRuleMatchesAreKept() {
    List<RetentionRule> rules =
        List.of(new RetentionRule("order", RunStatus.COMPLETED, Duration.ofMillis(RETENTION_MS)));
    TestCluster three =
        withCompletedAndFailedRuns(new RetentionPolicy(EngineConfig.KEEP_FOREVER, rules));

    three.advance(10 * RETENTION_MS);

    assertThat(ids(three))
        .containsExactlyInAnyOrder("order failed", "audit completed", "audit failed");
    assertReplicasAgree(three);
  }

  private static TestCluster withCompletedAndFailedRuns(RetentionPolicy policy) {
    TestCluster three =
        TestCluster.of(
            3,
            config -> config.withRetention(policy),
            failingOnRequest("order"),
            failingOnRequest("audit"));
    three.elect(1);
    three.settle();
    for (String type : List.of("order", "audit")) {
      three.submit(type, type + " completed", "false");
      three.submit(type, type + " failed", "true");
    }
    three.settle();
    return three;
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
    TestCluster three = three();
    three.submit("program", "w", "\"a\"");
    three.settle();
    three.crash(1);
    three.elect(2);
    three.advance(2 * RETENTION_MS);

    assertThat(three.engine(3).views().describe("w")).isNull();
  }

  @Test
  void aLaggingNodeDropsRunsThatWereRemovedMeanwhile() {
    TestCluster three = three();
    three.crash(3);
    // Write more entries than are cached for lagging threads.
    three.submit("program", "w", "\"" + "a".repeat(1_100) + "t\"");
    three.settle();
    int begun = (int) three.committedIndex();
    three.advance(3 * RETENTION_MS);
    assertThat(three.engine(1).views().describe("w")).isNull();

    // The run's thread is first scheduled after all these entries are applied.
    three.restart(3);
    three.deliver(3, begun);
    three.deliver(3);
    three.settle();
    assertThat(three.engine(3).status().openRuns()).isZero();
    assertReplicasAgree(three);
  }

  @Test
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
    TestCluster three =
        program.on(
            TestCluster.of(
                3, config -> config.withRetentionMs(RETENTION_MS), program.type, parent));
    three.elect(1);
    three.settle();
    three.submit("parent", "w", "\"\"");
    three.submit("program", "other", "\"a\"");
    three.advance(9 * RETENTION_MS);
    assertThat(three.engine(2).status().endedRuns()).isEqualTo(300);
    assertThat(three.engine(2).views().describe("other")).isNull();

    three.advance(RETENTION_MS + 1);
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    three.advance(2 * RETENTION_MS);
    assertThat(three.engine(2).status().endedRuns()).isZero();
    assertReplicasAgree(three);
  }

  @Test
  void aNodeWhoseClockIsBehindOrWasSetBackRemovesNothingEarlier() {
    TestCluster three = three();
    three.runtime.jump(5 * RETENTION_MS);
    three.submit("program", "w", "\"a\"");
    three.settle();
    three.runtime.jump(-5 * RETENTION_MS);
    three.advance(RETENTION_MS / 2);
    assertThat(three.engine(1).views().describe("w")).isNotNull();
    three.advance(RETENTION_MS);
    assertThat(three.engine(1).views().describe("w")).as("it does not stay longer either").isNull();
  }
}
