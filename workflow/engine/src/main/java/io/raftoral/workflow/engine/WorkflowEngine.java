package io.raftoral.workflow.engine;

import io.raftoral.proto.Roster;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogStats;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.engine.cluster.EngineConfig;
import io.raftoral.workflow.engine.cluster.GroupClock;
import io.raftoral.workflow.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.engine.cluster.Proposer;
import io.raftoral.workflow.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.engine.index.RunIndex;
import io.raftoral.workflow.engine.index.Searchable;
import io.raftoral.workflow.engine.lifecycle.Runs;
import io.raftoral.workflow.engine.owners.Courier;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.owners.PermitTimes;
import io.raftoral.workflow.engine.quarantine.CrashGuard;
import io.raftoral.workflow.engine.quarantine.CrashStore;
import io.raftoral.workflow.engine.replica.RunMemory;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.schedule.DueAlarm;
import io.raftoral.workflow.engine.schedule.Scheduler;
import io.raftoral.workflow.engine.state.apply.Applier;
import io.raftoral.workflow.engine.state.apply.OpenBatch;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.engine.state.store.StateImage;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine that executes workflows. It applies the entries that the group commits, and runs each
 * open workflow: actively if this process owns it, and as a shadow otherwise. The leader owns all workflows unless
 * ownership is distributed across the nodes. Clients use {@link #requests()}, {@link #waits()} and {@link #views()}.
 */
public final class WorkflowEngine implements StateMachine {
  private final EngineConfig config;
  private final WorkflowTypes types;
  private final StateStore store;
  private final EngineRuntime runtime;
  private final NodeListener listener;
  private final KeyLayout keys;
  private final Applier applier;
  private final OpenBatch open;
  private final StateReader reader;
  private final Durability durability;
  private final GroupClock clock;
  private final ClusterCapabilities capabilities;
  private final EngineRequests requests;
  private final Waits waits;
  private final EngineViews views;
  private final RunIndex index;
  private final LatencyRecorder.All latencies = new LatencyRecorder.All();

  private final Leadership leadership;
  private final HealthChecks healthChecks = new HealthChecks();

  /** Null until the driver has opened the group. */
  private volatile @Nullable Moving moving;

  private volatile boolean stopped;

  // Written only by the apply thread.
  private volatile long appliedIndex;
  private volatile long snapshotsInstalled;
  private volatile long openRuns;
  private volatile long endedRuns;
  private volatile long asleepRuns;
  private volatile String clusterId = "";
  private volatile Roster roster = Roster.NONE;
  private volatile ConfState configuration = ConfState.EMPTY;

  /** Runs on the apply thread when the roster has changed. */
  private volatile Runnable onRoster = () -> {};

  /** The components that exist only once the engine is bound to its group. */
  private record Moving(
      Group group, Ownership ownership, Proposer proposer, Runs runs, Scheduler scheduler, DueAlarm<String> queueAlarm, DueAlarm<Holder> holderAlarm, FormatRaise formatRaise) {}

  /** The channel for requests to other nodes. */
  private volatile Courier courier = Courier.NONE;

  private volatile CrashGuard crashGuard;

  /**
   * Opens the engine on the group's state in {@code store}. Nothing runs before {@link #bind}.
   *
   * @param types all workflow types that this node can run
   * @param store owned by the caller, which must close it after the engine
   */
  public WorkflowEngine(
      EngineConfig config,
      List<WorkflowType<?, ?>> types,
      StateStore store,
      EngineRuntime runtime,
      NodeListener listener) {
    this.config = config;
    this.types = new WorkflowTypes(types);
    this.runtime = runtime;
    this.listener = listener;
    crashGuard = new CrashGuard(config, runtime, null, false);
    keys = new KeyLayout(config.group());
    applier = new Applier(keys, store);
    open = new OpenBatch(applier, store, failure -> moving().group.fail("the state could not be written", failure));
    this.store = open.store();
    reader = applier.reader(this.store);
    clock = new GroupClock(runtime);
    clock.applied(applier.meta().clockMs());
    capabilities = new ClusterCapabilities(this.types, config.sharing().labels());
    capabilities.replaced(reader.nodes());
    Searchable searchable = new Searchable(reader, this.types::searchable, this.types.searchable(), config.envelopes());
    requests = new EngineRequests(config, this.types, capabilities, reader, clock);
    waits = new Waits(reader, this::isAwake);
    index = new RunIndex(config.node(), reader, searchable, config.limits().maxIndexBytes(), runtime.nowMs());
    RunFinder finder = new RunFinder(reader, index, searchable, clock, this::runs);
    views = new EngineViews(config, this.types, capabilities, reader, finder, index, clock, this::runs);
    // Everything in a store that was just opened is durable.
    durability = new Durability(this.store, runtime, config.flushBytes(), applier.applied().index());
    leadership = new Leadership(runtime, applier.applied().term());
    groupChanged();
    published();
  }

  /**
   * Binds the engine to its group and resumes the open runs. Call this right after the driver has opened the group.
   */
  public void bind(Group group) {
    EngineConfig.Sharing sharing = config.sharing();
    Ownership ownership =
        new Ownership(
            runtime,
            new PermitTimes(sharing.electionMs()),
            group,
            (node, request) -> courier.ask(node, request),
            sharing.self(),
            sharing.everyNode(),
            applier.owners(),
            applier.applied(),
            clock::nowMs,
            capabilities,
            this::give);
    Proposer proposer = new Proposer(group, ownership, runtime, latencies);
    Runs runs =
        new Runs(
            config, capabilities, runtime, group, proposer, ownership, applier.reader(open.store(Runs::readFailed)), listener, clock, latencies,
            applier.meta().clusterId(), crashGuard);
    moving =
        new Moving(
            group,
            ownership,
            proposer,
            runs,
            new Scheduler(runtime, proposer, reader, capabilities, clock, requests::admits),
            new DueAlarm<>(runtime, proposer, clock, Command.QueueDue::new),
            new DueAlarm<>(runtime, proposer, clock, Command.LosePlaces::new),
            new FormatRaise(runtime, proposer, capabilities, clock));
    requests.bind(proposer, ownership, runs);
    healthChecks.register("run-memory", NodeProblem.Severity.DEGRADED, runs.memory()::healthProblem);
    healthChecks.register("quarantined-runs", NodeProblem.Severity.DEGRADED, crashGuard::healthProblem);
    ownership.permit().leave("safe mode", crashGuard.isSafeMode());
    runs.begin(reader.awake());
    new CatchUpWatch(runtime, group, leadership, waits, crashGuard, runs::recovered).start();
    queuesRestored();
    ownership.look();
  }

  private @Nullable Runs runs() {
    Moving now = moving;
    return now == null ? null : now.runs;
  }

  /**
   * Whether this node has a replica of the run in memory, which implies that the run is open. Does not read the store.
   */
  public boolean isAwake(String workflowId, long run) {
    Runs bound = runs();
    return bound != null && bound.isAwake(workflowId, run);
  }

  /** Hands off up to {@code slots} slots to another process. Only slots with no work in flight are chosen. */
  void give(Holder to, int slots, BitSet of) {
    moving().runs.give(to, slots, of);
  }

  private Moving moving() {
    Moving now = moving;
    if (now == null) {
      throw new IllegalStateException("the engine was used before it was bound to its group");
    }
    return now;
  }

  // ------------------------------------------------------------------------------------------- any thread

  /** Returns the entry point for requests that change state. */
  public EngineRequests requests() {
    return requests;
  }

  /** Returns the entry point for waiting until an event is applied on this node. */
  public Waits waits() {
    return waits;
  }

  /** Returns read access to the state that this node has applied. */
  public EngineViews views() {
    return views;
  }

  /** Returns the registry in which components report conditions that limit this node. */
  public HealthChecks healthChecks() {
    return healthChecks;
  }

  /** Returns the registry of latency listeners. */
  public LatencyRecorder.All latencies() {
    return latencies;
  }

  /** Sets the callback that forwards the divergences of this node's replicas to the leader. It must be fast. */
  public void reportDivergences(Consumer<Request.Diverged> told) {
    moving().runs.reportDivergences(told);
  }

  /** Returns the clock that workflows see. */
  public GroupClock clock() {
    return clock;
  }

  /**
   * Returns the names and addresses of the members, as applied on this node. The revision is 0 if they never changed.
   */
  public Roster roster() {
    return roster;
  }

  /** The cluster's random ID as applied on this node; empty until the first leader has assigned it. */
  public String clusterId() {
    return clusterId;
  }

  /** Sets the task that runs on the apply thread whenever the roster has changed. It must be fast. */
  public void onRoster(Runnable task) {
    onRoster = task;
  }

  /** Sets the channel for requests to other nodes. Call this before {@link #bind}. */
  public void courier(Courier way) {
    courier = way;
  }

  /**
   * Protects the node against runs that kill its process; see {@link CrashGuard}. Call this before {@link #bind}.
   *
   * @param safeMode whether to execute no workflow code at all
   */
  public void guardAgainstCrashes(CrashStore crashes, boolean safeMode) {
    crashGuard = new CrashGuard(config, runtime, crashes, safeMode);
  }

  /** Whether this node executes no workflow code. */
  public boolean isSafeMode() {
    return crashGuard.isSafeMode();
  }

  /** Serves an ownership request from another node. */
  public CompletableFuture<Answer> serve(Request.OfOwner request) {
    return moving().ownership.serve(request);
  }

  /** Whether no run has started yet and the initial distribution of slots across the nodes is still in progress. */
  public boolean isSharingOut() {
    return openRuns + endedRuns == 0 && capabilities.isSharingOut();
  }

  /**
   * Raises the format of a group in which no run has started, without waiting for members that have never been up. A
   * newly bootstrapped cluster can then use every feature of this release, and include its cluster ID in idempotency
   * keys, before its last node has started.
   *
   * @return whether the group is new, that is, has no runs
   */
  public boolean foundWithoutSilentMembers() {
    if (openRuns + endedRuns > 0) {
      return false;
    }
    moving().formatRaise.lookAtThoseSeen();
    return true;
  }

  /** Returns the component that tracks which workflows this process owns. */
  public Ownership ownership() {
    return moving().ownership;
  }

  /** Returns this node's view of the group's leader. */
  public Leadership leadership() {
    return leadership;
  }

  /** Returns the number of received snapshots that have replaced this node's state. */
  public long snapshotsInstalled() {
    return snapshotsInstalled;
  }

  /** Returns the latency from proposing a command on this node to applying it here, in microseconds. */
  public LogStats.Histogram commandMicros() {
    return moving().proposer.micros();
  }

  /** Returns the voters and learners, as applied on this node. */
  public ConfState configuration() {
    return configuration;
  }

  /** Returns the engine's current status. This is cheap. */
  public EngineStatus status() {
    Runs bound = runs();
    return new EngineStatus(
        bound != null && moving().proposer.leads(),
        leadership.term(),
        appliedIndex,
        durability.durableIndex(),
        openRuns,
        endedRuns,
        asleepRuns,
        bound == null ? 0 : bound.awake(),
        bound == null ? 0 : bound.blocked(),
        bound == null ? 0 : bound.longestBlockedMs(),
        bound == null ? 0 : bound.stuck(),
        bound == null ? 0 : bound.effectsInFlight(),
        bound == null ? 0 : bound.oldestEffectMs(),
        bound == null ? 0 : bound.leftEffects(),
        config.limits().maxOpenRuns(),
        requests.isOverloaded(),
        requests.refusedStarts(),
        bound == null ? 0 : bound.divergences(),
        bound == null ? 0 : moving().ownership.share(),
        bound == null ? 0 : moving().ownership.received(),
        bound == null ? 0 : moving().scheduler.failing(),
        bound == null ? RunMemory.Usage.NONE : bound.memory().usage(),
        crashGuard.quarantinedRuns());
  }

  /** Computes a digest of the whole replicated state, in time proportional to its size. */
  public StateImage.Digest stateDigest() {
    return StateImage.digest(keys, store);
  }

  /**
   * Whether the calling thread is applying entries or writing their results, and so holds the lock of the open batch.
   */
  public boolean isWritingHere() {
    return open.isInUseHere();
  }

  /**
   * Starts no more at-most-once side effects, and returns whether those in flight have finished; see
   * {@link Runs#drained}.
   */
  public boolean drained() {
    Runs bound = runs();
    return bound == null || bound.drained();
  }

  /** Stops side effects permanently, because the node is about to close. */
  public void stopEffects() {
    Runs bound = runs();
    if (bound != null) {
      bound.stopEffects();
    }
  }

  /**
   * Transfers leadership to {@code node}. Following the rule <b>Transfer</b>, side effects are stopped first and never
   * restart in this term. Always request a transfer through this method, not directly from the group.
   */
  public void transferLeadership(long node) {
    Moving now = moving;
    if (now == null || stopped) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE, "node " + config.node() + " is not running; ask another one");
    }
    leadership.transfer(now.group, now.proposer, now.runs, node);
  }

  // --------------------------------------------------------------------------------------- state machine

  @Override
  public SnapshotMetadata applied() {
    return applier.applied();
  }

  @Override
  public void founded(ConfState members) {
    applier.founded(members);
    groupChanged();
  }

  @Override
  public void apply(List<Committed> batch) {
    apply(batch, false);
  }

  /**
   * Like {@link #apply(List)}, with an option for callers that inspect the underlying store directly.
   *
   * @param writesAtOnce whether to write the entries to the store before notifying any listener; see {@link OpenBatch}
   */
  public void apply(List<Committed> batch, boolean writesAtOnce) {
    if (stopped || batch.isEmpty()) {
      return;
    }
    durability.check();
    long bytes = bytes(batch);
    List<Applied> events = open.apply(batch, bytes, writesAtOnce);
    if (applier.hasChangedGroup()) {
      moving().runs.clusterId(applier.meta().clusterId());
    }
    clock.applied(applier.meta().clockMs());
    Runs bound = moving().runs;
    for (Applied event : events) {
      bound.applied(event);
      index.applied(event);
      tell(event);
    }
    applier.revisions(bound::revised);
    bound.appliedAll();
    durability.written(applier.applied().index(), bytes);
    if (applier.hasChangedGroup()) {
      if (roster.revision() != applier.roster().revision()) {
        // Flush now: without its peers' addresses, a node could not fetch the state that it loses in a crash.
        durability.flushNow();
      }
      groupChanged();
    }
    published();
    moving().proposer.applied(appliedIndex);
    moving().ownership.applied(batch);
    activateIfDue();
    open.writeIfLarge();
  }

  private static long bytes(List<Committed> batch) {
    long bytes = 0;
    for (Committed entry : batch) {
      if (entry instanceof Committed.Commands commands) {
        bytes += commands.sizeBytes();
      }
    }
    return bytes;
  }

  private void tell(Applied event) {
    switch (event) {
      case Applied.Started started -> {
        requests.applied(started);
        if (started.created()) {
          listener.checkpointApplied(config.node(), started.info().workflowId(), 0, started.term());
        }
      }
      case Applied.Advanced advanced -> {
        for (JournalEntry entry : advanced.entries()) {
          listener.checkpointApplied(config.node(), advanced.info().workflowId(), entry.position(), entry.author().epoch());
        }
      }
      case Applied.Requested requested -> requests.applied(requested);
      case Applied.Answered answered -> waits.answered(answered);
      case Applied.Ended ended -> {
        waits.ended(ended);
        if (actsFor(ended)) {
          latencies.runEnded(ended.info().type(), ended.status(), ended.tookMs());
        }
      }
      case Applied.Announced announced -> capabilities.announced(announced.node());
      case Applied.Rescheduled schedule -> moving().scheduler.changed(schedule);
      case Applied.QueueDue due -> {
        moving().queueAlarm.due(due.queue(), due.dueMs());
        latencies.queueSeen(due.queue());
      }
      case Applied.HolderSeen seen -> moving().holderAlarm.due(seen.holder(), seen.dueMs());
      default -> {}
    }
  }

  private void queuesRestored() {
    moving().queueAlarm.restored(reader.queuesDue());
    holdersRestored();
  }

  private void holdersRestored() {
    long nowMs = clock.nowMs();
    Map<Holder, Long> silent = new HashMap<>();
    reader.placeHolders().forEach(seen -> silent.put(seen.holder(), seen.dueMs(nowMs)));
    moving().holderAlarm.restored(silent);
  }

  /** Whether this process owned the run when it ended, so that only one node records the run's latency. */
  private boolean actsFor(Applied.Ended ended) {
    Ownership ownership = moving().ownership;
    return ownership.owners().inForce()
        ? ownership.epoch(ended.info().ownerSlot()) != Ownership.PASSIVE
        : leadership.ledLastIn(ended.term());
  }

  private void published() {
    capabilities.owners(applier.owners());
    appliedIndex = applier.applied().index();
    leadership.applied(applier.applied().term());
    openRuns = applier.meta().openRuns();
    endedRuns = applier.meta().endedRuns();
    asleepRuns = applier.meta().asleepRuns();
    clusterId = applier.meta().clusterId();
    waits.appliedUpTo(appliedIndex);
    requests.appliedUpTo(appliedIndex, applier.applied().term(), openRuns - applier.waitingRuns());
  }

  /** Propagates the applied membership, roster and format to the components that depend on them. */
  private void groupChanged() {
    ConfState members = applier.applied().confState();
    capabilities.members(members);
    capabilities.format(applier.meta().format());
    configuration = members;
    roster = applier.roster();
    leadership.voters(members.voters());
    Moving now = moving;
    if (now != null) {
      now.formatRaise.look();
      now.ownership.look();
    }
    onRoster.run();
  }

  @Override
  public void roleChanged(RoleChange change) {
    moving().proposer.roleChanged();
    leadership.changed(change);
    moving().ownership.role(change);
    if (stopped) {
      return;
    }
    Runs bound = moving().runs;
    bound.leads(change.leader());
    long active = moving().proposer.ledTerm();
    if (active != Proposer.PASSIVE && (!change.leads() || active != change.term())) {
      bound.deactivate();
      listener.deactivated(config.node(), active);
    }
    activateIfDue();
  }

  /** Activates this node once it is the leader and has applied an entry of its own term. */
  private void activateIfDue() {
    Runs bound = moving().runs;
    long term = leadership.term();
    if (leadership.role().leads() && !moving().proposer.leads() && applier.applied().term() == term) {
      bound.activate(term);
      moving().scheduler.activate();
      moving().queueAlarm.activate();
      holdersRestored();
      moving().formatRaise.activated();
      listener.activated(config.node(), term);
    }
  }

  @Override
  public SnapshotStaging stage(SnapshotMetadata metadata) {
    return new StateImage.Staging(keys, store, metadata);
  }

  @Override
  @SuppressWarnings("NonAtomicVolatileUpdate") // only the apply thread writes
  public void restore(SnapshotStaging staging) {
    if (stopped) {
      return;
    }
    durability.check();
    open.write();
    applier.restore((StateImage.Staging) staging);
    moving().runs.clusterId(applier.meta().clusterId());
    durability.durable(applier.applied().index());
    clock.applied(applier.meta().clockMs());
    capabilities.replaced(reader.nodes());
    moving().ownership.owners(applier.owners());
    moving().runs.restored(reader.awake());
    moving().runs.ownershipChanged();
    moving().ownership.restored(applier.applied().index(), applier.applied().term());
    moving().scheduler.activate();
    queuesRestored();
    reader.queues(clock.nowMs()).forEach(queue -> latencies.queueSeen(queue.name()));
    requests.restored();
    waits.restored();
    index.replaced();
    snapshotsInstalled++;
    groupChanged();
    published();
  }

  @Override
  public SnapshotView view() {
    return StateImage.view(keys, store, applier.applied());
  }

  /** Returns a view of the current state that a backup can read in chunks. May be called on any thread. */
  public SnapshotView backupView() {
    return StateImage.view(keys, store);
  }

  @Override
  public long makeDurable() {
    durability.flushNow();
    return durability.durableIndex();
  }

  @Override
  public long durableIndex() {
    return durability.durableIndex();
  }

  // -------------------------------------------------------------------------------------------- shutdown

  /** Stops the engine: side effects are interrupted, threads unwind, and pending requests fail. */
  public void close() {
    stop(false);
    try {
      open.write();
    } catch (StorageException failed) {
      // The store reports the failure again when it is closed, and the unwritten entries are still in the log.
    }
  }

  /** Stops as if the process had been killed: threads are abandoned, and nothing more is proposed. */
  public void kill() {
    stop(true);
  }

  private void stop(boolean abandon) {
    stopped = true;
    Moving now = moving;
    if (now != null) {
      now.ownership.stop();
      now.runs.stop(abandon);
    }
    NodeStoppedException why = new NodeStoppedException("node " + config.node() + " was stopped; ask another one");
    requests.stop(why);
    waits.stop(why);
    index.close();
  }
}
