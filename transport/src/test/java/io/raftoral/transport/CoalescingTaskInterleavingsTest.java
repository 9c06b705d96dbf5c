package io.raftoral.transport;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Model-checks the handoff of queued work to an event loop with Lincheck. */
@Isolated // Lincheck instruments the classes of the whole JVM.
class CoalescingTaskInterleavingsTest {
  private static final int INTERLEAVINGS = Integer.getInteger("raftoral.interleavings", 100);

  @Test
  void everythingThatIsQueuedIsDrained() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          Queue<Runnable> loop = new ConcurrentLinkedQueue<>();
          AtomicInteger queued = new AtomicInteger();
          CoalescingTask drain = new CoalescingTask(loop::add, () -> queued.set(0));
          Runnable submit =
              () -> {
                queued.incrementAndGet();
                drain.schedule();
              };
          submit.run();
          runConcurrently(submit, submit, loop.remove());
          check(loop.size() <= 1, "the task is scheduled twice");
          check(
              queued.get() == 0 || !loop.isEmpty(),
              "work is queued although no drain is scheduled");
        });
  }

  @Test
  void afterTheLoopHasEndedEverythingThatIsQueuedIsFailedByACaller() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          AtomicInteger queued = new AtomicInteger();
          CoalescingTask drain =
              new CoalescingTask(
                  task -> {
                    throw new RejectedExecutionException();
                  },
                  () -> {});
          Runnable submit =
              () -> {
                queued.incrementAndGet();
                try {
                  drain.schedule();
                } catch (RejectedExecutionException ended) {
                  queued.set(0);
                }
              };
          runConcurrently(submit, submit);
          check(queued.get() == 0, "a request waits forever");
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
