package io.raftoral.workflow.engine.deploy;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.engine.cluster.Deployments;
import io.raftoral.workflow.engine.cluster.EngineConfig;
import io.raftoral.workflow.engine.lifecycle.JournalReplays;
import io.raftoral.workflow.engine.lifecycle.ReplayResult;
import io.raftoral.workflow.engine.owners.PeerChannel;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The replay check: a node with a new build replays the open runs, and decides whether it may take
 * work.
 *
 * <p>A run that blocks here is a <em>regression</em> only if a <em>witness</em> replays it: a
 * reachable, ungated member with another build that could own it. Under {@link ReplayCheck#ENFORCE}
 * the node is <em>gated</em> while it checks its sample and while it has a regression. Gating keeps
 * work on a node that can do it, and never stops work:
 *
 * <ul>
 *   <li>A regression implies an ungated node. Without one, as after a cold start, the gate opens.
 *   <li>A run that is broken everywhere has no witness, so a fix passes.
 *   <li>A build that was recently deployed on all members is exempt, so a rollback passes.
 *   <li>A timeout is inconclusive, and the initial check has a time limit.
 * </ul>
 *
 * <p>A witness is given up only after it has been unresponsive for a while <em>with a leader
 * known</em>. A node that is cut off from the cluster could not work anyway, and must not conclude
 * that it has passed.
 *
 * <p>The check runs in steps, one at a time, each on a new thread. Its fields are confined to those
 * steps unless they are volatile.
 */
public final class ReplayGate {
  static final long REPLAY_TIMEOUT_MS = 10_000;

  private static final Logger LOG = QueuedLog.of(ReplayGate.class);
  private static final int SAMPLE_RUNS = 10_000;
  private static final long SAMPLE_MS = 30_000;

  /** The limit on the initial check, including the peers' replays of the runs that block here. */
  private static final long INITIAL_CHECK_MS = 2 * SAMPLE_MS;

  private static final long INITIAL_STEP_MS = 20;
  private static final long BACKGROUND_STEP_MS = 200;
  private static final int MAX_SAMPLE_REPLAYS = 256;

  /**
   * With one step per {@link #BACKGROUND_STEP_MS}, this throttles the remainder to 200 runs per
   * second.
   */
  private static final int MAX_BACKGROUND_REPLAYS = 40;

  /** How many blocked shadows are examined per step. One is enough to close the gate. */
  private static final int SHADOWS_PER_STEP = 4;

  private static final int WITNESS_TIMEOUT_ELECTIONS = 10;
  private static final int FINISHED_HOLD_ELECTIONS = 30;

  /** The parts of the node that the check observes and controls. Called on any thread. */
  public interface Node {
    /** Whether this process has applied the log up to its own announcement. */
    boolean isCaughtUp();

    boolean isSafeMode();

    /** The leader as known to this node, or {@link Message#NOBODY}. */
    long leader();

    /** Whether a member could execute workflows: it is a voter, or all members own slots. */
    boolean canOwn(long member);

    long openRuns();

    /** Starts or stops keeping work away from this node. */
    void setGated(boolean gated);

    /**
     * Transfers leadership to {@code successor}, if this node is the leader and only the leader
     * owns workflows.
     */
    void handOverIfSoleOwner(long successor);
  }

  /** A replay in flight; {@code info} is null if the run is already known to block. */
  private record Pending(
      @Nullable RunInfo info, boolean fromScan, CompletableFuture<ReplayResult> result) {}

  private final ReplayCheck mode;
  private final EngineConfig config;
  private final EngineRuntime runtime;
  private final StateReader reader;
  private final JournalReplays replays;
  private final ClusterCapabilities capabilities;
  private final Deployments deployments;
  private final PeerChannel channel;
  private final Node node;
  private final ReplayWitness witness;

  /** Whether an earlier process of this node announced another build. */
  private volatile boolean buildChanged;

  private final BlockedRuns blocked;
  private final Map<Long, Pending> pending = new LinkedHashMap<>();
  private final SortedMap<Long, Peer> peers = new TreeMap<>();
  private final Queue<RunInfo> blockedShadows = new ConcurrentLinkedQueue<>();
  private @Nullable OpenRunScan scan;
  private long startedMs;
  private long lastStepMs;
  private boolean sampling = true;
  private boolean initialCheck = true;
  private long totalRuns;
  private long checkedRuns;
  private long inconclusiveRuns;

  private volatile BuildStatus status;
  private volatile @Nullable String problem;
  private volatile boolean everOpen;
  private volatile boolean accepted;
  private volatile boolean stopped;

  /**
   * Creates the check from the state that the node had before it started. Nothing runs before
   * {@link #start}.
   */
  public ReplayGate(
      ReplayCheck mode,
      EngineConfig config,
      EngineRuntime runtime,
      StateReader reader,
      JournalReplays replays,
      ClusterCapabilities capabilities,
      PeerChannel channel,
      Node node) {
    this.mode = mode;
    this.config = config;
    this.runtime = runtime;
    this.reader = reader;
    this.replays = replays;
    this.capabilities = capabilities;
    this.channel = channel;
    this.node = node;
    deployments = capabilities.deployments();
    witness = new ReplayWitness(runtime, replays);
    long self = config.sharing().self().node();
    buildChanged =
        capabilities.hasAnnounced(self)
            && !deployments.buildOf(self).equals(deployments.localBuild());
    blocked = new BlockedRuns(reader, electionMs(), FINISHED_HOLD_ELECTIONS * electionMs());
    status =
        new BuildStatus(
            deployments.localBuild(), BuildStatus.SKIPPED, false, 0, 0, 0, 0, 0, List.of());
  }

  /** Starts the check. Call this before the node can be given work. */
  public void start() {
    if (mode == ReplayCheck.OFF || node.isSafeMode()) {
      everOpen = true;
    } else {
      publish(BuildStatus.CHECKING, 0);
      scheduleStep(INITIAL_STEP_MS);
    }
  }

  public void stop() {
    stopped = true;
  }

  // ------------------------------------------------------------------------------------------- any
  // thread

  /** The result as of the last step, without pending markers. This is cheap. */
  public BuildStatus status() {
    return status;
  }

  /** The result as of the last step, with the markers that are pending now. */
  public BuildStatus statusWithMarkers() {
    BuildStatus now = status;
    return new BuildStatus(
        now.id(),
        now.replayCheck(),
        now.gated(),
        now.checkedRuns(),
        now.totalRuns(),
        now.inconclusiveRuns(),
        now.blockedRuns(),
        now.regressions(),
        deployments.pendingMarkers().stream()
            .map(
                each ->
                    new BuildStatus.PendingMarker(
                        each.type(), each.version(), each.changeId(), each.waitingFor()))
            .toList());
  }

  /**
   * Whether the node is gated and has been since it started. A later regression does not revoke
   * readiness.
   */
  public boolean withholdsReadiness() {
    return !everOpen;
  }

  /** The message of the health check; null if no run is known to block. */
  public @Nullable String problem() {
    return problem;
  }

  /**
   * Opens the gate at the next step, for the lifetime of this process. Peers with the same build
   * follow.
   */
  public void accept() {
    if (!accepted) {
      accepted = true;
      LOG.warn(
          "Node {} accepts build {} regardless of its replay check", config.node(), status.id());
    }
  }

  /**
   * Reports that the log holds another announcement of this node, which the stored state lacked
   * after a crash.
   */
  public void onEarlierAnnouncementApplied() {
    buildChanged = true;
  }

  /**
   * Reports a blocked replica. It may be of a run that started, or got further, after the scan.
   * Does not block.
   */
  public void onReplicaBlocked(RunInfo run) {
    if (blockedShadows.size() < SHADOWS_PER_STEP) {
      blockedShadows.add(run);
    }
  }

  /** Serves the replay check of a peer. Does not block. */
  public Answer serve(Request.ReplayRuns request) {
    if (!node.isCaughtUp()) {
      return new Answer.Refused(
          Answer.Refusal.UNAVAILABLE, "node " + config.node() + " is still catching up");
    }
    return status.gated() || node.isSafeMode()
        ? new Answer.Replayed(true, false, List.of(), List.of())
        : witness.serve(request, accepted);
  }

  // ------------------------------------------------------------------------------------------------ steps

  private void scheduleStep(long delayMs) {
    runtime.schedulePoll(
        delayMs,
        () -> {
          if (!stopped) {
            var _ = runtime.spawn("replay-check", this::stepAndReschedule);
          }
        });
  }

  private void stepAndReschedule() {
    boolean again = true;
    try {
      again = step();
    } catch (RuntimeException e) {
      // The store is closed or has failed, which stops the node and is reported there.
      LOG.debug("A step of the replay check failed on node {}", config.node(), e);
    }
    if (again) {
      scheduleStep(initialCheck ? INITIAL_STEP_MS : BACKGROUND_STEP_MS);
    }
  }

  /** Returns whether another step is needed. */
  private boolean step() {
    long nowMs = TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime());
    if (scan == null) {
      if (!node.isCaughtUp() || node.leader() == Message.NOBODY) {
        publish(BuildStatus.CHECKING, 0);
        return true;
      }
      if (!buildChanged && !hasMixedBuilds()) {
        initialCheck = false;
        publish(BuildStatus.SKIPPED, 0);
        return false;
      }
      scan = new OpenRunScan(reader, SAMPLE_RUNS, capabilities.types().all().size());
      blockedShadows.clear();
      totalRuns = node.openRuns();
      startedMs = nowMs;
      lastStepMs = nowMs;
    }
    // A long gap between steps is this node's own pause, and says nothing about its peers.
    long elapsedMs =
        node.leader() == Message.NOBODY ? 0 : Math.min(nowMs - lastStepMs, 2 * BACKGROUND_STEP_MS);
    lastStepMs = nowMs;
    collectResults(nowMs);
    pollPeers(elapsedMs);
    startReplays(scan, nowMs);
    boolean scanned = scan.isDone() && pending.values().stream().noneMatch(Pending::fromScan);
    decide(scanned, nowMs);
    return initialCheck || !scanned || !blocked.entries().isEmpty() || hasMixedBuilds();
  }

  private void collectResults(long nowMs) {
    for (long run : pending.keySet().stream().toList()) {
      Pending replay = pending.get(run);
      if (replay == null || !replay.result().isDone()) {
        continue;
      }
      pending.remove(run);
      ReplayResult result = replay.result().join();
      if (replay.fromScan()) {
        checkedRuns++;
        inconclusiveRuns += result instanceof ReplayResult.Inconclusive ? 1 : 0;
      }
      if (result instanceof ReplayResult.Blocked(RunProblem cause) && replay.info() != null) {
        blocked.add(replay.info(), cause, nowMs);
      } else if (result instanceof ReplayResult.Replayed) {
        blocked.remove(run);
      }
    }
  }

  private void startReplays(OpenRunScan openRuns, long nowMs) {
    if (sampling) {
      boolean inFlight = pending.values().stream().anyMatch(Pending::fromScan);
      sampling = (inFlight || !openRuns.hasReturnedSample()) && nowMs - startedMs < SAMPLE_MS;
    }
    if (blocked.makeSpace(this::mayBeRegression)) {
      int limit =
          !sampling
              ? MAX_BACKGROUND_REPLAYS
              : openRuns.hasReturnedSample() ? 0 : MAX_SAMPLE_REPLAYS;
      openRuns
          .next(limit - pending.size())
          .forEach(run -> replay(run.slot(), run.run(), run, true));
      for (int i = 0; i < SHADOWS_PER_STEP && pending.size() < 2 * MAX_SAMPLE_REPLAYS; i++) {
        RunInfo run = blockedShadows.poll();
        if (run != null && !blocked.contains(run.run()) && !pending.containsKey(run.run())) {
          replay(run.slot(), run.run(), run, false);
        }
      }
    }
    if (pending.size() < MAX_SAMPLE_REPLAYS) {
      for (BlockedRuns.Entry due : blocked.review(nowMs, this::mayBeRegression)) {
        if (!pending.containsKey(due.run)) {
          replay(due.slot, due.run, null, false);
        }
      }
    }
  }

  private void replay(int slot, long run, @Nullable RunInfo info, boolean fromScan) {
    pending.put(run, new Pending(info, fromScan, replays.replay(slot, run, REPLAY_TIMEOUT_MS)));
  }

  private void pollPeers(long elapsedMs) {
    peers
        .values()
        .removeIf(peer -> !isPeer(peer.node) || !peer.build.equals(deployments.buildOf(peer.node)));
    if (!status.gated() && blocked.entries().isEmpty()) {
      peers.clear();
      return;
    }
    long timeoutMs = WITNESS_TIMEOUT_ELECTIONS * electionMs();
    for (NodeTypes member : capabilities.nodes()) {
      if (isPeer(member.node())) {
        peers.computeIfAbsent(
            member.node(),
            id -> new Peer(config.sharing().self(), id, deployments.buildOf(id), timeoutMs));
      }
    }
    for (Peer peer : peers.values()) {
      if (hasOtherBuild(peer) || status.gated()) {
        peer.poll(channel, blocked, hasOtherBuild(peer), elapsedMs);
      }
      if (!hasOtherBuild(peer) && peer.isAccepted()) {
        accept();
      }
    }
  }

  private void decide(boolean scanned, long nowMs) {
    boolean wasInitialCheck = initialCheck;
    if (initialCheck && !sampling) {
      initialCheck =
          nowMs - startedMs < INITIAL_CHECK_MS
              && blocked.entries().stream().anyMatch(entry -> isUndecided(entry.run));
    }
    totalRuns = scanned ? checkedRuns : Math.max(totalRuns, checkedRuns);
    List<BlockedRuns.Entry> regressions =
        blocked.entries().stream().filter(entry -> isRegression(entry.run)).toList();
    boolean hadRegressions = status.regressions() > 0;
    String result =
        !regressions.isEmpty()
            ? BuildStatus.FAILED
            : initialCheck ? BuildStatus.CHECKING : BuildStatus.PASSED;
    publish(result, regressions.size());
    problem = describe(regressions);
    if (problem != null
        && (wasInitialCheck ? !initialCheck : !hadRegressions && !regressions.isEmpty())) {
      LOG.warn("Node {}: {}", config.node(), problem);
    } else if (regressions.isEmpty() && !initialCheck && (wasInitialCheck || hadRegressions)) {
      LOG.info(
          "Node {}: build {} passed the replay check; {} of {} open runs checked so far, {} inconclusive",
          config.node(),
          status.id(),
          checkedRuns,
          totalRuns,
          inconclusiveRuns);
    }
    if (status.gated()) {
      peers.values().stream()
          .filter(peer -> peer.isUngated(electionMs()))
          .findFirst()
          .ifPresent(successor -> node.handOverIfSoleOwner(successor.node));
    }
  }

  private void publish(String result, long regressions) {
    boolean objects = !result.equals(BuildStatus.PASSED) && !result.equals(BuildStatus.SKIPPED);
    boolean gated = mode == ReplayCheck.ENFORCE && objects && !accepted && !isExempt();
    boolean changed = gated != status.gated();
    status =
        new BuildStatus(
            status.id(),
            accepted && objects ? BuildStatus.ACCEPTED : result,
            gated,
            checkedRuns,
            totalRuns,
            inconclusiveRuns,
            blocked.count(),
            regressions,
            List.of());
    if (changed) {
      node.setGated(gated);
    }
    if (!gated) {
      everOpen = true;
    }
  }

  private @Nullable String describe(List<BlockedRuns.Entry> regressions) {
    BlockedRuns.Entry example =
        (regressions.isEmpty() ? blocked.entries() : regressions)
            .stream().min((one, other) -> Long.compare(one.run, other.run)).orElse(null);
    if (example == null || regressions.isEmpty() && initialCheck) {
      return null;
    }
    String found =
        regressions.isEmpty()
            ? blocked.count()
                + " runs, which no reachable node with another build can replay either"
            : regressions.size() + " runs that another build can replay";
    String advice =
        status.gated()
            ? "The node takes no work: deploy compatible code, or run raftoral cluster accept-build "
                + config.node()
            : "These runs block when this node owns them: deploy compatible code";
    return "build "
        + status.id()
        + " cannot replay "
        + found
        + ". "
        + advice
        + ". For example, \""
        + example.workflowId
        + "\": "
        + example.message;
  }

  // ------------------------------------------------------------------------------------------------ rules

  private boolean isRegression(long run) {
    return peers.values().stream().anyMatch(peer -> hasOtherBuild(peer) && peer.vouchesFor(run));
  }

  private boolean isUndecided(long run) {
    return peers.values().stream().anyMatch(peer -> hasOtherBuild(peer) && peer.isUndecided(run));
  }

  private boolean mayBeRegression(long run) {
    return isRegression(run) || isUndecided(run);
  }

  private boolean isExempt() {
    return deployments.fullyDeployedBuilds().contains(status.id());
  }

  private boolean isPeer(long member) {
    return member != config.sharing().self().node()
        && capabilities.isMember(member)
        && node.canOwn(member);
  }

  private boolean hasOtherBuild(Peer peer) {
    return !peer.build.equals(status.id());
  }

  private boolean hasMixedBuilds() {
    return capabilities.nodes().stream()
        .anyMatch(
            member ->
                capabilities.isMember(member.node())
                    && !deployments.buildOf(member.node()).equals(status.id()));
  }

  private long electionMs() {
    return config.sharing().electionMs();
  }
}
