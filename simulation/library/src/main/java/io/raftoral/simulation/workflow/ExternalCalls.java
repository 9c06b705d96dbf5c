package io.raftoral.simulation.workflow;

import io.raftoral.simulation.world.World;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime.EngineThread;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.RunnableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The requests that are in flight to services outside a simulated cluster. They belong to no
 * process, so neither an interrupt nor a crash withdraws them.
 */
public final class ExternalCalls {
  private record Call(
      long dueMs,
      long sequence,
      Runnable request,
      SimRuntime process,
      EngineThread caller,
      Runnable onLateEffect) {}

  /**
   * What a fault plan does to one call.
   *
   * @param onLateEffect runs if the request is processed after its caller has stopped waiting
   */
  public record Disturbance(
      long delayMs, boolean cannotConnect, boolean losesReply, Runnable onLateEffect) {
    public static final Disturbance NONE = new Disturbance(0, false, false, () -> {});
  }

  private final String clusterId = UUID.randomUUID().toString();
  private final World world;
  private final LongSupplier clockMs;
  private final PriorityQueue<Call> inFlight =
      new PriorityQueue<>(Comparator.comparingLong(Call::dueMs).thenComparingLong(Call::sequence));
  private final Map<Long, Future<?>> unreadReplies = new LinkedHashMap<>();

  /** The sequence numbers of the calls in flight whose callers have stopped waiting. */
  private final Set<Long> abandoned = new HashSet<>();

  private Function<SimRuntime, Disturbance> faults = _ -> Disturbance.NONE;
  private long sequence;
  private long lastDueMs;
  private long lastInterruptedDueMs;

  /** Uses a wall clock that includes skipped time. */
  public ExternalCalls(World world, LongSupplier clockMs) {
    this.world = world;
    this.clockMs = clockMs;
  }

  /** Tells this cluster from all others in the services that outlive it, such as a database. */
  public String clusterId() {
    return clusterId;
  }

  /** Sets the function that decides, on the caller's thread, what happens to each call. */
  public void disturbWith(Function<SimRuntime, Disturbance> plan) {
    faults = plan;
  }

  /**
   * Sends a request, and parks the calling side effect until the service has processed it.
   *
   * @return the call's fault. The request is not sent if the call cannot connect
   */
  public Disturbance call(SimRuntime runtime, long serviceMs, RunnableFuture<?> request)
      throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    Disturbance fault = faults.apply(runtime);
    if (fault.cannotConnect) {
      return fault;
    }
    long latencyMs = serviceMs + fault.delayMs;
    long dueMs = clockMs.getAsLong() + latencyMs;
    long number = sequence++;
    inFlight.add(new Call(dueMs, number, request, runtime, runtime.current(), fault.onLateEffect));
    unreadReplies.put(number, request);
    lastDueMs = Math.max(lastDueMs, dueMs);
    if (fault.delayMs > 0) {
      // A task is interrupted only at its next heartbeat, when its run may have ended.
      lastInterruptedDueMs = Math.max(lastInterruptedDueMs, dueMs);
    }
    // Without an event of its own, a short call would last until the next Raft tick.
    world.later(TimeUnit.MILLISECONDS.toNanos(latencyMs), () -> {});
    while (!request.isDone()) {
      runtime.park();
      if (Thread.interrupted()) {
        abandon(number, dueMs);
        throw new InterruptedException();
      }
    }
    unreadReplies.remove(number);
    return fault;
  }

  /** Treats the callers of a crashed process as interrupted. */
  public void abandonCallsOf(SimRuntime process) {
    inFlight.stream()
        .filter(call -> call.process.equals(process))
        .forEach(call -> abandon(call.sequence, call.dueMs));
  }

  private void abandon(long number, long dueMs) {
    abandoned.add(number);
    lastInterruptedDueMs = Math.max(lastInterruptedDueMs, dueMs);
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
      if (abandoned.remove(call.sequence)) {
        call.onLateEffect.run();
      }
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

  /** Returns the time by which all delayed requests, and those of interrupted callers, are due. */
  public long lastInterruptedDueMs() {
    return lastInterruptedDueMs;
  }
}
