package io.raftoral.workflow.engine.lifecycle;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.engine.cluster.RetentionPolicy;
import io.raftoral.workflow.engine.replica.RunServices;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.store.ExpiryReader;
import io.raftoral.workflow.engine.state.store.ExpiryScan;
import io.raftoral.workflow.wire.FormatFeature;
import java.util.List;
import org.slf4j.Logger;

/**
 * Deletes finished runs whose retention period has passed. From format 5 on, {@link
 * ExpiryScheduler} does this.
 *
 * <p>In older formats, the leader scans all slots for expired runs and proposes their deletion in
 * batches, so every node deletes the same runs at the same position of the log.
 *
 * <p><b>Pacing.</b> A fixed rate either delays workflows or falls behind them. So the scan has a
 * low base rate, and earns credit on top of it: for every run that finishes, it may examine two
 * more. Deletion thus outpaces any rate at which the cluster finishes runs, and slows down with the
 * applier when that is the bottleneck. Credit from the time between passes is not spent: a pass
 * would start with a burst of large batches, and every workflow would wait behind them. For the
 * same reason, a batch without credit waits until the previous batch has been applied.
 *
 * <p><b>Prefetching.</b> Expired runs have long left every cache. Each command also names the next
 * batch, which followers read in the background, so that the apply thread does not wait for the
 * disk.
 */
final class Retention {
  /** The size of a batch without credit. */
  private static final int BASE_BATCH = 16;

  /** The size of a batch with credit. All workflows wait while one is applied. */
  private static final int MAX_BATCH = 512;

  private static final int CREDIT_PER_RUN = 2;

  /**
   * With this much credit the next pass starts early, so that a busy cluster does not accumulate
   * expired runs.
   */
  private static final int CREDIT_FOR_PASS = 16_384;

  /**
   * The pause between batches without credit. It is longer if the scan took longer, since followers
   * must read as much.
   */
  private static final long BATCH_PAUSE_MS = 5;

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
    for (long periodMs : periodsMs) {
      new Sweeper(term, periodMs).schedule(MIN_PASS_PAUSE_MS);
    }
  }

  private static long passPauseMs(long periodMs) {
    return Math.clamp(periodMs / 10, MIN_PASS_PAUSE_MS, MAX_PASS_PAUSE_MS);
  }

  private boolean isTimeOrdered() {
    return FormatFeature.EXPIRY_INDEX.isIn(services.capabilities().format());
  }

  /** Prefetches the runs that the leader will probably delete next. */
  void prefetchExpiring(List<Command.RunRef> runs) {
    // A leader that scans the slots has already read them.
    if (isTimeOrdered() || !services.proposer().isLeader()) {
      services.runtime().runInBackground(() -> prefetch(runs));
    }
  }

  private void prefetch(List<Command.RunRef> runs) {
    try {
      services.reader().dueIndex().prefetchForDeletion(runs);
    } catch (RuntimeException failed) {
      // Deleting them fails too, and stops the node.
      LOG.debug("node {} could not read expired runs", services.config().node(), failed);
    }
  }

  /**
   * Deletes the runs with one retention period during one term, until the format is raised to 5.
   * Its steps run serially on the background thread.
   */
  private final class Sweeper implements ProposalListener {
    private final long term;
    private final long periodMs;
    private final ExpiryScan scan;

    /** The batch that followers were told to prefetch. */
    private List<Command.RunRef> announcedBatch = List.of();

    private boolean scanning;
    private boolean passFoundRuns;
    private long nextPassMs;
    private List<RetentionPolicy> otherRetentions = List.of();

    /** How many runs had finished when credit was last granted; negative before the first step. */
    private long finishedRuns = -1;

    private long credit;

    /** The log index of the latest batch; {@link Long#MAX_VALUE} until it is appended. */
    private volatile long batchIndex;

    Sweeper(long term, long periodMs) {
      this.term = term;
      this.periodMs = periodMs;
      scan =
          new ExpiryScan(
              services.reader(),
              (type, status) -> policy.longestPeriodMs(type, status, otherRetentions) == periodMs);
    }

    void schedule(long delayMs) {
      if (services.proposer().isLeader(term)) {
        services.runtime().schedule(delayMs, () -> services.runtime().runInBackground(this::step));
      }
    }

    @Override
    public void appended(long appendedTerm, long index) {
      batchIndex = index;
    }

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      batchIndex = 0;
    }

    private void step() {
      if (isTimeOrdered() || !services.proposer().isLeader(term)) {
        return;
      }
      if (services.capabilities().hasUnregisteredExporter()) {
        schedule(passPauseMs(periodMs));
        return;
      }
      try {
        grantCredit();
        long startedMs = services.runtime().nowMs();
        if (!scanning && announcedBatch.isEmpty()) {
          if (!isPassDue()) {
            scheduleIdle();
            return;
          }
          scanning = true;
          passFoundRuns = false;
          credit = 0;
        }
        if (credit < BASE_BATCH && services.proposer().appliedIndex() < batchIndex) {
          schedule(BATCH_PAUSE_MS);
          return;
        }
        proposeBatch();
        if (scanning || !announcedBatch.isEmpty()) {
          schedule(
              credit > 0 ? 1 : Math.max(BATCH_PAUSE_MS, services.runtime().nowMs() - startedMs));
        } else {
          credit = 0;
          nextPassMs = services.clock().nowMs() + passPauseMs(periodMs);
          scheduleIdle();
        }
      } catch (RuntimeException failed) {
        if (services.proposer().isLeader(term)) {
          LOG.warn(
              "node {} could not scan for expired runs; it tries again in a minute",
              services.config().node(),
              failed);
          schedule(MAX_PASS_PAUSE_MS);
        }
      }
    }

    private void grantCredit() {
      long finished = new ExpiryReader(services.reader()).finishedRuns();
      credit += finishedRuns < 0 ? 0 : CREDIT_PER_RUN * (finished - finishedRuns);
      finishedRuns = finished;
    }

    private boolean isPassDue() {
      return !passFoundRuns || credit >= CREDIT_FOR_PASS || services.clock().nowMs() >= nextPassMs;
    }

    /**
     * While runs are expiring, checks often whether enough credit has built up. Otherwise waits for
     * the next regular pass.
     */
    private void scheduleIdle() {
      schedule(passFoundRuns ? MIN_PASS_PAUSE_MS : passPauseMs(periodMs));
    }

    private void proposeBatch() {
      otherRetentions = services.capabilities().otherRetentions(services.config().node());
      // Runs end by the cluster's clock; this node's own may be wrong.
      long nowMs = services.clock().nowMs();
      List<Command.RunRef> next = List.of();
      if (scanning) {
        ExpiryScan.Batch batch =
            scan.next(nowMs - periodMs, Math.clamp(credit, BASE_BATCH, MAX_BATCH));
        credit = Math.max(0, credit - batch.examined());
        passFoundRuns |= !batch.runs().isEmpty();
        scanning = !batch.endsPass();
        next = batch.runs();
      }
      if (!announcedBatch.isEmpty() || !next.isEmpty()) {
        // If the command is lost, the next pass finds the runs again.
        batchIndex = Long.MAX_VALUE;
        services
            .proposer()
            .propose(
                new Command.RemoveFinished(nowMs, nowMs - periodMs, true, announcedBatch, next),
                this);
      }
      announcedBatch = next;
    }
  }
}
