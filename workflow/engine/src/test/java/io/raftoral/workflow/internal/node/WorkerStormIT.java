package io.raftoral.workflow.internal.node;

import static io.raftoral.workflow.internal.node.StormApplication.AT_LEAST_ONCE_TASK;
import static io.raftoral.workflow.internal.node.StormApplication.AT_MOST_ONCE_TASK;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.internal.node.StormApplication.Order;
import io.raftoral.workflow.internal.node.StormApplication.Receipt;
import io.raftoral.workflow.internal.node.StormAudit.Outage;
import io.raftoral.workflow.internal.node.StormAudit.Run;
import io.raftoral.workflow.internal.node.StormLedger.Event;
import io.raftoral.workflow.internal.node.StormLedger.Execution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three node processes and three worker processes run a continuous load of at-least-once and
 * at-most-once tasks, while they are killed, frozen, upgraded and scaled. {@link StormAudit} then
 * compares every workflow's result with the ledger that the handlers wrote.
 *
 * <p>Before each disruption, the test <em>pins</em> one running task of each kind on the affected
 * process, so the disruption is certain to hit them. All other tasks are hit wherever they happen
 * to be. The system property {@code raftoral.storm.seed} changes the order and the victims. The
 * processes' logs are kept after a failure.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class WorkerStormIT {
  private static final long SEED = Long.getLong("raftoral.storm.seed", 1);
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final int WORKERS = 3;
  private static final int HEAP_MIB = 256;
  private static final long START_INTERVAL_MS = 50;
  private static final int MAX_OPEN_RUNS = 200;
  private static final int BACKLOG_WITHOUT_WORKERS = 60;
  private static final Duration MAX_WAIT = Duration.ofMinutes(3);

  private enum Disruption {
    KILL_WORKER,
    FREEZE_WORKER,
    KILL_FOLLOWER,
    FREEZE_FOLLOWER,
    KILL_LEADER,
    FREEZE_LEADER,
    DEPLOY,
    SCALE_TO_ZERO
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final Random random = new Random(SEED);
  private final Random inputs = new Random(SEED);
  private final List<String> addresses =
      FreePorts.find(NODES.size()).stream().map(port -> "127.0.0.1:" + port).toList();
  private final RaftoralClient client = RaftoralClient.connect(addresses, MAX_WAIT);

  /** The nodes and workers that should be alive, by name. */
  private final Map<String, ChildJvm> processes = new TreeMap<>();

  private final List<Outage> outages = new ArrayList<>();
  private final ScheduledExecutorService starter = Executors.newSingleThreadScheduledExecutor();
  private final ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor();
  private final Semaphore openRuns = new Semaphore(MAX_OPEN_RUNS);
  private final Map<String, CompletableFuture<Run>> runs = new ConcurrentHashMap<>();

  @SuppressWarnings("NullAway.Init")
  private StormLedger ledger;

  private int release = 1;
  private int launches;

  @AfterEach
  void stopEverything() {
    starter.shutdownNow();
    callers.shutdownNow();
    client.close();
    processes.values().forEach(ChildJvm::kill);
  }

  @Test
  void nothingIsLostAndNoAtMostOnceTaskBeginsTwice() throws Exception {
    ledger = new StormLedger(directory);
    for (String node : NODES) {
      launchNode(node);
    }
    startWorkers(WORKERS);
    awaitBalancedCluster();
    var _ =
        starter.scheduleWithFixedDelay(this::startRun, 0, START_INTERVAL_MS, TimeUnit.MILLISECONDS);

    List<Disruption> schedule = new ArrayList<>(List.of(Disruption.values()));
    Collections.shuffle(schedule, random);
    for (Disruption disruption : schedule) {
      log(disruption + ", seed " + SEED);
      inject(disruption);
      // Let these runs finish, so that the audit cannot attribute their losses to the next outage.
      awaitRunsStartedSoFar();
      processes.forEach((name, process) -> assertThat(process.isAlive()).as(name).isTrue());
    }
    starter.close();
    awaitRunsStartedSoFar();

    List<Run> completed = runs.values().stream().map(CompletableFuture::join).toList();
    StormAudit audit = new StormAudit(ledger, outages);
    logTotals(completed);
    assertThat(completed.stream().flatMap(run -> audit.violations(run).stream())).isEmpty();
    assertThat(completed.stream().map(run -> run.order().version()).distinct())
        .containsExactlyInAnyOrder(1, 2);
    await("no open task", () -> waitingTasks() == 0 && runningTasks() == 0);
  }

  private void inject(Disruption disruption) throws Exception {
    switch (disruption) {
      case KILL_WORKER -> kill(pick(workers()));
      case FREEZE_WORKER -> freeze(pick(workers()));
      case KILL_FOLLOWER -> kill(pick(followers()));
      case FREEZE_FOLLOWER -> freeze(pick(followers()));
      case KILL_LEADER -> kill(leader().node());
      case FREEZE_LEADER -> freeze(leader().node());
      case DEPLOY -> deploy();
      case SCALE_TO_ZERO -> scaleToZeroAndBack();
    }
  }

  private void kill(String victim) throws Exception {
    List<Execution> pinned = pinRecordedTasks(victim);
    long term = leader().term();
    long startNanos = System.nanoTime();
    process(victim).kill();
    processes.remove(victim);
    awaitFailover(victim, pinned);
    if (NODES.contains(victim)) {
      launchNode(victim);
    } else {
      startWorkers(1);
    }
    endOutage(victim, term, startNanos);
  }

  private void freeze(String victim) throws Exception {
    List<Execution> pinned = pinRecordedTasks(victim);
    long term = leader().term();
    long startNanos = System.nanoTime();
    process(victim).freeze();
    awaitFailover(victim, pinned);
    process(victim).resume();
    await(
        "the end of " + pinned,
        () -> {
          List<Execution> ended = new ArrayList<>(ledger.executionsWith(Event.INTERRUPTED));
          ended.addAll(ledger.executionsWith(Event.FINISHED));
          return ended.containsAll(pinned);
        });
    endOutage(victim, term, startNanos);
  }

  private List<Execution> pinRecordedTasks(String victim) throws IOException {
    List<Execution> pinned = pinTasks(List.of(victim));
    Awaitility.await()
        .during(Duration.ofSeconds(3))
        .atMost(MAX_WAIT)
        .until(process(victim)::isAlive);
    return pinned;
  }

  /** Checks that the other nodes adopt the pinned tasks of a failed node. */
  private void awaitAdoption(List<Execution> pinned) throws IOException {
    await(
        "new owners",
        () ->
            nodes().stream().filter(NodeStatus::reachable).mapToDouble(NodeStatus::share).sum()
                > 0.999);
    unpinTasks();
    for (Execution execution : pinned) {
      assertThat(awaitReceipt(execution).execution()).isEqualTo(execution.id());
    }
  }

  /** Checks that the pinned tasks' workflows complete without the victim, then unpins the tasks. */
  private void awaitFailover(String victim, List<Execution> pinned) throws Exception {
    if (NODES.contains(victim)) {
      awaitAdoption(pinned);
      return;
    }
    for (Execution execution : pinned) {
      Receipt receipt = awaitReceipt(execution);
      if (execution.task().equals(AT_MOST_ONCE_TASK)) {
        assertThat(receipt).as("the outcome of %s", execution).isEqualTo(Receipt.UNKNOWN);
      } else {
        assertThat(receipt.execution()).as("the retry").isNotEmpty().isNotEqualTo(execution.id());
      }
    }
    unpinTasks();
  }

  private void endOutage(String victim, long termBefore, long startNanos) {
    awaitBalancedCluster();
    outages.add(new Outage(victim, leader().term() != termBefore, startNanos, System.nanoTime()));
  }

  /** Replaces workers and nodes alternately, and waits until the new workflow version runs. */
  private void deploy() throws Exception {
    release = 2;
    List<String> oldWorkers = workers();
    List<String> oldNodes = new ArrayList<>(NODES);
    Collections.shuffle(oldNodes, random);
    for (String node : oldNodes) {
      startWorkers(1);
      shutDown(List.of(oldWorkers.get(oldNodes.indexOf(node))));
      shutDown(List.of(node));
      launchNode(node);
      awaitBalancedCluster();
    }
    await(
        "the task of the new release",
        () ->
            ledger.executionsWith(Event.FINISHED).stream()
                .anyMatch(execution -> execution.task().equals(StormApplication.NEW_TASK)));
  }

  private void scaleToZeroAndBack() throws Exception {
    shutDown(workers());
    int executions = ledger.executions().size();
    int backlog = Math.min(MAX_OPEN_RUNS, waitingTasks() + BACKLOG_WITHOUT_WORKERS);
    await("a growing backlog", () -> waitingTasks() >= backlog);
    assertThat(runningTasks()).isZero();
    assertThat(ledger.executions()).hasSize(executions);
    startWorkers(WORKERS);
  }

  /** Shuts processes down gracefully, and checks that their running tasks finish. */
  private void shutDown(List<String> names) throws Exception {
    List<Execution> pinned = pinTasks(names);
    log("shutting down " + names);
    for (String name : names) {
      process(name).closeInput();
    }
    for (String name : names) {
      process(name).awaitOutput(StormApplication.CLOSING);
    }
    unpinTasks();
    for (String name : names) {
      process(name).awaitCleanExit();
      processes.remove(name);
    }
    await(
        "the results of " + pinned,
        () -> ledger.executionsWith(Event.FINISHED).containsAll(pinned));
  }

  /** Returns a running task of each kind for each process. They run until {@link #unpinTasks}. */
  private List<Execution> pinTasks(List<String> names) throws IOException {
    List<Execution> earlier = ledger.executionsWith(Event.PINNED);
    Files.createFile(StormApplication.holdFile(directory));
    for (String name : names) {
      Files.createFile(StormApplication.pinFile(directory, name, AT_LEAST_ONCE_TASK));
      Files.createFile(StormApplication.pinFile(directory, name, AT_MOST_ONCE_TASK));
    }
    await(
        "running tasks of " + names,
        () -> ledger.executionsWith(Event.PINNED).size() == earlier.size() + 2 * names.size());
    List<Execution> pinned = new ArrayList<>(ledger.executionsWith(Event.PINNED));
    pinned.removeAll(earlier);
    return pinned;
  }

  private void unpinTasks() throws IOException {
    Files.delete(StormApplication.holdFile(directory));
  }

  private void startRun() {
    if (openRuns.tryAcquire()) {
      String id = "order-" + runs.size();
      long input = inputs.nextInt();
      CompletableFuture<Run> run = new CompletableFuture<>();
      runs.put(id, run);
      var _ = run.completeAsync(() -> call(id, input), callers);
    }
  }

  private Run call(String id, long input) {
    try {
      long startNanos = System.nanoTime();
      var _ = client.start(StormApplication.WORKFLOW, id, Long.toString(input));
      Order order = client.handle(id, Order.class).result(MAX_WAIT);
      return new Run(id, input, startNanos, System.nanoTime(), order);
    } finally {
      openRuns.release();
    }
  }

  private Receipt awaitReceipt(Execution execution) {
    Run run = Objects.requireNonNull(runs.get(execution.workflowId())).join();
    return run.order().receipts().get(execution.step());
  }

  private void awaitRunsStartedSoFar() {
    List.copyOf(runs.values()).forEach(CompletableFuture::join);
  }

  private void launchNode(String name) throws IOException {
    String peers =
        NODES.stream().map(node -> node + "=" + address(node)).collect(Collectors.joining(","));
    launch(name, StormApplication.NodeMain.class, address(name), peers);
  }

  private String address(String node) {
    return addresses.get(NODES.indexOf(node));
  }

  private void startWorkers(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      launch("w" + launches, StormApplication.WorkerMain.class, String.join(",", addresses));
    }
    for (String worker : workers()) {
      process(worker).awaitOutput(StormApplication.STARTED);
    }
  }

  private void launch(String name, Class<?> main, String... more) throws IOException {
    List<String> arguments = new ArrayList<>(List.of(name, "" + release, directory.toString()));
    arguments.addAll(List.of(more));
    Path log = directory.resolve(name + "-" + launches++ + ".log");
    processes.put(name, new ChildJvm(log, HEAP_MIB, main, arguments.toArray(String[]::new)));
  }

  private ChildJvm process(String name) {
    return Objects.requireNonNull(processes.get(name), name);
  }

  private List<String> workers() {
    return processes.keySet().stream().filter(name -> !NODES.contains(name)).toList();
  }

  private String pick(List<String> names) {
    return names.get(random.nextInt(names.size()));
  }

  private List<NodeStatus> nodes() {
    return client.clusterStatus(false).nodes();
  }

  private NodeStatus leader() {
    return Awaitility.await("a leader")
        .atMost(MAX_WAIT)
        .pollDelay(Duration.ZERO)
        .until(() -> nodes().stream().filter(NodeStatus::active).toList(), all -> all.size() == 1)
        .getFirst();
  }

  private List<String> followers() {
    String leader = leader().node();
    return NODES.stream().filter(node -> !node.equals(leader)).toList();
  }

  private void awaitBalancedCluster() {
    await(
        "an equal share of the workflows on each node",
        () ->
            nodes().stream()
                    .filter(node -> node.reachable() && Math.abs(node.share() - 1.0 / 3) < 0.03)
                    .count()
                == NODES.size());
  }

  private int waitingTasks() {
    return client.tasks().status().tasks().stream().mapToInt(TaskStatus.Demand::waiting).sum();
  }

  private int runningTasks() {
    return client.tasks().status().tasks().stream().mapToInt(TaskStatus.Demand::running).sum();
  }

  private static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what).atMost(MAX_WAIT).until(condition);
  }

  private void logTotals(List<Run> completed) throws IOException {
    List<Receipt> receipts =
        completed.stream().flatMap(run -> run.order().receipts().stream()).toList();
    int unknown = Collections.frequency(receipts, Receipt.UNKNOWN);
    int executions = ledger.executions().size();
    log(
        "%d workflows, %d tasks, %d unknown outcomes, %d lost executions"
            .formatted(
                completed.size(),
                receipts.size(),
                unknown,
                executions - (receipts.size() - unknown)));
  }

  private void log(String message) {
    System.out.println(LocalTime.now(ZoneId.systemDefault()) + " " + directory + ": " + message);
  }
}
