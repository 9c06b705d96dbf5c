package io.raftoral.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests the replicated session table on its own. */
class ClientSessionsTest {
  private ClientSessions sessions = new ClientSessions(List.of());
  private int applied;

  private CommandOutcome apply(byte[] command, int resultBytes) {
    return sessions.apply(
        ByteBuffer.wrap(command),
        0,
        payload -> {
          applied++;
          return new byte[resultBytes];
        });
  }

  @Test
  void resultsAreBoundedAndARetryWithoutOneIsNotApplied() {
    apply(ClientSessions.open(7, 1), 0);
    for (int sequence = 1; sequence <= 33; sequence++) {
      apply(ClientSessions.submit(7, sequence, 1, ByteString.EMPTY), 1 << 20);
    }
    assertThat(apply(ClientSessions.submit(7, 1, 1, ByteString.EMPTY), 0))
        .isEqualTo(CommandOutcome.NoResult.RESULT_DROPPED);
    assertThat(apply(ClientSessions.submit(7, 33, 1, ByteString.EMPTY), 0))
        .isInstanceOf(CommandOutcome.Returned.class);
    assertThat(applied).isEqualTo(33);
    apply(ClientSessions.submit(7, 34, 34, ByteString.EMPTY), 0);
    assertThat(sessions.encode().getFirst().getResultsCount()).isOne();
  }

  @Test
  void arbitraryCommandsGiveTheSameStateWithAndWithoutSnapshots() {
    Random random = new Random(1);
    long[] numbers = {Long.MIN_VALUE, -1, 0, 0, 1, 1, 2, 2, 3, 4, Long.MAX_VALUE};
    ClientSessions neverRestored = new ClientSessions(List.of());
    for (int i = 0; i < 5_000; i++) {
      byte[] command =
          ClientSessions.submit(
              random.nextInt(4),
              numbers[random.nextInt(numbers.length)],
              numbers[random.nextInt(numbers.length)],
              ByteString.EMPTY);
      apply(command, 1);
      neverRestored.apply(ByteBuffer.wrap(command), 0, payload -> new byte[1]);
      sessions = new ClientSessions(sessions.encode());
      assertThat(sessions.encode()).isEqualTo(neverRestored.encode());
    }
    assertThat(applied).isPositive();
  }
}
