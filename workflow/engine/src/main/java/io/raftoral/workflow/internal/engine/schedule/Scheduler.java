package io.raftoral.workflow.internal.engine.schedule;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.bytecode.CallScanner;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DueIndex;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.ScheduleSkips;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneRules;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Proposes a command on the leader whenever a schedule is due. A proposal may be duplicated, or
 * lost in a leader change: the state machine accepts each due time once, and a new leader finds the
 * due schedules in the state.
 */
public final class Scheduler {
  /** The delay before a failed scan, or a proposal that was not applied, is retried. */
  static final long RETRY_MS = 1_000;

  /** The longest delay before a run that its queue has rejected is retried. */
  private static final long MAX_QUEUE_RETRY_MS = 60_000;

  /** The maximum number of schedules examined per scan, besides those that are blocked. */
  static final int MAX_DUE = 1_000;

  private static final Logger LOG = QueuedLog.of(Scheduler.class);

  /** No further scan is needed; creating a schedule triggers one. */
  private static final long NO_RESCAN = -1;

  private final EngineRuntime runtime;
  private final Proposer proposer;
  private final StateReader reader;
  private final ClusterCapabilities capabilities;
  private final GroupClock clock;
  private final BooleanSupplier startsAllowed;

  /**
   * The rules of the schedules' time zones, as of this node's last check. Other nodes may run a JDK
   * with different rules, and an application may replace them at run time.
   */
  private final Map<String, ZoneRules> zones = new ConcurrentHashMap<>();

  /**
   * Schedules whose last runs have failed or whose queue does not exist, as long as this node
   * leads.
   */
  private final Set<String> failingSchedules = ConcurrentHashMap.newKeySet();

  /** The missing queue that was last logged for each schedule. */
  private final Map<String, String> loggedMissingQueues = new ConcurrentHashMap<>();

  /** What was last logged for each schedule that has warnings. A stall is logged once. */
  private final Map<String, LoggedSkips> skippingSchedules = new ConcurrentHashMap<>();

  private record LoggedSkips(long lastMissedMs, long detectedMs, boolean isStalled) {}

  /** The schedules with buffered times that may be waiting for capacity in their queues. */
  private final Map<String, QueueRetry> queueRetries = new ConcurrentHashMap<>();

  private record QueueRetry(long atMs, long delayMs) {}

  private final AtomicLong skippedDueTimes = new AtomicLong();

  /** The number of scan requests that have not been served yet. */
  private final AtomicInteger scanRequests = new AtomicInteger();

  // Confined to the running scan; scans never overlap.
  private Map<DueIndex.DueSchedule, Long> proposalTimesMs = new HashMap<>();
  private EngineRuntime.@Nullable Cancellable alarm;
  private long checkedTerm = Proposer.PASSIVE;

  /** Due times that could not be proposed. They stay first in the index, ahead of all others. */
  private final Set<DueIndex.DueSchedule> blocked = new HashSet<>();

  /**
   * Creates a scheduler that stays idle until this node is the active leader.
   *
   * @param startsAllowed tells whether new runs may start now
   */
  public Scheduler(
      EngineRuntime runtime,
      Proposer proposer,
      StateReader reader,
      ClusterCapabilities capabilities,
      GroupClock clock,
      BooleanSupplier startsAllowed) {
    this.runtime = runtime;
    this.proposer = proposer;
    this.reader = reader;
    this.capabilities = capabilities;
    this.clock = clock;
    this.startsAllowed = startsAllowed;
  }

  /** Starts scanning when this node becomes the active leader. */
  public void activate() {
    requestScan();
  }

  /** Rescans after a schedule has changed. */
  public void changed(Applied.ScheduleChanged change) {
    if (proposer.isLeader()) {
      Schedule schedule = change.schedule();
      updateFailureState(
          change.id(), schedule != null && schedule.progress().isFailing(), change.missingQueue());
      reportSkips(change.id(), schedule);
      trackBacklog(change.id(), schedule);
      skippedDueTimes.addAndGet(change.skipped());
      if (schedule != null && schedule.timing() instanceof ScheduleTiming.Cron cron) {
        trackZone(cron.zone());
      }
      requestScan();
    }
  }

  private void trackBacklog(String id, @Nullable Schedule schedule) {
    if (schedule != null
        && schedule.overlap() == OverlapPolicy.WAIT
        && schedule.queue() != null
        && !schedule.holdsBacklog()
        && !schedule.progress().waiting().isEmpty()) {
      queueRetries.put(id, new QueueRetry(clock.nowMs() + RETRY_MS, RETRY_MS));
    } else {
      queueRetries.remove(id);
    }
  }

  /** Retries the runs that their queues have rejected, and returns when to do so again. */
  private long retryDelayedRuns(long nowMs) {
    long nextMs = Long.MAX_VALUE;
    for (Map.Entry<String, QueueRetry> entry : new TreeMap<>(queueRetries).entrySet()) {
      String id = entry.getKey();
      QueueRetry retry = entry.getValue();
      if (retry.atMs <= nowMs) {
        Schedule schedule = reader.schedule(id);
        if (schedule == null || hasOpenRun(schedule)) {
          // The end of that run changes the schedule.
          queueRetries.remove(id, retry);
          continue;
        }
        if (startsAllowed.getAsBoolean()) {
          long dueMs = schedule.progress().nextMs();
          proposer.propose(new Command.RetimeSchedule(nowMs, id, dueMs, dueMs));
        }
        long delayMs = Math.min(2 * retry.delayMs, MAX_QUEUE_RETRY_MS);
        retry = new QueueRetry(nowMs + delayMs, delayMs);
        queueRetries.replace(id, entry.getValue(), retry);
      }
      nextMs = Math.min(nextMs, retry.atMs);
    }
    return nextMs;
  }

  private boolean hasOpenRun(Schedule schedule) {
    RunInfo last = reader.info(schedule.progress().lastWorkflowId());
    return last != null && reader.isOpen(last.workflowId(), last.run());
  }

  private void updateFailureState(String id, boolean failing, String missingQueue) {
    if (missingQueue.isEmpty()) {
      loggedMissingQueues.remove(id);
    } else if (!missingQueue.equals(loggedMissingQueues.put(id, missingQueue))) {
      LOG.warn(
          "schedule {} starts no runs: there is no queue \"{}\"; create it with raftoral queue put, or change the schedule",
          id,
          missingQueue);
    }
    if (failing || !missingQueue.isEmpty()) {
      failingSchedules.add(id);
    } else {
      failingSchedules.remove(id);
    }
  }

  /**
   * Returns how many schedules failed their last two runs or lack their queue; 0 if this node is
   * not the leader.
   */
  public int failingCount() {
    return proposer.isLeader() ? failingSchedules.size() : 0;
  }

  private void reportSkips(String id, @Nullable Schedule schedule) {
    if (schedule == null || ScheduleSkips.warnings(schedule).isEmpty()) {
      skippingSchedules.remove(id);
      return;
    }
    LoggedSkips skips =
        new LoggedSkips(
            schedule.progress().skips().lastMissedMs(),
            schedule.progress().skips().detectedMs(),
            ScheduleSkips.isStalled(schedule));
    if (!skips.equals(skippingSchedules.put(id, skips))) {
      ScheduleSkips.warnings(schedule, this::failingStep)
          .forEach(each -> LOG.warn("schedule {} {}", id, each));
    }
  }

  private Optional<String> failingStep(String workflowId) {
    return Optional.ofNullable(reader.info(workflowId)).stream()
        .flatMap(info -> WaitingStepTable.groups(reader, info).stream())
        .map(group -> group.oldest().getEffect())
        .findFirst();
  }

  /** Returns how many schedules have warnings; 0 if this node is not the leader. */
  public int skippingCount() {
    return proposer.isLeader() ? skippingSchedules.size() : 0;
  }

  /** Returns how many due times were skipped while this node was the leader. */
  public long skippedDueTimes() {
    return skippedDueTimes.get();
  }

  private void trackZone(String zone) {
    if (!zone.isEmpty()) {
      try {
        zones.putIfAbsent(zone, ZoneId.of(zone).getRules());
      } catch (DateTimeException unknown) {
        // Its schedules wait for a leader that knows the zone.
      }
    }
  }

  private boolean haveZonesChanged() {
    for (Map.Entry<String, ZoneRules> zone : zones.entrySet()) {
      if (!ZoneId.of(zone.getKey()).getRules().equals(zone.getValue())) {
        return true;
      }
    }
    return false;
  }

  private void requestScan() {
    if (scanRequests.getAndIncrement() == 0) {
      runtime.runInBackground(this::scan);
    }
  }

  private void scan() {
    int servedRequests = scanRequests.get();
    long term = proposer.leaderTerm();
    try {
      if (term != Proposer.PASSIVE) {
        proposeDueSchedules(term);
      }
    } catch (RuntimeException failed) {
      if (proposer.isLeader(term)) {
        LOG.warn("could not scan for due schedules; trying again in a second", failed);
        scheduleRescan(term, RETRY_MS);
      }
    }
    if (scanRequests.addAndGet(-servedRequests) > 0) {
      runtime.runInBackground(this::scan);
    }
  }

  private void proposeDueSchedules(long term) {
    long nowMs = clock.nowMs();
    applyZoneRules(term, nowMs);
    long retryMs = retryDelayedRuns(nowMs);
    long rescanDelayMs = retryMs == Long.MAX_VALUE ? NO_RESCAN : retryMs - nowMs;
    Map<DueIndex.DueSchedule, Long> pendingProposals = new HashMap<>();
    for (DueIndex.DueSchedule due : reader.dueIndex().nextSchedules(MAX_DUE + blocked.size())) {
      if (due.dueMs() > nowMs) {
        long untilDueMs = Math.min(runtime.longestWaitMs(), due.dueMs() - nowMs);
        rescanDelayMs =
            rescanDelayMs == NO_RESCAN ? untilDueMs : Math.min(rescanDelayMs, untilDueMs);
        break;
      }
      rescanDelayMs = RETRY_MS;
      Long proposedAtMs = proposalTimesMs.get(due);
      if (proposedAtMs != null && nowMs - proposedAtMs < RETRY_MS) {
        pendingProposals.put(due, proposedAtMs);
      } else if (startsAllowed.getAsBoolean()) {
        pendingProposals.put(due, nowMs);
        propose(due, nowMs, proposedAtMs == null);
      }
    }
    proposalTimesMs = pendingProposals;
    blocked.retainAll(pendingProposals.keySet());
    scheduleRescan(term, rescanDelayMs);
  }

  private void scheduleRescan(long term, long rescanDelayMs) {
    if (alarm != null) {
      alarm.cancel();
    }
    alarm =
        rescanDelayMs == NO_RESCAN
            ? null
            : runtime.schedule(
                rescanDelayMs,
                () -> {
                  if (proposer.isLeader(term)) {
                    requestScan();
                  }
                });
  }

  /**
   * Recomputes due times under the current time zone rules, when this node becomes the leader and
   * when the rules change. The check is repeated on each scan until it proposes no correction.
   */
  private void applyZoneRules(long term, long nowMs) {
    if (checkedTerm == term && !haveZonesChanged()) {
      return;
    }
    // If the scan fails, the next one must repeat the check.
    checkedTerm = Proposer.PASSIVE;
    zones.clear();
    failingSchedules.clear();
    skippingSchedules.clear();
    loggedMissingQueues.clear();
    boolean[] allUpToDate = {true};
    reader.forEachSchedule(schedule -> {
      reportSkips(schedule.id(), schedule);
      trackBacklog(schedule.id(), schedule);
      QueueEntry entry = schedule.queue();
      updateFailureState(
          schedule.id(),
          schedule.progress().isFailing(),
          entry == null || reader.hasQueue(entry.queue()) ? "" : entry.queue());
      if (schedule.timing() instanceof ScheduleTiming.Cron cron) {
        trackZone(cron.zone());
        allUpToDate[0] &= !retimeIfStale(schedule, nowMs);
      }
    });
    checkedTerm = allUpToDate[0] ? term : Proposer.PASSIVE;
  }

  /**
   * Proposes a new due time if the stored one does not match the zone's current rules. Returns
   * whether it did.
   */
  private boolean retimeIfStale(Schedule schedule, long nowMs) {
    long dueMs = schedule.progress().nextMs();
    if (dueMs == Schedule.NEVER) {
      return false;
    }
    long passedMs = schedule.progress().passedMs();
    if (passedMs == Schedule.NEVER) {
      // The due time was set by a release that did not store this field.
      passedMs = Math.min(nowMs, dueMs - 1);
    }
    long nextMs;
    try {
      nextMs = Timings.next(schedule, passedMs);
    } catch (RuntimeException unknownZone) {
      // The error is logged when the schedule is due.
      return false;
    }
    if (nextMs == dueMs) {
      return false;
    }
    String next = nextMs == Schedule.NEVER ? "never" : Instant.ofEpochMilli(nextMs).toString();
    LOG.info(
        "next due time of schedule {} under the current rules of its time zone: {}",
        schedule.id(),
        next);
    proposer.propose(new Command.RetimeSchedule(nowMs, schedule.id(), dueMs, nextMs));
    return true;
  }

  /**
   * Builds the command for a due schedule, with its next due time and the times missed beyond the
   * catch-up window, or those that share one run.
   */
  private Command dueCommand(Schedule schedule, long nowMs, int version) {
    long dueMs = schedule.progress().nextMs();
    long missedMs = nowMs - schedule.catchUpMs() - 1;

    long coalescedMs = dueMs > missedMs ? coalescedUntilMs(schedule, nowMs, version) : -1;
    Timings.SkippedTimes skippedTimes =
        Timings.countSkipped(schedule, dueMs, Math.max(missedMs, coalescedMs));
    long nextMs = Timings.next(schedule, skippedTimes.lastMs());
    return new Command.ScheduleDue(
        nowMs,
        schedule.id(),
        dueMs,
        nextMs,
        version,
        skippedTimes.lastMs(),
        skippedTimes.times(),
        dueMs <= coalescedMs);
  }

  /** Returns up to when due times share one run; -1 if the workflow may need a run for each. */
  private long coalescedUntilMs(Schedule schedule, long nowMs, int version) {
    boolean waits = schedule.overlap() == OverlapPolicy.WAIT;
    if (!waits
        && (schedule.overlap() == OverlapPolicy.BUFFER_ALL
            || schedule.catchUpMs() != Schedule.UNLIMITED_MS)) {
      return -1;
    }
    WorkflowType<?, ?> type = capabilities.types().find(schedule.type(), version);
    if (type == null || CallScanner.calls(type.code()).dueTime()) {
      return -1;
    }
    return waits ? nowMs : nowMs - Timings.RECENT_MS;
  }

  /**
   * Proposes the command for a due schedule. If that is impossible and {@code logFailure} is set,
   * logs the reason.
   */
  private void propose(DueIndex.DueSchedule due, long nowMs, boolean logFailure) {
    Schedule schedule = reader.schedule(due.id());
    if (schedule == null || schedule.progress().nextMs() != due.dueMs()) {
      return;
    }
    if (schedule.hasFullBacklog()) {
      blocked.add(due);
      return;
    }
    int version = capabilities.scheduleVersion(schedule);
    if (version == ClusterCapabilities.NONE
        || capabilities.awaitsAnnouncement(schedule.type(), version)) {
      blocked.add(due);
      if (logFailure) {
        int awaitedVersion = schedule.progress().version();
        List<String> membersWithoutType =
            awaitedVersion > 0
                ? capabilities.membersLacking(schedule.type(), awaitedVersion)
                : capabilities.membersLacking(schedule.type());
        LOG.warn(
            "schedule {} waits: type {} is not registered on {}",
            due.id(),
            schedule.type(),
            membersWithoutType);
      }
      return;
    }
    try {
      proposer.propose(dueCommand(schedule, nowMs, version));
    } catch (RuntimeException unusable) {
      blocked.add(due);
      if (logFailure) {
        LOG.warn(
            "schedule {} is blocked: this node cannot compute its next due time",
            due.id(),
            unusable);
      }
    }
  }
}
