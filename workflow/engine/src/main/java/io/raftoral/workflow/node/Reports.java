package io.raftoral.workflow.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.node.LearnerPromotion;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.client.Deadline;
import io.raftoral.workflow.engine.WorkflowEngine;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Answer.Refusal;
import io.raftoral.workflow.wire.Request;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;

/** What this node tells the leader of itself, as often as it takes until the cluster knows. */
final class Reports {
  /** How many divergences may wait to be told. */
  static final int MAX_WAITING = 1_000;

  private static final Logger log = QueuedLog.of(Reports.class);
  private static final long LOOK_AGAIN_MS = 10_000;

  private final WorkflowEngine engine;
  private final RequestServer server;
  private final RequestThreads threads;
  private final ClusterMember self;
  private final long node;
  private final String name;
  private final Request.Announce announcement;
  private final BlockingQueue<Request.Diverged> diverged = new ArrayBlockingQueue<>(MAX_WAITING);
  private final AtomicBoolean telling = new AtomicBoolean();

  Reports(ClusterMember self, WorkflowEngine engine, RequestServer server, RequestThreads threads) {
    this.engine = engine;
    this.server = server;
    this.threads = threads;
    this.self = self;
    node = self.id();
    name = self.name();
    announcement = new Request.Announce(node, name, engine.views().types(), UUID.randomUUID().toString());
  }

  /**
   * Begins.
   *
   * @param joined whether this node has joined a cluster that was there, and does not vote from the start
   */
  void begin(boolean joined) {
    announce(0);
    engine.reportDivergences(this::diverged);
    if (joined) {
      new LearnerPromotion(self, new EngineMembership(engine), threads::later, this::requestPromotion).start();
    }
  }

  /**
   * Says what this node can run, if the cluster does not know: runs begin only in versions that every member has. Looks again
   * after a while: what this node has applied so far may be old, and a word of its last life may have come late.
   */
  private void announce(int pauses) {
    if (engine.views().nodes().stream()
        .anyMatch(said -> said.node() == node && said.types().equals(announcement.types()))) {
      threads.later(LOOK_AGAIN_MS, () -> announce(pauses));
      return;
    }
    Futures.whenDone(
        server.tellLeader(announcement),
        given -> {
          boolean accepted = given instanceof Answer.Accepted;
          if (!accepted) {
            log.debug("Node {} could not say yet what it can run: {}", name, given);
          }
          // Not at all once the node stops.
          threads.later(accepted ? LOOK_AGAIN_MS : Deadline.pauseMs(pauses), () -> announce(accepted ? pauses : pauses + 1));
        },
        failure -> log.warn("Node {} cannot say what it can run", name, failure));
  }

  /**
   * Tells of replicas that have diverged here, one after the other. A faulty release may let every open run diverge at once:
   * those that find no room are in this node's log and counted, and told when they diverge again.
   */
  private void diverged(Request.Diverged report) {
    if (diverged.offer(report)) {
      tellNext();
    } else {
      log.debug("No room for {}", report.shown());
    }
  }

  private void tellNext() {
    if (!diverged.isEmpty() && telling.compareAndSet(false, true)) {
      threads.later(0, () -> tell(0));
    }
  }

  private void tell(int pauses) {
    Request.Diverged report = diverged.peek();
    if (report == null) {
      telling.set(false);
      tellNext();
      return;
    }
    Futures.whenDone(
        server.tellLeader(report),
        given -> {
          if (given instanceof Answer.Refused refused && refused.refusal().retryable()) {
            threads.later(Deadline.pauseMs(pauses), () -> tell(pauses + 1));
            return;
          }
          if (given instanceof Answer.Refused refused && refused.refusal() != Refusal.UNKNOWN_WORKFLOW) {
            log.warn("The cluster does not keep {}: {}", report.shown(), refused.message());
          }
          diverged.remove();
          threads.later(0, () -> tell(0));
        },
        failure -> log.warn("Cannot tell the cluster of {}", report.shown(), failure));
  }

  private CompletableFuture<Optional<String>> requestPromotion() {
    return server
        .tellLeader(new Request.ChangeMember(Request.ChangeMember.Kind.PROMOTE, name, "", true))
        .thenApply(answer -> answer instanceof Answer.Refused refused ? Optional.of(refused.message()) : Optional.empty());
  }
}
