package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class BackoffTest {
  private final RandomGenerator never = () -> 0;
  private final PeerLink.Backoff backoff = new PeerLink.Backoff(10, 40, never);

  @Test
  void delaysDoubleUpToTheMaximum() {
    assertThat(
            new long[] {
              backoff.nextDelayMs(),
              backoff.nextDelayMs(),
              backoff.nextDelayMs(),
              backoff.nextDelayMs()
            })
        .containsExactly(10, 20, 40, 40);
  }

  @Test
  void nonMemberBackoffExceedsTheUsualMaximumUntilReset() {
    long last = 0;
    for (int refusal = 0; refusal < 5; refusal++) {
      last = backoff.nextDelayMs();
      backoff.beyond(100);
    }
    assertThat(last).isEqualTo(100);
    backoff.reset();
    assertThat(backoff.nextDelayMs()).isEqualTo(10);
  }
}
