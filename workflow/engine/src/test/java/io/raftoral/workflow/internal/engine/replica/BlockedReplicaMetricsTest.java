package io.raftoral.workflow.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.GroupClockTest;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Metrics for blocked and stuck replicas. */
class BlockedReplicaMetricsTest {
  private static final RunProblem STUCK_IN_LOOP = RunProblem.of(RunProblem.Kind.STUCK, "it loops");
  private static final RunProblem UNKNOWN_TYPE =
      RunProblem.of(RunProblem.Kind.BLOCKED_ON_VERSION, "no such type");

  private final GroupClockTest.Times times = new GroupClockTest.Times();
  private final Watchdog watchdog = new Watchdog(minimalServices(), List.of());
  private final Watchdog.Blockage blockage =
      watchdog.new Blockage(new RunInfo(1, 0, "w", "type", 1, new byte[0], 0));

  /** Returns only the services that the metrics need. */
  @SuppressWarnings("NullAway")
  private RunServices minimalServices() {
    return new RunServices(
        EngineConfig.of("test", "n1", 1),
        times,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        NodeListener.NONE,
        new GroupClock(times),
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  @Test
  void aThreadCountsAsStuckUntilItMakesProgress() {
    assertThat(blockage.updateStuck(STUCK_IN_LOOP)).isTrue();
    assertThat(blockage.updateStuck(STUCK_IN_LOOP)).isFalse();
    assertThat(watchdog.stuckCount()).isEqualTo(1);

    blockage.updateStuck(null);
    assertThat(watchdog.stuckCount()).isZero();
  }

  @Test
  void theBlockedDurationIsThatOfTheOldestBlockedReplica() {
    Watchdog.Blockage second =
        watchdog.new Blockage(new RunInfo(2, 0, "v", "type", 1, new byte[0], 0));
    times.pass(5);
    blockage.block(UNKNOWN_TYPE, BlockCause.OTHER);
    times.pass(2);
    second.block(UNKNOWN_TYPE, BlockCause.OTHER);
    times.pass(3);
    assertThat(watchdog.longestBlockedMs()).isEqualTo(5);

    blockage.clear();
    assertThat(watchdog.longestBlockedMs()).isEqualTo(3);
    second.end();
    assertThat(watchdog.longestBlockedMs()).isZero();
  }

  @Test
  void problemsReportedAfterTheRunEndsAreIgnored() {
    blockage.updateStuck(STUCK_IN_LOOP);
    blockage.block(UNKNOWN_TYPE, BlockCause.OTHER);
    blockage.end();
    assertThat(watchdog.blockedCount()).isZero();

    assertThat(blockage.updateStuck(STUCK_IN_LOOP)).isFalse();
    blockage.block(UNKNOWN_TYPE, BlockCause.OTHER);

    assertThat(blockage.problem()).isNull();
    assertThat(watchdog.stuckCount()).isZero();
    assertThat(watchdog.blockedCount()).isZero();
  }
}
