package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.message.Message;
import org.slf4j.Logger;

/**
 * Logs the progress of a node that starts with an empty directory while other nodes have data.
 * Until the leader has brought it up to date it neither votes nor serves requests, so operators
 * need to know what it is waiting for.
 */
final class RejoinLogger {
  private static final Logger log = QueuedLog.of(RejoinLogger.class);
  private static final long CHECK_INTERVAL_MS = 500;

  /** The number of checks between warnings: 30 seconds. */
  private static final int CHECKS_PER_WARNING = 60;

  private final Members members;
  private final Group group;
  private final RequestThreads threads;
  private int checks;
  private boolean catchUpLogged;

  RejoinLogger(Members members, Group group, RequestThreads threads) {
    this.members = members;
    this.group = group;
    this.threads = threads;
  }

  void scheduleCheck() {
    threads.schedule(
        CHECK_INTERVAL_MS, () -> group.status(status -> threads.schedule(0, () -> check(status))));
  }

  private void check(Status status) {
    String name = members.self().name();
    if (!status.amnesic()) {
      if (catchUpLogged) {
        log.info("Node {} has caught up and votes again", name);
      }
      return;
    }
    boolean leader = status.leader() != Message.NOBODY;
    if (leader && !catchUpLogged) {
      catchUpLogged = true;
      log.warn(
          "Node {} lacks data that cluster {} has: it fetches the missing entries from leader {}, and does not vote until it has"
              + " them",
          name,
          members.cluster(),
          members.nameOf(status.leader()));
    }
    checks++;
    if (checks % CHECKS_PER_WARNING == 0) {
      if (!leader) {
        log.warn(
            "Node {} has no data and finds no leader. Start the nodes that have data. If they are running, a majority has lost its data:"
                + " take a stale backup of the most up-to-date node, move the directories aside, and restore it on all nodes. If none has data, start the"
                + " initial members that the bootstrap policy requires",
            name);
      } else if (status.lastIndex() == 0) {
        log.warn(
            "Node {} is still waiting for data from leader {}. If that node logs that it is sending a snapshot, let it finish."
                + " Otherwise it needs a majority without this node or, if it runs release 0.1.0, a restart so that another node leads",
            name,
            members.nameOf(status.leader()));
      }
    }
    scheduleCheck();
  }
}
