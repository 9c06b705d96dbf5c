package io.raftoral.workflow.internal.engine.lifecycle;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.storage.StorageException;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunThread;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.limiter.EffectPermits;
import io.raftoral.workflow.internal.engine.limiter.LingerBuffer;
import io.raftoral.workflow.internal.engine.limiter.StepLimiter;
import io.raftoral.workflow.internal.engine.oldruns.OldRuns;
import io.raftoral.workflow.internal.engine.operation.RunCode;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.quarantine.CrashGuard;
import io.raftoral.workflow.internal.engine.replica.AbandonedEffects;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.EffectAdmission;
import io.raftoral.workflow.internal.engine.replica.LiveRun;
import io.raftoral.workflow.internal.engine.replica.ResultOffers;
import io.raftoral.workflow.internal.engine.replica.RunHost;
import io.raftoral.workflow.internal.engine.replica.RunMemory;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.replica.ShadowWakeups;
import io.raftoral.workflow.internal.engine.replica.Watchdog;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.RepeatedLines;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.engine.task.TaskOwner;
import io.raftoral.workflow.internal.support.SignalTypes;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.lang.reflect.Type;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages this node's replicas of all awake runs: the open runs that are not {@linkplain
 * SleepingRuns sleeping}. Each replica is a {@link RunHost}. The apply thread reports applied
 * events and role changes; any thread may query the replicas.
 */
public final class Runs {
  /**
   * How many idle runs one task notifies of an ownership change. A role change has to wait for the
   * batch.
   */
  private static final int ACTIVATION_BATCH_SIZE = 500;

  /** The size of the apply thread's host cache. Must be a power of two. */
  private static final int HOST_CACHE_SIZE = 4_096;

  private static final long NANOS_PER_MS = 1_000_000;

  private final WorkflowTypes types;
  private final RunServices services;
  private final AtomicBoolean isCatchUpScheduled = new AtomicBoolean();
  private final Hold hold;

  /** Sorted by run number, so that the iteration order is the same on every node. */
  private final ConcurrentSkipListMap<Long, RunHost> hosts = new ConcurrentSkipListMap<>();

  /**
   * Caches hosts by the low bits of the run number, because each step of a run looks up its replica
   * twice. Confined to the apply thread.
   */
  private final @Nullable RunHost[] hostCache = new RunHost[HOST_CACHE_SIZE];

  /** Idle runs that have not yet been notified of the last ownership change. Thread-safe. */
  private final Queue<Long> pendingActivations = new ConcurrentLinkedQueue<>();

  private final RunMemory memory;
  private final SleepingRuns sleeping;
  private final Watchdog watchdog;
  private final Retention retention;
  private final WarningReporter warnings;
  private final SlotHandoff slotHandoff;
  private final VersionProbe versionProbe;
  private final JournalReplays replays;
  private final QueryReplicas queryReplicas;
  private final VersionProbe.KnownChanges changes = new VersionProbe.KnownChanges();

  /** Whether another node may wait for the batch that is being applied. Apply thread only. */
  private boolean batchMayBeAwaited;

  /** The node ID of the last known leader. */
  private volatile long leader;

  private enum StartReason {
    CREATED,
    WOKEN,
    RECOVERED
  }

  /**
   * Creates an instance without replicas.
   *
   * @param clusterId distinguishes the cluster from others with the same name
   */
  public Runs(
      EngineConfig config,
      ClusterCapabilities capabilities,
      EngineRuntime runtime,
      Proposer proposer,
      Ownership ownership,
      StateReader reader,
      NodeListener listener,
      GroupClock clock,
      LatencyRecorder.Composite latencies,
      String clusterId,
      CrashGuard crashGuard,
      Hold hold,
      Supplier<CompletableFuture<?>> readBarriers) {
    this.hold = hold;
    types = capabilities.types();
    memory = new RunMemory(runtime, config.limits().maxRunMemoryBytes());
    LingerBuffer lingerBuffer = new LingerBuffer(runtime);
    EffectAdmission admission = new EffectAdmission(runtime, ownership, config.leaseMarginMs());
    TaskOwner taskOwner =
        new NodeTaskOwner(ownership, admission, capabilities, proposer, clock, readBarriers);
    services =
        new RunServices(
            config,
            runtime,
            proposer,
            ownership,
            admission,
            new AbandonedEffects(),
            new EffectPermits(
                runtime, ownership, clock, reader, lingerBuffer, config.permitCacheThreshold()),
            new TaskBoard(runtime, config.node(), clock::nowMs, taskOwner, latencies::taskSeen),
            new ShadowWakeups(runtime, config.shadowLagMs()),
            lingerBuffer,
            latencies,
            reader,
            listener,
            clock,
            capabilities,
            new AtomicLong(),
            new AtomicReference<>(clusterId),
            changes,
            crashGuard,
            new ResultOffers(runtime),
            memory,
            new StepLimiter(runtime, memory::maxCalls, memory::setThrottledCalls),
            new RepeatedLines(runtime));
    warnings = new WarningReporter(services);

    sleeping = new SleepingRuns(services, hosts.values(), memory, hold);
    watchdog = new Watchdog(services, hosts.values());
    retention = new Retention(services);
    slotHandoff = new SlotHandoff(services, hosts.values());
    versionProbe = new VersionProbe(services, sleeping);
    replays = new JournalReplays(services, sleeping);
    queryReplicas = new QueryReplicas(services, sleeping);
  }

  // The following methods run on the apply thread.

  /**
   * Creates replicas for the runs that were awake at node startup. They start passive and replay
   * their journals.
   */
  public void startReplicas(Map<RunInfo, RunHead> awake) {
    services.permits().pauses().load(services.reader());
    services.permits().reconcileWithState();
    services.tasks().onRestored(services.reader().executions());
    awake.forEach(this::startReplica);
  }

  private void startReplica(RunInfo info, RunHead head) {
    startReplica(info, head, StartReason.RECOVERED);
  }

  private void startReplica(RunInfo info, RunHead head, StartReason reason) {
    if (hold.covers(info.workflowId())
        || services.capabilities().isStandby()
        || services.capabilities().awaitsUpgrade()) {
      return;
    }
    RunHost host =
        new RunHost(
            services,
            info,
            head,
            new RunCode(services, OldRuns.SUPPORT, info),
            services.ownership().epoch(info.ownerSlot()),
            sleeping,
            watchdog);
    if (reason == StartReason.CREATED) {
      host.markNoStoredProgress();
    }
    hosts.put(info.run(), host);
    hostCache[(int) info.run() & HOST_CACHE_SIZE - 1] = host;
    host.start(memory, reason != StartReason.RECOVERED, hosts::get);
  }

  /**
   * Loads the shadows of the runs that are still open, once this node has caught up with the log.
   * Any thread.
   */
  public void recovered() {
    services.crashGuard().recovered();
    var _ = services.runtime().spawn("recovery", () -> hosts.values().forEach(RunHost::loadShadow));
    services.crashGuard().forgetFinished(services.reader());
  }

  private @Nullable RunHost cachedHost(long run) {
    int cacheIndex = (int) run & HOST_CACHE_SIZE - 1;
    RunHost host = hostCache[cacheIndex];
    if (host == null || host.info().run() != run) {
      host = hosts.get(run);
      hostCache[cacheIndex] = host;
    }
    return host;
  }

  private @Nullable RunHost removeHost(long run) {
    hostCache[(int) run & HOST_CACHE_SIZE - 1] = null;
    return hosts.remove(run);
  }

  /**
   * Returns the initial value of an open run's variable as JSON, or null if it is unknown here. Any
   * thread.
   */
  public byte @Nullable [] initialValue(long run, String variable) {
    RunHost host = hosts.get(run);
    if (host != null && liveView(host).isWaitingForMemory()) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "workflow \""
              + host.info().workflowId()
              + "\" is waiting for memory on node "
              + services.config().node()
              + "; try again");
    }
    if (host != null && isWithheld(host)) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "node "
              + services.config().node()
              + " does not execute workflow \""
              + host.info().workflowId()
              + "\" now, because it is recovering or in safe mode; try again");
    }
    return host == null ? null : liveView(host).initialValue(variable);
  }

  private boolean isWithheld(RunHost host) {
    return services.crashGuard().withholds(host.info().run()) && host.incarnation() == null;
  }

  /** Whether this process owns a run. Any thread. */
  public boolean owns(RunInfo run) {
    return services.ownership().owns(run.ownerSlot());
  }

  /**
   * Whether a run is held, no live node has its type, or this node owns it in safe mode. Any
   * thread.
   */
  public boolean cannotExecute(RunInfo run) {
    return Holder.NOBODY.equals(services.ownership().owners().owner(run.ownerSlot()))
        || hold.covers(run.workflowId())
        || isSafeMode() && owns(run);
  }

  /** Shows an operator's result to a run that this process owns, and wakes it. Any thread. */
  public void offerResult(ResultOffers.Offer offer, RunInfo run, boolean isAsleep) {
    services.resultOffers().add(offer);
    RunHost host = activeHost(run.run());
    if (host != null) {
      host.onResultOffered();
    }
    if (isAsleep) {
      Command wake = new Command.Wake(services.clock().nowMs(), run.run(), run.slot());
      services.proposer().proposeAsOwner(wake, ProposalListener.IGNORE);
    }
  }

  /** Returns an awake run's replica, activating it if that was deferred; or null. Any thread. */
  public @Nullable RunHost activeHost(long run) {
    RunHost host = hosts.get(run);
    if (host != null && !pendingActivations.isEmpty()) {
      host.refreshOwnership(false);
    }
    return host;
  }

  /**
   * Returns the type as which an open run would decode a signal sent now, or null if it is unknown
   * here. Any thread.
   *
   * @param first whether the run's inbox holds no other signal
   */
  public @Nullable Type signalType(RunInfo info, String signal, boolean first) {
    WorkflowType<?, ?> type = types.find(info.type(), info.version());
    Type declared = type == null ? null : declaredSignalType(type, signal);
    RunHost host = declared == null ? hosts.get(info.run()) : null;
    return host == null ? declared : liveView(host).signalType(signal, first);
  }

  /**
   * Returns the value type that a workflow type declares for a signal, or null if it declares none.
   */
  public static @Nullable Type declaredSignalType(WorkflowType<?, ?> type, String signal) {
    return type.code() instanceof SignalTypes known ? known.signalType(signal) : null;
  }

  /** Dispatches an applied event to the run or service that it affects. */
  public void applied(Applied event) {
    batchMayBeAwaited |= mayBeAwaitedElsewhere(event);
    switch (event) {
      case Applied.Started started -> {
        if (started.created()) {
          slotHandoff.onRunCreated(started.info());
        }
        if (started.created() && !started.queued()) {
          startReplica(started.info(), RunHead.NEW, StartReason.CREATED);
        }
      }
      case Applied.Advanced advanced -> {
        // Before the run is notified, because a retry without a backoff would start at once.
        slotHandoff.onOutcomesApplied(advanced);
        services.resultOffers().onApplied(advanced);
        RunHost host = cachedHost(advanced.info().run());
        if (host != null) {
          host.onOutcomesApplied(
              advanced.branch(), advanced.author(), advanced.entries(), advanced.head());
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
          host.onProposalRejected(
              rejected.branch(), rejected.author(), rejected.position(), rejected.reason());
        }
      }
      case Applied.FellAsleep asleep -> {
        RunHost host = cachedHost(asleep.info().run());
        if (host != null && host.tryCloseForSleep()) {
          removeHost(asleep.info().run());
        }
        sleeping.onRunAsleep(asleep.wakeMs());
      }
      case Applied.Woken woken -> {
        if (woken.created()) {
          slotHandoff.onRunCreated(woken.info());
        }
        // The replica still exists if it could not be dropped when the run went to sleep.
        if (!hosts.containsKey(woken.info().run())) {
          startReplica(
              woken.info(),
              woken.head(),
              woken.hasUnrecordedAttempt() ? StartReason.RECOVERED : StartReason.WOKEN);
        }
      }
      case Applied.RequestsChanged changed -> {
        warnings.onApplied(changed);
        RunHost host = cachedHost(changed.info().run());
        if (host != null) {
          host.onRequestsChanged(changed.requests(), changed.message());
        }
      }
      case Applied.ProgressReported reported -> {
        RunHost host = cachedHost(reported.run());
        if (host != null) {
          host.onProgressReported(reported.branch(), reported.atMs());
        }
      }
      case Applied.ExecutionRecorded recorded -> services.tasks().onRecorded(recorded.record());
      case Applied.ExecutionDeleted deleted -> services.tasks().onDeleted(deleted);
      case Applied.ChildEnded childEnded -> {
        RunHost host = cachedHost(childEnded.parent().run());
        if (host != null) {
          host.onChildEnded(childEnded.child());
        }
      }
      case Applied.OwnersChanged ownersChanged -> {
        boolean onlyGraceMarksChanged =
            ownersChanged.owners().version() == services.ownership().owners().version();
        services.ownership().onTableChanged(ownersChanged.owners());
        if (!onlyGraceMarksChanged) {
          ownershipChanged();
        }
      }
      case Applied.Expiring expiring -> retention.prefetchExpiring(expiring.runs());
      case Applied.Warned warned -> warnings.onApplied(warned);
      case Applied.FailingStepChanged changed -> warnings.onApplied(changed);
      case Applied.Removed removed -> {}
      case Applied.Resumed resumed -> {}
      case Applied.RequestHandled requested -> {}
      case Applied.Announced announced -> {}
      case Applied.FormatRaised raised -> {}
      case Applied.ScheduleChanged rescheduled -> {}
      case Applied.UpdateAnswered answered -> {}
      case Applied.QueueDue due -> {}
      case Applied.TypePaused change -> {
        services.permits().pauses().onApplied(change);
        // Steps that wait for a permit, a thread or a worker move to the pause queue.
        hosts.values().stream()
            .filter(host -> host.info().type().equals(change.type()) && owns(host.info()))
            .forEach(host -> {
              host.onEffectsReleased();
              host.checkDeadlineNow();
            });
      }
      case Applied.ChangeAccepted(String type) ->
          hosts.values().stream()
              .filter(host -> host.info().type().equals(type))
              .filter(host -> {
                RunProblem problem = liveView(host).problem();
                return problem != null && problem.kind() == RunProblem.Kind.DIVERGED;
              })
              .forEach(host -> {
                var _ = host.unblock(true);
              });
      case Applied.HolderHeartbeat heartbeat ->
          services.permits().enqueueEvent(heartbeat.holder(), heartbeat);
      case Applied.PermitDecision decision ->
          services.permits().enqueueEvent(decision.holder(), decision);
      case Applied.PermitsRevoked revocation ->
          services.permits().enqueueEvent(revocation.holder(), revocation);
      case Applied.WaitersParked parkedWaiters ->
          services.permits().onPositionsKept(parkedWaiters, hosts.containsKey(parkedWaiters.run()));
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

  /** Creates the replicas of resumed runs, once the batch has been dispatched and written. */
  public void onHoldChanged(List<Applied> events) {
    StateReader reader = services.reader();
    boolean coveredAll = hold.coversAll();
    hold.reload();
    if (coveredAll && !hold.coversAll()) {
      startMissingReplicas();
    }
    for (Applied event : events) {
      RunInfo info = event instanceof Applied.Resumed(String id) ? reader.info(id) : null;
      if (info != null) {
        startResumed(info, reader.head(info));
      }
    }
  }

  /** Starts the replicas that a hold or an old format has kept back. */
  public void startMissingReplicas() {
    services.reader().awakeRuns().forEach(this::startResumed);
  }

  private void startResumed(RunInfo info, RunHead head) {
    if (!head.status().ended() && !head.isAsleep() && !hosts.containsKey(info.run())) {
      startReplica(info, head);
    }
  }

  /** Only its proposer waits for a step, and only the run's owner for a start. */
  private boolean mayBeAwaitedElsewhere(Applied event) {
    return event instanceof Applied.Started started
        ? !services.ownership().owns(started.info().ownerSlot())
        : !(event instanceof Applied.Advanced || event instanceof Applied.IntentHeld);
  }

  /** Called after all events of a batch of entries have been {@linkplain #applied dispatched}. */
  public void onBatchApplied() {
    if (batchMayBeAwaited) {
      batchMayBeAwaited = false;
      services.proposer().announceCommit();
    }
    services.permits().processEvents();
  }

  /**
   * Interrupts the side effects that a deferred cascade has yet to reach. Any command makes its run
   * catch up; a lost one is repeated after the next step.
   */
  public void onWorkDeferred() {
    if (isCatchUpScheduled.compareAndSet(false, true)) {
      services.runtime().runInBackground(this::catchUpBusyRuns);
    }
  }

  private void catchUpBusyRuns() {
    isCatchUpScheduled.set(false);
    for (RunInfo run : services.effectAdmission().busyRuns()) {
      if (DeferredWork.awaitsCascade(services.reader(), run)) {
        Command wake = new Command.Wake(services.clock().nowMs(), run.run(), run.slot());
        services.proposer().proposeAsOwner(wake, ProposalListener.IGNORE);
      }
    }
  }

  /** Records the new revision of a run that the last applied entries changed. */
  public void setRevision(long run, long revision) {
    RunHost host = cachedHost(run);
    if (host != null) {
      host.setRevision(revision);
    }
  }

  /** Records the node ID of the current leader. */
  public void setLeader(long node) {
    leader = node;
  }

  /** Called when this node is the leader and has applied an entry of its own term. */
  public void activate(long term) {
    services.proposer().setLeaderTerm(term);
    services.ownership().setLeaderTerm(term);
    ownershipChanged();
    sleeping.activate();
    retention.activate(term);
  }

  /**
   * Notifies all runs of an ownership change. Those that this process owns continue from the end of
   * their journals.
   */
  public void ownershipChanged() {
    services.tasks().onOwnershipChanged();
    pendingActivations.clear();
    hosts.forEach((run, host) -> {
      if (!host.refreshOwnership(true)) {
        pendingActivations.add(run);
      }
    });
    scheduleActivationBatch();
    services.permits().onOwnershipChanged();
    services.effectAdmission().onOwnershipChanged();
    // Effects that were held back resume only in slots that this process still owns.
    slotHandoff.ownershipChanged();
    // There may be more slots to hand off, and a new cluster should spread its work quickly.
    services.ownership().execution().requestRebalance();
    sleeping.scheduleSweep();
  }

  /**
   * Notifies the next batch of runs that wait for a timer, a signal or a child. The task queues
   * behind the threads that were already woken, so the number of idle runs does not delay busy ones
   * during a failover.
   */
  private void scheduleActivationBatch() {
    if (!pendingActivations.isEmpty()) {
      var _ = services.runtime().spawn("activation", this::activateBatch);
    }
  }

  private void activateBatch() {
    for (int notifiedRuns = 0; notifiedRuns < ACTIVATION_BATCH_SIZE; notifiedRuns++) {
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

  /** Called when this node is no longer the leader. */
  public void deactivate() {
    services.proposer().setLeaderTerm(Proposer.PASSIVE);
    services.ownership().setLeaderTerm(Ownership.NO_TERM);
    ownershipChanged();
  }

  /**
   * Reconciles the replicas with a restored snapshot. Existing runs continue from their restored
   * heads and new runs get replicas. Replicas of finished, sleeping and deleted runs are dropped.
   */
  public void restored(Map<RunInfo, RunHead> awake) {
    services.tasks().onRestored(services.reader().executions());
    versionProbe.clear();
    services.permits().pauses().load(services.reader());
    hold.reload();
    Map<Long, RunHost> previousHosts = new TreeMap<>(hosts);
    awake.forEach((info, head) -> {
      RunHost host = previousHosts.remove(info.run());
      if (host == null) {
        startReplica(info, head);
      } else {
        host.onSnapshotRestored(head);
      }
    });
    previousHosts.forEach((run, host) -> {
      removeHost(run);
      host.closeAndDiscard();
    });
    if (!services.crashGuard().isRecovering()) {
      services.crashGuard().forgetFinished(services.reader());
    }
    services.permits().reconcileWithState();
  }

  /**
   * Stops all replicas because the node is shutting down.
   *
   * @param abandon whether to leave threads as they are, as if the process had died
   */
  public void stop(boolean abandon) {
    services.proposer().setLeaderTerm(Proposer.PASSIVE);
    services.crashGuard().stop(abandon);
    pendingActivations.clear();
    watchdog.stop();
    memory.stop();
    services.repeatedLines().summarize();
    versionProbe.stop(abandon);
    replays.stop(abandon);
    queryReplicas.stop(abandon);
    services.permits().stop();
    services.tasks().stop();
    hosts.values().forEach(host -> host.stop(abandon));
  }

  // The following methods may be called from any thread.

  /** Returns the tasks that this node offers to workers. */
  public TaskBoard tasks() {
    return services.tasks();
  }

  /**
   * Reports a failed read of the state. The fault is this node's, so workflow code must not see the
   * exception.
   */
  public static void readFailed(StorageException failure) {
    Branch.abortCurrentOnReadFailure(failure);
  }

  /**
   * Permanently stops the side effects of this term before a leadership transfer (rule
   * <b>Transfer</b>).
   *
   * @return the term, or 0 if this node is not the active leader
   */
  public long prepareLeadershipTransfer() {
    long term = services.proposer().leaderTerm();
    if (term != Proposer.PASSIVE && services.ownership().execution().followsLeadership()) {
      services.effectAdmission().stopForLeadershipTransfer(term);
    }
    return term;
  }

  /**
   * Starts or continues draining for a planned leadership transfer. The caller polls until this
   * method returns true, and finally calls {@link #resumeEffects}.
   *
   * @return whether a transfer would now interrupt no step, except for tasks that can be adopted
   */
  public boolean tryPauseEffects(long remainingMs) {
    services.effectAdmission().drain(remainingMs, false);
    return !hasStepInFlight() && services.tasks().tryRecordAll();
  }

  /** Undoes {@link #tryPauseEffects}. */
  public void resumeEffects() {
    if (services.effectAdmission().tryEndDrain()) {
      services.tasks().reopen();
      hosts.values().forEach(RunHost::onEffectsReleased);
    }
  }

  /** Whether an at-most-once effect is running, or its outcome is not committed. */
  public boolean hasAtMostOnceInFlight() {
    return hosts.values().stream().anyMatch(RunHost::hasAtMostOnceInFlight);
  }

  /** A running body lets others start during a drain, also in runs that were already checked. */
  private boolean hasStepInFlight() {
    long admissions = services.effectAdmission().admissionCount();
    return services.effectAdmission().hasLocalRunning()
        || hosts.values().stream().anyMatch(RunHost::hasLocalOrAtMostOnceInFlight)
        || services.effectAdmission().admissionCount() != admissions;
  }

  /** Permanently stops all side effects because the node is about to close. */
  public void stopEffects() {
    services.permits().beginShutdown();
    if (services.ownership().execution().followsLeadership()) {
      var _ = prepareLeadershipTransfer();
    } else {
      services.effectAdmission().stop();
    }
  }

  /**
   * Starts or continues draining this node for shutdown. The caller polls until this method returns
   * true.
   *
   * <p>If only the leader executes workflows, it waits for its local steps and at-most-once tasks.
   * Short steps still start while it waits for a long one.
   *
   * <p>If all nodes execute workflows, no effect starts, and this process hands off each slot as
   * soon as it has nothing in flight. If no node takes the slots, this process waits for their
   * effects and for those of other closing nodes.
   *
   * @return whether the outcomes of the effects in flight are committed, so that the node can stop
   */
  public boolean tryDrain(long remainingMs) {
    Ownership ownership = services.ownership();
    boolean shared = ownership.isShared();
    if (shared) {
      services.effectAdmission().drainAll();
    }
    services.effectAdmission().drain(remainingMs, true);
    services.permits().beginShutdown();
    boolean busy =
        ownership.ownsAnyWorkflows()
            && (shared
                ? hosts.values().stream().anyMatch(RunHost::hasEffectInFlight)
                : hasStepInFlight());
    return ownership.execution().tryDrain(busy);
  }

  /** Hands off up to {@code maxSlots} slots to another process; see {@link SlotHandoff}. */
  public void handOffSlots(Holder to, int maxSlots, BitSet candidates) {
    slotHandoff.handOff(to, maxSlots, candidates);
  }

  /** Sets the cluster ID. Called before any run that was started under this ID executes. */
  public void setClusterId(String known) {
    services.clusterId().set(known);
  }

  /**
   * Sets the callback that sends divergence reports to the leader. It must be fast: a run's lock is
   * held.
   */
  public void setDivergenceReporter(Consumer<Request.Diverged> reporter) {
    watchdog.setDivergenceReporter(reporter);
  }

  /** Returns how many replicas have diverged from their journals since the node started. */
  public long divergenceCount() {
    return watchdog.divergenceCount();
  }

  /**
   * Returns how many harmless differences from other builds' entries were replayed since the node
   * started.
   */
  public long toleratedDifferenceCount() {
    return watchdog.toleratedDifferenceCount();
  }

  /**
   * Whether a thread of the local replica is still working through the journal, so that it may yet
   * block.
   */
  public boolean isReplaying(long run) {
    RunHost host = hosts.get(run);
    return host != null && host.isReplaying();
  }

  /** Returns the problem that prevents the local replica of a run from continuing, or null. */
  public @Nullable RunProblem problem(long run) {
    RunHost host = hosts.get(run);
    RunProblem problem = host == null ? null : liveView(host).problem();
    if (host != null
        && problem == null
        && services.crashGuard().isSafeMode()
        && liveView(host).state() == RunReplica.State.ACTIVE) {
      return RunProblem.of(
          RunProblem.Kind.ENGINE_FAILURE,
          "its owner, node "
              + services.config().node()
              + ", is in safe mode; restart the node without safe mode to resume the run");
    }
    return problem;
  }

  /** Returns the idempotency key of the side effect that a run starts at a position. */
  public String operationKey(RunInfo run, BranchPath branch, long position) {
    return services.operationKey(run, branch, position);
  }

  /**
   * Returns the activities of up to {@code limit} branches of an open run, in order. The list is
   * empty if the run is sleeping or this node does not execute its code.
   */
  public List<RunActivity> activities(long run, int limit) {
    RunHost host = hosts.get(run);
    if (host == null) {
      return List.of();
    }
    LiveRun live = liveView(host);
    live.findHeldMessage();
    return live.activities(limit);
  }

  /**
   * Returns whether this node lacks a run's code, and another node that has the code owns the run.
   */
  public boolean isCodeOnlyElsewhere(RunInfo run) {
    Holder owner = services.ownership().owners().owner(run.ownerSlot());
    return services.capabilities().isStandby()
        || run.ownerSlot() != run.slot()
            && types.find(run.type(), run.version()) == null
            && owner != null
            && !owner.equals(Holder.NOBODY);
  }

  /**
   * Returns which path an open run takes at a version marker, or null if the caller must retry
   * shortly.
   */
  public @Nullable ChangePath probeChangePath(RunInfo run, String changeId) {
    return versionProbe.probe(run, changeId);
  }

  /**
   * Discards the cached result of {@link #probeChangePath}, so that the next request probes the run
   * again.
   */
  public void invalidateChangePath(long run, String changeId) {
    versionProbe.invalidate(run, changeId);
  }

  /**
   * Checks that workflow code has reached this change ID since the node started. Otherwise the node
   * must not claim that no run takes the old path.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the change ID is unknown
   */
  public void requireKnownChangeId(String changeId) {
    if (!changes.has(changeId)) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "no workflow code has reached changed(\""
              + changeId
              + "\") on node "
              + services.config().node()
              + " since the node started, so it cannot tell which runs take the old path. Check the change ID and that"
              + " the node has the new code, or retry after a run has reached the call");
    }
  }

  /** Returns up to {@code limit} busy threads of a run; none unless this process owns the run. */
  public List<RunThread> threads(long run, int limit) {
    RunHost host = hosts.get(run);
    return host == null || !services.ownership().owns(host.info().ownerSlot())
        ? List.of()
        : liveView(host).threads(limit);
  }

  private LiveRun liveView(RunHost host) {
    Holder owner = services.ownership().owners().owner(host.info().ownerSlot());
    boolean isLocalOwner = services.ownership().owns(host.info().ownerSlot());
    String node =
        isLocalOwner
            ? services.config().node()
            : services.capabilities().nodeName(owner == null ? leader : owner.node());
    return new LiveRun(host, services, node);
  }

  /** Returns the state of the local replica of an open run, or null if the run is sleeping. */
  public RunReplica.@Nullable State state(long run) {
    RunHost host = hosts.get(run);
    return host == null ? null : liveView(host).state();
  }

  /**
   * Applies an operator's decision to a blocked replica.
   *
   * @param rebuild true to rebuild the replica from the journal; false to stop shadowing the run
   *     until this node owns it
   * @return whether the replica had a problem that the decision applies to
   */
  public boolean resolveBlocked(long run, boolean rebuild) {
    if (rebuild) {
      services.crashGuard().release(run);
    }
    RunHost host = hosts.get(run);
    return host != null && host.unblock(rebuild);
  }

  /** Returns how many runs have a thread that is stuck in workflow code on this node. */
  public long stuckCount() {
    return watchdog.stuckCount();
  }

  /** Returns how many replicas are blocked on this node. */
  public long blockedCount() {
    return watchdog.blockedCount();
  }

  /** Returns how long the longest-blocked replica has been blocked, or 0 if none is. */
  public long longestBlockedMs() {
    return watchdog.longestBlockedMs();
  }

  /** Returns whether this run has a replica in memory. Any thread. */
  public boolean isAwake(String workflowId, long run) {
    RunHost host = hosts.get(run);
    return host != null && host.info().workflowId().equals(workflowId);
  }

  /** Whether this node executes no workflow code. */
  public boolean isSafeMode() {
    return services.crashGuard().isSafeMode();
  }

  /** Describes the signal handlers that have failed recently; null if there are none. */
  public @Nullable String failedHandlers() {
    return warnings.failedHandlers();
  }

  /** Returns {@link RunHead.Requests#cancelledMs} of an awake run, without reading the store. */
  public long cancelledMs(long run) {
    RunHost host = hosts.get(run);
    return host == null ? 0 : host.requests().cancelledMs();
  }

  /** The hold of a restored cluster. */
  public Hold hold() {
    return hold;
  }

  /** The memory budget of these runs. */
  public RunMemory memory() {
    return memory;
  }

  /** Returns how many runs have a replica in memory. */
  public int awakeCount() {
    return hosts.size();
  }

  /**
   * Returns how many side effects are still running here although their workflows no longer wait
   * for them.
   */
  public int abandonedEffects() {
    return services.abandonedEffects().count();
  }

  /** Returns how many side effects are running on this node. */
  public int effectsInFlight() {
    return services.effectAdmission().runningCount();
  }

  /** Returns how long the oldest side effect in flight has been running, or 0 if there is none. */
  public long oldestEffectMs() {
    return services.effectAdmission().oldestEffectAgeNanos() / NANOS_PER_MS;
  }

  /** The replicas on which queries read state that is not stored. */
  public QueryReplicas queryReplicas() {
    return queryReplicas;
  }

  /** The service that replays stored runs without side effects. */
  public JournalReplays replays() {
    return replays;
  }

  /**
   * Sets the callback for replicas that become blocked. It must be fast: the run's lock is held.
   */
  public void setBlockedObserver(Consumer<RunInfo> observer) {
    watchdog.setBlockedObserver(observer);
  }
}
