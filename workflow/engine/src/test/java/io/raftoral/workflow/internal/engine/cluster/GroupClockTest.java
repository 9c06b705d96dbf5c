package io.raftoral.workflow.internal.engine.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

public class GroupClockTest {
  private static final long NOON = 1_800_000_000_000L;
  private static final long DAY = 86_400_000;

  private final Times times = new Times();
  private final GroupClock clock = new GroupClock(times);

  /** A runtime with a wall clock and a monotonic clock that only the test changes. */
  public static final class Times implements EngineRuntime {
    private long wallMs = NOON;
    private long nanos;
    private volatile Runnable onClockRead = () -> {};

    public void pass(long ms) {
      wallMs += ms;
      nanos += ms * 1_000_000;
    }

    @Override
    public long nowMs() {
      return wallMs;
    }

    @Override
    public long nanoTime() {
      onClockRead.run();
      return nanos;
    }

    @Override
    public long randomLong() {
      throw new UnsupportedOperationException();
    }

    @Override
    public EngineThread spawn(String name, Runnable body) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void park() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Cancellable schedule(long delayMs, Runnable task) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void runInBackground(Runnable task) {
      throw new UnsupportedOperationException();
    }
  }

  @Test
  void followsTheWallClockForward() {
    times.pass(1_000);
    assertThat(clock.nowMs()).isEqualTo(NOON + 1_000);
    times.wallMs += DAY;
    assertThat(clock.nowMs()).isEqualTo(NOON + 1_000 + DAY);
  }

  @Test
  void aClockThatIsAheadSlowsByTenPercentUntilCorrect() {
    clock.applied(NOON + 10_000);
    assertThat(clock.aheadMs()).isEqualTo(10_000);
    long before = clock.nowMs();
    for (int second = 1; second <= 100; second++) {
      // The rate must not depend on how often the clock is read.
      for (int part = 0; part < 1_000; part += 1 + second % 7) {
        times.pass(1 + second % 7);
        assertThat(clock.nowMs()).isBetween(before, before + 1 + second % 7);
        before = clock.nowMs();
      }
    }
    assertThat(clock.aheadMs()).isLessThan(10);
    times.pass(1_000);
    assertThat(clock.nowMs()).isEqualTo(times.wallMs);
  }

  @Test
  void staysMonotonicWhenTheWallClockIsSetBack() {
    times.pass(1_000);
    assertThat(clock.nowMs()).isEqualTo(NOON + 1_000);
    times.wallMs -= DAY;
    times.pass(1_000);
    assertThat(clock.nowMs()).isEqualTo(NOON + 1_900);
  }

  @Test
  void aNodeWithASuspectClockAdvancesFromTheLastAppliedTime() {
    times.wallMs = NOON + 31 * DAY;
    GroupClock suspectClock = new GroupClock(times);
    suspectClock.applied(NOON);
    suspectClock.enableSkewCheck();
    times.pass(1_000);
    assertThat(suspectClock.nowMs()).isEqualTo(NOON + 1_000);
    suspectClock.followWallClock(-31 * DAY);
    times.pass(1_000);
    assertThat(suspectClock.nowMs()).isEqualTo(NOON + 2_000);
    suspectClock.followWallClock(0);
    assertThat(suspectClock.nowMs()).isEqualTo(times.wallMs);
  }

  @Test
  void aNewGroupsClockCanBeCorrectedBeforeTheFirstEntry() {
    clock.enableSkewCheck();
    clock.followWallClock(-31 * DAY);
    assertThat(clock.nowMs()).isEqualTo(NOON - 31 * DAY);
  }

  @Test
  void aClockJumpWaitsForASkewCheck() {
    clock.applied(NOON);
    clock.enableSkewCheck();
    clock.followWallClock(0);
    times.pass(1_000);
    times.wallMs += DAY;
    assertThat(clock.nowMs()).isEqualTo(NOON + 1_000);
    times.pass(1_000);
    assertThat(clock.nowMs()).isEqualTo(NOON + 2_000);
    clock.followWallClock(-DAY);
    assertThat(clock.nowMs()).isEqualTo(NOON + 2_000);
    clock.followWallClock(0);
    assertThat(clock.nowMs()).isEqualTo(NOON + 2_000 + DAY);
  }

  @Test
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aPreemptedReaderNeitherBlocksOthersNorSetsTheClockBack() throws InterruptedException {
    CompletableFuture<Boolean> readerPaused = new CompletableFuture<>();
    CompletableFuture<Boolean> resume = new CompletableFuture<>();
    times.pass(5);
    times.onClockRead =
        () -> {
          if (readerPaused.complete(true)) {
            resume.join();
          }
        };
    Thread reader = Thread.ofVirtual().start(clock::nowMs);
    readerPaused.join();

    clock.applied(NOON + 1_000);
    assertThat(clock.nowMs()).isEqualTo(NOON + 1_000);
    resume.complete(true);
    reader.join();
    assertThat(clock.nowMs()).isEqualTo(NOON + 1_000);
  }

  @Test
  void frequentReadsDoNotChangeTheClockRate() {
    clock.applied(NOON + 1_000);
    for (int reading = 1; reading <= 10_000; reading++) {
      times.nanos = reading * 100_000L;
      times.wallMs = NOON + reading / 10;
      var _ = clock.nowMs();
    }
    assertThat(clock.nowMs()).isEqualTo(NOON + 1_000 + 1_000 - 1_000 / GroupClock.SLEW_DIVISOR);
  }
}
