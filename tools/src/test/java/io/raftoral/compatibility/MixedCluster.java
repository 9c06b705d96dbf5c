package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.ClusterProcesses;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import shop.Shop;

/**
 * Three processes that each run either the previous release or the current code. The application is
 * {@link Shop}, unless the test names another.
 */
final class MixedCluster extends ClusterProcesses {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  static {
    // Check conditions immediately.
    Awaitility.setDefaultPollDelay(Duration.ZERO);
  }

  private final String oldClassPath = Jvm.classPath(Release.previous());
  private final Path oldProgram;
  private final Class<?> main;
  private final List<String> extraArguments;
  private final Owners owners;
  private final RaftoralClient client;

  /** Starts all nodes on the previous release, whose compiled program is {@code oldProgram}. */
  MixedCluster(Path oldProgram, Path directory, Owners owners)
      throws IOException, InterruptedException {
    this(oldProgram, Shop.class, List.of(), directory, owners);
  }

  /**
   * Starts all nodes on the previous release, with a test class that runs on both releases. It gets
   * the arguments of {@link Shop#main}, and then {@code extraArguments}.
   */
  MixedCluster(Class<?> main, List<String> extraArguments, Path directory, Owners owners)
      throws IOException, InterruptedException {
    this(Jvm.testClasses(), main, extraArguments, directory, owners);
  }

  private MixedCluster(
      Path oldProgram, Class<?> main, List<String> extraArguments, Path directory, Owners owners)
      throws IOException, InterruptedException {
    super(directory);
    this.oldProgram = oldProgram;
    this.main = main;
    this.extraArguments = extraArguments;
    this.owners = owners;
    client = RaftoralClient.connect(addresses(), TIMEOUT);
    for (String name : NAMES) {
      startOld(name);
    }
    awaitReady(NAMES);
    // A node that misses the bootstrap cannot vote at first, so no other node may stop yet.
    awaitEachNode("all nodes vote", node -> !node.role().equals("learner"));
  }

  RaftoralClient client() {
    return client;
  }

  /** Returns the result of a query without an argument on each node. */
  List<Integer> queryEachNode(String workflowId, String query) {
    List<Integer> results = new ArrayList<>();
    for (String address : addresses()) {
      try (RaftoralClient single = RaftoralClient.connect(List.of(address), TIMEOUT)) {
        results.add(single.handle(workflowId).query(query, Integer.class));
      }
    }
    return results;
  }

  /** Starts a node on the previous release, without waiting until it is ready. */
  ChildProcess startOld(String name) throws IOException {
    return start(name, oldClassPath, oldProgram, owners);
  }

  void startCurrent(String name) throws IOException, InterruptedException {
    startCurrent(name, owners);
  }

  void startCurrent(String name, Owners changed) throws IOException, InterruptedException {
    start(name, ChildJvm.CLASS_PATH, Jvm.testClasses(), changed).awaitReady();
  }

  Path data(String name) {
    return directory().resolve(name);
  }

  /** Waits for a single active leader, and returns its name. */
  String leader() {
    return Awaitility.await("a leader")
        .atMost(TIMEOUT)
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

  /** Waits until every node is reachable and its status matches. */
  void awaitEachNode(String what, Predicate<NodeStatus> condition) {
    Awaitility.await(what)
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(RaftoralException.class)
        .until(
            () -> client.clusterStatus().nodes(),
            nodes -> nodes.stream().allMatch(node -> node.reachable() && condition.test(node)));
  }

  /** Waits for equal applied indexes, and asserts equal digests. The cluster must be idle. */
  void awaitEqualStates() {
    ClusterStatus status =
        Awaitility.await("all nodes at one index")
            .atMost(TIMEOUT)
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

  /**
   * Runs the release's client against every feature of these nodes, and returns each run's outcome.
   */
  Map<String, String> runOldClient(String prefix, List<String> names)
      throws IOException, InterruptedException {
    String[] arguments =
        Stream.concat(Stream.of(prefix), names.stream().map(this::address)).toArray(String[]::new);
    String output =
        Jvm.run(directory(), Jvm.command(oldClassPath, oldProgram, "shop.Customer", arguments));
    String mark = "end of ";
    return output
        .lines()
        .filter(line -> line.startsWith(mark))
        .map(line -> line.substring(mark.length()).split(": ", 2))
        .collect(Collectors.toMap(end -> end[0], end -> end[1]));
  }

  void assertNothingIsBlocked() {
    for (RunSummary run :
        client.stream(RunFilter.ALL).filter(run -> run.status() == RunStatus.RUNNING).toList()) {
      assertThat(client.replicas(run.workflowId()))
          .as("replicas of %s", run.workflowId())
          .allMatch(
              replica -> replica.problem() == null && replica.state() != RunReplica.State.BLOCKED);
    }
  }

  private ChildProcess start(String name, String classPath, Path program, Owners policy)
      throws IOException {
    String[] arguments =
        Stream.concat(
                Stream.of(name, address(name), peers(), data(name).toString(), policy.toString()),
                extraArguments.stream())
            .toArray(String[]::new);
    return launch(name, Jvm.command(classPath, program, main.getName(), arguments));
  }

  @Override
  public void close() {
    client.close();
    super.close();
  }
}
