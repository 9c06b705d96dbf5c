package io.raftoral.benchmarks.checkpoint;

import io.raftoral.benchmarks.cluster.AssigningWorkflows;
import io.raftoral.benchmarks.cluster.AssigningWorkflows.Api;
import io.raftoral.benchmarks.cluster.CheckpointWorkflow;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.Standby;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.ThreadParams;

/**
 * Checkpoint throughput and latency: assignments and side effects on three nodes in this JVM, with
 * the production engine, transport and stores. A checkpoint counts when a majority has synced it
 * and the active node has applied it.
 *
 * <p>JMH's threads are virtual, like those of workflows: handing over between them takes
 * microseconds.
 */
@Warmup(iterations = 12, time = 5)
@Measurement(iterations = 8, time = 5)
@Fork(
    value = 3,
    jvmArgsPrepend = {
      "-Xms4g",
      "-Xmx4g",
      "-XX:+AlwaysPreTouch",
      "--enable-native-access=ALL-UNNAMED",
      "--sun-misc-unsafe-memory-access=allow",
      "-Djdk.trackAllThreads=false",
      "-Djmh.executor=VIRTUAL",
      "-Dslf4j.internal.verbosity=ERROR",
      "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
    })
public class CheckpointBenchmark {
  /** Assignments that a workflow has in flight before it waits for their commit. */
  private static final int BATCH = 100;

  /** A cluster with open workflows. */
  @State(Scope.Benchmark)
  public abstract static class Cluster {
    /** The number of concurrent workflows. */
    @Param("256")
    public int concurrency;

    /** Size of each value, as JSON. */
    @Param("256")
    public int valueBytes;

    /**
     * How the nodes keep their logs: {@code segments}, {@code rocksdb}, or segments in {@code
     * memory}.
     */
    @Param("rocksdb")
    public String store = "rocksdb";

    /** Whether the other nodes shadow each run ({@code HOT}) or only store it ({@code COLD}). */
    @Param("HOT")
    public Standby standby = Standby.HOT;

    private @Nullable Path directory;
    private @Nullable AssigningWorkflows workflows;

    final void start(Api api, int callers, int batch) throws IOException, InterruptedException {
      boolean inMemory = store.equals("memory");
      LogStoreType log = inMemory ? LogStoreType.SEGMENTS : LogStoreType.named(store);
      Path created = inMemory ? ScratchDirectories.createInMemory() : ScratchDirectories.create();
      if (!inMemory && ScratchDirectories.isInMemory(created)) {
        System.out.println(
            "# Warning: "
                + created
                + " is in memory; -jvmArgsAppend -Draftoral.bench.dir=DIR names a disk");
      }
      directory = created;
      try {
        workflows =
            AssigningWorkflows.start(
                created, log, standby, api, concurrency, callers, valueBytes, batch);
      } finally {
        // JMH skips the teardown if the setup fails.
        if (workflows == null) {
          ScratchDirectories.delete(created);
        }
      }
    }

    final AssigningWorkflows workflows() {
      return Objects.requireNonNull(workflows, "the cluster was not started");
    }

    /** Discards the commits made between iterations. */
    @Setup(Level.Iteration)
    public void begin() {
      workflows().discardCheckpoints();
    }

    @TearDown
    public void stop() throws IOException {
      if (workflows != null) {
        workflows.close();
      }
      if (directory != null) {
        ScratchDirectories.delete(directory);
      }
    }
  }

  /** Workflows that wait for the commit only after every 100th assignment. */
  public static class Streaming extends Cluster {
    @Setup
    public void start() throws IOException, InterruptedException {
      start(Api.PLAIN, 0, BATCH);
    }
  }

  /** Workflows that assign a replicated field. */
  public static class Writing extends Cluster {
    /** An {@code ANNOTATED} class, or its counterpart on the {@code PLAIN} API. */
    @Param("ANNOTATED")
    public Api api = Api.ANNOTATED;

    /** The number of assignments per commit. */
    @Param("100")
    public int batch;

    @Setup
    public void start() throws IOException, InterruptedException {
      if (batch < 1 || batch > 10_000) {
        throw new IllegalArgumentException("batch must be 1 to 10000, but is " + batch);
      }
      start(api, 0, batch);
    }
  }

  /** Workflows that call side effects. */
  public static class Calling extends Cluster {
    /** An {@code ANNOTATED} class, or its counterpart on the {@code PLAIN} API. */
    @Param("ANNOTATED")
    public Api api = Api.ANNOTATED;

    @Setup
    public void start() throws IOException, InterruptedException {
      start(api, 0, CheckpointWorkflow.SIDE_EFFECTS);
    }
  }

  /**
   * Workflows that wait for the commit of each assignment. Each of JMH's threads times one of them.
   */
  public static class Waiting extends Cluster {
    @Setup
    public void start(BenchmarkParams benchmark) throws IOException, InterruptedException {
      start(Api.PLAIN, benchmark.getThreads(), 1);
    }
  }

  /**
   * Log entries per second. Assignments are batched into entries; larger batches make each cheaper.
   */
  @State(Scope.Thread)
  @AuxCounters
  public static class Log {
    public long entries;

    private long before;

    @Setup(Level.Iteration)
    public void begin(Streaming cluster) {
      before = cluster.workflows().logEntries();
    }

    /** JMH sums the counters of all threads, so only the first thread reports. */
    @TearDown(Level.Iteration)
    public void end(Streaming cluster, ThreadParams thread) {
      entries = thread.getThreadIndex() == 0 ? cluster.workflows().logEntries() - before : 0;
    }
  }

  /** Committed assignments to a replicated field per second, across all workflows. */
  @Benchmark
  @BenchmarkMode(Mode.Throughput)
  @OutputTimeUnit(TimeUnit.SECONDS)
  public void fieldWrite(Writing cluster) throws InterruptedException {
    cluster.workflows().awaitCheckpoints(1);
  }

  /** Committed side effects per second, each of which takes and returns a value. */
  @Benchmark
  @BenchmarkMode(Mode.Throughput)
  @OutputTimeUnit(TimeUnit.SECONDS)
  public void sideEffect(Calling cluster) throws InterruptedException {
    cluster.workflows().awaitCheckpoints(1);
  }

  /** Committed calls of {@code ReplicatedVar.set} per second, across all workflows. */
  @Benchmark
  @BenchmarkMode(Mode.Throughput)
  @OutputTimeUnit(TimeUnit.SECONDS)
  @OperationsPerInvocation(BATCH)
  public void assign(Streaming cluster, Log log) throws InterruptedException {
    cluster.workflows().awaitCheckpoints(BATCH);
  }

  /**
   * One assignment from {@code set} until it is committed, while the other workflows do the same.
   */
  @Benchmark
  @BenchmarkMode(Mode.SampleTime)
  @OutputTimeUnit(TimeUnit.MICROSECONDS)
  public void assignAndCommit(Waiting cluster, ThreadParams thread) throws InterruptedException {
    cluster.workflows().assign(thread.getThreadIndex());
  }
}
