package io.raftoral.node;

import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.membership.ConfState;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Asks the leader to promote this learner until it does. The leader decides when the learner has
 * caught up.
 */
public final class LearnerPromotion {
  private static final Logger log = QueuedLog.of(LearnerPromotion.class);
  private static final long INTERVAL_MS = 250;

  private final ClusterMember self;
  private final ReplicatedMembership state;
  private final NodeTimer timer;
  private final Supplier<CompletableFuture<Optional<String>>> requestPromotion;

  /**
   * Creates the task for a node that joined an existing cluster.
   *
   * @param requestPromotion sends one request to the leader; completes with the reason if it is
   *     rejected
   */
  public LearnerPromotion(
      ClusterMember self,
      ReplicatedMembership state,
      NodeTimer timer,
      Supplier<CompletableFuture<Optional<String>>> requestPromotion) {
    this.self = self;
    this.state = state;
    this.timer = timer;
    this.requestPromotion = requestPromotion;
  }

  /**
   * Runs until this node is a voter. A node that was added as a permanent learner sends no
   * requests.
   */
  public void start() {
    ConfState configuration = state.configuration();
    if (configuration.voters().contains(self.id())) {
      log.info("Node {} has caught up and is now a voter", self.name());
      return;
    }
    boolean shouldVote =
        configuration.learners().contains(self.id())
            && state
                .roster()
                .member(self.name())
                .filter(node -> node.standing() == Roster.Standing.VOTER)
                .isPresent();
    if (!shouldVote) {
      timer.schedule(INTERVAL_MS, this::start);
      return;
    }
    var ignored =
        requestPromotion
            .get()
            .whenComplete((rejection, failure) -> {
              if (failure != null) {
                log.warn("Node {} cannot request its promotion to voter", self.name(), failure);
                return;
              }
              rejection.ifPresent(
                  reason -> log.info("Node {} is not a voter yet: {}", self.name(), reason));
              timer.schedule(INTERVAL_MS, this::start);
            });
  }
}
