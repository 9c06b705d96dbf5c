package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.RequestFailedException;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests that a hanging node is distinguished from a slow one. */
class WatchedChannelTest {
  private static final WatchedChannel.ProbeTiming FAST_PROBES =
      new WatchedChannel.ProbeTiming(1, 50, 1);
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(10);
  private static final byte[] REQUEST =
      ClientCodec.encode(new ClientCodec.Call(new Request.AwaitEnd("id"), false));
  private static final byte[] ANSWER =
      ClientCodec.encode(new ClientCodec.Reply(new Answer.Accepted(), ""));

  @Test
  void aRequestToAHangingNodeFailsLongBeforeItsTimeout() {
    try (WatchedChannel channel = new WatchedChannel(new FakeNode().thenHang(), FAST_PROBES)) {
      CompletableFuture<byte[]> response = channel.request(REQUEST, LONG_TIMEOUT);
      assertThat(
              response.handle((answer, failure) -> failure).orTimeout(1, TimeUnit.MINUTES).join())
          .isInstanceOfSatisfying(
              RequestFailedException.class,
              failure -> {
                assertThat(failure.reason()).isEqualTo(RequestFailedException.Reason.TIMED_OUT);
                assertThat(failure.maybeExecuted()).isTrue();
              });
    }
  }

  @Test
  void aSlowNodeThatRespondsToProbesIsAwaited() throws Exception {
    CountDownLatch probes = new CountDownLatch(5);
    CompletableFuture<byte[]> slowResponse = new CompletableFuture<>();
    FakeNode node =
        new FakeNode()
            .then((request, timeout) -> {
              if (request instanceof Request.AwaitEnd) {
                return slowResponse;
              }
              probes.countDown();
              return CompletableFuture.completedFuture(ANSWER);
            });
    try (WatchedChannel channel = new WatchedChannel(node, FAST_PROBES)) {
      CompletableFuture<byte[]> response = channel.request(REQUEST, LONG_TIMEOUT);
      assertThat(probes.await(1, TimeUnit.MINUTES)).isTrue();
      assertThat(response).isNotDone();
      slowResponse.complete(ANSWER);
      assertThat(response.orTimeout(1, TimeUnit.MINUTES).join()).isEqualTo(ANSWER);
    }
  }
}
