package io.raftoral.benchmarks.cluster;

import static io.raftoral.benchmarks.load.ClusterProcesses.NAMES;

import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.ClusterProcesses;
import io.raftoral.benchmarks.load.OtherJvm;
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

/**
 * Three {@link SteppingNode}s, what may happen to one of them, and when their workflows took a
 * step.
 */
public final class SteppingCluster implements AutoCloseable {
  /** How many nodes there are, numbered from 1. */
  public static final int NODES = 3;

  private static final int WORKFLOWS = 24;
  private static final int HEAP_MIB = 256;
  private final Owners policy;
  private final @Nullable PrivateNetwork network;
  private final ClusterProcesses processes;

  /** By workflow, in the order in which they were read. Guarded by itself. */
  private final Map<String, List<Step>> steps = new HashMap<>();

  private volatile int leader;

  /** A side effect has begun. */
  public record Step(long nanos, int node) {}

  /**
   * Starts the nodes and their workflows.
   *
   * @param network where they are; null for loopback, where none can be cut off
   */
  public SteppingCluster(Path directory, Owners policy, @Nullable PrivateNetwork network)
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
      awaitShares();
    } catch (IOException | RuntimeException failed) {
      processes.close();
      throw failed;
    }
  }

  /** Starts a node that does not run. */
  public void start(int node) throws IOException {
    start(node, 0);
  }

  private void start(int node, int workflows) throws IOException {
    String name = NAMES.get(node - 1);
    List<String> arguments = NodeArguments.of(processes, name, policy, workflows);
    List<String> command = OtherJvm.command(HEAP_MIB, SteppingNode.class, arguments);
    ChildProcess process =
        processes.launchPiped(name, network == null ? command : network.around(node, command));
    // Reading a pipe would block a virtual thread's carrier.
    Thread.ofPlatform().daemon().name("output-" + name).start(() -> read(node, process));
  }

  private void read(int node, ChildProcess process) {
    try (BufferedReader lines = process.stdout()) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String[] words = line.split(" ", 3);
        if (words[0].equals(SteppingNode.LEADS)) {
          leader = node;
        } else if (words[0].equals(SteppingNode.STEP)) {
          synchronized (steps) {
            steps
                .computeIfAbsent(words[2], each -> new ArrayList<>())
                .add(new Step(Long.parseLong(words[1]), node));
          }
        }
      }
    } catch (IOException closed) {
      // The process is gone, and its output with it.
    }
  }

  /** Who leads, as far as nodes have said. */
  public int leader() {
    return leader;
  }

  /** All workflows' steps that have begun since {@code nanos}, in their order. */
  public Map<String, List<Step>> since(long nanos) {
    Map<String, List<Step>> recent = new HashMap<>();
    synchronized (steps) {
      steps.forEach(
          (workflow, all) ->
              recent.put(
                  workflow,
                  all.stream()
                      .filter(step -> step.nanos() - nanos >= 0)
                      .sorted((a, b) -> Long.compare(a.nanos(), b.nanos()))
                      .toList()));
    }
    return recent;
  }

  /** Forgets all steps so far. */
  public void forget() {
    synchronized (steps) {
      steps.values().forEach(List::clear);
    }
  }

  /** Waits until every workflow moves, and every node has some of them, if it is to have any. */
  public void awaitShares() {
    try {
      Await.until("work on every node", this::isShared);
    } catch (IllegalStateException vain) {
      throw new IllegalStateException(
          vain.getMessage() + "; workflows by node: " + workflowsByNode(), vain);
    }
  }

  private boolean isShared() {
    Map<Integer, Long> byNode = workflowsByNode();
    return byNode.values().stream().mapToLong(Long::longValue).sum() == WORKFLOWS
        && (policy.equals(Owners.LEADER) || byNode.size() == NODES);
  }

  /** Of those that have taken a step in the last second. */
  private Map<Integer, Long> workflowsByNode() {
    return since(System.nanoTime() - TimeUnit.SECONDS.toNanos(1)).values().stream()
        .filter(steps -> !steps.isEmpty())
        .collect(Collectors.groupingBy(steps -> steps.getLast().node(), Collectors.counting()));
  }

  /** What this node sends is lost, and what is sent to it. */
  public void cut(int node, boolean sends, boolean hears, boolean lost) throws IOException {
    PrivateNetwork there = network;
    if (there == null) {
      throw new IllegalStateException("nodes on loopback cannot be partitioned");
    }
    for (int other = 1; other <= NODES; other++) {
      if (other != node && sends) {
        there.lose(node, other, lost);
      }
      if (other != node && hears) {
        there.lose(other, node, lost);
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
