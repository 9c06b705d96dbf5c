package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.StateStore.Visitor;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.table.ForwardingTable;
import io.raftoral.storage.table.RawBatch.Family;
import io.raftoral.storage.table.Table;
import io.raftoral.storage.table.TableStateStore;
import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.RetentionPolicy;
import io.raftoral.workflow.internal.spi.NodeSettings.RetentionRule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests retention with the expiry index, which lists finished runs in the order of their end times.
 */
class TimeOrderedExpiryTest {
  private static final long RETENTION_MS = 10_000;
  private static final RetentionPolicy POLICY = new RetentionPolicy(RETENTION_MS, List.of());

  /** Takes the given number of steps, or fails if that is negative. */
  private static final WorkflowType<Integer, Integer> STEPS =
      WorkflowType.of(
          "steps",
          1,
          Integer.class,
          Integer.class,
          (context, steps) -> {
            if (steps < 0) {
              throw new IllegalArgumentException("as requested");
            }
            var done = context.replicated("done", Integer.class, 0);
            for (int step = 0; step < steps; step++) {
              done.set(
                  done.get()
                      + context
                          .sideEffect("step", Integer.class, _ -> 1)
                          .withTimeout(Duration.ofMinutes(10))
                          .call());
            }
            return done.get();
          });

  private static final WorkflowType<Integer, Integer> PARENT =
      WorkflowType.of(
          "parent",
          1,
          Integer.class,
          Integer.class,
          (context, count) -> {
            List<ChildWorkflow<Integer>> children = new ArrayList<>();
            for (int i = 0; i < count; i++) {
              children.add(context.startChild(STEPS, "child-" + i, 1));
            }
            context.sleep(Duration.ofMillis(5 * RETENTION_MS));
            return children.stream().mapToInt(ChildWorkflow::result).sum();
          });

  @Test
  @Tag("long")
  void deletingARunTakesLessThanATenthOfAStoreRead() {
    int runs = 1_000;
    TestCluster threeNodes = newCluster(3, POLICY);
    List<CountingTable> tables = new ArrayList<>();
    for (int node = 1; node <= 3; node++) {
      tables.add(new CountingTable(new MemoryDisk().attach()));
      threeNodes.node(node).store = new TableStateStore(tables.getLast(), "counted");
    }
    start(threeNodes);
    for (int second = 0; second < 4; second++) {
      completeRuns(threeNodes, "run-" + second, runs / 4, 5);
      threeNodes.advance(1_000);
    }
    threeNodes.advance(RETENTION_MS - 4_001);
    assertFinishedRuns(threeNodes, runs);

    tables.forEach(table -> table.reads = 0);
    threeNodes.advance(4_500);
    List<Long> reads = tables.stream().map(table -> table.reads).toList();

    assertFinishedRuns(threeNodes, 0);
    System.out.println("Gets and iterators per node for " + runs + " deleted runs: " + reads);
    assertThat(reads).allMatch(count -> count > 0 && count < runs / 10);
  }

  @Test
  void storedFormat4RunsExpireOnTime() {
    var older = STEPS.withOldRules(OldRules.EDITION_1.inFormat(4));
    TestCluster threeNodes =
        start(TestCluster.unopened(3, config -> config.withRetention(POLICY), older));
    completeRuns(threeNodes, "expired", 20, 0);
    threeNodes.advance(2 * RETENTION_MS);

    assertFinishedRuns(threeNodes, 0);
    completeRuns(threeNodes, "old", 200, 0);

    for (int node = 1; node <= 3; node++) {
      threeNodes.crash(node);
      threeNodes.node(node).registered = List.of(STEPS);
      threeNodes.restart(node);
    }
    threeNodes.elect(1);
    threeNodes.settle();
    threeNodes.announceAll();
    threeNodes.advance(RETENTION_MS / 2);

    completeRuns(threeNodes, "new", 1, 0);
    assertFinishedRuns(threeNodes, 201);
    threeNodes.advance(RETENTION_MS * 3 / 4);
    assertFinishedRuns(threeNodes, 1);
    threeNodes.advance(RETENTION_MS);
    assertFinishedRuns(threeNodes, 0);
  }

  @Test
  void childrenOfAnOpenParentAreKeptWithoutDelayingLaterRuns() {
    TestCluster threeNodes = start(newCluster(3, POLICY));
    threeNodes.submit("parent", "parent", "40");
    threeNodes.advance(1_000);
    completeRuns(threeNodes, "later", 1, 0);
    threeNodes.advance(3 * RETENTION_MS);
    assertFinishedRuns(threeNodes, 40);

    threeNodes.elect(2);
    threeNodes.advance(5 * RETENTION_MS / 2);
    assertThat(threeNodes.describe(3, "parent").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertFinishedRuns(threeNodes, 1);
  }

  @Test
  void eachTypeAndStatusHasItsOwnPeriod() {
    List<RetentionRule> rules =
        List.of(
            new RetentionRule("steps", null, Duration.ofMillis(RETENTION_MS)),
            new RetentionRule("steps", RunStatus.FAILED, Duration.ofMillis(8 * RETENTION_MS)));
    TestCluster singleNode =
        start(newCluster(1, new RetentionPolicy(EngineConfig.KEEP_FOREVER, rules)));
    singleNode.submit("steps", "failed", "-1");
    singleNode.submit("steps", "long journal", "100");
    singleNode.submit("parent", "no rule", "0");

    singleNode.advance(7 * RETENTION_MS);
    assertThat(singleNode.engine(1).views().list(RunFilter.ALL).runs())
        .extracting(RunSummary::workflowId)
        .containsExactlyInAnyOrder("failed", "no rule");
    singleNode.advance(10 * RETENTION_MS);
    assertThat(singleNode.engine(1).views().list(RunFilter.ALL).runs())
        .extracting(RunSummary::workflowId)
        .containsExactly("no rule");
  }

  @Test
  void batchesWaitForTheApplierAndGrowWithTheLoad() {
    TestCluster singleNode = start(newCluster(1, POLICY));
    completeRuns(singleNode, "old", 1_000, 0);
    singleNode.advance(RETENTION_MS - 1);
    for (int i = 0; i < 400; i++) {
      singleNode.runtime.pass(5);
      singleNode.runtime.runUntilIdle();
    }
    singleNode.settle();
    assertFinishedRuns(singleNode, 1_000 - 128);

    completeRuns(singleNode, "new", 200, 0);
    singleNode.advance(5);
    assertFinishedRuns(singleNode, 1_000 - 128 + 200 - (128 + 2 * 200));
  }

  private static TestCluster newCluster(int size, RetentionPolicy policy) {
    return TestCluster.unopened(size, config -> config.withRetention(policy), STEPS, PARENT);
  }

  private static TestCluster start(TestCluster cluster) {
    cluster.open().elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.settle();
    return cluster;
  }

  private static void completeRuns(TestCluster cluster, String prefix, int runs, int steps) {
    for (int run = 0; run < runs; run++) {
      cluster.submit("steps", prefix + "-" + run, Integer.toString(steps));
    }
    cluster.settle();
  }

  private static void assertFinishedRuns(TestCluster cluster, int expected) {
    assertThat(cluster.engine(1).status().endedRuns()).isEqualTo(expected);
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  private static final class CountingTable extends ForwardingTable {
    long reads;

    CountingTable(Table table) {
      super(table);
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key) {
      reads++;
      return super.get(family, key);
    }

    @Override
    public void scan(Family family, byte[] from, byte[] to, Visitor visitor) {
      reads++;
      super.scan(family, from, to, visitor);
    }

    @Override
    public void scanBackwards(Family family, byte[] from, byte[] to, Visitor visitor) {
      reads++;
      super.scanBackwards(family, from, to, visitor);
    }
  }
}
