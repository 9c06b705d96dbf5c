package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.Standby;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Endless workflows that make checkpoints, on three durable nodes in this JVM. An assignment is
 * asynchronous, so it counts only after the next {@code commit}.
 *
 * <p>A <i>caller</i> is a benchmark thread that measures latency. Each caller has its own workflow,
 * which assigns only during {@link #assign}. The other workflows never pause.
 */
public final class AssigningWorkflows implements AutoCloseable {
  static final String TYPE = "assigning";

  private static final int NODES = 3;
  private static final String ID = "run";

  /** The journal length at which a workflow continues as new. */
  static final int MAX_JOURNAL_LENGTH = 10_000;

  private static final Duration RETENTION = Duration.ofSeconds(2);

  /** The benchmark fails if nothing is committed for this long. */
  private static final long STUCK_SECONDS = 30;

  private final EngineCluster cluster;
  private final SampleOrders values;
  private final int batch;
  private final Map<String, Handshake> handshakes;
  private final Semaphore checkpoints = new Semaphore(0);

  /** How the workflows are written. */
  public enum Api {
    /** {@link CheckpointWorkflow}. */
    ANNOTATED,
    /** Its counterpart on the plain API. Only this variant supports callers. */
    PLAIN
  }

  /** Synchronizes a caller with its workflow. */
  private record Handshake(Semaphore requested, Semaphore committed) {}

  /**
   * Starts the nodes in an empty directory, and then the workflows.
   *
   * @param callers the number of threads that call {@link #assign}
   * @param valueBytes the JSON size of each value
   * @param batch the number of assignments per commit, or {@link CheckpointWorkflow#SIDE_EFFECTS}
   */
  public static AssigningWorkflows start(
      Path directory,
      LogStoreType log,
      Standby standby,
      Api api,
      int workflows,
      int callers,
      int valueBytes,
      int batch)
      throws InterruptedException {
    if (workflows < 1 || workflows > 10_000) {
      throw new IllegalArgumentException("concurrency must be 1 to 10000, but is " + workflows);
    }
    if (callers > workflows) {
      throw new IllegalArgumentException(
          callers
              + " threads need a workflow each, but concurrency is "
              + workflows
              + ": raise it, or lower -t");
    }
    if (valueBytes < 2 || valueBytes > 1 << 20) {
      throw new IllegalArgumentException("valueBytes must be 2 to 1048576, but is " + valueBytes);
    }
    AssigningWorkflows started =
        new AssigningWorkflows(directory, log, standby, api, callers, valueBytes, batch);
    boolean complete = false;
    try {
      new BulkStarter<>(started.cluster.client(), started.type(() -> false), count -> {})
          .start(ID, workflows, batch);
      complete = true;
      return started;
    } finally {
      if (!complete) {
        started.close();
      }
    }
  }

  private AssigningWorkflows(
      Path directory,
      LogStoreType log,
      Standby standby,
      Api api,
      int callers,
      int valueBytes,
      int batch) {
    this.batch = batch;
    values = new SampleOrders(valueBytes);
    handshakes =
        IntStream.range(0, callers)
            .mapToObj(AssigningWorkflows::id)
            .collect(
                Collectors.toMap(
                    Function.identity(), id -> new Handshake(new Semaphore(0), new Semaphore(0))));
    cluster =
        EngineCluster.start(
            NODES,
            directory,
            active -> List.of(type(api, active).withStandby(standby)),
            node -> EngineCluster.tolerateOverload(node).retention(RETENTION).logStore(log));
  }

  private static String id(int number) {
    return ID + "-" + number;
  }

  private WorkflowType<?, ?> type(Api api, BooleanSupplier active) {
    var meter = new CheckpointWorkflow.Meter(values, active, checkpoints);
    return switch (api) {
      case ANNOTATED -> WorkflowType.of(CheckpointWorkflow.class, meter);
      case PLAIN -> handshakes.isEmpty() ? CheckpointWorkflow.plain(meter) : type(active);
    };
  }

  private WorkflowType<Integer, Integer> type(BooleanSupplier active) {
    return WorkflowType.of(
        TYPE, 1, Integer.class, Integer.class, (context, input) -> run(context, input, active));
  }

  /** Only the leader's replica waits for callers. The others wait for the journal. */
  @AllowNondeterminism(
      reason = "The waits only pace the owner; every replica records the same operations",
      rules = {"io", "wait"})
  private int run(WorkflowContext context, int input, BooleanSupplier active) {
    ReplicatedVar<SampleOrder> variable =
        context.replicated("v", SampleOrder.class, new SampleOrder("", List.of()));
    Handshake handshake = handshakes.get(context.workflowId());
    long step = 0;
    while (context.journalLength() < MAX_JOURNAL_LENGTH) {
      // Read once, so that a new leader does not complete a request that it never took.
      boolean isLeader = active.getAsBoolean();
      if (isLeader && handshake != null) {
        handshake.requested().acquireUninterruptibly();
      }
      for (int i = 0; i < batch; i++) {
        variable.set(values.forStep(context.workflowId(), step++));
      }
      context.commit();
      if (isLeader) {
        (handshake == null ? checkpoints : handshake.committed()).release(batch);
      }
    }
    return context.continueAsNew(input);
  }

  /** Waits for more committed checkpoints of the workflows that have no caller. */
  public void awaitCheckpoints(int count) throws InterruptedException {
    await(checkpoints, count);
  }

  /** Discards the checkpoints committed so far. */
  public void discardCheckpoints() {
    checkpoints.drainPermits();
  }

  /** Lets the workflow of {@code caller} (from 0) assign a batch, and waits for the commit. */
  public void assign(int caller) throws InterruptedException {
    @Nullable Handshake handshake = handshakes.get(id(caller));
    if (handshake == null) {
      throw new IllegalArgumentException(
          "there are " + handshakes.size() + " callers, none of them number " + caller);
    }
    handshake.requested().release();
    await(handshake.committed(), batch);
  }

  private static void await(Semaphore commit, int count) throws InterruptedException {
    if (!commit.tryAcquire(count, STUCK_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          "nothing was committed for " + STUCK_SECONDS + " s, so there is no result");
    }
  }

  /** Returns the number of entries that the leader has appended since it started. */
  public long logEntries() {
    return cluster.measurements(cluster.awaitActive()).driver().entries();
  }

  @Override
  public void close() {
    cluster.kill();
  }
}
