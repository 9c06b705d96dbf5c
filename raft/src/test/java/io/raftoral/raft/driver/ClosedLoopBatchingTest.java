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
 * Tests {@link ClosedLoopBatching} by simulating the clients of a leader whose rounds have a
 * constant duration, dominated by the disk.
 */
class ClosedLoopBatchingTest {
  private static final long WRITE_NANOS = 300_000;
  private static final long ROUND_NANOS = 400_000;
  private static final long STEP_NANOS = 10_000;
  private static final int ROUNDS = 2_000;
  private static final long NEVER = -1;

  private final ManualClockHost clock = new ManualClockHost();
  private final BatchPacer pacer = new BatchPacer(clock);
  private final Random random = new Random(1);

  /** The arrival times of the commands that have not been proposed yet. */
  private final PriorityQueue<Long> arrivalTimes = new PriorityQueue<>();

  private long roundNumber;

  /** A completed round. It was delayed if its commands waited while no round was in flight. */
  private record Round(int commands, boolean delayed) {}

  /**
   * Returns a fast client's delay after a round: 0.1 ms for the first, and slightly more for each
   * further one.
   */
  private static long fastClientDelay(int position) {
    return 100_000 + position * 15_000L;
  }

  /**
   * Runs {@code count} rounds. {@code resubmitDelay} gives each client's delay until it submits
   * again.
   */
  private List<Round> rounds(int count, IntToLongFunction resubmitDelay) {
    List<Round> rounds = new ArrayList<>();
    while (rounds.size() < count) {
      boolean delayed = false;
      while (waiting() == 0 || shouldDelay()) {
        delayed |= waiting() > 0;
        clock.nanos += STEP_NANOS;
      }
      int commands = waiting();
      arrivalTimes.removeIf(at -> at <= clock.nanos);
      round(commands);
      for (int position = 0; position < commands; position++) {
        long afterNanos = resubmitDelay.applyAsLong(position);
        if (afterNanos != NEVER) {
          arrivalTimes.add(clock.nanos + afterNanos);
        }
      }
      rounds.add(new Round(commands, delayed));
    }
    return rounds;
  }

  /**
   * Checks that every delay schedules a wake-up, since nothing else wakes the loop between rounds.
   */
  private boolean shouldDelay() {
    clock.wakesWithinNanos = 0;
    boolean delayCommands = pacer.shouldDelay(waiting());
    if (delayCommands) {
      assertThat(clock.wakesWithinNanos).isBetween(1L, BatchPacer.CLIENT_WAIT_ROUNDS * ROUND_NANOS);
    }
    return delayCommands;
  }

  private void round(int commands) {
    pacer.proposed(++roundNumber, commands);
    clock.nanos += WRITE_NANOS;
    pacer.written(roundNumber);
    clock.nanos += ROUND_NANOS - WRITE_NANOS;
    if (waiting() > 0) {
      var _ = pacer.shouldDelay(waiting());
    }
    pacer.ended(roundNumber);
  }

  private int waiting() {
    return (int) arrivalTimes.stream().filter(at -> at <= clock.nanos).count();
  }

  private void addClients(int clients) {
    for (int i = 0; i < clients; i++) {
      arrivalTimes.add(clock.nanos + random.nextLong(10 * ROUND_NANOS));
    }
  }

  private static long delayed(List<Round> rounds) {
    return rounds.stream().filter(Round::delayed).count();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 4, 16, 30})
  void fastSequentialClientsConvergeOnSharedRounds(int clients) {
    addClients(clients);
    rounds(3 * ClosedLoopBatching.PROBE_INTERVAL_ROUNDS, ClosedLoopBatchingTest::fastClientDelay);
    assertThat(rounds(100, ClosedLoopBatchingTest::fastClientDelay))
        .extracting(Round::commands)
        .containsOnly(clients);
  }

  @Test
  void aLoneClientNeverWaits() {
    addClients(1);
    assertThat(delayed(rounds(ROUNDS, ClosedLoopBatchingTest::fastClientDelay))).isZero();
  }

  @Test
  void departedClientCausesOneDelayOfAtMostTwoRounds() {
    addClients(16);
    rounds(3 * ClosedLoopBatching.PROBE_INTERVAL_ROUNDS, ClosedLoopBatchingTest::fastClientDelay);
    rounds(1, position -> position == 15 ? NEVER : fastClientDelay(position));
    long before = clock.nanos;
    assertThat(rounds(1, ClosedLoopBatchingTest::fastClientDelay))
        .extracting(Round::commands)
        .containsExactly(15);
    assertThat(clock.nanos - before).isBetween(2 * ROUND_NANOS, 3 * ROUND_NANOS);
    before = clock.nanos;
    assertThat(rounds(1, ClosedLoopBatchingTest::fastClientDelay))
        .extracting(Round::commands)
        .containsExactly(15);
    assertThat(clock.nanos - before).isEqualTo(fastClientDelay(14) + ROUND_NANOS);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 16, 64, 256})
  void slowClientsAreRarelyDelayed(int clients) {
    addClients(clients);
    assertThat(delayed(rounds(ROUNDS, _ -> random.nextLong(40 * ROUND_NANOS))))
        .isLessThan(ROUNDS / 25);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 16})
  void oneStragglerDoesNotKeepDelayingFastClients(int clients) {
    addClients(clients);
    rounds(3 * ClosedLoopBatching.PROBE_INTERVAL_ROUNDS, ClosedLoopBatchingTest::fastClientDelay);
    List<Round> rounds =
        rounds(
            ClosedLoopBatching.PROBE_INTERVAL_ROUNDS / 2,
            position -> position == 0 ? 2 * ROUND_NANOS - 2 * STEP_NANOS : STEP_NANOS);
    assertThat(delayed(rounds)).isLessThanOrEqualTo(ClosedLoopBatching.MAX_CREDIT);
  }

  @Test
  void stopsDelayingRoundsWhenClientsSlowDown() {
    addClients(16);
    rounds(3 * ClosedLoopBatching.PROBE_INTERVAL_ROUNDS, ClosedLoopBatchingTest::fastClientDelay);
    assertThat(
            delayed(
                rounds(
                    ClosedLoopBatching.PROBE_INTERVAL_ROUNDS / 2,
                    _ -> random.nextLong(10 * ROUND_NANOS))))
        .isLessThanOrEqualTo(ClosedLoopBatching.MAX_CREDIT);
  }
}
