package io.raftoral.workflow.internal.engine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests {@link ShortLock}. The class runs in isolation because it occupies every carrier thread of
 * the JVM.
 */
@Isolated
@Timeout(60)
class ShortLockTest {
  @Test
  void aStarvedVirtualThreadDoesNotReserveAFreeLock() throws InterruptedException {
    ShortLock lock = ShortLock.outer();
    AtomicBoolean stopSpinning = new AtomicBoolean();
    Runnable acquireLock =
        () -> {
          try (ShortLock held = lock.hold()) {
            assertThat(held.isHeldByCurrentThread()).isTrue();
          }
        };
    Thread first;
    List<Thread> spinningThreads = new ArrayList<>();
    Thread second = Thread.ofPlatform().unstarted(acquireLock);
    try (ShortLock _ = lock.hold()) {
      first = Thread.ofVirtual().start(acquireLock);
      await()
          .until(() ->
              first.getState() != Thread.State.NEW && first.getState() != Thread.State.RUNNABLE);
      int carriers = Runtime.getRuntime().availableProcessors();
      CountDownLatch allSpinning = new CountDownLatch(carriers);
      for (int i = 0; i < carriers; i++) {
        spinningThreads.add(
            Thread.ofVirtual()
                .start(() -> {
                  allSpinning.countDown();
                  while (!stopSpinning.get()) {
                    Thread.onSpinWait();
                  }
                }));
      }
      allSpinning.await();
      second.start();
      await().until(() -> lock.hasQueuedThread(second));
    }
    try {
      assertThat(second.join(Duration.ofSeconds(60))).isTrue();
    } finally {
      stopSpinning.set(true);
    }
    for (Thread thread : spinningThreads) {
      thread.join();
    }
    first.join();
  }

  @Test
  void anInterruptedWaiterReleasesItsCarrierAndKeepsItsInterrupt() throws InterruptedException {
    ShortLock lock = ShortLock.outer();
    AtomicBoolean interrupted = new AtomicBoolean();
    Thread waiter =
        Thread.ofVirtual()
            .unstarted(() -> {
              Thread.currentThread().interrupt();
              lock.hold().close();
              interrupted.set(Thread.interrupted());
            });
    try (ShortLock _ = lock.hold()) {
      waiter.start();
      await().until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
    }
    waiter.join();
    assertThat(interrupted).isTrue();
  }

  @Test
  void aWaiterIsWokenOnceWhenTheLockIsReleased() {
    ShortLock lock = ShortLock.outer();
    List<Boolean> wasLocked = new ArrayList<>();
    try (ShortLock _ = lock.hold()) {
      try (ShortLock _ = lock.hold()) {
        lock.wakeAfterUnlock(new Sleeper(() -> wasLocked.add(lock.isLocked())));
      }
      assertThat(wasLocked).isEmpty();
    }
    lock.hold().close();
    assertThat(wasLocked).containsExactly(false);
  }

  @Test
  void everyWaiterIsWokenWhenTheLockIsReleased() {
    ShortLock lock = ShortLock.outer();
    List<String> woken = new ArrayList<>();
    try (ShortLock _ = lock.hold()) {
      List.of("a", "b", "c")
          .forEach(name -> lock.wakeAfterUnlock(new Sleeper(() -> woken.add(name))));
    }
    assertThat(woken).containsExactlyInAnyOrder("a", "b", "c");
  }

  private record Sleeper(Runnable woken) implements EngineRuntime.EngineThread {
    @Override
    public void wake() {
      woken.run();
    }

    @Override
    public void interrupt() {}

    @Override
    public StackTraceElement[] stackTrace() {
      return new StackTraceElement[0];
    }
  }

  @Test
  void onlyOneThreadHoldsTheLockAtATime() throws InterruptedException {
    for (ShortLock lock : List.of(ShortLock.outer(), ShortLock.inner())) {
      AtomicInteger holders = new AtomicInteger();
      AtomicInteger maxHolders = new AtomicInteger();
      int[] count = new int[1];
      List<Thread> threads = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        Thread.Builder kind = i % 2 == 0 ? Thread.ofVirtual() : Thread.ofPlatform();
        threads.add(
            kind.start(() -> {
              for (int times = 0; times < 5_000; times++) {
                try (ShortLock _ = lock.hold()) {
                  maxHolders.accumulateAndGet(holders.incrementAndGet(), Math::max);
                  count[0]++;
                  holders.decrementAndGet();
                }
              }
            }));
      }
      for (Thread thread : threads) {
        thread.join();
      }
      assertThat(maxHolders).hasValue(1);
      assertThat(count[0]).isEqualTo(40_000);
    }
  }
}
