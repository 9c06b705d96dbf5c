package io.raftoral.server;

import io.raftoral.node.MemberChanges;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.server.NotAppliedException.Reason;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * Detects a state machine that has work but makes no progress, reports it, and moves the leadership
 * away from it. Polled on the timer.
 */
final class StallDetector {
  private static final Logger log = QueuedLog.of(StallDetector.class);
  private static final long MIN_LIMIT_MS = 5_000;
  private static final int LIMIT_ELECTION_TIMEOUTS = 5;

  /**
   * Multiplies the stall timeout while a snapshot is written or restored. The application may work
   * for a long time between two accesses to the snapshot stream, and a new leader would have to
   * start a follower's snapshot again.
   */
  private static final int SNAPSHOT_FACTOR = 12;

  private final String name;
  private final StateMachineAdapter state;
  private final PeerProbes probes;
  private final Group group;
  private final long electionTimeoutMs;
  private long progress;
  private long appliedIndex;

  /**
   * The time without progress. It is counted in polls and not by the clock, so that a pause of the
   * whole process is not a stall.
   */
  private long idleMs;

  private long snapshotProgress;
  private long snapshotIdleMs;
  private long transferPauseMs;
  private volatile boolean snapshotStalled;
  private volatile boolean stalled;

  StallDetector(
      String name,
      StateMachineAdapter state,
      PeerProbes probes,
      Group group,
      long electionTimeoutMs) {
    this.name = name;
    this.state = state;
    this.probes = probes;
    this.group = group;
    this.electionTimeoutMs = electionTimeoutMs;
  }

  boolean isStalled() {
    return stalled;
  }

  boolean isSnapshotStalled() {
    return snapshotStalled;
  }

  NotAppliedException rejection() {
    return new NotAppliedException(
        Reason.UNAVAILABLE,
        "the state machine of server " + name + " is stalled; retry on another server");
  }

  void poll(Status raft, long intervalMs) {
    long limitMs = Math.max(MIN_LIMIT_MS, LIMIT_ELECTION_TIMEOUTS * electionTimeoutMs);
    pollCommands(raft, intervalMs, limitMs);
    pollSnapshot(intervalMs, limitMs);
    transferPauseMs -= intervalMs;
    if (transferPauseMs <= 0
        && (stalled
            || snapshotIdleMs
                >= limitMs
                    * (state.isInSnapshot() && !state.isExporting() ? 1 : SNAPSHOT_FACTOR))) {
      MemberChanges.successors(raft)
          .filter(peer -> isHealthy(probes.get(peer.node()), raft))
          .findFirst()
          .ifPresent(peer -> {
            // Pause between attempts: the leader rejects commands during a transfer.
            transferPauseMs = 2 * electionTimeoutMs;
            group.transferLeadership(peer.node(), raft.term());
          });
    }
  }

  /**
   * Lets another server lead if a follower needs a snapshot that this one cannot write. If no
   * server can, the backoff of the retries limits the rate of transfers.
   */
  void transferIfSnapshotIsNeeded(Status raft) {
    long compacted = raft.firstIndex() - 1;
    if (raft.peers().stream()
        .noneMatch(peer -> peer.match() < compacted && probes.get(peer.node()).responsive())) {
      return;
    }
    MemberChanges.successors(raft)
        .filter(peer -> peer.match() >= compacted && canWriteSnapshot(probes.get(peer.node())))
        .findFirst()
        .ifPresent(peer -> {
          log.warn(
              "Server {} cannot write the snapshot that a follower needs, and transfers its leadership",
              name);
          group.transferLeadership(peer.node(), raft.term());
        });
  }

  private static boolean canWriteSnapshot(PeerProbes.ProbedPeer peer) {
    return peer.responsive() && !peer.status().getStalled() && !peer.status().getSnapshotStalled();
  }

  private void pollSnapshot(long intervalMs, long limitMs) {
    long current = state.snapshotProgress();
    snapshotIdleMs =
        current == snapshotProgress && state.isWritingSnapshot() ? snapshotIdleMs + intervalMs : 0;
    snapshotProgress = current;
    if (!snapshotStalled && snapshotIdleMs >= limitMs) {
      log.warn(
          "Server {}: the state machine has written nothing to its snapshot for {} ms. The log grows until it finishes; restart the server if it does not",
          name,
          snapshotIdleMs,
          state.snapshotStack());
    }
    snapshotStalled = snapshotIdleMs >= limitMs;
  }

  private void pollCommands(Status raft, long intervalMs, long limitMs) {
    long current = state.progress();
    long previousIndex = appliedIndex;
    appliedIndex = state.applied().index();
    boolean hasBacklog = raft.commit() > appliedIndex;
    // Queries and snapshots still run while committed entries wait for a hung log disk.
    boolean blockedByDisk =
        hasBacklog
            && appliedIndex == previousIndex
            && group.logSyncNanos() >= TimeUnit.MILLISECONDS.toNanos(limitMs);
    if (current != progress && !blockedByDisk || !hasBacklog && !state.isBusy()) {
      if (stalled) {
        log.info("Server {}: the state machine has resumed after {} ms", name, idleMs);
      }
      progress = current;
      idleMs = 0;

      stalled = false;
      return;
    }
    idleMs += intervalMs;

    if (!stalled && idleMs >= limitMs * (state.isInSnapshot() ? SNAPSHOT_FACTOR : 1)) {
      stalled = true;
      log.error(
          "Server {}: the state machine has made no progress for {} ms after log entry {}. The server rejects requests until it resumes; restart it if it does not",
          name,
          idleMs,
          state.applied().index(),
          state.callerStack());
    }
  }

  /**
   * Returns whether the peer responds and is not blocked at the same entry. If the same command
   * blocks every server, a transfer gains nothing.
   */
  private boolean isHealthy(PeerProbes.ProbedPeer peer, Status raft) {
    return peer.responsive()
        && !peer.status().getStalled()
        && (stalled || !peer.status().getSnapshotStalled())
        && peer.status().getAppliedIndex() >= Math.min(raft.commit(), state.applied().index() + 1);
  }
}
