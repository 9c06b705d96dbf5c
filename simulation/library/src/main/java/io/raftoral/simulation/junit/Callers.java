package io.raftoral.simulation.junit;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime.EngineThread;
import io.raftoral.workflow.internal.spi.Current;
import io.raftoral.workflow.internal.support.ApplicationFrames;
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
  private final AtomicReference<@Nullable Thread> eventThread = new AtomicReference<>();
  private final List<Waiter> waiters = new ArrayList<>();
  private volatile @Nullable String illegalCallMessage;

  /** A side effect's thread that waits for a condition or a wall-clock deadline. */
  private record Waiter(
      EngineThread thread, long untilMs, boolean isIdleClient, BooleanSupplier condition) {
    private boolean isConditionMet() {
      try {
        return condition.getAsBoolean();
      } catch (RuntimeException | Error failed) {
        // The waiting thread evaluates the condition again, and gets the exception.
        return true;
      }
    }
  }

  /** Describes an illegal call of the cluster, or returns null. */
  @Nullable String illegalCallMessage() {
    return illegalCallMessage;
  }

  /** Whether the calling thread runs a side effect's body. */
  boolean isCalledFromEffect() {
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
    illegalCallMessage = what;
    return new IllegalStateException(what);
  }

  /** Runs events on the calling thread. */
  void enter(Runnable events) {
    Thread caller = Thread.currentThread();
    Thread previousThread = eventThread.compareAndExchange(null, caller);
    if (previousThread != null && previousThread != caller) {
      throw illegalCall(
          "thread "
              + caller.getName()
              + " uses the simulated cluster at "
              + ApplicationFrames.line()
              + ", while thread "
              + previousThread.getName()
              + " is using it: the simulation is single-threaded. Use it only on the test thread, or directly in side"
              + " effect bodies");
    }
    try {
      events.run();
    } finally {
      eventThread.set(previousThread);
    }
  }

  /**
   * Parks the calling side effect until a condition holds. Time is not skipped past {@code
   * untilMs}.
   */
  void await(long untilMs, boolean isIdleClient, BooleanSupplier condition) {
    SimRuntime runtime = SimRuntime.ofEffect();
    while (runtime != null && !condition.getAsBoolean()) {
      if (Thread.currentThread().isInterrupted()) {
        throw new IllegalStateException(
            "the side effect was interrupted while it waited for the simulated cluster");
      }
      Waiter waiter = new Waiter(runtime.current(), untilMs, isIdleClient, condition);
      waiters.add(waiter);
      runtime.park();
      waiters.remove(waiter);
    }
  }

  /** Returns the earliest deadline of a waiter, which limits time skipping. */
  long untilMs() {
    long first = Long.MAX_VALUE;
    for (Waiter each : waiters) {
      first = Math.min(first, each.untilMs());
    }
    return first;
  }

  /** Returns how many concurrent clients are in a wait that lets time be skipped. */
  long idleClients() {
    return waiters.stream().filter(Waiter::isIdleClient).count();
  }

  /** Wakes the waiters whose conditions hold. */
  void wakeWaiters() {
    if (!waiters.isEmpty()) {
      waiters.removeIf(each -> {
        boolean conditionMet = each.isConditionMet();
        if (conditionMet) {
          each.thread().wake();
        }
        return conditionMet;
      });
    }
  }
}
