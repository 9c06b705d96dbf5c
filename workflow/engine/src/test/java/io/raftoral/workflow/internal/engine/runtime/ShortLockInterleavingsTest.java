package io.raftoral.workflow.internal.engine.runtime;

import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Model-checks {@link ShortLock} and {@link PlatformPermits} with Lincheck. */
@Isolated // Lincheck instruments the classes of the whole JVM.
class ShortLockInterleavingsTest {
  private static final int INTERLEAVINGS = Integer.getInteger("raftoral.interleavings", 100);

  // Lincheck switches threads only at fields of objects that it knows to be shared, and it cannot
  // see into lambdas.
  private static volatile ShortLock lock = ShortLock.inner();
  private static int counter;

  private static final class Sleeper implements EngineRuntime.EngineThread {
    final AtomicInteger wakeups = new AtomicInteger();

    @Override
    public void wake() {
      wakeups.incrementAndGet();
    }

    @Override
    public void interrupt() {}

    @Override
    public StackTraceElement[] stackTrace() {
      return new StackTraceElement[0];
    }
  }

  @Test
  void pollingAndBlockingThreadsExcludeEachOtherAndNoWakeupIsLost() {
    Lincheck.runConcurrentTest(INTERLEAVINGS, () -> contend(ShortLock.inner()));
    Lincheck.runConcurrentTest(INTERLEAVINGS, () -> contend(ShortLock.outer()));
  }

  private static void contend(ShortLock tested) {
    lock = tested;
    counter = 0;
    Sleeper first = new Sleeper();
    Sleeper second = new Sleeper();
    runConcurrently(
        () -> {
          lock.lock();
          countAndUnlock(first);
        },
        () -> {
          lock.acquireByPolling();
          countAndUnlock(second);
        });
    check(counter == 2, "two threads held the lock");
    check(first.wakeups.get() == 1 && second.wakeups.get() == 1, "a wakeup was lost or repeated");
    check(!lock.isLocked(), "the lock was not released");
  }

  private static void countAndUnlock(Sleeper sleeper) {
    try {
      counter++;
      lock.wakeAfterUnlock(sleeper);
    } finally {
      lock.unlock();
    }
  }

  @Test
  void aPlatformPermitThatIsGrantedWhileItsRequestIsWithdrawnIsNotLost() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          PlatformPermits permits = new PlatformPermits(1);
          EngineRuntime.PlatformPermit held = permits.request(() -> {});
          runConcurrently(held::close, () -> permits.request(() -> {}).close());
          check(permits.request(() -> {}).isGranted(), "the permit was lost");
          check(!permits.request(() -> {}).isGranted(), "the permit was duplicated");
        });
  }

  /** Runs the tasks on one thread each, and waits for them. */
  private static void runConcurrently(Runnable... tasks) {
    // Lincheck does not see a thread that is created or started through a method reference.
    Thread[] threads = new Thread[tasks.length];
    for (int i = 0; i < tasks.length; i++) {
      threads[i] = new Thread(tasks[i]);
      threads[i].start();
    }
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
  }

  /** Used instead of AssertJ, whose code the model checker would have to instrument and explore. */
  private static void check(boolean condition, String problem) {
    if (!condition) {
      throw new AssertionError(problem);
    }
  }
}
