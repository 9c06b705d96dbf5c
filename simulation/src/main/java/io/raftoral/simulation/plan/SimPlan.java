package io.raftoral.simulation.plan;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Everything that determines a run. The same plan gives the same run, bit for bit, on every
 * machine.
 *
 * @param format version of this format
 * @param seed of all randomness that the plan does not spell out
 * @param profile what the plan was drawn from
 * @param nodes how many nodes vote at the beginning
 * @param spares how many nodes stand by to be added later
 * @param knobs configuration and surroundings
 * @param workload what clients do
 * @param faults sorted by time
 * @param faultMs how long faults and clients go on
 * @param healMs how long the healed cluster then has to recover
 */
public record SimPlan(
    int format,
    long seed,
    Profile profile,
    int nodes,
    int spares,
    Knobs knobs,
    Workload workload,
    List<Fault> faults,
    long faultMs,
    long healMs) {

  /** The version of the format that this code reads. */
  public static final int FORMAT = 1;

  /** As many nodes as the checks are written for. */
  public static final int MAX_NODES = 9;

  /** Checks ranges, sorts the faults. */
  public SimPlan {
    if (format != FORMAT) {
      throw new IllegalArgumentException(
          "plan format " + format + " is not known; this simulator reads format " + FORMAT);
    }
    if (nodes < 1 || spares < 0 || nodes + spares > MAX_NODES) {
      throw new IllegalArgumentException(
          "a plan has 1 to " + MAX_NODES + " nodes, but this one " + nodes + "+" + spares);
    }
    if (faultMs < 0 || healMs < 0) {
      throw new IllegalArgumentException("negative times in a plan: " + faultMs + ", " + healMs);
    }
    faults = faults.stream().sorted(Comparator.comparingLong(Fault::atMs)).toList();
  }

  /** A run without faults. */
  public static SimPlan calm(long seed, int nodes, long forMs) {
    return new SimPlan(
        FORMAT,
        seed,
        Profile.SWARM,
        nodes,
        0,
        Knobs.DEFAULT,
        Workload.DEFAULT,
        List.of(),
        forMs,
        10_000);
  }

  /** Nodes that exist, voting or not. */
  @JsonIgnore
  public int allNodes() {
    return nodes + spares;
  }

  /** The same with other faults. */
  public SimPlan withFaults(List<Fault> newFaults) {
    return new SimPlan(
        format, seed, profile, nodes, spares, knobs, workload, newFaults, faultMs, healMs);
  }

  /** The same with another workload. */
  public SimPlan withWorkload(Workload newWorkload) {
    return new SimPlan(
        format, seed, profile, nodes, spares, knobs, newWorkload, faults, faultMs, healMs);
  }

  /** The same with other knobs. */
  public SimPlan withKnobs(Knobs newKnobs) {
    return new SimPlan(
        format, seed, profile, nodes, spares, newKnobs, workload, faults, faultMs, healMs);
  }

  /** The same with another number of nodes. */
  public SimPlan withNodes(int newNodes, int newSpares) {
    return new SimPlan(
        format, seed, profile, newNodes, newSpares, knobs, workload, faults, faultMs, healMs);
  }

  /** The same with other phases. */
  public SimPlan withTimes(long newFaultMs, long newHealMs) {
    return new SimPlan(
        format, seed, profile, nodes, spares, knobs, workload, faults, newFaultMs, newHealMs);
  }

  /**
   * How the cluster is configured and how its surroundings behave when nothing is wrong.
   *
   * @param tickMs length of a tick
   * @param electionTicks a follower waits so many ticks, up to twice as many, before it campaigns
   * @param heartbeatTicks ticks between two heartbeats
   * @param preVote whether a candidate asks first
   * @param checkQuorum whether a leader steps down that a quorum does not answer
   * @param leaderLease whether leaders hold a lease; then clocks drift only as far as the lease
   *     allows for
   * @param leaseReads whether reads trust the lease; then no process is paused either, for the core
   *     counts ticks
   * @param latencyMicros shortest time on the network
   * @param jitterMicros mean of what comes on top
   * @param loss probability that a message is lost
   * @param ordered whether a link keeps its messages in order, as one connection does
   * @param writeMicros mean time of a write to the disk's cache
   * @param syncMicros mean time of a sync
   * @param snapshotEntries a node compacts its log when it has grown by so many entries
   * @param maxInFlightMessages appends under way to one follower
   * @param maxBytesPerMessage size of an append
   * @param applyMicros mean time of a step of the state machine
   * @param groups Raft groups on these nodes, which share driver, disk and network; registers are
   *     spread over them
   */
  public record Knobs(
      long tickMs,
      int electionTicks,
      int heartbeatTicks,
      boolean preVote,
      boolean checkQuorum,
      boolean leaderLease,
      boolean leaseReads,
      long latencyMicros,
      long jitterMicros,
      double loss,
      boolean ordered,
      long writeMicros,
      long syncMicros,
      int snapshotEntries,
      int maxInFlightMessages,
      long maxBytesPerMessage,
      long applyMicros,
      int groups) {

    /** A small cluster on a good network. */
    public static final Knobs DEFAULT =
        new Knobs(
            50, 10, 2, true, true, false, false, 200, 300, 0, true, 20, 200, 400, 64, 16 * 1024, 20,
            1);

    /** Refuses what cannot run. */
    public Knobs {
      if (tickMs < 1 || electionTicks < 2 || heartbeatTicks < 1 || groups < 1) {
        throw new IllegalArgumentException(
            "ticks and groups must be positive: "
                + tickMs
                + ", "
                + electionTicks
                + ", "
                + heartbeatTicks
                + ", "
                + groups);
      }
    }

    /** The same with ticks of another length, and another length of the log. */
    public Knobs with(long newTickMs, int newSnapshotEntries) {
      return new Knobs(
          newTickMs,
          electionTicks,
          heartbeatTicks,
          preVote,
          checkQuorum,
          leaderLease,
          leaseReads,
          latencyMicros,
          jitterMicros,
          loss,
          ordered,
          writeMicros,
          syncMicros,
          newSnapshotEntries,
          maxInFlightMessages,
          maxBytesPerMessage,
          applyMicros,
          groups);
    }

    /** The shortest time after which a follower campaigns. */
    public long electionTimeoutMs() {
      return tickMs * electionTicks;
    }
  }

  /**
   * What clients ask of the cluster. Each client has one request at a time.
   *
   * @param clients how many there are
   * @param operations how many operations each begins at most
   * @param thinkMs mean time between an answer and the next operation
   * @param keys how many registers they share
   * @param readPercent how many of the operations read
   * @param valueBytes padding of each command, so that size limits are met
   * @param workflows how many workflows are started; 0 without the workflow engine
   * @param schedules how many schedules start workflows beside them
   * @param retentionMs how long workflows are kept that are over, after which their ids are used
   *     again; 0 for ever
   * @param questions how much of what it must be capable of the healed cluster is asked to show; 0
   *     for everything
   * @param queued how many workflows wait in a queue, beside the others; 0 without one
   * @param owners which nodes act for workflows; null if the seed decides
   */
  public record Workload(
      int clients,
      int operations,
      long thinkMs,
      int keys,
      int readPercent,
      int valueBytes,
      int workflows,
      int schedules,
      @JsonSetter(nulls = Nulls.AS_EMPTY) long retentionMs,
      @JsonSetter(nulls = Nulls.AS_EMPTY) int questions,
      @JsonSetter(nulls = Nulls.AS_EMPTY) int queued,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable OwnerPolicy owners) {

    /** A few clients that keep the cluster busy. */
    public static final Workload DEFAULT = new Workload(4, 2_000, 60, 4, 40, 16, 0, 0);

    /** One whose workflows are kept for ever. */
    public Workload(
        int clients,
        int operations,
        long thinkMs,
        int keys,
        int readPercent,
        int valueBytes,
        int workflows,
        int schedules) {
      this(
          clients,
          operations,
          thinkMs,
          keys,
          readPercent,
          valueBytes,
          workflows,
          schedules,
          0,
          0,
          0,
          null);
    }

    /** The same with other numbers of clients and operations. */
    public Workload limited(int newClients, int newOperations) {
      return new Workload(
          newClients,
          newOperations,
          thinkMs,
          keys,
          readPercent,
          valueBytes,
          workflows,
          schedules,
          retentionMs,
          questions,
          queued,
          owners);
    }

    /** The same with another number of workflows. */
    public Workload withWorkflows(int newWorkflows) {
      return new Workload(
          clients,
          operations,
          thinkMs,
          keys,
          readPercent,
          valueBytes,
          newWorkflows,
          schedules,
          retentionMs,
          questions,
          queued,
          owners);
    }

    /** The same with another number of schedules. */
    public Workload withSchedules(int newSchedules) {
      return new Workload(
          clients,
          operations,
          thinkMs,
          keys,
          readPercent,
          valueBytes,
          workflows,
          newSchedules,
          retentionMs,
          questions,
          queued,
          owners);
    }

    /** The same with another time for which workflows are kept that are over; 0 for ever. */
    public Workload withRetentionMs(long newRetentionMs) {
      return new Workload(
          clients,
          operations,
          thinkMs,
          keys,
          readPercent,
          valueBytes,
          workflows,
          schedules,
          newRetentionMs,
          questions,
          queued,
          owners);
    }

    /** The same with another number of questions at the end; 0 for all. */
    public Workload withQuestions(int newQuestions) {
      return new Workload(
          clients,
          operations,
          thinkMs,
          keys,
          readPercent,
          valueBytes,
          workflows,
          schedules,
          retentionMs,
          newQuestions,
          queued,
          owners);
    }

    /** The same with another number of workflows that wait in a queue. */
    public Workload withQueued(int newQueued) {
      return new Workload(
          clients,
          operations,
          thinkMs,
          keys,
          readPercent,
          valueBytes,
          workflows,
          schedules,
          retentionMs,
          questions,
          newQueued,
          owners);
    }

    /** The same with a policy that the seed does not decide. */
    public Workload withOwners(OwnerPolicy newOwners) {
      return new Workload(
          clients,
          operations,
          thinkMs,
          keys,
          readPercent,
          valueBytes,
          workflows,
          schedules,
          retentionMs,
          questions,
          queued,
          newOwners);
    }
  }

  /** Which nodes act for workflows, as every process of a plan asks for it. */
  public enum OwnerPolicy {
    /** The leader acts for all. */
    LEADER,
    /** Each node acts for a share. */
    EVERY_NODE;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** Which kinds of faults a plan draws from. */
  public enum Profile {
    /**
     * Everything, each kind present or absent at random (Groce et al., "Swarm testing", ISSTA
     * 2012).
     */
    SWARM,
    /** Lost messages, transfers, pauses and leaders that die: many elections. */
    ELECTION,
    /** Cuts of every shape. */
    PARTITION,
    /** Processes and machines that die, also in the middle of a disk operation. */
    CRASH,
    /** Slow and failing disks. */
    DISK,
    /** Members come and go. */
    MEMBERSHIP,
    /**
     * Lost disks, reused names and restores, with handshakes. The seed alone determines the run.
     */
    BOOTSTRAP,
    /** The standalone Raft server, under all faults of the swarm. */
    SERVER,
    /** Workflows, with leaders that fail in the middle of a step. */
    WORKFLOW,
    /** Rolling restarts with other configuration. */
    UPGRADE,

    /**
     * Concurrent, repeated and conflicting requests of every kind for a few workflows, schedules
     * and queues.
     */
    OPERATIONS,
    /** Partial rollouts and rollbacks of workflow code, with crashes and partitions. */
    DEPLOY,
    /**
     * Workflows that all have owners and are busy with side effects, and one thing that their rules
     * are there for.
     */
    OWNERS,
    /**
     * Queues that are always busy, and a node that dies or is cut off while its side effects stand
     * in line.
     */
    QUEUES;

    /** Reads a profile's name in lower case. */
    public static Profile parse(String text) {
      return valueOf(text.toUpperCase(Locale.ROOT));
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
