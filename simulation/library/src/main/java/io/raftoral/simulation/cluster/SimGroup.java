package io.raftoral.simulation.cluster;

import io.raftoral.raft.RoleName;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.GroupConfig;
import io.raftoral.raft.driver.RaftDriver;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.raft.trace.TraceEvent;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.disk.LogImage;
import io.raftoral.simulation.linearizability.Register.Input;
import io.raftoral.simulation.trace.Trace.TraceLine;
import io.raftoral.simulation.workflow.EngineMachine;
import io.raftoral.simulation.workflow.EngineSetup;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.RefusedException;
import java.util.ArrayDeque;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One Raft group and its state machine in a {@link SimProcess}. A restart of the node creates a new
 * instance.
 */
final class SimGroup implements EngineMachine.Observer {
  private final SimCluster cluster;
  private final World world;
  private final SimNode node;
  private final long id;

  /** The workflow engine, a standalone server, or registers. */
  private final StateMachine machine;

  private final Group group;
  private final @Nullable SimServerReplica server;

  final LogHoldCheck logHolds;
  private final EarlyApplyCheck earlyApply;

  /** Pending apply tasks. */
  final ArrayDeque<Runnable> applying = new ArrayDeque<>();

  /** Pending snapshot and flush tasks, which interleave with apply tasks. */
  final ArrayDeque<Runnable> background = new ArrayDeque<>();

  private boolean leads;
  private long leaseSeenNanos = Long.MIN_VALUE;
  private long term;

  SimGroup(
      SimCluster cluster, World world, SimNode node, long id, RaftDriver driver, SimProcess host) {
    this.cluster = cluster;
    this.world = world;
    this.node = node;
    this.id = id;
    String generation = node.id + "." + node.incarnation + (id == 1 ? "" : "." + id);
    GroupConfig config = cluster.configs().group(node, world.random("raft." + generation));
    this.logHolds = new LogHoldCheck(cluster, node.id, config);
    Function<StateMachine, Group> openGroup =
        stateMachine ->
            driver.open(
                id,
                config.withTracer(event -> {
                  cluster.onTransition(node.id, id, event);
                  logHolds.onTransition(event);
                  checkAnnouncement(event);
                }),
                stateMachine);
    ServerWorkload servers = cluster.servers();
    this.server =
        servers == null
            ? null
            : new SimServerReplica(
                cluster,
                servers,
                this,
                node,
                host,
                world.random("server." + generation),
                openGroup);
    this.machine = server == null ? machine(generation, host) : server.machine();
    LogImage log = node.disk.media(id);
    SnapshotMetadata state = machine.applied();
    this.earlyApply =
        new EarlyApplyCheck(cluster, config.raft(), log, state, machine.allowsEarlyApply());
    if (state.index() > log.lastIndex()) {
      cluster.marks().hit(Mark.STATE_AHEAD_OF_LOG_ON_RESTART);
    }
    if (state.index() < log.hardState().commit()) {
      cluster.marks().hit(Mark.STATE_BEHIND_LOG_ON_RESTART);
    }
    if (log.lastIndex() >= state.index()
        && log.startIndex() < state.index()
        && log.termAt(state.index()) != state.term()) {
      cluster.marks().hit(Mark.STALE_LOG_UNDER_SNAPSHOT);
    }
    this.group = server == null ? openGroup.apply(machine) : server.group();
    if (machine instanceof EngineMachine engine) {
      SimPeerChannel channel = new SimPeerChannel(cluster, cluster.network(), world, node);
      engine.engine().peerChannel(channel);
      CheckedGroup checkedGroup = new CheckedGroup(cluster, node.id, group, engine.engine());
      node.watched = checkedGroup;
      engine.bind(checkedGroup);
      engine.engine().ownership().observeConnections(channel);
    }
  }

  /** An engine may change its choice after the core has adopted it, so it is not checked. */
  private void checkAnnouncement(TraceEvent event) {
    if (event.kind() == TraceEvent.Kind.SEND
        && event.role() == RoleName.LEADER
        && event.message() instanceof Message.AppendAccepted sent
        && sent.to() != node.id
        && sent.matchIndex() > 0
        && !(machine instanceof EngineMachine)
        && !machine.allowsFollowerCommits()) {
      cluster.violated(
          Invariant.RAFT_RULES, node.id, "no announcement unless followers commit", "" + sent);
    }
  }

  private StateMachine machine(String generation, SimRuntime.Host host) {
    SimRandom random = world.random("machine." + generation);
    EngineSetup engines = cluster.engines();
    if (engines == null) {
      return new SimRegisterReplica(cluster, this, node.state(id), random);
    }
    SimRuntime runtime =
        new SimRuntime(
            host,
            world.random("ids." + generation),
            world.random("strands." + generation),
            engines.threads());
    runtime.invariantListener(node::onEngineInvariantViolated);
    return new EngineMachine(node.id, engines, node.engineState, runtime, random, this);
  }

  /** Which of the groups a register belongs to. */
  static long groupOf(Input input, int groups) {
    return 1L + input.key() % groups;
  }

  /** Runs a snapshot or flush task. */
  void inBackground(Runnable task) {
    if (machine instanceof EngineMachine engine) {
      engine.runtime().driverBackground(task);
    } else {
      task.run();
    }
  }

  void kill() {
    applying.clear();
    background.clear();
    if (machine instanceof EngineMachine engine) {
      engine.abandon();
    }
  }

  long id() {
    return id;
  }

  int node() {
    return node.id;
  }

  /** Whether this process waits for its own disk, like release 0.6.0. Every third one does. */
  boolean isRolledBack() {
    return node.incarnation % 3 == 2;
  }

  /** Whether followers commit on this process. They do for half of the seeds. */
  boolean followersCommit() {
    return !isRolledBack() && world.random("follower-commits").chance(0.5);
  }

  Group handle() {
    return group;
  }

  /** Returns the workflow engine, or null if the group has another state machine. */
  @Nullable EngineMachine engine() {
    return machine instanceof EngineMachine engine ? engine : null;
  }

  /** Returns the key-value registers, or null if the group has another state machine. */
  @Nullable SimRegisterReplica registers() {
    return machine instanceof SimRegisterReplica registers ? registers : null;
  }

  /** Returns null unless the node is a standalone server. */
  @Nullable SimServerReplica server() {
    return server;
  }

  long appliedIndex() {
    return machine.applied().index();
  }

  boolean leads() {
    return leads;
  }

  long term() {
    return term;
  }

  /** Returns the number of pending proposals and reads. */
  int unanswered() {
    if (server != null) {
      return server.requests.pending();
    }
    return machine instanceof SimRegisterReplica registers ? registers.unanswered() : 0;
  }

  /**
   * Requests a leadership transfer through the engine, if there is one, so that it stops its side
   * effects first.
   */
  void transferLeadership(long to) {
    if (machine instanceof EngineMachine engine) {
      try {
        engine.engine().transferLeadership(to);
        return;
      } catch (RefusedException notRunning) {
        // Fall back to the Raft group.
      }
    }
    node.onTransferRequested();
    group.transferLeadership(to);
  }

  /** Whether the process holds a lease right now. */
  boolean holdsLease() {
    LogImage log = cluster.issued(node.id, id);
    long until = log == null ? Long.MIN_VALUE : group.leaseUntilNanos(log.hardState().term());
    return until != Long.MIN_VALUE && until - node.clock.nanoTime() > 0;
  }

  /** Checks the leader lease if the driver has published a new one. */
  void checkLease() {
    LogImage log = cluster.knobs().leaderLease() ? cluster.issued(node.id, id) : null;
    if (log == null) {
      return;
    }
    long leaseTerm = log.hardState().term();
    long until = group.leaseUntilNanos(leaseTerm);
    if (until != leaseSeenNanos) {
      leaseSeenNanos = until;
      if (holdsLease()) {
        cluster.checks().leased(node.id, id, leaseTerm);
        if (cluster.checksDecisions()) {
          cluster.rules(id).checkLease(node.id, until);
        }
      }
    }
  }

  @Override
  public void applied(Committed entry, long digest) {
    ConfState configuration =
        entry instanceof Committed.Configuration change ? change.confState() : null;
    world.note(digest);
    earlyApply.applied(entry);
    cluster.checks().applied(node.id, id, entry.index(), entry.term(), digest, configuration);
    EngineChecks checks = cluster.engineChecks();
    if (checks != null) {
      checks.reference.onApplied(node.id, entry, digest);
      checks.onAdvanced(node.id, entry.index());
    }
    if (configuration != null) {
      cluster.trace(TraceLine.Kind.APPLY, node.id, configuration);
    }
  }

  @Override
  public void restored(SnapshotMetadata snapshot, long digest) {
    cluster.checks().restored(node.id, id, snapshot, digest);
    cluster.trace(TraceLine.Kind.SNAPSHOT, node.id, snapshot);
    EngineChecks checks = cluster.engineChecks();
    if (checks != null) {
      checks.onAdvanced(node.id, snapshot.index());
    }
    node.installedSnapshot();
  }

  @Override
  public void roleChanged(RoleChange change) {
    leads = change.leads();
    term = change.term();
    String what =
        leads
            ? "leads term " + term
            : "term "
                + term
                + (change.leader() == Message.NOBODY
                    ? ", no leader"
                    : ", follows " + change.leader());
    cluster.trace(TraceLine.Kind.ROLE, node.id, id == 1 ? what : "group " + id + ": " + what);
  }
}
