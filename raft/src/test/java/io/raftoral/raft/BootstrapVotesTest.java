package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.message.HardState;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests which logs a node accepts after generated votes and restarts. */
class BootstrapVotesTest {
  private static final long START_MS = 1_800_000_000_000L;
  private static final int SERIES = 3;
  private static final int SECONDS = 12;

  private static long id(int second, int series) {
    return HardState.foundedBy(START_MS + 1_000L * second) | series;
  }

  private static BootstrapVotes restarted(BootstrapVotes votes) {
    assertThat(BootstrapVotes.isRecord(votes.record())).isTrue();
    BootstrapVotes restored = new BootstrapVotes();
    restored.restore(votes.record());
    return restored;
  }

  /** The times are in random order, as if the clocks were wrong. */
  @Test
  void acceptsTheLatestVoteAndNoTimeThatItHasNotVotedForInAnotherSeries() {
    for (int seed = 0; seed < 1_000; seed++) {
      Random random = new Random(seed);
      BootstrapVotes votes = new BootstrapVotes();
      List<Integer> seconds = new ArrayList<>();
      for (int step = 0; step < 6; step++) {
        int series = 1 + random.nextInt(SERIES);
        seconds.add(random.nextInt(SECONDS));
        votes.add(id(seconds.getLast(), series), random.nextBoolean());
        votes = random.nextBoolean() ? restarted(votes) : votes;

        assertThat(votes.allowsVoteFor(id(seconds.getLast(), series))).isTrue();
        assertThat(votes.allowsVoteFor(id(SECONDS, series))).isTrue();
        assertThat(votes.allowsVoteFor(id(-1, series))).isFalse();
        for (int second = 0; second < SECONDS; second++) {
          assertThat(votes.allowsVoteFor(id(second, SERIES + 1))).isFalse();
          if (!seconds.contains(second)) {
            assertThat(votes.allowsVoteFor(id(second, 1 + series % SERIES))).isFalse();
          }
        }
      }
    }
  }

  @Test
  void remembersAnotherCandidateInThePreviousSeriesAfterARestart() {
    BootstrapVotes votes = new BootstrapVotes();
    votes.add(id(0, 1), true);
    votes.add(id(1, 1), false);
    votes.add(id(2, 1), true);
    votes.add(id(3, 2), false);

    assertThat(restarted(restarted(votes)).allowsVoteFor(id(1, 1))).isTrue();
  }
}
