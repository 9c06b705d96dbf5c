package io.raftoral.simulation.workload;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.OwnerPolicy;
import io.raftoral.simulation.plan.SimPlan.Workload;
import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.request.EngineRequests;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sends concurrent, repeated and conflicting requests of every kind for a few workflows, one
 * schedule and two queues. It predicts no results, so any request may follow any other: {@link
 * ReferenceState} checks each command in log order, and {@link ResponseCheck} the responses.
 */
public final class OperationsWorkload extends ClusterWorkload {
  private static final long NANOS_PER_MS = 1_000_000;
  private static final long CLEANUP_DELAY_MS = 3_000;
  private static final String PLAIN_ID = "plain";
  private static final String PACED_QUEUE = "paced";
  private static final int PACED_RUNS = 3;
  private static final long POLL_NANOS = 100 * NANOS_PER_MS;

  private final SimRandom random;
  private final RunRules runs;
  private final OperationGenerator generator;
  private final ResponseCheck responses;
  private final MemoryPressure memory;
  private final @Nullable ExportDestination destination;
  private final Marks marks;
  private final ValueStorage values;
  private final ReadCheck reads;
  private final WatchCheck watches;
  private final @Nullable PauseOperator pauses;
  private final @Nullable CompletionOperator completions;
  private final Map<Integer, NodeProcess> running = new HashMap<>();
  private final double readChance;
  private final double backupChance;
  private double divergenceChance;
  private final boolean everyNode;
  private final long retentionMs;
  private double thinkNanos;
  private final Set<String> atMostOnceKeys = new HashSet<>();
  private long processes;
  private long requests;
  private boolean cleaningUp;
  private boolean hasNewestFormat;
  private boolean requestsStopped;
  private @Nullable String pendingCleanup = "the cleanup has not begun";

  /** The workload's state that ends with a node's process. */
  private static final class NodeProcess {
    final SimRuntime runtime;
    final DivergenceFaults divergences;
    @Nullable BackupCheck backup;

    NodeProcess(SimRuntime runtime, DivergenceFaults divergences) {
      this.runtime = runtime;
      this.divergences = divergences;
    }
  }

  /** Schedules the workload, which begins once the cluster has the newest format. */
  public OperationsWorkload(
      World world,
      WorkflowCluster cluster,
      Marks marks,
      SimPlan plan,
      ReferenceState reference,
      EngineThreads.Kind threads) {
    super(world, cluster, reference, threads);
    Workload workload = plan.workload();
    this.marks = marks;
    random = world.random("operations");
    runs = reference.runs();
    values = new ValueStorage(world.random("values"), marks);
    reads = new ReadCheck(cluster, reference, world.random("reads"), marks, values.isEncrypted());
    watches = new WatchCheck(cluster, reference, world.random("watches"), marks);
    reference.onStep(watches::onStep);
    // Reads flush a node's buffered writes, so some plans have none.
    readChance = random.pick(0.0, 0.05, 0.2);
    backupChance = random.pick(0.0, 0.01);
    divergenceChance = random.pick(0.0, 0.0, 0.0, 0.1);
    generator = new OperationGenerator(random, runs, values, Math.max(1, workload.workflows()));
    responses = new ResponseCheck(cluster, runs, values);
    memory = new MemoryPressure(world, marks, cluster::violated, true);
    SimRandom exports = world.random("export");
    destination = exports.chance(0.3) ? new ExportDestination(cluster, exports, reference) : null;
    boolean randomEveryNode = random.chance(0.5);
    everyNode =
        workload.owners() == null ? randomEveryNode : workload.owners() == OwnerPolicy.EVERY_NODE;
    retentionMs = workload.retentionMs();
    thinkNanos = random.pick(60, 100, 200) * 1e6;
    pauses =
        plan.profile() == SimPlan.Profile.REPAIRS
            ? new PauseOperator(
                cluster, reference.pauses(), marks, world.random("pauses"), this::send)
            : null;
    completions =
        plan.profile() == SimPlan.Profile.REPAIRS
            ? new CompletionOperator(
                cluster, reference, marks, world.random("completions"), this::send)
            : null;
    later(POLL_NANOS, this::poll);
    later(POLL_NANOS, this::sendBurst);
    if (retentionMs > 0) {
      later(POLL_NANOS, this::reusePlainRunId);
    }
  }

  /**
   * Replaces a run that received no request, shortly before it expires. Random requests rarely
   * leave a run untouched for that long.
   */
  private void reusePlainRunId() {
    if (cleaningUp || requestsStopped) {
      return;
    }
    Request.Start start = startOfShortRun(PLAIN_ID);
    RunRules.Run run = runs.newest(PLAIN_ID);
    if (hasNewestFormat && run == null) {
      send(start);
    } else if (run != null && run.requests.isEmpty()) {
      send(new Request.StartAgain(start, nextId(), IdReuse.IF_ENDED, "", new byte[0], false, null));
    }
    later(retentionMs / 2 * NANOS_PER_MS, this::reusePlainRunId);
  }

  private static Request.Start startOfShortRun(String id) {
    return new Request.Start(
        OperatedWorkflow.TYPE,
        0,
        id,
        OperationGenerator.json(OperatedWorkflow.Action.COMPLETE),
        Request.Start.NO_TIMEOUT,
        Map.of("id", id),
        0);
  }

  private void later(long nanos, Runnable action) {
    world.later(nanos, action);
  }

  private void poll() {
    responses.check(random);
    if (completions != null && hasNewestFormat && !cleaningUp && !requestsStopped) {
      completions.poll();
    }
    if (pauses != null && hasNewestFormat) {
      pauses.poll();
    }
    cluster.onEachNode((node, engine) -> {
      if (!hasNewestFormat) {
        announce(node, engine);
      }
      if (hasNewestFormat && pendingCleanup != null) {
        inspect(node, engine);
      }
      if (cleaningUp && pendingCleanup != null && engine.status().active()) {
        pendingCleanup = cleanUp(engine);
      }
    });
    later(POLL_NANOS, this::poll);
  }

  /** Handles a node's divergences, and reads its state. */
  private void inspect(int node, WorkflowEngine engine) {
    NodeProcess process = Objects.requireNonNull(running.get(node));
    process.divergences.poll(engine).forEach(this::send);
    if (random.chance(readChance)) {
      reads.check(node, engine);
    }
    if (readChance > 0) {
      watches.poll(node, engine);
    }
    if (process.backup != null) {
      if (!process.backup.readPart(random.pick(200, 5_000), process.runtime, watches)) {
        process.backup = null;
      }
    } else if (random.chance(backupChance) && engine.status().appliedIndex() > 0) {
      process.backup = new BackupCheck(node, engine, cluster, reference, marks, values);
    }
  }

  private void announce(int node, WorkflowEngine engine) {
    hasNewestFormat = engine.views().format() == Format.NEWEST;
    if (!cleaningUp && engine.views().nodes().stream().noneMatch(member -> member.node() == node)) {
      send(new Request.Announce(node, "n" + node, engine.views().announcedTypes(), nextId()));
    }
  }

  private void sendBurst() {
    if (cleaningUp || requestsStopped) {
      return;
    }
    // Requests of one burst tend to share a log entry.
    for (int left = hasNewestFormat ? random.pick(1, 1, 1, 2, 5) : 0; left > 0; left--) {
      int node = 1 + random.nextInt(cluster.nodes());
      cluster.onNode(
          node,
          engine -> {
            if (!cleaningUp) {
              sendNext(node, engine);
            }
          });
    }
    later(random.exponential(thinkNanos), this::sendBurst);
  }

  private void sendNext(int node, WorkflowEngine engine) {
    Request.Command request = generator.next(engine);
    send(request);
    RunRules.Run run = runs.newest(request.workflowId());
    if (request instanceof Request.Signal signal && signal.update()
        || request instanceof Request.StartAgain start && start.update()) {
      responses.await(
          node, engine, new Request.AwaitUpdate(request.workflowId(), request.requestId()));
    } else if (run != null && random.chance(0.2)) {
      responses.await(node, engine, new Request.AwaitEnd(request.workflowId(), run.info.run()));
    }
  }

  /** Sends a request to every node that considers itself responsible, including outdated ones. */
  private void send(Request.Command request) {
    cluster.onEachNode((node, engine) -> {
      EngineRequests target = engine.requests();
      if (target.isForOwner(request)
          ? engine.ownership().owns(target.ownerSlot(request))
          : engine.status().active()
              || request instanceof Request.Announce && engine.leadership().role().leads()) {
        responses.execute(node, engine, request);
      }
    });
  }

  private String nextId() {
    return "own" + ++requests;
  }

  /**
   * Stops injecting faults, and starts the cleanup after a delay in which missed deadlines can be
   * detected. Requests become rare, because each may wake a run that the engine has forgotten.
   */
  @Override
  public void heal() {
    if (destination != null) {
      destination.heal();
    }
    values.heal();
    if (pauses != null) {
      pauses.heal();
    }
    divergenceChance = 0;
    thinkNanos *= random.pick(2, 10);
    if (random.chance(0.4)) {
      // The new leader must find all deadlines in the state, without a request to remind it.
      requestsStopped = true;
      later(2 * cluster.electionTimeoutMs() * NANOS_PER_MS, this::fillPacedQueue);
    } else {
      scheduleCleanup();
    }
  }

  /**
   * Enqueues runs that wait only for a queue's rate limit. The queue has no open run whose end
   * could dispatch them, so they depend on the next leader's timer.
   */
  private void fillPacedQueue() {
    send(
        new Request.PutQueue(
            PACED_QUEUE, QueueLimits.atMost(0).withRate(1, Duration.ofSeconds(1)), true, nextId()));
    later(
        POLL_NANOS,
        () -> {
          for (int i = 0; i < PACED_RUNS; i++) {
            send(
                new Request.StartAgain(
                    startOfShortRun(PACED_QUEUE + i),
                    nextId(),
                    IdReuse.NEVER,
                    "",
                    new byte[0],
                    false,
                    QueueEntry.in(PACED_QUEUE)));
          }
        });
    later(2 * POLL_NANOS, this::transferLeadership);
  }

  private void transferLeadership() {
    for (int id = 1; id <= cluster.nodes(); id++) {
      int successor = id % cluster.nodes() + 1;
      cluster.onNode(
          id,
          engine -> {
            if (engine.status().active()) {
              engine.transferLeadership(successor);
              if (reference.reader().queueDueTimes().containsKey(PACED_QUEUE)) {
                marks.hit(Mark.PACED_QUEUE_HANDED_OVER);
              }
            }
          });
    }
    scheduleCleanup();
  }

  private void scheduleCleanup() {
    later(
        (2 * cluster.electionTimeoutMs() + CLEANUP_DELAY_MS) * NANOS_PER_MS,
        () -> cleaningUp = true);
  }

  /** Takes the next step towards an empty state. Returns what is left, or null. */
  private @Nullable String cleanUp(WorkflowEngine leader) {
    Request request = responses.unanswered();
    if (request != null) {
      return request + " has no response";
    }
    if (leader.views().schedule(OperationGenerator.SCHEDULE) != null) {
      send(
          new Request.ChangeSchedule(
              OperationGenerator.SCHEDULE, Request.ChangeSchedule.Kind.DELETE, nextId()));
      return "the schedule is not deleted";
    }
    if (!runs.open().isEmpty()) {
      // Cancelled runs end by their own code, which shows that each still has a working replica.
      for (RunRules.Run run : runs.open()) {
        if (run.head.requests().cancelReason() == null) {
          send(new Request.Cancel(run.info.workflowId(), nextId(), "cleanup", false));
        }
      }
      return "a cancelled run is open: " + runs.open().iterator().next();
    }
    if (!runs.stored().isEmpty()) {
      if (retentionMs == 0) {
        // A later run may keep an earlier one from being deleted.
        List.copyOf(runs.stored())
            .reversed()
            .forEach(
                run -> send(new Request.Delete(run.info.workflowId(), run.info.run(), nextId())));
      }
      return "a finished run is not deleted: " + runs.stored().iterator().next();
    }
    return leader.views().queues().stream()
        .filter(queue -> queue.running() != 0 || queue.waiting() != 0)
        .map(queue -> "permits have leaked: " + queue)
        .findFirst()
        .orElse(null);
  }

  @Override
  public @Nullable String waitsFor() {
    return pendingCleanup;
  }

  /** Checks that the deleted runs have left nothing behind on the nodes that are up. */
  @Override
  public void audit() {
    EngineAudit audit = new EngineAudit(cluster, Map.of());
    cluster.onEachNode((node, engine) -> {
      audit.look(node, engine);
      List<StateKey> left = cluster.keysOfWork(node);
      if (runs.stored().isEmpty()
          && (left.stream().anyMatch(StateKey::isOfRun) || engine.status().awakeRuns() > 0)) {
        cluster.violated(
            Invariant.I5_SAME_STATE,
            node,
            "deleted runs to leave nothing behind",
            left + ", " + engine.status());
      }
    });
  }

  @Override
  public EngineConfig config(int node, SimRandom nodeRandom) {
    long process = ++processes;
    return EngineConfig.of("sim", "n" + node, 1)
        .withSharing(
            new EngineConfig.Sharing(
                everyNode, new Holder(node, process), cluster.electionTimeoutMs(), Set.of()))
        .withLimits(RunLimits.DEFAULT.withMaxRunMemoryBytes(memory.budgetBytes(process)))
        .withSleep(
            new EngineConfig.Sleep(nodeRandom.pick(0L, 100L, 10_000L), nodeRandom.pick(100L, 400L)))
        .withEnvelopes(values.withOutages())
        .withFlushBytes(nodeRandom.pick(500L, 1L << 20))
        .withRetentionMs(retentionMs > 0 ? retentionMs : EngineConfig.KEEP_FOREVER)
        .withShadowLagMs(nodeRandom.pick(0, 50, 1_000))
        .withPermitCacheThreshold(nodeRandom.pick(1, 1_000));
  }

  @Override
  public List<WorkflowType<?, ?>> types(int node, SimRuntime runtime) {
    DivergenceFaults divergences =
        new DivergenceFaults(node, cluster, reference, () -> random.chance(divergenceChance));
    running.put(node, new NodeProcess(runtime, divergences));
    WorkflowType<?, ?> type =
        OperatedWorkflow.type(
            effect -> {
              boolean once = effect.effect().equals(OperatedWorkflow.Action.EFFECT_ONCE.name());
              if (pauses != null) {
                pauses.onBodyStarted(node, effect, once);
              }
              if (completions != null && effect.effect().equals(OperatedWorkflow.UNRELIABLE)) {
                completions.attempt(node, effect);
              }
              if (once && !atMostOnceKeys.add(effect.idempotencyKey())) {
                cluster.violated(
                    Invariant.I9_JOURNAL,
                    node,
                    "an at-most-once effect to run once",
                    "it runs again: " + effect);
              }
              long ms = random.between(0, random.pick(10L, OperatedWorkflow.MAX_EFFECT_MS));
              reference.finishing().perform(effect, () -> runtime.sleep(ms * NANOS_PER_MS));
              return values.pad(effect.idempotencyKey());
            },
            divergences::shouldDiverge);
    return List.of(type);
  }

  @Override
  public Map<String, HistoryExporter> exporters(SimRuntime runtime) {
    return destination == null
        ? Map.of()
        : Map.of(ExportDestination.NAME, destination.exporter(runtime));
  }

  @Override
  public NodeListener listener(int node) {
    return new NodeListener() {
      @Override
      public void runBlocked(String name, String workflowId, RunProblem problem) {
        if (!problem.message().contains("simulated disk")
            && !problem.message().matches("(?s).* the payload store: .* is unavailable: .*")
            && !Objects.requireNonNull(running.get(node))
                .divergences
                .onBlocked(workflowId, problem)) {
          cluster.violated(
              Invariant.I9_JOURNAL,
              node,
              "no replica of " + workflowId + " to be blocked",
              problem.message());
        }
      }
    };
  }

  @Override
  public double preemptionChance(SimRandom nodeRandom) {
    return nodeRandom.pick(0.0, 0.05, 0.4);
  }

  @Override
  public boolean watchesWrites(List<Committed> entries) {
    return false;
  }

  @Override
  public void applied(int node, List<Committed> entries, WorkflowEngine engine) {
    memory.check(node, engine);
    if (pauses != null) {
      pauses.onApplied(node, entries.getLast().index(), engine);
    }
  }

  @Override
  public void died(int node) {
    responses.onDied(node);
    watches.onDied(node);
    if (pauses != null) {
      pauses.onDied(node);
    }
    running.remove(node);
  }
}
