package io.raftoral.benchmarks.load;

import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a number of operations under way: a new one begins as soon as one has ended. One thread
 * begins them; whichever thread completes them says so by number.
 *
 * <p>A slow operation holds back only its own slot, as with real clients; the rate that comes out
 * is what the system takes at that concurrency, and the latency is what each of the clients sees.
 * With {@link #pace} operations begin at a fixed rate instead, and the latency counts from when
 * each should have begun, so that a stall shows in all that it held up.
 */
public final class ClosedLoop {
  /** Longer than any operation may take; one that takes longer is recorded as this. */
  private static final long MAX_LATENCY_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** Without any completion for so long, something is broken. */
  private static final long STUCK_SECONDS = 30;

  /** How often steps are looked for while no operation may begin. */
  private static final long LOOK_MS = 5;

  /**
   * The size of the ring of start times, a power of two. An operation that is overtaken by this
   * many others loses its start time and is recorded as too fast, so a small ring would cut off the
   * tail of the latency distribution.
   */
  private static final int START_TIMES = 1 << 20;

  private final Target target;
  private final int outstanding;
  private final Semaphore slots;
  private final long[] begunNanos = new long[START_TIMES];
  private final AtomicLong completed = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final Histogram latencies = new ConcurrentHistogram(MAX_LATENCY_NANOS, 3);
  private final Pauses pauses = new Pauses();
  private LongSupplier steps = () -> 0;
  private long intervalNanos;
  private boolean leaving;
  private volatile boolean recording;
  private long next;
  private long stepsSeen;

  /**
   * Begins operations; calls {@link #completed} or {@link #refused} for each, on any thread, also
   * at once.
   */
  @FunctionalInterface
  public interface Target {
    /** Begins operation {@code number}; numbers rise by one. */
    void begin(long number, ClosedLoop loop);
  }

  /**
   * What was measured.
   *
   * @param operations that ended within the window
   * @param steps that were counted within it, see {@link #counting}
   * @param refused that were refused, and begun again
   * @param latencies of those that ended within it, in nanoseconds
   * @param longestPauseNanos without a step, or the end of any operation
   * @param stalls such times of more than 50 ms
   * @param usage of the process
   */
  public record Outcome(
      long operations,
      long steps,
      long refused,
      Histogram latencies,
      long longestPauseNanos,
      long stalls,
      Usage usage) {
    /** Operations a second. */
    public double perSecond() {
      return operations / usage.seconds();
    }

    /** Steps a second. */
    public double stepsPerSecond() {
      return steps / usage.seconds();
    }

    /** A latency in microseconds. */
    public double micros(double percentile) {
      return latencies.getValueAtPercentile(percentile) / 1e3;
    }
  }

  /** A loop with {@code outstanding} operations under way, at least 1. */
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

  /**
   * Also counts steps that operations consist of: long ones need not end within the window to be
   * seen.
   *
   * @param stepsSoFar a number that only grows
   */
  public ClosedLoop counting(LongSupplier stepsSoFar) {
    steps = stepsSoFar;
    return this;
  }

  /** Begins no more than {@code perSecond} operations, evenly; more than 0. */
  public ClosedLoop pace(double perSecond) {
    if (perSecond <= 0) {
      throw new IllegalArgumentException("a pace must be positive, but is " + perSecond);
    }
    intervalNanos = Math.max(1, (long) (1e9 / perSecond));
    return this;
  }

  /**
   * Does not wait for what is under way at the end: for long operations of a system that is thrown
   * away.
   */
  public ClosedLoop leaving() {
    leaving = true;
    return this;
  }

  /**
   * Runs load for {@code warmSeconds}, then measures for {@code seconds}, then lets what is under
   * way end.
   *
   * @throws IllegalStateException if an operation has failed, or nothing completes for half a
   *     minute
   */
  public Outcome run(double warmSeconds, double seconds) throws InterruptedException {
    long start = System.nanoTime();
    long measureAt = start + (long) (warmSeconds * 1e9);
    long endAt = measureAt + (long) (seconds * 1e9);
    long due = start;
    Mark before = null;
    long lastProgress = start;
    long lastCompleted = -1;
    while (true) {
      boolean free = slots.tryAcquire(LOOK_MS, TimeUnit.MILLISECONDS);
      long now = System.nanoTime();
      if (free && intervalNanos > 0) {
        now = awaitDue(due, now);
      }
      if (before == null && now >= measureAt) {
        before = mark();
        pauses.begin(System.nanoTime());
        recording = true;
      }
      lookForSteps(now);
      if (now >= endAt || failure.get() != null) {
        if (free) {
          slots.release();
        }
        break;
      }
      if (!free) {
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
      long number = next++;
      begunNanos[slot(number)] = intervalNanos > 0 ? due : now;
      due += intervalNanos;
      target.begin(number, this);
    }
    Outcome outcome = outcome(before == null ? mark() : before);
    checkFailure();
    if (!leaving) {
      awaitRest();
    }
    return outcome;
  }

  /**
   * Long operations that began together end together: the time in between is no pause if they make
   * steps.
   */
  private void lookForSteps(long now) {
    long made = steps.getAsLong();
    if (recording && made != stepsSeen) {
      pauses.ended(now);
    }
    stepsSeen = made;
  }

  /** What had been done at some moment. */
  private record Mark(long completed, long steps, long refused, Usage usage) {}

  private Mark mark() {
    return new Mark(completed.get(), steps.getAsLong(), refused.get(), Usage.now());
  }

  private Outcome outcome(Mark before) {
    Mark now = mark();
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

  private static long awaitDue(long due, long now) {
    long at = now;
    while (at < due) {
      LockSupport.parkNanos(due - at);
      at = System.nanoTime();
    }
    return at;
  }

  private void checkFailure() {
    Throwable failed = failure.get();
    if (failed != null) {
      throw new IllegalStateException(
          "an operation has failed, so there is no result: " + failed, failed);
    }
  }

  private void awaitRest() throws InterruptedException {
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

  /** How many operations were begun; their numbers are below it. */
  public long begun() {
    return next;
  }

  /** The operations {@code numbers} have ended. Cheaper for several at once than one by one. */
  public void completed(long... numbers) {
    if (recording) {
      long now = System.nanoTime();
      pauses.ended(now);
      for (long number : numbers) {
        latencies.recordValue(Math.clamp(now - begunNanos[slot(number)], 0, MAX_LATENCY_NANOS));
      }
    }
    completed.addAndGet(numbers.length);
    slots.release(numbers.length);
  }

  /**
   * Like {@link #completed(long...)}, for the first {@code count} of an array that is used again.
   */
  public void completed(long[] numbers, int count) {
    if (count > 0) {
      completed(count == numbers.length ? numbers : Arrays.copyOf(numbers, count));
    }
  }

  /** An operation was refused and does not count; its slot is free again after a moment. */
  public void refused() {
    refused.incrementAndGet();
    slots.release();
  }

  /** An operation has failed for good: {@link #run} ends, and throws. */
  public void failed(Throwable cause) {
    failure.compareAndSet(null, cause);
    slots.release();
  }

  /** The operation {@code number} ends, or fails, when {@code operation} does. */
  public void endsWith(long number, CompletionStage<?> operation) {
    var _ =
        operation.whenComplete(
            (result, problem) -> {
              if (problem == null) {
                completed(number);
              } else {
                failed(problem);
              }
            });
  }

  private int slot(long number) {
    return (int) number & begunNanos.length - 1;
  }
}
