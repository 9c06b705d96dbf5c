package io.raftoral.server;

import io.raftoral.node.LearnerPromotion;
import io.raftoral.node.MemberTable;
import io.raftoral.node.MembershipRefresher;
import io.raftoral.node.ReplicatedMembership;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.raft.driver.DriverHost;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.server.internal.ReplicaHost;
import io.raftoral.server.internal.SnapshotStore;
import io.raftoral.storage.Identity;
import io.raftoral.transport.PeerAddress;
import io.raftoral.transport.RequestHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * All logic of a {@link RaftServer}, without threads, sockets or files. <b>Not a supported API:</b> it is public only so that the
 * simulator can run the production code.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // @hidden is a standard tag
public final class ServerReplica {
  /** The interval for timeouts and retries. */
  private static final long SWEEP_MS = 20;

  final StateMachineAdapter state;
  final CommandQueue commands;
  final ReadQueue reads;
  final AdminRequests admin;
  final LongAdder leaderChanges = new LongAdder();

  private final Identity identity;
  private final MemberTable members;
  private final Group group;
  private final ReplicaHost host;
  private final Applied applied = new Applied();
  private final MembershipRefresher refresher;
  private volatile boolean running = true;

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
      Duration electionTimeout,
      Duration requestTimeout,
      Function<StateMachine, OpenGroup> openGroup)
      throws IOException {
    RequestLimits defaults = RequestLimits.DEFAULTS;
    RequestLimits limits =
        new RequestLimits(requestTimeout, defaults.maxCommandBytes(), defaults.maxPending(), defaults.maxPendingBytes());
    StateMachineAdapter state = new StateMachineAdapter(application, snapshots, identity.nodeId(), session, Long.MAX_VALUE);
    return new ServerReplica(identity, members, session, state, openGroup.apply(state), host, limits, electionTimeout);
  }

  ServerReplica(
      Identity identity,
      MemberTable members,
      long session,
      StateMachineAdapter state,
      OpenGroup opened,
      ReplicaHost host,
      RequestLimits limits,
      Duration electionTimeout) {
    this.identity = identity;
    this.members = members;
    this.state = state;
    this.host = host;
    group = opened.group();
    commands = new CommandQueue(identity.nodeId(), session, group, host, limits, electionTimeout.toMillis());
    reads = new ReadQueue(group, opened.driver(), state, host, limits);
    admin = new AdminRequests(applied, members, group, reads, host, limits.timeout());
    refresher = new MembershipRefresher(members, applied, host, new Peers());
    state.observe(applied);
  }

  /** Starts the periodic tasks. */
  public void start() {
    // Reads do not use the lease, and without it a leader whose process has ended is replaced at once.
    group.waiveLease();
    host.schedule(SWEEP_MS, this::sweep);
    refresher.start();
    if (!identity.initialMembers().containsKey(identity.node())) {
      new LearnerPromotion(members.self(), applied, host, this::requestPromotion).start();
    }
  }

  private void sweep() {
    host.schedule(SWEEP_MS, this::sweep);
    commands.sweep();
    reads.sweep();
    admin.sweep();
  }

  private CompletableFuture<Optional<String>> requestPromotion() {
    return admin
        .submit(ServerProto.Admin.Kind.KIND_PROMOTE, identity.node(), "")
        .handle((promoted, failure) -> Optional.ofNullable(failure).map(Throwable::getMessage));
  }

  /** Returns the handler for the requests of other servers. */
  public RequestHandler requestHandler() {
    return new PeerRequestHandler(identity, members, group, reads, admin);
  }

  /** See {@link RaftServer#submit(byte[])}. */
  public CompletableFuture<byte[]> submit(byte[] command) {
    return commands.submit(new byte[0], command);
  }

  /** See {@link RaftServer#read}. */
  public CompletableFuture<byte[]> read(byte[] query) {
    return reads.read(query);
  }

  /** See {@link RaftServer#status}. */
  public RaftServerStatus status() {
    boolean stillRunning = running;
    RoleChange role = state.role();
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
    return members.roster().nodes().stream().filter(node -> ids.contains(node.id())).map(Roster.Node::name).toList();
  }

  /** Fails all pending requests, and rejects new ones. */
  void stop(String reason) {
    running = false;
    commands.stop(reason);
    reads.stop(reason);
    admin.stop(reason);
  }

  /** Connects the applied state to the queues and to the shared membership code. */
  private final class Applied implements StateMachineAdapter.Observer, ReplicatedMembership {
    private long lastLeader = Message.NOBODY;

    @Override
    public void applied(List<StateMachineAdapter.AppliedCommand> results) {
      commands.applied(results);
    }

    @Override
    public void restored(long lastSequence, Deduplication tables) {
      commands.restored(lastSequence, tables);
    }

    @Override
    public void rosterApplied(Roster roster) {
      refresher.learned(roster);
    }

    @Override
    public void roleChanged(RoleChange role) {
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
      return state.role().leader();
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
    public CompletableFuture<Roster> fetchRoster(long member, long timeoutMs) {
      return new PeerClient(host)
          .send(member, PeerClient.getMembers(false), timeoutMs)
          .thenApply(response -> LogCommand.decodeRoster(response.getRoster()));
    }

    @Override
    public void updatePeers(SortedMap<Long, PeerAddress> peers) {
      host.membersChanged(members.roster(), peers);
    }

    @Override
    public void removed(List<String> remainingMembers) {
      host.removed();
    }
  }
}
