package io.raftoral.workflow.internal.engine.lifecycle;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.internal.engine.cluster.RetentionPolicy;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.state.model.Command;
import java.util.List;
import org.slf4j.Logger;

/** Starts the {@link ExpiryScheduler} on the leader, and reads ahead for it on every node. */
final class Retention {
  private static final long MIN_PASS_PAUSE_MS = 100;
  private static final long MAX_PASS_PAUSE_MS = 60_000;

  private static final Logger LOG = QueuedLog.of(Retention.class);

  private final RunServices services;
  private final RetentionPolicy policy;

  Retention(RunServices services) {
    this.services = services;
    policy = services.config().retention();
  }

  /** Starts deleting, for as long as this node leads in {@code term}. */
  void activate(long term) {
    List<Long> periodsMs = policy.periodsMs();
    if (!periodsMs.isEmpty()) {
      new ExpiryScheduler(services, term, passPauseMs(periodsMs.getFirst()))
          .schedule(MIN_PASS_PAUSE_MS);
    }
  }

  private static long passPauseMs(long periodMs) {
    return Math.clamp(periodMs / 10, MIN_PASS_PAUSE_MS, MAX_PASS_PAUSE_MS);
  }

  /** Prefetches the runs that the leader will probably delete next. */
  void prefetchExpiring(List<Command.RunRef> runs) {
    services.runtime().runInBackground(() -> prefetch(runs));
  }

  private void prefetch(List<Command.RunRef> runs) {
    try {
      services.reader().dueIndex().prefetchForDeletion(runs);
    } catch (RuntimeException failed) {
      // Deleting them fails too, and stops the node.
      LOG.debug("node {} could not read expired runs", services.config().node(), failed);
    }
  }
}
