package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.wire.Format;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The burst that {@link QueueLimits#withRate} chooses. */
class DefaultBurstTest extends QueueScenarios {
  private static long begun(TestCluster three) {
    return three.engine(1).views().queues().getFirst().begun();
  }

  @ParameterizedTest
  @CsvSource({"1, 60000", "1, 1000", "2, 60000", "10, 1000", "100, 3600000"})
  void aLowRateStartsOneRunAtATime(int rate, long periodMs) {
    TestCluster three = open(Format.NEWEST, type((context, input) -> input));
    putQueue(three, "q", QueueLimits.NONE.withRate(rate, Duration.ofMillis(periodMs)));
    long intervalMs = periodMs / rate;
    // Idle time must not build up a burst either.
    three.advance(5 * intervalMs);
    for (int i = 0; i < 4; i++) {
      accepted(three, start("w" + i, "in", QueueEntry.in("q")));
    }
    three.advance(intervalMs - 10);
    assertThat(begun(three)).isOne();
    three.advance(20);
    assertThat(begun(three)).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "19, 1", "20, 2", "200, 11", "1000000, 50001"})
  void aHighRateAllowsFiftyMillisecondsOfJitter(int perSecond, int burst) {
    assertThat(QueueLimits.NONE.withRate(perSecond, Duration.ofSeconds(1)).burst()).isEqualTo(burst);
  }
}
