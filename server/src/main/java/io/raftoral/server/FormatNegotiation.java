package io.raftoral.server;

import io.raftoral.node.MemberTable;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.message.Message;
import io.raftoral.server.internal.ReplicaOptions;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;

/**
 * On the leader, replicates the leader's settings and format, and adds its time to commands.
 * Thread-safe.
 *
 * <p>Every log starts in format 1, and stored logs may be in format 1 or 2; see {@link
 * ReplicatedSettings}. No command is proposed until the format has been raised. That entry needs
 * the clocks of a majority, and every release that reports its clock supports the format. A server
 * that does not support it stops at that entry, and keeps its data.
 */
final class FormatNegotiation {
  private static final Logger log = QueuedLog.of(FormatNegotiation.class);

  /** Explains a rejection while the format {@linkplain #isPending is pending}. */
  static final String PENDING =
      "the leader has not raised the cluster's format yet; retry, and upgrade any server older than 0.10.0";

  private final StateMachineAdapter state;
  private final MemberTable members;
  private final Group group;
  private final LeaderClock clock;
  private final ReplicatedSettings desired;

  /** The term in which this leader has proposed its settings. */
  private volatile long proposedTerm;

  FormatNegotiation(
      StateMachineAdapter state,
      MemberTable members,
      LeaderClock clock,
      Group group,
      ReplicaOptions options) {
    this.state = state;
    this.members = members;
    this.clock = clock;
    this.group = group;
    desired =
        new ReplicatedSettings(
            ReplicatedSettings.NEWEST_FORMAT,
            options.requestIdRetention().toMillis(),
            options.maxRequestIdBytes());
  }

  /**
   * Proposes copies of the commands in {@code term}, or rejects them until the format is raised.
   */
  void propose(List<byte[]> commands, long term, Group.ProposalListener listener) {
    ClusterClock.ClockReading now = clock.read();
    if (isPending() || now == null) {
      commands.forEach(_ -> listener.refused(ProposalResult.Reason.NO_LEADER, Message.NOBODY));
      return;
    }
    List<byte[]> timed = new ArrayList<>(commands.size());
    commands.forEach(command -> timed.add(LogCommand.withTime(now, command)));
    group.propose(timed, term, listener);
  }

  /** Whether commands and membership changes must wait for the format to be raised. */
  boolean isPending() {
    return !state.settings().hasFormat3();
  }

  /** Proposes this leader's settings if they differ from the cluster's. Called on the timer. */
  void poll(Status raft) {
    long term = raft.term();
    ClusterClock.ClockReading now = clock.read();
    if (raft.role() != RoleName.LEADER
        || state.applied().term() != term
        || proposedTerm == term
        || state.settings().equals(desired)
        || now == null) {
      return;
    }
    proposedTerm = term;
    byte[] command = LogCommand.withTime(now, LogCommand.encode(desired));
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
                desired.format(),
                desired.requestIdRetentionMs());
          }

          @Override
          public void refused(ProposalResult.Reason reason, long leader) {
            proposedTerm = 0;
          }
        });
  }
}
