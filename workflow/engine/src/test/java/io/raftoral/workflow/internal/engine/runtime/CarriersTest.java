package io.raftoral.workflow.internal.engine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that virtual threads and timers make progress while other code occupies all carrier
 * threads.
 */
@Timeout(60)
class CarriersTest {
  /** More threads than the scheduler has carriers. */
  private static final int BLOCKERS = Runtime.getRuntime().availableProcessors() + 3;

  /** Waits in a class initializer, which pins a virtual thread to its carrier. */
  private static final class Pinned {
    private static CountDownLatch release = new CountDownLatch(0);

    private static final class First {
      static final boolean DONE = awaitRelease();
    }

    private static final class Second {
      static final boolean DONE = awaitRelease();
    }

    private static final class Third {
      static final boolean DONE = awaitRelease();
    }

    private static final class Fourth {
      static final boolean DONE = awaitRelease();
    }

    private static boolean awaitRelease() {
      try {
        return release.await(1, TimeUnit.MINUTES);
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
  }

  /**
   * Checks that another virtual thread progresses while {@code blockers} occupy every carrier. They
   * finish when {@code releaseBlockers} is released.
   */
  private static void assertOtherThreadsProgress(
      List<Runnable> blockers, CountDownLatch releaseBlockers) throws InterruptedException {
    List<Thread> threads = new ArrayList<>();
    for (Runnable blocker : blockers) {
      threads.add(
          Thread.ofVirtual().start(() -> CarrierCompensator.INSTANCE.runCompensated(blocker)));
    }
    Thread.ofVirtual()
        .start(() -> {
          // Each iteration must acquire a carrier again.
          for (int turn = 0; turn < 1_000; turn++) {
            LockSupport.parkNanos(1);
          }
          releaseBlockers.countDown();
        });
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(releaseBlockers.getCount()).isZero();
  }

  @Test
  void isolatedTimersFireWhileAnOrdinaryTimerIsBlocked() throws InterruptedException {
    try (VirtualThreadRuntime runtime = new VirtualThreadRuntime("n")) {
      CompletableFuture<Boolean> timerFired = new CompletableFuture<>();
      CountDownLatch finished = new CountDownLatch(1);
      var _ =
          runtime.schedule(
              0,
              () -> {
                runtime.isolatedTimers().schedulePoll(0, () -> timerFired.complete(true));
                while (!timerFired.isDone() && !Thread.currentThread().isInterrupted()) {
                  LockSupport.parkNanos(1_000);
                }
                finished.countDown();
              });
      assertThat(finished.await(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void threadsThatAreNotSideEffectsAreFoundAndCompensatedFor() throws InterruptedException {
    CountDownLatch releaseBlockers = new CountDownLatch(1);
    CountDownLatch spinning = new CountDownLatch(BLOCKERS);
    try (VirtualThreadRuntime _ = new VirtualThreadRuntime("n")) {
      List<Thread> threads = new ArrayList<>();
      for (int i = 0; i < BLOCKERS; i++) {
        threads.add(
            Thread.startVirtualThread(() -> {
              spinning.countDown();
              while (releaseBlockers.getCount() > 0) {
                Thread.onSpinWait();
              }
            }));
      }
      spinning.await();
      assertThat(new Carriers().mounts())
          .containsKeys(threads.stream().map(Thread::threadId).toArray(Long[]::new));
      Thread.startVirtualThread(releaseBlockers::countDown).join();
    } finally {
      releaseBlockers.countDown();
    }
  }

  @Test
  void virtualThreadsProgressDespiteCpuBoundCode() throws InterruptedException {
    CountDownLatch releaseBlockers = new CountDownLatch(1);
    List<Runnable> blockers = new ArrayList<>();
    for (int i = 0; i < BLOCKERS; i++) {
      blockers.add(() -> {
        while (releaseBlockers.getCount() > 0) {
          Thread.onSpinWait();
        }
      });
    }
    assertOtherThreadsProgress(blockers, releaseBlockers);
  }

  @Test
  void virtualThreadsProgressDespitePinnedCarriers() throws InterruptedException {
    CountDownLatch releaseBlockers = new CountDownLatch(1);
    Pinned.release = releaseBlockers;
    assertOtherThreadsProgress(
        List.of(
            () -> assertThat(Pinned.First.DONE).isTrue(),
            () -> assertThat(Pinned.Second.DONE).isTrue(),
            () -> assertThat(Pinned.Third.DONE).isTrue(),
            () -> assertThat(Pinned.Fourth.DONE).isTrue()),
        releaseBlockers);
  }
}
