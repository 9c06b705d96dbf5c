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
import io.raftoral.workflow.engine.cluster.Mandate;
import io.raftoral.workflow.engine.cluster.Proposer;
import io.raftoral.workflow.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.engine.limiter.Lingering;
import io.raftoral.workflow.engine.limiter.Places;
import io.raftoral.workflow.engine.operation.RunCode;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.quarantine.CrashGuard;
import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.EffectGuard;
import io.raftoral.workflow.engine.replica.Laggards;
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
  private static final int ACTIVATED_AT_ONCE = 500;

  /** How many replicas the apply thread finds without a search. A power of two. */
  private static final int RECENT = 4_096;

  private static final long NANOS_PER_MS = 1_000_000;

  private final WorkflowTypes types;
  private final RunServices services;

  /** By number, so that walks have the same order everywhere. */
  private final ConcurrentSkipListMap<Long, RunHost> hosts = new ConcurrentSkipListMap<>();

  /** Some of them by the last bits of their numbers: each step of a run looks for its replica twice. The apply thread's own. */
  private final @Nullable RunHost[] recent = new RunHost[RECENT];

  /** Runs that wait and have not heard yet that this node is active. Any thread. */
  private final Queue<Long> unaware = new ConcurrentLinkedQueue<>();

  private final RunMemory memory;
  private final SleepingRuns sleeping;
  private final Watchdog watchdog;
  private final Retention retention;
  private final Gifts gifts;
  private final Rehearsals rehearsals;
  private final Rehearsals.KnownChanges changes = new Rehearsals.KnownChanges();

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
      LatencyRecorder.All latencies,
      String clusterId,
      CrashGuard crashGuard) {
    types = capabilities.types();
    Lingering lingering = new Lingering(runtime);
    services =
        new RunServices(
            config, runtime, proposer, ownership, new EffectGuard(runtime, Mandate.of(group, ownership), config.leaseMarginMs()),
            new Places(runtime, ownership, clock, capabilities, reader, lingering, config.busyEffects()),
            new Laggards(runtime, config.shadowLagMs()), lingering, latencies, reader, listener, clock, capabilities, new AtomicLong(), new AtomicReference<>(clusterId), changes,
            crashGuard);
    memory = new RunMemory(runtime, config.limits().maxRunMemoryBytes());
    sleeping = new SleepingRuns(services, hosts.values(), memory);
    watchdog = new Watchdog(services, hosts.values());
    retention = new Retention(services);
    gifts = new Gifts(services, hosts.values());
    rehearsals = new Rehearsals(services, sleeping);
  }

  // ------------------------------------------------------------------------------------- the apply thread

  /** Begins the runs that were awake when the node started. They begin passive and go through their journals. */
  public void begin(Map<RunInfo, RunHead> awake) {
    services.places().restored();
    awake.forEach(this::begin);
  }

  private void begin(RunInfo info, RunHead head) {
    RunHost host = new RunHost(services, info, head, new RunCode(services, info), services.ownership().epoch(info.ownerSlot()), sleeping, watchdog);
    hosts.put(info.run(), host);
    recent[(int) info.run() & RECENT - 1] = host;
    host.begin(memory);
  }

  /** This node has caught up with the log after its start, so the runs that are still open get their shadows. Any thread. */
  public void recovered() {
    services.crashGuard().recovered();
    var _ = services.runtime().spawn("recovery", () -> hosts.values().forEach(RunHost::loadShadow));
    services.crashGuard().forgetFinished(services.reader());
  }

  private @Nullable RunHost applying(long run) {
    int at = (int) run & RECENT - 1;
    RunHost host = recent[at];
    if (host == null || host.info().run() != run) {
      host = hosts.get(run);
      recent[at] = host;
    }
    return host;
  }

  private @Nullable RunHost forget(long run) {
    recent[(int) run & RECENT - 1] = null;
    return hosts.remove(run);
  }

  /** What a variable of an open run holds before it is assigned, as JSON; null if this node cannot tell. Any thread. */
  public byte @Nullable [] initial(long run, String variable) {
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
    return host == null ? null : live(host).initial(variable);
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
  public boolean hasJustBegun(long run, long recorded) {
    RunHost host = hosts.get(run);
    return host != null && (recorded == 0 && isQueued(host) || live(host).hasJustBegun(recorded));
  }

  /**
   * As what an open run will read a signal that comes now; null if this node cannot tell. Any thread.
   *
   * @param first whether no other signal waits in the run's inbox
   */
  public @Nullable Type signalType(RunInfo info, String signal, boolean first) {
    WorkflowType<?, ?> type = types.find(info.type(), info.version());
    Type declared = type == null ? null : declaredSignal(type, signal);
    RunHost host = declared == null ? hosts.get(info.run()) : null;
    return host == null ? declared : live(host).signalType(signal, first);
  }

  /** As what the code of a type says that it reads a signal; null if it does not say. */
  public static @Nullable Type declaredSignal(WorkflowType<?, ?> type, String signal) {
    return type.code() instanceof SignalTypes known ? known.signalType(signal) : null;
  }

  /** Hands what was applied to the run that it concerns. */
  public void applied(Applied event) {
    switch (event) {
      case Applied.Started started -> {
        if (started.created() && !started.waits()) {
          begin(started.info(), RunHead.NEW);
        }
      }
      case Applied.Advanced advanced -> {
        RunHost host = applying(advanced.info().run());
        if (host != null) {
          host.advanced(advanced.branch(), advanced.author(), advanced.entries(), advanced.head());
        }
      }
      case Applied.IntentHeld held -> {
        RunHost host = applying(held.info().run());
        if (host != null) {
          host.intentHeld(held.branch(), held.author(), held.position());
        }
      }
      case Applied.Rejected rejected -> {
        RunHost host = applying(rejected.run());
        if (host != null) {
          host.rejected(rejected.branch(), rejected.author(), rejected.position(), rejected.reason().name());
        }
      }
      case Applied.Rested rested -> {
        RunHost host = applying(rested.info().run());
        if (host != null && host.rested()) {
          forget(rested.info().run());
        }
        sleeping.rested(rested.wakeMs());
      }
      case Applied.Woken woken -> {
        // A replica that could not be forgotten is still there.
        if (!hosts.containsKey(woken.info().run())) {
          begin(woken.info(), woken.head());
        }
      }
      case Applied.Changed changed -> {
        RunHost host = applying(changed.info().run());
        if (host != null) {
          host.changed(changed.asks());
        }
      }
      case Applied.Reported reported -> {
        RunHost host = applying(reported.run());
        if (host != null) {
          host.reported(reported.branch(), reported.atMs());
        }
      }
      case Applied.ChildOver over -> {
        RunHost host = applying(over.parent().run());
        if (host != null) {
          host.childOver(over.child());
        }
      }
      case Applied.Owned owned -> {
        boolean onlyMarks = owned.owners().version() == services.ownership().owners().version();
        services.ownership().owners(owned.owners());
        if (!onlyMarks) {
          ownershipChanged();
        }
      }
      case Applied.Expiring expiring -> retention.expiring(expiring.runs());
      case Applied.Removed removed -> {}
      case Applied.Requested requested -> {}
      case Applied.Announced announced -> {}
      case Applied.Raised raised -> {}
      case Applied.Rescheduled rescheduled -> {}
      case Applied.Answered answered -> {}
      case Applied.QueueDue due -> {}
      case Applied.HolderSeen seen -> services.places().hear(seen.holder(), seen);
      case Applied.PlaceGiven given -> services.places().hear(given.holder(), given);
      case Applied.PlacesLost lost -> services.places().hear(lost.holder(), lost);
      case Applied.TurnsKept kept -> services.places().kept(kept, hosts.containsKey(kept.run()));
      case Applied.LendingChanged changed -> services.places().hear(changed);
      case Applied.Ended ended -> {
        services.places().ended(ended.info().run());
        services.crashGuard().forget(ended.info().run());
        RunHost host = forget(ended.info().run());
        if (host != null) {
          host.ended();
        }
      }
    }
  }

  /** All that follows from the last entries was {@linkplain #applied told}. */
  public void appliedAll() {
    services.places().heed();
  }

  /** What was applied last has changed a run, which has this revision now. */
  public void revised(long run, long revision) {
    RunHost host = applying(run);
    if (host != null) {
      host.revision(revision);
    }
  }

  /** That node leads, as far as this one knows. */
  public void leads(long node) {
    leader = node;
  }

  /** This node leads and has applied an entry of its own term. */
  public void activate(long term) {
    services.proposer().active(term);
    services.ownership().leads(term);
    ownershipChanged();
    sleeping.activate();
    retention.activate(term);
  }

  /** Other processes act for some runs from now on: those for which this one does may go on where their journals end. */
  public void ownershipChanged() {
    unaware.clear();
    hosts.forEach(
        (run, host) -> {
          if (!host.acts(true)) {
            unaware.add(run);
          }
        });
    activateMore();
    services.places().ownershipChanged();
    services.lease().ownershipChanged();
    // Effects that were held back begin again only where this process still acts.
    gifts.ownershipChanged();
    if (services.ownership().owners().inForce() && services.ownership().acts()) {
      // There may be more to give: a new cluster shares its work at once.
      services.ownership().permit().askNow(answered -> {});
    }
    sleeping.waits();
  }

  /**
   * Runs that wait for a time, a signal or a child hear of it afterwards, some at a time and on a thread that is queued behind
   * those which were woken before: so it does not matter to a run that works how many others sleep when a leader dies.
   */
  private void activateMore() {
    if (!unaware.isEmpty()) {
      var _ = services.runtime().spawn("activation", this::activateSlice);
    }
  }

  private void activateSlice() {
    for (int told = 0; told < ACTIVATED_AT_ONCE; told++) {
      Long run = unaware.poll();
      if (run == null) {
        return;
      }
      RunHost host = hosts.get(run);
      if (host != null) {
        host.acts(false);
      }
    }
    activateMore();
  }

  /** This node does not lead any more. */
  public void deactivate() {
    services.proposer().active(Proposer.PASSIVE);
    services.ownership().leads(Ownership.PASSIVE);
    ownershipChanged();
  }

  /**
   * The state was replaced: runs go on where they stand in it, new ones begin, and those that ended, sleep or vanished
   * are let go.
   */
  public void restored(Map<RunInfo, RunHead> awake) {
    rehearsals.clear();
    Map<Long, RunHost> before = new TreeMap<>(hosts);
    awake.forEach(
        (info, head) -> {
          RunHost host = before.remove(info.run());
          if (host == null) {
            begin(info, head);
          } else {
            host.restored(head);
          }
        });
    before.forEach(
        (run, host) -> {
          forget(run);
          host.removed();
        });
    if (!services.crashGuard().isRecovering()) {
      services.crashGuard().forgetFinished(services.reader());
    }
    services.places().restored();
  }

  /**
   * The node goes down.
   *
   * @param abandon leaves threads where they are, as if the process had died
   */
  public void stop(boolean abandon) {
    services.proposer().active(Proposer.PASSIVE);
    services.crashGuard().stop(abandon);
    unaware.clear();
    watchdog.stop();
    memory.stop();
    rehearsals.stop(abandon);
    services.places().stop();
    hosts.values().forEach(host -> host.stop(abandon));
  }

  // ------------------------------------------------------------------------------------------- any thread

  /** The state could not be read. If that was for a workflow's code, it is not to hear of it: the fault is this node's. */
  public static void readFailed(StorageException failure) {
    Branch.readFailed(failure);
  }

  /** Rule <b>Transfer</b>: stops the effects of this activation for good. Returns its term, 0 if there is none. */
  public long handOver() {
    long term = services.proposer().ledTerm();
    // Where workflows have owners, effects do not rest on the leader's lease.
    if (term != Proposer.PASSIVE && !services.ownership().owners().inForce()) {
      services.lease().handOver(term);
    }
    return term;
  }

  /** Stops all effects for good: the node is about to close. */
  public void stopEffects() {
    services.places().leaving();
    if (services.ownership().owners().inForce()) {
      services.lease().stop();
    } else {
      var _ = handOver();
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
  public boolean drained() {
    Ownership ownership = services.ownership();
    boolean shared = ownership.isShared();
    services.lease().drain(shared);
    services.places().leaving();
    boolean busy = ownership.acts() && hosts.values().stream().anyMatch(shared ? RunHost::hasEffectUnderWay : RunHost::owesOutcome);
    if (!ownership.owners().inForce()) {
      return !busy;
    }
    ownership.permit().close(busy);
    return !busy && ownership.permit().isUnwanted(ownership.acts());
  }

  /** Hands so many slots of workflow ids to another process, of those in which nothing is under way. */
  public void give(Holder to, int slots, BitSet of) {
    gifts.give(to, slots, of);
  }

  /** The cluster has this id. Said before any run moves that began with it. */
  public void clusterId(String known) {
    services.clusterId().set(known);
  }

  /** From now on, {@code told} brings reports of replicas that have diverged to the leader. It must be quick: a run's lock is held. */
  public void reportDivergences(Consumer<Request.Diverged> told) {
    watchdog.reportDivergences(told);
  }

  /** How many replicas have done something else than was recorded, since the node began. */
  public long divergences() {
    return watchdog.diverged();
  }

  /** What keeps the replica of a run from going on here, or null. */
  public @Nullable RunProblem problem(long run) {
    RunHost host = hosts.get(run);
    RunProblem problem = host == null ? null : live(host).problem();
    if (host != null && problem == null && services.crashGuard().isSafeMode() && live(host).state() == RunReplica.State.ACTIVE) {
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
      return unloaded.isEmpty() || host.blockage().isBlocked() ? live(host).activities(limit) : unloaded.stream().limit(limit).toList();
    }
  }

  /** Whether this node lacks the code of a run because others have it, one of which acts for the run. */
  public boolean leavesToOthers(RunInfo run) {
    Holder owner = services.ownership().owners().holder(run.ownerSlot());
    return run.ownerSlot() != run.slot() && types.find(run.type(), run.version()) == null && owner != null && !owner.equals(Holder.NOBODY);
  }

  /** Which way an open run goes at a changed place of its code; null if that is not known yet, and to be asked again in a moment. */
  public @Nullable ChangedWay way(RunInfo run, String changeId) {
    return rehearsals.way(run, changeId);
  }

  /** Whoever asks for this run again is to hear the newest. */
  public void forgetWay(long run, String changeId) {
    rehearsals.forget(run, changeId);
  }

  /**
   * Refuses to say that runs have not passed a changed place if no code has come to one of this id since this node began.
   *
   * @throws RefusedException with code {@code BAD_REQUEST}
   */
  public void checkKnowsChange(String changeId) {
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
    return host == null || services.ownership().epoch(host.info().ownerSlot()) == Ownership.PASSIVE ? List.of() : live(host).threads(limit);
  }

  private LiveRun live(RunHost host) {
    Holder owner = services.ownership().owners().holder(host.info().ownerSlot());
    boolean here = services.ownership().epoch(host.info().ownerSlot()) != Ownership.PASSIVE;
    String node = here ? services.config().node() : services.capabilities().name(owner == null ? leader : owner.node());
    return new LiveRun(host, services, node);
  }

  /** What this node does about a run that is open; null if it does nothing, as the run sleeps. */
  public RunReplica.@Nullable State state(long run) {
    RunHost host = hosts.get(run);
    return host == null ? null : live(host).state();
  }

  /**
   * An operator's decision about a replica that cannot go on: it is built again from the journal, or this node stops
   * following the run until it is active.
   *
   * @return whether there was a problem to decide about
   */
  public boolean decide(long run, boolean again) {
    if (again) {
      services.crashGuard().release(run);
    }
    RunHost host = hosts.get(run);
    return host != null && host.decide(again);
  }

  /** How many runs have a thread here that does not come out of the workflow's code. */
  public long stuck() {
    return watchdog.stuck();
  }

  /** How many replicas cannot go on here. */
  public long blocked() {
    return watchdog.blocked();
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
  public int awake() {
    return hosts.size();
  }

  /** How many bodies of effects run here after their workflows have stopped waiting. */
  public int leftEffects() {
    return services.lease().left();
  }

  /** How many effects run here. */
  public int effectsInFlight() {
    return services.lease().running();
  }

  /** For how long the oldest of them runs, in milliseconds; 0 if there is none. */
  public long oldestEffectMs() {
    return services.lease().oldestNanos() / NANOS_PER_MS;
  }
}
