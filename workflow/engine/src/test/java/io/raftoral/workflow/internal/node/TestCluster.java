package io.raftoral.workflow.internal.node;

import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import org.awaitility.Awaitility;

/** Real nodes in this process, on loopback, each with a directory of its own. */
final class TestCluster implements AutoCloseable {
  static final Duration ELECTION_TIMEOUT = Duration.ofMillis(300);
  static final Duration MAX_WAIT = Duration.ofSeconds(60);

  static {
    // Check conditions immediately, without an initial delay.
    Awaitility.setDefaultPollDelay(Duration.ZERO);
  }

  private final Path directory;

  /** The ownership mode of nodes that are started later. */
  Owners owners = Owners.LEADER;

  /** Applies additional settings to a node, given its name. */
  BiConsumer<String, NodeBuilder> others = (name, builder) -> {};

  private final List<WorkflowType<?, ?>> types;
  private final SortedMap<String, String> peers = new TreeMap<>();
  private final SortedMap<String, RaftoralNode> running = new ConcurrentSkipListMap<>();

  /** The peer lists of the nodes that are misconfigured. */
  private final Map<String, SortedMap<String, String>> wrongPeerLists = new ConcurrentHashMap<>();

  /** The term of each node that currently acts as the leader. */
  private final Map<String, Long> leaderTerms = new ConcurrentHashMap<>();

  /** Nodes {@code n1} to {@code n<size>}, none of which runs yet. */
  TestCluster(Path directory, int size, WorkflowType<?, ?>... types) {
    this.directory = directory;
    this.types = List.of(types);
    List<Integer> ports = FreePorts.find(size);
    for (int i = 0; i < size; i++) {
      peers.put("n" + (i + 1), "127.0.0.1:" + ports.get(i));
    }
  }

  /**
   * Starts all nodes, and waits until each is a voter. A node that misses the bootstrap is a
   * learner at first, and until its admission the cluster tolerates fewer failures.
   */
  TestCluster startAll() {
    peers.keySet().forEach(this::start);
    await()
        .atMost(MAX_WAIT)
        .until(() ->
            running.values().stream().noneMatch(node -> node.status().role().equals("learner")));
    return this;
  }

  /** Configures {@code node} with an unused port for {@code other}. */
  void misconfigureAddress(String node, String other) {
    misconfigureAddress(node, other, "127.0.0.1:" + FreePorts.find(1).getFirst());
  }

  /** Configures {@code node} with the address {@code wrong} for {@code other}. */
  void misconfigureAddress(String node, String other, String wrong) {
    wrongPeerLists.computeIfAbsent(node, _ -> new TreeMap<>(peers)).put(other, wrong);
  }

  RaftoralNode start(String name) {
    RaftoralNode node = builder(name).start();
    running.put(name, node);
    return node;
  }

  NodeBuilder builder(String name) {
    NodeBuilder builder =
        Raftoral.node(name)
            .listen(address(name))
            .peers(wrongPeerLists.getOrDefault(name, peers))
            .dataDir(directory(name))
            .electionTimeout(ELECTION_TIMEOUT)
            .owners(owners)
            .listener(new LeaderTracker());
    types.forEach(builder::register);
    others.accept(name, builder);
    return builder;
  }

  /** Keeps {@link #leaderTerms} up to date. */
  private final class LeaderTracker implements NodeListener {
    @Override
    public void activated(String node, long term) {
      leaderTerms.put(node, term);
    }

    @Override
    public void deactivated(String node, long term) {
      leaderTerms.remove(node, term);
    }
  }

  String address(String name) {
    return peers.getOrDefault(name, "");
  }

  Path directory(String name) {
    return directory.resolve(name);
  }

  List<String> addresses() {
    return List.copyOf(peers.values());
  }

  RaftoralNode node(String name) {
    RaftoralNode node = running.get(name);
    if (node == null) {
      throw new IllegalStateException(name + " does not run");
    }
    return node;
  }

  List<RaftoralNode> nodes() {
    return List.copyOf(running.values());
  }

  /** Waits until a node is the active leader, and returns it. */
  RaftoralNode leader() {
    return await()
        .atMost(MAX_WAIT)
        .until(
            () ->
                running.values().stream()
                    .filter(node -> leaderTerms.containsKey(node.name()))
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  /** Returns a running node other than the leader. */
  RaftoralNode follower() {
    RaftoralNode leader = leader();
    return running.values().stream()
        .filter(node -> !node.name().equals(leader.name()))
        .findFirst()
        .orElseThrow();
  }

  void kill(RaftoralNode node) {
    running.remove(node.name());
    node.kill();
    leaderTerms.remove(node.name());
  }

  void stop(RaftoralNode node) {
    running.remove(node.name());
    node.close(Duration.ZERO);
    leaderTerms.remove(node.name());
  }

  void killAll() {
    nodes().forEach(this::kill);
  }

  RaftoralClient remote() {
    return RaftoralClient.connect(ClientOptions.of(addresses()).withTimeout(MAX_WAIT));
  }

  /** Waits until all nodes have the same state, and returns it. */
  ClusterStatus converged() {
    RaftoralNode any = running.values().iterator().next();
    return await()
        .atMost(MAX_WAIT)
        .until(
            () -> any.client().clusterStatus(),
            status ->
                status.nodes().stream().allMatch(NodeStatus::reachable)
                    && status.nodes().stream().map(NodeStatus::digestIndex).distinct().count() == 1
                    && status.nodes().stream().map(NodeStatus::stateDigest).distinct().count()
                        == 1);
  }

  @Override
  public void close() {
    nodes().forEach(this::kill);
  }
}
