package io.raftoral.workflow.internal.engine;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.slf4j.Logger;

/**
 * Transfers the leadership of a node that is drained or set aside, if another voter is fit to lead.
 *
 * <p>An owner first hands off its slots: if its log hangs, it cannot do that in a later term.
 * Without owners, a transfer interrupts all side effects, so the leader first lets its steps
 * finish, and stays if they do not. A node that an operator has drained stays only for at-most-once
 * steps.
 */
final class StepAside {
  private static final Logger LOG = QueuedLog.of(StepAside.class);
  private static final long HANDOFF_MS = 1_500;
  private static final long DRAIN_MS = 10_000;
  private static final long GIVE_UP_MS = 20_000;
  private static final long RETRY_MS = 60_000;

  private enum Phase {
    IDLE,
    PREPARING,
    TRANSFERRING,
    BACKING_OFF
  }

  private final String name;
  private final EngineRuntime runtime;
  private final Ownership ownership;
  private final Proposer proposer;
  private final Runs runs;
  private final LongConsumer transfer;

  // Written only by the runtime's timer.
  private volatile Phase phase = Phase.IDLE;
  private long beganNanos;
  private long term;

  StepAside(
      String name,
      EngineRuntime runtime,
      Ownership ownership,
      Proposer proposer,
      Runs runs,
      LongConsumer transfer) {
    this.name = name;
    this.runtime = runtime;
    this.ownership = ownership;
    this.proposer = proposer;
    this.runs = runs;
    this.transfer = transfer;
  }

  /** Schedules the next step, if there is one. Call this periodically. */
  void poll() {
    if (phase != Phase.IDLE || isAvoided()) {
      runtime.schedule(0, () -> phase = nextPhase());
    }
  }

  private boolean isAvoided() {
    return ownership.slowNodes().isAvoidedAsLeader(ownership.self().node());
  }

  private Phase nextPhase() {
    long successor = ownership.slowNodes().successor();
    boolean wanted = isAvoided() && successor != Message.NOBODY && proposer.isLeader();
    long elapsedMs = TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime() - beganNanos);
    return switch (phase) {
      case IDLE -> {
        beganNanos = runtime.nanoTime();
        yield wanted ? Phase.PREPARING : Phase.IDLE;
      }
      case PREPARING -> wanted ? transferIfReady(successor, elapsedMs) : resume(Phase.IDLE);
      case TRANSFERRING ->
          proposer.isLeader(term) && elapsedMs < GIVE_UP_MS
              ? Phase.TRANSFERRING
              : resume(Phase.BACKING_OFF);
      case BACKING_OFF -> isAvoided() && elapsedMs < RETRY_MS ? Phase.BACKING_OFF : Phase.IDLE;
    };
  }

  private Phase transferIfReady(long successor, long elapsedMs) {
    boolean ready =
        ownership.execution().followsLeadership()
            ? runs.tryPauseEffects(DRAIN_MS - elapsedMs)
                || elapsedMs >= DRAIN_MS
                    && ownership.slowNodes().isDrained()
                    && !runs.hasAtMostOnceInFlight()
            : !ownership.ownsAnyWorkflows() || elapsedMs >= HANDOFF_MS;
    if (ready) {
      LOG.info("Node {} steps aside, and transfers leadership", name);
      term = proposer.leaderTerm();
      transfer.accept(successor);
      return Phase.TRANSFERRING;
    }
    if (elapsedMs < DRAIN_MS) {
      return Phase.PREPARING;
    }
    LOG.warn("Node {} remains leader for another minute: a transfer would interrupt a step", name);
    return resume(Phase.BACKING_OFF);
  }

  private Phase resume(Phase next) {
    runs.resumeEffects();
    return next;
  }
}
