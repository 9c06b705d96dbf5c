package io.raftoral.benchmarks.load;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * A closed-loop load generator: it keeps a fixed number of operations in flight. One thread starts
 * them, and any thread may report their completion. A slow operation delays only its own slot.
 */
public final class ClosedLoop {
  /** Higher latencies are recorded as this value. */
  private static final long MAX_LATENCY_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The run fails if no operation completes for this long. */
  private static final long STUCK_SECONDS = 30;

  /** How often the step counter is polled while all slots are in use. */
  private static final long POLL_MS = 5;

  /**
   * The size of the ring of start times, a power of two. An operation that is overtaken by this
   * many others loses its start time and is recorded as too fast, so a small ring would cut off the
   * tail of the latency distribution.
   */
  private static final int START_TIMES = 1 << 20;

  private final Target target;
  private final int outstanding;
  private final Semaphore slots;
  private final long[] startNanos = new long[START_TIMES];
  private final AtomicLong completed = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final Histogram latencies = new ConcurrentHistogram(MAX_LATENCY_NANOS, 3);
  private final Pauses pauses = new Pauses();
  private LongSupplier steps = () -> 0;
  private boolean withoutDraining;
  private volatile boolean recording;
  private long nextNumber;
  private long stepsSeen;

  /**
   * Starts operations, and calls {@link #completed}, {@link #refused} or {@link #failed} for each,
   * synchronously or from any thread.
   */
  @FunctionalInterface
  public interface Target {
    /** Starts an operation. Numbers are consecutive. */
    void begin(long number, ClosedLoop loop);
  }

  /**
   * The result of a measurement window.
   *
   * @param operations the number of completed operations
   * @param steps the number of steps; see {@link #counting}
   * @param refused the number of operations rejected because of overload
   * @param latencies the latencies of the completed operations, in nanoseconds
   * @param longestPauseNanos the longest interval without a step or completion
   * @param stalls the number of such intervals over 50 ms
   */
  public record Outcome(
      long operations,
      long steps,
      long refused,
      Histogram latencies,
      long longestPauseNanos,
      long stalls,
      Usage usage) {
    /** Returns the completed operations per second. */
    public double perSecond() {
      return operations / usage.seconds();
    }

    public double stepsPerSecond() {
      return steps / usage.seconds();
    }

    /** A latency in microseconds. */
    public double micros(double percentile) {
      return latencies.getValueAtPercentile(percentile) / 1e3;
    }
  }

  /** Creates a loop with {@code outstanding} operations in flight, at least 1. */
  public ClosedLoop(int outstanding, Target target) {
    if (outstanding < 1) {
      throw new IllegalArgumentException(
          "at least one operation must be outstanding, but asked for " + outstanding);
    }
    this.outstanding = outstanding;
    this.target = target;
    slots = new Semaphore(outstanding);
  }

  /** Creates a loop that runs a blocking operation on {@code threads}. */
  public static ClosedLoop blocking(int outstanding, Executor threads, Runnable operation) {
    return new ClosedLoop(
        outstanding, (number, loop) -> threads.execute(() -> loop.call(number, operation)));
  }

  private void call(long number, Runnable operation) {
    try {
      operation.run();
      completed(number);
    } catch (RuntimeException e) {
      failed(e);
    }
  }

  /** Also samples a cumulative step counter, which shows the progress of long operations. */
  public ClosedLoop counting(LongSupplier stepsSoFar) {
    steps = stepsSoFar;
    return this;
  }

  /** Does not wait for in-flight operations at the end. The system must then be discarded. */
  public ClosedLoop withoutDraining() {
    withoutDraining = true;
    return this;
  }

  /**
   * Warms up, measures, and then waits for the operations in flight.
   *
   * @throws IllegalStateException if an operation fails, or none completes for 30 s
   */
  public Outcome run(double warmSeconds, double seconds) throws InterruptedException {
    long start = System.nanoTime();
    long measureAt = start + (long) (warmSeconds * 1e9);
    long endAt = measureAt + (long) (seconds * 1e9);
    Counters before = null;
    long lastProgress = start;
    long lastCompleted = -1;
    while (true) {
      boolean slotAcquired = slots.tryAcquire(POLL_MS, TimeUnit.MILLISECONDS);
      long now = System.nanoTime();
      if (before == null && now >= measureAt) {
        before = counters();
        pauses.begin(System.nanoTime());
        recording = true;
      }
      pollSteps(now);
      if (now >= endAt || failure.get() != null) {
        if (slotAcquired) {
          slots.release();
        }
        break;
      }
      if (!slotAcquired) {
        if (completed.get() != lastCompleted) {
          lastCompleted = completed.get();
          lastProgress = now;
        } else if (now - lastProgress > TimeUnit.SECONDS.toNanos(STUCK_SECONDS)) {
          throw new IllegalStateException(
              "no operation has completed for "
                  + STUCK_SECONDS
                  + " s; "
                  + completed.get()
                  + " had ended before");
        }
        continue;
      }
      long number = nextNumber++;
      startNanos[slot(number)] = now;
      target.begin(number, this);
    }
    Outcome outcome = outcome(before == null ? counters() : before);
    checkFailure();
    if (!withoutDraining) {
      drain();
    }
    return outcome;
  }

  /** Steps count as progress, because long operations tend to complete in bursts. */
  private void pollSteps(long now) {
    long total = steps.getAsLong();
    if (recording && total != stepsSeen) {
      pauses.ended(now);
    }
    stepsSeen = total;
  }

  /** The cumulative counters at one time. */
  private record Counters(long completed, long steps, long refused, Usage usage) {}

  private Counters counters() {
    return new Counters(completed.get(), steps.getAsLong(), refused.get(), Usage.now());
  }

  private Outcome outcome(Counters before) {
    Counters now = counters();
    recording = false;
    return new Outcome(
        now.completed() - before.completed(),
        now.steps() - before.steps(),
        now.refused() - before.refused(),
        latencies.copy(),
        pauses.longestNanos(),
        pauses.stalls(),
        now.usage().since(before.usage()));
  }

  private void checkFailure() {
    Throwable failed = failure.get();
    if (failed != null) {
      throw new IllegalStateException(
          "an operation has failed, so there is no result: " + failed, failed);
    }
  }

  private void drain() throws InterruptedException {
    long before = -1;
    while (!slots.tryAcquire(outstanding, STUCK_SECONDS, TimeUnit.SECONDS)) {
      checkFailure();
      if (completed.get() == before) {
        throw new IllegalStateException(
            (outstanding - slots.availablePermits())
                + " operations did not complete after the load stopped");
      }
      before = completed.get();
    }
    slots.release(outstanding);
  }

  /** Returns the number of operations started so far. */
  public long begun() {
    return nextNumber;
  }

  /** Reports completed operations. A batch is cheaper than individual calls. */
  public void completed(long... numbers) {
    if (recording) {
      long now = System.nanoTime();
      pauses.ended(now);
      for (long number : numbers) {
        latencies.recordValue(Math.clamp(now - startNanos[slot(number)], 0, MAX_LATENCY_NANOS));
      }
    }
    completed.addAndGet(numbers.length);
    slots.release(numbers.length);
  }

  /** Reports a rejected operation, which frees its slot without counting as completed. */
  public void refused() {
    refused.incrementAndGet();
    slots.release();
  }

  /** Reports a permanent failure, which makes {@link #run} throw. */
  public void failed(Throwable cause) {
    failure.compareAndSet(null, cause);
    slots.release();
  }

  /** Reports the outcome of {@code operation} when it completes. */
  public void endsWith(long number, CompletionStage<?> operation) {
    var _ =
        operation.whenComplete((result, problem) -> {
          if (problem == null) {
            completed(number);
          } else {
            failed(problem);
          }
        });
  }

  private int slot(long number) {
    return (int) number & startNanos.length - 1;
  }
}
