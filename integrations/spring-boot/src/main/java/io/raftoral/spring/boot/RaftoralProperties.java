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
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Settings below {@code raftoral}.
 *
 * @param enabled whether Raftoral is enabled in this application
 * @param mode whether this process runs an embedded node or a client of a remote cluster
 * @param cluster the cluster's name, the same on every node; spring.application.name unless set
 * @param node this node's name, one of the peers
 * @param peers the initial members that bootstrap the cluster, as host:port by node name
 * @param join alternative to peers: addresses of an existing cluster to which this node was added
 * @param listen host:port at which the node accepts connections; its own entry among the peers
 *     unless set
 * @param advertise host:port at which others reach the node; its own entry among the peers unless
 *     set
 * @param console host:port at which the node opens a console, such as 127.0.0.1:7180; needs the
 *     artifact raftoral-console
 * @param dataDir directory of the node's log and state, on a disk that outlives the process
 * @param ssl mutual TLS settings
 * @param insecure whether plaintext connections to other machines are allowed
 * @param electionTimeout how long followers wait without contact from the leader before they start
 *     an election; the same on every node
 * @param client client settings
 * @param shutdown graceful shutdown settings
 * @param workflows workflow class scanning and determinism checks
 * @param limits limits above which requests are rejected
 * @param logSize size at which the Raft log is compacted
 * @param retention how long finished runs are retained; forever unless set; the same on every node
 * @param health health check settings
 * @param owners which nodes own workflows: leader, or every-node, which takes effect once all nodes
 *     have it
 * @param labels this node's labels, such as gpu, which workflow types can require
 * @param encryptionKeys file with the keys that encrypt values, which are stored unencrypted unless
 *     set; the same on every node
 * @param queues queue limits by queue name, each with running, running-per-key, rate, period,
 *     burst, waiting, kept-for and long-sleep; an operator's later changes are kept until these
 *     properties change
 * @param safeMode whether the node starts without executing workflow code, so that runs which kill
 *     it can be terminated
 * @param retentionRules retention periods of some finished runs, each with a period and a workflow
 *     type, a final status or both
 * @param logStore where the Raft log is stored: segments or rocksdb; a restart with the other value
 *     migrates the log; by default the existing store, or rocksdb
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
    @Nullable LogStoreType logStore,
    @DefaultValue("enforce") ReplayCheck replayCheck) {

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
    /** An embedded node, and a client for it. */
    NODE,
    /** A client of a remote cluster. */
    CLIENT
  }

  /**
   * Certificates.
   *
   * @param bundle name of the SSL bundle with this node's certificate, its key and the trusted CA
   *     certificates
   */
  public record Ssl(@Nullable String bundle) {}

  /**
   * Settings of the application's Raftoral client.
   *
   * @param addresses host:port of the nodes to connect to in client mode; the peers unless set
   * @param timeout default request timeout, unless the call sets its own
   */
  public record Client(
      @DefaultValue List<String> addresses, @DefaultValue("30s") Duration timeout) {}

  /**
   * Graceful shutdown settings.
   *
   * @param drainTimeout how long running side effects may take to finish before they are
   *     interrupted
   */
  public record Shutdown(@DefaultValue("20s") Duration drainTimeout) {}

  /**
   * Workflow classes.
   *
   * @param packages packages scanned for @DistributedWorkflow classes; the application's packages
   *     unless set
   * @param lint severities of the determinism rules, such as lock=error,locale=off
   */
  public record Workflows(@DefaultValue List<String> packages, @Nullable String lint) {}

  /**
   * Bounds, beyond which requests are refused.
   *
   * @param payload maximum size of an input, value or result, as JSON
   * @param openRuns how many runs may be open, sleeping ones included; the same on every node
   * @param outstandingStarts how many starts may be in flight on a node
   * @param journal how many durable operations one run may have; the same on every node
   * @param concurrentRequests how many requests the node serves concurrently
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
      @Nullable DataSize indexMemory) {}

  /**
   * When the node counts as healthy.
   *
   * @param maxApplyLag maximum number of committed but unapplied entries at which the node is still
   *     ready
   */
  public record Health(@DefaultValue("10000") long maxApplyLag) {}

  /**
   * The cluster-wide concurrency, rate and size limits of a queue.
   *
   * @param running concurrency limit across the cluster; 0 for unlimited
   * @param runningPerKey concurrency limit per key; 0 for unlimited
   * @param rate maximum starts per period; 0 for unlimited
   * @param period period of the rate limit
   * @param burst how many may start at once after an idle period; by default 1 plus the whole
   *     number of starts that the rate allows in 50 ms
   * @param waiting maximum number of queued runs and side effects
   * @param keptFor minimum time for which a side effect keeps its permit after it is interrupted or
   *     its node fails; set it above the duration of its longest call
   * @param longSleep a run that sleeps at least this long releases its permit; 0 disables this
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

    /** Returns these settings as the limits of a queue. */
    public QueueLimits limits() {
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
