package io.raftoral.workflow.internal.engine;

import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.LogChecksum;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogStats;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.bytecode.CodeFingerprint;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.Deployments;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.cluster.SharedSettings;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.deploy.ReplayGate;
import io.raftoral.workflow.internal.engine.export.Exports;
import io.raftoral.workflow.internal.engine.index.RunIndex;
import io.raftoral.workflow.internal.engine.index.SearchableFields;
import io.raftoral.workflow.internal.engine.lifecycle.Hold;
import io.raftoral.workflow.internal.engine.lifecycle.JournalReplays;
import io.raftoral.workflow.internal.engine.lifecycle.PayloadCollector;
import io.raftoral.workflow.internal.engine.lifecycle.PayloadFolders;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.owners.LeaseTimes;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.owners.PeerChannel;
import io.raftoral.workflow.internal.engine.owners.SlowNodes;
import io.raftoral.workflow.internal.engine.quarantine.CrashGuard;
import io.raftoral.workflow.internal.engine.quarantine.CrashStore;
import io.raftoral.workflow.internal.engine.read.EngineViews;
import io.raftoral.workflow.internal.engine.read.RunFinder;
import io.raftoral.workflow.internal.engine.read.VariableChanges;
import io.raftoral.workflow.internal.engine.read.Waits;
import io.raftoral.workflow.internal.engine.replica.RunMemory;
import io.raftoral.workflow.internal.engine.request.EngineRequests;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.schedule.DueAlarm;
import io.raftoral.workflow.internal.engine.schedule.Scheduler;
import io.raftoral.workflow.internal.engine.state.apply.Applier;
import io.raftoral.workflow.internal.engine.state.apply.OpenBatch;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.PauseQueues;
import io.raftoral.workflow.internal.wire.Request;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine that executes workflows. It applies the entries that the group
 * commits, and runs each open workflow: actively if this process owns it, and as a shadow
 * otherwise. The leader owns all workflows unless ownership is distributed across the nodes.
 * Clients use {@link #requests()}, {@link #waits()} and {@link #views()}.
 */
public final class WorkflowEngine implements StateMachine {
  private final EngineConfig config;
  private final WorkflowTypes types;
  private final StateStore store;
  private final EngineRuntime runtime;
  private final NodeListener listener;
  private final KeyLayout keys;
  private final Applier applier;
  private final OpenBatch openBatch;
  private final StateReader reader;

  /**
   * Reads only what is already in the store. Unlike {@link #reader}, it does not force the {@link
   * OpenBatch} to be written.
   */
  private final StateReader writtenReader;

  private final Hold hold;
  private final Durability durability;
  private final GroupClock clock;
  private final ClusterCapabilities capabilities;
  private final EngineRequests requests;
  private final Waits waits;
  private final EngineViews views;
  private final RunIndex index;
  private final LatencyRecorder.Composite latencies = new LatencyRecorder.Composite();

  private final Leadership leadership;
  private final HealthChecks healthChecks = new HealthChecks();

  /** Null until the driver has opened the group. */
  private volatile @Nullable BoundComponents components;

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
  private volatile Runnable onRosterChanged = () -> {};

  /** The components that exist only once the engine is bound to its group. */
  private record BoundComponents(
      Group group,
      Ownership ownership,
      Proposer proposer,
      Runs runs,
      Scheduler scheduler,
      DueAlarm<String> queueAlarm,
      DueAlarm<Holder> holderAlarm,
      DueAlarm<Long> stepAlarm,
      FormatUpgrader formatUpgrader,
      Exports exports,
      ReplayGate gate) {}

  /** The channel for requests to other nodes. */
  private volatile PeerChannel peerChannel = PeerChannel.NONE;

  private volatile CrashGuard crashGuard;
  private volatile @Nullable PayloadCollector payloadCollector;
  private volatile String origin = "";
  private volatile ReplayCheck replayCheck = ReplayCheck.OFF;
  private volatile Map<String, HistoryExporter> exporters = Map.of();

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
    this(config, types, store, runtime, listener, type -> CodeFingerprint.of(type.code()));
  }

  /**
   * Opens an engine that takes the hash of each type's code from {@code fingerprints}. The
   * simulator needs this, because its simulated builds all have the same class files.
   */
  public WorkflowEngine(
      EngineConfig given,
      List<WorkflowType<?, ?>> types,
      StateStore store,
      EngineRuntime runtime,
      NodeListener listener,
      ToIntFunction<WorkflowType<?, ?>> fingerprints) {
    config = withOwnPayloadFolder(given, runtime);
    this.types = new WorkflowTypes(types);
    this.runtime = runtime;
    this.listener = listener;

    keys = new KeyLayout(config.group());
    applier = new Applier(keys, store);
    openBatch =
        new OpenBatch(
            applier,
            store,
            failure -> components().group.fail("the state could not be written", failure));
    this.store = openBatch.store();
    reader = applier.reader(this.store);
    writtenReader = new StateReader(keys, store);
    hold = new Hold(writtenReader);
    clock = new GroupClock(runtime);
    clock.applied(applier.meta().clockMs());
    Deployments deployments =
        new Deployments(config.node(), this.types, fingerprints, applier::deployments);
    capabilities = new ClusterCapabilities(this.types, config.sharing().labels(), deployments);
    capabilities.replaceAnnouncements(reader.nodes());
    crashGuard = new CrashGuard(config, runtime, null, capabilities.isStandby());
    SearchableFields searchable =
        new SearchableFields(
            reader, this.types::searchable, this.types.searchable(), config.envelopes());
    requests = new EngineRequests(config, this.types, capabilities, reader, clock);
    VariableChanges changes =
        new VariableChanges(
            reader, this.types, capabilities, config.envelopes(), () -> clusterId + "/" + origin);
    waits = new Waits(reader, this::isAwake, this.types, changes::read);
    index =
        new RunIndex(
            config.node(),
            reader,
            searchable,
            config.limits().maxIndexBytes(),
            runtime.nowMs(),
            runtime.indexesInBackground());
    RunFinder finder = new RunFinder(reader, index, searchable, clock, this::runs);
    views =
        new EngineViews(config, this.types, capabilities, reader, finder, index, clock, this::runs);
    // Everything in a store that was just opened is durable.
    durability =
        new Durability(this.store, runtime, config.flushBytes(), applier.applied().index());
    leadership =
        new Leadership(
            runtime, new LeaseTimes(config.sharing().electionMs()), applier.applied().term());
    onGroupChanged();
    publishAppliedState();
  }

  /**
   * Binds the engine to its group and resumes the open runs. Call this right after the driver has
   * opened the group.
   */
  public void bind(Group group) {
    assemble(group);
    Ownership ownership = components().ownership;
    Runs runs = components().runs;
    requests.bind(components().proposer, ownership, runs);
    healthChecks.register(
        "run-memory", NodeProblem.Severity.DEGRADED, runs.memory()::healthProblem);
    healthChecks.register(
        "quarantined-runs", NodeProblem.Severity.DEGRADED, crashGuard::healthProblem);
    ownership.lease().setDrainReason("safe mode", crashGuard.isSafeMode());
    healthChecks.register("held-workflows", NodeProblem.Severity.DEGRADED, hold::healthProblem);
    healthChecks.register("upgrade", NodeProblem.Severity.UNAVAILABLE, this::upgradeProblem);
    ReplayGate gate = components().gate;
    healthChecks.register("replay-check", NodeProblem.Severity.DEGRADED, gate::problem);
    healthChecks.register(
        "export", NodeProblem.Severity.DEGRADED, components().exports::healthProblem);
    components().exports.update(applier.exporters());

    runs.setBlockedObserver(gate::onReplicaBlocked);
    gate.start();
    startPayloadCollector();
    runs.startReplicas(reader.awakeRuns());
    new CatchUpWatch(runtime, group, leadership, waits, crashGuard, runs::recovered).start();
    restoreQueueAlarms();
    SlowNodes slowNodes = ownership.slowNodes();
    slowNodes.setRoster(roster);
    healthChecks.register("slow-node", NodeProblem.Severity.DEGRADED, slowNodes::slowProblem);
    healthChecks.register(
        "not-serving", NodeProblem.Severity.UNAVAILABLE, slowNodes::notServingProblem);
    ownership.onMembersChanged();
  }

  private @Nullable String upgradeProblem() {
    // A new cluster, or a node that is still catching up, is about to get the newer format.
    boolean isOld = hasRuns() || Format.hasBeenRaised(capabilities.format());
    String missing =
        capabilities.awaitsUpgrade() && isOld && capabilities.deployments().isAnnounced()
            ? capabilities.missingUpgrades(Format.EXECUTABLE)
            : "";
    return missing.isEmpty()
        ? null
        : "no workflow executes until every member has started with this release: start or remove "
            + missing;
  }

  /** Starts looking for {@link SlowNodes}. Call this once, after {@link #bind}. */
  public void startProbes() {
    BoundComponents bound = components();
    StepAside stepAside =
        new StepAside(
            config.node(),
            runtime,
            bound.ownership,
            bound.proposer,
            bound.runs,
            node -> leadership.transfer(bound.group, bound.proposer, bound.runs, node));
    bound.ownership.slowNodes().start(stepAside::poll);
  }

  /**
   * Binds the engine to no group, so that it can only replay the stored runs. Call this instead of
   * {@link #bind}.
   */
  public JournalReplays bindForReplay() {
    assemble(new DetachedGroup(config.group()));
    return components().runs.replays();
  }

  /**
   * Returns the configuration with a payload folder that is specific to this cluster. Clusters may
   * share a payload store, and each must delete only its own unused objects.
   */
  private EngineConfig withOwnPayloadFolder(EngineConfig given, EngineRuntime runtime) {
    LargeValues large = given.envelopes().largeValues();
    return large == null
        ? given
        : given.withEnvelopes(
            given
                .envelopes()
                .with(
                    new LargeValues(
                        large.store(),
                        () -> payloadFolders().uploads(),
                        () -> clock().nowMs(),
                        runtime::randomLong)));
  }

  private PayloadFolders payloadFolders() {
    return new PayloadFolders(clusterId, !origin.isEmpty(), recovery());
  }

  private void startPayloadCollector() {
    LargeValues large = config.envelopes().largeValues();
    if (large != null) {
      PayloadCollector collector =
          new PayloadCollector(
              large,
              this::payloadFolders,
              runtime,
              components().proposer::isLeader,
              this::backupView,
              () -> capabilities.longestBackupWindow(config.node(), large.store().backupWindow()));
      payloadCollector = collector;
      healthChecks.register(
          "payload-cleanup", NodeProblem.Severity.DEGRADED, collector::healthProblem);
      collector.start();
    }
  }

  private void assemble(Group group) {
    EngineConfig.Sharing sharing = config.sharing();
    Ownership ownership =
        new Ownership(
            runtime,
            new LeaseTimes(sharing.electionMs()),
            group,
            (node, request) -> peerChannel.send(node, request),
            sharing.self(),
            sharing.everyNode(),
            applier.owners(),
            applier.applied(),
            clock::nowMs,
            capabilities,
            this::handOffSlots);
    Proposer proposer = new Proposer(group, ownership, runtime, latencies);
    Runs runs =
        new Runs(
            config,
            capabilities,
            runtime,
            proposer,
            ownership,
            applier.reader(openBatch.store(Runs::readFailed)),
            listener,
            clock,
            latencies,
            applier.meta().clusterId(),
            crashGuard,
            hold,
            this::readBarrier);
    components =
        new BoundComponents(
            group,
            ownership,
            proposer,
            runs,
            new Scheduler(
                runtime,
                proposer,
                reader,
                capabilities,
                clock,
                () -> !hold.coversAll() && requests.acceptsStarts()),
            new DueAlarm<>(runtime, proposer, clock, Command.QueueDue::new),
            new DueAlarm<>(runtime, proposer, clock, Command.RevokePermits::new),
            new DueAlarm<>(
                runtime,
                proposer,
                clock,
                (nowMs, steps) -> new Command.ContinueWork(nowMs, steps.getFirst())),
            new FormatUpgrader(
                runtime,
                proposer,
                capabilities,
                clock,
                () -> !origin.isEmpty() && recovery().getRestoreId().isEmpty(),
                this::hasRuns),
            new Exports(
                new Exports.Services(
                    config, runtime, proposer, clock, reader, writtenReader, origin),
                isSafeMode() ? Map.of() : exporters),
            new ReplayGate(
                replayCheck,
                config,
                runtime,
                reader,
                runs.replays(),
                capabilities,
                peerChannel,
                new GatedNode()));
  }

  private @Nullable Runs runs() {
    BoundComponents now = components;
    return now == null ? null : now.runs;
  }

  /**
   * Whether this node has a replica of the run in memory, which implies that the run is open. Does
   * not read the store.
   */
  public boolean isAwake(String workflowId, long run) {
    Runs bound = runs();
    return bound != null && bound.isAwake(workflowId, run);
  }

  /**
   * Hands off up to {@code slots} slots to another process. Only slots with no work in flight are
   * chosen.
   */
  void handOffSlots(Holder to, int slots, BitSet of) {
    components().runs.handOffSlots(to, slots, of);
  }

  private BoundComponents components() {
    BoundComponents now = components;
    if (now == null) {
      throw new IllegalStateException("the engine was used before it was bound to its group");
    }
    return now;
  }

  // The following methods may be called from any thread.

  /** Returns the entry point for requests that change state. */
  public EngineRequests requests() {
    return requests;
  }

  /** Returns the entry point for waiting until an event is applied on this node. */
  public Waits waits() {
    return waits;
  }

  /**
   * Returns a future that completes once this node has applied everything that is committed now.
   */
  public CompletableFuture<@Nullable Void> readBarrier() {
    CompletableFuture<@Nullable Void> barrier = new CompletableFuture<>();
    components()
        .group
        .read(
            new Group.ReadListener() {
              @Override
              public void confirmed(long index) {
                CompletableFuture<@Nullable Void> applied = waits.awaitIndex(index);
                Futures.whenDone(applied, barrier::complete, barrier::completeExceptionally);
                // A read that has timed out stops waiting for the index.
                Futures.whenEnded(barrier, () -> applied.cancel(false));
              }

              @Override
              public void failed() {
                barrier.completeExceptionally(
                    new RefusedException(
                        RefusedException.Code.NO_LEADER, "no leader confirmed a read in time"));
              }
            });
    return barrier;
  }

  /** Returns read access to the state that this node has applied. */
  public EngineViews views() {
    return views;
  }

  /** Returns the registry in which components report conditions that limit this node. */
  public HealthChecks healthChecks() {
    return healthChecks;
  }

  /** Describes recent failures of signal handlers, or returns null. They do not limit the node. */
  public @Nullable String failedHandlers() {
    Runs bound = runs();
    return bound == null ? null : bound.failedHandlers();
  }

  /** Groups the failing steps of the whole cluster. Reads the store, but no journals. */
  public List<WaitingStepTable.Group> failingSteps() {
    return WaitingStepTable.groups(reader, _ -> null);
  }

  /** Returns the registry of latency listeners. */
  public LatencyRecorder.Composite latencies() {
    return latencies;
  }

  /**
   * Sets the callback that forwards the divergences of this node's replicas to the leader. It must
   * be fast.
   */
  public void setDivergenceReporter(Consumer<Request.Diverged> reporter) {
    components().runs.setDivergenceReporter(reporter);
  }

  /** Returns the clock that workflows see. */
  public GroupClock clock() {
    return clock;
  }

  /**
   * Returns the names and addresses of the members, as applied on this node. The revision is 0 if
   * they never changed.
   */
  public Roster roster() {
    return roster;
  }

  /**
   * The cluster's random ID as applied on this node; empty until the first leader has assigned it.
   */
  public String clusterId() {
    return clusterId;
  }

  /**
   * Sets the task that runs on the apply thread whenever the roster has changed. It must be fast.
   */
  public void onRosterChanged(Runnable task) {
    onRosterChanged = task;
  }

  /** Sets how this node tells whether a member is up. The predicate must be fast. */
  public void setReachability(LongPredicate isReachable) {
    capabilities.setReachability(isReachable);
  }

  /** Sets the channel for requests to other nodes. Call this before {@link #bind}. */
  public void peerChannel(PeerChannel channel) {
    peerChannel = channel;
  }

  /**
   * Protects the node against runs that kill its process; see {@link CrashGuard}. Call this before
   * {@link #bind}.
   *
   * @param safeMode whether to execute no workflow code at all
   */
  public void guardAgainstCrashes(CrashStore crashes, boolean safeMode) {
    crashGuard = new CrashGuard(config, runtime, crashes, safeMode || isStandby());
  }

  /** Whether this node executes no workflow code. */
  public boolean isSafeMode() {
    return crashGuard.isSafeMode();
  }

  /** Whether this node is a standby, which is always in safe mode. */
  public boolean isStandby() {
    return capabilities.isStandby();
  }

  /** Whether a node is a member that is no standby, as applied on this node. */
  public boolean isMember(long node) {
    return capabilities.isMember(node);
  }

  /** Whether any run has started, as applied on this node. */
  public boolean hasRuns() {
    return openRuns + endedRuns > 0;
  }

  /** Returns the node IDs of the standby members. */
  public Set<Long> standbys() {
    return capabilities.standbys();
  }

  /** Serves an ownership request from another node. */
  public CompletableFuture<Answer> serve(Request.OfOwner request) {
    return request instanceof Request.ReplayRuns replay
        ? CompletableFuture.completedFuture(components().gate.serve(replay))
        : components().ownership.serve(request);
  }

  /** Sets the mode of the replay check, which is off by default. Call this before {@link #bind}. */
  public void setReplayCheck(ReplayCheck mode) {
    replayCheck = mode;
  }

  /** Sets {@code NodeBuilder.avoidSlowNodes} for this node. Call this before {@link #bind}. */
  public void setAvoidSlowNodes(boolean enabled) {
    capabilities.setLocalAvoidance(enabled);
  }

  /**
   * Sets the ID of the backup that the cluster was restored from. Call this before {@link #bind}.
   */
  public void setOrigin(String backupId) {
    origin = backupId;
  }

  /** Sets this node's exporters by name. Call this before {@link #bind}. */
  public void setExporters(Map<String, HistoryExporter> configured) {
    exporters = configured;
    capabilities.setLocalExporters(configured.keySet().stream().sorted().toList());
  }

  /** Returns the settings on which the members must agree. */
  public SharedSettings sharedSettings() {
    return capabilities.settings();
  }

  /** Returns what the last restore has recorded, as applied on this node. */
  public RecoveryState recovery() {
    return hold.state();
  }

  /** Returns this node's codec and payload store. */
  public Envelopes envelopes() {
    return config.envelopes();
  }

  /** Returns the collector of the payload store; null if this node has no store. */
  public @Nullable PayloadCollector payloadCollector() {
    return payloadCollector;
  }

  /** Returns the metrics of the exporters by name. */
  public Map<String, Exports.Stats> exportStats() {
    return components().exports.stats();
  }

  /** Returns the replay check of this node's build. */
  public ReplayGate replayGate() {
    return components().gate;
  }

  /**
   * Whether no run has started yet and the initial distribution of slots across the nodes is still
   * in progress.
   */
  public boolean isInitialAssignmentPending() {
    return !hasRuns() && capabilities.isDistributingSlots();
  }

  /**
   * Raises the format of a group in which no run has started, without waiting for members that have
   * never been up. A newly bootstrapped cluster can then use every feature of this release, and
   * include its cluster ID in idempotency keys, before its last node has started.
   */
  public void raiseFormatIfNew() {
    components().formatUpgrader.raiseIfNew();
  }

  /** Returns the component that tracks which workflows this process owns. */
  public Ownership ownership() {
    return components().ownership;
  }

  /** Returns this node's view of the group's leader. */
  public Leadership leadership() {
    return leadership;
  }

  /** Returns the number of received snapshots that have replaced this node's state. */
  public long snapshotsInstalled() {
    return snapshotsInstalled;
  }

  /**
   * Returns the latency from proposing a command on this node to applying it here, in microseconds.
   */
  public LogStats.Histogram commandMicros() {
    return components().proposer.latencyMicros();
  }

  /** Returns the voters and learners, as applied on this node. */
  public ConfState configuration() {
    return configuration;
  }

  /** Whether this node is the active leader. */
  public boolean isActive() {
    return runs() != null && components().proposer.isLeader();
  }

  /** Returns the engine's current status. This is cheap. */
  public EngineStatus status() {
    Runs bound = runs();
    return new EngineStatus(
        isActive(),
        leadership.term(),
        appliedIndex,
        durability.durableIndex(),
        openRuns,
        endedRuns,
        asleepRuns,
        bound == null ? 0 : bound.awakeCount(),
        bound == null ? 0 : bound.blockedCount(),
        bound == null ? 0 : bound.longestBlockedMs(),
        bound == null ? 0 : bound.stuckCount(),
        bound == null ? 0 : bound.effectsInFlight(),
        bound == null ? 0 : bound.oldestEffectMs(),
        bound == null ? 0 : bound.abandonedEffects(),
        config.limits().maxOpenRuns(),
        requests.isOverloaded(),
        requests.refusedStarts(),
        bound == null ? 0 : bound.divergenceCount(),
        bound == null ? 0 : bound.toleratedDifferenceCount(),
        bound == null ? 0 : components().ownership.share(),
        bound == null ? 0 : components().ownership.receivedSlots(),
        bound == null ? 0 : components().scheduler.failingCount(),
        bound == null ? 0 : components().scheduler.skippingCount(),
        bound == null ? 0 : components().scheduler.skippedDueTimes(),
        bound == null ? RunMemory.Usage.NONE : bound.memory().usage(),
        crashGuard.quarantinedRuns());
  }

  /** Computes a digest of the whole replicated state, in time proportional to its size. */
  public StateImage.Digest stateDigest() {
    return StateImage.digest(keys, store);
  }

  /**
   * Whether the calling thread is applying entries or writing their results, and so holds the lock
   * of the open batch.
   */
  public boolean isCurrentThreadApplying() {
    return openBatch.isHeldByCurrentThread();
  }

  /** Like {@link #tryDrain(long)}, for a caller that does not wait for a deadline. */
  public boolean tryDrain() {
    return tryDrain(Long.MAX_VALUE);
  }

  /** Drains this node for its shutdown, and returns whether it can stop: {@link Runs#tryDrain}. */
  public boolean tryDrain(long remainingMs) {
    Runs bound = runs();
    return bound == null || bound.tryDrain(remainingMs);
  }

  /** Stops side effects permanently, because the node is about to close. */
  public void stopEffects() {
    Runs bound = runs();
    if (bound != null) {
      bound.stopEffects();
    }
  }

  /**
   * Transfers leadership to {@code node}. Following the rule <b>Transfer</b>, side effects are
   * stopped first and never restart in this term. Always request a transfer through this method,
   * not directly from the group. If {@code node} is drained or set aside, a fit voter is preferred.
   */
  public void transferLeadership(long node) {
    BoundComponents now = components;
    if (now == null || stopped) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "node " + config.node() + " is not running; try another node");
    }
    SlowNodes slowNodes = now.ownership.slowNodes();
    long preferred = slowNodes.isAvoidedAsLeader(node) ? slowNodes.successor() : Message.NOBODY;
    leadership.transfer(
        now.group, now.proposer, now.runs, preferred == Message.NOBODY ? node : preferred);
  }

  /** Lets the {@link ReplayGate} observe this engine and keep work away from it. */
  private final class GatedNode implements ReplayGate.Node {
    private volatile long transferredTerm;

    @Override
    public boolean isCaughtUp() {
      return !crashGuard.isRecovering() && capabilities.deployments().isAnnounced();
    }

    @Override
    public boolean isSafeMode() {
      return crashGuard.isSafeMode();
    }

    @Override
    public long leader() {
      return leadership.role().leader();
    }

    @Override
    public boolean canOwn(long member) {
      return ownership().isShared() || configuration.voters().contains(member);
    }

    @Override
    public long openRuns() {
      return openRuns;
    }

    @Override
    public void setGated(boolean gated) {
      ownership().setGated(gated);
      capabilities.setGated(gated);
      if (!gated && components().proposer.isLeader()) {
        // Only the apply thread may change ownership, so give it an entry to apply. Waking no run
        // has no effect.
        byte[] noOp =
            CommandCodec.encode(new Command.Wake(clock.nowMs(), RunInfo.Origin.NO_RUN, 0));
        components().group.propose(noOp, Group.ProposalListener.IGNORE);
      }
    }

    @Override
    public void handOver(long successor, boolean onlyIfSoleOwner) {
      long term = components().proposer.leaderTerm();
      if (term != Proposer.PASSIVE
          && term != transferredTerm
          && !(onlyIfSoleOwner && ownership().isShared())) {
        transferredTerm = term;
        transferLeadership(successor);
      }
    }
  }

  // The following methods implement the state machine.

  @Override
  public SnapshotMetadata applied() {
    return applier.applied();
  }

  @Override
  public LogChecksum checksum() {
    return applier.checksum();
  }

  @Override
  public boolean allowsEarlyApply() {
    return true;
  }

  /** Only followers that own workflows gain enough to pay for the additional messages. */
  @Override
  public boolean allowsFollowerCommits() {
    BoundComponents bound = components;
    return bound != null && bound.ownership.isShared() && !capabilities.awaitsUpgrade();
  }

  @Override
  public void founded(ConfState members) {
    applier.bootstrap(members);
    onGroupChanged();
  }

  @Override
  public void apply(List<Committed> batch) {
    apply(batch, false);
  }

  /**
   * Like {@link #apply(List)}, with an option for callers that inspect the underlying store
   * directly.
   *
   * @param writesAtOnce whether to write the entries to the store before notifying any listener;
   *     see {@link OpenBatch}
   */
  public void apply(List<Committed> batch, boolean writesAtOnce) {
    for (int done = 0; done < batch.size() && !stopped; ) {
      done += applyPrefix(batch.subList(done, batch.size()), writesAtOnce);
    }
  }

  /** Applies entries until they have caused large work, and returns their number. */
  private int applyPrefix(List<Committed> entries, boolean writesAtOnce) {
    durability.throwIfFailed();
    long indexBefore = applier.applied().index();
    long stepBefore = applier.nextStep();
    List<Applied> events = openBatch.apply(entries, bytes(entries), writesAtOnce);
    List<Committed> batch = entries.subList(0, (int) (applier.applied().index() - indexBefore));
    long bytes = bytes(batch);
    if (applier.nextStep() != DeferredWork.NO_STEP) {
      capabilities.setDeferredWork(true);
    }
    if (applier.hasChangedGroup()) {
      components().runs.setClusterId(applier.meta().clusterId());
    }
    clock.applied(applier.meta().clockMs());
    Runs bound = components().runs;
    for (Applied event : events) {
      bound.applied(event);
      index.onApplied(event);
      dispatch(event);
    }
    if (!applier.recovery().equals(hold.state())) {
      openBatch.write();
      bound.onHoldChanged(events);
    }
    applier.reportRevisions(bound::setRevision);
    bound.onBatchApplied();
    durability.recordWritten(applier.applied().index(), bytes);
    if (applier.hasChangedGroup()) {
      if (roster.revision() != applier.roster().revision()) {
        // Flush now: without its peers' addresses, a node could not fetch the state that it loses
        // in a crash.
        durability.flushNow();
      }
      boolean awaitedUpgrade = capabilities.awaitsUpgrade();
      onGroupChanged();
      if (awaitedUpgrade && !capabilities.awaitsUpgrade()) {
        openBatch.write();
        bound.startMissingReplicas();
      }
    }
    publishAppliedState();
    // Update the exporters before the proposer, so that an exporter that sees its command
    // applied also sees its new progress.
    components().exports.update(applier.exporters());
    components().proposer.applied(appliedIndex);
    components().ownership.onApplied(batch);
    if (components().ownership.releaseHoldIfUngated()) {
      bound.ownershipChanged();
    }
    activateIfReady();
    openBatch.writeIfLarge();
    if (applier.nextStep() != stepBefore) {
      resetStepAlarm();
    }
    return batch.size();
  }

  private void resetStepAlarm() {
    long step = applier.nextStep();
    components().stepAlarm.restored(step == DeferredWork.NO_STEP ? Map.of() : Map.of(step, 0L));
    if (step != DeferredWork.NO_STEP) {
      components().runs.onWorkDeferred();
    }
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

  private void dispatch(Applied event) {
    switch (event) {
      case Applied.Started started -> {
        requests.onApplied(started);
        if (started.created()) {
          waits.onRunCreated(started.info());
          listener.checkpointApplied(config.node(), started.info().workflowId(), 0, started.term());
        }
      }
      case Applied.Advanced advanced -> {
        waits.onAdvanced(advanced);
        for (JournalEntry entry : advanced.entries()) {
          listener.checkpointApplied(
              config.node(),
              advanced.info().workflowId(),
              entry.position(),
              entry.author().epoch().value());
        }
      }
      case Applied.RequestHandled requested -> requests.onApplied(requested);
      case Applied.UpdateAnswered answered -> waits.onUpdateAnswered(answered);
      case Applied.Ended ended -> {
        waits.onRunEnded(ended);
        if (ownedAtEnd(ended)) {
          latencies.runEnded(ended.info().type(), ended.status(), ended.durationMs());
        }
      }
      case Applied.Announced(Command.NodeTypes node) -> {
        capabilities.announced(node);
        if (node.name().equals(config.node()) && !node.types().equals(views.announcedTypes())) {
          components().gate.onEarlierAnnouncementApplied();
        }
      }
      case Applied.ScheduleChanged schedule -> components().scheduler.changed(schedule);
      case Applied.QueueDue due -> {
        components().queueAlarm.setDeadline(due.queue(), due.dueMs());
        if (!PauseQueues.isPauseQueue(due.queue())) {
          latencies.queueSeen(due.queue());
        }
      }
      case Applied.HolderHeartbeat seen ->
          components().holderAlarm.setDeadline(seen.holder(), seen.expiryMs());
      default -> {}
    }
  }

  private void restoreQueueAlarms() {
    components().queueAlarm.restored(reader.queueDueTimes());
    restoreHolderAlarms();
  }

  private void restoreHolderAlarms() {
    long nowMs = clock.nowMs();
    Map<Holder, Long> deadlinesMs = new HashMap<>();
    reader.permitHolders().forEach(seen -> deadlinesMs.put(seen.holder(), seen.expiryMs(nowMs)));
    components().holderAlarm.restored(deadlinesMs);
  }

  /**
   * Whether this process owned the run when it ended, so that only one node records the run's
   * latency.
   */
  private boolean ownedAtEnd(Applied.Ended ended) {
    Ownership ownership = components().ownership;
    return ownership.execution().followsLeadership()
        ? leadership.isLastLedTerm(ended.term())
        : ownership.owns(ended.info().ownerSlot());
  }

  private void publishAppliedState() {
    capabilities.setDeferredWork(applier.nextStep() != DeferredWork.NO_STEP);
    capabilities.setOwners(applier.owners());
    appliedIndex = applier.applied().index();
    leadership.onApplied(applier.applied().term());
    openRuns = applier.meta().openRuns();
    endedRuns = applier.meta().endedRuns();
    asleepRuns = applier.meta().asleepRuns();
    clusterId = applier.meta().clusterId();
    waits.onAppliedUpTo(appliedIndex);
    requests.onAppliedUpTo(
        appliedIndex, applier.applied().term(), openRuns - applier.waitingRuns());
  }

  /** Propagates the applied membership, roster and format to the components that depend on them. */
  private void onGroupChanged() {
    ConfState members = applier.applied().confState();
    capabilities.setMembers(members);
    capabilities.setFormat(applier.meta().format());
    configuration = members;
    roster = applier.roster();
    leadership.setVoters(members.voters());
    BoundComponents now = components;
    if (now != null) {
      now.formatUpgrader.maybeRaise();
      now.ownership.slowNodes().setRoster(roster);
      now.ownership.onMembersChanged();
    }
    onRosterChanged.run();
  }

  @Override
  public void roleChanged(RoleChange change) {
    components().proposer.roleChanged();
    components().proposer.setUpgrader(false);
    leadership.onRoleChanged(change);
    components().ownership.onRoleChange(change);
    if (stopped) {
      return;
    }
    Runs bound = components().runs;
    bound.setLeader(change.leader());
    long active = components().proposer.leaderTerm();
    if (active != Proposer.PASSIVE && (!change.leads() || active != change.term())) {
      bound.deactivate();
      listener.deactivated(config.node(), active);
    }
    activateIfReady();
  }

  /**
   * Activates this node once it is the leader and has applied an entry of its own term. While the
   * format is too old, it only raises that.
   */
  private void activateIfReady() {
    Runs bound = components().runs;
    long term = leadership.term();
    Proposer proposer = components().proposer;
    if (!leadership.role().leads() || proposer.isLeader() || applier.applied().term() != term) {
      return;
    }
    if (capabilities.awaitsUpgrade()) {
      if (!proposer.isUpgrader()) {
        proposer.setUpgrader(true);
        components().formatUpgrader.onActivated();
      }
    } else {
      bound.activate(term);
      proposer.setUpgrader(false);
      components().scheduler.activate();
      components().queueAlarm.activate();
      resetStepAlarm();
      restoreHolderAlarms();
      components().formatUpgrader.onActivated();
      components().exports.update(applier.exporters());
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
    durability.throwIfFailed();
    openBatch.write();
    applier.restore((StateImage.Staging) staging);
    capabilities.setDeferredWork(applier.nextStep() != DeferredWork.NO_STEP);
    components().runs.setClusterId(applier.meta().clusterId());
    durability.markDurable(applier.applied().index());
    clock.applied(applier.meta().clockMs());
    capabilities.replaceAnnouncements(reader.nodes());
    capabilities.setFormat(applier.meta().format());
    components().ownership.onTableChanged(applier.owners());
    components().runs.restored(reader.awakeRuns());
    components().runs.ownershipChanged();
    components().ownership.onRestored(applier.applied().index(), applier.applied().term());
    components().scheduler.activate();
    resetStepAlarm();
    restoreQueueAlarms();
    reader.queues(clock.nowMs()).forEach(queue -> latencies.queueSeen(queue.name()));
    failingSteps()
        .forEach(group ->
            latencies.failingStepSeen(group.oldest().getType(), group.oldest().getEffect()));
    requests.onSnapshotRestored();
    waits.onSnapshotRestored();
    index.onStateReplaced();
    snapshotsInstalled++;
    onGroupChanged();
    publishAppliedState();
  }

  @Override
  public SnapshotView view() {
    return StateImage.view(keys, store, applier.applied());
  }

  /**
   * Returns a view of the current state that a backup can read in chunks. May be called on any
   * thread.
   */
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

  /** Stops the engine: side effects are interrupted, threads unwind, and pending requests fail. */
  public void close() {
    stop(false);
    try {
      openBatch.write();
    } catch (StorageException failed) {
      // The store reports the failure again when it is closed, and the unwritten entries are still
      // in the log.
    }
  }

  /**
   * Stops as if the process had been killed: threads are abandoned, and nothing more is proposed.
   */
  public void kill() {
    stop(true);
  }

  private void stop(boolean abandon) {
    stopped = true;
    PayloadCollector collector = payloadCollector;
    if (collector != null) {
      collector.stop();
    }
    BoundComponents now = components;
    if (now != null) {
      now.gate.stop();
      now.exports.stop();
      now.ownership.stop();
      now.runs.stop(abandon);
    }
    NodeStoppedException why =
        new NodeStoppedException("node " + config.node() + " was stopped; try another node");
    requests.stop(why);
    waits.stop(why);
    index.close();
  }
}
