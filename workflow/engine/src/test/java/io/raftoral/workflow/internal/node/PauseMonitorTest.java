package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PauseMonitorTest {
  private final List<Long> pausesMs = new ArrayList<>();

  private final LatencyRecorder latencies =
      new LatencyRecorder() {
        @Override
        public void processPaused(long nanos) {
          pausesMs.add(TimeUnit.NANOSECONDS.toMillis(nanos));
        }

        @Override
        public void effectEnded(String workflowType, String effect, EffectEnd end, long nanos) {}

        @Override
        public void runEnded(String workflowType, RunStatus status, long millis) {}

        @Override
        public void requestEnded(String operation, String outcome, long nanos) {}

        @Override
        public void commandApplied(long nanos) {}

        @Override
        public void logSynced(long nanos) {}
      };

  @Test
  void aLongOversleepCountsAsAPause() {
    try (PauseMonitor monitor = new PauseMonitor("n1", Duration.ofSeconds(1), latencies)) {
      for (long ms : new long[] {50, 70, 149, 150, 1_250}) {
        simulateSleep(monitor, ms, ms);
      }
    }
    assertThat(pausesMs).containsExactly(100L, 1_200L);
  }

  /**
   * The monotonic clock stops during a suspension. Small or backward wall clock changes are not
   * pauses.
   */
  @Test
  void machineSuspensionIsDetectedFromTheWallClock() {
    try (PauseMonitor monitor = new PauseMonitor("n1", Duration.ofSeconds(1), latencies)) {
      simulateSleep(monitor, 51, 90_050);
      simulateSleep(monitor, 51, 900);
      simulateSleep(monitor, 51, -90_000);
      simulateSleep(monitor, 350, 200);
    }
    assertThat(pausesMs).containsExactly(90_000L, 300L);
  }

  private static void simulateSleep(PauseMonitor monitor, long ms, long wallClockMs) {
    monitor.recordSleep(
        TimeUnit.MILLISECONDS.toNanos(ms),
        TimeUnit.MILLISECONDS.toNanos(wallClockMs),
        System.nanoTime());
  }
}
