package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three processes with a capped heap and default settings accept a backlog ten times the heap,
 * recover it after all are killed, and finish it when the external service that the runs call is
 * available again. A backlog of tasks waits for a worker in the same way. The test needs forty
 * times the heap on disk. The system properties {@code raftoral.backlog.heap-mib} and {@code
 * raftoral.backlog.heaps} change the heap and the size of the backlog.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class BacklogIT {
  private static final int HEAP_MIB = Integer.getInteger("raftoral.backlog.heap-mib", 128);
  private static final long BACKLOG_TO_HEAP_RATIO = Long.getLong("raftoral.backlog.heaps", 10);
  private static final int INPUT_CHARS = 100_000;
  private static final int RUNS =
      Math.toIntExact(BACKLOG_TO_HEAP_RATIO * (HEAP_MIB << 20) / INPUT_CHARS);
  private static final int CLIENT_THREADS = 16;
  private static final String STARTED = "process started";
  private static final Duration MAX_WAIT = Duration.ofMinutes(5);

  /**
   * A run that waits for a worker needs more memory, so fewer such runs fit into the memory budget.
   */
  private static final int TASK_RUNS = RUNS / 2;

  /**
   * A task without retries, so that its run fails if waiting or a node restart is counted as a
   * failed attempt.
   */
  private static final TaskType<String, Integer> HASH =
      TaskType.of("hash", String.class, Integer.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  private static final WorkflowType<String, Integer> WITH_TASK =
      WorkflowType.of(
          "with-task",
          1,
          String.class,
          Integer.class,
          (context, input) -> context.task(HASH, input).call());

  @TempDir Path directory;

  private final List<ChildJvm> processes = new ArrayList<>();
  private final List<String> addresses =
      FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();

  /**
   * Returns a workflow that computes the hash code of its input. Its side effect fails until the
   * file {@code service} exists.
   */
  static WorkflowType<String, Integer> type(Path service) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        Integer.class,
        (context, input) ->
            context
                .sideEffect(
                    "call",
                    Integer.class,
                    _ -> {
                      if (!Files.exists(service)) {
                        throw new ConnectException("the service is down");
                      }
                      return input.hashCode();
                    })
                .withTimeout(Duration.ofMinutes(10))
                .withRetry(
                    RetryPolicy.exponential(1_000_000, Duration.ofSeconds(15))
                        .withMaxBackoff(Duration.ofSeconds(30)))
                .call());
  }

  /**
   * Runs a node until its standard input ends. Arguments: name, address, peers, directory, owners.
   */
  static final class Node {
    private Node() {}

    public static void main(String[] args) throws IOException {
      Path directory = Path.of(args[3]);
      try (RaftoralNode _ =
          Raftoral.node(args[0])
              .listen(args[1])
              .peers(args[2])
              .dataDir(directory.resolve(args[0]))
              .owners(owners(args[4]))
              .electionTimeout(Duration.ofSeconds(3))
              .register(type(directory.resolve("service")))
              .register(WITH_TASK)
              .start()) {
        System.out.println(STARTED);
        var _ = System.in.read();
      }
    }

    private static Owners owners(String name) {
      return name.equals("every-node") ? Owners.EVERY_NODE : Owners.LEADER;
    }
  }

  @AfterEach
  void killNodes() {
    processes.forEach(ChildJvm::kill);
    processes.clear();
  }

  @Test
  void aBacklogDrainsWhenTheLeaderOwnsAllRuns() throws Exception {
    fillRestartAndDrain("leader");
  }

  @Test
  void aBacklogDrainsWhenEveryNodeOwnsRuns() throws Exception {
    fillRestartAndDrain("every-node");
  }

  @Test
  void aBacklogWithoutWorkersDrainsWhenAWorkerArrives() throws Exception {
    startNodes("leader");
    try (RaftoralClient client = RaftoralClient.connect(addresses, MAX_WAIT)) {
      forEachRun(TASK_RUNS, run -> client.start(WITH_TASK, "order-" + run, input(run)));
      awaitWaitingTasks(client, TASK_RUNS);
    }

    killNodes();
    startNodes("leader");
    try (RaftoralClient client = RaftoralClient.connect(addresses, MAX_WAIT)) {
      awaitWaitingTasks(client, TASK_RUNS);
      try (Worker _ =
          client
              .worker()
              .lease(Duration.ofMinutes(1))
              .handle(HASH, (input, _) -> input.hashCode())
              .start()) {
        forEachRun(
            TASK_RUNS,
            run ->
                assertThat(client.handle("order-" + run, Integer.class).result(MAX_WAIT))
                    .isEqualTo(input(run).hashCode()));
      }
      awaitWaitingTasks(client, 0);
    }
  }

  private void awaitWaitingTasks(RaftoralClient client, int expected) {
    await()
        .atMost(MAX_WAIT)
        .failFast(this::assertAllAlive)
        .ignoreExceptionsInstanceOf(RaftoralException.class)
        .until(
            () ->
                client.tasks().status().tasks().stream().mapToInt(TaskStatus.Demand::waiting).sum(),
            waiting -> waiting == expected);
    assertAllAlive();
  }

  private void fillRestartAndDrain(String owners) throws Exception {
    WorkflowType<String, Integer> type = type(directory.resolve("service"));
    startNodes(owners);
    try (RaftoralClient client = RaftoralClient.connect(addresses, MAX_WAIT)) {
      forEachRun(RUNS, run -> client.start(type, "order-" + run, input(run)));
    }
    assertAllAlive();

    killNodes();
    startNodes(owners);
    try (RaftoralClient client = RaftoralClient.connect(addresses, MAX_WAIT)) {
      assertThat(client.describe("order-0").summary().status().ended()).isFalse();
      Files.createFile(directory.resolve("service"));
      forEachRun(
          RUNS,
          run ->
              assertThat(client.handle("order-" + run, Integer.class).result(MAX_WAIT))
                  .isEqualTo(input(run).hashCode()));
    }
    assertAllAlive();
  }

  private static String input(int run) {
    return run + "x".repeat(INPUT_CHARS);
  }

  private void forEachRun(int runs, IntConsumer action) throws Exception {
    List<Callable<Integer>> tasks = new ArrayList<>();
    for (int run = 0; run < runs; run++) {
      int number = run;
      tasks.add(() -> {
        assertAllAlive();
        action.accept(number);
        return number;
      });
    }
    try (ExecutorService threads = Executors.newFixedThreadPool(CLIENT_THREADS)) {
      for (Future<Integer> done : threads.invokeAll(tasks)) {
        var _ = done.get();
      }
    }
  }

  private void assertAllAlive() {
    assertThat(processes)
        .as("nodes, which exit when they are out of memory")
        .allMatch(ChildJvm::isAlive);
  }

  private void startNodes(String owners) throws IOException {
    String peers =
        IntStream.range(0, 3)
            .mapToObj(i -> "n" + i + "=" + addresses.get(i))
            .collect(Collectors.joining(","));
    for (int i = 0; i < 3; i++) {
      Path log = Files.createTempFile(directory, "n" + i + "-", ".log");
      processes.add(
          new ChildJvm(
              log,
              HEAP_MIB,
              Node.class,
              "n" + i,
              addresses.get(i),
              peers,
              directory.toString(),
              owners));
    }
    for (ChildJvm process : processes) {
      process.awaitOutput(STARTED);
    }
  }
}
