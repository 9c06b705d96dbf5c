package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.Assignments;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.benchmarks.load.Workload;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.storage.LogLayout;
import io.raftoral.transport.PeerAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Benchmarks Raft replication without the workflow engine: a replicated map on several nodes in
 * this JVM, and a client that proposes {@link Assignments}. The keys are partitioned among the Raft
 * groups.
 */
public final class MapCluster implements Workload.Paced {
  /** The timeout of a single assignment. */
  private static final long STUCK_SECONDS = 30;

  private final List<MapNode> nodes = new ArrayList<>();
  private final Options options;

  /**
   * The cluster's configuration.
   *
   * @param durable whether logs are synced
   * @param stored whether the map is in the state store instead of on the heap
   * @param valueBytes the size of each value, at least 8
   * @param tick the Raft tick interval; the election timeout is 50 ticks
   */
  public record Options(
      int nodes,
      int groups,
      boolean durable,
      boolean stored,
      int valueBytes,
      LogLayout log,
      Duration tick) {
    private static final Duration TICK = Duration.ofMillis(10);

    /** Uses the default tick interval. */
    public Options(
        int nodes, int groups, boolean durable, boolean stored, int valueBytes, LogLayout log) {
      this(nodes, groups, durable, stored, valueBytes, log, TICK);
    }

    /** Uses segment files and the default tick interval. */
    public Options(int nodes, int groups, boolean durable, boolean stored, int valueBytes) {
      this(nodes, groups, durable, stored, valueBytes, LogLayout.SEGMENTS);
    }
  }

  /**
   * Cumulative counters, summed over all nodes.
   *
   * @param commands the commands that leaders appended
   * @param entries the log entries into which these commands were batched
   */
  public record Counters(
      long commands, long entries, long syncs, long logBytes, long frames, long sentBytes) {
    public Counters since(Counters earlier) {
      return new Counters(
          commands - earlier.commands,
          entries - earlier.entries,
          syncs - earlier.syncs,
          logBytes - earlier.logBytes,
          frames - earlier.frames,
          sentBytes - earlier.sentBytes);
    }
  }

  /** Starts all nodes in an empty directory, and waits until every group has a leader. */
  public static MapCluster start(Options options, Path directory) {
    SortedMap<Long, PeerAddress> peers = new TreeMap<>();
    for (long id = 1; id <= options.nodes(); id++) {
      peers.put(id, new PeerAddress("n" + id, "127.0.0.1", FreePorts.next()));
    }
    MapCluster cluster = new MapCluster(options);
    boolean complete = false;
    try {
      for (long id : peers.keySet()) {
        cluster.nodes.add(new MapNode(id, peers, options, directory.resolve("n" + id)));
      }
      cluster.nodes.forEach(MapNode::start);
      for (int group = 1; group <= options.groups(); group++) {
        int number = group;
        Await.until("a leader of group " + group, () -> cluster.leader(number) != null);
      }
      complete = true;
      return cluster;
    } finally {
      if (!complete) {
        cluster.close();
      }
    }
  }

  private MapCluster(Options options) {
    this.options = options;
  }

  private @Nullable MapNode leader(int group) {
    return nodes.stream().filter(node -> node.machine(group).isLeader()).findFirst().orElse(null);
  }

  /** Transfers the leadership of all groups to the first node, and waits for it. */
  public void leadOnOneNode() {
    for (int group = 1; group <= options.groups(); group++) {
      int number = group;
      Await.until(
          "node 1 as leader of group " + group,
          () -> {
            MapNode leader = leader(number);
            if (leader != null && leader != nodes.getFirst()) {
              leader.group(number).transferLeadership(1);
            }
            return nodes.stream()
                .allMatch(node -> node.machine(number).isLeader() == (node == nodes.getFirst()));
          });
    }
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    return measure(loop(outstanding), warmSeconds, seconds);
  }

  @Override
  public ClosedLoop.Outcome runPaced(int outstanding, double perSecond, double seconds)
      throws InterruptedException {
    return measure(loop(outstanding).pace(perSecond), 0, seconds);
  }

  /** Makes sequential assignments, with a pause before each. */
  public void assign(int count, int valueBytes, Duration pause) throws InterruptedException {
    Semaphore completed = new Semaphore(0);
    setListener((numbers, completedCount) -> completed.release(completedCount));
    Group leaderGroup = groupsOnLeaders()[0];
    ProposalListener refusals =
        new Refusals(() -> {
          throw new IllegalStateException("a single assignment was rejected");
        });
    try {
      for (int i = 0; i < count; i++) {
        Thread.sleep(pause);
        leaderGroup.propose(Assignments.command(i, valueBytes), refusals);
        if (!completed.tryAcquire(STUCK_SECONDS, TimeUnit.SECONDS)) {
          throw new IllegalStateException(
              "an assignment did not complete within " + STUCK_SECONDS + " s");
        }
      }
    } finally {
      setListener(null);
    }
  }

  private Group[] groupsOnLeaders() {
    Group[] groupsOnLeaders = new Group[options.groups()];
    for (int group = 1; group <= options.groups(); group++) {
      MapNode leader = leader(group);
      if (leader == null) {
        throw new IllegalStateException("group " + group + " has lost its leader");
      }
      groupsOnLeaders[group - 1] = leader.group(group);
    }
    return groupsOnLeaders;
  }

  private ClosedLoop loop(int outstanding) {
    Group[] groupsOnLeaders = groupsOnLeaders();
    return new ClosedLoop(
        outstanding,
        (number, self) -> {
          byte[] command = Assignments.command(number, options.valueBytes());
          groupsOnLeaders[Assignments.key(command) % options.groups()].propose(
              command, new Refusals(self::refused));
        });
  }

  private ClosedLoop.Outcome measure(ClosedLoop loop, double warmSeconds, double seconds)
      throws InterruptedException {
    setListener(loop::completed);
    try {
      return loop.run(warmSeconds, seconds);
    } finally {
      setListener(null);
    }
  }

  private void setListener(MapMachine.@Nullable CompletionListener listener) {
    for (MapNode node : nodes) {
      for (int group = 1; group <= options.groups(); group++) {
        node.machine(group).setListener(listener);
      }
    }
  }

  /** Returns the totals of all nodes. */
  public Counters counters() {
    return new Counters(
        sum(node -> node.driverStats().commands()),
        sum(node -> node.driverStats().entries()),
        sum(node -> node.logStats().syncs()),
        sum(node -> node.logStats().bytes()),
        sum(node -> node.transportStats().framesSent()),
        sum(node -> node.transportStats().bytesSent()));
  }

  private long sum(ToLongFunction<MapNode> counter) {
    return nodes.stream().mapToLong(counter).sum();
  }

  @Override
  public void close() {
    nodes.forEach(MapNode::close);
  }

  /** Reports rejections. The state machine reports successful proposals when it applies them. */
  private record Refusals(Runnable overloaded) implements ProposalListener {
    @Override
    public void appended(long term, long index) {}

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      if (reason != ProposalResult.Reason.OVERLOADED) {
        throw new IllegalStateException(
            "the leader rejected a proposal with "
                + reason
                + "; the benchmark needs a stable leader");
      }
      overloaded.run();
    }
  }
}
