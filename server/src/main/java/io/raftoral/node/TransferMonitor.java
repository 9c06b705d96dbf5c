package io.raftoral.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.TransferStatus;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Reports a leader's snapshot transfers to operators. */
public final class TransferMonitor {
  private static final Logger log = QueuedLog.of(TransferMonitor.class);
  private static final long POLL_INTERVAL_MS = 1_000;

  private final Group group;
  private final MemberTable members;
  private final NodeTimer timer;

  /** Creates the monitor; {@link #start} starts its logging. */
  public TransferMonitor(Group group, MemberTable members, NodeTimer timer) {
    this.group = group;
    this.members = members;
    this.timer = timer;
  }

  /** Logs started and abandoned transfers until the timer stops. */
  public void start() {
    poll(List.of(), 0);
  }

  /**
   * Describes the abandoned transfers whose followers have not caught up since; null if there are
   * none.
   */
  public @Nullable String healthProblem() {
    TransferStatus status = group.transfers();
    return status.failures().isEmpty() ? null : describeFailures(status);
  }

  private String describeFailures(TransferStatus status) {
    return status.failures().entrySet().stream()
        .map(failure ->
            "the snapshot transfer to "
                + members.nameOf(failure.getKey())
                + " was abandoned because "
                + failure.getValue())
        .collect(Collectors.joining("; "));
  }

  private void poll(List<Long> loggedFollowers, long loggedAbandoned) {
    TransferStatus status = group.transfers();
    if (status.abandoned() > loggedAbandoned && !status.failures().isEmpty()) {
      log.warn("Node {}: {}", members.self().name(), describeFailures(status));
    }
    for (long follower : status.followers()) {
      if (!loggedFollowers.contains(follower)) {
        log.info(
            "Node {} is sending a snapshot to {}, and keeps its log until that member has caught up",
            members.self().name(),
            members.nameOf(follower));
      }
    }
    timer.schedule(POLL_INTERVAL_MS, () -> poll(status.followers(), status.abandoned()));
  }
}
