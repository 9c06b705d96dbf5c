package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.JitTime;
import io.raftoral.benchmarks.load.Workload;
import java.io.File;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** The code and settings that all trials share. A trial measures one system in its own JVM. */
public final class Trial {
  /** The exit code if the system is unavailable. The last line of output gives the reason. */
  static final int UNAVAILABLE = 3;

  /** The variant that only enqueues workflows. */
  public static final String INTO_QUEUE = "into-queue";

  /** The variant that enqueues workflows and runs them to completion. */
  public static final String THROUGH_QUEUE = "through-queue";

  /** The variant whose steps are dispatched to workers through the server. */
  public static final String WORKERS = "workers";

  /** The variant with {@code Owners.EVERY_NODE}, which is not the default. */
  static final String EVERY_NODE = "every-node";

  /** The number of steps that a worker may run concurrently, in every system. */
  public static final int WORKER_CONCURRENCY = 256;

  /** The concurrency limit of the queue, in every system. */
  public static final int QUEUE_CONCURRENCY = 100;

  /**
   * The bytes of commands between snapshots, for both RaftServer and SOFAJRaft. This is
   * RaftServer's default.
   */
  public static final long SNAPSHOT_BYTES = 64L << 20;

  /** The system property that overrides the path of the {@code temporal} executable. */
  public static final String TEMPORAL_PROPERTY = "raftoral.bench.temporal";

  /** Starts a system, and returns when it accepts load. */
  @FunctionalInterface
  public interface Factory {
    Workload start(TrialPlan plan) throws Exception;
  }

  /** A system cannot run on this machine. The message says what to install. */
  public static final class UnavailableException extends Exception {
    private static final long serialVersionUID = 1;

    public UnavailableException(String message) {
      super(message);
    }
  }

  private Trial() {}

  /** Searches {@code directories}, in order, for an executable. */
  public static Optional<Path> findProgram(String name, Stream<Path> directories) {
    return directories
        .map(directory -> directory.resolve(name))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst();
  }

  /** Returns the directories on the {@code PATH}. */
  public static Stream<Path> searchPath() {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .map(Path::of);
  }

  /** Runs a {@link TrialPlan}, prints the result, and exits: some systems leave threads behind. */
  public static void main(String[] arguments, Factory factory) {
    TrialPlan plan = TrialPlan.parse(arguments);
    exitAfter(() -> {
      try (Workload workload = factory.start(plan)) {
        measure(plan, workload, System.out);
      }
      return plan;
    });
  }

  static void exitAfter(Callable<?> trial) {
    int exit = 0;
    try {
      trial.call();
    } catch (UnavailableException e) {
      System.out.println(e.getMessage());
      exit = UNAVAILABLE;
    } catch (Throwable e) {
      // A missing library throws an Error, and other threads would keep the JVM alive.
      e.printStackTrace();
      exit = 1;
    }
    System.out.flush();
    System.exit(exit);
  }

  static void measure(TrialPlan plan, Workload workload, PrintStream out)
      throws InterruptedException {
    long start = System.nanoTime();
    double coldPerSecond = 0;
    SteadyState steady = new SteadyState();
    if (plan.prewarmSeconds() > 0) {
      coldPerSecond = plan.perSecond(workload.run(plan.outstanding(), 0, plan.prewarmSeconds()));
      while (!steady.isReached() && secondsSince(start) < plan.maxWarmSeconds()) {
        long windowStart = System.nanoTime();
        double jitBefore = JitTime.seconds();
        ClosedLoop.Outcome window = workload.run(plan.outstanding(), 0, SteadyState.WINDOW_SECONDS);
        steady.add(
            plan.perSecond(window), (JitTime.seconds() - jitBefore) / secondsSince(windowStart));
      }
    }
    double warmUpSeconds = secondsSince(start) + plan.warmSeconds();
    ClosedLoop.Outcome outcome =
        workload.run(plan.outstanding(), plan.warmSeconds(), plan.seconds());
    out.println(Figures.of(plan, outcome, coldPerSecond, warmUpSeconds, steady.isReached()).line());
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
