package io.raftoral.simulation.cli;

import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.run.RunResult;
import io.raftoral.simulation.run.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a range of seeds until the first failure. Runs share no state, so results do not depend on
 * the number of threads.
 */
final class SeedRunner {
  private final LongFunction<SimPlan> plans;
  private final BooleanSupplier stop;
  private final Consumer<RunResult> listener;
  private final AtomicLong next;
  private final long last;
  private final Marks marks = new Marks();

  /**
   * Guards the fields below. {@code synchronized} is unsuitable: the listener may run a simulation,
   * which uses the calling thread as a carrier of virtual threads, and the JDK moves a carrier's
   * monitors along with those threads.
   */
  private final ReentrantLock lock = new ReentrantLock();

  private RunResult.Counts counts = RunResult.Counts.NONE;
  private @Nullable RunResult failure;
  private @Nullable Throwable crash;

  /**
   * Creates a runner for the seeds {@code first} to {@code last}.
   *
   * @param plans generates a seed's plan
   * @param stop checked before each run
   * @param listener receives each result, never concurrently
   */
  SeedRunner(
      LongFunction<SimPlan> plans,
      long first,
      long last,
      BooleanSupplier stop,
      Consumer<RunResult> listener) {
    this.plans = plans;
    this.next = new AtomicLong(first);
    this.last = last;
    this.stop = stop;
    this.listener = listener;
  }

  /** Runs until done, stopped or failed. */
  void run(int jobs) throws InterruptedException {
    List<Thread> threads = new ArrayList<>();
    for (int job = 0; job < jobs; job++) {
      threads.add(Thread.ofPlatform().name("simulation-" + (job + 1)).start(this::work));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    Throwable cause = crash;
    if (cause != null) {
      throw new IllegalStateException("the simulator itself failed: " + cause, cause);
    }
  }

  private void work() {
    try {
      for (long seed = next.getAndIncrement();
          seed <= last && shouldContinue();
          seed = next.getAndIncrement()) {
        finished(Simulation.run(plans.apply(seed)));
      }
    } catch (RuntimeException | Error e) {
      locked(() -> crash = e);
    }
  }

  private <T extends @Nullable Object> T locked(Supplier<T> action) {
    lock.lock();
    try {
      return action.get();
    } finally {
      lock.unlock();
    }
  }

  private boolean shouldContinue() {
    return locked(() -> failure == null && crash == null && !stop.getAsBoolean());
  }

  private void finished(RunResult result) {
    lock.lock();
    try {
      counts = counts.plus(result.counts());
      marks.add(result.marks());
      if (!result.ok() && failure == null) {
        failure = result;
      }
      listener.accept(result);
    } finally {
      lock.unlock();
    }
  }

  RunResult.Counts counts() {
    return locked(() -> counts);
  }

  /** The rare paths that all runs took together. */
  Marks marks() {
    return marks;
  }

  /** The first run that failed, null if none has. */
  @Nullable RunResult failure() {
    return locked(() -> failure);
  }

  /**
   * A range of seeds, both ends included.
   *
   * @param first not negative
   */
  record SeedRange(long first, long last) {

    /** Reads {@code 7} or {@code 1..10000}. */
    static SeedRange parse(String text) {
      int dots = text.indexOf("..");
      try {
        long first = Long.parseLong(dots < 0 ? text : text.substring(0, dots));
        long last = dots < 0 ? first : Long.parseLong(text.substring(dots + 2));
        if (first < 0 || last < first) {
          throw new IllegalArgumentException(
              "seeds must be an ascending, non-negative range, but are " + text);
        }
        return new SeedRange(first, last);
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException(
            "seeds must be one number or a range such as 1..10000, but are '" + text + "'", e);
      }
    }

    long count() {
      return last - first + 1;
    }
  }
}
