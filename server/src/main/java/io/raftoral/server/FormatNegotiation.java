package io.raftoral.server;

import io.raftoral.node.MemberTable;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverHost;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.message.Message;
import io.raftoral.server.internal.ReplicaOptions;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;

/**
 * On the leader, raises the cluster's format once every member supports it, replicates the leader's
 * settings, and proposes commands in the current format. Thread-safe.
 *
 * <p>The format is the version of the log and snapshot encoding; see {@link ReplicatedSettings}.
 * The legacy format is that of release 0.4.0, whose commands have no timestamp. A new cluster
 * raises its format before the first command, without waiting long for members that have not
 * started.
 */
final class FormatNegotiation {
  private static final Logger log = QueuedLog.of(FormatNegotiation.class);

  /**
   * How many election timeouts a new cluster waits for the format of a member that replicates its
   * log. For any other member, it waits one election timeout.
   */
  private static final int RUNNING_MEMBER_TIMEOUTS = 5;

  private final StateMachineAdapter state;
  private final MemberTable members;
  private final PeerProbes probes;
  private final Group group;
  private final DriverHost driver;
  private final LeaderClock clock;
  private final ReplicatedSettings desired;
  private final long electionTimeoutNanos;

  /** The term in which this leader has proposed its settings. */
  private volatile long proposedTerm;

  /** The term in which this leader has found that the legacy format must stay for now. */
  private volatile long legacyTerm;

  // Confined to the timer.
  private long leaderTerm;
  private long leaderSinceNanos;
  private int proposedFormat;

  FormatNegotiation(
      StateMachineAdapter state,
      MemberTable members,
      PeerProbes probes,
      LeaderClock clock,
      ServerReplica.OpenGroup opened,
      ReplicaOptions options) {
    this.state = state;
    this.members = members;
    this.probes = probes;
    this.clock = clock;
    group = opened.group();
    driver = opened.driver();
    desired =
        new ReplicatedSettings(
            ReplicatedSettings.NEWEST_FORMAT,
            options.requestIdRetention().toMillis(),
            options.maxRequestIdBytes());
    electionTimeoutNanos = options.electionTimeout().toNanos();
  }

  /**
   * Proposes copies of the commands in {@code term}, or rejects them while the format is undecided.
   */
  void propose(List<byte[]> commands, long term, Group.ProposalListener listener) {
    ClusterClock.ClockReading now = clock.read();
    boolean legacy = state.settings().isLegacy();
    if (!legacy && now != null) {
      List<byte[]> timed = new ArrayList<>(commands.size());
      commands.forEach(command -> timed.add(LogCommand.withTime(now, command)));
      group.propose(timed, term, listener);
    } else if (legacy && legacyTerm == term && proposedTerm != term) {
      group.propose(commands.stream().map(byte[]::clone).toList(), term, listener);
    } else {
      // The format may have been raised by an entry that is not applied yet, and commands after
      // that entry need a timestamp.
      commands.forEach(
          command -> listener.refused(ProposalResult.Reason.NO_LEADER, Message.NOBODY));
    }
  }

  /**
   * Returns whether requests must wait for this server, as the leader of {@code term}, to decide
   * the format.
   */
  boolean isUndecided(long term) {
    return state.settings().isLegacy() && (legacyTerm != term || proposedTerm == term);
  }

  /**
   * Proposes this leader's settings if they differ from the cluster's and every member supports
   * them. Called on the timer.
   */
  void poll(Status raft) {
    long term = raft.term();
    if (raft.role() != RoleName.LEADER
        || state.applied().term() != term
        || proposedTerm == term && state.settings().format() < proposedFormat
        || state.settings().equals(desired)) {
      return;
    }
    if (leaderTerm != term) {
      leaderTerm = term;
      leaderSinceNanos = driver.nanoTime();
    }
    if (!state.settings().isLegacy()) {
      int format = commonFormat(state.settings().format());
      if (format > state.settings().format()
          || proposedTerm != term
              && !state.settings().equals(desired.withFormat(state.settings().format()))) {
        proposeSettings(term, Math.max(format, state.settings().format()));
      }
      return;
    }
    List<Long> unconfirmed = unconfirmedMembers();
    if (unconfirmed.isEmpty()) {
      proposeSettings(term, commonFormat(desired.format()));
    } else if (state.appliedSequence() > 0
        || unconfirmed.stream().anyMatch(node -> probes.get(node).isLegacy())) {
      if (legacyTerm != term) {
        legacyTerm = term;
        log.warn(
            "Server {}: request IDs follow the rules of release 0.4.0, and commands have no time, because {}",
            members.self().name(),
            describeObstacle());
      }
    } else {
      boolean running =
          raft.peers().stream()
              .anyMatch(peer -> peer.match() > 0 && unconfirmed.contains(peer.node()));
      if (driver.nanoTime() - leaderSinceNanos
          >= electionTimeoutNanos * (running ? RUNNING_MEMBER_TIMEOUTS : 1)) {
        proposeSettings(term, commonFormat(desired.format()));
      }
    }
  }

  /**
   * Returns the newest format that all members support. A member that is down counts with at most
   * {@code assumed}.
   */
  private int commonFormat(int assumed) {
    int format = desired.format();
    for (long node : probes.others()) {
      PeerProbes.ProbedPeer peer = probes.get(node);
      int reported = peer.status().getNewestFormat();
      format =
          Math.min(
              format,
              peer.responsive() ? reported : reported == 0 ? assumed : Math.min(reported, assumed));
    }
    return format;
  }

  /**
   * Returns the members that are not known to support format 2. That includes any member that is
   * down, because it may be in the middle of a rollback.
   */
  private List<Long> unconfirmedMembers() {
    return probes.others().stream()
        .filter(node -> !probes.get(node).responsive() || probes.get(node).isLegacy())
        .toList();
  }

  /** Explains why the cluster still has the legacy format. */
  String describeObstacle() {
    List<Long> unconfirmed = unconfirmedMembers();
    return unconfirmed.isEmpty()
        ? "the cluster has not finished negotiating its format"
        : unconfirmed.stream().map(members::nameOf).toList()
            + " are down or run release 0.4.0; start, upgrade or remove them";
  }

  private void proposeSettings(long term, int format) {
    ClusterClock.ClockReading now = clock.read();
    if (now == null) {
      return;
    }
    proposedTerm = term;
    proposedFormat = format;
    byte[] command = LogCommand.withTime(now, LogCommand.encode(desired.withFormat(format)));
    group.propose(
        List.of(command),
        term,
        new Group.ProposalListener() {
          @Override
          public void appended(long appendedTerm, long index) {
            log.info(
                "Server {}: from log entry {}, the cluster uses format {} and retains request IDs for {} ms",
                members.self().name(),
                index,
                format,
                desired.requestIdRetentionMs());
          }

          @Override
          public void refused(ProposalResult.Reason reason, long leader) {
            proposedTerm = 0;
          }
        });
  }
}
