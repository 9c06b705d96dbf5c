package io.raftoral.simulation.run;

import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.plan.SimPlan.Profile;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The rare paths that a long search of a profile must reach. A change to plans or production code
 * can otherwise make a check vacuous without failing it.
 *
 * @param seeds from how many seeds on the marks are required; the nightly suite runs at least as
 *     many
 */
public record RequiredMarks(int seeds, Set<Mark> marks) {
  private static final int SEEDS = 500;

  /** Swarm seeds are cheap, and must reach the rarest states of Raft. */
  private static final int SWARM_SEEDS = 5_000;

  /** Returns the requirement of a profile. */
  public static RequiredMarks of(Profile profile) {
    Set<Mark> marks =
        switch (profile) {
          case SWARM -> EnumSet.range(Mark.LEADER_ELECTED, Mark.REQUEST_TIMED_OUT);
          case ELECTION ->
              common(Mark.LEADERSHIP_TRANSFERRED, Mark.READ_BY_PAUSED_LEADER, Mark.LATENCY_CHECKED);
          case PARTITION ->
              common(
                  Mark.CONFLICTING_APPEND_REPEATED,
                  Mark.MESSAGE_OF_OLD_TERM_DELIVERED,
                  Mark.LATENCY_CHECKED);
          case CRASH ->
              common(
                  Mark.CRASH_IN_DISK_OPERATION,
                  Mark.WRITES_LOST_ON_POWER_CUT,
                  Mark.LATENCY_CHECKED);
          case DISK ->
              common(
                  Mark.NODE_STOPPED_BY_DISK,
                  Mark.DAMAGE_NOTICED,
                  Mark.DISK_WIPED,
                  Mark.NODE_BACK_AFTER_DATA_LOSS);
          case MEMBERSHIP ->
              common(
                  Mark.DEPOSED_WITH_OPEN_CHANGE,
                  Mark.ELECTED_BY_JOINT_CONFIGURATION,
                  Mark.COMMITTED_BY_JOINT_CONFIGURATION);
          // Each scenario waits for the states that it covers.
          case BOOTSTRAP, SLOW -> EnumSet.noneOf(Mark.class);
          case SERVER -> common(Mark.CONFIGURATION_CHANGED, Mark.NODE_BACK_AFTER_DATA_LOSS);
          case WORKFLOW -> EnumSet.range(Mark.ENGINE_ACTIVATED, Mark.SCHEDULE_TIME_MISSED);
          case UPGRADE ->
              common(Mark.FORMAT_RAISED, Mark.EFFECT_INTERRUPTED, Mark.DEADLINES_CHECKED);
          case DEPLOY ->
              common(Mark.FORMAT_RAISED, Mark.EFFECT_INTERRUPTED, Mark.DEADLINES_CHECKED);
          case OWNERS ->
              common(
                  Mark.SLOTS_REVOKED,
                  Mark.COMMITTED_BY_FOLLOWER,
                  Mark.TASK_ADOPTED,
                  Mark.EFFECT_INTERRUPTED,
                  Mark.SHUT_DOWN_GRACEFULLY,
                  Mark.DEADLINES_CHECKED);
          case QUEUES ->
              common(
                  Mark.QUEUE_PURGED,
                  Mark.QUEUE_PASSED_PRIORITY_OVER,
                  Mark.QUEUE_DELETED,
                  Mark.DEADLINES_CHECKED);
          case WAKEUPS ->
              common(
                  Mark.RUN_TIMED_OUT,
                  Mark.RUN_WOKEN,
                  Mark.RUN_SUSPENDED_FOR_MEMORY,
                  Mark.DEADLINES_CHECKED);
          case REPAIRS ->
              common(
                  Mark.STEP_RESUMED_AT_A_RATE,
                  Mark.STEP_COMPLETED_BY_OPERATOR,
                  Mark.RUN_WOKEN,
                  Mark.DEADLINES_CHECKED);
          case OPERATIONS ->
              common(
                  Mark.RUN_DELETED,
                  Mark.RUN_TIMED_OUT,
                  Mark.RUN_WOKEN,
                  Mark.REQUEST_DEDUPLICATED,
                  Mark.SCHEDULE_REPLACED,
                  Mark.SEARCH_PAGED,
                  Mark.ACTIVITY_CHECKED,
                  Mark.BACKUP_REPLAYED,
                  Mark.VALUE_WATCHED,
                  Mark.DIVERGENCE_STORED,
                  Mark.PAYLOAD_STORE_FAILED,
                  Mark.EXPORTER_CHANGED,
                  Mark.PACED_QUEUE_HANDED_OVER,
                  Mark.QUEUE_DELETED,
                  Mark.DEADLINES_CHECKED);
        };
    if (profile == Profile.WORKFLOW) {
      // Its queues are too short; the queues profile requires these marks.
      marks.remove(Mark.QUEUE_PURGED);
      marks.remove(Mark.QUEUE_PASSED_PRIORITY_OVER);
    }
    return new RequiredMarks(profile == Profile.SWARM ? SWARM_SEEDS : SEEDS, marks);
  }

  private static Set<Mark> common(Mark... more) {
    Set<Mark> marks =
        EnumSet.of(
            Mark.LEADER_REPLACED_WHILE_ALIVE,
            Mark.LOG_OVERWRITTEN,
            Mark.SNAPSHOT_INSTALLED,
            Mark.STATE_BEHIND_LOG_ON_RESTART);
    marks.addAll(List.of(more));
    return marks;
  }

  /** Returns the marks that a search of this many seeds should have reached, but has not. */
  public List<Mark> missing(long searched, Marks reached) {
    return searched < seeds ? List.of() : reached.missing(List.copyOf(marks));
  }
}
