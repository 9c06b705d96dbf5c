package io.raftoral.simulation.plan;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Everything that determines a simulation run: a phase with faults, after which the cluster is
 * healed (all faults end) and must recover. The same plan gives exactly the same run on every
 * machine.
 *
 * @param format the version of the plan format
 * @param seed the seed of all random choices that the plan does not specify
 * @param profile the profile that generated the plan
 * @param nodes the initial number of voters
 * @param spares the number of nodes that can be added later
 * @param knobs the configuration and environment
 * @param workload the client workload
 * @param faults the faults, sorted by time
 * @param faultMs the length of the fault phase
 * @param healMs the time within which the healed cluster must recover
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

  /** The largest cluster that the checks support. */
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

  /** Returns the total number of nodes, including spares. */
  @JsonIgnore
  public int allNodes() {
    return nodes + spares;
  }

  public SimPlan withFaults(List<Fault> newFaults) {
    return new SimPlan(
        format, seed, profile, nodes, spares, knobs, workload, newFaults, faultMs, healMs);
  }

  public SimPlan withWorkload(Workload newWorkload) {
    return new SimPlan(
        format, seed, profile, nodes, spares, knobs, newWorkload, faults, faultMs, healMs);
  }

  public SimPlan withKnobs(Knobs newKnobs) {
    return new SimPlan(
        format, seed, profile, nodes, spares, newKnobs, workload, faults, faultMs, healMs);
  }

  public SimPlan withNodes(int newNodes, int newSpares) {
    return new SimPlan(
        format, seed, profile, newNodes, newSpares, knobs, workload, faults, faultMs, healMs);
  }

  public SimPlan withTimes(long newFaultMs, long newHealMs) {
    return new SimPlan(
        format, seed, profile, nodes, spares, knobs, workload, faults, newFaultMs, newHealMs);
  }

  /**
   * The cluster's configuration, and its environment's behavior without faults.
   *
   * @param tickMs length of a tick
   * @param electionTicks a follower waits this many ticks, up to twice as many, before it campaigns
   * @param heartbeatTicks ticks between two heartbeats
   * @param preVote whether pre-vote is enabled
   * @param checkQuorum whether a leader steps down without a responsive quorum
   * @param leaderLease whether leaders hold a lease; then clocks drift only as far as the lease
   *     allows for
   * @param leaseReads whether reads trust the lease; then no process is paused either, because the
   *     core counts ticks
   * @param latencyMicros minimum network latency
   * @param jitterMicros mean additional latency
   * @param loss probability that a message is lost
   * @param ordered whether a link keeps its messages in order, as one connection does
   * @param writeMicros mean time of a write to the disk's cache
   * @param syncMicros mean time of a sync
   * @param snapshotEntries a node compacts its log when it has grown by this many entries
   * @param maxInFlightMessages appends in flight to one follower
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

    /** Returns a copy with another tick length and compaction threshold. */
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
   * The client workload. Each client has one request in flight at a time.
   *
   * @param operations the maximum number of operations per client
   * @param thinkMs the mean time between a response and the next operation
   * @param keys the number of shared registers
   * @param readPercent the percentage of reads
   * @param valueBytes the padding of each command, so that size limits are reached
   * @param workflows the number of workflows; 0 to replicate registers instead
   * @param schedules the number of schedules, which start additional workflows
   * @param retentionMs how long finished runs are kept before their IDs are reused; 0 for forever
   * @param questions the number of liveness probes after healing; 0 for all
   * @param queued the number of additional workflows that are started in a queue
   * @param owners which nodes own workflows; null to derive that from the seed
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

    /** Creates a workload that keeps finished runs forever. */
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

    /** Returns a copy with other numbers of clients and operations. */
    public Workload limited(int newClients, int newOperations) {
      return copyWith(draft -> {
        draft.clients = newClients;
        draft.operations = newOperations;
      });
    }

    public Workload withWorkflows(int newWorkflows) {
      return copyWith(draft -> draft.workflows = newWorkflows);
    }

    public Workload withSchedules(int newSchedules) {
      return copyWith(draft -> draft.schedules = newSchedules);
    }

    /** Returns a copy with another retention; 0 keeps finished runs forever. */
    public Workload withRetentionMs(long newRetentionMs) {
      return copyWith(draft -> draft.retentionMs = newRetentionMs);
    }

    /** Returns a copy with another number of liveness probes; 0 runs all. */
    public Workload withQuestions(int newQuestions) {
      return copyWith(draft -> draft.questions = newQuestions);
    }

    public Workload withQueued(int newQueued) {
      return copyWith(draft -> draft.queued = newQueued);
    }

    /** Returns a copy with a fixed owner policy. */
    public Workload withOwners(OwnerPolicy newOwners) {
      return copyWith(draft -> draft.owners = newOwners);
    }

    private Workload copyWith(Consumer<Draft> change) {
      Draft draft = new Draft();
      change.accept(draft);
      return new Workload(
          draft.clients,
          draft.operations,
          draft.thinkMs,
          draft.keys,
          draft.readPercent,
          draft.valueBytes,
          draft.workflows,
          draft.schedules,
          draft.retentionMs,
          draft.questions,
          draft.queued,
          draft.owners);
    }

    /** A mutable copy of the components, so that a change names only those that differ. */
    private final class Draft {
      int clients = Workload.this.clients;
      int operations = Workload.this.operations;
      long thinkMs = Workload.this.thinkMs;
      int keys = Workload.this.keys;
      int readPercent = Workload.this.readPercent;
      int valueBytes = Workload.this.valueBytes;
      int workflows = Workload.this.workflows;
      int schedules = Workload.this.schedules;
      long retentionMs = Workload.this.retentionMs;
      int questions = Workload.this.questions;
      int queued = Workload.this.queued;
      @Nullable OwnerPolicy owners = Workload.this.owners;
    }
  }

  /** Which nodes own workflows. All processes of a plan have the same policy. */
  public enum OwnerPolicy {
    /** The leader owns all workflows. */
    LEADER,
    /** Each node owns a share. */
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
    /** All kinds of network partitions. */
    PARTITION,
    /** Processes and machines that die, also in the middle of a disk operation. */
    CRASH,
    /** Slow and failing disks. */
    DISK,
    /** Membership changes. */
    MEMBERSHIP,
    /**
     * Cluster bootstrap and connection handshakes, with lost disks, reused node names and restores
     * from backups. The seed alone determines the run.
     */
    BOOTSTRAP,
    /** The standalone Raft server, under all faults of {@link #SWARM}. */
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
    /** Loaded, evicted and sleeping runs that each wait for one event, with no other traffic. */
    WAKEUPS,
    /** Partial rollouts and rollbacks of workflow code, with crashes and partitions. */
    DEPLOY,
    /**
     * Workflows with many side effects on every node, under faults that target the ownership
     * protocol.
     */
    OWNERS,
    /**
     * Busy queues, and a node that crashes or is partitioned while its side effects wait for
     * permits.
     */
    QUEUES,
    /** Steady orders, and nodes with slow disks, slow links or failing side effects. */
    SLOW,
    /** Like {@link #OPERATIONS}, with operators who repair an incident: they pause the type. */
    REPAIRS;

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
