package io.raftoral.simulation.plan;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.Locale;

/**
 * One thing that goes wrong (or that an operator does) at one time. All times are virtual, in
 * milliseconds since the run began; what lasts, ends by itself.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "fault")
@JsonSubTypes({
  @JsonSubTypes.Type(value = Fault.Crash.class, name = "crash"),
  @JsonSubTypes.Type(value = Fault.CrashAtDisk.class, name = "crash-at-disk"),
  @JsonSubTypes.Type(value = Fault.PowerCut.class, name = "power-cut"),
  @JsonSubTypes.Type(value = Fault.Partition.class, name = "partition"),
  @JsonSubTypes.Type(value = Fault.Links.class, name = "links"),
  @JsonSubTypes.Type(value = Fault.Congestion.class, name = "congestion"),
  @JsonSubTypes.Type(value = Fault.Pause.class, name = "pause"),
  @JsonSubTypes.Type(value = Fault.Suspend.class, name = "suspend"),
  @JsonSubTypes.Type(value = Fault.ClockRate.class, name = "clock-rate"),
  @JsonSubTypes.Type(value = Fault.ClockJump.class, name = "clock-jump"),
  @JsonSubTypes.Type(value = Fault.DiskSlow.class, name = "disk-slow"),
  @JsonSubTypes.Type(value = Fault.DiskError.class, name = "disk-error"),
  @JsonSubTypes.Type(value = Fault.SlowApply.class, name = "slow-apply"),
  @JsonSubTypes.Type(value = Fault.BitFlip.class, name = "bit-flip"),
  @JsonSubTypes.Type(value = Fault.Wipe.class, name = "wipe"),
  @JsonSubTypes.Type(value = Fault.NewDisk.class, name = "new-disk"),
  @JsonSubTypes.Type(value = Fault.NewDisks.class, name = "new-disks"),
  @JsonSubTypes.Type(value = Fault.Reconfigure.class, name = "reconfigure"),
  @JsonSubTypes.Type(value = Fault.Transfer.class, name = "transfer"),
  @JsonSubTypes.Type(value = Fault.Membership.class, name = "membership"),
  @JsonSubTypes.Type(value = Fault.Rush.class, name = "rush"),
  @JsonSubTypes.Type(value = Fault.Load.class, name = "load"),
  @JsonSubTypes.Type(value = Fault.Replay.class, name = "replay"),
  @JsonSubTypes.Type(value = Fault.Filter.class, name = "filter"),
  @JsonSubTypes.Type(value = Fault.Trigger.class, name = "trigger"),
  @JsonSubTypes.Type(value = Fault.Refusals.class, name = "refusals"),
  @JsonSubTypes.Type(value = Fault.Shutdown.class, name = "shutdown")
})
public sealed interface Fault {
  /** When it begins. */
  long atMs();

  /** How long it lasts; 0 if it is over at once. */
  default long durationMs() {
    return 0;
  }

  /**
   * A process dies and starts again.
   *
   * @param power whether the machine dies with it, so that what was not synced is lost, wholly or
   *     in part
   */
  record Crash(long atMs, Target target, long durationMs, boolean power) implements Fault {}

  /** Where in a disk operation a crash falls. */
  enum DiskPoint {
    /** Nothing of it reached the disk. */
    BEFORE_WRITE,
    /** It is written and not synced: a power cut may lose it. */
    AFTER_WRITE,
    /** It is durable and was not reported. */
    AFTER_SYNC,
    /**
     * A snapshot has taken the place of the state, and the log is still the one from before;
     * whatever the countdown says.
     */
    AFTER_SNAPSHOT
  }

  /**
   * The node dies at its {@code countdown}-th disk operation from now on.
   *
   * @param countdown from 1
   */
  record CrashAtDisk(long atMs, Target target, long durationMs, DiskPoint point, int countdown)
      implements Fault {}

  /**
   * All nodes lose power at once; each starts again at a time of its own within {@code durationMs}.
   */
  record PowerCut(long atMs, long durationMs) implements Fault {}

  /** Which links a partition cuts. */
  enum Cut {
    /** The target and a random minority on one side, the rest on the other. */
    HALVES,
    /** The target from everybody. */
    ISOLATE,
    /** Nothing reaches the target; what it sends arrives. */
    DEAF,
    /** What the target sends gets lost; it hears everything. */
    MUTE,
    /** Two halves that only the target can talk to. */
    BRIDGE,
    /** Every one-way link is cut with probability one half. */
    RANDOM
  }

  /**
   * Some links are cut.
   *
   * @param flapMs if positive, the cut comes and goes at this period
   */
  record Partition(long atMs, long durationMs, Cut cut, Target target, long flapMs)
      implements Fault {}

  /**
   * The network is bad for a while, everywhere.
   *
   * @param loss probability that a message is lost
   * @param duplicate probability that it arrives twice
   * @param reorder probability that it leaves the order of its link
   * @param late probability that it arrives up to minutes late
   * @param slowdown factor on the delays
   */
  record Links(
      long atMs,
      long durationMs,
      double loss,
      double duplicate,
      double reorder,
      double late,
      double slowdown)
      implements Fault {}

  /** The target takes less than it is sent, and its senders are told to hold appends back. */
  record Congestion(long atMs, Target target, long durationMs) implements Fault {}

  /**
   * A process stands still, as if stopped by a signal or a long collection; what arrives waits for
   * it.
   */
  record Pause(long atMs, Target target, long durationMs) implements Fault {}

  /**
   * A machine is suspended, as when a lid is closed: its process stands still, and so does its
   * monotonic clock, while its wall clock goes on.
   */
  record Suspend(long atMs, Target target, long durationMs) implements Fault {}

  /** A node's clock runs at {@code rate} times the true speed for a while. */
  record ClockRate(long atMs, Target target, long durationMs, double rate) implements Fault {}

  /** A node's wall clock jumps; its monotonic clock does not. */
  record ClockJump(long atMs, Target target, long jumpMs) implements Fault {}

  /** Each sync of a node takes {@code syncMs} longer for a while. */
  record DiskSlow(long atMs, Target target, long durationMs, long syncMs) implements Fault {}

  /**
   * A node's next disk operation fails; the node has to stop, and is started again.
   *
   * @param sync whether the sync fails, when it is unknown what was written; else the write, which
   *     leaves nothing (a full disk)
   */
  record DiskError(long atMs, Target target, long durationMs, boolean sync) implements Fault {}

  /** Each step of a node's state machine takes {@code stepMs} longer for a while. */
  record SlowApply(long atMs, Target target, long durationMs, long stepMs) implements Fault {}

  /**
   * A node loses its disks and does not come back: it is removed, and a spare machine is added in
   * its place, by one joint change that is asked for until it is done.
   */
  record Wipe(long atMs, Target target) implements Fault {}

  /** A node loses its disks, and comes back with empty ones under its old number. */
  record NewDisk(long atMs, Target target, long durationMs) implements Fault {}

  /**
   * Several nodes lose their disks at once, whether or not the others can decide without them, and
   * come back with empty ones. If they are most founders, they may found the group anew.
   *
   * @param spared keeps its data; those that follow it by number lose theirs
   * @param lost how many those are
   */
  record NewDisks(long atMs, Target spared, int lost, long durationMs) implements Fault {}

  /**
   * A node is stopped and started again with other flags, as in a rolling upgrade of the
   * configuration.
   */
  record Reconfigure(
      long atMs,
      Target target,
      long durationMs,
      boolean preVote,
      boolean checkQuorum,
      int maxInFlightMessages)
      implements Fault {}

  /**
   * A bit of a stored record flips while the node is down: it must refuse to start, and stays down.
   */
  record BitFlip(long atMs, Target target) implements Fault {}

  /** Leadership is handed to {@code target}. */
  record Transfer(long atMs, Target target) implements Fault {}

  /** What an operator asks for: one member each. */
  enum Change {
    ADD_VOTER,
    ADD_LEARNER,
    REMOVE
  }

  /**
   * One member's change.
   *
   * @param node the number of the node, from 1
   */
  record MemberChange(Change change, int node) {}

  /** How a change gets from one configuration to the next. */
  enum Passage {
    /** Directly if but one voter changes, else through a joint configuration. */
    AUTO,
    /** Through a joint configuration, which the leader leaves by itself. */
    JOINT,
    /** Through a joint configuration, which stays until another change leaves it. */
    JOINT_EXPLICIT
  }

  /** The configuration is changed. Without changes: a joint configuration is to be left. */
  record Membership(long atMs, List<MemberChange> changes, Passage passage) implements Fault {
    /** Copies the list. */
    public Membership {
      changes = List.copyOf(changes);
    }
  }

  /**
   * Many clients write at once, all through one node, and never come back for the answer. What a
   * leader takes that is cut off becomes the tail of a log that others will overwrite; what a
   * leader takes that is not makes its log grow past what a node that is down can be sent. Where
   * workflows run, clients start them at once, or ask them to end.
   *
   * @param writes how many, or how many clients
   */
  record Rush(long atMs, Target target, int writes) implements Fault {}

  /**
   * Old messages arrive again, including those of earlier terms and processes.
   *
   * @param chance probability that a message is followed by an old one in the opposite direction
   */
  record Replay(long atMs, long durationMs, double chance) implements Fault {}

  /**
   * Register clients keep writing to every node that considers itself the leader, without waiting
   * for responses. Each deposed leader so gets a conflicting tail, and each absent node falls
   * behind.
   */
  record Load(long atMs, long durationMs, long intervalMs) implements Fault {}

  /** A class of messages. */
  enum Traffic {
    APPENDS,
    APPEND_RESPONSES,
    HEARTBEATS,
    HEARTBEAT_RESPONSES,
    VOTE_REQUESTS,
    VOTE_RESPONSES,
    SNAPSHOTS,
    READS,
    TRANSFERS,
    /** Requests between processes outside Raft, such as lease renewals and forwarded commands. */
    REQUESTS,
    /** The responses to {@link #REQUESTS}. */
    RESPONSES
  }

  /**
   * One class of messages from and to a node is impaired, while all others arrive normally.
   *
   * @param chance probability that such a message is affected
   * @param delayMs the maximum delay of an affected message; 0 drops it
   */
  record Filter(
      long atMs, Target target, long durationMs, Traffic traffic, double chance, long delayMs)
      implements Fault {}

  /** A protocol step of a node. */
  enum Moment {
    STARTED,
    CAMPAIGNED,
    VOTED,
    ELECTED,
    DEPOSED,
    COMMITTED,
    ACKNOWLEDGED,
    LOG_TRUNCATED,
    MEMBERS_CHANGED,
    TRANSFER_SENT,
    SNAPSHOT_PART_SENT,
    SNAPSHOT_INSTALLED,
    SLOTS_ASSIGNED
  }

  /** What a {@link Trigger} does to a node. */
  enum Reaction {
    KILL,
    POWER_CUT,
    ISOLATE,
    MUTE,
    PAUSE,
    SLOW_DISK,
    DISK_ERROR,
    SLOW_APPLY,
    MAKE_LEADER
  }

  /**
   * A fault hits a node right after a protocol step. Random times rarely fall into such windows.
   *
   * @param times how often the trigger fires at most
   */
  record Trigger(long atMs, long durationMs, Moment moment, Reaction reaction, int times)
      implements Fault {}

  /**
   * Operations that may fail at any time do so with this probability: drivers refuse the engine's
   * proposals as overloaded, and transports report peers as unreachable.
   */
  record Refusals(long atMs, long durationMs, double chance) implements Fault {}

  /** A process hands off its work and leadership, exits, and starts again. */
  record Shutdown(long atMs, Target target, long durationMs) implements Fault {}

  /**
   * Which node a fault hits. Symbolic targets are looked up when the fault fires, so that a fault
   * keeps its meaning when others are taken out of the plan.
   *
   * @param kind how the node is found
   * @param node the node's number, from 1; 0 unless {@code kind} is {@link Kind#NODE}
   */
  public record Target(Kind kind, int node) {
    /** The leader of the newest term. */
    public static final Target LEADER = new Target(Kind.LEADER, 0);

    /** The follower that holds most of the log. */
    public static final Target LONGEST_LOG = new Target(Kind.LONGEST_LOG_FOLLOWER, 0);

    /** The follower that holds least of it. */
    public static final Target SHORTEST_LOG = new Target(Kind.SHORTEST_LOG_FOLLOWER, 0);

    /** How a node is found. */
    public enum Kind {
      LEADER,
      LONGEST_LOG_FOLLOWER,
      SHORTEST_LOG_FOLLOWER,
      NODE
    }

    /** Checks that a number goes with a kind that needs one. */
    public Target {
      if ((kind == Kind.NODE) != (node > 0)) {
        throw new IllegalArgumentException("target " + kind + " with node " + node);
      }
    }

    /** The node with this number. */
    public static Target node(int number) {
      return new Target(Kind.NODE, number);
    }

    /**
     * Reads what {@link #toString()} writes: {@code leader}, {@code longest-log-follower}, …,
     * {@code node-2}.
     */
    @JsonCreator
    public static Target parse(String text) {
      if (text.startsWith("node-")) {
        return node(Integer.parseInt(text.substring("node-".length())));
      }
      return new Target(Kind.valueOf(text.toUpperCase(Locale.ROOT).replace('-', '_')), 0);
    }

    @Override
    @JsonValue
    public String toString() {
      return kind == Kind.NODE
          ? "node-" + node
          : kind.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }
}
