package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Tests the delays between attempts to reconnect to a peer. */
class BackoffTest {
  private final RandomGenerator noJitter = () -> 0;
  private final PeerLink.Backoff backoff = new PeerLink.Backoff(10, 40, noJitter);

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
    long lastDelayMs = 0;
    for (int refusal = 0; refusal < 5; refusal++) {
      lastDelayMs = backoff.nextDelayMs();
      backoff.growBeyondMaximum(100);
    }
    assertThat(lastDelayMs).isEqualTo(100);
    backoff.reset();
    assertThat(backoff.nextDelayMs()).isEqualTo(10);
  }
}
