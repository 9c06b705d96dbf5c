package io.raftoral.benchmarks.cluster;

import static io.raftoral.benchmarks.load.ClusterProcesses.NAMES;

import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.ClusterProcesses;
import io.raftoral.benchmarks.load.PrivateNetwork;
import io.raftoral.workflow.Owners;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs three {@link OutageNode}s, injects faults, and records their workflows' steps. */
public final class OutageCluster implements AutoCloseable {
  /** How many nodes there are, numbered from 1. */
  public static final int NODES = 3;

  private static final int WORKFLOWS = 24;
  private static final int HEAP_MIB = 256;
  private final Owners policy;
  private final @Nullable PrivateNetwork network;
  private final ClusterProcesses processes;

  /** The steps of each workflow, in arrival order. Guarded by itself. */
  private final Map<String, List<Step>> steps = new HashMap<>();

  private volatile int leader;

  /** The start of a side effect. */
  public record Step(long nanos, int node) {}

  /** Starts the nodes and their workflows. Without a network, they use loopback. */
  public OutageCluster(Path directory, Owners policy, @Nullable PrivateNetwork network)
      throws IOException {

    this.policy = policy;
    this.network = network;
    processes =
        network == null
            ? new ClusterProcesses(directory)
            : new ClusterProcesses(
                directory, NAMES, name -> network.address(NAMES.indexOf(name) + 1));
    try {
      for (int node = 1; node <= NODES; node++) {
        start(node, node == 1 ? WORKFLOWS : 0);
      }
      awaitBalanced();
    } catch (IOException | RuntimeException failed) {
      processes.close();
      throw failed;
    }
  }

  /** Restarts a killed node. */
  public void start(int node) throws IOException {
    start(node, 0);
  }

  private void start(int node, int workflows) throws IOException {
    String name = NAMES.get(node - 1);
    List<String> arguments = NodeArguments.of(processes, name, policy, workflows);
    List<String> command = ChildJvm.command(HEAP_MIB, OutageNode.class, arguments);
    ChildProcess process =
        processes.launchPiped(name, network == null ? command : network.wrap(node, command));
    // Reading a pipe would block a virtual thread's carrier.
    Thread.ofPlatform().daemon().name("output-" + name).start(() -> read(node, process));
  }

  private void read(int node, ChildProcess process) {
    try (BufferedReader lines = process.stdout()) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String[] words = line.split(" ", 3);
        if (words[0].equals(OutageNode.LEADS)) {
          leader = node;
        } else if (words[0].equals(OutageNode.STEP)) {
          synchronized (steps) {
            steps
                .computeIfAbsent(words[2], each -> new ArrayList<>())
                .add(new Step(Long.parseLong(words[1]), node));
          }
        }
      }
    } catch (IOException closed) {
      // The process has exited.
    }
  }

  /** Returns the node that most recently reported becoming the leader. */
  public int leader() {
    return leader;
  }

  /** Returns each workflow's steps since {@code nanos}, in time order. */
  public Map<String, List<Step>> since(long nanos) {
    Map<String, List<Step>> recent = new HashMap<>();
    synchronized (steps) {
      steps.forEach((workflow, all) ->
          recent.put(
              workflow,
              all.stream()
                  .filter(step -> step.nanos() - nanos >= 0)
                  .sorted((a, b) -> Long.compare(a.nanos(), b.nanos()))
                  .toList()));
    }
    return recent;
  }

  public void clearSteps() {
    synchronized (steps) {
      steps.values().forEach(List::clear);
    }
  }

  /** Waits until all workflows make progress and are distributed as the owner policy requires. */
  public void awaitBalanced() {
    try {
      Await.until("work on every node", this::isBalanced);
    } catch (IllegalStateException timeout) {
      throw new IllegalStateException(
          timeout.getMessage() + "; workflows by node: " + workflowsByNode(), timeout);
    }
  }

  private boolean isBalanced() {
    Map<Integer, Long> byNode = workflowsByNode();
    return byNode.values().stream().mapToLong(Long::longValue).sum() == WORKFLOWS
        && (policy.equals(Owners.LEADER) || byNode.size() == NODES);
  }

  /** Counts only the workflows that took a step in the last second. */
  private Map<Integer, Long> workflowsByNode() {
    return since(System.nanoTime() - TimeUnit.SECONDS.toNanos(1)).values().stream()
        .filter(steps -> !steps.isEmpty())
        .collect(Collectors.groupingBy(steps -> steps.getLast().node(), Collectors.counting()));
  }

  /** Starts or stops dropping a node's packets in the selected directions. */
  public void cut(int node, boolean outbound, boolean inbound, boolean drop) throws IOException {
    PrivateNetwork namespaces = network;
    if (namespaces == null) {
      throw new IllegalStateException("nodes on loopback cannot be partitioned");
    }
    for (int other = 1; other <= NODES; other++) {
      if (other != node && outbound) {
        namespaces.dropPackets(node, other, drop);
      }
      if (other != node && inbound) {
        namespaces.dropPackets(other, node, drop);
      }
    }
  }

  public ChildProcess process(int node) {
    return processes.process(NAMES.get(node - 1));
  }

  @Override
  public void close() {
    processes.close();
  }
}
