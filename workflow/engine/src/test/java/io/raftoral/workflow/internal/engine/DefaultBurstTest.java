package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the default burst of {@link QueueLimits#withRate}: how many runs may start at once. */
class DefaultBurstTest extends QueueScenarios {
  private static long startedRuns(TestCluster testCluster) {
    return testCluster.engine(1).views().queues().getFirst().begun();
  }

  @ParameterizedTest
  @CsvSource({"1, 60000", "1, 1000", "2, 60000", "10, 1000", "100, 3600000"})
  void aLowRateStartsOneRunAtATime(int rate, long periodMs) {
    TestCluster testCluster = three(type((context, input) -> input));
    putQueue(testCluster, "q", QueueLimits.NONE.withRate(rate, Duration.ofMillis(periodMs)));
    long intervalMs = periodMs / rate;
    // Idle time must not build up a burst either.
    testCluster.advance(5 * intervalMs);
    for (int i = 0; i < 4; i++) {
      accepted(testCluster, start("w" + i, "in", QueueEntry.in("q")));
    }
    testCluster.advance(intervalMs - 10);
    assertThat(startedRuns(testCluster)).isOne();
    testCluster.advance(20);
    assertThat(startedRuns(testCluster)).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "19, 1", "20, 2", "200, 11", "1000000, 50001"})
  void aHighRateAllowsFiftyMillisecondsOfJitter(int perSecond, int burst) {
    assertThat(QueueLimits.NONE.withRate(perSecond, Duration.ofSeconds(1)).burst())
        .isEqualTo(burst);
  }
}
