package io.raftoral.benchmarks.cluster;

import static io.raftoral.benchmarks.cluster.EngineCluster.ELECTION_TIMEOUT;

import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.ReplicatedVar;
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
 * Workflows that stay open and assign a replicated variable over and over, on three synced nodes in
 * this JVM. {@code set} returns before its value is replicated, so assignments count when {@code
 * commit} has returned after them.
 *
 * <p>Each caller has a workflow that assigns only while {@link #assign} waits for it. The other
 * workflows never pause.
 */
public final class AssigningWorkflows implements AutoCloseable {
  private static final int NODES = 3;
  private static final String ID = "run";

  /**
   * A workflow without end begins a new journal now and then, and a service removes the old ones.
   */
  private static final int JOURNAL = 10_000;

  private static final Duration RETENTION = Duration.ofSeconds(2);

  /** Without any commit for so long, something is broken. */
  private static final long STUCK_SECONDS = 30;

  private final EngineCluster cluster;
  private final SampleOrders values;
  private final int batch;
  private final Map<String, Turn> turns;
  private final Semaphore batches = new Semaphore(0);

  /** How a caller and its workflow wait for each other. */
  private record Turn(Semaphore asked, Semaphore answered) {}

  /**
   * Starts the nodes and the workflows.
   *
   * @param directory an empty one
   * @param log how the nodes keep their logs
   * @param workflows that are open, 1 to 10 000
   * @param callers of {@link #assign}, no more than workflows
   * @param valueBytes of each value as JSON, 2 bytes to 1 MiB
   * @param batch assignments after which a workflow waits until they are committed
   */
  public static AssigningWorkflows start(
      Path directory, LogStoreType log, int workflows, int callers, int valueBytes, int batch)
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
    AssigningWorkflows started = new AssigningWorkflows(directory, log, callers, valueBytes, batch);
    boolean complete = false;
    try {
      new Crowd<>(started.cluster.client(), started.type(() -> false), count -> {})
          .start(ID, workflows, 0);
      complete = true;
      return started;
    } finally {
      if (!complete) {
        started.close();
      }
    }
  }

  private AssigningWorkflows(
      Path directory, LogStoreType log, int callers, int valueBytes, int batch) {
    this.batch = batch;
    values = new SampleOrders(valueBytes);
    turns =
        IntStream.range(0, callers)
            .mapToObj(AssigningWorkflows::id)
            .collect(
                Collectors.toMap(
                    Function.identity(), id -> new Turn(new Semaphore(0), new Semaphore(0))));
    cluster =
        EngineCluster.start(
            NODES,
            ELECTION_TIMEOUT,
            directory,
            active -> List.of(type(active)),
            node -> node.retention(RETENTION).logStore(log));
  }

  private static String id(int number) {
    return ID + "-" + number;
  }

  private WorkflowType<Integer, Integer> type(BooleanSupplier active) {
    return WorkflowType.of(
        "assigning",
        1,
        Integer.class,
        Integer.class,
        (context, input) -> run(context, input, active));
  }

  /**
   * The same operations on every replica. Only the active one waits for callers; the others wait
   * for the journal.
   */
  @AllowNondeterminism(
      reason = "The waits only pace the owner; every replica records the same operations",
      rules = {"io", "wait"})
  private int run(WorkflowContext context, int input, BooleanSupplier active) {
    ReplicatedVar<SampleOrder> variable =
        context.replicated("v", SampleOrder.class, new SampleOrder("", List.of()));
    Turn turn = turns.get(context.workflowId());
    long step = 0;
    while (context.journalLength() < JOURNAL) {
      // Asked once: a node that becomes active in between must not answer what it was not asked.
      boolean counts = active.getAsBoolean();
      if (counts && turn != null) {
        turn.asked().acquireUninterruptibly();
      }
      for (int i = 0; i < batch; i++) {
        variable.set(values.forStep(context.workflowId(), step++));
      }
      context.commit();
      if (counts) {
        (turn == null ? batches : turn.answered()).release();
      }
    }
    return context.continueAsNew(input);
  }

  /**
   * Returns when one more batch of the workflows without caller has been committed since {@link
   * #forget}.
   */
  public void awaitBatch() throws InterruptedException {
    await(batches);
  }

  /** Batches that were committed up to now do not count. */
  public void forget() {
    batches.drainPermits();
  }

  /**
   * Has the workflow of {@code caller}, counted from 0, assign a batch; returns when that is
   * committed.
   */
  public void assign(int caller) throws InterruptedException {
    @Nullable Turn turn = turns.get(id(caller));
    if (turn == null) {
      throw new IllegalArgumentException(
          "there are " + turns.size() + " callers, none of them number " + caller);
    }
    turn.asked().release();
    await(turn.answered());
  }

  private static void await(Semaphore commit) throws InterruptedException {
    if (!commit.tryAcquire(STUCK_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          "nothing was committed for " + STUCK_SECONDS + " s, so there is no result");
    }
  }

  /** Entries that the active node has put into its log since it started. */
  public long logEntries() {
    return cluster.measurements(cluster.awaitActive()).driver().entries();
  }

  @Override
  public void close() {
    cluster.kill();
  }
}
