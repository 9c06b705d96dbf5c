package io.raftoral.simulation.check;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;

/** Counts how often a simulation took each rare code path, which is called a {@link Mark}. */
public final class Marks {
  private final EnumMap<Mark, Long> counts = new EnumMap<>(Mark.class);

  public void hit(Mark mark) {
    counts.merge(mark, 1L, Long::sum);
  }

  public long count(Mark mark) {
    return counts.getOrDefault(mark, 0L);
  }

  /** Adds the counts of another run. */
  public void add(Marks that) {
    that.counts.forEach((mark, count) -> counts.merge(mark, count, Long::sum));
  }

  /** Returns the marks in {@code wanted} that were never hit. */
  public List<Mark> missing(List<Mark> wanted) {
    List<Mark> missing = new ArrayList<>();
    for (Mark mark : wanted) {
      if (count(mark) == 0) {
        missing.add(mark);
      }
    }
    return missing;
  }

  /**
   * The rare code paths that are counted. In these names, "founding" means bootstrapping a group, a
   * "life" is a process generation, and a "core" is a minimal quorum. A long run that never takes
   * one of them does not test what it claims to.
   */
  public enum Mark {
    LEADER_ELECTED,
    LEADER_REPLACED_WHILE_ALIVE,
    LEADERSHIP_TRANSFERRED,
    LOG_OVERWRITTEN,
    CONFLICTING_APPEND_REPEATED,
    DEPOSED_WITH_OPEN_CHANGE,
    DEPOSED_WITH_HUNDREDS_OF_COMMANDS,
    OLD_TERM_ENTRY_COMMITTED,
    LOG_COMPACTED,
    SNAPSHOT_INSTALLED,
    STATE_BEHIND_LOG_ON_RESTART,
    APPLIED_EARLY,
    COMMITTED_BY_FOLLOWER,
    STATE_AHEAD_OF_LOG_ON_RESTART,
    STALE_LOG_UNDER_SNAPSHOT,
    WRITES_LOST_ON_POWER_CUT,
    CRASH_IN_DISK_OPERATION,
    NODE_STOPPED_BY_DISK,
    DAMAGE_NOTICED,
    DISK_WIPED,
    NODE_BACK_AFTER_DATA_LOSS,
    FOUNDED_ANEW,
    STOPPED_FOR_ANOTHER_FOUNDING,
    HEALED_TO_A_CORE,
    LATE_MESSAGE_DELIVERED,
    MESSAGE_OF_OLD_TERM_DELIVERED,
    MESSAGE_OF_EARLIER_LIFE,
    OLD_MESSAGE_REPLAYED,
    MESSAGE_FILTERED,
    FAULT_TRIGGERED,
    REFUSAL_FORCED,
    SHUT_DOWN_GRACEFULLY,
    LATENCY_CHECKED,
    JOINT_CONFIGURATION_ENTERED,
    JOINT_CONFIGURATION_LEFT,
    CONFIGURATION_CHANGED,
    ELECTED_BY_JOINT_CONFIGURATION,
    COMMITTED_BY_JOINT_CONFIGURATION,
    DUPLICATE_COMMAND_SUPPRESSED,
    COMMAND_REFUSED,
    READ_ON_FOLLOWER,
    READ_FAILED,
    READ_BY_PAUSED_LEADER,
    VOTER_RESTARTED_WITHIN_LEASE,
    LEADER_REPLACED_WHILE_SUSPENDED,
    REQUEST_TIMED_OUT,
    ENGINE_ACTIVATED,
    FORMAT_RAISED,
    WORKFLOW_FINISHED,
    EFFECT_INTERRUPTED,
    EFFECT_VERIFIED,
    TASK_BEGUN,
    TASK_ADOPTED,
    TASK_REPORT_REJECTED,
    SHADOW_EVICTED,
    RUN_SUSPENDED_FOR_MEMORY,
    RUN_QUEUED_FOR_MEMORY,
    RUN_QUARANTINED,
    UPDATE_ANSWERED,
    QUERY_ANSWERED,
    WORKFLOW_ASKED_TO_END,
    CHILD_FINISHED,
    WORKFLOW_RESTARTED,
    ID_USED_AGAIN,
    DEADLINES_CHECKED,
    SLOTS_REVOKED,
    RUN_DELETED,
    RUN_TIMED_OUT,
    RUN_WOKEN,
    REQUEST_DEDUPLICATED,
    SCHEDULE_REPLACED,
    QUEUE_DELETED,
    SEARCH_PAGED,
    ACTIVITY_CHECKED,
    BACKUP_REPLAYED,
    VALUE_WATCHED,
    DIVERGENCE_STORED,
    PAYLOAD_STORE_FAILED,
    EXPORTER_CHANGED,
    PACED_QUEUE_HANDED_OVER,
    SCHEDULE_FINISHED,
    QUEUE_FINISHED,
    QUEUE_DRAINED,
    QUEUE_PURGED,
    QUEUE_REFUSED_DUPLICATE,
    QUEUE_PASSED_PRIORITY_OVER,
    SCHEDULE_CAUGHT_UP,
    SCHEDULE_TIME_MISSED,
    STEP_RESUMED_AT_A_RATE,
    STEP_COMPLETED_BY_OPERATOR
  }
}
