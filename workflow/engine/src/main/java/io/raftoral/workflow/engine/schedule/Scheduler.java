package io.raftoral.workflow.engine.schedule;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.engine.cluster.GroupClock;
import io.raftoral.workflow.engine.cluster.Proposer;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.store.DueIndex;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Schedule;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneRules;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Says when schedules are due, on the active node. It may say so twice, or not at all before leadership moves on: the
 * state machine takes each time once, and a new leader finds in the state what is due.
 */
public final class Scheduler {
  /** How soon it is looked again at something due that was not applied, in milliseconds. */
  static final long RETRY_MS = 1_000;

  /** How many schedules are looked at a time. */
  static final int MAX_DUE = 1_000;

  private static final Logger LOG = QueuedLog.of(Scheduler.class);

  /** No schedule will ever be due; creating one triggers a look. */
  private static final long NO_RESCAN = -1;

  private final EngineRuntime runtime;
  private final Proposer proposer;
  private final StateReader reader;
  private final ClusterCapabilities capabilities;
  private final GroupClock clock;
  private final BooleanSupplier startsAllowed;

  /**
   * The rules of the zones in which schedules are due, as they were when this node last looked. Other nodes may have a
   * release of Java with others, and a program may replace them while it runs.
   */
  private final Map<String, ZoneRules> zones = new ConcurrentHashMap<>();

  /** Schedules whose last runs have failed or whose queue does not exist, as long as this node leads. */
  private final Set<String> failures = ConcurrentHashMap.newKeySet();

  /** The missing queue that was last logged for each schedule. */
  private final Map<String, String> warned = new ConcurrentHashMap<>();

  /** How many looks were asked for since the last one began. */
  private final AtomicInteger scanRequests = new AtomicInteger();

  // Confined to the one look that is under way.
  private Map<DueIndex.DueSchedule, Long> proposed = new HashMap<>();
  private EngineRuntime.@Nullable Cancellable alarm;
  private long checkedTerm = Proposer.PASSIVE;

  /**
   * A scheduler of a node that is not active.
   *
   * @param startsAllowed whether new runs may begin at present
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

  /** This node became active. */
  public void activate() {
    requestScan();
  }

  /** A schedule has changed. */
  public void changed(Applied.ScheduleChanged schedule) {
    if (proposer.isLeader()) {
      updateFailureState(schedule.id(), schedule.failing(), schedule.missingQueue());
      trackZone(schedule.zone());
      requestScan();
    }
  }

  private void updateFailureState(String id, boolean failing, String missingQueue) {
    if (missingQueue.isEmpty()) {
      warned.remove(id);
    } else if (!missingQueue.equals(warned.put(id, missingQueue))) {
      LOG.warn("schedule {} skips its runs: there is no queue \"{}\"; create it with raftoral queue put, or change the schedule", id, missingQueue);
    }
    if (failing || !missingQueue.isEmpty()) {
      failures.add(id);
    } else {
      failures.remove(id);
    }
  }

  /** The number of schedules whose last two runs failed or whose queue does not exist; 0 if this node is not the leader. */
  public int failingCount() {
    return proposer.isLeader() ? failures.size() : 0;
  }

  private void trackZone(String zone) {
    if (!zone.isEmpty()) {
      try {
        zones.putIfAbsent(zone, ZoneId.of(zone).getRules());
      } catch (DateTimeException unknown) {
        // Its schedules wait for a node that knows it.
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
    int seen = scanRequests.get();
    long term = proposer.leaderTerm();
    try {
      if (term != Proposer.PASSIVE) {
        proposeDueSchedules(term);
      }
    } catch (RuntimeException failed) {
      if (proposer.isLeader(term)) {
        // The next write to the store fails too, and stops the node.
        LOG.warn("could not look for schedules that are due", failed);
      }
    }
    if (scanRequests.addAndGet(-seen) > 0) {
      runtime.runInBackground(this::scan);
    }
  }

  private void proposeDueSchedules(long term) {
    long nowMs = clock.nowMs();
    applyZoneRules(term, nowMs);
    long againMs = NO_RESCAN;
    Map<DueIndex.DueSchedule, Long> still = new HashMap<>();
    for (DueIndex.DueSchedule due : reader.dueIndex().nextSchedules(MAX_DUE)) {
      if (due.dueMs() > nowMs) {
        long leftMs = Math.min(runtime.longestWaitMs(), due.dueMs() - nowMs);
        againMs = againMs == NO_RESCAN ? leftMs : Math.min(againMs, leftMs);
        break;
      }
      againMs = RETRY_MS;
      Long before = proposed.get(due);
      if (before != null && nowMs - before < RETRY_MS) {
        still.put(due, before);
      } else if (startsAllowed.getAsBoolean()) {
        still.put(due, nowMs);
        propose(due, nowMs, before == null);
      }
    }
    proposed = still;
    if (alarm != null) {
      alarm.cancel();
    }
    alarm =
        againMs == NO_RESCAN
            ? null
            : runtime.schedule(
                againMs,
                () -> {
                  if (proposer.isLeader(term)) {
                    requestScan();
                  }
                });
  }

  /**
   * Lets schedules wait for what their zones' present rules say, when this node becomes active and when rules change. What is
   * proposed is checked again, until nothing is left to propose.
   */
  private void applyZoneRules(long term, long nowMs) {
    if (capabilities.format() == Format.FIRST || checkedTerm == term && !haveZonesChanged()) {
      return;
    }
    zones.clear();
    failures.clear();
    warned.clear();
    boolean[] all = {true};
    reader.forEachSchedule(
        schedule -> {
          QueueEntry entry = schedule.queue();
          updateFailureState(schedule.id(), schedule.progress().isFailing(), entry == null || reader.hasQueue(entry.queue()) ? "" : entry.queue());
          if (schedule.timing() instanceof ScheduleTiming.Cron cron) {
            trackZone(cron.zone());
            all[0] &= !retimeIfStale(schedule, nowMs);
          }
        });
    checkedTerm = all[0] ? term : Proposer.PASSIVE;
  }

  /** Whether a schedule waits for a time that its zone's rules do not say any more; then another one is proposed. */
  private boolean retimeIfStale(Schedule schedule, long nowMs) {
    long dueMs = schedule.progress().nextMs();
    if (dueMs == Schedule.NEVER) {
      return false;
    }
    long passedMs = schedule.progress().passedMs();
    if (passedMs == Schedule.NEVER) {
      // It has waited since a release that did not keep this.
      passedMs = Math.min(nowMs, dueMs - 1);
    }
    long nextMs;
    try {
      nextMs = Timings.next(schedule.timing(), passedMs);
    } catch (RuntimeException unknownZone) {
      // It is said when the schedule is due.
      return false;
    }
    if (nextMs == dueMs) {
      return false;
    }
    String next = nextMs == Schedule.NEVER ? "no time any more" : Instant.ofEpochMilli(nextMs).toString();
    LOG.info("schedule {} waits for {}, by the present rules of its time zone", schedule.id(), next);
    proposer.propose(new Command.RetimeSchedule(nowMs, schedule.id(), dueMs, nextMs));
    return true;
  }

  /** What to say of a schedule that is due: which time is the next, and which ones were missed for too long. */
  private Command dueCommand(Schedule schedule, long nowMs, int version) {
    long dueMs = schedule.progress().nextMs();
    long missedMs = nowMs - schedule.catchUpMs() - 1;
    if (capabilities.format() == Format.FIRST) {
      // Release 0.1.0 counts the first of them alone.
      long nextMs = Timings.next(schedule.timing(), Math.max(dueMs, missedMs));
      return new Command.ScheduleDue(nowMs, schedule.id(), dueMs, nextMs, version);
    }
    Timings.SkippedTimes more = Timings.countSkipped(schedule.timing(), dueMs, missedMs);
    long nextMs = Timings.next(schedule.timing(), more.lastMs());
    return new Command.ScheduleDue(nowMs, schedule.id(), dueMs, nextMs, version, more.lastMs(), more.times());
  }

  /** Proposes what is due, or says why not, {@code aloud} the first time. */
  private void propose(DueIndex.DueSchedule due, long nowMs, boolean logFailure) {
    Schedule schedule = reader.schedule(due.id());
    if (schedule == null || schedule.progress().nextMs() != due.dueMs()) {
      return;
    }
    int version = capabilities.newestStartableVersion(schedule.type());
    if (version == ClusterCapabilities.NONE) {
      if (logFailure) {
        List<String> lacking = capabilities.membersLacking(schedule.type());
        LOG.warn("schedule {} waits: type {} is not registered on {}", due.id(), schedule.type(), lacking);
      }
      return;
    }
    try {
      proposer.propose(dueCommand(schedule, nowMs, version));
    } catch (RuntimeException unusable) {
      if (logFailure) {
        LOG.warn("schedule {} waits: this node cannot tell when it is due next", due.id(), unusable);
      }
    }
  }
}
