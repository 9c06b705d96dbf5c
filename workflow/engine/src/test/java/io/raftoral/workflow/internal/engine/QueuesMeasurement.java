package io.raftoral.workflow.internal.engine;

import static org.awaitility.Awaitility.await;

import com.sun.management.OperatingSystemMXBean;
import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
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
 * Measures the resource use and throughput of queued runs on one engine. This is not a test: run
 * {@code main} with {@code -Xmx300m} and the number of runs. With the second argument {@code
 * effects}, the side effects are queued instead of the runs.
 */
public final class QueuesMeasurement {
  private static final int MAX_PENDING_STARTS = 2_000;
  private static final int MEASURED_SECONDS = 10;
  private static final RunLimits LIMITS = RunLimits.DEFAULT.withMaxOpenRuns(10_000);

  /** A minimal workflow that sets a variable and completes. */
  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, customer) -> {
            context.replicated("status", String.class, "NEW").set("PAID");
            return customer;
          });

  private static final WorkflowType<String, String> CHARGE =
      WorkflowType.of(
          "charge",
          1,
          String.class,
          String.class,
          (context, customer) ->
              context
                  .sideEffect("charge", String.class, _ -> "")
                  .withTimeout(Duration.ofMinutes(10))
                  .withLimit(QueueEntry.in("q").withKey(customer))
                  .call());

  /** Suspends runs early. With the default of ten seconds, too many would be awake at once. */
  private static final EngineConfig.Sleep SUSPEND_EARLY = new EngineConfig.Sleep(1_000, 60_000);

  private static final int MAX_AWAKE = 20_000;

  private QueuesMeasurement() {}

  /**
   * Runs the measurement. The first argument is the number of runs (default 100,000), with one
   * customer per hundred runs.
   */
  public static void main(String[] args) throws Exception {
    int runs = args.length == 0 ? 100_000 : Integer.parseInt(args[0]);
    boolean queueEffects = args.length > 1 && args[1].equals("effects");
    Path directory = Files.createTempDirectory("queues");
    EngineConfig config =
        EngineConfig.of("m", "n1", 1)
            .withLimits(queueEffects ? RunLimits.DEFAULT.withMaxOpenRuns(2 * runs) : LIMITS)
            .withSleep(SUSPEND_EARLY);
    try (RocksStateStore store = RocksStateStore.open(directory);
        VirtualThreadRuntime runtime = new VirtualThreadRuntime("n1")) {
      WorkflowEngine engine =
          new WorkflowEngine(config, List.of(ORDER, CHARGE), store, runtime, NodeListener.NONE);
      try (SingleNodeLog _ = new SingleNodeLog(engine, engine.applied().term() + 1)) {
        engine
            .requests()
            .execute(new Request.Announce(1, "n1", engine.views().announcedTypes(), "a"))
            .join();
        awaitThat(() -> engine.status().active());
        engine
            .requests()
            .execute(
                new Request.PutQueue(
                    "q", QueueLimits.atMost(100).withRunningPerKey(1), false, "put"))
            .join();
        engine.requests().execute(new Request.ChangeQueue("q", Kind.PAUSE, "pause")).join();
        printHeapUsage("heap before");
        long startNanos = System.nanoTime();
        long cpu = cpuNanos();
        start(engine, runs, queueEffects);
        awaitThat(() -> engine.status().asleepRuns() == runs);
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        System.out.printf(
            "%,d runs put in, %,.0f a second, %,d µs of a processor each%n",
            runs, runs / seconds, (cpuNanos() - cpu) / runs / 1_000);
        printHeapUsage("heap with all of them waiting");
        engine.requests().execute(new Request.ChangeQueue("q", Kind.RESUME, "resume")).join();
        Thread.sleep(Duration.ofSeconds(1));
        long before = queue(engine).begun();
        cpu = cpuNanos();
        Thread.sleep(Duration.ofSeconds(MEASURED_SECONDS));
        long startedRuns = Math.max(1, queue(engine).begun() - before);
        System.out.printf(
            "%,d runs a second begin and end, 100 at a time, %,d µs of a processor each%n",
            startedRuns / MEASURED_SECONDS, (cpuNanos() - cpu) / startedRuns / 1_000);
        engine.close();
      }
      store.flush();
    }
    System.out.printf("%,d MiB on disk%n", size(directory) >> 20);
  }

  /** Returns the process's CPU time, which is meaningful even on a busy machine. */
  private static long cpuNanos() {
    return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getProcessCpuTime();
  }

  private static QueueDescription queue(WorkflowEngine engine) {
    return engine.views().queues().getFirst();
  }

  private static void start(WorkflowEngine engine, int runs, boolean queueEffects)
      throws InterruptedException {
    Semaphore capacity = new Semaphore(MAX_PENDING_STARTS);
    for (int i = 0; i < runs; i++) {
      capacity.acquire();
      if (queueEffects && i % MAX_PENDING_STARTS == 0) {
        awaitThat(() -> engine.status().awakeRuns() < MAX_AWAKE);
      }
      String customer = "customer-" + i % (runs / 100 + 1);
      byte[] input = ("\"" + customer + "\"").getBytes(StandardCharsets.UTF_8);
      Request.Command start =
          queueEffects
              ? new Request.Start("charge", 0, "order-" + i, input)
              : new Request.StartAgain(
                  new Request.Start("order", 0, "order-" + i, input),
                  "r",
                  IdReuse.NEVER,
                  "",
                  new byte[0],
                  false,
                  QueueEntry.in("q").withKey(customer));
      var _ =
          engine
              .requests()
              .execute(start)
              .whenComplete((started, failed) -> {
                if (failed != null) {
                  System.out.println(failed);
                }
                capacity.release();
              });
    }
    capacity.acquire(MAX_PENDING_STARTS);
  }

  private static void awaitThat(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(1)).atMost(Duration.ofMinutes(1)).until(condition);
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
}
