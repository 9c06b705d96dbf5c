package io.raftoral.workflow.internal.engine.deploy;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.proto.v1.WorkflowProto.AcceptedChanges;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.Deployments;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.lifecycle.JournalReplays;
import io.raftoral.workflow.internal.engine.owners.PeerChannel;
import io.raftoral.workflow.internal.engine.replica.ReplayGuard;
import io.raftoral.workflow.internal.engine.replica.ReplayResult;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The replay check: a node that starts replays the open runs, and decides whether it may take work.
 *
 * <p>A run that blocks here is a <em>regression</em> only if a <em>witness</em> replays it: a
 * reachable, ungated member that could own it. The witness may have the same build ID as this node,
 * because build IDs do not cover libraries and configuration. A run is a <em>suspect</em> if it
 * replays, but the code then throws, ends or continues instead of waiting. A suspect is a
 * regression too if the witness's code does not do the same, or has another call in flight.
 *
 * <p>Under {@link ReplayCheck#ENFORCE} the node is <em>gated</em> (it takes no work) while it
 * checks an initial sample of the runs, and while it has a regression. Gating keeps work on a node
 * that can do it, and never stops work:
 *
 * <ul>
 *   <li>A regression implies an ungated node. Without one, as after a cold start, the gate opens.
 *   <li>A run that is broken everywhere has no witness, so a fix passes.
 *   <li>A build that was recently deployed on all members is not gated by other builds, so a
 *       rollback passes.
 *   <li>The initial check has a time limit, which pauses while the payload store is unavailable.
 * </ul>
 *
 * <p>A member stops counting as a witness only after it has been unresponsive for a while <em>with
 * a leader known</em>. A node that is cut off from the cluster could not work anyway, and must not
 * conclude that it has passed.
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
  private static final long STORE_RETRY_MS = 2_000;
  private static final int MAX_SAMPLE_REPLAYS = 256;

  /**
   * With one step per {@link #BACKGROUND_STEP_MS}, this throttles the replays after the sample to
   * 200 runs per second.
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
     * Transfers leadership to {@code successor}, if this node is the leader.
     *
     * @param onlyIfSoleOwner whether to do so only if the leader owns all workflows
     */
    void handOver(long successor, boolean onlyIfSoleOwner);
  }

  /**
   * A replay in flight; {@code name} is the workflow ID or the name of a {@link DefinitionCheck}
   * subject.
   */
  private record Pending(
      Request.ReplayRuns.Run target,
      String name,
      boolean fromScan,
      CompletableFuture<ReplayResult> result) {}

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
  private final DefinitionCheck definitions;

  /** Whether an earlier process of this node announced another build. */
  private volatile boolean buildChanged;

  private final BlockedRuns blocked;
  private final Map<Long, Pending> pending = new LinkedHashMap<>();
  private final SortedMap<Long, Peer> peers = new TreeMap<>();
  private final Queue<RunInfo> blockedShadows = new ConcurrentLinkedQueue<>();
  private final Queue<Request.ReplayRuns.Run> subjects = new ArrayDeque<>();

  /**
   * The runs whose replay timed out. The other runs of their type were then skipped, so these runs
   * keep counting as blocked even after they finish.
   */
  private final Set<Long> timedOutRuns = new HashSet<>();

  /** The store's error for each pending replay that is being repeated because of an outage. */
  private final SortedMap<Long, String> postponed = new TreeMap<>();

  /** For how long the check has run, without the time that it waited for the payload store. */
  private long checkDurationMs;

  private List<AcceptedChanges.Change> acceptedChanges = List.of();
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
  private volatile long substitute = Message.NOBODY;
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
    definitions = new DefinitionCheck(runtime, reader, capabilities, config.envelopes());
    witness = new ReplayWitness(runtime, this::check);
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
      publish(BuildStatus.CHECKING, 0, true);
      scheduleStep(INITIAL_STEP_MS);
    }
  }

  public void stop() {
    stopped = true;
  }

  // The following methods may be called from any thread.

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
            .map(each ->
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

  /** An ungated member that can serve reads while this node is gated, or {@link Message#NOBODY}. */
  public long substitute() {
    return substitute;
  }

  public DefinitionCheck definitions() {
    return definitions;
  }

  /** The message of the health check; null if no run is known to block. */
  public @Nullable String problem() {
    return problem;
  }

  /**
   * Opens the gate at the next step, for the lifetime of this process. Peers with the same build
   * then open their gates too.
   */
  public void accept() {
    if (!accepted) {
      accepted = true;
      LOG.warn(
          "Node {} accepts build {} regardless of its replay check", config.node(), status.id());
    }
  }

  /**
   * Reports that an earlier process of this node announced a different build. After a crash, that
   * announcement may be only in the log, where the constructor could not see it.
   */
  public void onEarlierAnnouncementApplied() {
    buildChanged = true;
  }

  /**
   * Reports a blocked replica. Its run may have started or advanced after the scan. Does not block.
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
        ? new Answer.Replayed(ClientProto.Replayed.newBuilder().setGated(true).build())
        : witness.serve(request, accepted, replays.hasSlowDownload());
  }

  // The following methods implement the steps.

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
    } catch (Error e) {
      // The step may have lost runs that it had taken from the scan, so the check starts over.
      scan = null;
      scheduleStep(STORE_RETRY_MS);
      LOG.warn("Node {} repeats its replay check after an error", config.node(), e);
      return;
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
        publish(BuildStatus.CHECKING, 0, true);
        return true;
      }
      subjects.clear();
      pending.clear();
      postponed.clear();
      checkedRuns = 0;
      inconclusiveRuns = 0;
      checkDurationMs = 0;
      sampling = true;
      subjects.addAll(definitions.subjects());
      scan = new OpenRunScan(reader, SAMPLE_RUNS, capabilities.types().all().size());
      blockedShadows.clear();
      totalRuns = node.openRuns();
      startedMs = nowMs;
      lastStepMs = nowMs;
    }
    // A long gap between steps is this node's own pause, and says nothing about its peers.
    long elapsedMs =
        node.leader() == Message.NOBODY ? 0 : Math.min(nowMs - lastStepMs, 2 * BACKGROUND_STEP_MS);
    checkDurationMs += storeOutage() == null ? nowMs - lastStepMs : 0;
    lastStepMs = nowMs;
    if (!acceptedChanges.equals(deployments.acceptedChanges())) {
      acceptedChanges = deployments.acceptedChanges();
      blocked.retryAll(nowMs);
    }
    collectResults(nowMs);
    pollPeers(elapsedMs);
    startReplays(scan, nowMs);
    blocked.dropClearedSuspects(this::mayBeRegression);
    boolean scanned =
        (scan.isDone() || !sampling && isRestart())
            && pending.values().stream().noneMatch(Pending::fromScan);
    decide(scanned, nowMs);
    return initialCheck
        || !postponed.isEmpty()
        || !scanned
        || !blocked.entries().isEmpty()
        || hasMixedBuilds();
  }

  private void collectResults(long nowMs) {
    for (long run : pending.keySet().stream().toList()) {
      Pending replay = pending.get(run);
      if (replay == null || !replay.result().isDone()) {
        continue;
      }
      pending.remove(run);
      ReplayResult result = replay.result().join();
      if (result instanceof ReplayResult.Postponed(String reason)) {
        postpone(replay, reason);
        continue;
      }
      postponed.remove(run);
      if (replay.fromScan()) {
        checkedRuns++;
        inconclusiveRuns += result instanceof ReplayResult.Inconclusive ? 1 : 0;
      }
      if (result instanceof ReplayResult.Blocked(RunProblem cause)) {
        blocked.add(replay.target(), replay.name(), cause.message(), null, nowMs);
        if (cause.kind() == RunProblem.Kind.STUCK) {
          timedOutRuns.add(run);
        }
      } else if (result instanceof ReplayResult.Replayed(ReplayGuard.Frontier frontier)) {
        if (isSuspect(replay.target(), frontier)) {
          String message =
              "after the recorded steps, the code "
                  + frontier.action()
                  + ", but the running build does not. Keep the old behaviour for existing runs, for example with changed(...)";
          blocked.add(replay.target(), replay.name(), message, frontier, nowMs);
        } else {
          blocked.remove(run);
        }
      }
    }
  }

  private void postpone(Pending replay, String reason) {
    if (postponed.isEmpty()) {
      LOG.warn("Node {}: the replay check waits for the payload store: {}", config.node(), reason);
    }
    Request.ReplayRuns.Run target = replay.target();
    postponed.put(target.number(), reason);
    CompletableFuture<Request.ReplayRuns.Run> due = new CompletableFuture<>();
    pending.put(
        target.number(),
        new Pending(target, replay.name(), replay.fromScan(), due.thenCompose(this::check)));
    runtime.schedulePoll(STORE_RETRY_MS, () -> due.complete(target));
  }

  /** Returns why the check waits for the payload store, or null if it does not. */
  private @Nullable String storeOutage() {
    if (!postponed.isEmpty()) {
      return postponed.get(postponed.firstKey());
    }
    if (replays.hasSlowDownload()) {
      return "a download is slow, or waits for memory";
    }
    return peers.values().stream().anyMatch(Peer::awaitsStore) ? "a peer cannot reach it" : null;
  }

  /**
   * Whether this build acts after the run's last journal entry, where the deployed build may be
   * waiting.
   */
  private boolean isSuspect(Request.ReplayRuns.Run target, ReplayGuard.Frontier frontier) {
    if (frontier.kind() == ReplayGuard.Frontier.Kind.WAITS) {
      return false;
    }
    RunHead head = reader.headOrNull(target.slot(), target.number());
    if (head == null || head.status().ended()) {
      return false;
    }
    if (frontier.kind() != ReplayGuard.Frontier.Kind.PROCEEDS) {
      return true;
    }
    // Taking a step is normal for a run that has not begun, and almost always for an awake one.
    RunInfo info = reader.info(target.slot(), target.number());
    return info != null
        && !reader.isQueued(info)
        && (head.wakeMs() != RunHead.AWAKE || !isRestart());
  }

  private void startReplays(OpenRunScan openRuns, long nowMs) {
    if (sampling) {
      boolean inFlight =
          !subjects.isEmpty()
              || pending.values().stream()
                  .anyMatch(each ->
                      each.fromScan()
                          || !each.target().subject().isEmpty()
                              && !blocked.contains(each.target().number()));
      sampling = (inFlight || !openRuns.hasReturnedSample()) && checkDurationMs < SAMPLE_MS;
    }
    if (blocked.makeSpace(this::mayBeRegression)) {
      while (!subjects.isEmpty() && pending.size() < MAX_SAMPLE_REPLAYS) {
        Request.ReplayRuns.Run subject = subjects.remove();
        replay(subject, subject.subject(), false);
      }
      int backgroundLimit = isRestart() ? 0 : MAX_BACKGROUND_REPLAYS;
      int limit =
          !sampling ? backgroundLimit : openRuns.hasReturnedSample() ? 0 : MAX_SAMPLE_REPLAYS;
      openRuns.next(limit - pending.size()).forEach(run -> replay(run, true));
      for (int i = 0; i < SHADOWS_PER_STEP && pending.size() < 2 * MAX_SAMPLE_REPLAYS; i++) {
        RunInfo run = blockedShadows.poll();
        if (run != null && !blocked.contains(run.run()) && !pending.containsKey(run.run())) {
          replay(run, false);
        }
      }
    }
    if (pending.size() < MAX_SAMPLE_REPLAYS) {
      for (BlockedRuns.Entry due :
          blocked.review(
              nowMs, this::mayBeRegression, inconclusiveRuns > 0 ? timedOutRuns : Set.of())) {
        if (!pending.containsKey(due.run)) {
          replay(due.target, due.workflowId, false);
        }
      }
    }
  }

  private void replay(RunInfo run, boolean fromScan) {
    replay(new Request.ReplayRuns.Run(run.slot(), run.run(), ""), run.workflowId(), fromScan);
  }

  private void replay(Request.ReplayRuns.Run target, String name, boolean fromScan) {
    pending.put(target.number(), new Pending(target, name, fromScan, check(target)));
  }

  private CompletableFuture<ReplayResult> check(Request.ReplayRuns.Run target) {
    return target.subject().isEmpty()
        ? replays.replay(target.slot(), target.number(), REPLAY_TIMEOUT_MS)
        : definitions.check(target.subject());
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
      peer.poll(channel, blocked, elapsedMs);
      if (!hasOtherBuild(peer) && peer.isAccepted()) {
        accept();
      }
    }
  }

  private void decide(boolean scanned, long nowMs) {
    boolean wasInitialCheck = initialCheck;
    if (initialCheck && !sampling) {
      initialCheck =
          checkDurationMs < INITIAL_CHECK_MS
              && blocked.entries().stream().anyMatch(this::isUndecided);
    }
    totalRuns = scanned ? checkedRuns : Math.max(totalRuns, checkedRuns);
    List<BlockedRuns.Entry> regressions =
        blocked.entries().stream().filter(this::isRegression).toList();
    boolean hadRegressions = status.regressions() > 0;
    String result =
        !regressions.isEmpty()
            ? BuildStatus.FAILED
            : initialCheck ? BuildStatus.CHECKING : BuildStatus.PASSED;
    // Once no other node can work, the rest of the sample is checked with an open gate.
    boolean awaitsSample =
        initialCheck && !everOpen && peers.values().stream().anyMatch(Peer::mayWork);
    boolean failed =
        regressions.stream().anyMatch(entry -> !isExempt() || replaysOnSameBuild(entry));
    publish(result, regressions.size(), awaitsSample || failed);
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
    substitute =
        peers.values().stream()
            .filter(peer -> peer.isUngated(electionMs()))
            .mapToLong(peer -> peer.node)
            .findFirst()
            .orElse(Message.NOBODY);
    // A gated leader keeps leading during a short check, which is cheaper than an election.
    // If its build has failed, it hands over at once, so that it starts no scheduled runs.
    if (status.gated()
        && substitute != Message.NOBODY
        && (failed || nowMs - startedMs > electionMs())) {
      node.handOver(substitute, !failed);
    }
  }

  private void publish(String result, long regressions, boolean mayGate) {
    boolean notPassed = !result.equals(BuildStatus.PASSED);
    boolean gated = mode == ReplayCheck.ENFORCE && mayGate && !accepted;
    boolean changed = gated != status.gated();
    status =
        new BuildStatus(
            status.id(),
            accepted && notPassed ? BuildStatus.ACCEPTED : result,
            gated,
            checkedRuns,
            totalRuns,
            inconclusiveRuns,
            blocked.count(this::isRegression),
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
            .stream()
                .filter(entry -> entry.frontier == null || !regressions.isEmpty())
                .min((one, other) -> Long.compare(one.run, other.run))
                .orElse(null);
    if (example == null || regressions.isEmpty() && initialCheck) {
      String outage = initialCheck || !postponed.isEmpty() ? storeOutage() : null;
      return outage == null ? null : "the replay check waits for the payload store: " + outage;
    }
    String found =
        regressions.isEmpty()
            ? blocked.count(this::isRegression)
                + " runs, which no other reachable node can replay either"
            : regressions.size() + " runs that another node can replay";
    String advice =
        status.gated()
            ? "The node takes no work: deploy compatible code, or run raftoral cluster accept-build "
                + config.node()
                + " (with replayCheck(REPORT), a node takes work regardless)"
            : "These runs block or fail when this node owns them: deploy compatible code";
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

  private boolean isRegression(BlockedRuns.Entry entry) {
    return peers.values().stream().anyMatch(peer -> peer.vouchesFor(entry));
  }

  /**
   * Whether a peer with the same build ID replays the run. The failure on this node is then caused
   * by a library or by configuration, and not by a rollback.
   */
  private boolean replaysOnSameBuild(BlockedRuns.Entry entry) {
    return peers.values().stream().anyMatch(peer -> !hasOtherBuild(peer) && peer.vouchesFor(entry));
  }

  private boolean isUndecided(BlockedRuns.Entry entry) {
    return peers.values().stream().anyMatch(peer -> peer.isUndecided(entry));
  }

  private boolean mayBeRegression(BlockedRuns.Entry entry) {
    return isRegression(entry) || isUndecided(entry);
  }

  /**
   * Whether this node restarted with its previous build, which all members have. Only the sample is
   * checked then.
   */
  private boolean isRestart() {
    return !buildChanged && !hasMixedBuilds();
  }

  /**
   * Whether all members recently ran this build. Other builds then do not gate it, so that a
   * rollback passes.
   */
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
        .anyMatch(member ->
            capabilities.isMember(member.node())
                && !deployments.buildOf(member.node()).equals(status.id()));
  }

  private long electionMs() {
    return config.sharing().electionMs();
  }
}
