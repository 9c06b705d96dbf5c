package io.raftoral.cli.demo;

import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.examples.orders.FakeShop;
import io.raftoral.examples.samples.SampleWorkflows;
import io.raftoral.examples.service.Ledger;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.node.DataInspection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Three nodes in this process, each with its own data directory and loopback port. Not thread-safe.
 */
final class DemoCluster implements AutoCloseable {
  static final List<String> NAMES = List.of("n1", "n2", "n3");

  static final String CLUSTER = "demo";
  private static final String LOOPBACK = "127.0.0.1";

  /** Each node should own a third of the workflows, but the split is not exact. */
  private static final double MIN_SHARE = 0.25;

  private static final Duration SERVICE_LATENCY = Duration.ofMillis(3);

  private final Path directory;
  private final Ledger ledger;
  private final DemoObserver observer;
  private final Map<String, String> addresses;
  private final Map<String, RaftoralNode> nodes = new TreeMap<>();
  private final Map<String, DemoObserver.Listener> listeners = new TreeMap<>();

  /**
   * Creates the cluster without starting its nodes.
   *
   * @param basePort the port of the first node, the others follow; 0 for any free ones
   */
  DemoCluster(Path directory, int basePort, Ledger ledger, DemoObserver observer) {
    this.directory = directory;
    this.ledger = ledger;
    this.observer = observer;
    this.addresses =
        addresses(
            basePort == 0
                ? Stream.generate(FreePorts::next).limit(NAMES.size()).toList()
                : consecutivePorts(basePort));
  }

  /**
   * Starts a node, or starts it again from its directory.
   *
   * @throws ConfigurationException if its port is in use, or its directory is locked or belongs to
   *     another cluster
   */
  RaftoralNode start(String name) {
    DemoObserver.Listener listener = observer.listener();
    NodeBuilder builder =
        Raftoral.node(name)
            .bootstrapWait(Duration.ZERO)
            .cluster(CLUSTER)
            .listen(address(name))
            .peers(addresses)
            .dataDir(directory.resolve(name))
            .owners(Owners.EVERY_NODE)
            .listener(listener);
    SampleWorkflows.all(ledger, SERVICE_LATENCY).forEach(builder::register);
    builder.register(WorkflowType.of(DemoOrder.class, new FakeShop(ledger, SERVICE_LATENCY)));
    RaftoralNode node = builder.start();
    nodes.put(name, node);
    listeners.put(name, listener);
    return node;
  }

  /**
   * Kills a node without a graceful shutdown.
   *
   * @param token the greatest fencing token that was seen
   * @param announce called just before the kill, so that it is reported before the election that
   *     follows
   */
  DemoObserver.Kill kill(String name, long token, Consumer<DemoObserver.Kill> announce) {
    RaftoralNode node = running(name);
    DemoObserver.Kill kill = observer.killed(name, token);
    announce.accept(kill);
    node.kill();
    listener(name).detach();
    nodes.remove(name);
    return kill;
  }

  /** Reads the data directory of a stopped node. */
  DataInspection.GroupData inspect(String name) {
    return DataInspection.of(directory.resolve(name), false, (what, done) -> {})
        .groups()
        .getFirst();
  }

  RaftoralNode running(String name) {
    RaftoralNode node = nodes.get(name);
    if (node == null) {
      throw new IllegalStateException(name + " is not running");
    }
    return node;
  }

  /** Returns whether each node owns its share of the workflows. */
  boolean isBalanced() {
    return nodes.size() == NAMES.size()
        && nodes.values().stream().allMatch(node -> node.status().share() > MIN_SHARE);
  }

  /** Returns the leader's name; empty during an election. */
  Optional<String> leader() {
    return observer.leader();
  }

  /** Returns the first running node, by name. */
  RaftoralNode anyRunning() {
    return nodes.values().iterator().next();
  }

  String address(String name) {
    String address = addresses.get(name);
    if (address == null) {
      throw new IllegalArgumentException("unknown node " + name);
    }
    return address;
  }

  List<String> addresses() {
    return List.copyOf(addresses.values());
  }

  /** Stops the nodes, and ignores the events that their shutdown causes. */
  @Override
  public void close() {
    listeners.values().forEach(DemoObserver.Listener::detach);
    nodes.values().forEach(RaftoralNode::close);
    nodes.clear();
  }

  private DemoObserver.Listener listener(String name) {
    DemoObserver.Listener listener = listeners.get(name);
    if (listener == null) {
      throw new IllegalStateException(name + " was never started");
    }
    return listener;
  }

  private static Map<String, String> addresses(List<Integer> ports) {
    Map<String, String> addresses = new TreeMap<>();
    for (int i = 0; i < NAMES.size(); i++) {
      addresses.put(NAMES.get(i), LOOPBACK + ":" + ports.get(i));
    }
    return addresses;
  }

  private static List<Integer> consecutivePorts(int first) {
    return List.of(first, first + 1, first + 2);
  }
}
