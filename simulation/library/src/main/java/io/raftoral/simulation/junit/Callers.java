package io.raftoral.simulation.junit;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.Current;
import io.raftoral.workflow.base.ApplicationFrames;
import io.raftoral.workflow.engine.runtime.EngineRuntime.EngineThread;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the threads that call the simulated cluster. The test thread runs all events. A side
 * effect may call the cluster from its own thread, which parks while the test thread advances time.
 * Calls from workflow code, and concurrent calls from other threads, are errors.
 */
final class Callers {
  private final AtomicReference<@Nullable Thread> running = new AtomicReference<>();
  private final List<Waiting> waiting = new ArrayList<>();
  private volatile @Nullable String mistake;

  /** A side effect's thread that waits for a condition or a wall-clock deadline. */
  private record Waiting(EngineThread thread, long untilMs, BooleanSupplier over) {
    private boolean isOver() {
      try {
        return over.getAsBoolean();
      } catch (RuntimeException | Error failed) {
        // The waiting thread evaluates the condition again, and gets the exception.
        return true;
      }
    }
  }

  /** Describes an illegal call of the cluster, or returns null. */
  @Nullable String mistake() {
    return mistake;
  }

  /** Whether the calling thread runs a side effect's body. */
  boolean isCalling() {
    if (SimRuntime.ofEffect() != null) {
      return true;
    }
    if (Current.CONTEXT.isBound()) {
      throw illegalCall(
          "the code of workflow "
              + Current.CONTEXT.get().workflowId()
              + " uses the cluster at "
              + ApplicationFrames.line()
              + ", and every node runs that code, again after each restart: do it in a side effect, and start other workflows"
              + " with startChild");
    }
    return false;
  }

  private IllegalStateException illegalCall(String what) {
    mistake = what;
    return new IllegalStateException(what);
  }

  /** Runs events on the calling thread. */
  void enter(Runnable events) {
    Thread me = Thread.currentThread();
    Thread before = running.compareAndExchange(null, me);
    if (before != null && before != me) {
      throw illegalCall(
          "thread "
              + me.getName()
              + " uses the simulated cluster at "
              + ApplicationFrames.line()
              + ", while thread "
              + before.getName()
              + " is using it: the simulation is single-threaded. Use it only on the test thread, or directly in side"
              + " effect bodies");
    }
    try {
      events.run();
    } finally {
      running.set(before);
    }
  }

  /**
   * Parks the calling side effect until a condition holds. Time is not skipped past {@code
   * untilMs}.
   */
  void await(long untilMs, BooleanSupplier over) {
    SimRuntime runtime = SimRuntime.ofEffect();
    while (runtime != null && !over.getAsBoolean()) {
      if (Thread.currentThread().isInterrupted()) {
        throw new IllegalStateException(
            "the side effect was interrupted while it waited for the simulated cluster");
      }
      Waiting me = new Waiting(runtime.current(), untilMs, over);
      waiting.add(me);
      runtime.park();
      waiting.remove(me);
    }
  }

  /** Returns the earliest deadline of a waiter, which limits time skipping. */
  long untilMs() {
    long first = Long.MAX_VALUE;
    for (Waiting each : waiting) {
      first = Math.min(first, each.untilMs());
    }
    return first;
  }

  /** Wakes the waiters whose conditions hold. */
  void wakeWaiters() {
    if (!waiting.isEmpty()) {
      waiting.removeIf(
          each -> {
            boolean over = each.isOver();
            if (over) {
              each.thread().wake();
            }
            return over;
          });
    }
  }
}
