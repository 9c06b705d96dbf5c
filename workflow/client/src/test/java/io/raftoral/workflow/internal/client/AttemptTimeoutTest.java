package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.RequestChannel;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node gets time to transfer a large value before the client repeats the request. */
class AttemptTimeoutTest implements RequestChannel {
  private static final byte[] SMALL = {'1'};
  private static final byte[] LARGE =
      new ValueReference("transfers/1-" + "0".repeat(32), 20_000_000, "0".repeat(64), "").encode();

  private Duration attemptTimeout = Duration.ZERO;

  @Override
  public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
    attemptTimeout = timeout;
    return CompletableFuture.completedFuture(
        ClientCodec.encode(new ClientCodec.Reply(new Answer.Accepted(), "")));
  }

  @Override
  public void close() {}

  private static Request.Start start(byte[] input) {
    return new Request.Start("type", 1, "w", input);
  }

  @ParameterizedTest
  @CsvSource({"false,600,5", "true,600,60", "true,30,15", "true,8,5", "true,2,2"})
  void aLargeValueGetsHalfOfTheRemainingTime(boolean large, long leftSeconds, long seconds) {
    byte[] value = large ? LARGE : SMALL;
    assertThat(ValueReference.is(value)).isEqualTo(large);
    IdReuse reuse = IdReuse.NEVER;
    var requester =
        new NetworkRequester(List.of(HostPort.parse("node", "127.0.0.1:1")), address -> this);
    for (Request request :
        List.of(
            start(value),
            new Request.Strict(start(value)),
            new Request.StartAgain(start(value), "r", reuse, "go", SMALL, false, null, false),
            new Request.StartAgain(start(SMALL), "r", reuse, "go", value, false, null, false),
            new Request.Signal("w", "r", "go", value, true),
            new Request.Query("w", "status", value))) {
      requester.ask(request, Deadline.after(Duration.ofSeconds(leftSeconds), () -> 0));

      assertThat(attemptTimeout).as("%s", request).hasSeconds(seconds);
    }
  }
}
