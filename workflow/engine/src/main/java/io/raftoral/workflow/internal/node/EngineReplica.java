package io.raftoral.workflow.internal.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.node.MemberChanges;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.storage.Identity;
import io.raftoral.transport.NettyTransport;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.internal.engine.EngineStatus;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The production {@link Replica}, backed by the workflow engine and its Raft group. */
final class EngineReplica extends AbstractEngineReplica {
  /**
   * How many times a request for a run's replica checks whether its replay has finished. That takes
   * up to a second, well within the three seconds that other nodes wait for the response.
   */
  private static final int MAX_REPLAY_CHECKS = 50;

  private static final long REPLAY_CHECK_NANOS = 20_000_000;

  /**
   * How long the first starts in a new cluster wait for the initial slot assignment. Cold JVMs may
   * need more than a second.
   */
  private static final long SLOT_ASSIGNMENT_TIMEOUT_MS = 3_000;

  /**
   * Log output that stalls this long causes a status warning, because it cannot be reported in the
   * log.
   */
  private static final long LOG_STALL_WARNING_SECONDS = 5;

  /** Whether workflow starts are no longer delayed. */
  private volatile boolean startsAdmitted;

  /** When a start was first delayed by the initial slot assignment. */
  private volatile long slotWaitStartNanos;

  private final Group group;
  private final Members members;
  private final MemberChanges changes;
  private final Identity identity;
  private final DiskSpaceMonitor disk;
  private final ClockSkewMonitor clock;
  private final CertificateMonitor certificates;
  private final AccessMonitor access;
  private final NettyTransport transport;
  private final @Nullable String console;
  private final List<String> labels;

  /**
   * Creates the replica.
   *
   * @param identity provides the initial members and the origin
   * @param console the URL of the node's console; null if it has none
   * @param workers runs tasks that read the disk
   */
  EngineReplica(
      WorkflowEngine engine,
      Group group,
      Members members,
      MemberChanges changes,
      Identity identity,
      DiskSpaceMonitor disk,
      ClockSkewMonitor clock,
      CertificateMonitor certificates,
      AccessMonitor access,
      NettyTransport transport,
      @Nullable String console,
      Set<String> labels,
      Executor workers) {
    super(engine, workers);
    this.group = group;
    this.members = members;
    this.changes = changes;
    this.identity = identity;
    this.disk = disk;
    this.clock = clock;
    this.certificates = certificates;
    this.access = access;
    this.transport = transport;
    this.console = console;
    this.labels = labels.stream().sorted().toList();
    engine.setReachability(this::isUp);
  }

  @Override
  public @Nullable CompletableFuture<Answer> execute(Request.Command command, boolean caughtUp) {
    if (command instanceof Request.ChangeMember change) {

      return MembershipRequests.execute(changes, change);
    }
    if (command instanceof Request.ChangeSchedule
        && !caughtUp
        && !engine.ownership().owners().types().isEmpty()) {
      // Another node may have created the schedule and acknowledged it before this node has applied
      // it.
      return null;
    }
    RefusedException refusal =
        canStartRuns(command) && !startsAdmitted ? checkSlotsAssigned() : null;
    if (refusal == null && canStartRuns(command) && !isAnnounced()) {
      // A run that started now would miss this process's workflow versions and version markers.
      refusal =
          new RefusedException(
              RefusedException.Code.UNAVAILABLE,
              "node "
                  + members.self().name()
                  + " has not announced its workflow types yet; try again");
    }
    return refusal == null
        ? super.execute(command, caughtUp)
        : CompletableFuture.failedFuture(refusal);
  }

  private static boolean canStartRuns(Request.Command command) {
    return command instanceof Request.Start
        || command instanceof Request.StartAgain
        || command instanceof Request.CreateSchedule
        || command instanceof Request.PutQueue;
  }

  /**
   * Delays the first starts until each node has its share of the slots. Otherwise the leader would
   * own an initial burst.
   */
  private @Nullable RefusedException checkSlotsAssigned() {
    if (!engine.isInitialAssignmentPending()) {
      return null;
    }
    long now = System.nanoTime();
    if (slotWaitStartNanos == 0) {
      slotWaitStartNanos = now;
    }
    if (now - slotWaitStartNanos > TimeUnit.MILLISECONDS.toNanos(SLOT_ASSIGNMENT_TIMEOUT_MS)) {
      startsAdmitted = true;
      return null;
    }
    return new RefusedException(
        RefusedException.Code.UNAVAILABLE,
        "the cluster is new, and its slots are still being assigned to the nodes; try again");
  }

  /** Whether a member is running and can be expected to announce itself. */
  private boolean isUp(long node) {
    return node == members.self().id()
        || transport.isConnected(node)
        || transport.clockAheadMs(node) != NettyTransport.UNKNOWN_CLOCK;
  }

  @Override
  public Answer read(Request.Read request) {
    Answer answer = engine.views().answer(request);
    return answer instanceof Answer.Described described
            && described.description().summary().endedAt() == null
        ? described.withDescription(
            described
                .description()
                .withOwner(members.nameOf(owner(described.description().summary().workflowId()))))
        : answer;
  }

  @Override
  public Answer.Members members() {
    return new Answer.Members(members.roster(), identity.initialMembers(), identity.origin());
  }

  @Override
  public Answer.Members appliedMembers() {
    return new Answer.Members(
        members.confirmedRoster(engine.roster()), identity.initialMembers(), identity.origin());
  }

  @Override
  public CompletableFuture<@Nullable Void> readBarrier() {
    return engine.readBarrier();
  }

  @Override
  public CompletableFuture<@Nullable Void> localBarrier() {
    CompletableFuture<Status> raft = new CompletableFuture<>();
    group.status(raft::complete);
    return raft.thenCompose(status -> engine.waits().awaitIndex(status.commit()));
  }

  @Override
  public RunReplica replica(Request.Replicas request) {
    String id = request.workflowId();
    if (request.threads()) {
      return engine.views().replicaWithThreads(id);
    }
    Request.Replicas.Decision decision = request.decision(members.self().name());
    if (decision != Request.Replicas.Decision.NONE) {
      var _ = engine.views().resolveBlocked(id, decision == Request.Replicas.Decision.RETRY);
    }
    awaitReplay(id);
    return engine.views().replica(id);
  }

  /**
   * Waits briefly for a run's replay to finish. A replica of a blocked run that was just rebuilt or
   * restarted looks healthy until its replay reaches the problem again.
   */
  private void awaitReplay(String id) {
    for (int checks = 0; checks < MAX_REPLAY_CHECKS && engine.views().isReplaying(id); checks++) {
      LockSupport.parkNanos(REPLAY_CHECK_NANOS);
    }
  }

  @Override
  public CompletableFuture<NodeStatus> status(StateImage.Digest digest) {
    CompletableFuture<Status> raft = new CompletableFuture<>();
    group.status(raft::complete);
    return raft.thenApplyAsync(status -> status(status, engine.status(), digest), workers);
  }

  private NodeStatus status(Status raft, EngineStatus engineStatus, StateImage.Digest digest) {
    ClusterMember self = members.self();
    return new NodeStatus(
        self.name(),
        self.address().toString(),
        true,
        ClusterMember.displayedRole(raft),
        raft.term(),
        members.nameOf(raft.leader()),
        engineStatus.active(),
        raft.commit(),
        engineStatus.appliedIndex(),
        digest.index(),
        digest.sha256(),
        engineStatus.openRuns(),
        engineStatus.endedRuns(),
        disk.condition().freeDiskBytes(),
        warnings(),
        clock.skewMs(),
        engineStatus.blockedRuns(),
        console,
        engineStatus.share(),
        engine.views().format(),
        labels,
        engine.replayGate().statusWithMarkers());
  }

  /** Returns all current warnings about this node for operators. */
  List<String> warnings() {
    List<String> problems =
        Stream.concat(
                engine.healthChecks().problems().stream().map(NodeProblem::message),
                Stream.ofNullable(engine.failedHandlers()))
            .toList();
    return Stream.of(
            problems,
            disk.warnings(),
            clock.warnings(),
            certificates.warnings(),
            access.warnings(),
            engine.leadership().role().leads()
                ? engine.sharedSettings().differences()
                : List.<String>of(),
            members.warnings(),
            transport.impostors(),
            logStallWarnings())
        .flatMap(List::stream)
        .toList();
  }

  private static List<String> logStallWarnings() {
    long seconds = QueuedLog.stalledSeconds();
    return seconds < LOG_STALL_WARNING_SECONDS
        ? List.of()
        : List.of(
            "its log output has been stalled for "
                + seconds
                + " s, and "
                + QueuedLog.dropped()
                + " lines were dropped: check for a full disk or a stalled log consumer");
  }
}
