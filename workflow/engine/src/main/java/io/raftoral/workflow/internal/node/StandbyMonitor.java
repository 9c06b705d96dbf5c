package io.raftoral.workflow.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.node.NodeTimer;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures the age of the oldest committed entry that a standby has not stored, which is what a
 * disaster would lose. Followers also sample the commit index, so an election does not reset it.
 */
final class StandbyMonitor {
  private static final long POLL_MS = 250;

  /** Covers an hour under load. A longer lag is reported as the age of the oldest sample. */
  private static final int MAX_SAMPLES = 14_400;

  private static final int WARNING_SECONDS = 30;

  private final Supplier<Set<Long>> standbys;

  @GuardedBy("this")
  private final TreeMap<Long, Long> nanosByCommitIndex = new TreeMap<>();

  private volatile double lagSeconds;

  StandbyMonitor(Supplier<Set<Long>> standbys) {
    this.standbys = standbys;
  }

  /** Samples the group until the timer stops. */
  void poll(Group group, NodeTimer timer) {
    Runnable again = () -> timer.schedule(POLL_MS, () -> poll(group, timer));
    if (standbys.get().isEmpty()) {
      lagSeconds = 0;
      again.run();
    } else {
      group.status(status -> {
        sample(status, timer.nanoTime());
        again.run();
      });
    }
  }

  synchronized void sample(Status status, long nowNanos) {
    nanosByCommitIndex.putIfAbsent(status.commit(), nowNanos);
    if (nanosByCommitIndex.size() > MAX_SAMPLES) {
      nanosByCommitIndex.pollFirstEntry();
    }
    long lagNanos = 0;
    for (Status.Peer peer : status.peers()) {
      Map.Entry<Long, Long> missing = nanosByCommitIndex.higherEntry(peer.match());
      if (missing != null && standbys.get().contains(peer.node())) {
        lagNanos = Math.max(lagNanos, nowNanos - missing.getValue());
      }
    }
    lagSeconds = lagNanos / 1e9;
  }

  /** The lag of the slowest standby; 0 on a follower. */
  double lagSeconds() {
    return lagSeconds;
  }

  @Nullable String healthProblem() {
    long seconds = (long) lagSeconds;
    return seconds < WARNING_SECONDS
        ? null
        : "a standby is " + seconds + " s behind: check that it is up, and its network and disk";
  }
}
