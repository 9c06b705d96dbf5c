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

/** Reports this node's workflow types and divergences to the leader, retrying until they are accepted. */
final class Reports {
  /** The limit on queued divergence reports. */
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
   * Starts reporting.
   *
   * @param joined whether this node joined an existing cluster as a learner, and so has to request its promotion
   */
  void begin(boolean joined) {
    announce(0);
    engine.reportDivergences(this::diverged);
    if (joined) {
      new LearnerPromotion(self, new EngineMembership(engine), threads::later, this::requestPromotion).start();
    }
  }

  /**
   * Announces this node's workflow types unless the cluster already knows them. Runs start only in versions that every
   * member has. The check repeats because the local state may be stale, and an announcement from the previous process
   * generation may be applied late.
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
            log.debug("Node {} could not announce its workflow types yet: {}", name, given);
          }
          // The task is dropped if the node is stopping.
          threads.later(accepted ? LOOK_AGAIN_MS : Deadline.pauseMs(pauses), () -> announce(accepted ? pauses : pauses + 1));
        },
        failure -> log.warn("Node {} cannot announce its workflow types", name, failure));
  }

  /**
   * Queues a divergence report; reports are sent one at a time. A faulty release can make every open run diverge at
   * once. Reports that do not fit in the queue are dropped: those divergences are still logged and counted locally,
   * and are reported if they recur.
   */
  private void diverged(Request.Diverged report) {
    if (diverged.offer(report)) {
      tellNext();
    } else {
      log.debug("The report queue is full; dropping {}", report.shown());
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
            log.warn("The cluster rejected {}: {}", report.shown(), refused.message());
          }
          diverged.remove();
          threads.later(0, () -> tell(0));
        },
        failure -> log.warn("Cannot send {} to the leader", report.shown(), failure));
  }

  private CompletableFuture<Optional<String>> requestPromotion() {
    return server
        .tellLeader(new Request.ChangeMember(Request.ChangeMember.Kind.PROMOTE, name, "", true))
        .thenApply(answer -> answer instanceof Answer.Refused refused ? Optional.of(refused.message()) : Optional.empty());
  }
}
