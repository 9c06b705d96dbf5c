package io.raftoral.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.node.ClusterLocator;
import io.raftoral.node.LearnerPromotion;
import io.raftoral.node.MemberTable;
import io.raftoral.node.MembershipRefresher;
import io.raftoral.node.NodeIdentity;
import io.raftoral.node.ReplicatedMembership;
import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverHost;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.server.internal.ReplicaHost;
import io.raftoral.server.internal.ReplicaOptions;
import io.raftoral.server.internal.SnapshotStore;
import io.raftoral.storage.Identity;
import io.raftoral.transport.PeerAddress;
import io.raftoral.transport.RequestHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * All logic of a {@link RaftServer}, without threads, sockets or files. <b>Not a supported API:</b>
 * it is public only so that the simulator can run the production code.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // @hidden is a standard tag
public final class ServerReplica {
  private static final Logger log = QueuedLog.of(ServerReplica.class);

  /** The interval for checks of the Raft status, once the format has been negotiated. */
  private static final long MONITOR_MS = 100;

  /** The interval for timeouts and retries. */
  static final long SWEEP_MS = 20;

  /** The interval for evicting expired request IDs while they fill the heap of a member. */
  private static final long EVICT_MS = 1_000;

  final StateMachineAdapter state;
  final CommandQueue commands;
  final ReadQueue reads;
  final AdminRequests admin;
  final SnapshotJobs snapshots;
  final FormatNegotiation format;
  final LongAdder leaderChanges = new LongAdder();

  private final Identity identity;
  private final MemberTable members;
  final Group group;
  private final ReplicaHost host;
  private final AppliedState applied = new AppliedState();
  private final MembershipRefresher refresher;
  private final PeerProbes probes;
  private final DriverHost driver;
  private final LeaderClock clock;
  private final StallDetector stalls;
  private final SnapshotScheduler scheduler;
  private volatile RoleChange role = new RoleChange(0, Message.NOBODY, false);

  /** The role in the previous Raft status. Confined to the timer. */
  private RoleChange polledRole = role;

  private volatile boolean running = true;

  private volatile boolean peerMemoryFull;

  /** Confined to the timer. */
  private long sinceEvictionMs;

  /** An open Raft group and the host of its driver. */
  public record OpenGroup(Group group, DriverHost driver) {}

  /** Creates a replica with the default limits, for the simulator. */
  public static ServerReplica open(
      Identity identity,
      MemberTable members,
      long session,
      RaftStateMachine application,
      SnapshotStore snapshots,
      ReplicaHost host,
      ReplicaOptions options,
      Duration requestTimeout,
      Function<StateMachine, OpenGroup> openGroup)
      throws IOException {
    RequestLimits defaults = RequestLimits.DEFAULTS;
    RequestLimits limits =
        new RequestLimits(
            requestTimeout,
            defaults.maxCommandBytes(),
            defaults.maxPending(),
            defaults.maxPendingBytes());
    StateMachineAdapter state =
        new StateMachineAdapter(application, snapshots, host, identity, session, Long.MAX_VALUE);
    return new ServerReplica(
        identity, members, session, state, openGroup.apply(state), host, limits, options);
  }

  ServerReplica(
      Identity identity,
      MemberTable members,
      long session,
      StateMachineAdapter state,
      OpenGroup opened,
      ReplicaHost host,
      RequestLimits limits,
      ReplicaOptions options) {
    this.identity = identity;
    this.members = members;
    this.state = state;
    this.host = host;
    group = opened.group();
    long electionTimeoutMs = options.electionTimeout().toMillis();
    probes = new PeerProbes(members, host, electionTimeoutMs);
    driver = opened.driver();
    clock = new LeaderClock(identity.node(), driver, probes);
    format = new FormatNegotiation(state, members, clock, group, options);
    stalls = new StallDetector(identity.node(), state, probes, group, electionTimeoutMs);
    snapshots = new SnapshotJobs(identity.node(), state, host);
    scheduler =
        new SnapshotScheduler(
            identity.nodeId(), state, snapshots, probes, host, options.staggerSnapshots());
    commands =
        new CommandQueue(
            identity.nodeId(), session, format, group, state, host, limits, electionTimeoutMs);
    reads = new ReadQueue(group, opened.driver(), state, host, limits);
    admin =
        new AdminRequests(
            applied, members, group, reads, format::isPending, host, limits.timeout());
    refresher = new MembershipRefresher(members, applied, host, new Peers());
    state.observe(applied);
  }

  /** Starts the periodic tasks. */
  public void start() {
    // Reads do not need the leader lease, and waiving it speeds up failover after a crash.
    group.waiveLease();
    host.schedule(SWEEP_MS, this::sweep);
    monitorAfter(SWEEP_MS);
    refresher.start();
    if (!identity.isInitialMember()) {
      new LearnerPromotion(members.self(), applied, host, this::requestPromotion).start();
    }
  }

  private void sweep() {
    host.schedule(SWEEP_MS, this::sweep);
    sweepRequests();
  }

  /** Times out and retries pending requests. Called on the timer. */
  void sweepRequests() {
    commands.sweep();
    reads.sweep();
    admin.sweep();
  }

  private void monitorAfter(long delayMs) {
    host.schedule(
        delayMs, () -> group.status(raft -> host.schedule(0, () -> monitor(raft, delayMs))));
  }

  private void monitor(Status raft, long intervalMs) {
    // Role changes arrive on the apply thread, which may be far behind or stalled.
    RoleChange current = new RoleChange(raft.term(), raft.leader(), raft.role() == RoleName.LEADER);
    if (current.equals(polledRole)
        && (current.leader() != Message.NOBODY || role.leader() != Message.NOBODY)) {
      applied.roleChanged(current);
    }
    polledRole = current;
    clock.poll(raft);
    boolean lacksTime = clock.read() == null;
    probes.poll(raft.commit(), current.leader() != Message.NOBODY && lacksTime);
    format.poll(raft);
    stalls.poll(raft, intervalMs);
    if (scheduler.takeRepeatedExportFailure()) {
      stalls.transferIfSnapshotIsNeeded(raft);
    }
    scheduler.poll();
    peerMemoryFull = probes.responses().anyMatch(ServerProto.ProbeResult::getRequestIdMemoryFull);
    sinceEvictionMs += intervalMs;
    if (current.leads() && sinceEvictionMs >= EVICT_MS && isRequestIdMemoryFull()) {
      sinceEvictionMs = 0;
      format.propose(
          List.of(new byte[] {LogCommand.EVICT}), raft.term(), Group.ProposalListener.IGNORE);
    }
    monitorAfter(format.isPending() || lacksTime ? SWEEP_MS : MONITOR_MS);
  }

  private boolean isRequestIdMemoryFull() {
    return peerMemoryFull || host.isRequestIdMemoryFull();
  }

  ServerProto.ProbeResult probeResult() {
    ServerProto.ProbeResult.Builder result = ServerProto.ProbeResult.newBuilder();
    state.runningQueryHash().ifPresent(result::setRunningQueryHash);
    return result
        .setNewestFormat(ReplicatedSettings.NEWEST_FORMAT)
        .setAppliedIndex(state.applied().index())
        .setStalled(stalls.isStalled())
        .setSnapshotIndex(state.durableIndex())
        .setSnapshotTurn(scheduler.turn())
        .setWallMs(driver.nowMs())
        .setSnapshotStalled(stalls.isSnapshotStalled())
        .setRequestIdMemoryFull(host.isRequestIdMemoryFull())
        .build();
  }

  RoleChange role() {
    return role;
  }

  private CompletableFuture<Optional<String>> requestPromotion() {
    return admin
        .submit(ServerProto.Admin.Kind.KIND_PROMOTE, identity.node(), "")
        .handle((promoted, failure) -> Optional.ofNullable(failure).map(Throwable::getMessage));
  }

  ClusterLocator locator(ClusterLocator.Environment environment) {
    return new ClusterLocator(identity, members, applied, refresher, group, host, environment);
  }

  /** Returns the handler for the requests of other servers. */
  public RequestHandler requestHandler() {
    return new PeerRequestHandler(
        identity,
        members,
        this,
        reads,
        admin,
        new ClientRequestHandler(this, members, host.maxClientSessions()));
  }

  /** See {@link RaftServer#submit(byte[])}. */
  public CompletableFuture<byte[]> submit(byte[] command) {
    return submit(new byte[0], command);
  }

  /**
   * See {@link RaftServer#submit(String, byte[])}. The request ID is in UTF-8, and empty if there
   * is none.
   */
  public CompletableFuture<byte[]> submit(byte[] requestId, byte[] command) {
    if (requestId.length > 0
        && isRequestIdMemoryFull()
        && state.requests().get(new String(requestId, UTF_8)) == null) {
      return commands.counters.reject(
          new NotAppliedException(
              Reason.OVERLOADED,
              "request IDs fill the heap of a member; retry after some have expired. Enlarge the heap, shorten requestIdRetention, or use RaftClient, which needs no IDs"));
    }
    return submit(LogCommand.APPLICATION, requestId, command);
  }

  CompletableFuture<byte[]> submit(byte type, byte[] requestId, byte[] command) {
    return isStalled()
        ? commands.counters.reject(stalls.rejection())
        : commands.submit(type, requestId, command);
  }

  /** See {@link RaftServer#read}. */
  public CompletableFuture<byte[]> read(byte[] query) {
    return isStalled() ? reads.counters.reject(stalls.rejection()) : reads.read(query);
  }

  /** See {@link RaftServer#readLocal}. */
  public CompletableFuture<byte[]> readLocal(byte[] query, long minSequence) {
    return isStalled()
        ? reads.counters.reject(stalls.rejection())
        : reads.readLocal(query, minSequence);
  }

  boolean isSnapshotStalled() {
    return running && stalls.isSnapshotStalled();
  }

  boolean isStalled() {
    return running && stalls.isStalled();
  }

  /** See {@link RaftServer#appliedSequence}. */
  public long appliedSequence() {
    return state.appliedSequence();
  }

  /** See {@link RaftServer#snapshot}. */
  public CompletableFuture<@Nullable Void> snapshot() {
    return snapshots.store();
  }

  /** Changes the membership or transfers the leadership. */
  public CompletableFuture<@Nullable Void> administer(
      ServerProto.Admin.Kind kind, String name, String address) {
    return admin.submit(kind, name, address);
  }

  /** See {@link RaftServer#members}. */
  public List<RaftMemberStatus> members() {
    RaftMemberStatus self =
        new RaftMemberStatus(
            identity.node(),
            running,
            Duration.ZERO,
            OptionalLong.of(probes.lagOf(state.applied().index())),
            isStalled());
    return members.roster().members().stream()
        .map(member -> member.id() == identity.nodeId() ? self : probes.describe(member))
        .toList();
  }

  /** Returns whether {@code machine} overrides the {@code apply} method that receives a context. */
  public static boolean usesContext(RaftStateMachine machine) {
    return StateMachineAdapter.usesContext(machine);
  }

  /** See {@link RaftServer#status}. */
  public RaftServerStatus status() {
    boolean stillRunning = running;
    RoleChange role = role();
    SnapshotMetadata metadata = state.applied();
    return new RaftServerStatus(
        identity.node(),
        stillRunning,
        role.term(),
        Optional.ofNullable(stillRunning ? members.nameOf(role.leader()) : null),
        metadata.index(),
        state.durableIndex(),
        names(metadata.confState().voters()),
        names(metadata.confState().learners()));
  }

  private List<String> names(List<Long> ids) {
    return members.roster().nodes().stream()
        .filter(node -> ids.contains(node.id()))
        .map(Roster.Node::name)
        .toList();
  }

  /** Fails all pending requests, and rejects new ones. */
  void stop(String reason) {
    running = false;
    commands.stop(reason);
    reads.stop(reason);
    admin.stop(reason);
  }

  /** Connects the applied state to the queues and to the shared membership code. */
  private final class AppliedState implements StateMachineAdapter.Observer, ReplicatedMembership {
    private long lastLeader = Message.NOBODY;

    @Override
    public void applied(List<CommandApplier.AppliedCommand> results) {
      commands.applied(results);
    }

    @Override
    public void restored(long lastSequence, RequestIdTable requests) {
      commands.restored(lastSequence, requests);
    }

    @Override
    public void viewRequested(Consumer<StateMachine.SnapshotView> opened) {
      scheduler.export(opened);
    }

    @Override
    public void snapshotDue() {
      host.schedule(0, scheduler::poll);
    }

    @Override
    public void flushFailed(RaftServerException failure) {
      group.fail("the state machine failed", failure);
    }

    @Override
    public void rosterApplied(Roster roster) {
      refresher.learned(roster);
    }

    @Override
    public synchronized void roleChanged(RoleChange change) {
      if (change.term() < role.term()
          || change.term() == role.term() && change.leader() == role.leader()) {
        return;
      }
      if (change.leader() != Message.NOBODY) {
        log.info(
            "Server {}: {} is the leader of term {}",
            identity.node(),
            members.nameOf(change.leader()),
            change.term());
      } else if (role.leader() != Message.NOBODY) {
        log.info("Server {} has no leader in term {}", identity.node(), change.term());
      }
      role = change;
      if (role.leader() != Message.NOBODY && role.leader() != lastLeader) {
        lastLeader = role.leader();
        leaderChanges.increment();
      }
      commands.roleChanged(role);
      host.leadershipChanged();
    }

    @Override
    public Roster roster() {
      return state.roster();
    }

    @Override
    public ConfState configuration() {
      return state.applied().confState();
    }

    @Override
    public long leader() {
      return role.leader();
    }

    @Override
    public byte[] rosterCommand(Roster next) {
      return LogCommand.encode(next);
    }

    @Override
    public CompletableFuture<@Nullable Void> whenApplied(long index) {
      return state.whenApplied(index);
    }

    @Override
    public void transferLeadership(long node) {
      group.transferLeadership(node);
    }
  }

  private final class Peers implements MembershipRefresher.Node {
    @Override
    public CompletableFuture<NodeIdentity.ClusterInfo> fetchRoster(long member, long timeoutMs) {
      return new PeerClient(host)
          .send(member, PeerClient.getMembers(false), timeoutMs)
          .thenApply(ServerLookup::decode);
    }

    @Override
    public void updatePeers(SortedMap<Long, PeerAddress> peers) {
      host.membersChanged(members.replicatedRoster(), peers);
    }

    @Override
    public void removed(List<String> remainingMembers) {
      host.removed();
    }
  }
}
