package io.raftoral.workflow.internal.engine.lifecycle;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.RetentionPolicy;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.ExpiryPartition;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.ExpiryReader;
import io.raftoral.workflow.internal.engine.state.store.ExportReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;

/**
 * Proposes the deletion of expired runs during one term as leader. Its steps run serially on the
 * background thread.
 *
 * <p>Workflows wait while a batch is applied, so batches are small and each step waits for the
 * previous one. For every run that finished during that wait, the next batch grows by two runs, so
 * runs are deleted faster than they finish.
 *
 * <p>Finished runs are indexed by end time, in one {@link ExpiryPartition} per type and status. A
 * partition's <i>watermark</i> is the end time up to which it has been processed. Runs that
 * finished under an older format are first <i>migrated</i> to this index. An expired run that
 * another run still needs is <i>retained</i>, and examined again in each pass.
 */
final class ExpiryScheduler implements ProposalListener {
  private static final int BASE_RUNS = 128;
  private static final int MAX_RUNS = 4_096;
  private static final int BASE_LOOKUPS = 16;
  private static final int MAX_LOOKUPS = 512;

  /** Migrating a run takes about a quarter of the reads that deleting it does. */
  private static final int MIGRATIONS_PER_LOOKUP = 4;

  private static final int MAX_PARTITIONS_PER_STEP = 4;
  private static final long STEP_PAUSE_MS = 5;
  private static final long RETRY_MS = 60_000;
  private static final long NO_SWEEP = -1;
  private static final Logger LOG = QueuedLog.of(ExpiryScheduler.class);

  private final RunServices services;
  private final ExpiryReader index;
  private final long term;
  private final long passIntervalMs;

  private boolean migrated;
  private boolean busy;
  private long finishedRuns;
  private List<RetentionPolicy> otherRetentions = List.of();

  /**
   * A pass deletes what had expired at its start. A moving cutoff would produce a stream of tiny
   * batches.
   */
  private long passStartMs;

  /** The run number at which the sweep over the retained runs continues. */
  private long nextRetained = NO_SWEEP;

  /** The log index of the latest command; {@link Long#MAX_VALUE} until it is appended. */
  private volatile long proposedIndex;

  ExpiryScheduler(RunServices services, long term, long passIntervalMs) {
    this.services = services;
    this.term = term;
    this.passIntervalMs = passIntervalMs;
    index = new ExpiryReader(services.reader());
  }

  void schedule(long delayMs) {
    if (services.proposer().isLeader(term)) {
      services.runtime().schedule(delayMs, () -> services.runtime().runInBackground(this::step));
    }
  }

  @Override
  public void appended(long appendedTerm, long logIndex) {
    proposedIndex = logIndex;
  }

  @Override
  public void refused(ProposalResult.Reason reason, long leader) {
    proposedIndex = 0;
  }

  private void step() {
    if (!services.proposer().isLeader(term)) {
      return;
    }
    try {
      if (!services.capabilities().hasUnregisteredExporter()
          && !services.reader().recovery().getAllHeld()
          && services.proposer().appliedIndex() >= proposedIndex) {
        List<Command> commands = nextCommands();
        busy = !commands.isEmpty() || nextRetained != NO_SWEEP;
        for (Command command : commands) {
          proposedIndex = Long.MAX_VALUE;
          services.proposer().propose(command, this);
        }
      }
      schedule(busy ? STEP_PAUSE_MS : passIntervalMs);
    } catch (RuntimeException failed) {
      if (services.proposer().isLeader(term)) {
        LOG.warn(
            "node {} could not scan for expired runs; it tries again in a minute",
            services.config().node(),
            failed);
        proposedIndex = 0;
        busy = false;
        schedule(RETRY_MS);
      }
    }
  }

  @SuppressWarnings("MixedMutabilityReturnType")
  private List<Command> nextCommands() {
    otherRetentions = services.capabilities().otherRetentions(services.config().node());
    long nowMs = services.clock().nowMs();
    long finished = index.finishedRuns();
    long extra = busy ? 2 * (finished - finishedRuns) : 0;
    finishedRuns = finished;
    int runs = (int) Math.min(MAX_RUNS, BASE_RUNS + extra);
    int lookups = (int) Math.min(MAX_LOOKUPS, BASE_LOOKUPS + extra);
    migrated = migrated || !index.needsMigration();
    if (!migrated) {
      // Migration lowers the watermarks. Expiring meanwhile would scan the same tombstones again
      // and again.
      return List.of(new Command.MigrateFinished(nowMs, MIGRATIONS_PER_LOOKUP * lookups));
    }
    if (!busy || nowMs - passStartMs >= passIntervalMs) {
      passStartMs = nowMs;
      nextRetained = Math.max(nextRetained, 0);
    }
    List<Command> commands = new ArrayList<>();
    for (ExpiryPartition partition : mostOverdue()) {
      commands.add(
          new Command.ExpireFinished(nowMs, partition, cutoffMs(partition), runs, lookups));
    }
    List<Command.RunRef> released = sweepRetained(lookups);
    if (!released.isEmpty()) {
      commands.add(new Command.RemoveFinished(nowMs, passStartMs, true, released, List.of()));
    }
    return commands;
  }

  private List<ExpiryPartition> mostOverdue() {
    // The applier enforces this limit too. Checking it here avoids commands without effect.
    long exportedBeforeMs = new ExportReader(services.reader()).exportedBeforeMs();
    return index.watermarks().entrySet().stream()
        .filter(watermark ->
            watermark.getValue() < Math.min(exportedBeforeMs, cutoffMs(watermark.getKey())))
        .sorted(
            Comparator.comparingLong(
                watermark -> watermark.getValue() - cutoffMs(watermark.getKey())))
        .limit(MAX_PARTITIONS_PER_STEP)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns the end time before which the runs of a partition have expired. */
  private long cutoffMs(ExpiryPartition partition) {
    long periodMs =
        services
            .config()
            .retention()
            .longestPeriodMs(partition.type(), partition.status(), otherRetentions);
    return periodMs == EngineConfig.KEEP_FOREVER ? Long.MIN_VALUE : passStartMs - periodMs;
  }

  /** Examines the next retained runs, and returns those that no other run needs any more. */
  private List<Command.RunRef> sweepRetained(int limit) {
    if (nextRetained == NO_SWEEP) {
      return List.of();
    }
    List<Command.RunRef> retained = index.retained(nextRetained, limit);
    nextRetained = retained.size() < limit ? NO_SWEEP : retained.getLast().run() + 1;
    return retained.stream().filter(this::isDeletable).toList();
  }

  /**
   * Checks the end time again, because the retention period may have been extended since the run
   * expired.
   */
  private boolean isDeletable(Command.RunRef run) {
    RunInfo info = services.reader().info(run.slot(), run.run());
    RunHead head = services.reader().headOrNull(run.slot(), run.run());
    return info != null
        && head != null
        && head.endedMs() < cutoffMs(new ExpiryPartition(info.type(), head.status()))
        && !services.reader().dueIndex().mustRetain(info);
  }
}
