package io.raftoral.workflow.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.message.Message;
import org.slf4j.Logger;

/**
 * Logs how far a node has come that starts with an empty directory while others have data: until a leader has brought it up to
 * date it neither votes nor answers, and an operator should know what it waits for.
 */
final class RejoinReport {
  private static final Logger log = QueuedLog.of(RejoinReport.class);
  private static final long LOOK_MS = 500;

  /** How often it is looked before it is said that something is amiss: half a minute. */
  private static final int PATIENCE = 60;

  private final Members members;
  private final Group group;
  private final RequestThreads threads;
  private int looks;
  private boolean told;

  RejoinReport(Members members, Group group, RequestThreads threads) {
    this.members = members;
    this.group = group;
    this.threads = threads;
  }

  void begin() {
    threads.later(LOOK_MS, () -> group.status(status -> threads.later(0, () -> look(status))));
  }

  private void look(Status status) {
    String name = members.self().name();
    if (!status.amnesic()) {
      if (told) {
        log.info("Node {} has caught up, and takes part in decisions again", name);
      }
      return;
    }
    boolean leader = status.leader() != Message.NOBODY;
    if (leader && !told) {
      told = true;
      log.warn(
          "Node {} has no data, or not all, but cluster {} has: it gets them from leader {}, and does not vote until it has"
              + " them",
          name, members.cluster(), members.nameOf(status.leader()));
    }
    looks++;
    if (looks % PATIENCE == 0) {
      if (!leader) {
        log.warn(
            "Node {} has no data and finds no leader. Start the nodes that have data. If they run, most others have lost theirs:"
                + " take a stale backup of the one that knows most, and restore it on all nodes. If none has data, start a"
                + " majority of the founders",
            name);
      } else if (status.lastIndex() == 0) {
        log.warn(
            "Node {} still waits to be taken in by leader {}. A leader of release 0.1.0 cannot do that: stop that node and"
                + " start it again, so that another one leads. A newer one needs a majority without this node",
            name, members.nameOf(status.leader()));
      }
    }
    begin();
  }
}
