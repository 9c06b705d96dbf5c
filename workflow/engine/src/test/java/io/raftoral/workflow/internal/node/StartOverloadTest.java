package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Offers a {@link StartWindow} twice the starts that it can pass, in discrete time. */
class StartOverloadTest {
  private static final int TIMEOUT = 20;
  private static final int LATENCY = 4;
  private static final int CAPACITY = StartWindow.SIZE / LATENCY;

  private int now;

  private final class TimedStart implements StartWindow.PacedStart {
    final int deadline = now + TIMEOUT;
    int completion = Integer.MAX_VALUE;

    @Override
    public boolean isNearDeadline() {
      return deadline - now < TIMEOUT / 2;
    }

    @Override
    public void attempt() {
      completion = now + LATENCY;
    }
  }

  @Test
  void admittedStartsCompleteBeforeTheirDeadline() {
    StartWindow window = new StartWindow();
    List<TimedStart> starts = new ArrayList<>();
    for (now = 0; now < 100; now++) {
      for (TimedStart start : starts) {
        StartWindow.PacedStart next =
            Math.min(start.completion, start.deadline) == now ? window.leave(start) : null;
        if (next != null) {
          next.attempt();
        }
      }
      for (int i = 0; i < 2 * CAPACITY; i++) {
        starts.add(new TimedStart());
        if (window.enter(starts.getLast())) {
          starts.getLast().attempt();
        }
      }
    }

    assertThat(starts.stream().filter(start -> start.completion < start.deadline).count())
        .isEqualTo(100L * CAPACITY);
  }
}
