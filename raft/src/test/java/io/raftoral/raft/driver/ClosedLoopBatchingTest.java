package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates the clients of a leader whose rounds have a constant duration, dominated by the disk.
 */
class ClosedLoopBatchingTest {
  private static final long WRITE_NANOS = 300_000;
  private static final long ROUND_NANOS = 400_000;
  private static final long STEP_NANOS = 10_000;
  private static final int ROUNDS = 2_000;
  private static final long NEVER = -1;

  private final ManualClockHost clock = new ManualClockHost();
  private final BatchPacer pace = new BatchPacer(clock);
  private final Random random = new Random(1);

  /** The arrival times of the commands that have not been proposed yet. */
  private final PriorityQueue<Long> coming = new PriorityQueue<>();

  private long number;

  /** A completed round. It was delayed if its commands waited while no round was in flight. */
  private record Round(int commands, boolean delayed) {}

  /**
   * Returns a fast client's delay after a round: 0.1 ms for the first, and slightly more for each
   * further one.
   */
  private static long atOnce(int place) {
    return 100_000 + place * 15_000L;
  }

  /** Runs {@code count} rounds. {@code back} gives each client's delay until it submits again. */
  private List<Round> rounds(int count, IntToLongFunction back) {
    List<Round> rounds = new ArrayList<>();
    while (rounds.size() < count) {
      boolean delayed = false;
      while (waiting() == 0 || holds()) {
        delayed |= waiting() > 0;
        clock.nanos += STEP_NANOS;
      }
      int commands = waiting();
      coming.removeIf(at -> at <= clock.nanos);
      round(commands);
      for (int place = 0; place < commands; place++) {
        long afterNanos = back.applyAsLong(place);
        if (afterNanos != NEVER) {
          coming.add(clock.nanos + afterNanos);
        }
      }
      rounds.add(new Round(commands, delayed));
    }
    return rounds;
  }

  /**
   * Checks that every delay schedules a wake-up, since nothing else wakes the loop between rounds.
   */
  private boolean holds() {
    clock.wakesWithinNanos = 0;
    boolean holds = pace.holds(waiting());
    if (holds) {
      assertThat(clock.wakesWithinNanos).isBetween(1L, BatchPacer.PATIENCE_ROUNDS * ROUND_NANOS);
    }
    return holds;
  }

  private void round(int commands) {
    pace.proposed(++number, commands);
    clock.nanos += WRITE_NANOS;
    pace.written(number);
    clock.nanos += ROUND_NANOS - WRITE_NANOS;
    if (waiting() > 0) {
      var _ = pace.holds(waiting());
    }
    pace.ended(number);
  }

  private int waiting() {
    return (int) coming.stream().filter(at -> at <= clock.nanos).count();
  }

  private void join(int clients) {
    for (int i = 0; i < clients; i++) {
      coming.add(clock.nanos + random.nextLong(10 * ROUND_NANOS));
    }
  }

  private static long delayed(List<Round> rounds) {
    return rounds.stream().filter(Round::delayed).count();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 4, 16, 30})
  void fastSequentialClientsConvergeOnSharedRounds(int clients) {
    join(clients);
    rounds(3 * ClosedLoopBatching.TRY_EVERY, ClosedLoopBatchingTest::atOnce);
    assertThat(rounds(100, ClosedLoopBatchingTest::atOnce))
        .extracting(Round::commands)
        .containsOnly(clients);
  }

  @Test
  void aLoneClientNeverWaits() {
    join(1);
    assertThat(delayed(rounds(ROUNDS, ClosedLoopBatchingTest::atOnce))).isZero();
  }

  @Test
  void departedClientCausesOneDelayOfAtMostTwoRounds() {
    join(16);
    rounds(3 * ClosedLoopBatching.TRY_EVERY, ClosedLoopBatchingTest::atOnce);
    rounds(1, place -> place == 15 ? NEVER : atOnce(place));
    long before = clock.nanos;
    assertThat(rounds(1, ClosedLoopBatchingTest::atOnce))
        .extracting(Round::commands)
        .containsExactly(15);
    assertThat(clock.nanos - before).isBetween(2 * ROUND_NANOS, 3 * ROUND_NANOS);
    before = clock.nanos;
    assertThat(rounds(1, ClosedLoopBatchingTest::atOnce))
        .extracting(Round::commands)
        .containsExactly(15);
    assertThat(clock.nanos - before).isEqualTo(atOnce(14) + ROUND_NANOS);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 16, 64, 256})
  void slowClientsAreRarelyDelayed(int clients) {
    join(clients);
    assertThat(delayed(rounds(ROUNDS, _ -> random.nextLong(40 * ROUND_NANOS))))
        .isLessThan(ROUNDS / 25);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 16})
  void oneStragglerDoesNotKeepDelayingFastClients(int clients) {
    join(clients);
    rounds(3 * ClosedLoopBatching.TRY_EVERY, ClosedLoopBatchingTest::atOnce);
    List<Round> rounds =
        rounds(
            ClosedLoopBatching.TRY_EVERY / 2,
            place -> place == 0 ? 2 * ROUND_NANOS - 2 * STEP_NANOS : STEP_NANOS);
    assertThat(delayed(rounds)).isLessThanOrEqualTo(ClosedLoopBatching.MAX_CREDIT);
  }

  @Test
  void stopsDelayingRoundsWhenClientsSlowDown() {
    join(16);
    rounds(3 * ClosedLoopBatching.TRY_EVERY, ClosedLoopBatchingTest::atOnce);
    assertThat(
            delayed(
                rounds(ClosedLoopBatching.TRY_EVERY / 2, _ -> random.nextLong(10 * ROUND_NANOS))))
        .isLessThanOrEqualTo(ClosedLoopBatching.MAX_CREDIT);
  }
}
