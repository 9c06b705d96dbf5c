package io.raftoral.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a command which a server resends is applied only once, in order. */
class DeduplicationTest {
  private final Deduplication deduplication = new Deduplication(List.of());

  private boolean advance(long session, long sequence, long oldestPending) {
    return deduplication.advance(new LogCommand(1, session, sequence, oldestPending, null, 0));
  }

  @Test
  void skipsDuplicatesAndOutOfOrderCommandsUntilTheGapIsAbandoned() {
    assertThat(advance(7, 1, 1)).isTrue();
    assertThat(advance(7, 1, 1)).as("duplicate").isFalse();
    assertThat(advance(7, 3, 2)).as("2 is still pending").isFalse();
    assertThat(advance(7, 3, 3)).as("2 has timed out").isTrue();
    assertThat(advance(7, 2, 2)).as("2 arrives late").isFalse();
    assertThat(advance(8, 1, 1)).as("a restarted process").isTrue();
    assertThat(advance(7, 3, 3)).as("a late duplicate from the former process").isFalse();
  }

  @Test
  void evictsTheOldestSessionOfANode() {
    for (long session = 0; session <= Deduplication.MAX_SESSIONS_PER_NODE; session++) {
      assertThat(advance(session, 1, 1)).isTrue();
    }
    assertThat(deduplication.lastSequence(1, 0)).isZero();
    assertThat(deduplication.lastSequence(1, 1)).isOne();
  }

  @Test
  void sessionsSurviveASnapshot() {
    assertThat(advance(7, 1, 1)).isTrue();
    assertThat(new Deduplication(deduplication.encode()).lastSequence(1, 7)).isOne();
  }
}
