package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.RequestChannel;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Starts beyond a connection's capacity wait in the client. */
@Timeout(120)
class StartBurstTest implements RequestChannel {
  private static final int LIMIT = NetworkRequester.MAX_STARTS_IN_FLIGHT;

  private final CountDownLatch full = new CountDownLatch(LIMIT);
  private final CompletableFuture<byte[]> response = new CompletableFuture<>();
  private final NetworkRequester requester =
      new NetworkRequester(List.of(HostPort.parse("node", "127.0.0.1:1")), address -> this);

  /** Blocks the caller, so that no attempt times out. */
  @Override
  public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
    full.countDown();
    return CompletableFuture.completedFuture(response.join());
  }

  @Override
  public void close() {}

  private Answer start(int number, long timeoutMs) {
    return requester.ask(
        new Request.Start("type", 1, "w" + number, new byte[] {'1'}), Deadline.afterMs(timeoutMs));
  }

  private boolean isRefusedEarly() {
    Deadline deadline = Deadline.afterMs(200);
    assertThatThrownBy(() -> start(-1, 200)).isInstanceOf(RefusedException.class);
    return !deadline.isOver();
  }

  @Test
  void aStartWaitsForItsTurnOrIsRefusedWithoutBeingSent() throws InterruptedException {
    List<CompletableFuture<Answer>> starts =
        IntStream.range(0, LIMIT + 100)
            .mapToObj(i ->
                CompletableFuture.supplyAsync(() -> start(i, 120_000), Thread::startVirtualThread))
            .toList();
    full.await();

    assertThatThrownBy(() -> start(-1, 1))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("1000 other starts in flight");

    // It is refused before its deadline, since it would time out in flight. A busy machine can
    // delay a refusal, but never advance one.
    assertThat(IntStream.range(0, 200).anyMatch(i -> isRefusedEarly())).isTrue();

    response.complete(ClientCodec.encode(new ClientCodec.Reply(new Answer.Accepted(), "")));
    assertThat(starts).allMatch(start -> start.join() instanceof Answer.Accepted);
  }
}
