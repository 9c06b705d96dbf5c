package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Tests how much of the log compaction retains. */
class CompactionTest {

  /** Indicates that no follower needs the log to be retained; see {@link LogHolds}. */
  private static final long NO_FOLLOWER_HOLD = Long.MAX_VALUE;

  /** Compacts after 1 000 entries or 1 600 bytes, and keeps 100 entries. */
  private final Compaction compaction =
      new Compaction(
          GroupConfig.defaults(1, List.of(1L), RandomGenerator.getDefault())
              .withCompaction(1_000, 1_600, 100),
          1,
          0);

  private void apply(long from, long to, long bytesEach) {
    for (long index = from; index <= to; index++) {
      compaction.applied(index, 1, bytesEach);
      if (compaction.isDue()) {
        compaction.flushed(index);
      }
    }
  }

  @Test
  void tailOfSmallEntriesIsLimitedByCount() {
    apply(1, 1_000, 1);
    assertThat(compaction.compactTo(NO_FOLLOWER_HOLD)).isEqualTo(900);
  }

  @Test
  void tailOfLargeEntriesIsLimitedByBytes() {
    apply(1, 64, 100);
    assertThat(compaction.compactTo(NO_FOLLOWER_HOLD)).isEqualTo(48);
  }

  @Test
  void compactsUpToALaggingDurableIndexIfThatFreesEnoughBytes() {
    for (long index = 1; index <= 64; index++) {
      compaction.applied(index, 1, 100);
      if (compaction.isDue()) {
        compaction.flushed(2);
      }
    }
    assertThat(compaction.compactTo(NO_FOLLOWER_HOLD))
        .as("two entries are too few to compact")
        .isEqualTo(0);
    compaction.durable(32);
    assertThat(compaction.compactTo(NO_FOLLOWER_HOLD)).isEqualTo(32);
    compaction.durable(34);
    assertThat(compaction.compactTo(NO_FOLLOWER_HOLD))
        .as("two further entries are too few to compact")
        .isEqualTo(0);
  }

  @Test
  void heldLogIsMeasuredAccuratelyWhenItIsVeryLong() {
    apply(1, 100_000, 100);
    assertThat(compaction.bytesAfter(50_000)).isBetween(5_000_000L, 5_050_000L);
    assertThat(compaction.holdsTooMuch(10, 10_000_000)).isFalse();
    assertThat(compaction.holdsTooMuch(10, 9_000_000)).isTrue();
    assertThat(compaction.compactTo(NO_FOLLOWER_HOLD)).isEqualTo(100_000 - 16);
    assertThat(compaction.holdsTooMuch(NO_FOLLOWER_HOLD, 0)).isFalse();
  }
}
