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

/** Clients of a leader whose rounds all take the same time, most of it for the disk. */
class LockstepTest {
  private static final long WRITE_NANOS = 300_000;
  private static final long ROUND_NANOS = 400_000;
  private static final long STEP_NANOS = 10_000;
  private static final int ROUNDS = 2_000;
  private static final long NEVER = -1;

  /** The first hears of a round's end after a tenth of a millisecond, the others soon after it. */
  private static final IntToLongFunction AT_ONCE = place -> 100_000 + place * 20_000L;

  private final StillHost clock = new StillHost();
  private final RoundPace pace = new RoundPace(clock);
  private final Random random = new Random(1);

  /** When commands come that are not there yet. */
  private final PriorityQueue<Long> coming = new PriorityQueue<>();

  private long number;

  /** @param delayed whether commands waited for it while no round was under way */
  private record Round(int commands, boolean delayed) {}

  /** So many rounds; {@code back} says how long after a round's end each of its clients comes again. */
  private List<Round> rounds(int count, IntToLongFunction back) {
    List<Round> rounds = new ArrayList<>();
    while (rounds.size() < count) {
      boolean delayed = false;
      while (waiting() == 0 || pace.holds(waiting())) {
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
  void clientsThatComeBackAtOnceSoonShareEachRound(int clients) {
    join(clients);
    rounds(3 * Lockstep.TRY_EVERY, AT_ONCE);
    assertThat(rounds(100, AT_ONCE)).extracting(Round::commands).containsOnly(clients);
  }

  @Test
  void aLoneClientNeverWaits() {
    join(1);
    assertThat(delayed(rounds(ROUNDS, AT_ONCE))).isZero();
  }

  @Test
  void aClientThatLeavesIsWaitedForOnceAndNoLongerThanTwoRoundsTake() {
    join(16);
    rounds(3 * Lockstep.TRY_EVERY, AT_ONCE);
    rounds(1, place -> place == 15 ? NEVER : AT_ONCE.applyAsLong(place));
    long before = clock.nanos;
    assertThat(rounds(1, AT_ONCE)).extracting(Round::commands).containsExactly(15);
    assertThat(clock.nanos - before).isBetween(2 * ROUND_NANOS, 3 * ROUND_NANOS);
    before = clock.nanos;
    assertThat(rounds(1, AT_ONCE)).extracting(Round::commands).containsExactly(15);
    assertThat(clock.nanos - before).isEqualTo(AT_ONCE.applyAsLong(14) + ROUND_NANOS);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 16, 64, 256})
  void clientsThatTakeTheirTimeAreSeldomKeptWaiting(int clients) {
    join(clients);
    assertThat(delayed(rounds(ROUNDS, _ -> random.nextLong(40 * ROUND_NANOS)))).isLessThan(ROUNDS / 25);
  }

  @Test
  void waitingEndsWhenClientsBeginToTakeTheirTime() {
    join(16);
    rounds(3 * Lockstep.TRY_EVERY, AT_ONCE);
    assertThat(delayed(rounds(Lockstep.TRY_EVERY / 2, _ -> random.nextLong(10 * ROUND_NANOS))))
        .isLessThanOrEqualTo(Lockstep.MAX_CREDIT);
  }
}
