package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.RequestChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LargeRequestProbeTest {
  @Test
  void aProbeBehindALargeRequestGetsTimeForItsTransfer() {
    CompletableFuture<Duration> probeTimeout = new CompletableFuture<>();
    RequestChannel slow =
        new RequestChannel() {
          @Override
          public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
            if (body.length < 100) {
              probeTimeout.complete(timeout);
            }
            return new CompletableFuture<>();
          }

          @Override
          public void close() {}
        };
    try (WatchedChannel channel =
        new WatchedChannel(slow, new WatchedChannel.ProbeTiming(1, 700, 5_000))) {
      var _ = channel.request(new byte[3_000_000], Duration.ofMinutes(1));
      assertThat(probeTimeout)
          .succeedsWithin(Duration.ofMinutes(1))
          .isEqualTo(Duration.ofMillis(3_700));
    }
  }
}
