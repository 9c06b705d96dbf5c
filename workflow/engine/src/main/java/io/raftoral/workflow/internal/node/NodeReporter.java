package io.raftoral.workflow.internal.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.node.LearnerPromotion;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.driver.Group;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;

/**
 * Reports this node's workflow types and divergences to the leader, retrying until they are
 * accepted.
 */
final class NodeReporter {
  private static final Logger log = QueuedLog.of(NodeReporter.class);
  private static final long RECHECK_INTERVAL_MS = 10_000;

  /**
   * How often this node's announcement is compared with the local state. After a rollback, that
   * state may look correct only until the node applies the announcement of the build that was
   * rolled back.
   */
  private static final long LOCAL_CHECK_INTERVAL_MS = 1_000;

  private final WorkflowEngine engine;
  private final Group group;
  private final RetryUpgradeCheck retryCheck;
  private final RequestServer server;
  private final RequestThreads threads;
  private final ClusterMember self;
  private final long node;
  private final String name;

  NodeReporter(
      ClusterMember self,
      WorkflowEngine engine,
      Group group,
      RequestServer server,
      RequestThreads threads,
      RetryUpgradeCheck retryCheck) {
    this.group = group;
    this.retryCheck = retryCheck;
    this.engine = engine;
    this.server = server;
    this.threads = threads;
    this.self = self;
    node = self.id();
    name = self.name();
  }

  /**
   * Starts reporting.
   *
   * @param joined whether this node joined an existing cluster as a learner, and so has to request
   *     its promotion
   */
  void start(boolean joined) {
    engine.setDivergenceReporter(new DivergenceReporter(server::sendToLeader, threads)::enqueue);
    if (retryCheck.knowsAllTypes()) {
      takePart(joined);
    } else {
      checkAfterCatchingUp(joined, 0);
    }
  }

  /** Repeats the check of the node's startup, which had an empty or an outdated state. */
  private void checkAfterCatchingUp(boolean joined, int retries) {
    Futures.whenDone(
        engine.readBarrier().thenRunAsync(retryCheck::enforce, threads.workers()),
        _ -> takePart(joined),
        failure -> {
          if (failure instanceof ConfigurationException) {
            group.fail("its workflow types were refused", failure);
          } else {
            threads.schedule(
                Deadline.pauseMs(retries), () -> checkAfterCatchingUp(joined, retries + 1));
          }
        });
  }

  /** Follows the check, because a voter that fails it could cost the cluster its quorum. */
  private void takePart(boolean joined) {
    announce(0);
    if (joined) {
      new LearnerPromotion(
              self, new EngineMembership(engine), threads::schedule, this::requestPromotion)
          .start();
    }
  }

  /**
   * Announces this node's workflow types unless the cluster already knows them. Runs start only in
   * versions that every member has. The check repeats because the local state may be stale, and an
   * announcement from the previous process generation may be applied late.
   */
  private void announce(int retries) {
    List<TypeVersion> types = engine.views().announcedTypes();
    if (engine.views().nodes().stream()
        .anyMatch(announced ->
            announced.node() == node
                && announced.name().equals(name)
                && announced.types().equals(types))) {
      threads.schedule(LOCAL_CHECK_INTERVAL_MS, () -> announce(retries));
      return;
    }
    Futures.whenDone(
        server.sendToLeader(new Request.Announce(node, name, types, UUID.randomUUID().toString())),
        response -> {
          boolean accepted = response instanceof Answer.Accepted;
          if (!accepted) {
            log.debug("Node {} could not announce its workflow types yet: {}", name, response);
          }
          // The task is dropped if the node is stopping.
          threads.schedule(
              accepted ? LOCAL_CHECK_INTERVAL_MS : Deadline.pauseMs(retries),
              () -> announce(accepted ? retries : retries + 1));
        },
        failure -> {
          log.warn("Node {} cannot announce its workflow types", name, failure);
          threads.schedule(RECHECK_INTERVAL_MS, () -> announce(retries + 1));
        });
  }

  private CompletableFuture<Optional<String>> requestPromotion() {
    return server
        .sendToLeader(new Request.ChangeMember(Request.ChangeMember.Kind.PROMOTE, name, "", true))
        .thenApply(answer ->
            answer instanceof Answer.Refused refused
                ? Optional.of(refused.message())
                : Optional.empty());
  }
}
