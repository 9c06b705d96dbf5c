package io.raftoral.server;

import io.raftoral.node.NodeTimer;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.proto.v1.ServerProto.ProbeResult.SnapshotTurn;
import io.raftoral.raft.driver.StateMachine;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Starts periodic snapshots so that one member writes at a time, and retries failed ones. Runs on
 * the timer.
 *
 * <p>A server first marks in its own status that it claims the next snapshot, and then requests the
 * status of the other members. It backs off if one of them has a claim too, or is waiting with an
 * older snapshot. Of two concurrent claims, at least one sees the other. Overlapping snapshots
 * affect only availability, so members that do not respond are ignored.
 */
final class SnapshotScheduler {
  private static final long FIRST_RETRY_MS = 1_000;
  private static final long MAX_RETRY_MS = 60_000;
  private static final long BACKOFF_MS = 100;
  private static final int REPEATED_FAILURES = 3;

  /** Bounds the log's growth when another member's snapshot hangs. */
  private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final long node;
  private final StateMachineAdapter state;
  private final SnapshotJobs jobs;
  private final PeerProbes probes;
  private final NodeTimer timer;
  private final boolean staggered;
  private final AtomicBoolean exportFailedAgain = new AtomicBoolean();
  private volatile SnapshotTurn turn = SnapshotTurn.SNAPSHOT_TURN_NONE;

  /** True from when a snapshot is due until it has been stored. */
  private boolean active;

  private long waitingSinceNanos;
  private int storeFailures;

  SnapshotScheduler(
      long node,
      StateMachineAdapter state,
      SnapshotJobs jobs,
      PeerProbes probes,
      NodeTimer timer,
      boolean staggered) {
    this.node = node;
    this.state = state;
    this.jobs = jobs;
    this.probes = probes;
    this.timer = timer;
    this.staggered = staggered;
  }

  SnapshotTurn turn() {
    return turn;
  }

  /** Returns true once for each failure of a follower's snapshot, from the third in a row. */
  boolean takeRepeatedExportFailure() {
    return exportFailedAgain.getAndSet(false);
  }

  void poll() {
    if (!active && state.takeSnapshotDue()) {
      active = true;
      begin();
    }
  }

  private void begin() {
    waitingSinceNanos = timer.nanoTime();
    claim();
  }

  private void claim() {
    turn = SnapshotTurn.SNAPSHOT_TURN_CLAIMED;
    ifUnopposed(this::write);
  }

  private void ifUnopposed(Runnable next) {
    // The same code would probably block this server too, and no other is left to serve requests.
    if (probes.responses().anyMatch(ServerProto.ProbeResult::getSnapshotStalled)
        && probes.responses().allMatch(ServerProto.ProbeResult::getStalled)) {
      timer.schedule(0, this::backOff);
      return;
    }
    CompletableFuture<Boolean> mustWait = CompletableFuture.completedFuture(false);
    if (staggered && timer.nanoTime() - waitingSinceNanos < MAX_WAIT_NANOS) {
      for (long other : probes.others()) {
        mustWait =
            mustWait.thenCombine(
                probes.probe(other), (waits, peer) -> waits || hasPriority(other, peer));
      }
    }
    var ignored = mustWait.thenAccept(waits -> timer.schedule(0, waits ? this::backOff : next));
  }

  private boolean hasPriority(long other, PeerProbes.ProbedPeer peer) {
    ServerProto.ProbeResult status = peer.status();
    boolean older =
        status.getSnapshotIndex() == state.durableIndex()
            ? other < node
            : status.getSnapshotIndex() < state.durableIndex();
    return peer.responsive()
        && (!status.getStalled() || status.getSnapshotStalled())
        && (status.getSnapshotTurn() == SnapshotTurn.SNAPSHOT_TURN_CLAIMED
            || status.getSnapshotTurn() == SnapshotTurn.SNAPSHOT_TURN_WAITING && older);
  }

  private void backOff() {
    turn = SnapshotTurn.SNAPSHOT_TURN_WAITING;
    // Only the first of the waiting members claims again, so claims do not keep colliding.
    timer.schedule(BACKOFF_MS, () -> ifUnopposed(this::claim));
  }

  private void write() {
    var ignored =
        jobs.store()
            .whenComplete((stored, failure) -> timer.schedule(0, () -> finished(failure == null)));
  }

  private void finished(boolean stored) {
    turn = SnapshotTurn.SNAPSHOT_TURN_NONE;
    if (stored) {
      active = false;
      storeFailures = 0;
      poll();
    } else {
      timer.schedule(retryDelayMs(++storeFailures), this::begin);
    }
  }

  /** Doubles with each consecutive failure. */
  private static long retryDelayMs(int failures) {
    return (long) Math.min(MAX_RETRY_MS, FIRST_RETRY_MS * Math.pow(2, failures - 1));
  }

  /**
   * Writes a snapshot for a follower at once, and retries until that succeeds. Called on any
   * thread.
   */
  void export(Consumer<StateMachine.SnapshotView> opened) {
    export(opened, 0);
  }

  private void export(Consumer<StateMachine.SnapshotView> opened, int earlierFailures) {
    var ignored =
        jobs.export()
            .whenComplete((written, failure) -> {
              if (failure == null) {
                opened.accept(written);
              } else {
                int failures = earlierFailures + 1;
                exportFailedAgain.set(failures >= REPEATED_FAILURES);
                timer.schedule(retryDelayMs(failures), () -> export(opened, failures));
              }
            });
  }
}
