package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Long tasks on a Java and a Python worker start exactly once although the node that owns their
 * workflow is killed and all nodes are restarted: the next owner adopts the running tasks. Every
 * node and worker is a process. Needs {@code python3}.
 */
@Timeout(900)
class TaskAdoptionIT {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final List<String> TASKS = List.of("java", "python");
  private static final String TOKEN = "0123456789abcdef-worker";
  private static final Duration MAX_WAIT = Duration.ofMinutes(3);

  /**
   * The input of a task. The handler appends the label to the file {@code starts}, runs for {@code
   * seconds}, and then waits until the file {@code finish} exists.
   */
  record Step(String label, int seconds) {}

  private static final String PYTHON_WORKER =
      """
      import logging, os, sys, time
      from raftoral import Worker

      logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
      worker = Worker(sys.argv[2:], token=sys.argv[1], concurrency=32)

      @worker.task("python")
      def work(task):
          with open("starts", "a") as starts:
              starts.write(task.input["label"] + "\\n")
          end = time.monotonic() + task.input["seconds"]
          while time.monotonic() < end or not os.path.exists("finish"):
              task.check()
              time.sleep(0.25)
          return task.input["label"]

      worker.run()
      """;

  /** Runs one task per delivery guarantee on each worker, all at once. */
  private static final WorkflowType<Integer, String> WORKFLOW =
      WorkflowType.of(
          "long",
          1,
          Integer.class,
          String.class,
          (context, seconds) -> {
            List<Callable<String>> calls = new ArrayList<>();
            for (String task : TASKS) {
              for (Delivery delivery : Delivery.values()) {
                Step step = new Step(context.workflowId() + "/" + task + "/" + delivery, seconds);
                calls.add(() ->
                    context
                        .task(task(task), step)
                        .withDelivery(delivery)
                        .withLimit("tasks")
                        .call());
              }
            }
            return String.join(" ", context.all(calls));
          });

  private static TaskType<Step, String> task(String name) {
    return TaskType.of(name, Step.class, String.class)
        .withTimeout(Duration.ofDays(1))
        .withRetry(RetryPolicy.NONE);
  }

  /**
   * A node process. The arguments are its name, whether every node owns workflows, its console's
   * address and all nodes' addresses. The node closes when standard input ends.
   */
  static final class NodeMain {
    private NodeMain() {}

    static void main(String[] arguments) throws IOException {
      String name = arguments[0];
      Map<String, String> peers = new TreeMap<>();
      NODES.forEach(node -> peers.put(node, arguments[3 + NODES.indexOf(node)]));
      RaftoralNode node =
          Raftoral.node(name)
              .listen(arguments[3 + NODES.indexOf(name)])
              .peers(peers)
              .dataDir(Path.of(name))
              .owners(Boolean.parseBoolean(arguments[1]) ? Owners.EVERY_NODE : Owners.LEADER)
              .register(WORKFLOW)
              .start();
      try (var _ =
          new ConsoleStarter()
              .open(
                  ConsoleOptions.on(arguments[2]),
                  node.client(),
                  new ConsoleProvider.Home("raftoral", null),
                  Path.of("tokens"),
                  node.client())) {
        var _ = System.in.readAllBytes();
      }
      node.close(Duration.ofMillis(100));
    }
  }

  /** A Java worker process. The arguments are the nodes' addresses. */
  static final class WorkerMain {
    private WorkerMain() {}

    static void main(String[] addresses) {
      RaftoralClient.connect(List.of(addresses), MAX_WAIT)
          .worker()
          .concurrency(32)
          .handle(
              task("java"),
              (step, _) -> {
                Files.writeString(
                    Path.of("starts"), step.label() + "\n", StandardOpenOption.APPEND);
                Thread.sleep(Duration.ofSeconds(step.seconds()));
                while (!Files.exists(Path.of("finish"))) {
                  Thread.sleep(250);
                }
                return step.label();
              })
          .start();
    }
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<String> addresses = freeAddresses();
  private final List<String> consoles = freeAddresses();
  private final RaftoralClient client = RaftoralClient.connect(addresses, MAX_WAIT);
  private final Map<String, Process> processes = new TreeMap<>();
  private final List<WorkflowHandle<String>> runs = new ArrayList<>();

  private static List<String> freeAddresses() {
    return NODES.stream().map(_ -> "127.0.0.1:" + FreePorts.next()).toList();
  }

  @AfterEach
  void stop() {
    client.close();
    processes.values().forEach(process -> process.destroyForcibly().onExit().join());
  }

  @ParameterizedTest(name = "every node owns workflows: {0}")
  @ValueSource(booleans = {false, true})
  void tasksStartOnceThroughAKilledOwnerAndARollingRestart(boolean everyNode) throws Exception {
    Files.writeString(directory.resolve("tokens"), "worker token py " + TOKEN);
    Files.createFile(directory.resolve("starts"));
    for (String node : NODES) {
      launchNode(node, everyNode);
    }
    launchJvm("java", WorkerMain.class, addresses);
    List<String> python = new ArrayList<>(List.of("python3", "-B", "-c", PYTHON_WORKER, TOKEN));
    consoles.forEach(console -> python.add("http://" + console));
    launch("python", python);
    awaitCluster(everyNode);
    client.queues().put("tasks", QueueLimits.atMost(100));

    startRun("first", 60);
    startRun("second", 60);
    Awaitility.await().during(Duration.ofSeconds(2)).atMost(MAX_WAIT).until(this::haveAllStarted);
    String owner = Objects.requireNonNull(client.describe("second").owner());
    process(owner).destroyForcibly().waitFor();
    launchNode(owner, everyNode);
    awaitCluster(everyNode);

    for (String node : NODES) {
      // The node may begin to close before it has recorded which workers run these new tasks.
      startRun("before-" + node, 0);
      process(node).getOutputStream().close();
      assertThat(process(node).waitFor()).isZero();
      launchNode(node, everyNode);
      awaitCluster(everyNode);
    }
    Files.createFile(directory.resolve("finish"));

    List<String> results =
        runs.stream().flatMap(run -> Stream.of(run.result(MAX_WAIT).split(" "))).toList();
    assertThat(Files.readAllLines(directory.resolve("starts")))
        .doesNotHaveDuplicates()
        .containsExactlyInAnyOrderElementsOf(results);
    await("the release of all permits", () -> client.queues().describe("tasks").running() == 0);
  }

  private void startRun(String id, int seconds) {
    runs.add(client.start(WORKFLOW, id, seconds));
    await("the tasks of " + id, this::haveAllStarted);
  }

  private boolean haveAllStarted() throws IOException {
    return Files.readAllLines(directory.resolve("starts")).size()
        >= runs.size() * TASKS.size() * Delivery.values().length;
  }

  private void awaitCluster(boolean everyNode) {
    await(
        "three nodes that have caught up",
        () -> {
          List<NodeStatus> nodes = client.clusterStatus(false).nodes();
          return nodes.stream()
                  .filter(node ->
                      node.reachable()
                          && node.format() >= 5
                          && node.appliedIndex() == nodes.getFirst().appliedIndex()
                          && (!everyNode || node.share() > 0.3))
                  .count()
              == NODES.size();
        });
  }

  private void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what + ", in " + directory)
        .pollInterval(Duration.ofMillis(250))
        .atMost(MAX_WAIT)
        .until(condition);
  }

  private Process process(String name) {
    return Objects.requireNonNull(processes.get(name), name);
  }

  private void launchNode(String name, boolean everyNode) throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of(name, "" + everyNode, consoles.get(NODES.indexOf(name))));
    arguments.addAll(addresses);
    launchJvm(name, NodeMain.class, arguments);
  }

  private void launchJvm(String name, Class<?> main, List<String> arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-Dorg.slf4j.simpleLogger.showDateTime=true",
                "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
                "-Dorg.slf4j.simpleLogger.log.io.raftoral=info",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(arguments);
    launch(name, command);
  }

  private void launch(String name, List<String> command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(directory.resolve(name + ".log").toFile()));
    builder
        .environment()
        .put(
            "PYTHONPATH",
            Path.of(System.getProperty("raftoral.root"), "python/src").toAbsolutePath().toString());
    processes.put(name, builder.start());
  }
}
