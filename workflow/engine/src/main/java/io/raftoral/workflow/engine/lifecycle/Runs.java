package io.raftoral.workflow.engine.lifecycle;

import io.raftoral.raft.driver.Group;
import io.raftoral.storage.StorageException;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunThread;
import io.raftoral.workflow.SignalTypes;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.engine.cluster.EngineConfig;
import io.raftoral.workflow.engine.cluster.GroupClock;
import io.raftoral.workflow.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.engine.cluster.ExecutionLease;
import io.raftoral.workflow.engine.cluster.Proposer;
import io.raftoral.workflow.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.engine.limiter.LingerBuffer;
import io.raftoral.workflow.engine.limiter.EffectPermits;
import io.raftoral.workflow.engine.operation.RunCode;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.quarantine.CrashGuard;
import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.EffectGuard;
import io.raftoral.workflow.engine.replica.ShadowWakeups;
import io.raftoral.workflow.engine.replica.RunHost;
import io.raftoral.workflow.engine.replica.RunMemory;
import io.raftoral.workflow.engine.replica.RunServices;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
import java.lang.reflect.Type;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of all open runs on this node. Told by the apply thread what was applied and when the role flips; asked
 * by any thread.
 */
public final class Runs {
  /** How many waiting runs are told at a time that this node is active. Meanwhile a change of roles has to wait. */
  private static final int ACTIVATION_BATCH_SIZE = 500;

  /** How many replicas the apply thread finds without a search. A power of two. */
  private static final int HOST_CACHE_SIZE = 4_096;

  private static final long NANOS_PER_MS = 1_000_000;

  private final WorkflowTypes types;
  private final RunServices services;

  /** By number, so that walks have the same order everywhere. */
  private final ConcurrentSkipListMap<Long, RunHost> hosts = new ConcurrentSkipListMap<>();

  /** Some of them by the last bits of their numbers: each step of a run looks for its replica twice. The apply thread's own. */
  private final @Nullable RunHost[] hostCache = new RunHost[HOST_CACHE_SIZE];

  /** Runs that wait and have not heard yet that this node is active. Any thread. */
  private final Queue<Long> pendingActivations = new ConcurrentLinkedQueue<>();

  private final RunMemory memory;
  private final SleepingRuns sleeping;
  private final Watchdog watchdog;
  private final Retention retention;
  private final SlotHandoff slotHandoff;
  private final VersionProbe versionProbe;
  private final VersionProbe.KnownChanges changes = new VersionProbe.KnownChanges();

  /** Number of the node that leads, as far as this one knows. */
  private volatile long leader;

  /**
   * Replicas of a node's runs; none yet.
   *
   * @param clusterId tells the cluster from others of the same name
   */
  public Runs(
      EngineConfig config,
      ClusterCapabilities capabilities,
      EngineRuntime runtime,
      Group group,
      Proposer proposer,
      Ownership ownership,
      StateReader reader,
      NodeListener listener,
      GroupClock clock,
      LatencyRecorder.Composite latencies,
      String clusterId,
      CrashGuard crashGuard) {
    types = capabilities.types();
    LingerBuffer lingering = new LingerBuffer(runtime);
    services =
        new RunServices(
            config, runtime, proposer, ownership, new EffectGuard(runtime, ExecutionLease.of(group, ownership), config.leaseMarginMs()),
            new EffectPermits(runtime, ownership, clock, capabilities, reader, lingering, config.permitCacheThreshold()),
            new ShadowWakeups(runtime, config.shadowLagMs()), lingering, latencies, reader, listener, clock, capabilities, new AtomicLong(), new AtomicReference<>(clusterId), changes,
            crashGuard);
    memory = new RunMemory(runtime, config.limits().maxRunMemoryBytes());
    sleeping = new SleepingRuns(services, hosts.values(), memory);
    watchdog = new Watchdog(services, hosts.values());
    retention = new Retention(services);
    slotHandoff = new SlotHandoff(services, hosts.values());
    versionProbe = new VersionProbe(services, sleeping);
  }

  // ------------------------------------------------------------------------------------- the apply thread

  /** Begins the runs that were awake when the node started. They begin passive and go through their journals. */
  public void startReplicas(Map<RunInfo, RunHead> awake) {
    services.permits().reconcileWithState();
    awake.forEach(this::startReplica);
  }

  private void startReplica(RunInfo info, RunHead head) {
    RunHost host = new RunHost(services, info, head, new RunCode(services, info), services.ownership().epoch(info.ownerSlot()), sleeping, watchdog);
    hosts.put(info.run(), host);
    hostCache[(int) info.run() & HOST_CACHE_SIZE - 1] = host;
    host.start(memory);
  }

  /** This node has caught up with the log after its start, so the runs that are still open get their shadows. Any thread. */
  public void recovered() {
    services.crashGuard().recovered();
    var _ = services.runtime().spawn("recovery", () -> hosts.values().forEach(RunHost::loadShadow));
    services.crashGuard().forgetFinished(services.reader());
  }

  private @Nullable RunHost cachedHost(long run) {
    int at = (int) run & HOST_CACHE_SIZE - 1;
    RunHost host = hostCache[at];
    if (host == null || host.info().run() != run) {
      host = hosts.get(run);
      hostCache[at] = host;
    }
    return host;
  }

  private @Nullable RunHost removeHost(long run) {
    hostCache[(int) run & HOST_CACHE_SIZE - 1] = null;
    return hosts.remove(run);
  }

  /** What a variable of an open run holds before it is assigned, as JSON; null if this node cannot tell. Any thread. */
  public byte @Nullable [] initialValue(long run, String variable) {
    RunHost host = hosts.get(run);
    if (host != null && isQueued(host)) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "workflow \"" + host.info().workflowId() + "\" is waiting for memory on node " + services.config().node() + "; try again");
    }
    if (host != null && isWithheld(host)) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "node " + services.config().node() + " does not execute workflow \"" + host.info().workflowId()
              + "\" now, because it is recovering or in safe mode; try again");
    }
    return host == null ? null : liveView(host).initialValue(variable);
  }

  private boolean isWithheld(RunHost host) {
    return services.crashGuard().withholds(host.info().run()) && host.incarnation() == null;
  }

  private static boolean isQueued(RunHost host) {
    try (ShortLock _ = host.hold()) {
      return host.residency().isQueued();
    }
  }

  /**
   * Whether an open run has neither waited for anything nor asked for a side effect yet. Any thread.
   *
   * @param recorded how many positions its journal has
   * @throws RefusedException with code {@code UNAVAILABLE} if this node will know in a moment
   */
  public boolean hasJustStarted(long run, long recorded) {
    RunHost host = hosts.get(run);
    return host != null && (recorded == 0 && isQueued(host) || liveView(host).hasJustStarted(recorded));
  }

  /**
   * As what an open run will read a signal that comes now; null if this node cannot tell. Any thread.
   *
   * @param first whether no other signal waits in the run's inbox
   */
  public @Nullable Type signalType(RunInfo info, String signal, boolean first) {
    WorkflowType<?, ?> type = types.find(info.type(), info.version());
    Type declared = type == null ? null : declaredSignalType(type, signal);
    RunHost host = declared == null ? hosts.get(info.run()) : null;
    return host == null ? declared : liveView(host).signalType(signal, first);
  }

  /** As what the code of a type says that it reads a signal; null if it does not say. */
  public static @Nullable Type declaredSignalType(WorkflowType<?, ?> type, String signal) {
    return type.code() instanceof SignalTypes known ? known.signalType(signal) : null;
  }

  /** Hands what was applied to the run that it concerns. */
  public void applied(Applied event) {
    switch (event) {
      case Applied.Started started -> {
        if (started.created() && !started.queued()) {
          startReplica(started.info(), RunHead.NEW);
        }
      }
      case Applied.Advanced advanced -> {
        RunHost host = cachedHost(advanced.info().run());
        if (host != null) {
          host.onOutcomesApplied(advanced.branch(), advanced.author(), advanced.entries(), advanced.head());
        }
      }
      case Applied.IntentHeld held -> {
        RunHost host = cachedHost(held.info().run());
        if (host != null) {
          host.onIntentApplied(held.branch(), held.author(), held.position());
        }
      }
      case Applied.Rejected rejected -> {
        RunHost host = cachedHost(rejected.run());
        if (host != null) {
          host.onProposalRejected(rejected.branch(), rejected.author(), rejected.position(), rejected.reason().name());
        }
      }
      case Applied.FellAsleep rested -> {
        RunHost host = cachedHost(rested.info().run());
        if (host != null && host.tryCloseForSleep()) {
          removeHost(rested.info().run());
        }
        sleeping.onRunAsleep(rested.wakeMs());
      }
      case Applied.Woken woken -> {
        // A replica that could not be forgotten is still there.
        if (!hosts.containsKey(woken.info().run())) {
          startReplica(woken.info(), woken.head());
        }
      }
      case Applied.RequestsChanged changed -> {
        RunHost host = cachedHost(changed.info().run());
        if (host != null) {
          host.onRequestsChanged(changed.requests());
        }
      }
      case Applied.ProgressReported reported -> {
        RunHost host = cachedHost(reported.run());
        if (host != null) {
          host.onProgressReported(reported.branch(), reported.atMs());
        }
      }
      case Applied.ChildEnded over -> {
        RunHost host = cachedHost(over.parent().run());
        if (host != null) {
          host.onChildEnded(over.child());
        }
      }
      case Applied.OwnersChanged owned -> {
        boolean onlyMarks = owned.owners().version() == services.ownership().owners().version();
        services.ownership().onTableChanged(owned.owners());
        if (!onlyMarks) {
          ownershipChanged();
        }
      }
      case Applied.Expiring expiring -> retention.prefetchExpiring(expiring.runs());
      case Applied.Removed removed -> {}
      case Applied.RequestHandled requested -> {}
      case Applied.Announced announced -> {}
      case Applied.FormatRaised raised -> {}
      case Applied.ScheduleChanged rescheduled -> {}
      case Applied.UpdateAnswered answered -> {}
      case Applied.QueueDue due -> {}
      case Applied.HolderHeartbeat seen -> services.permits().enqueueEvent(seen.holder(), seen);
      case Applied.PermitDecision given -> services.permits().enqueueEvent(given.holder(), given);
      case Applied.PermitsRevoked lost -> services.permits().enqueueEvent(lost.holder(), lost);
      case Applied.WaitersParked kept -> services.permits().onPositionsKept(kept, hosts.containsKey(kept.run()));
      case Applied.PermitReuseChanged changed -> services.permits().enqueueEvent(changed);
      case Applied.Ended ended -> {
        services.permits().onRunEnded(ended.info().run());
        services.crashGuard().forget(ended.info().run());
        RunHost host = removeHost(ended.info().run());
        if (host != null) {
          host.onRunEnded();
        }
      }
    }
  }

  /** All that follows from the last entries was {@linkplain #applied told}. */
  public void onBatchApplied() {
    services.permits().processEvents();
  }

  /** What was applied last has changed a run, which has this revision now. */
  public void setRevision(long run, long revision) {
    RunHost host = cachedHost(run);
    if (host != null) {
      host.setRevision(revision);
    }
  }

  /** That node leads, as far as this one knows. */
  public void setLeader(long node) {
    leader = node;
  }

  /** This node leads and has applied an entry of its own term. */
  public void activate(long term) {
    services.proposer().setLeaderTerm(term);
    services.ownership().setLeaderTerm(term);
    ownershipChanged();
    sleeping.activate();
    retention.activate(term);
  }

  /** Other processes act for some runs from now on: those for which this one does may go on where their journals end. */
  public void ownershipChanged() {
    pendingActivations.clear();
    hosts.forEach(
        (run, host) -> {
          if (!host.refreshOwnership(true)) {
            pendingActivations.add(run);
          }
        });
    scheduleActivationBatch();
    services.permits().onOwnershipChanged();
    services.effectGuard().onOwnershipChanged();
    // Effects that were held back begin again only where this process still acts.
    slotHandoff.ownershipChanged();
    if (services.ownership().owners().isInEffect() && services.ownership().ownsAnyWorkflows()) {
      // There may be more to give: a new cluster shares its work at once.
      services.ownership().lease().renewNow(answered -> {});
    }
    sleeping.scheduleSweep();
  }

  /**
   * Runs that wait for a time, a signal or a child hear of it afterwards, some at a time and on a thread that is queued behind
   * those which were woken before: so it does not matter to a run that works how many others sleep when a leader dies.
   */
  private void scheduleActivationBatch() {
    if (!pendingActivations.isEmpty()) {
      var _ = services.runtime().spawn("activation", this::activateBatch);
    }
  }

  private void activateBatch() {
    for (int told = 0; told < ACTIVATION_BATCH_SIZE; told++) {
      Long run = pendingActivations.poll();
      if (run == null) {
        return;
      }
      RunHost host = hosts.get(run);
      if (host != null) {
        host.refreshOwnership(false);
      }
    }
    scheduleActivationBatch();
  }

  /** This node does not lead any more. */
  public void deactivate() {
    services.proposer().setLeaderTerm(Proposer.PASSIVE);
    services.ownership().setLeaderTerm(Ownership.PASSIVE);
    ownershipChanged();
  }

  /**
   * The state was replaced: runs go on where they stand in it, new ones begin, and those that ended, sleep or vanished
   * are let go.
   */
  public void restored(Map<RunInfo, RunHead> awake) {
    versionProbe.clear();
    Map<Long, RunHost> before = new TreeMap<>(hosts);
    awake.forEach(
        (info, head) -> {
          RunHost host = before.remove(info.run());
          if (host == null) {
            startReplica(info, head);
          } else {
            host.onSnapshotRestored(head);
          }
        });
    before.forEach(
        (run, host) -> {
          removeHost(run);
          host.closeAndDiscard();
        });
    if (!services.crashGuard().isRecovering()) {
      services.crashGuard().forgetFinished(services.reader());
    }
    services.permits().reconcileWithState();
  }

  /**
   * The node goes down.
   *
   * @param abandon leaves threads where they are, as if the process had died
   */
  public void stop(boolean abandon) {
    services.proposer().setLeaderTerm(Proposer.PASSIVE);
    services.crashGuard().stop(abandon);
    pendingActivations.clear();
    watchdog.stop();
    memory.stop();
    versionProbe.stop(abandon);
    services.permits().stop();
    hosts.values().forEach(host -> host.stop(abandon));
  }

  // ------------------------------------------------------------------------------------------- any thread

  /** The state could not be read. If that was for a workflow's code, it is not to hear of it: the fault is this node's. */
  public static void readFailed(StorageException failure) {
    Branch.abortCurrentOnReadFailure(failure);
  }

  /** Rule <b>Transfer</b>: stops the effects of this activation for good. Returns its term, 0 if there is none. */
  public long prepareLeadershipTransfer() {
    long term = services.proposer().leaderTerm();
    // Where workflows have owners, effects do not rest on the leader's lease.
    if (term != Proposer.PASSIVE && !services.ownership().owners().isInEffect()) {
      services.effectGuard().stopForLeadershipTransfer(term);
    }
    return term;
  }

  /** Stops all effects for good: the node is about to close. */
  public void stopEffects() {
    services.permits().beginShutdown();
    if (services.ownership().owners().isInEffect()) {
      services.effectGuard().stop();
    } else {
      var _ = prepareLeadershipTransfer();
    }
  }

  /**
   * Prepares for the end of this node: no effect begins any more that may run only once; others go on beginning, since the
   * next leader can repeat them. To be asked again until the outcomes of those under way are committed.
   *
   * <p>Where every node acts, no effect begins at all: this process gives its workflows away as soon as nothing of them is under way. If
   * nobody takes them, it waits for their effects, and for those of others that close.
   *
   * @return whether they are
   */
  public boolean tryDrain() {
    Ownership ownership = services.ownership();
    boolean shared = ownership.isShared();
    services.effectGuard().drain(shared);
    services.permits().beginShutdown();
    boolean busy = ownership.ownsAnyWorkflows() && hosts.values().stream().anyMatch(shared ? RunHost::hasEffectInFlight : RunHost::hasAtMostOnceInFlight);
    if (!ownership.owners().isInEffect()) {
      return !busy;
    }
    ownership.lease().beginShutdown(busy);
    return !busy && ownership.lease().canExit(ownership.ownsAnyWorkflows());
  }

  /** Hands so many slots of workflow ids to another process, of those in which nothing is under way. */
  public void handOffSlots(Holder to, int maxSlots, BitSet candidates) {
    slotHandoff.handOff(to, maxSlots, candidates);
  }

  /** The cluster has this id. Said before any run moves that began with it. */
  public void setClusterId(String known) {
    services.clusterId().set(known);
  }

  /** From now on, {@code told} brings reports of replicas that have diverged to the leader. It must be quick: a run's lock is held. */
  public void setDivergenceReporter(Consumer<Request.Diverged> reporter) {
    watchdog.setDivergenceReporter(reporter);
  }

  /** How many replicas have done something else than was recorded, since the node began. */
  public long divergenceCount() {
    return watchdog.divergenceCount();
  }

  /** What keeps the replica of a run from going on here, or null. */
  public @Nullable RunProblem problem(long run) {
    RunHost host = hosts.get(run);
    RunProblem problem = host == null ? null : liveView(host).problem();
    if (host != null && problem == null && services.crashGuard().isSafeMode() && liveView(host).state() == RunReplica.State.ACTIVE) {
      return RunProblem.of(
          RunProblem.Kind.ENGINE_FAILURE,
          "its owner, node " + services.config().node() + ", is in safe mode; restart the node without safe mode to resume the run");
    }
    return problem;
  }

  /** As what the side effect is known outside that a run begins at a position. */
  public String operationKey(RunInfo run, BranchPath branch, long position) {
    return services.operationKey(run, branch, position);
  }

  /**
   * What the branches of an open run do, in order, at most {@code limit} of them; nothing if it sleeps, or if this node does not run
   * its code.
   */
  public List<RunActivity> activities(long run, int limit) {
    RunHost host = hosts.get(run);
    if (host == null) {
      return List.of();
    }
    try (ShortLock _ = host.hold()) {
      List<RunActivity> unloaded = host.residency().activities();
      return unloaded.isEmpty() || host.blockage().isBlocked() ? liveView(host).activities(limit) : unloaded.stream().limit(limit).toList();
    }
  }

  /** Whether this node lacks the code of a run because others have it, one of which acts for the run. */
  public boolean isCodeOnlyElsewhere(RunInfo run) {
    Holder owner = services.ownership().owners().owner(run.ownerSlot());
    return run.ownerSlot() != run.slot() && types.find(run.type(), run.version()) == null && owner != null && !owner.equals(Holder.NOBODY);
  }

  /** Which way an open run goes at a changed place of its code; null if that is not known yet, and to be asked again in a moment. */
  public @Nullable ChangePath probeChangePath(RunInfo run, String changeId) {
    return versionProbe.probe(run, changeId);
  }

  /** Whoever asks for this run again is to hear the newest. */
  public void invalidateChangePath(long run, String changeId) {
    versionProbe.invalidate(run, changeId);
  }

  /**
   * Refuses to say that runs have not passed a changed place if no code has come to one of this id since this node began.
   *
   * @throws RefusedException with code {@code BAD_REQUEST}
   */
  public void requireKnownChangeId(String changeId) {
    if (!changes.has(changeId)) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "no workflow code has come to changed(\"" + changeId + "\") on node " + services.config().node() + " since that began, so it cannot"
              + " tell which runs had passed the place before: see whether the id is right and the node has the changed code, or ask again when"
              + " a run has come there");
    }
  }

  /** The threads that work for a run here, at most {@code limit}; none unless it is active here. */
  public List<RunThread> threads(long run, int limit) {
    RunHost host = hosts.get(run);
    return host == null || services.ownership().epoch(host.info().ownerSlot()) == Ownership.PASSIVE ? List.of() : liveView(host).threads(limit);
  }

  private LiveRun liveView(RunHost host) {
    Holder owner = services.ownership().owners().owner(host.info().ownerSlot());
    boolean here = services.ownership().epoch(host.info().ownerSlot()) != Ownership.PASSIVE;
    String node = here ? services.config().node() : services.capabilities().nodeName(owner == null ? leader : owner.node());
    return new LiveRun(host, services, node);
  }

  /** What this node does about a run that is open; null if it does nothing, as the run sleeps. */
  public RunReplica.@Nullable State state(long run) {
    RunHost host = hosts.get(run);
    return host == null ? null : liveView(host).state();
  }

  /**
   * An operator's decision about a replica that cannot go on: it is built again from the journal, or this node stops
   * following the run until it is active.
   *
   * @return whether there was a problem to decide about
   */
  public boolean resolveBlocked(long run, boolean rebuild) {
    if (rebuild) {
      services.crashGuard().release(run);
    }
    RunHost host = hosts.get(run);
    return host != null && host.unblock(rebuild);
  }

  /** How many runs have a thread here that does not come out of the workflow's code. */
  public long stuckCount() {
    return watchdog.stuckCount();
  }

  /** How many replicas cannot go on here. */
  public long blockedCount() {
    return watchdog.blockedCount();
  }

  /** For how long the first of them has not gone on, in milliseconds; 0 if there is none. */
  public long longestBlockedMs() {
    return watchdog.longestBlockedMs();
  }

  /** Whether this one has a replica in memory. Any thread. */
  public boolean isAwake(String workflowId, long run) {
    RunHost host = hosts.get(run);
    return host != null && host.info().workflowId().equals(workflowId);
  }

  /** Whether this node executes no workflow code. */
  public boolean isSafeMode() {
    return services.crashGuard().isSafeMode();
  }

  /** The memory budget of these runs. */
  public RunMemory memory() {
    return memory;
  }

  /** How many runs have a replica in memory. */
  public int awakeCount() {
    return hosts.size();
  }

  /** How many bodies of effects run here after their workflows have stopped waiting. */
  public int abandonedEffects() {
    return services.effectGuard().abandonedCount();
  }

  /** How many effects run here. */
  public int effectsInFlight() {
    return services.effectGuard().runningCount();
  }

  /** For how long the oldest of them runs, in milliseconds; 0 if there is none. */
  public long oldestEffectMs() {
    return services.effectGuard().oldestEffectAgeNanos() / NANOS_PER_MS;
  }
}
