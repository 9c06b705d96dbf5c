package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests waiting for a run's result during node outages. */
class LongWaitsTest {
  private final List<Duration> waits = new ArrayList<>();

  private String timeOut(Duration wait) {
    waits.add(wait);
    throw new RequestOutcomeUnknownException("no answer in time");
  }

  private Duration totalWait() {
    return waits.stream().reduce(Duration.ZERO, Duration::plus);
  }

  @Test
  void aWaitSurvivesAnOutageOfSeveralMinutes() {
    String result = LongWaits.untilEnd(wait -> totalWait().toMinutes() < 4 ? timeOut(wait) : "end");
    assertThat(result).isEqualTo("end");
  }

  @Test
  void aResponseResetsTheOutageTimer() {
    String result =
        LongWaits.untilEnd(wait -> {
          if (waits.size() == 20) {
            waits.add(wait);
            throw new StillRunningException("it goes on", "");
          }
          return waits.size() < 40 ? timeOut(wait) : "end";
        });
    assertThat(result).isEqualTo("end");
  }

  @Test
  void givesUpWhenNoNodeAnswersForFiveMinutes() {
    assertThatThrownBy(() -> LongWaits.untilEnd(this::timeOut))
        .isInstanceOf(RequestOutcomeUnknownException.class);
    assertThat(totalWait()).isEqualTo(Duration.ofMinutes(5));
  }

  @Test
  void endsAtOnceWhenTheThreadIsInterrupted() {
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> LongWaits.untilEnd(this::timeOut))
          .isInstanceOf(RequestOutcomeUnknownException.class);
      assertThat(waits).hasSize(1);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
  }
}
