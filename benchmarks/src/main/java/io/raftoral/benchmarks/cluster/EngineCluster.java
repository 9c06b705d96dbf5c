package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.metrics.Measurements;
import io.raftoral.workflow.internal.metrics.MetricsSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of workflow nodes for benchmarks, all embedded in this JVM, with default options unless
 * the caller sets others. The <i>active</i> node is the leader, once it is ready to execute
 * workflows.
 */
public final class EngineCluster implements AutoCloseable {
  /** An election timeout long enough that a saturated machine causes no election. */
  public static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);

  /** The timeout of operations whose duration depends on the amount of data. */
  private static final Duration DATA_TIMEOUT = Duration.ofMinutes(10);

  private static final Duration CLIENT_TIMEOUT = Duration.ofMinutes(10);
  private static final int MAX_REQUESTS = 20_000;
  private static final int MAX_JOURNAL = 1_000_000;

  private final Path directory;
  private final Function<BooleanSupplier, List<WorkflowType<?, ?>>> types;
  private final Consumer<NodeBuilder> settings;
  private final SortedMap<String, String> addresses = new TreeMap<>();
  private final Map<String, RaftoralNode> runningNodes = new TreeMap<>();
  private final LeaderTracker tracker = new LeaderTracker();

  /**
   * Starts nodes {@code n1}, {@code n2}, … and waits until all have caught up. The directory is
   * empty, or has the data of an earlier cluster of the same size.
   *
   * <p>{@code types} creates each node's workflow types, given a check for whether that node is the
   * active leader. Ordinary workflows must not depend on that, but benchmarks use it for pacing.
   */
  public static EngineCluster start(
      int nodeCount,
      Path directory,
      Function<BooleanSupplier, List<WorkflowType<?, ?>>> types,
      Consumer<NodeBuilder> settings) {
    EngineCluster cluster = new EngineCluster(nodeCount, directory, types, settings);
    boolean complete = false;
    try {
      cluster.addresses.keySet().forEach(cluster::startNode);
      cluster.awaitActive();
      // A node that misses the bootstrap cannot vote at first, so no other node may fail yet.
      Await.until(
          "all nodes caught up",
          () -> cluster.runningNodes.values().stream().allMatch(node -> node.health().caughtUp()));
      complete = true;
      return cluster;
    } finally {
      if (!complete) {
        cluster.close();
      }
    }
  }

  private EngineCluster(
      int nodeCount,
      Path directory,
      Function<BooleanSupplier, List<WorkflowType<?, ?>>> types,
      Consumer<NodeBuilder> settings) {
    this.settings = settings;
    this.directory = directory;
    this.types = types;
    for (int i = 1; i <= nodeCount; i++) {
      addresses.put("n" + i, "127.0.0.1:" + FreePorts.next());
    }
  }

  /** Raises the limits that thousands of concurrent workflows would reach on a small machine. */
  public static NodeBuilder tolerateOverload(NodeBuilder node) {
    return node.electionTimeout(ELECTION_TIMEOUT)
        .clientTimeout(CLIENT_TIMEOUT)
        .maxConcurrentRequests(MAX_REQUESTS)
        .maxJournal(MAX_JOURNAL);
  }

  private void startNode(String name) {
    NodeBuilder builder =
        Raftoral.node(name)
            .bootstrapWait(Duration.ZERO)
            .listen(Objects.requireNonNull(addresses.get(name), name))
            .peers(addresses)
            .dataDir(directory.resolve(name))
            .listener(tracker);
    types.apply(() -> name.equals(tracker.active)).forEach(builder::register);
    settings.accept(builder);
    runningNodes.put(name, builder.start());
  }

  /** Restarts a killed node, and returns the milliseconds that it took to catch up. */
  public long restart(String node) {
    long startNanos = System.nanoTime();
    startNode(node);
    awaitCaughtUp(node);
    return (System.nanoTime() - startNanos) / 1_000_000;
  }

  /** Waits for an active leader, and returns its name. */
  public String awaitActive() {
    Await.until("an active node", () -> tracker.check() && tracker.active != null);
    return Objects.requireNonNull(tracker.active);
  }

  /** Returns the embedded client of the current leader. */
  public RaftoralClient client() {
    return node(awaitActive()).client();
  }

  /** Connects a client to all nodes over TCP, as another process would. The caller closes it. */
  public RaftoralClient connect() {
    return RaftoralClient.connect(addresses(), CLIENT_TIMEOUT);
  }

  public List<String> addresses() {
    return List.copyOf(addresses.values());
  }

  /** Creates a queue. A new cluster rejects that until all members have reported their version. */
  public void putQueue(String name, QueueLimits limits) {
    Await.until(
        "all members to support queues",
        () -> {
          try {
            client().queues().put(name, limits);
            return true;
          } catch (RefusedException early) {
            return false;
          }
        });
  }

  /** Kills a node that is not active, and returns its name. */
  public String killFollower() {
    String active = awaitActive();
    String name =
        runningNodes.keySet().stream()
            .filter(each -> !each.equals(active))
            .findFirst()
            .orElseThrow();
    node(name).kill();
    runningNodes.remove(name);
    return name;
  }

  /**
   * How many checkpoints, starts and ends the active nodes have applied since the cluster started.
   */
  public long activeCheckpoints() {
    return tracker.checkpoints.sum();
  }

  /** Waits until {@code node} has applied what the active node had applied when this was called. */
  private void awaitCaughtUp(String node) {
    long target = measurements(awaitActive()).engine().appliedIndex();
    Await.until(
        node + " to catch up",
        DATA_TIMEOUT,
        () -> tracker.check() && measurements(node).engine().appliedIndex() >= target);
  }

  /** Waits until all running nodes have reached the leader's current applied index. */
  public void awaitAllCaughtUp() {
    runningNodes.keySet().forEach(this::awaitCaughtUp);
  }

  public Measurements measurements(String node) {
    return ((MetricsSource) node(node)).measurements();
  }

  public List<Measurements> measurements() {
    return runningNodes.keySet().stream().map(this::measurements).toList();
  }

  private RaftoralNode node(String name) {
    RaftoralNode node = runningNodes.get(name);
    if (node == null) {
      throw new IllegalStateException("node " + name + " is not running");
    }
    return node;
  }

  /** Stops every node gracefully. */
  @Override
  public void close() {
    runningNodes.values().forEach(RaftoralNode::close);
    runningNodes.clear();
  }

  /** Stops every node as if it had been killed. */
  public void kill() {
    runningNodes.values().forEach(RaftoralNode::kill);
    runningNodes.clear();
  }

  /** Tracks the active leader and counts its checkpoints. */
  private static final class LeaderTracker implements NodeListener {
    private final LongAdder checkpoints = new LongAdder();
    private volatile @Nullable String active;
    private volatile @Nullable Throwable failure;

    /** Returns true, or throws if a node has failed, so that callers stop waiting. */
    boolean check() {
      Throwable failed = failure;
      if (failed != null) {
        throw new IllegalStateException(
            "a node has failed, so there is no result: " + failed.getMessage(), failed);
      }
      return true;
    }

    @Override
    public void failed(String node, Throwable cause) {
      failure = cause;
    }

    @Override
    public void activated(String node, long term) {
      active = node;
    }

    @Override
    public void deactivated(String node, long term) {
      if (node.equals(active)) {
        active = null;
      }
    }

    @Override
    public void checkpointApplied(String node, String workflowId, long position, long term) {
      if (node.equals(active)) {
        checkpoints.increment();
      }
    }
  }
}
