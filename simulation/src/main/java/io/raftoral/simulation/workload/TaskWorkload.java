package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.simulation.workflow.SimWorker;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime.EffectRun;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.worker.WorkerBuilder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Workflows with tasks, and workers that are killed, frozen, partitioned and shut down, on a
 * network that loses, delays and duplicates their messages. {@link TaskProgram} checks the
 * outcomes; this class checks what workers do.
 *
 * <p>In half of the plans no task is adopted, so {@link TaskBoardCheck} can account for every
 * lease. The others add {@link LongTaskProgram}s, kill or isolate their owners, and use {@link
 * AdoptionCheck}.
 */
final class TaskWorkload implements SimWorker.Environment {
  private static final long NANOS_PER_MS = 1_000_000;
  private static final double POLL_NANOS = 200_000_000;
  private static final double FAULT_NANOS = 900_000_000;
  private static final double LATENCY_NANOS = 300_000;
  private static final double SHORT_TASK_MS = 25;
  private static final int PROGRESS_STEPS = 4;

  private final World world;
  private final WorkflowCluster cluster;
  private final Marks marks;
  private final EngineThreads.Kind threads;
  private final IntSupplier version;
  private final SimRandom random;
  private final long leaseMs;
  private final double lossChance;
  private final double slowChance;
  private final boolean adopts;
  private final boolean leasesHold;
  private final AdoptionCheck adoption;
  private final Map<SimWorker, LongTaskWorker> longTaskWorkers = new LinkedHashMap<>();
  private boolean hasQueue;
  private int ownerFaultsLeft = 2;

  /** The programs of the workflows that have not ended, by ID. */
  private final Map<String, String> open = new TreeMap<>();

  private final Set<String> askedToEnd = new HashSet<>();
  private final List<WorkerProcess> workers = new ArrayList<>();

  /** The input with which each call first began. */
  private final Map<String, TaskProgram.Input> begun = new HashMap<>();

  /** When the node last renewed the lease of each execution, by execution ID. */
  private final Map<String, Long> renewedNanos = new HashMap<>();

  /** The IDs of the executions that were sent for each attempt. */
  private final Map<String, List<String>> executions = new HashMap<>();

  private final Map<SimWorker, Long> partitionedUntilNanos = new HashMap<>();

  /** The attempt and owner for which each execution ID was issued. */
  private final Map<String, EffectContext> issued = new HashMap<>();

  /**
   * Whether the response that is being sent arrives late, and is the last one before a partition.
   */
  private boolean lastResponse;

  private final Map<TaskBoard, TaskBoardCheck> boards = new HashMap<>();

  private int started;
  private boolean healed;

  private record WorkerProcess(SimWorker process, Worker worker) {}

  /**
   * Plans workflows and workers. {@code version} returns a negative number while workflows must not
   * start yet.
   */
  TaskWorkload(
      WorkloadContext shared,
      EngineThreads.Kind threads,
      IntSupplier version,
      long withinMs,
      boolean leasesHold) {
    world = shared.world();
    cluster = shared.cluster();
    marks = shared.marks();
    this.threads = threads;
    this.version = version;
    random = world.random("tasks");
    this.leasesHold = leasesHold;
    adopts = world.random("adoption").chance(0.5);
    adoption = new AdoptionCheck(shared, leasesHold);
    leaseMs = random.pick(1_000L, adopts ? 3_000L : 1_000L, 3_000L);
    lossChance = random.pick(0.0, 0.02, 0.1);
    slowChance = random.pick(0.0, 0.1, 0.5);
    for (long number = random.between(2, 6); number > 0; number--) {
      StringBuilder program = new StringBuilder(TaskProgram.PREFIX);
      for (long steps = random.between(2, 6); steps > 0; steps--) {
        program.append(TaskProgram.STEPS.charAt(random.nextInt(TaskProgram.STEPS.length())));
      }
      String id = (adopts ? TaskProgram.ADOPTABLE : "tasks") + number;
      open.put(id, program.toString());
      later(random.between(0, withinMs * NANOS_PER_MS / 2), () -> poll(id));
    }
    for (long count = random.between(1, 3); count > 0; count--) {
      later(random.exponential(POLL_NANOS), this::startWorker);
    }
    if (adopts) {
      for (LongTaskProgram.Kind kind : LongTaskProgram.Kind.values()) {
        open.put(kind.name(), LongTaskProgram.PREFIX + kind);
        later(random.between(0, withinMs * NANOS_PER_MS / 2), () -> poll(kind.name()));
      }
    }
    planFault();
  }

  /**
   * Omits the workflow with a queue, because {@link QueueObserver} attributes all permits to its
   * own queue.
   */
  void omitQueue() {
    open.remove(LongTaskProgram.Kind.LIMITED.name());
  }

  AdoptionCheck adoption() {
    return adoption;
  }

  private void later(long delayNanos, Runnable action) {
    world.later(delayNanos, action);
  }

  /** Ends the faults, and starts a worker that handles every task. */
  void heal() {
    healed = true;
    startWorker();
  }

  /** Returns what is still open, or null. */
  @Nullable String waitsFor() {
    return open.isEmpty() ? null : "workflows with tasks have not ended: " + open;
  }

  private void poll(String id) {
    if (open.containsKey(id)) {
      cluster.onAnyNode(random, engine -> inspect(engine, id));
      later(random.exponential(POLL_NANOS), () -> poll(id));
    }
  }

  private void inspect(WorkflowEngine engine, String id) {
    String program = open.get(id);
    if (program == null || version.getAsInt() < 0) {
      return;
    }
    RunDescription run = engine.views().describe(id);
    if (run == null && !hasQueue && id.equals(LongTaskProgram.Kind.LIMITED.name())) {
      createQueue(engine);
      if (healed) {
        open.remove(id);
      }
    } else if (run == null) {
      byte[] input = ("\"" + program + "\"").getBytes(StandardCharsets.UTF_8);
      var _ =
          engine.requests().execute(new Request.Start(Program.TYPE, version.getAsInt(), id, input));
    } else if (run.summary().status().ended()) {
      open.remove(id);
      RunStatus status = run.summary().status();
      if (status == RunStatus.FAILED || status != RunStatus.COMPLETED && !askedToEnd.contains(id)) {
        violated(
            "each task to have an outcome of its own executions",
            status + ": " + run.failureMessage());
      }
    } else if (!healed && random.chance(0.01)) {
      askedToEnd.add(id);
      var _ =
          engine
              .requests()
              .execute(new Request.Cancel(id, "end", "no longer needed", random.chance(0.5)));
    } else if (id.equals(LongTaskProgram.Kind.CANCELLED.name()) && random.chance(0.2)) {
      askedToEnd.add(id);
      var _ =
          engine.requests().execute(new Request.Cancel(id, "cancel", "no longer needed", false));
    }
  }

  private void createQueue(WorkflowEngine engine) {
    QueueLimits limits = QueueLimits.atMost(16).withKeptFor(Duration.ofSeconds(5));
    Futures.whenDone(
        engine
            .requests()
            .execute(new Request.PutQueue(LongTaskProgram.QUEUE, limits, false, "long-tasks")),
        _ -> hasQueue = true,
        _ -> {});
  }

  /** Sometimes kills or isolates a node soon after it has recorded an execution. */
  private void maybeFailOwner(int node) {
    if (ownerFaultsLeft > 0 && random.chance(0.6)) {
      ownerFaultsLeft--;
      later(
          random.between(950, 2_000) * NANOS_PER_MS,
          () -> {
            if (!healed && random.chance(0.3)) {
              cluster.isolateNode(node, 6 * cluster.electionTimeoutMs());
            } else if (!open.isEmpty()) {
              // Short plans are healed by now, and would otherwise adopt no task.
              cluster.restartNode(node, random.pick(1L, 300L, 1_500L, 1_500L));
            }
          });
    }
  }

  private void startWorker() {
    SimWorker process = new SimWorker(world, "worker." + ++started, this, threads);
    Worker.Builder builder =
        new WorkerBuilder(() -> process, Envelopes.NONE)
            .name("worker" + started)
            .concurrency(random.pick(1, 2, 8))
            .lease(Duration.ofMillis(leaseMs))
            .handle(TaskProgram.WORK, (input, effect) -> work(process, input, effect));
    if (healed) {
      builder
          .concurrency(8)
          .handle(TaskProgram.LATE, (input, effect) -> work(process, input, effect));
    }
    if (adopts) {
      LongTaskWorker handlers = new LongTaskWorker(world, process, random);
      handlers.register(builder.concurrency(8));
      longTaskWorkers.put(process, handlers);
    }
    workers.add(new WorkerProcess(process, builder.start()));
  }

  private void planFault() {
    later(
        random.exponential(adopts ? 3 * FAULT_NANOS : FAULT_NANOS),
        () -> {
          if (!healed) {
            workers.removeIf(each -> !each.process().isAlive());
            if (!workers.isEmpty()) {
              injectFault(workers.get(random.nextInt(workers.size())));
            }
            planFault();
          }
        });
  }

  private void injectFault(WorkerProcess victim) {
    long durationNanos = random.between(0, 2 * leaseMs) * NANOS_PER_MS;
    String fault =
        random.pick("is killed", "shuts down", "is frozen", "is partitioned", "is partitioned");
    cluster.traceWorkflow(0, victim.worker().name() + " " + fault);
    switch (fault) {
      case "is frozen" -> victim.process().pause(durationNanos);
      case "is partitioned" ->
          partitionedUntilNanos.put(victim.process(), world.nowNanos() + durationNanos);
      default -> {
        workers.remove(victim);
        if (fault.equals("is killed")) {
          victim.process().kill();
        } else {
          Duration timeout = Duration.ofMillis(random.pick(0L, 100L, leaseMs));
          victim.process().schedule(0, () -> victim.worker().close(timeout));
        }
        later(durationNanos / 2, this::startWorker);
      }
    }
  }

  private String work(SimWorker process, TaskProgram.Input input, EffectContext effect)
      throws InterruptedException {
    cluster.traceWorkflow(
        0,
        "task " + input.step() + " begins, attempt " + effect.attempt() + " of " + effect.node());
    world.note(input.nonce().hashCode());
    marks.hit(Mark.TASK_BEGUN);
    TaskProgram.Input first = begun.putIfAbsent(input.step(), input);
    if (first != null && !first.equals(input)) {
      violated("tasks to run only on committed state", input + " after " + first);
    } else if (first != null && input.isAtMostOnce()) {
      violated("an at-most-once task to begin at most once", input + " begins again");
    }
    long beganNanos = world.nowNanos();
    List<String> ids = List.copyOf(executions.getOrDefault(effect.attemptKey(), List.of()));
    try {
      int steps = input.kind() == 'p' ? PROGRESS_STEPS : 1;
      for (int done = effect.progress().last(Integer.class).orElse(0); done < steps; done++) {
        boolean takesLong = !healed && random.chance(0.35 / steps);
        process.sleep(
            takesLong ? random.between(0, 3 * leaseMs) : random.exponential(SHORT_TASK_MS));
        if (steps > 1) {
          effect.progress().report(done + 1);
        }
      }
    } finally {
      checkLease(process, input, ids, beganNanos);
    }
    if (input.kind() == 'f') {
      throw new NumberFormatException(input.echo());
    }
    return input.echo();
  }

  /** Checks that a task which ends now has not outlasted the lease that its node counts. */
  private void checkLease(
      SimWorker process, TaskProgram.Input input, List<String> ids, long beganNanos) {
    long lastNanos =
        ids.stream().mapToLong(id -> renewedNanos.getOrDefault(id, 0L)).max().orElse(0);
    long overdueMs = (world.nowNanos() - lastNanos) / NANOS_PER_MS - leaseMs;
    if (overdueMs > 0 && !process.wasPausedSince(beganNanos)) {
      violated(
          "a worker to interrupt a task before its lease expires",
          input + " ran " + overdueMs + " ms longer");
    }
  }

  @Override
  public int nodes() {
    return cluster.nodes();
  }

  @Override
  public void onNode(int node, Consumer<WorkflowEngine> action) {
    cluster.onNode(node, action);
  }

  @Override
  public List<Long> delaysNanos(SimWorker worker, int node) {
    long delayNanos = random.exponential(LATENCY_NANOS);
    if (healed) {
      return List.of(delayNanos);
    }
    if (lastResponse) {
      lastResponse = false;
      partitionedUntilNanos.put(worker, world.nowNanos() + 2 * leaseMs * NANOS_PER_MS);
      return List.of(leaseMs * NANOS_PER_MS / 5);
    }
    if (world.nowNanos() < partitionedUntilNanos.getOrDefault(worker, 0L)
        || random.chance(lossChance)) {
      return List.of();
    }
    // Up to the timeout of a request.
    delayNanos += random.chance(slowChance) ? random.between(0, leaseMs / 4) * NANOS_PER_MS : 0;
    return random.chance(lossChance)
        ? List.of(delayNanos, random.between(0, 5 * leaseMs) * NANOS_PER_MS)
        : List.of(delayNanos);
  }

  @Override
  public CompletableFuture<Answer> serve(int node, TaskBoard board, Request.OfWorker request) {
    if (adopts && request instanceof Request.ExchangeTasks exchange) {
      Consumer<Answer.TaskBatch> check = adoption.onRequest(node, board, exchange);
      CompletableFuture<Answer> response = board.serve(request);
      boolean isImmediate = response.isDone();
      Futures.whenDone(
          response,
          answer -> {
            if (answer instanceof Answer.TaskBatch batch) {
              check.accept(batch);
              if (isImmediate) {
                adoption.onImmediateResponse(node, batch);
              }
            }
          },
          _ -> {});
      return response;
    }
    return boards
        .computeIfAbsent(board, _ -> new TaskBoardCheck(world, cluster, node, board, leaseMs))
        .serve(request, !adopts);
  }

  @Override
  public void onRequest(SimWorker worker, Request request) {
    if (request instanceof Request.ExchangeTasks exchange) {
      exchange.reports().stream()
          .filter(report -> adopts || TaskExecution.isIssuedBy(report.execution(), exchange.node()))
          .forEach(report -> renewedNanos.put(report.execution(), world.nowNanos()));
    }
  }

  @Override
  public void onResponse(SimWorker worker, Request request, Answer answer) {
    if (answer instanceof Answer.TaskBatch batch) {
      for (TaskExecution execution : batch.executions()) {
        EffectContext earlier = issued.putIfAbsent(execution.id(), execution.effect());
        if (earlier != null && !earlier.equals(execution.effect())) {
          violated(
              "an execution ID to name one execution",
              execution.id() + " for " + earlier + " and " + execution.effect());
        }
        LongTaskWorker handlers = longTaskWorkers.get(worker);
        if (handlers != null
            && earlier == null
            && execution.effect().workflowId().equals(execution.effect().effect())) {
          handlers.onSent(execution);
          maybeFailOwner(Integer.parseInt(execution.effect().node().substring(1)));
        }
        renewedNanos.put(execution.id(), world.nowNanos());
        executions
            .computeIfAbsent(execution.attemptKey(), _ -> new ArrayList<>())
            .add(execution.id());
      }
      lastResponse = !batch.executions().isEmpty() && random.chance(adopts ? 0.02 : 0.15);
      if (!batch.rejections().isEmpty()) {
        marks.hit(Mark.TASK_REPORT_REJECTED);
      }
    }
  }

  /** Checks a side effect whose body is about to start on a node. */
  void beforeEffect(EffectRun effect) {
    if (leasesHold && effect.name().equals(LongTaskProgram.COMPENSATION)) {
      longTaskWorkers.values().stream()
          .flatMap(LongTaskWorker::cancellableExecutions)
          .filter(id -> adoption.wasRecordedIn(id, effect.run()))
          .forEach(id ->
              violated("a compensation to wait for the cancelled task", id + " is still running"));
    }
    if (effect.name().equals(TaskProgram.LATE.name()) && !healed) {
      violated(
          "a task to wait for a worker before its intent and its body",
          effect + " starts without a worker");
    }
  }

  /** Checks a node on which all workflows have ended. */
  void audit(int node, WorkflowEngine engine) {
    if (engine.status().openRuns() == 0) {
      adoption.audit(node);
    }
    if (engine.status().openRuns() == 0 && !engine.requests().tasks().isEmpty()) {
      List<TaskStatus.Demand> left = engine.requests().tasks().status().tasks();
      cluster.violated(
          Invariant.TASKS, node, "a node without open runs to offer no task", left.toString());
    }
  }

  private void violated(String expected, String actual) {
    cluster.violated(Invariant.TASKS, 0, expected, actual);
  }
}
