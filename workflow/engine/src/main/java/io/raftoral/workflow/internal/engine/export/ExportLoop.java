package io.raftoral.workflow.internal.engine.export;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group;
import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.ExportPosition;
import io.raftoral.workflow.internal.engine.state.model.ExportProgress;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.store.ExpiryReader;
import io.raftoral.workflow.internal.engine.state.store.ExportReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs one exporter while this node leads: reads the runs from the watermark on, exports them, and
 * commits the new watermark. The <em>watermark</em> is the replicated position, in order of end
 * time, before which all finished runs have been exported. One thread serves all terms, so an
 * exporter that hangs is never called concurrently and holds only that thread.
 */
final class ExportLoop {
  private static final int FIRST_BATCH = 16;
  private static final int MAX_BATCH = 1_000;

  /**
   * After a batch that takes longer than this, the batch size is halved. That bounds the work that
   * a failover repeats.
   */
  private static final long SLOW_BATCH_MS = 5_000;

  /** The pause after catching up. It lets runs accumulate into one transaction or file. */
  private static final long LINGER_MS = 1_000;

  private static final long MIN_BACKOFF_MS = 100;
  private static final long MAX_BACKOFF_MS = 5_000;
  private static final long COMMIT_POLL_MS = 5;
  private static final long UNHEALTHY_LAG_MS = 60_000;
  private static final int MIGRATION_BATCH = 256;
  private static final int MAX_ERROR_CHARS = 500;
  private static final long CAUGHT_UP = Long.MAX_VALUE;
  private static final Logger LOG = QueuedLog.of(ExportLoop.class);

  private final Exports.Services services;
  private final EngineRuntime runtime;
  private final String name;

  /** Null if this node lacks the exporter. The loop then only measures the lag. */
  private final @Nullable HistoryExporter exporter;

  private final LongAdder exportedRuns = new LongAdder();
  private volatile @Nullable ExportProgress progress;
  private volatile EngineRuntime.@Nullable EngineThread thread;
  private volatile boolean stopped;

  /** The term in which this node should export, or {@link Proposer#PASSIVE}. */
  private volatile long activeTerm = Proposer.PASSIVE;

  private volatile long oldestPendingMs = CAUGHT_UP;

  /** Describes the latest failure, once retries have not helped. */
  private volatile @Nullable String failure;

  // Confined to the loop's thread.
  private int batchSize = FIRST_BATCH;
  private long backoffMs = MIN_BACKOFF_MS;
  private @Nullable FinishedRun firstOfBatch;

  ExportLoop(Exports.Services services, String name, @Nullable HistoryExporter exporter) {
    this.services = services;
    this.name = name;
    this.exporter = exporter;
    runtime = services.runtime();
  }

  /** Passes on the applied state. Called on the apply thread. */
  void update(@Nullable ExportProgress applied) {
    progress = applied;
    long term =
        applied != null && applied.attached() ? services.proposer().leaderTerm() : Proposer.PASSIVE;
    if (term != activeTerm) {
      activeTerm = term;
      if (thread == null) {
        thread = runtime.spawnPlatform(services.config().node() + "-export-" + name, this::run);
      }
      wake();
    }
  }

  void stop() {
    stopped = true;
    EngineRuntime.EngineThread running = thread;
    if (running != null) {
      running.interrupt();
      running.wake();
    }
  }

  private void wake() {
    EngineRuntime.EngineThread running = thread;
    if (running != null) {
      running.wake();
    }
  }

  private boolean isActive(long term) {
    return !stopped
        && term != Proposer.PASSIVE
        && term == activeTerm
        && services.proposer().isLeader(term);
  }

  private void run() {
    while (!stopped) {
      long term = activeTerm;
      ExportProgress from = progress;
      if (from != null && isActive(term)) {
        pause(term, attempt(term, from));
      } else {
        oldestPendingMs = CAUGHT_UP;
        failure = null;
        runtime.park();
      }
    }
  }

  /** Tries to export one batch, and returns the pause before the next attempt in milliseconds. */
  private long attempt(long term, ExportProgress from) {
    try {
      firstOfBatch = null;
      long pauseMs = exportBatch(term, from);
      if (failure != null) {
        LOG.info("exporter {} has resumed", name);
      }
      failure = null;
      backoffMs = MIN_BACKOFF_MS;
      return pauseMs;
    } catch (Throwable failed) {
      // Includes errors, such as a missing driver class: nothing else would restart this thread.
      return isActive(term) ? onFailure(failed) : 0;
    }
  }

  private long exportBatch(long term, ExportProgress from) throws Exception {
    // Read the metadata before the runs: the store then has every run that ended before the
    // metadata's clock value. More runs may still end in that same millisecond.
    GroupMetadata meta = new ExportReader(services.current()).metadata();
    if (new ExpiryReader(services.written()).needsMigration()) {
      commit(term, new Command.MigrateFinished(services.clock().nowMs(), MIGRATION_BATCH));
      return 0;
    }
    NavigableMap<ExportPosition, Integer> pending =
        new ExportReader(services.written()).runsFrom(from.watermark(), batchSize + 1);
    oldestPendingMs = pending.isEmpty() ? CAUGHT_UP : pending.firstKey().endedMs();
    if (pending.isEmpty() || exporter == null) {
      return LINGER_MS;
    }
    ExportPosition settled = new ExportPosition(meta.clockMs(), 0);
    boolean full = pending.size() > batchSize && pending.lastKey().isBefore(settled);
    ExportPosition to = full ? pending.lastKey() : settled;
    List<FinishedRun> runs = read(pending.headMap(to), from, meta);
    if (!runs.isEmpty()) {
      deliver(exporter, runs);
    }
    // On an idle cluster, this command also moves the clock past the last run.
    long nowMs = Math.max(services.clock().nowMs(), meta.clockMs() + 1);
    commit(term, new Command.AdvanceExport(nowMs, name, from.watermark(), to));
    ExportPosition next = pending.ceilingKey(to);
    oldestPendingMs = next == null ? CAUGHT_UP : next.endedMs();
    return full || runs.isEmpty() ? 0 : LINGER_MS;
  }

  private List<FinishedRun> read(
      Map<ExportPosition, Integer> slots, ExportProgress from, GroupMetadata meta) {
    List<FinishedRun> runs = new ArrayList<>();
    slots.forEach((position, slot) -> {
      if (from.skipped().contains(position)) {
        LOG.warn("exporter {} skips run {}, as an operator requested", name, position.run());
      } else {
        runs.add(new StoredRun(services, meta, slot, position.run()));
      }
    });
    return List.copyOf(runs);
  }

  private void deliver(HistoryExporter to, List<FinishedRun> runs) throws Exception {
    firstOfBatch = runs.getFirst();
    long startNanos = runtime.nanoTime();
    to.export(runs);
    exportedRuns.add(runs.size());
    boolean slow = TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime() - startNanos) > SLOW_BATCH_MS;
    batchSize = Math.clamp(slow ? runs.size() / 2 : 2L * batchSize, 1, MAX_BATCH);
  }

  /**
   * Handles a failed export, and returns the backoff. Reduces the batch to one run, so that the
   * error can name a run that keeps failing.
   */
  private long onFailure(Throwable failed) {
    batchSize = 1;
    long pauseMs = backoffMs;
    backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs);
    if (pauseMs == MIN_BACKOFF_MS) {
      LOG.warn("exporter {} failed, and will retry: {}", name, Texts.traceWithoutPasswords(failed));
    } else if (pauseMs == MAX_BACKOFF_MS) {
      boolean reported = failure != null;
      failure =
          "exporter "
              + name
              + " cannot export "
              + (firstOfBatch == null ? "its next run" : firstOfBatch)
              + ": "
              + Texts.start(Texts.withoutPasswords(failed.toString()), MAX_ERROR_CHARS)
              + ". Finished runs are kept until you repair the destination, skip the run (raftoral cluster skip-export) or detach the exporter (raftoral cluster detach-exporter)";
      if (!reported) {
        LOG.error("{}\n{}", failure, Texts.traceWithoutPasswords(failed));
      }
    }
    return pauseMs;
  }

  /** Proposes a command until it is applied, or the term is over. */
  private void commit(long term, Command command) {
    while (isActive(term)) {
      Submission submission = new Submission();
      services.proposer().propose(command, submission);
      while (isActive(term) && !submission.refused) {
        pause(term, COMMIT_POLL_MS);
        if (services.proposer().appliedIndex() >= submission.index) {
          return;
        }
      }
      pause(term, MIN_BACKOFF_MS);
    }
  }

  private static final class Submission implements Group.ProposalListener {
    volatile long index = Long.MAX_VALUE;
    volatile boolean refused;

    @Override
    public void appended(long term, long logIndex) {
      index = logIndex;
    }

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      refused = true;
    }
  }

  private void pause(long term, long delayMs) {
    AtomicBoolean elapsed = new AtomicBoolean();
    runtime.schedulePoll(
        delayMs,
        () -> {
          elapsed.set(true);
          wake();
        });
    while (!elapsed.get() && isActive(term)) {
      runtime.park();
    }
  }

  Exports.Stats stats() {
    return new Exports.Stats(lagMs(), exportedRuns.sum());
  }

  private long lagMs() {
    return isActive(activeTerm) ? Math.max(0, services.clock().nowMs() - oldestPendingMs) : 0;
  }

  @Nullable String problem() {
    ExportProgress applied = progress;
    if (applied != null && !applied.attached()) {
      return exporter == null
          ? null
          : "exporter "
              + name
              + " is detached, so runs expire without being exported: resume it (raftoral cluster attach-exporter), or remove it from the configuration";
    }
    String failed = failure;
    long lagMs = lagMs();
    if (failed != null || lagMs < UNHEALTHY_LAG_MS) {
      return failed;
    }
    return "exporter "
        + name
        + " is "
        + TimeUnit.MILLISECONDS.toSeconds(lagMs)
        + " s behind, and finished runs are kept for it: "
        + (exporter == null
            ? "the leader lacks this exporter or is in safe mode. Configure it on every node"
            : "check its destination")
        + ", or detach it (raftoral cluster detach-exporter)";
  }
}
