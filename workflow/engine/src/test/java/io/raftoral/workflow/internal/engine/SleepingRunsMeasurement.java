package io.raftoral.workflow.internal.engine;

import static org.awaitility.Awaitility.await;

import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;

/**
 * Measures the heap, disk space and recovery time of suspended runs on one engine. This is not a
 * test: run {@code main} with {@code -Xmx300m} and the number of runs.
 */
public final class SleepingRunsMeasurement {
  private static final int MAX_PENDING_STARTS = 2_000;
  private static final RunLimits LIMITS = RunLimits.DEFAULT.withMaxOpenRuns(10_000_000);

  private SleepingRunsMeasurement() {}

  /** A subscription that waits for the next month. */
  private static final WorkflowType<String, String> SUBSCRIPTION =
      WorkflowType.of(
          "subscription",
          1,
          String.class,
          String.class,
          (context, customer) -> {
            var months = context.replicated("months", Integer.class, 0);
            while (true) {
              months.set(months.get() + 1);
              context.sleep(Duration.ofDays(30));
            }
          });

  /**
   * Runs the measurement. The arguments are the number of runs (default 200,000) and an optional
   * data directory, in which runs accumulate across invocations.
   */
  public static void main(String[] args) throws Exception {
    int runs = args.length == 0 ? 200_000 : Integer.parseInt(args[0]);
    Path directory =
        args.length < 2 ? Files.createTempDirectory("sleeping-runs") : Path.of(args[1]);
    EngineConfig config =
        EngineConfig.of("m", "n1", 1)
            .withLimits(LIMITS)
            .withSleep(new EngineConfig.Sleep(500, 60_000));
    long startNanos = System.nanoTime();
    try (RocksStateStore store = RocksStateStore.open(directory);
        VirtualThreadRuntime runtime = new VirtualThreadRuntime("n1")) {
      WorkflowEngine engine =
          new WorkflowEngine(config, List.of(SUBSCRIPTION), store, runtime, NodeListener.NONE);
      long existingRuns = engine.status().openRuns();
      try (SingleNodeLog _ = new SingleNodeLog(engine, engine.applied().term() + 1)) {
        engine
            .requests()
            .execute(
                new Request.Announce(1, "n1", engine.views().announcedTypes(), "a" + existingRuns))
            .join();
        awaitThat(() -> engine.status().active());
        start(engine, existingRuns, runs);
        System.out.printf(
            "%,d runs started in %.1f s, beside %,d%n", runs, seconds(startNanos), existingRuns);
        awaitThat(() -> engine.status().asleepRuns() >= existingRuns + runs);
        System.out.printf(
            "all asleep after %.1f s, %d in memory%n",
            seconds(startNanos), engine.status().awakeRuns());
        printHeapUsage("heap with all of them asleep");
        engine.close();
      }
      store.flush();
    }
    System.out.printf("%,d MiB on disk%n", size(directory) >> 20);
    reopen(directory, config);
  }

  private static void reopen(Path directory, EngineConfig config) throws Exception {
    long opening = System.nanoTime();
    try (RocksStateStore store = RocksStateStore.open(directory);
        VirtualThreadRuntime runtime = new VirtualThreadRuntime("n1")) {
      System.out.printf("store opened in %.0f ms%n", 1_000 * seconds(opening));
      long from = System.nanoTime();
      WorkflowEngine engine =
          new WorkflowEngine(config, List.of(SUBSCRIPTION), store, runtime, NodeListener.NONE);
      try (SingleNodeLog _ = new SingleNodeLog(engine, engine.applied().term() + 1)) {
        awaitThat(() -> engine.status().active());
        System.out.printf(
            "engine opened and active in %.0f ms, with %,d runs, %d in memory%n",
            1_000 * seconds(from), engine.status().openRuns(), engine.status().awakeRuns());
        printHeapUsage("heap after opening");
        engine.close();
      }
    }
  }

  private static void start(WorkflowEngine engine, long from, int runs)
      throws InterruptedException {
    awaitThat(() -> engine.status().active());
    Semaphore capacity = new Semaphore(MAX_PENDING_STARTS);
    for (long i = from; i < from + runs; i++) {
      capacity.acquire();
      // Limit the runs that are not suspended yet, because their threads use most of the memory.
      if (engine.status().awakeRuns() > 50_000) {
        awaitThat(() -> engine.status().awakeRuns() <= 50_000);
      }
      byte[] input = ("\"customer-" + i + "\"").getBytes(StandardCharsets.UTF_8);
      var _ =
          engine
              .requests()
              .execute(new Request.Start("subscription", 0, "subscription-" + i, input))
              .whenComplete((started, failed) -> capacity.release());
    }
    capacity.acquire(MAX_PENDING_STARTS);
  }

  private static void awaitThat(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(1)).atMost(Duration.ofHours(1)).until(condition);
  }

  private static void printHeapUsage(String what) {
    for (int i = 0; i < 3; i++) {
      System.gc();
    }
    long used = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    System.out.printf("%s: %,d MiB%n", what, used >> 20);
  }

  private static long size(Path directory) throws IOException {
    try (var files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private static double seconds(long sinceNanos) {
    return (System.nanoTime() - sinceNanos) / 1e9;
  }
}
