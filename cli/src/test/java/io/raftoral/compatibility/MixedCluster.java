package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.cli.process.NodeProcess;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Three processes that run the program of a release, each with that release's jars or with today's
 * classes.
 */
final class MixedCluster implements AutoCloseable {
  static final List<String> NAMES = List.of("n1", "n2", "n3");

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  static {
    // What is true already need not be waited for.
    Awaitility.setDefaultPollDelay(Duration.ZERO);
  }

  private final Release release;
  private final Path directory;
  private final Map<String, String> addresses = new TreeMap<>();
  private final Map<String, NodeProcess> processes = new TreeMap<>();
  private final RaftoralClient client;

  /** Starts all nodes with the release's jars. */
  MixedCluster(Release release, Path directory) throws IOException, InterruptedException {
    this(release, directory, Owners.LEADER);
  }

  MixedCluster(Release release, Path directory, Owners owners)
      throws IOException, InterruptedException {
    this.release = release;
    this.directory = directory;
    List<Integer> ports = Stream.generate(FreePorts::next).limit(NAMES.size()).toList();
    NAMES.forEach(name -> addresses.put(name, "127.0.0.1:" + ports.get(addresses.size())));
    client = RaftoralClient.connect(List.copyOf(addresses.values()), PATIENCE);
    String old = Jvm.classPath(release) + File.pathSeparator + Jvm.testClasses();
    for (String name : NAMES) {
      start(name, old, owners == Owners.LEADER ? Program.MAIN : ShopWithOwners.class.getName());
    }
    for (String name : NAMES) {
      process(name).awaitReady();
    }
    // A founder that is late has no vote at first, and until then the others need each other.
    awaitEachNode("all nodes vote", node -> !node.role().equals("learner"));
  }

  RaftoralClient client() {
    return client;
  }

  /** Returns the result of a query without an argument on each node. */
  List<Integer> queryEachNode(String workflowId, String query) {
    List<Integer> results = new ArrayList<>();
    for (String address : addresses.values()) {
      try (RaftoralClient single = RaftoralClient.connect(List.of(address), PATIENCE)) {
        results.add(single.handle(workflowId).query(query, Integer.class));
      }
    }
    return results;
  }

  /** A node with the release's jars, which need not get ready. */
  NodeProcess startOld(String name) throws IOException {
    return start(name, Jvm.classPath(release), Program.MAIN);
  }

  void startToday(String name) throws IOException, InterruptedException {
    start(name, Jvm.classPath(), Program.MAIN).awaitReady();
  }

  /** A node with today's classes that asks for every node to act. */
  void startWithOwners(String name) throws IOException, InterruptedException {
    start(name, Jvm.classPath(), ShopWithOwners.class.getName()).awaitReady();
  }

  NodeProcess process(String name) {
    return Objects.requireNonNull(processes.get(name), name);
  }

  /** The disk of a node that does not run is replaced by an empty one. */
  void loseData(String name) throws IOException {
    try (Stream<Path> files = Files.walk(data(name))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  /** Waits until a node has said {@code text}. */
  void awaitOutput(String name, String text) {
    Awaitility.await(text).atMost(PATIENCE).until(() -> process(name).output().contains(text));
  }

  /** A node as it sees itself. */
  NodeStatus status(String name) {
    return client.clusterStatus().nodes().stream()
        .filter(node -> node.node().equals(name))
        .findFirst()
        .orElseThrow();
  }

  Path data(String name) {
    return directory.resolve(name);
  }

  /** The node that leads, and is active. */
  String leader() {
    return Awaitility.await("a leader")
        .atMost(PATIENCE)
        .ignoreExceptionsInstanceOf(RaftoralException.class)
        .until(
            () ->
                client.clusterStatus().nodes().stream()
                    .filter(NodeStatus::active)
                    .map(NodeStatus::node)
                    .toList(),
            active -> active.size() == 1)
        .getFirst();
  }

  /** Waits until each node says so of itself. */
  void awaitEachNode(String what, Predicate<NodeStatus> condition) {
    Awaitility.await(what)
        .atMost(PATIENCE)
        .ignoreExceptionsInstanceOf(RaftoralException.class)
        .until(
            () -> client.clusterStatus().nodes(),
            nodes -> nodes.stream().allMatch(node -> node.reachable() && condition.test(node)));
  }

  /**
   * Waits until all nodes have applied the same, and come to the same state. Nothing may be asked
   * of them meanwhile.
   */
  void awaitEqualStates() {
    ClusterStatus status =
        Awaitility.await("all nodes at one index")
            .atMost(PATIENCE)
            .ignoreExceptionsInstanceOf(RaftoralException.class)
            .until(
                client::clusterStatus,
                now ->
                    now.nodes().stream().allMatch(NodeStatus::reachable)
                        && now.nodes().stream().map(NodeStatus::digestIndex).distinct().count()
                            == 1);
    assertThat(status.nodes().stream().map(NodeStatus::stateDigest).distinct())
        .as("digests in %s", status)
        .hasSize(1);
  }

  /** Has a client of the release use all that there is; returns what became of its runs. */
  Map<String, String> serveOldClient(String prefix) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of(prefix));
    arguments.addAll(addresses.values());
    String said =
        Jvm.run(
            directory,
            Jvm.command(
                Jvm.classPath(release),
                Program.jar(release),
                "shop.Customer",
                arguments.toArray(String[]::new)));
    String mark = "end of ";
    return said.lines()
        .filter(line -> line.startsWith(mark))
        .map(line -> line.substring(mark.length()).split(": ", 2))
        .collect(Collectors.toMap(end -> end[0], end -> end[1]));
  }

  /** No replica of a run that is open has anything that keeps it from going on. */
  void assertNothingIsBlocked() {
    for (RunSummary run :
        client.stream(RunFilter.ALL).filter(run -> run.status() == RunStatus.RUNNING).toList()) {
      assertThat(client.replicas(run.workflowId()))
          .as("replicas of %s", run.workflowId())
          .allMatch(
              replica -> replica.problem() == null && replica.state() != RunReplica.State.BLOCKED);
    }
  }

  private NodeProcess start(String name, String classPath, String main) throws IOException {
    String peers =
        addresses.entrySet().stream()
            .map(node -> node.getKey() + "=" + node.getValue())
            .collect(Collectors.joining(","));
    NodeProcess process =
        NodeProcess.start(
            name,
            directory,
            Jvm.command(
                classPath,
                Program.jar(release),
                main,
                name,
                Objects.requireNonNull(addresses.get(name)),
                peers,
                data(name).toString()));
    processes.put(name, process);
    return process;
  }

  @Override
  public void close() {
    client.close();
    processes.values().forEach(NodeProcess::close);
  }
}
