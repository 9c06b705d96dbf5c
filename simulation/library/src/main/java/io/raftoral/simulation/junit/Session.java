package io.raftoral.simulation.junit;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.driver.GroupConfig;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Violation;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.simulation.cluster.SimCluster;
import io.raftoral.simulation.faults.FaultList;
import io.raftoral.simulation.faults.FaultSites;
import io.raftoral.simulation.faults.FaultTimeline;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.plan.SimPlan.Workload;
import io.raftoral.simulation.trace.Trace;
import io.raftoral.simulation.workflow.EngineSetup;
import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.simulation.workflow.ExternalCalls;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.operation.MutationListener;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime.EffectRun;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The running state of a {@link VirtualCluster}, from when it is opened until it is closed. Only
 * this class advances its time.
 *
 * <p>Idle periods are skipped. A skip advances wall clocks and engine timers, but not "Raft time",
 * the virtual time that drives Raft ticks, disks and the network.
 */
final class Session {
  private static final Logger LOG = QueuedLog.of(Session.class);

  /** Matches the problems that a test's codec, payload store or {@code suspendOn} causes. */
  private static final Pattern EXPECTED_BLOCK =
      Pattern.compile(
          " cannot be (encrypted: |decrypted: |(written to|read from) the payload store)"
              + "|; suspendOn lists this exception");

  /** The timeout of every wait, in Raft time. Skipped time does not count. */
  static final Duration WAIT_TIMEOUT = Duration.ofMinutes(10);

  /**
   * Shorter idle periods are not skipped: the timer may be waiting for Raft, whose time does not
   * advance in a skip.
   */
  private static final long MIN_SKIP_NANOS = 500_000_000L;

  /**
   * The minimum time between skips if every node owns workflows. A follower's work starts with
   * messages to its peers, so it does not appear in the log immediately.
   */
  private static final long SKIP_INTERVAL_WITH_OWNERS_NANOS = 100_000_000L;

  /**
   * After this many skips without a commit, time skipping pauses so that waiting runs can be
   * evicted.
   */
  private static final int SKIPS_BEFORE_FIRST_PAUSE = 50_000;

  /** Longer than it takes to evict a waiting run. */
  private static final long SKIP_PAUSE_NANOS = 25_000_000_000L;

  /** After this long without a quorum, all leases have expired, and no timer can have an effect. */
  private static final long OUTAGE_BEFORE_SKIP_NANOS = 60_000_000_000L;

  /** Long enough for the leader and all owners to renew their leases. */
  private static final long LEASE_RENEWAL_MS = 300;

  /** The time allowed for shadows to catch up, including an election. */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(3);

  /** The log compaction threshold, unless a test needs snapshots. */
  static final int SNAPSHOT_ENTRIES = 1_000;

  /**
   * The fraction of an equal share of the slots (partitions of the workflow IDs) that each node
   * must own before a test starts, if every node owns workflows.
   */
  private static final double MIN_SHARE = 0.7;

  /** The downtime of a node that crashes at a side effect. It is long enough for a failover. */
  private static final long DOWN_NANOS = 2_000_000_000L;

  /**
   * A checkpoint of a workflow, in one of its branches and runs. Position 0 is the start of a run.
   */
  record Step(String workflowId, long position) {}

  private final World world;
  private final SimCluster cluster;
  private final ClusterControl control;
  private final int size;
  private final Envelopes envelopes;
  private final Marks marks = new Marks();
  private final Map<Integer, List<Step>> steps = new TreeMap<>();
  private final List<Long> stepTimesMs = new ArrayList<>();
  private final EffectCrashes effectCrashes = new EffectCrashes();
  private final Callers callers = new Callers();
  private @Nullable EffectArguments effectArguments;
  private Runnable updateObserver = () -> {};
  private boolean applyMayStall = true;
  private long lastQuorumNanos;
  private long leasesNeededAtMs;

  private final Setup setup;
  private final UserErrors userErrors;
  private final OperatorWaits operatorWaits;
  private final SimulatedWorkers workers;
  private final ExternalCalls externalCalls;
  private final BackgroundJobs jobs;
  private final ConcurrentClients clients;

  // Null without a fault plan.

  private final @Nullable PlanExecution faults;
  private final @Nullable StepRecorder stepRecorder;
  private final @Nullable FaultTimeline timeline;

  /** For each deployment, newest first, the types that its nodes had before. */
  private final Deque<Map<Integer, List<WorkflowType<?, ?>>>> rollbacks = new ArrayDeque<>();

  // The commit index at which {@code skips} was last reset.

  private long committed;
  private int skips;
  private int pauseAfterSkips = SKIPS_BEFORE_FIRST_PAUSE;
  private long pausedUntilNanos;

  /** A fault plan, and the timeline that records its execution. */
  record Planned(FaultList faults, FaultSites sites, FaultTimeline timeline) {}

  Session(
      SimulatedCluster.Builder settings,
      int snapshotEntries,
      Envelopes envelopes,
      @Nullable Planned planned) {
    size = settings.nodes;
    long seed = settings.seed + (planned == null ? 0 : planned.faults.seed());
    this.envelopes = envelopes;
    world = new World(seed);
    externalCalls = new ExternalCalls(world, this::nowMs);
    Knobs knobs =
        new Knobs(
            20,
            20,
            4,
            true,
            true,
            true,
            false,
            200,
            300,
            0,
            true,
            20,
            200,
            snapshotEntries,
            64,
            GroupConfig.MESSAGE_BYTES,
            20,
            1);
    SimPlan plan =
        SimPlan.calm(seed, size, Long.MAX_VALUE / 2)
            .withKnobs(knobs)
            .withWorkload(Workload.DEFAULT);
    setup = new Setup(settings, knobs.electionTimeoutMs(), envelopes);
    cluster = new SimCluster(world, plan, Trace.recent(), marks, setup);
    control = new ClusterControl(cluster);
    jobs = new BackgroundJobs(externalCalls.clusterId(), control);
    userErrors = new UserErrors(control, settings.types);
    operatorWaits = new OperatorWaits(control, envelopes);
    workers = new SimulatedWorkers(this, world, settings.threads, envelopes);
    clients = new ConcurrentClients(world, workers::newClientProcess);
    if (planned == null) {
      faults = null;
      stepRecorder = null;
      timeline = null;
    } else {
      timeline = planned.timeline;
      faults =
          new PlanExecution(
              planned.sites, world, control, planned.timeline, workers::crashSupervised);
      stepRecorder = new StepRecorder(planned.timeline, faults);
      externalCalls.disturbWith(faults::onCall);
    }
    if (settings.start != null) {
      control.setClocks(settings.start.toEpochMilli());
    }
    settings.beforeStart.accept(cluster);
    cluster.start();
    IntStream.rangeClosed(1, size).forEach(this::announce);
    await(
        "a cluster of this release's format",
        () ->
            IntStream.rangeClosed(1, size)
                .allMatch(node -> engine(node).views().format() == setup.initialFormat));
    await("an active leader", () -> control.active() != 0);
    if (setup.everyNode && !runFor(WAIT_TIMEOUT, this::areSlotsDistributed)) {
      throw new AssertionError("the nodes do not share the workflows" + cluster.describeNodes());
    }
  }

  /** Starts the timeline, and lets the plan's faults fire. */
  void startFaults() {
    if (faults != null && timeline != null) {
      timeline.start(this::nowMs);
      faults.setArmed(true);
    }
  }

  /** Returns null if the session has no fault plan. */
  @Nullable PlanExecution faults() {
    return faults;
  }

  /** Waits until the node faults that the plan has begun are over. */
  void awaitHealing() {
    if (faults != null) {
      NodeFaults nodes = faults.nodeFaults();
      do {
        awaitUntil(Long.MAX_VALUE, () -> !nodes.isDowntime());
        runFor(WAIT_TIMEOUT, () -> nodes.isHealed() || nodes.isDowntime());
      } while (nodes.isDowntime());
    }
  }

  /** Lets the plan begin no more faults, and waits until the others are over. */
  void endFaults() {
    if (faults != null) {
      recordTestAction("ends the faults");
      awaitUntil(faults.end(), () -> false);
      awaitLateCalls();
    }
  }

  /** Advances wall-clock time until a moment that the plan chooses, or by the whole limit. */
  void advanceUpTo(Duration limit) {
    if (faults == null || limit.isNegative()) {
      advance(limit);
      return;
    }
    faults.setChoosingMoment(true);
    try {
      awaitUntil(nowMs() + limit.toMillis(), () -> !faults.isChoosingMoment());
    } finally {
      faults.setChoosingMoment(false);
    }
  }

  /** Like {@link #nowMs}, but without the downtimes of a plan, which a request outwaits. */
  long uptimeMs() {
    return nowMs() - (faults == null ? 0 : faults.nodeFaults().totalDowntimeMs());
  }

  /**
   * Prepares for the test to stop or isolate a node. The plan must not restart that node, and a
   * node with an empty disk could not help to replace it.
   */
  void yieldToTestFault() {
    if (faults != null) {
      faults.nodeFaults().keepDisks();
      awaitHealing();
    }
  }

  /** Adds one of the test's own actions to the timeline, if there is one. */
  void recordTestAction(String action) {
    if (timeline != null) {
      timeline.add(FaultTimeline.CLIENT, FaultTimeline.EventType.REQUEST, "the test " + action);
    }
  }

  /** Announces a node's workflow types, as in production. Later runs get this release's format. */
  private void announce(int node) {
    await("a leader", () -> control.leader() != 0);
    Request.Announce request =
        new Request.Announce(
            node, "n" + node, engine(node).views().announcedTypes(), "announcement-" + node);
    while (true) {
      await("a leader", () -> control.leader() != 0);
      int leader = control.leader();
      CompletableFuture<?> response = engine(leader).requests().execute(request);
      await(
          "the announcement of node " + node,
          () -> response.isDone() || control.leader() != leader);
      if (response.isDone() && !VirtualCluster.refused(response)) {
        return;
      }
      runFor(Duration.ofMillis(50), () -> false);
    }
  }

  /**
   * Restarts the nodes one at a time, with these types in place of those of the same name and
   * version.
   */
  void deploy(List<Integer> nodes, List<WorkflowType<?, ?>> changed) {
    Map<Integer, List<WorkflowType<?, ?>>> previous = new TreeMap<>();
    nodes.forEach(node -> previous.put(node, setup.typesOf(node)));
    rollbacks.push(previous);
    if (Set.copyOf(nodes).size() == size) {
      setup.rollingOut.clear();
    }
    List<WorkflowType<?, ?>> build =
        Setup.forEveryNode(changed).<WorkflowType<?, ?>>map(setup::assignFingerprint).toList();
    nodes.forEach(node -> restartWith(node, Setup.replace(setup.typesOf(node), build)));
  }

  /** Undoes the most recent deployment that has not been undone, and returns the restored types. */
  List<WorkflowType<?, ?>> rollBack() {
    if (rollbacks.isEmpty()) {
      throw new IllegalStateException(
          "there is no deployment to roll back; call deploy or deployTo first");
    }
    Map<Integer, List<WorkflowType<?, ?>>> previous = rollbacks.pop();
    previous.forEach(this::restartWith);
    return previous.values().stream().flatMap(List::stream).toList();
  }

  private void restartWith(int node, List<WorkflowType<?, ?>> types) {
    if (faults != null) {
      // A node that is down could not flush its state.
      faults.setArmed(false);
    }
    yieldToTestFault();
    recordTestAction("redeploys n" + node);
    flushState(node);
    setup.deployed.put(node, types);
    userErrors.deployed(types);
    control.kill(node);
    control.restart(node);
    announce(node);
    long end = control.committed();
    await(
        "the nodes to catch up",
        () ->
            IntStream.rangeClosed(1, size)
                .allMatch(each -> !isConnected(each) || applied(each) >= end));
    if (faults != null) {
      faults.setArmed(true);
    }
  }

  /**
   * Flushes a node's applied state, so that its next process does not replay finished runs, which
   * the newly deployed code need not support. A real node loads no shadows until it has caught up;
   * a simulated one does.
   */
  private void flushState(int node) {
    long end = control.committed();
    await(
        "node " + node + " to catch up",
        () -> control.active() == 0 || !isConnected(node) || applied(node) >= end);
    if (control.isUp(node)) {
      engine(node).makeDurable();
    }
  }

  /** Whether the node is up and, if there is a leader, not partitioned from it. */
  private boolean isConnected(int node) {
    int leader = control.active();
    return control.isUp(node) && (leader == 0 || leader == node || control.reaches(leader, node));
  }

  private boolean areSlotsDistributed() {
    return IntStream.rangeClosed(1, size)
        .allMatch(node -> engine(node).ownership().share() > MIN_SHARE / size);
  }

  WorkflowEngine engine(int node) {
    return Objects.requireNonNull(control.engine(node));
  }

  int size() {
    return size;
  }

  SimulatedWorkers workers() {
    return workers;
  }

  ExternalCalls externalCalls() {
    return externalCalls;
  }

  /** Runs clients until all have ended, or one has failed. */
  void runConcurrently(List<Runnable> bodies) {
    List<FutureTask<?>> outcomes = bodies.stream().<FutureTask<?>>map(clients::start).toList();
    Predicate<FutureTask<?>> hasFailed = each -> each.state() == Future.State.FAILED;
    await(
        "the end of the concurrent clients",
        () -> outcomes.stream().allMatch(Future::isDone) || outcomes.stream().anyMatch(hasFailed));
    for (FutureTask<?> outcome : outcomes) {
      if (hasFailed.test(outcome)) {
        throw VirtualCluster.<RuntimeException>rethrow(outcome.exceptionNow());
      }
    }
  }

  BackgroundJobs jobs() {
    return jobs;
  }

  /** Lets the background jobs go before a request, as the outbox's committed rows must. */
  void awaitJobs() {
    if (!jobs.isIdle() && (callers.isCalledFromEffect() || !jobs.isRunning())) {
      await("the outbox's dispatch", jobs::isIdle);
    }
  }

  ClusterControl control() {
    return control;
  }

  /** The wall clock of the whole cluster, in milliseconds since the epoch. */
  long nowMs() {
    return control.nowMs(1);
  }

  /** Returns the steps that a node has applied, in order, including reapplied ones. */
  List<Step> steps(int node) {
    return steps.getOrDefault(node, List.of());
  }

  /**
   * Skips no time shortly before a step, counted from 1, of an identical earlier session. A skip
   * ends all leases, and an owner that is isolated without one executes no side effect.
   */
  void renewLeasesBefore(int step, Session earlier) {
    leasesNeededAtMs = earlier.stepTimesMs.get(step - 1);
  }

  /** Keeps other owners from taking several steps while the leader, which counts them, stalls. */
  void keepLeaderUpToDate() {
    if (setup.everyNode) {
      applyMayStall = false;
      awaitCatchUp();
    }
  }

  /** Sets an action that runs between events while the test waits for an update's result. */
  void observeUpdates(Runnable observer) {
    updateObserver = observer;
  }

  void awaitUpdate(BooleanSupplier done) {
    boolean isObserved = !callers.isCalledFromEffect();
    await(
        "the client's response",
        () -> {
          if (isObserved && !done.getAsBoolean()) {
            updateObserver.run();
          }
          return done.getAsBoolean();
        });
  }

  void recordEffectArguments() {
    effectArguments = new EffectArguments();
  }

  EffectArguments effectArguments() {
    return Objects.requireNonNull(effectArguments);
  }

  EffectCrashes effectCrashes() {
    return effectCrashes;
  }

  /** Returns the number of snapshots that all nodes have installed. */
  long snapshotsInstalled() {
    return marks.count(Mark.SNAPSHOT_INSTALLED);
  }

  /** Up to which index a node has applied the log; 0 if it is down. */
  long applied(int node) {
    WorkflowEngine engine = control.engine(node);
    return engine == null ? 0 : engine.status().appliedIndex();
  }

  private long highestApplied() {
    return IntStream.rangeClosed(1, size).mapToLong(this::applied).max().orElse(0);
  }

  /**
   * Returns a workflow's owner once it has applied everything that any node had applied before this
   * call. This stands in for the read barrier of a real node.
   */
  int awaitUpToDateOwner(String workflowId) {
    long end = highestApplied();
    await(
        "an up-to-date owner for " + workflowId,
        () -> {
          int owner = control.ownerOf(workflowId);
          return owner != 0 && applied(owner) >= end;
        });
    return control.ownerOf(workflowId);
  }

  /** Like {@link #awaitUpToDateOwner}, for the leader. An owner can apply an entry before it. */
  int awaitUpToDateLeader() {
    long end = highestApplied();
    await("a leader", () -> control.active() != 0 && applied(control.active()) >= end);
    return control.active();
  }

  /** Advances time until every node reaches the currently highest applied index. */
  void awaitCatchUp() {
    long end = highestApplied();
    await(
        "all nodes to catch up",
        () -> IntStream.rangeClosed(1, size).allMatch(node -> applied(node) >= end));
  }

  /** Advances time until {@code done} holds. On a timeout, explains why the run has not ended. */
  void awaitEnd(String workflowId, BooleanSupplier done) {
    if (callers.isCalledFromEffect()) {
      awaitEndOrOperator(workflowId, done);
      return;
    }
    long deadline = world.nowNanos() + WAIT_TIMEOUT.toNanos();
    awaitEndOrOperator(
        workflowId,
        () -> {
          if (done.getAsBoolean()) {
            return true;
          }
          OperatorWaits.Wait wait =
              world.nowNanos() > deadline
                  ? operatorWaits.find(workflowId)
                  : operatorWaits.hopeless(workflowId);
          if (wait != null) {
            throw new AssertionError(wait.message(), wait.cause());
          }
          return false;
        });
  }

  /** Like {@link #awaitEnd}, but a step that waits for an operator does not fail the test. */
  void awaitEndOrOperator(String workflowId, BooleanSupplier done) {
    await(
        () -> "workflow " + workflowId + " has not ended",
        () -> userErrors.unfinished(workflowId),
        done);
    awaitLateCalls();
  }

  /** Keeps a test from checking its fake service before an interrupted call has taken effect. */
  void awaitLateCalls() {
    if (faults != null && callers.isCalledFromEffect()) {
      // The plan's delays would make this step time out too.
      return;
    }
    // A paused node interrupts its steps only when it resumes.
    awaitHealing();
    awaitUntil(externalCalls.lastInterruptedDueMs(), () -> false);
  }

  /** Advances time until the external calls that are now in flight have taken effect. */
  void awaitExternalCalls() {
    awaitUntil(externalCalls.lastDueMs(), () -> false);
  }

  /** Runs events, skipping idle time, until the condition holds. */
  void await(String what, BooleanSupplier done) {
    await(() -> what + " did not occur in time", () -> "", done);
  }

  private void await(Supplier<String> what, Supplier<String> why, BooleanSupplier done) {
    long deadline = world.nowNanos() + WAIT_TIMEOUT.toNanos();
    runSkippingIdleTime(Long.MAX_VALUE, () -> done.getAsBoolean() || world.nowNanos() > deadline);
    if (!done.getAsBoolean()) {
      throw new AssertionError(
          what.get()
              + " within "
              + WAIT_TIMEOUT.toMinutes()
              + " simulated minutes"
              + why.get()
              + cluster.describeNodes());
    }
  }

  /**
   * Runs events until the condition holds or a wall-clock deadline passes. Returns whether it
   * holds.
   */
  boolean awaitUntil(long untilMs, BooleanSupplier done) {
    runSkippingIdleTime(untilMs, () -> done.getAsBoolean() || nowMs() >= untilMs);
    return done.getAsBoolean();
  }

  /** Advances wall-clock time. */
  void advance(Duration duration) {
    if (duration.isNegative()) {
      LOG.warn("advance({}) has no effect, because virtual time cannot go back", duration);
    }
    awaitUntil(nowMs() + duration.toMillis(), () -> false);
  }

  /** Runs events, without skipping time, until the condition holds or the duration has passed. */
  boolean runFor(Duration duration, BooleanSupplier done) {
    long until = world.nowNanos() + duration.toNanos();
    BooleanSupplier stopCondition = () -> world.nowNanos() >= until || done.getAsBoolean();
    if (callers.isCalledFromEffect()) {
      callers.await(Long.MAX_VALUE, false, stopCondition);
    } else {
      callers.enter(() -> {
        for (jobs.runDue(); !stopCondition.getAsBoolean(); jobs.runDue()) {
          runEvent(until);
        }
      });
    }
    return done.getAsBoolean();
  }

  /** Runs events until the condition holds. Skips idle time, but not past {@code untilMs}. */
  private void runSkippingIdleTime(long untilMs, BooleanSupplier stopCondition) {
    if (callers.isCalledFromEffect()) {
      callers.await(untilMs, ConcurrentClients.isCurrentThread(), stopCondition);
    } else {
      callers.enter(() -> {
        for (jobs.runDue(); !stopCondition.getAsBoolean(); jobs.runDue()) {
          long nextMs = Math.min(externalCalls.nextDueMs(), jobs.nextDueMs());
          step(Math.min(untilMs, Math.min(callers.untilMs(), nextMs)));
        }
      });
    }
  }

  /** Skips idle time up to {@code untilMs} at most, and runs one event. */
  private void step(long untilMs) {
    if (nowMs() < leasesNeededAtMs) {
      untilMs = Math.min(untilMs, leasesNeededAtMs - LEASE_RENEWAL_MS);
    }
    boolean isDowntime = false;
    if (faults != null) {
      isDowntime = faults.nodeFaults().isDowntime();
      untilMs = Math.min(untilMs, faults.nodeFaults().downUntilMs());
    }
    boolean isOutage =
        (isDowntime || world.nowNanos() - lastQuorumNanos > OUTAGE_BEFORE_SKIP_NANOS)
            && !control.hasQuorum();
    // A skip would stretch a fault of two seconds over the next timer, which may be a month away.
    boolean isHealed = faults == null || faults.nodeFaults().isHealed();
    long skipNanos = 0;
    if (isHealed && (isOutage || control.isIdle())) {
      long alarm = isOutage ? -1 : control.nextAlarmNanos();
      long maxSkipNanos =
          untilMs == Long.MAX_VALUE ? Long.MAX_VALUE : (untilMs - nowMs()) * 1_000_000;
      long skip = Math.min(alarm < 0 ? Long.MAX_VALUE : alarm, maxSkipNanos);
      if (skip >= MIN_SKIP_NANOS
          && skip < Long.MAX_VALUE
          && !workers.isBusy()
          && (clients.running() == 0 || clients.running() == callers.idleClients())
          && !isSkippingPaused()) {
        skipNanos = skip;
      }
    }
    if (faults != null && !isDowntime) {
      skipNanos = faults.limitSkipNanos(skipNanos);
    }
    if (skipNanos > 0) {
      control.skipTime(skipNanos);
      if (setup.everyNode) {
        pausedUntilNanos =
            Math.max(pausedUntilNanos, world.nowNanos() + SKIP_INTERVAL_WITH_OWNERS_NANOS);
      }
    }
    runEvent(world.nowNanos() + 1_000_000_000);
  }

  /**
   * Whether time skipping is paused. Runs are evicted only after waiting long enough in Raft time.
   * Until then, their periodic checks hide whether any real timer is pending. So skipping pauses
   * some time after the last commit, and then at growing intervals.
   */
  private boolean isSkippingPaused() {
    if (control.committed() != committed) {
      committed = control.committed();
      skips = 0;
      pauseAfterSkips = SKIPS_BEFORE_FIRST_PAUSE;
    }
    if (++skips == pauseAfterSkips) {
      pauseAfterSkips *= 8;
      pausedUntilNanos = world.nowNanos() + SKIP_PAUSE_NANOS;
    }
    return world.nowNanos() < pausedUntilNanos;
  }

  private void runEvent(long untilNanos) {
    try {
      world.step(untilNanos);
    } catch (IllegalStateException stopped) {
      if (world.isIntruded()) {
        // The code may have been waiting for a thread whose call was rejected.
        String illegalCall = callers.illegalCallMessage();
        throw new AssertionError(
            illegalCall != null ? illegalCall : userErrors.blocking(), stopped);
      }
      throw stopped;
    }
    if (control.hasQuorum()) {
      lastQuorumNanos = world.nowNanos();
    }
    int nodeToKill = effectCrashes.next();
    if (nodeToKill != 0) {
      control.kill(nodeToKill);
      world.after(DOWN_NANOS, nodeToKill, EventKind.PROCESS, () -> control.restart(nodeToKill));
    }
    if (faults != null) {
      faults.injectDueFaults();
    }
    externalCalls.processDue();
    callers.wakeWaiters();
    check();
  }

  /** Lets the shadows catch up. */
  void awaitShadows() {
    runFor(CATCH_UP_TIMEOUT, control::isIdle);
  }

  /**
   * Ends a test by letting the shadows catch up, which exposes any divergence. It skips no time,
   * fires no timer and starts no new side effect.
   */
  void end() {
    if (faults != null) {
      faults.setArmed(false);
    }
    jobs.cancelAll();
    control.stopTimersAndEffects();
    awaitShadows();
    userErrors.reportDeferredDivergence();
    check();
    externalCalls.checkUnreadReplies();
  }

  /** Fails on an error in the user's code, or if Raftoral has violated an invariant. */
  void check() {
    String userError =
        callers.illegalCallMessage() == null
            ? userErrors.divergence()
            : callers.illegalCallMessage();
    userError = userError == null ? userErrors.bug() : userError;
    userError = userError == null ? userErrors.forbiddenMutation() : userError;
    userError = userError == null ? userErrors.handlerFailure() : userError;
    if (userError != null) {
      throw new AssertionError(envelopes.showText(userError));
    }
    Violation violation = cluster.checks().violation();
    if (violation != null) {
      throw new AssertionError("Raftoral itself has failed (please report this): " + violation);
    }
  }

  OperatorWaits operatorWaits() {
    return operatorWaits;
  }

  UserErrors userErrors() {
    return userErrors;
  }

  /** The user's workflows on every node. */
  private final class Setup implements EngineSetup {
    private final List<WorkflowType<?, ?>> types;

    /** The types of the nodes that were deployed to; the others have {@link #types}. */
    private final Map<Integer, List<WorkflowType<?, ?>>> deployed = new TreeMap<>();

    /** The types that were deployed since the last deployment to all nodes began. */
    private final Map<WorkflowType<?, ?>, WorkflowType<?, ?>> rollingOut = new HashMap<>();

    private final IdentityHashMap<WorkflowType<?, ?>, Integer> fingerprints =
        new IdentityHashMap<>();

    /** The runtime of each node's latest process. */
    private final Map<Integer, SimRuntime> processes = new HashMap<>();

    private final ProcessTypes processTypes;
    private final List<WorkflowInterceptor> interceptors;
    private final NodeListener listener;
    private final EngineThreads.Kind threads;
    private final boolean everyNode;
    private final UnaryOperator<EngineConfig> engineConfig;
    private final long electionMs;

    private final Envelopes envelopes;

    /** The latest process generation. */
    private long generations;

    /** The newest format that all nodes supported when they first started. */
    private int initialFormat = Format.NEWEST;

    private Setup(SimulatedCluster.Builder settings, long electionMs, Envelopes envelopes) {
      types = forEveryNode(settings.types).toList();
      processTypes = settings.processTypes;
      interceptors = settings.interceptors;
      listener = settings.listener;
      threads = settings.threads;
      everyNode = settings.owners.equals(Owners.EVERY_NODE);
      engineConfig = settings.engineConfig;
      this.electionMs = electionMs;
      this.envelopes = envelopes;
    }

    /** Removes placement restrictions, because all simulated nodes are alike. */
    private static Stream<WorkflowType<?, ?>> forEveryNode(List<WorkflowType<?, ?>> types) {
      return types.stream().map(type -> type.withRunsOn(WorkflowType.EVERY_NODE));
    }

    private static List<WorkflowType<?, ?>> replace(
        List<WorkflowType<?, ?>> types, List<WorkflowType<?, ?>> changed) {
      Stream<WorkflowType<?, ?>> unchangedTypes =
          types.stream()
              .filter(old ->
                  changed.stream()
                      .noneMatch(each ->
                          each.name().equals(old.name()) && each.version() == old.version()));
      return Stream.concat(unchangedTypes, changed.stream()).toList();
    }

    /**
     * Gives a deployed type a new fingerprint, unless it continues the rollout of an equal type.
     */
    private WorkflowType<?, ?> assignFingerprint(WorkflowType<?, ?> type) {
      WorkflowType<?, ?> rolloutType = rollingOut.computeIfAbsent(type, first -> first);
      fingerprints.putIfAbsent(rolloutType, fingerprints.size() + 2);
      return rolloutType;
    }

    @Override
    public int fingerprint(int node, WorkflowType<?, ?> type) {
      // A process may have its own copy of the deployed type.
      return typesOf(node).stream()
          .filter(each -> each.name().equals(type.name()) && each.version() == type.version())
          .findFirst()
          .map(fingerprints::get)
          .orElse(1);
    }

    private List<WorkflowType<?, ?>> typesOf(int node) {
      return deployed.getOrDefault(node, types);
    }

    @Override
    public EngineConfig config(int node, SimRandom random) {
      List<WorkflowInterceptor> allInterceptors = new ArrayList<>(interceptors);
      allInterceptors.add(operatorWaits);
      if (stepRecorder != null) {
        allInterceptors.add(stepRecorder);
      }
      EngineConfig config =
          engineConfig.apply(
              EngineConfig.of("simulated", "n" + node, SimCluster.GROUP)
                  .withSharing(
                      new EngineConfig.Sharing(
                          everyNode, new Holder(node, ++generations), electionMs, Set.of()))
                  .withInterceptors(allInterceptors)
                  .withEnvelopes(envelopes));
      initialFormat = Math.min(initialFormat, config.format());
      return config;
    }

    @Override
    public List<WorkflowType<?, ?>> types(int node, SimRuntime runtime) {
      runtime.connectTo(externalCalls);
      processes.put(node, runtime);
      return typesOf(node).stream()
          .<WorkflowType<?, ?>>map(type -> processTypes.in(runtime, type))
          .toList();
    }

    @Override
    public void died(int node) {
      if (faults != null) {
        externalCalls.abandonCallsOf(Objects.requireNonNull(processes.get(node)));
      }
    }

    @Override
    public void bound(WorkflowEngine engine) {
      engine.setDivergenceReporter(report ->
          userErrors.deferDivergence(
              Integer.parseInt(report.divergence().node().substring(1)),
              report.workflowId(),
              report.divergence().problem()));
    }

    @Override
    public boolean applyMayStall() {
      return applyMayStall;
    }

    /**
     * Workflows and clients see only lower latency when followers commit, but that would move the
     * faults of saved plans to other steps.
     */
    @Override
    public boolean followersCommit() {
      return false;
    }

    @Override
    public boolean clocksAreSet() {
      return false;
    }

    @Override
    public EngineThreads.Kind threads() {
      return threads;
    }

    @Override
    public void atEffect(
        int node, SimRuntime runtime, EngineRuntime.EffectRun effect, boolean bodyReturned) {
      effectCrashes.at(node, runtime, effect, bodyReturned);
      if (faults != null) {
        faults.atStep(node, runtime, effect, bodyReturned);
      }
    }

    @Override
    public void recordWritten(
        int node, StateKey key, byte @Nullable [] before, byte @Nullable [] value) {
      effectCrashes.written(node, key, value);
      if (value != null) {
        operatorWaits.recordWritten(key, value);
      }
      if (stepRecorder != null) {
        stepRecorder.recordWritten(node, key, value);
      }
      if (effectArguments != null && value != null) {
        effectArguments.recordWritten(key, value);
      }
    }

    @Override
    public NodeListener listener(int node) {
      return new MutationListener() {
        @Override
        public void changedInPlace(String workflowType, String variable) {
          userErrors.changedInPlace(workflowType, variable);
        }

        @Override
        public void warned(String workflowId, long run, RunWarning warning) {
          if (stepRecorder != null) {
            stepRecorder.warned(node, workflowId, run, warning);
          }
          userErrors.warned(node, workflowId, warning);
        }

        @Override
        public void activated(String name, long term) {
          if (timeline != null) {
            timeline.add(node, FaultTimeline.EventType.LEADER, "becomes leader");
          }
          listener.activated(name, term);
        }

        @Override
        public void deactivated(String name, long term) {
          listener.deactivated(name, term);
        }

        @Override
        public void checkpointApplied(String name, String workflowId, long position, long term) {
          steps.computeIfAbsent(node, any -> new ArrayList<>()).add(new Step(workflowId, position));
          if (steps(node).size() > stepTimesMs.size()) {
            stepTimesMs.add(nowMs());
          }
          listener.checkpointApplied(name, workflowId, position, term);
        }

        @Override
        public void runBlocked(String name, String workflowId, RunProblem problem) {
          listener.runBlocked(name, workflowId, problem);
          blocked(node, workflowId, problem);
        }
      };
    }
  }

  /** Handles a blocked replica. A divergence is reported as an error in the user's code. */
  private void blocked(int node, String workflowId, RunProblem problem) {
    if (problem.kind() == RunProblem.Kind.DIVERGED) {
      userErrors.diverged(node, workflowId, problem);
    } else if (problem.message().contains("; this exception indicates a bug")) {
      userErrors.blockedOnBug(workflowId, problem);
    } else if (!EXPECTED_BLOCK.matcher(problem.message()).find()) {
      // A replica that waits for the test's codec or for fixed code is no violation.
      cluster.violated(
          Invariant.I9_JOURNAL, node, "an unblocked replica of " + workflowId, problem.message());
    }
  }

  /** The crashes that a test has scheduled at side effects. */
  static final class EffectCrashes {
    /** A scheduled crash. */
    record Plan(EffectMoment moment, String effect) {
      @Override
      public String toString() {
        return moment + " effect " + effect;
      }
    }

    /** An effect whose body has returned, and whose leader dies when the outcome is recorded. */
    private record ReturnedEffect(Plan plan, int node, EffectRun effect) {}

    private final List<Plan> plans = new ArrayList<>();
    private @Nullable ReturnedEffect returnedEffect;
    private int nodeToKill;

    void add(EffectMoment moment, String effect) {
      plans.add(new Plan(moment, effect));
    }

    /** Returns the crashes that have not happened yet. */
    List<Plan> pendingCrashes() {
      return List.copyOf(plans);
    }

    /**
     * Called before a thread runs an effect's body, and again after it has returned. Does not
     * return if the node is to crash at this point.
     */
    void at(int node, SimRuntime runtime, EffectRun effect, boolean bodyReturned) {
      Plan plan =
          plans.stream()
              .filter(each -> each.effect().equals(effect.name()))
              .findFirst()
              .orElse(null);
      if (plan == null || bodyReturned == (plan.moment() == EffectMoment.BEFORE)) {
        return;
      }
      if (plan.moment() == EffectMoment.AFTER) {
        returnedEffect = new ReturnedEffect(plan, node, effect);
      } else {
        die(plan, node);
        runtime.hold();
      }
    }

    /**
     * Called when a node has written a state record. Triggers an {@link EffectMoment#AFTER} crash
     * if the record holds the effect's outcome.
     */
    void written(int node, StateKey key, byte @Nullable [] value) {
      ReturnedEffect pendingEffect = returnedEffect;
      if (pendingEffect != null
          && node == pendingEffect.node()
          && key.isJournal()
          && key.run() == pendingEffect.effect().run()
          && value != null
          && hasOutcome(key, value, pendingEffect.effect())) {
        returnedEffect = null;
        die(pendingEffect.plan(), node);
      }
    }

    private static boolean hasOutcome(StateKey key, byte[] record, EffectRun effect) {
      // The branch is in the key or, in a cooperative run, in the entry.
      return RecordCodec.decodeJournalEntries(
              key.position(), record, effect.position(), Long.MAX_VALUE, Integer.MAX_VALUE)
          .stream()
          .filter(entry ->
              entry.outcome() instanceof Outcome.EffectDone
                  || entry.outcome() instanceof Outcome.Cancelled)
          .anyMatch(entry -> effect.branch().equals(key.label() + entry.tag().branch().label()));
    }

    private void die(Plan plan, int node) {
      plans.remove(plan);
      nodeToKill = node;
    }

    /** The node that dies now, between two events; 0 if none does. */
    int next() {
      int node = nodeToKill;
      nodeToKill = 0;
      return node;
    }
  }
}
