package io.raftoral.workflow.internal.engine.limiter;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;

/**
 * Bounds the attempts that execute at once on this node, for each local step without a queue. Each
 * step has its own {@link AdaptiveLimit} and serves its attempts in order. A step without attempts
 * is forgotten.
 *
 * <p>Thread-safe. Runs are woken without holding the lock.
 */
public final class StepLimiter {
  private static final long INTERVAL_MS = 1_000;

  private final ShortLock lock = ShortLock.inner();
  private final EngineRuntime runtime;
  private final IntSupplier maxCalls;
  private final IntConsumer onThrottledCalls;

  @GuardedBy("lock")
  private final Map<String, Step> steps = new HashMap<>();

  @GuardedBy("lock")
  private int runningInAllSteps;

  @GuardedBy("lock")
  private int throttledCalls;

  /** What the end of an attempt says about the called service. */
  public enum Signal {
    FINISHED,
    TIMED_OUT,
    NONE
  }

  /** Guarded by the lock. */
  private static final class Step {
    final String name;
    final AdaptiveLimit limit;
    final SequencedSet<Permit> waiting = new LinkedHashSet<>();
    int running;
    int throttledCalls;
    boolean isAdjusting;

    Step(String name, long nowMs) {
      this.name = name;
      limit = new AdaptiveLimit(nowMs);
    }
  }

  /**
   * Creates the limiter of a node.
   *
   * @param maxCalls how many calls in flight the memory budget allows. Must take no lock
   * @param onThrottledCalls receives the number of calls in flight whose steps have waiting
   *     attempts. Must take no lock
   */
  public StepLimiter(EngineRuntime runtime, IntSupplier maxCalls, IntConsumer onThrottledCalls) {
    this.runtime = runtime;
    this.maxCalls = maxCalls;
    this.onThrottledCalls = onThrottledCalls;
  }

  /** An attempt's position among the waiting ones, and then its right to execute. */
  public final class Permit {
    private final Step step;
    private volatile Runnable wake;
    private volatile boolean granted;
    private volatile boolean delayed;
    private long grantedMs;

    private Permit(Step step, Runnable wake) {
      this.step = step;
      this.wake = wake;
    }

    public String step() {
      return step.name;
    }

    public boolean isGranted() {
      return granted;
    }

    /** Whether the request was not granted at once. */
    public boolean isDelayed() {
      return delayed;
    }

    /** Replaces the callback. Check {@link #isGranted} afterwards. */
    public void onGranted(Runnable callback) {
      wake = callback;
    }

    /** Releases the permit or withdraws the request, once. The caller holds no run's lock. */
    public void release(Signal signal) {
      List<Permit> next;
      lock.lock();
      try {
        if (granted) {
          if (signal == Signal.FINISHED) {
            step.limit.onFinished(grantedMs, nowMs());
          } else if (signal == Signal.TIMED_OUT) {
            step.limit.onTimedOut(grantedMs, nowMs(), step.running);
          }
          step.running--;
          runningInAllSteps--;
        } else {
          step.waiting.remove(this);
        }
        next = grantWaiting(step);
        if (step.running == 0) {
          steps.remove(step.name);
        }
      } finally {
        lock.unlock();
      }
      next.forEach(permit -> permit.wake.run());
    }
  }

  /**
   * Requests a permit. May be called under a run's lock.
   *
   * @param wake called if the permit is granted later
   */
  public Permit request(String name, Runnable wake) {
    lock.lock();
    try {
      Step step = steps.computeIfAbsent(name, _ -> new Step(name, nowMs()));
      Permit permit = new Permit(step, wake);
      if (step.waiting.isEmpty() && hasCapacity(step)) {
        grant(permit);
        return permit;
      }
      permit.delayed = true;
      step.waiting.add(permit);
      countThrottledCalls(step);
      if (!step.isAdjusting) {
        step.isAdjusting = true;
        step.limit.onBacklog();
        runtime.schedule(INTERVAL_MS, () -> adjust(step));
      }
      return permit;
    } finally {
      lock.unlock();
    }
  }

  private void adjust(Step step) {
    List<Permit> next;
    lock.lock();
    try {
      if (step.waiting.isEmpty()) {
        step.isAdjusting = false;
        return;
      }
      step.limit.adjust(nowMs(), memoryLimit(step));
      next = grantWaiting(step);
      runtime.schedule(INTERVAL_MS, () -> adjust(step));
    } finally {
      lock.unlock();
    }
    next.forEach(permit -> permit.wake.run());
  }

  @GuardedBy("lock")
  private List<Permit> grantWaiting(Step step) {
    List<Permit> granted = new ArrayList<>();
    while (!step.waiting.isEmpty() && hasCapacity(step)) {
      granted.add(step.waiting.removeFirst());
      grant(granted.getLast());
    }
    countThrottledCalls(step);
    return granted;
  }

  @GuardedBy("lock")
  private void countThrottledCalls(Step step) {
    throttledCalls -= step.throttledCalls;
    step.throttledCalls = step.waiting.isEmpty() ? 0 : step.running;
    throttledCalls += step.throttledCalls;
    onThrottledCalls.accept(throttledCalls);
  }

  @GuardedBy("lock")
  private void grant(Permit permit) {
    permit.step.running++;
    runningInAllSteps++;
    permit.grantedMs = nowMs();
    permit.granted = true;
  }

  @GuardedBy("lock")
  private boolean hasCapacity(Step step) {
    return step.running < Math.min(step.limit.value(), memoryLimit(step));
  }

  /** Other steps cannot take a step's initial limit away. */
  @GuardedBy("lock")
  private int memoryLimit(Step step) {
    return Math.max(AdaptiveLimit.INITIAL, maxCalls.getAsInt() - runningInAllSteps + step.running);
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime());
  }
}
