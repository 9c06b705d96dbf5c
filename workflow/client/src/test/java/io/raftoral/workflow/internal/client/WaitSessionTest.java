package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WaitSessionTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aWaitSurvivesATemporaryLackOfMemory(int failingRequest) {
    byte[] reply = {42};
    AtomicInteger requests = new AtomicInteger();
    AtomicInteger polls = new AtomicInteger();
    WaitSession session =
        new WaitSession(
            List.of(HostPort.parse("node", "127.0.0.1:1")),
            (target, request) -> {
              if (requests.incrementAndGet() == failingRequest) {
                throw new OutOfMemoryError("injected");
              }
              return CompletableFuture.completedFuture(
                  request instanceof Request.PollWaits
                      ? new Answer.EndedWaits(
                          polls.getAndIncrement() == 0
                              ? List.of(new Answer.EndedWaits.Entry(1, reply))
                              : List.of())
                      : new Answer.Accepted());
            },
            () -> false);

    WaitSession.Entry wait =
        session.add(new Request.AwaitEnd("order", 1), Deadline.afterMs(60_000));

    assertThat(wait.reply).succeedsWithin(Duration.ofSeconds(10)).isEqualTo(reply);
  }
}
