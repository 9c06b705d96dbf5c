package io.raftoral.spring.boot;

import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.RunStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.ConstructorBinding;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Settings below {@code raftoral}.
 *
 * @param enabled whether this application has anything to do with Raftoral
 * @param mode whether a node runs in this process, or a client that talks to a cluster elsewhere
 * @param cluster the cluster's name, the same on every node; spring.application.name unless set
 * @param node this node's name, one of the peers
 * @param peers all nodes that found the cluster by their names, with host:port of each
 * @param join in place of peers: nodes of a cluster that exists, and to which this node was added
 * @param listen host:port at which the node accepts connections; its own entry among the peers
 *     unless set
 * @param advertise host:port at which others reach the node; its own entry among the peers unless
 *     set
 * @param console host:port at which the node opens a console, such as 127.0.0.1:7180; needs the
 *     artifact raftoral-console
 * @param dataDir directory of the node's log and state, on a disk that outlives the process
 * @param ssl certificates
 * @param insecure whether connections to other machines may do without certificates
 * @param electionTimeout how long followers hear nothing of a leader before they elect another one;
 *     the same on every node
 * @param client requests of this application
 * @param shutdown what is done before the node closes
 * @param workflows which workflow classes are found, and what is asked of them
 * @param limits bounds, beyond which requests are refused
 * @param logSize how far the log grows before it is compacted
 * @param retention how long runs that have ended are kept; for ever unless set; the same on every
 *     node
 * @param health when the node counts as healthy
 * @param owners which nodes act for workflows: leader, or every-node, which counts as soon as all
 *     nodes have it
 * @param labels what this node has and some workflows need, such as gpu
 * @param encryptionKeys file with the keys that encrypt values, which are stored as they are unless
 *     set; the same on every node
 * @param queues in which workflows wait, by name, each with running, running-per-key, rate, period,
 *     burst, waiting, kept-for and long-sleep; what an operator has changed since stays until these
 *     say something new
 * @param safeMode whether the node starts without executing workflow code, so that runs which kill
 *     it can be terminated
 * @param retentionRules retention periods of some finished runs, each with a period and a workflow
 *     type, a final status or both
 * @param logStore where the Raft log is stored: segments or rocksdb; a restart with the other value
 *     migrates the log
 * @param replayCheck what a node with a new build does about open runs that it cannot replay: off,
 *     report, or enforce to stay unready
 */
@ConfigurationProperties("raftoral")
public record RaftoralProperties(
    @DefaultValue("true") boolean enabled,
    @DefaultValue("node") Mode mode,
    @Nullable String cluster,
    @Nullable String node,
    @DefaultValue @PeerList Map<String, String> peers,
    @DefaultValue List<String> join,
    @Nullable String listen,
    @Nullable String advertise,
    @Nullable String console,
    @Nullable Path dataDir,
    @DefaultValue Ssl ssl,
    @DefaultValue("false") boolean insecure,
    @DefaultValue("1s") Duration electionTimeout,
    @DefaultValue Client client,
    @DefaultValue Shutdown shutdown,
    @DefaultValue Workflows workflows,
    @DefaultValue Limits limits,
    @DefaultValue("64MB") DataSize logSize,
    @Nullable Duration retention,
    @DefaultValue Health health,
    @DefaultValue("leader") Owners owners,
    @DefaultValue List<String> labels,
    @Nullable Path encryptionKeys,
    @DefaultValue Map<String, Queue> queues,
    @DefaultValue("false") boolean safeMode,
    @DefaultValue List<RetentionRule> retentionRules,
    @DefaultValue("segments") LogStoreType logStore,
    @DefaultValue("report") ReplayCheck replayCheck) {

  /** What the properties say. */
  @ConstructorBinding
  public RaftoralProperties {}

  /** The leader acts for all workflows. */
  public RaftoralProperties(
      boolean enabled,
      Mode mode,
      @Nullable String cluster,
      @Nullable String node,
      Map<String, String> peers,
      List<String> join,
      @Nullable String listen,
      @Nullable String advertise,
      @Nullable String console,
      @Nullable Path dataDir,
      Ssl ssl,
      boolean insecure,
      Duration electionTimeout,
      Client client,
      Shutdown shutdown,
      Workflows workflows,
      Limits limits,
      DataSize logSize,
      @Nullable Duration retention,
      Health health) {
    this(
        enabled,
        mode,
        cluster,
        node,
        peers,
        join,
        listen,
        advertise,
        console,
        dataDir,
        ssl,
        insecure,
        electionTimeout,
        client,
        shutdown,
        workflows,
        limits,
        logSize,
        retention,
        health,
        Owners.LEADER,
        List.of(),
        null,
        Map.of());
  }

  /** Creates properties with the default log store, and without safe mode and retention rules. */
  public RaftoralProperties(
      boolean enabled,
      Mode mode,
      @Nullable String cluster,
      @Nullable String node,
      Map<String, String> peers,
      List<String> join,
      @Nullable String listen,
      @Nullable String advertise,
      @Nullable String console,
      @Nullable Path dataDir,
      Ssl ssl,
      boolean insecure,
      Duration electionTimeout,
      Client client,
      Shutdown shutdown,
      Workflows workflows,
      Limits limits,
      DataSize logSize,
      @Nullable Duration retention,
      Health health,
      Owners owners,
      List<String> labels,
      @Nullable Path encryptionKeys,
      Map<String, Queue> queues) {
    this(
        enabled,
        mode,
        cluster,
        node,
        peers,
        join,
        listen,
        advertise,
        console,
        dataDir,
        ssl,
        insecure,
        electionTimeout,
        client,
        shutdown,
        workflows,
        limits,
        logSize,
        retention,
        health,
        owners,
        labels,
        encryptionKeys,
        queues,
        false,
        List.of(),
        LogStoreType.SEGMENTS,
        ReplayCheck.REPORT);
  }

  /**
   * The retention period of some finished runs.
   *
   * @param type their workflow type; any unless set
   * @param status their final status; any unless set
   * @param period how long they are kept
   */
  public record RetentionRule(
      @Nullable String type, @Nullable RunStatus status, @Nullable Duration period) {}

  /** What runs in this process. */
  public enum Mode {
    /** A node of the cluster, and a client that asks it. */
    NODE,
    /** A client of nodes elsewhere. */
    CLIENT
  }

  /**
   * Certificates.
   *
   * @param bundle name of the SSL bundle with this node's certificate, its key, and the authorities
   *     that are trusted
   */
  public record Ssl(@Nullable String bundle) {}

  /**
   * Requests of this application.
   *
   * @param addresses host:port of nodes to ask in mode client; the peers unless set
   * @param timeout how long a request may take unless the call says otherwise
   */
  public record Client(
      @DefaultValue List<String> addresses, @DefaultValue("30s") Duration timeout) {}

  /**
   * What is done before the node closes.
   *
   * @param drainTimeout how long effects may take to end before they are interrupted: those that
   *     run at most once, and with every-node all
   */
  public record Shutdown(@DefaultValue("20s") Duration drainTimeout) {}

  /**
   * Workflow classes.
   *
   * @param packages where classes with @DistributedWorkflow are looked for; those of the
   *     application unless set
   * @param lint severities of rules for code that is not deterministic, such as
   *     lock=error,locale=off
   */
  public record Workflows(@DefaultValue List<String> packages, @Nullable String lint) {}

  /**
   * Bounds, beyond which requests are refused.
   *
   * @param payload the largest input, value or result, as JSON
   * @param openRuns how many runs may be open, sleeping ones included; the same on every node
   * @param outstandingStarts how many starts may be under way at once on a node
   * @param journal how many durable operations one run may have; the same on every node
   * @param concurrentRequests how many requests the node serves at once
   * @param clients how many clients may be connected to the node
   * @param runMemory heap budget for runs, above which they are evicted and finally starts are
   *     rejected; a quarter of the maximum heap unless set
   * @param indexMemory heap budget for the search index, above which it omits the oldest finished
   *     runs; an eighth of the maximum heap unless set
   */
  public record Limits(
      @DefaultValue("1MB") DataSize payload,
      @DefaultValue("1000000") int openRuns,
      @DefaultValue("10000") int outstandingStarts,
      @DefaultValue("50000") int journal,
      @DefaultValue("4096") int concurrentRequests,
      @DefaultValue("5000") int clients,
      @Nullable DataSize runMemory,
      @Nullable DataSize indexMemory) {
    /** Binds the properties. */
    @ConstructorBinding
    public Limits {}

    /** Creates limits with the default memory budgets. */
    public Limits(
        DataSize payload,
        int openRuns,
        int outstandingStarts,
        int journal,
        int concurrentRequests,
        int clients) {
      this(payload, openRuns, outstandingStarts, journal, concurrentRequests, clients, null, null);
    }
  }

  /**
   * When the node counts as healthy.
   *
   * @param maxApplyLag how many committed entries the node may have to apply yet and still be ready
   *     for requests
   */
  public record Health(@DefaultValue("10000") long maxApplyLag) {}

  /**
   * How many workflows of a queue there may be in the cluster.
   *
   * @param running how many may run at a time; 0 for any number
   * @param runningPerKey how many of one key; 0 for any number
   * @param rate how many may begin in a period; 0 for any number
   * @param period of the rate
   * @param burst how many may start at once after an idle period; by default 1 plus the whole
   *     number of starts that the rate allows in 50 ms
   * @param waiting how many may wait
   * @param keptFor how long the place of a side effect is kept at least if it is interrupted or its
   *     node dies: longer than any of its calls takes
   * @param longSleep a run that sleeps for so long gives its place back; 0 if none does
   */
  public record Queue(
      @DefaultValue("0") int running,
      @DefaultValue("0") int runningPerKey,
      @DefaultValue("0") int rate,
      @DefaultValue("1s") Duration period,
      @Nullable Integer burst,
      @DefaultValue("1000000") long waiting,
      @DefaultValue("40s") Duration keptFor,
      @DefaultValue("0s") Duration longSleep) {

    QueueLimits limits() {
      QueueLimits limits =
          QueueLimits.atMost(running)
              .withRunningPerKey(runningPerKey)
              .withRate(rate, period)
              .withWaiting(waiting)
              .withKeptFor(keptFor)
              .withLongSleep(longSleep);
      return burst == null ? limits : limits.withBurst(burst);
    }
  }
}
