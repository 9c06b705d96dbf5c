package io.raftoral.workflow.internal.engine.task;

import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExecutionIndex;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.wire.TaskProtocol;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the leases of tasks that run on workers, and responds to the workers' reports. Guarded by
 * the {@link TaskBoard}'s lock.
 *
 * <p>An <i>execution</i> is one delivery of a task to a worker, on behalf of a side effect
 * <i>attempt</i> that waits for the result. The worker renews the execution's lease with
 * <i>reports</i> (heartbeats, progress or the result). A <i>receipt</i> is the response to a
 * report.
 *
 * <p>A long execution is <i>recorded</i>: it gets a replicated {@link ExecutionRecord}, so that the
 * run's next owner can <i>adopt</i> it. It then has a lease on whichever process owns its run, even
 * before the run has replayed. An execution without a record ends with its attempt.
 *
 * <p>The rule names in bold refer to {@code docs/decisions/0049-tasks-and-workers.md}, {@code
 * docs/decisions/0069-task-adoption.md} and {@code docs/spec/Adoption.tla}.
 */
final class TaskLeases {
  /** Shorter tasks are not recorded, and so cost no extra commit. */
  private static final long RECORD_AFTER_MS = 1_000;

  /** The delay before a command that has not been applied is proposed again. */
  private static final long RESEND_MS = 250;

  private static final int MAX_RESEND_DOUBLINGS = 7;

  /**
   * How many ended executions are remembered, so that a late report can be told why its execution
   * ended.
   */
  private static final int MAX_REMEMBERED = 1_024;

  /**
   * The limit on results that are buffered until their run has replayed up to the attempt. Beyond
   * it, workers are told to retry.
   */
  private static final long MAX_BUFFERED_BYTES = 32 << 20;

  private static final long NEVER = Long.MAX_VALUE;

  /** The operations of the {@link TaskBoard} that this class needs. */
  interface Board {
    /** Makes a change under the lock. */
    void update(Runnable change);

    /** Runs an action once the lock is released. */
    void defer(Runnable action);

    void onLeaseExpired(String task);
  }

  /** A worker's request with reports. A report without a receipt is accepted. */
  interface Reporter {
    void setReceipt(String execution, Tasks.@Nullable Receipt receipt);

    /** Delays the response until {@link #resume}, for a limited time. */
    void hold();

    void resume();
  }

  private final EngineRuntime runtime;
  private final String node;
  private final TaskOwner owner;
  private final Board board;
  private final Map<String, TaskLease> leases = new LinkedHashMap<>();

  /** The applied records of all owners. */
  private final ExecutionIndex records = new ExecutionIndex();

  /**
   * The records that this process has proposed, until they are applied. A run that is rebuilt
   * meanwhile adopts these too, because they may still commit.
   */
  private final ExecutionIndex proposed = new ExecutionIndex();

  private final LinkedHashMap<String, Tasks.Receipt> endedReceipts = new LinkedHashMap<>();
  private long bufferedBytes;

  TaskLeases(EngineRuntime runtime, String node, TaskOwner owner, Board board) {
    this.runtime = runtime;
    this.node = node;
    this.owner = owner;
    this.board = board;
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime());
  }

  Collection<TaskLease> all() {
    return leases.values();
  }

  @Nullable TaskLease find(String id) {
    return leases.get(id);
  }

  /** Forgets all leases, so that their timers do nothing. */
  void clear() {
    leases.clear();
  }

  // Leases

  /** Starts a lease. */
  void add(TaskLease lease, boolean needsRecord) {
    leases.put(lease.id, lease);
    lease.recordAtMs = needsRecord ? nowMs() + RECORD_AFTER_MS : NEVER;
    renew(lease);
    watchLease(lease);
  }

  void renew(TaskLease lease) {
    lease.expiryMs = nowMs() + lease.leaseMs;
  }

  private void watchLease(TaskLease lease) {
    setTimer(lease, Math.min(lease.expiryMs, lease.recordAtMs) - nowMs(), () -> checkLease(lease));
  }

  private void setTimer(TaskLease lease, long delayMs, Runnable action) {
    cancelTimer(lease);
    lease.timer =
        runtime.schedule(
            Math.max(0, delayMs),
            () ->
                board.update(() -> {
                  if (isCurrent(lease)) {
                    action.run();
                  }
                }));
  }

  private static void cancelTimer(TaskLease lease) {
    if (lease.timer != null) {
      lease.timer.cancel();
    }
  }

  boolean isCurrent(TaskLease lease) {
    return leases.get(lease.id) == lease;
  }

  private void checkLease(TaskLease lease) {
    if (!lease.isRunning()) {
      return;
    }
    if (nowMs() < lease.expiryMs) {
      requestRecordIfDue(lease);
      watchLease(lease);
      return;
    }
    board.onLeaseExpired(lease.task);
    giveUp(
        lease,
        "worker "
            + lease.worker
            + " sent no heartbeat within its lease of "
            + Duration.ofMillis(lease.leaseMs));
  }

  /**
   * Ends an execution without a result. Rule <b>One taker</b>: it may have started, so it is never
   * offered again.
   */
  private void giveUp(TaskLease lease, String reason) {
    lease.lost = reason;
    proposed.remove(lease.id);
    onEnded(lease, gone(lease.id, reason));
  }

  /** Ends an execution that has never started. */
  private void release(TaskLease lease, String reason) {
    lease.report = Objects.requireNonNullElse(lease.report, TaskReport.release(lease.id));
    giveUp(lease, reason);
  }

  private void onEnded(TaskLease lease, Tasks.Receipt forLaterReports) {
    if (!lease.mayBeRecorded()) {
      leases.remove(lease.id);
      cancelTimer(lease);
      remember(lease.id, forLaterReports);
    }
    if (lease.listener != null) {
      lease.listener.onEnded(lease);
    } else {
      syncRecord(lease);
    }
  }

  /**
   * Separates an execution from its attempt.
   *
   * @param resumable whether the attempt was only discarded, so that this or another process may
   *     continue it
   */
  void detach(TaskLease lease, boolean resumable) {
    lease.listener = null;
    if (lease.isRunning() && !(resumable && lease.mayBeRecorded())) {
      giveUp(
          lease,
          "it has timed out or was cancelled, or its workflow has ended or moved to another node");
    } else if (!lease.mayBeRecorded()) {
      if (lease.rejection != null) {
        remember(lease.id, lease.rejection);
      }
      sendVerdict(lease, lease.rejection);
    } else if (lease.hasResult()) {
      // The outcome is about to delete the record, which may itself still be in flight.
      setTimer(lease, isRecorded(lease) ? RESEND_MS : lease.leaseMs, () -> syncRecord(lease));
    } else if (!isProposed(lease)) {
      syncRecord(lease);
    }
  }

  private void remove(TaskLease lease, Tasks.@Nullable Receipt verdict) {
    proposed.remove(lease.id);
    leases.remove(lease.id);
    cancelTimer(lease);
    bufferedBytes -= lease.bufferedBytes;
    sendVerdict(lease, verdict);
  }

  // Reports

  /** Handles the reports of a request. */
  void onReports(Request.ExchangeTasks request, Reporter reporter) {
    List<String> unknownIds = new ArrayList<>();
    for (TaskReport report : request.reports()) {
      String id = report.execution();
      TaskLease lease = leases.get(id);
      if (lease != null) {
        reporter.setReceipt(id, onReport(lease, report, reporter));
      } else if (endedReceipts.containsKey(id)) {
        reporter.setReceipt(id, endedReceipts.get(id));
      } else if (!isAbsent(id)) {
        reporter.setReceipt(id, TaskProtocol.RETRY);
      } else if (request.reattaches()) {
        reporter.setReceipt(id, TaskProtocol.RETRY);
        unknownIds.add(id);
      } else {
        reporter.setReceipt(id, notRunning(id));
      }
    }
    if (!unknownIds.isEmpty()) {
      reporter.hold();
      board.defer(
          () -> confirmAbsence(unknownIds, reporter, TaskProtocol.holdMs(request.leaseMs())));
    }
  }

  /** Whether no other node can have a lease for an execution, according to the applied state. */
  private boolean isAbsent(String id) {
    String issuer = TaskExecution.nodeOf(id);
    return records.find(id) == null
        && (issuer == null || issuer.equals(node) || !owner.isMember(issuer));
  }

  /**
   * Reports executions as gone if they are still unknown after a read barrier. Rule <b>Barrier</b>:
   * a lagging node may not have applied their records yet. Called without the lock.
   */
  private void confirmAbsence(List<String> ids, Reporter reporter, long timeoutMs) {
    CompletableFuture<?> barrier = owner.readBarrier();
    runtime.schedule(timeoutMs, () -> barrier.cancel(false));
    Futures.whenEnded(
        barrier,
        () ->
            board.update(() -> {
              if (!barrier.isCompletedExceptionally()) {
                ids.stream()
                    .filter(this::isAbsent)
                    .forEach(id -> reporter.setReceipt(id, notRunning(id)));
              }
              reporter.resume();
            }));
  }

  /** Returns the receipt for a report, or null to accept it. A result's receipt is provisional. */
  private Tasks.@Nullable Receipt onReport(TaskLease lease, TaskReport report, Reporter reporter) {
    // Rule Owner lease: the next owner counts the worker's lease from when it took over.
    if (lease.mayBeRecorded() && !owner.holdsLease(lease.ownerSlot, lease.epoch)) {
      return TaskProtocol.RETRY;
    }
    boolean ending = report.isFinal() || lease.stopRequested;
    if (lease.isRunning()
        && !isRecorded(lease)
        && (lease.listener == null || lease.adopted && !ending)) {
      // The attempt that held its permit is gone, so it expires unless the record commits.
      return TaskProtocol.RETRY;
    }
    if (lease.lost != null) {
      return gone(lease.id, lease.lost);
    }
    if (lease.hasResult()) {
      lease.repeated |= report.isFinal();
      return report.isFinal() ? awaitVerdict(lease, reporter) : null;
    }
    renew(lease);
    byte[] progress = report.progress();
    if (progress != null && lease.listener != null) {
      lease.progress = progress.length > 0 || lease.progress == null ? progress : lease.progress;
      lease.listener.onNews();
    } else if (Arrays.equals(progress, TaskProtocol.uploadingResult())) {
      // The worker reports this only once.
      lease.progress = progress;
    }
    if (report.released()) {
      lease.report = lease.listener == null ? null : report;
      release(lease, "its worker has released it");
    } else if (report.result() instanceof Result.Unknown) {
      giveUp(
          lease,
          "worker "
              + lease.worker
              + " interrupted it, because it is shutting down or lost its lease");
    } else if (report.result() != null) {
      return onResult(lease, report, reporter);
    } else if (lease.stopRequested) {
      return Tasks.STOP_REQUESTED;
    }
    return null;
  }

  private Tasks.@Nullable Receipt onResult(TaskLease lease, TaskReport report, Reporter reporter) {
    if (lease.listener == null) {
      if (bufferedBytes >= MAX_BUFFERED_BYTES) {
        return TaskProtocol.RETRY;
      }
      lease.bufferedBytes = report.maxBytes();
      bufferedBytes += lease.bufferedBytes;
    }
    lease.report = report;
    Tasks.Receipt provisional = awaitVerdict(lease, reporter);
    onEnded(lease, duplicate(lease.id));
    return provisional;
  }

  /**
   * Delays the response to a result until its verdict is known, and returns the receipt to use if
   * that takes too long. Rule <b>Commit first</b>: the result of a recorded execution is
   * acknowledged only once its outcome is applied.
   */
  private static Tasks.@Nullable Receipt awaitVerdict(TaskLease lease, Reporter reporter) {
    reporter.hold();
    sendVerdict(lease, TaskProtocol.RETRY);
    lease.reporter = reporter;
    return lease.mayBeRecorded() ? TaskProtocol.RETRY : null;
  }

  private static void sendVerdict(TaskLease lease, Tasks.@Nullable Receipt verdict) {
    Reporter reporter = lease.reporter;
    if (reporter != null) {
      lease.reporter = null;
      reporter.setReceipt(lease.id, verdict);
      reporter.resume();
    }
  }

  private void remember(String id, Tasks.Receipt receipt) {
    endedReceipts.put(id, receipt);
    if (endedReceipts.size() > MAX_REMEMBERED) {
      endedReceipts.pollFirstEntry();
    }
  }

  private static Tasks.Receipt gone(String id, String reason) {
    return new Tasks.Receipt(Tasks.Verdict.GONE, "execution " + id + " has ended: " + reason);
  }

  private static Tasks.Receipt duplicate(String id) {
    return new Tasks.Receipt(
        Tasks.Verdict.DUPLICATE, "execution " + id + " has ended: it already has a result");
  }

  private Tasks.Receipt notRunning(String id) {
    return new Tasks.Receipt(
        Tasks.Verdict.GONE,
        "execution "
            + id
            + " is not running on "
            + node
            + ": it has ended, or its node has restarted or is not a member");
  }

  // Records

  boolean isRecorded(TaskLease lease) {
    return records.find(lease.id) != null;
  }

  private boolean isProposed(TaskLease lease) {
    return proposed.find(lease.id) != null;
  }

  void onProposed(TaskLease lease, ExecutionRecord record) {
    if (lease.id.equals(record.id())
        && isCurrent(lease)
        && lease.lost == null
        && !isRecorded(lease)) {
      ExecutionRecord earlier = proposed.find(record.run().run(), record.branch());
      if (earlier != null) {
        proposed.remove(earlier.id());
      }
      proposed.put(record);
    }
  }

  @Nullable ExecutionRecord findRecord(long run, BranchPath branch, long position) {
    ExecutionRecord pending = proposed.find(run, branch);
    ExecutionRecord record =
        pending != null && pending.position() == position ? pending : records.find(run, branch);
    return record != null && record.position() == position ? record : null;
  }

  /**
   * Requests an execution's record without the usual delay. Returns whether its record is still
   * missing.
   */
  boolean recordNow(TaskLease lease) {
    boolean missing = lease.isRunning() && lease.recordAtMs != NEVER;
    if (missing && lease.recordProposals == 0) {
      lease.recordAtMs = nowMs();
      checkLease(lease);
    }
    return missing;
  }

  private void requestRecordIfDue(TaskLease lease) {
    if (nowMs() >= lease.recordAtMs) {
      lease.recordAtMs =
          nowMs() + (RESEND_MS << Math.min(lease.recordProposals++, MAX_RESEND_DOUBLINGS));
      lease.recordDue = true;
      if (lease.listener != null) {
        lease.listener.onNews();
      }
    }
  }

  /**
   * Brings the record of an execution without an attempt up to date, or forgets the execution if it
   * has no record.
   */
  private void syncRecord(TaskLease lease) {
    if (!isCurrent(lease) || lease.listener != null) {
      return;
    }
    ExecutionRecord record = records.find(lease.id);
    boolean hasResult = lease.hasResult();
    if (record == null) {
      remove(lease, TaskProtocol.RETRY);
    } else if (lease.lost != null || hasResult && record.permit() != ExecutionRecord.NO_PERMIT) {
      Epoch epoch = lease.epoch;
      board.defer(() -> owner.proposeEnd(lease.id, epoch, hasResult));
      long delayMs = RESEND_MS << Math.min(lease.recordProposals++, MAX_RESEND_DOUBLINGS);
      setTimer(lease, delayMs, () -> syncRecord(lease));
    }
  }

  void onRecorded(ExecutionRecord record) {
    records.put(record);
    proposed.remove(record.id());
    TaskLease lease = leaseIfOwned(record);
    if (lease != null) {
      lease.recordAtMs = NEVER;
      lease.recordDue = false;
      if (lease.listener != null) {
        lease.listener.onNews();
      }
    }
  }

  void onDeleted(String id, Epoch outcomeEpoch) {
    records.remove(id);
    TaskLease lease = leases.get(id);
    if (lease != null && lease.resultUsed && lease.epoch.equals(outcomeEpoch)) {
      Tasks.Receipt repeatReceipt = Objects.requireNonNullElse(lease.rejection, duplicate(id));
      remember(id, repeatReceipt);
      remove(lease, lease.repeated ? repeatReceipt : lease.rejection);
      return;
    }
    String reason =
        lease != null && lease.lost != null
            ? lease.lost
            : "its attempt has an outcome or was given up, or its workflow has ended";
    remember(id, gone(id, reason));
    if (lease != null) {
      remove(lease, gone(id, reason));
      if (lease.isRunning()) {
        giveUp(lease, reason);
      }
    }
  }

  /** Replaces the records, at startup or after a snapshot. */
  void onRestored(List<ExecutionRecord> all) {
    List<ExecutionRecord> before = records.all();
    records.replaceAll(all);
    before.stream()
        .filter(record -> records.find(record.id()) == null)
        .forEach(record -> onDeleted(record.id(), Epoch.NONE));
    all.forEach(this::onRecorded);
  }

  /**
   * Forgets the recorded executions of runs that have moved away, and starts leases for those that
   * have arrived.
   */
  void onOwnershipChanged() {
    for (TaskLease lease : List.copyOf(leases.values())) {
      if (lease.mayBeRecorded() && !lease.epoch.equals(owner.epoch(lease.ownerSlot))) {
        remove(lease, TaskProtocol.RETRY);
      }
    }
    records.all().forEach(this::leaseIfOwned);
  }

  /**
   * Returns the lease of a recorded execution, or null if another process owns its run. An adopted
   * lease starts with its full duration, because the previous owner may have just renewed it.
   */
  @Nullable TaskLease leaseIfOwned(ExecutionRecord record) {
    Epoch epoch = owner.epoch(record.ownerSlot());
    if (epoch.isNone()) {
      return null;
    }
    TaskLease lease = leases.get(record.id());
    if (lease != null && lease.epoch.equals(epoch)) {
      return lease;
    }
    if (lease != null) {
      // Let the worker's waiting request time out instead of responding to it here, because the
      // caller may hold a run's lock.
      lease.reporter = null;
      remove(lease, null);
    }
    if (records.find(record.id()) == null) {
      // It was only proposed, in an epoch that has ended.
      return null;
    }
    TaskLease adopted =
        new TaskLease(
            record.id(), record.task(), record.worker(), List.of(record.task()), record.leaseMs());
    adopted.ownerSlot = record.ownerSlot();
    adopted.epoch = epoch;
    add(adopted, false);
    return adopted;
  }
}
