package io.raftoral.simulation.sockets;

import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FaultProxy;
import io.raftoral.transport.testing.Faults;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/**
 * Three nodes with a proxy on each directed link. Clients connect directly. One node uses a
 * different log implementation.
 */
final class ProxiedCluster implements AutoCloseable {
  static final List<String> NAMES = List.of("n1", "n2", "n3");
  static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);

  private final SortedMap<String, String> addresses = new TreeMap<>();

  /** The proxies by source and destination, such as {@code n1>n2}. */
  private final SortedMap<String, FaultProxy> links = new TreeMap<>();

  private final SortedMap<String, RaftoralNode> nodes = new ConcurrentSkipListMap<>();

  /** The term of each active node. */
  private final Map<String, Long> active = new ConcurrentHashMap<>();

  ProxiedCluster(Path directory, long logBytes, WorkflowType<?, ?> type) {
    SortedMap<String, Integer> ports = new TreeMap<>();
    for (String name : NAMES) {
      int port = FreePorts.next();
      ports.put(name, port);
      addresses.put(name, "127.0.0.1:" + port);
    }
    for (String from : NAMES) {
      for (String to : NAMES) {
        if (!from.equals(to)) {
          links.put(from + ">" + to, FaultProxy.inFrontOf(ports.getOrDefault(to, 0), links.size()));
        }
      }
    }
    for (String name : NAMES) {
      SortedMap<String, String> peers = new TreeMap<>(addresses);
      peers.replaceAll(
          (peer, address) -> peer.equals(name) ? address : "127.0.0.1:" + link(name, peer).port());
      nodes.put(
          name,
          Raftoral.node(name)
              .listen(peers.getOrDefault(name, ""))
              .peers(peers)
              .dataDir(directory.resolve(name))
              .electionTimeout(Duration.ofMillis(300))
              .logBytes(logBytes)
              .logStore(name.equals("n2") ? LogStoreType.ROCKSDB : LogStoreType.SEGMENTS)
              .listener(new ActivationListener())
              .register(type)
              .start());
    }
  }

  /** Tracks which nodes are active. */
  private final class ActivationListener implements NodeListener {
    @Override
    public void activated(String node, long term) {
      active.put(node, term);
    }

    @Override
    public void deactivated(String node, long term) {
      active.remove(node, term);
    }
  }

  /**
   * Returns the proxy of the connection from one node to another. Most traffic flows in that
   * direction.
   */
  FaultProxy link(String from, String to) {
    FaultProxy link = links.get(from + ">" + to);
    if (link == null) {
      throw new IllegalArgumentException("no link from " + from + " to " + to);
    }
    return link;
  }

  /** Applies a change to all links of a node. */
  void links(String name, Consumer<FaultProxy> change) {
    links.forEach((ends, link) -> {
      if (ends.startsWith(name) || ends.endsWith(name)) {
        change.accept(link);
      }
    });
  }

  /** Silently drops all traffic to and from a node. */
  void silence(String name) {
    links(name, link -> link.both(Faults.SWALLOW));
  }

  void heal() {
    links.values().forEach(FaultProxy::heal);
  }

  RaftoralNode node(String name) {
    RaftoralNode node = nodes.get(name);
    if (node == null) {
      throw new IllegalArgumentException("no node " + name);
    }
    return node;
  }

  /**
   * Waits until a node other than {@code excluded} is active in the newest term, and returns it.
   */
  String leader(String excluded) {
    return await()
        .atMost(WAIT_TIMEOUT)
        .until(
            () ->
                active.entrySet().stream()
                    .max(Map.Entry.comparingByValue())
                    .map(Map.Entry::getKey)
                    .filter(name -> !name.equals(excluded))
                    .orElse(""),
            name -> !name.isEmpty());
  }

  /** Creates a client of all nodes. Different clients contact different nodes first. */
  RaftoralClient client(Duration timeout) {
    return RaftoralClient.connect(
        ClientOptions.of(List.copyOf(addresses.values())).withTimeout(timeout));
  }

  /** Waits until all nodes have the same state. */
  void awaitEqualStates() {
    await()
        .atMost(WAIT_TIMEOUT)
        .ignoreExceptions()
        .until(
            () -> node("n1").client().clusterStatus(),
            (ClusterStatus status) ->
                status.nodes().stream().allMatch(NodeStatus::reachable)
                    && status.nodes().stream().map(NodeStatus::digestIndex).distinct().count() == 1
                    && status.nodes().stream().map(NodeStatus::stateDigest).distinct().count()
                        == 1);
  }

  @Override
  public void close() {
    nodes.values().forEach(RaftoralNode::kill);
    links.values().forEach(FaultProxy::close);
  }
}
