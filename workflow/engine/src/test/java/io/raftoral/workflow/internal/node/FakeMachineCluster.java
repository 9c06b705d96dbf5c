package io.raftoral.workflow.internal.node;

import static org.awaitility.Awaitility.await;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.spi.NodeSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** An in-process cluster whose clocks and free disk space the test controls. */
final class FakeMachineCluster implements AutoCloseable {
  private final SortedMap<String, RaftoralNode> nodes = new TreeMap<>();
  private final SortedMap<String, HostPort> peers = new TreeMap<>();
  private final Path directory;
  private final Function<String, NodeEnvironment> machines;

  /**
   * Starts nodes n1, n2 and so on.
   *
   * @param machines returns the clock and disk usage for a node's name
   */
  FakeMachineCluster(
      Path directory,
      int count,
      WorkflowType<?, ?> type,
      Function<String, NodeEnvironment> machines) {
    this.directory = directory;
    this.machines = machines;
    List<Integer> ports = FreePorts.find(count);
    for (int i = 0; i < count; i++) {
      peers.put("n" + (i + 1), new HostPort("127.0.0.1", ports.get(i)));
    }
    peers.keySet().forEach(name -> start(name, type, false, ReplayCheck.REPORT));
  }

  /** Restarts a node with the replay check enforced. */
  void restart(String name, WorkflowType<?, ?> type, boolean safeMode) {
    Objects.requireNonNull(nodes.get(name)).close();
    start(name, type, safeMode, ReplayCheck.ENFORCE);
  }

  private void start(
      String name, WorkflowType<?, ?> type, boolean safeMode, ReplayCheck replayCheck) {
    HostPort address = Objects.requireNonNull(peers.get(name));
    NodeSettings settings =
        new NodeSettings(
            "c",
            name,
            address,
            address,
            peers,
            List.of(),
            directory.resolve(name),
            null,
            null,
            false,
            TestCluster.ELECTION_TIMEOUT,
            Duration.ofSeconds(5),
            RunLimits.DEFAULT,
            100,
            10,
            64 << 20,
            64 << 20,
            LogStoreType.ROCKSDB,
            null,
            List.of(),
            Map.of(),
            Owners.LEADER,
            Set.of(),
            List.of(type),
            NodeListener.NONE,
            List.of(),
            List.of(),
            null,
            null,
            safeMode,
            false,
            replayCheck,
            BootstrapPolicy.ALL,
            null,
            new TreeMap<>());
    nodes.put(name, RunningNode.start(settings, machines.apply(name)));
  }

  RaftoralClient client() {
    return nodes.firstEntry().getValue().client();
  }

  /** Waits until exactly one node is the active leader, and returns its status. */
  NodeStatus leader() {
    return await()
        .atMost(TestCluster.MAX_WAIT)
        .until(
            () -> client().clusterStatus().nodes().stream().filter(NodeStatus::active).toList(),
            active -> active.size() == 1)
        .getFirst();
  }

  @Override
  public void close() {
    nodes.values().forEach(RaftoralNode::kill);
  }
}
