package io.raftoral.simulation.plan;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.Locale;

/**
 * A fault or operator action at a given time. Times are virtual milliseconds since the start of the
 * run. A fault with a duration ends automatically.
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
  @JsonSubTypes.Type(value = Fault.DiskStall.class, name = "disk-stall"),
  @JsonSubTypes.Type(value = Fault.Bandwidth.class, name = "bandwidth"),
  @JsonSubTypes.Type(value = Fault.DiskError.class, name = "disk-error"),
  @JsonSubTypes.Type(value = Fault.SlowApply.class, name = "slow-apply"),
  @JsonSubTypes.Type(value = Fault.LinksSlow.class, name = "links-slow"),
  @JsonSubTypes.Type(value = Fault.EffectsFail.class, name = "effects-fail"),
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
  /** Returns the time at which the fault begins. */
  long atMs();

  /** Returns the fault's duration, or 0 if it is instantaneous. */
  default long durationMs() {
    return 0;
  }

  /**
   * A process crashes and restarts.
   *
   * @param power whether the machine also loses power, and with it some or all unsynced writes
   */
  record Crash(long atMs, Target target, long durationMs, boolean power) implements Fault {}

  /** The point in a disk operation at which a crash occurs. */
  enum DiskPoint {
    /** Nothing has been written yet. */
    BEFORE_WRITE,
    /** The data is written but not synced, so a power cut may lose it. */
    AFTER_WRITE,
    /** The data is durable but not acknowledged. */
    AFTER_SYNC,
    /** A snapshot is installed, but the log is not updated yet. The countdown is ignored. */
    AFTER_SNAPSHOT
  }

  /**
   * The node dies at its {@code countdown}-th disk operation from now on.
   *
   * @param countdown from 1
   */
  record CrashAtDisk(long atMs, Target target, long durationMs, DiskPoint point, int countdown)
      implements Fault {}

  /** All nodes lose power at once, and each restarts at a random time within {@code durationMs}. */
  record PowerCut(long atMs, long durationMs) implements Fault {}

  /** Which links a partition cuts. */
  enum Cut {
    /** The target and a random minority on one side, the rest on the other. */
    HALVES,
    /** The target is cut off from all other nodes. */
    ISOLATE,
    /** The target's incoming messages are lost; outgoing ones arrive. */
    DEAF,
    /** The target's outgoing messages are lost; incoming ones arrive. */
    MUTE,
    /** Two halves that are connected only through the target. */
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
   * All links are degraded.
   *
   * @param loss probability that a message is lost
   * @param duplicate probability that it arrives twice
   * @param reorder probability that it is reordered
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

  /** The target receives slowly, so its senders get backpressure. */
  record Congestion(long atMs, Target target, long durationMs) implements Fault {}

  /** A process pauses, as with SIGSTOP or a long garbage collection. Its events are delayed. */
  record Pause(long atMs, Target target, long durationMs) implements Fault {}

  /**
   * A machine is suspended: its process and monotonic clock stop, while its wall clock continues.
   */
  record Suspend(long atMs, Target target, long durationMs) implements Fault {}

  /** A node's clock runs at {@code rate} times the true speed for a while. */
  record ClockRate(long atMs, Target target, long durationMs, double rate) implements Fault {}

  /** A node's wall clock jumps; its monotonic clock does not. */
  record ClockJump(long atMs, Target target, long jumpMs) implements Fault {}

  /** Each sync of a node takes {@code syncMs} longer for a while. */
  record DiskSlow(long atMs, Target target, long durationMs, long syncMs) implements Fault {}

  /**
   * No sync that a node begins completes before the fault ends. Several disks may stall at once.
   */
  record DiskStall(long atMs, Target target, long durationMs) implements Fault {}

  /** Each link to a node carries Raft messages at a limited rate, and queues the excess. */
  record Bandwidth(long atMs, Target target, long durationMs, long bytesPerSecond)
      implements Fault {}

  /**
   * A node's next disk operation fails; the node has to stop, and is started again.
   *
   * @param sync true to fail a sync, with an unknown result; false to fail a write, as on a full
   *     disk
   */
  record DiskError(long atMs, Target target, long durationMs, boolean sync) implements Fault {}

  /** Each step of a node's state machine takes {@code stepMs} longer for a while. */
  record SlowApply(long atMs, Target target, long durationMs, long stepMs) implements Fault {}

  /**
   * Each message from or to a node takes {@code delayMs} longer. From time 0, it models distance.
   */
  record LinksSlow(long atMs, Target target, long durationMs, long delayMs) implements Fault {}

  /** The side effects of the {@code slow} profile fail on one node, each after {@code afterMs}. */
  record EffectsFail(long atMs, Target target, long durationMs, long afterMs) implements Fault {}

  /**
   * A node and its disks are lost permanently. A joint membership change, which is retried until it
   * succeeds, replaces it with a spare.
   */
  record Wipe(long atMs, Target target) implements Fault {}

  /** A node loses its disks, and comes back with empty ones under its old number. */
  record NewDisk(long atMs, Target target, long durationMs) implements Fault {}

  /**
   * Several nodes restart with empty disks at once, even if no quorum remains. A majority of the
   * initial members may then bootstrap the group again.
   *
   * @param spared a node that keeps its data; the next nodes by number lose theirs
   * @param lost the number of nodes that lose their data
   */
  record NewDisks(long atMs, Target spared, int lost, long durationMs) implements Fault {}

  /**
   * A node is stopped and started again with different Raft settings, as in a rolling upgrade of
   * the configuration.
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

  /** The kind of change to one member. */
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
    /** Directly if only one voter changes, else through a joint configuration. */
    AUTO,
    /** Through a joint configuration, which the leader leaves by itself. */
    JOINT,
    /** Through a joint configuration, which stays until another change leaves it. */
    JOINT_EXPLICIT
  }

  /** A membership change. An empty list leaves the joint configuration. */
  record Membership(long atMs, List<MemberChange> changes, Passage passage) implements Fault {
    public Membership {
      changes = List.copyOf(changes);
    }
  }

  /**
   * A burst of writes through one node, whose responses are ignored. On an isolated leader, they
   * form a log tail that will be overwritten. On a healthy one, they cause compaction, so that an
   * offline node needs a snapshot. In workflow plans, clients start or cancel workflows instead.
   *
   * @param writes the number of writes or clients
   */
  record Rush(long atMs, Target target, int writes) implements Fault {}

  /**
   * Old messages arrive again, including those of earlier terms and processes.
   *
   * @param chance probability that a message is followed by an old one in the opposite direction
   */
  record Replay(long atMs, long durationMs, double chance) implements Fault {}

  /**
   * Clients of the key-value registers keep writing to every node that considers itself the leader,
   * without waiting for responses. As a result, each deposed leader has uncommitted entries that
   * conflict with its successor's log, and each absent node falls behind.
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

    /** The follower with the longest log. */
    public static final Target LONGEST_LOG = new Target(Kind.LONGEST_LOG_FOLLOWER, 0);

    /** The follower with the shortest log. */
    public static final Target SHORTEST_LOG = new Target(Kind.SHORTEST_LOG_FOLLOWER, 0);

    public enum Kind {
      LEADER,
      LONGEST_LOG_FOLLOWER,
      SHORTEST_LOG_FOLLOWER,
      NODE
    }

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
