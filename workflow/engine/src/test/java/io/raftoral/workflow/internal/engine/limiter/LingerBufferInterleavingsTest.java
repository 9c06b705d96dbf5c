package io.raftoral.workflow.internal.engine.limiter;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Model-checks the lock-free {@link LingerBuffer} with Lincheck. */
@Isolated // Lincheck instruments the classes of the whole JVM.
class LingerBufferInterleavingsTest {
  private static final int INTERLEAVINGS = Integer.getInteger("raftoral.interleavings", 100);

  /** Collects timers for the test to run. */
  private static final class Timers implements EngineRuntime {
    final Queue<Runnable> due = new ConcurrentLinkedQueue<>();

    @Override
    public Cancellable schedule(long delayMs, Runnable task) {
      due.add(task);
      return () -> due.remove(task);
    }

    @Override
    public long nowMs() {
      throw new UnsupportedOperationException();
    }

    @Override
    public long nanoTime() {
      throw new UnsupportedOperationException();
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
    public void runInBackground(Runnable task) {
      throw new UnsupportedOperationException();
    }
  }

  @Test
  void everySenderIsFlushedExactlyOnce() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          Timers timers = new Timers();
          LingerBuffer buffer = new LingerBuffer(timers);
          AtomicInteger flushed = new AtomicInteger();
          Runnable add = () -> buffer.add(flushed::incrementAndGet);
          add.run();
          runConcurrently(add, timers.due.remove());
          timers.due.forEach(Runnable::run);
          check(flushed.get() == 2, "a sender was not flushed exactly once");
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
