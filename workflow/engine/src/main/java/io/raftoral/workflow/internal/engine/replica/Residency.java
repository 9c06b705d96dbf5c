package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.internal.engine.limiter.StepLimiter;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one run within the node's {@link RunMemory}: estimates its size, evicts its threads, and
 * has them rebuilt from the journal when the run can continue. Eviction is local and writes nothing
 * to the log.
 *
 * <p>A shadow can be evicted whenever its threads are parked. An owned run can be evicted only when
 * all its branches wait for a timer, a signal or a child and all its outcomes are committed, so no
 * side effect is interrupted or repeated. The run is then <em>suspended</em> until its timer is due
 * or something is applied to it. A run that waits for a queue permit would lose its queue position
 * that way, so it is put to {@linkplain SleepScheduler sleep} early instead. A run that waits for a
 * worker is suspended, and its task stays on the {@link TaskBoard}, which has the run loaded again
 * when a worker wants it. Likewise, a run keeps its requests to the {@link StepLimiter}.
 *
 * <p>The size of a loaded run is a constant for each branch, plus twice the JSON of what its code
 * has received: the input, the results of side effects and children, signals, and the present
 * values of variables. The engine cannot see what the code has dropped. A run is also charged for
 * the stack of each call in flight and of a failed one, and every replica for a step that is
 * retrying, because such runs accumulate.
 *
 * <p>Guarded by the run's lock, unless a method says otherwise.
 */
public final class Residency implements RunMemory.Resident {
  /** The estimated size of a branch's thread with its stack and journal. */
  static final long BRANCH_BYTES = 4 << 10;

  /**
   * The estimated size of the stack of a call to another service. A parked thread keeps the size of
   * its deepest blocking call. {@code CallStackMemoryIT} measures it.
   */
  static final long CALL_STACK_BYTES = 24 << 10;

  /**
   * The estimated size of what every replica holds while a step retries: the recorded exception
   * with its stack trace, and the frames that wait for the next attempt.
   */
  static final long RETRY_BYTES = 20 << 10;

  /**
   * The estimated size of a header or of a suspended run's {@link RunActivity}, without the
   * characters of its strings.
   */
  private static final long ENTRY_BYTES = 256;

  /** How long a proposal to let the run sleep may take before it is repeated. */
  private static final long SLEEP_RETRY_NANOS = 1_000_000_000;

  /** How long a reloaded run has to replay up to the steps whose permits it has kept. */
  private static final long CLAIM_MS = 5_000;

  /** An idle run stays loaded for one {@code idleMs} per this many journal entries. */
  private static final long ENTRIES_PER_IDLE_PERIOD = 100;

  /** Replaying this many bytes is assumed to cost as much as one more entry. */
  private static final long REPLAYED_BYTES_PER_ENTRY = 4 << 10;

  private final RunHost host;
  private final RunServices services;
  private final SleepScheduler sleepScheduler;

  /**
   * The run's entry in the memory budget. Null before the replica starts, and always for a
   * {@linkplain RunHost#startProbe probe}.
   */
  @GuardedByRun private RunMemory.@Nullable Account account;

  /** The estimated size of the present incarnation. */
  @GuardedByRun private long sizeBytes;

  @GuardedByRun private @Nullable IdleWait idleWait;

  /**
   * What the run was waiting for when it was suspended. Kept while it is queued, so that failing
   * effects stay visible.
   */
  @GuardedByRun private List<RunActivity> activities = List.of();

  /** The tasks that the evicted run still offers to workers. */
  @GuardedByRun private List<TaskBoard.Offer> evictedTasks = List.of();

  /** The step permits that the evicted run's branches were waiting for, until they claim them. */
  @GuardedByRun private Map<BranchPath, StepLimiter.Permit> keptPermits = Map.of();

  /** Since when the run has been queued, on the group's clock. */
  @GuardedByRun private long queuedSinceMs;

  @GuardedByRun private EngineRuntime.@Nullable Cancellable alarm;
  @GuardedByRun private @Nullable Long sleepProposedNanos;

  /** When the replica started or its journal last grew, on the group's clock. */
  @GuardedByRun private long lastActiveMs;

  Residency(RunHost host, RunServices services, SleepScheduler sleepScheduler) {
    this.host = host;
    this.services = services;
    this.sleepScheduler = sleepScheduler;
  }

  /** Starts accounting for the run. */
  void open(RunMemory memory) {
    lastActiveMs = services.clock().nowMs();
    account = memory.open(this, host.info().type(), descriptorBytes(), initialBytes());
  }

  /**
   * Stops accounting. The threads of a shadow that still replays a finished run are no longer
   * counted.
   */
  void close() {
    dropEvictedTasks();
    dropKeptPermits();
    endSuspension();
    if (account != null) {
      account.close();
      account = null;
    }
  }

  private long descriptorBytes() {
    RunInfo info = host.info();
    long bytes =
        RunMemory.DESCRIPTOR_BYTES
            + info.workflowId().length()
            + info.type().length()
            + info.retainedInputBytes();
    for (Map.Entry<String, String> header : info.origin().headers().entrySet()) {
      bytes += ENTRY_BYTES + header.getKey().length() + header.getValue().length();
    }
    for (RunActivity activity : activities) {
      bytes += ENTRY_BYTES + activity.error().length();
    }
    return bytes + ENTRY_BYTES * (evictedTasks.size() + keptPermits.size());
  }

  private long initialBytes() {
    return BRANCH_BYTES + (long) RunMemory.DECODED_FACTOR * host.info().inputBytes();
  }

  /**
   * Reserves memory for a new incarnation. If that fails, {@link #load} is called once memory is
   * available.
   */
  boolean reserve() {
    endSuspension();
    sizeBytes = initialBytes();
    // A permit that was granted to a sleeping run is idle until the run claims it.
    boolean isUrgent = host.hasRetainedQueuePositions() || hasGrantedPermit();
    boolean reserved = account == null || account.reserve(host.isActive(), isUrgent);
    if (reserved && !keptPermits.isEmpty()) {
      Map<BranchPath, StepLimiter.Permit> kept = keptPermits;
      services.runtime().schedule(CLAIM_MS, () -> dropUnclaimed(kept));
    }
    if (reserved || !host.isActive()) {
      dropEvictedTasks();
      setActivities(List.of());
    } else {
      queuedSinceMs = services.clock().nowMs();
    }
    return reserved;
  }

  /**
   * Releases the memory of the run's threads. Called when it has no threads and needs none at
   * present.
   */
  void release() {
    dropEvictedTasks();
    dropKeptPermits();
    endSuspension();
    setActivities(List.of());
    if (account != null) {
      account.release();
    }
  }

  /** Called when this node gains or loses ownership of the run. */
  void ownerChanged() {
    dropEvictedTasks();
    dropKeptPermits();
    if (account != null) {
      account.setOwned(host.isActive());
    }
  }

  /**
   * Records that the current incarnation has grown or shrunk. A replay that turns out not to fit is
   * abandoned, and queued with its real size.
   */
  void resized(Incarnation incarnation, long growthBytes) {
    sizeBytes += growthBytes;
    RunMemory.Account open = account;
    if (open != null && open.resize(sizeBytes, growthBytes) && !incarnation.hasBeenActive()) {
      unload(false);
      host.load();
    }
  }

  /** Returns whether the run has the memory to execute a step. */
  public boolean tryReserveGrowth() {
    return account == null || account.tryReserveGrowth();
  }

  /** Frees the memory that is reserved for the run's next step, if that is not due. */
  void onThreadIdle() {
    Incarnation incarnation = host.incarnation();
    // A run with many branches has no unused growth, so these loops are short.
    if (account != null
        && account.hasUnusedGrowth()
        && incarnation != null
        && incarnation.isIdle()
        && incarnation.branches().stream().allMatch(each -> each.effects().stepPermit() == null)) {
      account.releaseGrowth();
    }
  }

  /** Returns the permit that a branch requested for a step before the run was evicted, or null. */
  StepLimiter.@Nullable Permit claimPermit(BranchPath branch, String step) {
    StepLimiter.Permit kept = keptPermits.get(branch);
    return kept != null && kept.step().equals(step) ? keptPermits.remove(branch) : null;
  }

  private boolean hasGrantedPermit() {
    return !keptPermits.isEmpty()
        && keptPermits.values().stream().anyMatch(StepLimiter.Permit::isGranted);
  }

  private void dropKeptPermits() {
    if (!keptPermits.isEmpty()) {
      Map<BranchPath, StepLimiter.Permit> kept = keptPermits;
      keptPermits = Map.of();
      // A release wakes another run, which must not happen under this run's lock.
      services.runtime().schedule(0, () -> dropUnclaimed(kept));
    }
  }

  private void dropUnclaimed(Map<BranchPath, StepLimiter.Permit> kept) {
    List<StepLimiter.Permit> unclaimed;
    try (ShortLock _ = host.hold()) {
      unclaimed = List.copyOf(kept.values());
      kept.clear();
    }
    unclaimed.forEach(permit -> permit.release(StepLimiter.Signal.NONE));
  }

  /** Charges a download to {@code transfer}. Returns false if it has to wait for memory. */
  boolean tryReserveDownload(RunMemory.Transfer transfer, int jsonBytes) {
    return account == null
        ? transfer.tryAdd(jsonBytes)
        : account.tryReserveDownload(transfer, jsonBytes);
  }

  /** The estimated size of a probe, which reserves no memory. */
  long probeBytes() {
    return initialBytes() + sizeBytes;
  }

  /** Whether the run could continue here, and waits for memory. */
  public boolean isQueued() {
    return account != null && account.isQueued();
  }

  /** What the run waits for if it is suspended or queued, otherwise nothing. */
  @SuppressWarnings("MixedMutabilityReturnType")
  public List<RunActivity> activities() {
    if (!isQueued()) {
      return activities;
    }
    List<RunActivity> all = new ArrayList<>(activities);
    all.add(
        new RunActivity(
            "",
            "memory",
            "",
            0,
            Instant.ofEpochMilli(queuedSinceMs),
            null,
            services.config().node(),
            null,
            "",
            null,
            null));
    return all;
  }

  /** How the run waits if it is suspended, otherwise null. */
  @Nullable IdleWait idleWait() {
    return idleWait;
  }

  /**
   * Evicts the run if that is safe now. Returns whether its memory is free, or about to be. Takes
   * the run's lock.
   */
  @Override
  public boolean tryEvict() {
    try (ShortLock _ = host.hold()) {
      Incarnation incarnation = host.incarnation();
      if (incarnation == null) {
        return false;
      }
      if (!host.isActive()) {
        return tryEvictShadow(incarnation);
      }
      if (!isWaiting(incarnation)) {
        return false;
      }
      return incarnation.branches().stream()
              .anyMatch(branch -> branch.effects().awaitedPermit() != null)
          ? trySleep()
          : trySuspend(incarnation);
    }
  }

  void onEntryApplied(long timeMs) {
    lastActiveMs = Math.max(lastActiveMs, timeMs);
  }

  /**
   * Returns whether a run that could sleep stays loaded, because it is costly to replay (decision
   * 0106). Takes the run's lock.
   */
  public boolean tryKeepIdle() {
    try (ShortLock _ = host.hold()) {
      Incarnation incarnation = host.incarnation();
      if (incarnation == null || account == null) {
        return false;
      }
      long cost =
          incarnation.positionCount() + incarnation.journalBytes() / REPLAYED_BYTES_PER_ENTRY;
      return cost > ENTRIES_PER_IDLE_PERIOD
          && services.clock().nowMs() - lastActiveMs
              < services.config().sleep().idleMs() * cost / ENTRIES_PER_IDLE_PERIOD
          && account.tryKeepIdle(lastActiveMs);
    }
  }

  @Override
  public void sleepIfIdleSince(long sinceMs) {
    try (ShortLock _ = host.hold()) {
      // The eviction frees this node's memory at once, and the sleep that of the shadows.
      if (lastActiveMs == sinceMs && host.isActive() && tryEvict()) {
        var _ = trySleep();
      }
    }
  }

  @Override
  public String workflowId() {
    return host.info().workflowId();
  }

  private static boolean isWaiting(Incarnation incarnation) {
    return incarnation.isIdle() && incarnation.allConfirmed();
  }

  private boolean tryEvictShadow(Incarnation incarnation) {
    // A thread that is stuck in workflow code would keep its memory, and each reload would add
    // another one.
    if (incarnation.branches().stream()
        .anyMatch(branch -> !branch.isFinished() && branch.isRunning())) {
      return false;
    }
    unload(false);
    host.load();
    return true;
  }

  private boolean trySleep() {
    long nowNanos = services.runtime().nanoTime();
    if (sleepProposedNanos != null && nowNanos - sleepProposedNanos < SLEEP_RETRY_NANOS) {
      return true;
    }
    boolean proposed = sleepScheduler.tryProposeEarlySleep(host);
    sleepProposedNanos = proposed ? nowNanos : null;
    return proposed;
  }

  private boolean trySuspend(Incarnation incarnation) {
    // When the run times out, only its threads know whether it has a saga to compensate.
    long deadlineMs = host.isTimedOut() ? RunHead.NEVER : host.deadlineMs();
    IdleWait waiting = incarnation.idleWait(deadlineMs);
    if (waiting.untilMs() <= services.clock().nowMs()) {
      return false;
    }
    if (waiting.untilMs() - services.clock().nowMs() < services.config().sleep().idleMs()
        && account != null
        && account.isOnlyLargeRun()) {
      // It would take the same memory again in a moment, after replaying its whole journal.
      return false;
    }
    List<TaskBoard.Offer> tasks =
        incarnation.branches().stream()
            .map(branch -> branch.effects().awaitedWorker())
            .filter(Objects::nonNull)
            .toList();
    if (!tasks.stream().allMatch(TaskBoard.Offer::isEvictable)) {
      return false;
    }
    List<TaskBoard.Offer> evicted =
        tasks.stream().filter(task -> task.tryEvict(this::lockAndResume)).toList();
    suspend(incarnation, waiting, evicted);
    if (evicted.size() < tasks.size() || hasGrantedPermit()) {
      // A worker has reserved a task in the meantime, or a step may start.
      resume();
    }
    return true;
  }

  private void lockAndResume() {
    try (ShortLock _ = host.hold()) {
      resume();
    }
  }

  /**
   * Whether the run is evicted, and waits for a worker or a step permit. It must not be put to
   * sleep then: nothing would wake it.
   */
  boolean hasEvictedSteps() {
    return !evictedTasks.isEmpty() || !keptPermits.isEmpty();
  }

  private void dropEvictedTasks() {
    if (!evictedTasks.isEmpty()) {
      evictedTasks.forEach(TaskBoard.Offer::dropEvicted);
      evictedTasks = List.of();
    }
  }

  private void suspend(Incarnation incarnation, IdleWait waiting, List<TaskBoard.Offer> tasks) {
    List<RunActivity> waitsFor = sleepScheduler.summarizeWaits(host);
    Map<BranchPath, StepLimiter.Permit> permits = new TreeMap<>();
    for (Branch branch : incarnation.branches()) {
      StepLimiter.Permit permit = branch.effects().takeStepPermit();
      if (permit != null) {
        permit.onGranted(this::lockAndResume);
        permits.put(branch.path(), permit);
      }
    }
    unload(true);
    keptPermits = permits.isEmpty() ? Map.of() : permits;
    idleWait = waiting;
    evictedTasks = tasks;
    setActivities(waitsFor);
    setAlarm(waiting);
  }

  private void unload(boolean suspends) {
    host.discardIncarnation("it was evicted from memory");
    if (account != null) {
      account.evicted(suspends);
    }
  }

  private void setAlarm(IdleWait waiting) {
    if (waiting.untilMs() != RunHead.NEVER) {
      long delayMs =
          Math.clamp(
              waiting.untilMs() - services.clock().nowMs(), 1, services.runtime().longestWaitMs());
      alarm = services.runtime().schedule(delayMs, this::checkTimer);
    }
  }

  private void checkTimer() {
    try (ShortLock _ = host.hold()) {
      IdleWait waiting = idleWait;
      if (waiting != null && services.clock().nowMs() < waiting.untilMs()) {
        cancelAlarm();
        setAlarm(waiting);
      } else {
        resume();
      }
    }
  }

  /** Loads the run if it is suspended, because what it waits for may have happened. */
  void resume() {
    if (idleWait != null) {
      host.load();
    }
  }

  /** Loads the run after memory was reserved for it. Takes the run's lock. */
  @Override
  public void load() {
    try (ShortLock _ = host.hold()) {
      host.load();
    }
  }

  private void endSuspension() {
    sleepProposedNanos = null;
    idleWait = null;
    cancelAlarm();
  }

  private void cancelAlarm() {
    if (alarm != null) {
      alarm.cancel();
      alarm = null;
    }
  }

  private void setActivities(List<RunActivity> newActivities) {
    boolean unchanged = activities.isEmpty() && newActivities.isEmpty();
    activities = newActivities;
    if (account != null && !unchanged) {
      account.resizeDescriptor(descriptorBytes());
    }
  }
}
