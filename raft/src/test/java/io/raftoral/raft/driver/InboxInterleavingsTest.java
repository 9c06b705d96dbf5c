package io.raftoral.raft.driver;

import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Model-checks the lock-free inbox with Lincheck. */
@Isolated // Lincheck instruments the classes of the whole JVM.
class InboxInterleavingsTest {
  private static final int INTERLEAVINGS = Integer.getInteger("raftoral.interleavings", 100);

  private static final class Item extends Inbox.Input {
    @Override
    @Nullable GroupLoop take() {
      return null;
    }
  }

  @Test
  void everyInputIsTakenOrTheLoopIsWokenAgain() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          AtomicInteger wakeups = new AtomicInteger();
          AtomicInteger taken = new AtomicInteger();
          Inbox inbox = new Inbox(wakeups::incrementAndGet);
          inbox.signal();
          runConcurrently(
              () -> inbox.post(new Item()),
              () -> inbox.post(new Item()),
              () -> {
                taken.set(takeAll(inbox));
                inbox.endIteration();
              });
          check(
              taken.get() == 2 || wakeups.get() == 2,
              "an input waits although the loop was not woken");
          check(wakeups.get() <= 2, "the loop was woken twice for one turn");
          check(taken.get() + takeAll(inbox) == 2, "an input was lost or duplicated");
        });
  }

  @Test
  void anInputIsEitherRefusedOrAvailableWhenTheInboxHasBeenShut() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          AtomicInteger accepted = new AtomicInteger();
          AtomicInteger taken = new AtomicInteger();
          Inbox inbox = new Inbox(() -> {});
          Runnable post = () -> accepted.addAndGet(inbox.post(new Item()) ? 1 : 0);
          runConcurrently(
              post,
              post,
              () -> {
                inbox.shut();
                taken.set(takeAll(inbox));
              });
          check(
              taken.get() == accepted.get(),
              "an accepted input was not available after the shutdown");
        });
  }

  private static int takeAll(Inbox inbox) {
    int count = 0;
    while (inbox.poll() != null) {
      count++;
    }
    return count;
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
