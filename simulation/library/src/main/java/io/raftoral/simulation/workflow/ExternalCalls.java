package io.raftoral.simulation.workflow;

import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.workflow.engine.runtime.EngineRuntime.EngineThread;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.Future;
import java.util.concurrent.RunnableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The requests that are in flight to services outside a simulated cluster. They belong to no
 * process, so neither an interrupt nor a crash withdraws them.
 */
public final class ExternalCalls {
  private record Call(long dueMs, long sequence, Runnable request, EngineThread caller) {}

  private final World world;
  private final LongSupplier clockMs;
  private final PriorityQueue<Call> inFlight =
      new PriorityQueue<>(Comparator.comparingLong(Call::dueMs).thenComparingLong(Call::sequence));
  private final Map<Long, Future<?>> unreadReplies = new LinkedHashMap<>();
  private long sequence;
  private long lastDueMs;
  private long lastInterruptedDueMs;

  /** Uses a wall clock that includes skipped time. */
  public ExternalCalls(World world, LongSupplier clockMs) {
    this.world = world;
    this.clockMs = clockMs;
  }

  /** Sends a request, and parks the calling side effect until the service has processed it. */
  public void call(SimRuntime runtime, long latencyMs, RunnableFuture<?> request)
      throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    long dueMs = clockMs.getAsLong() + latencyMs;
    long number = sequence++;
    inFlight.add(new Call(dueMs, number, request, runtime.current()));
    unreadReplies.put(number, request);
    lastDueMs = Math.max(lastDueMs, dueMs);
    // Without an event of its own, a short call would last until the next Raft tick.
    world.after(TimeUnit.MILLISECONDS.toNanos(latencyMs), World.NOBODY, EventKind.CLIENT, () -> {});
    while (!request.isDone()) {
      runtime.park();
      if (Thread.interrupted()) {
        lastInterruptedDueMs = Math.max(lastInterruptedDueMs, dueMs);
        throw new InterruptedException();
      }
    }
    unreadReplies.remove(number);
  }

  /** Throws a service's failed assertion, if the caller was interrupted or crashed before it. */
  public void checkUnreadReplies() {
    for (Future<?> reply : unreadReplies.values()) {
      if (reply.state() == Future.State.FAILED
          && reply.exceptionNow() instanceof AssertionError failed) {
        throw new AssertionError(
            "a simulated call failed after its caller had stopped waiting: " + failed.getMessage(),
            failed);
      }
    }
  }

  /** Lets the services process the requests that are due. Called between two events. */
  public void processDue() {
    while (!inFlight.isEmpty() && nextDueMs() <= clockMs.getAsLong()) {
      Call call = inFlight.remove();
      call.request.run();
      call.caller.wake();
    }
  }

  /** Returns when the next request is due, or {@code Long.MAX_VALUE} if none is in flight. */
  public long nextDueMs() {
    return inFlight.isEmpty() ? Long.MAX_VALUE : inFlight.element().dueMs;
  }

  /** Returns the time by which all requests sent so far are due. */
  public long lastDueMs() {
    return lastDueMs;
  }

  /** Returns the time by which the requests of all interrupted callers are due. */
  public long lastInterruptedDueMs() {
    return lastInterruptedDueMs;
  }
}
