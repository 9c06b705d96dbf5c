package io.raftoral.server;

import io.raftoral.node.BootstrapGuard;
import io.raftoral.node.MemberChanges;
import io.raftoral.node.NodeAssembly;
import io.raftoral.node.NodeIdentity;
import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.server.internal.ReplicaOptions;
import io.raftoral.storage.LogLayout;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.Security;
import io.raftoral.transport.tls.CertificateProblemException;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Configures and starts a {@link RaftServer}. Required are {@link #dataDir}, {@link #stateMachine},
 * and either {@link #peers} or {@link #join}. The methods throw {@link IllegalArgumentException}
 * for invalid values. Not thread-safe.
 */
public final class RaftServerBuilder {
  private final String name;
  private @Nullable String restoreId;
  private String cluster = "raft";
  private @Nullable NetworkAddress listen;
  private Map<String, NetworkAddress> peers = Map.of();
  private List<NetworkAddress> join = List.of();
  private Map<String, NetworkAddress> addressOverrides = Map.of();
  private BootstrapPolicy bootstrap = BootstrapPolicy.ALL;
  private @Nullable Duration bootstrapWait;
  private @Nullable Path dataDir;
  private @Nullable RaftStateMachine stateMachine;
  private @Nullable LogLayout logLayout;
  private @Nullable TlsLoader tls;
  private boolean insecure;
  private boolean acceptClients;
  private int maxClientSessions = 16_384;
  private Duration electionTimeout = Duration.ofSeconds(1);
  private Duration requestTimeout = RequestLimits.DEFAULTS.timeout();
  private int maxCommandBytes = RequestLimits.DEFAULTS.maxCommandBytes();
  private int maxPending = RequestLimits.DEFAULTS.maxPending();
  private long maxPendingBytes = RequestLimits.DEFAULTS.maxPendingBytes();
  private long snapshotThresholdBytes = 64L << 20;
  private long snapshotTransferBytesPerSecond = NodeAssembly.TRANSFER_BYTES_PER_SECOND;
  private Duration snapshotOnClose = Duration.ZERO;
  private @Nullable Duration requestIdRetention;
  private long maxRequestIdBytes = ReplicaOptions.MAX_REQUEST_ID_BYTES;
  private RaftServerListener listener = new RaftServerListener() {};

  /**
   * How the Raft log is stored. Both types are equally durable, and either opens a directory that
   * the other wrote.
   */
  public enum LogStorageType {
    /** In RocksDB. */
    ROCKSDB,
    /** In preallocated segment files that are overwritten in place, which makes syncs cheaper. */
    SEGMENTS
  }

  @FunctionalInterface
  interface TlsLoader {
    TlsContext load() throws CertificateProblemException;
  }

  RaftServerBuilder(String name) {
    this.name = ServerSettings.checkName("server name", name);
  }

  /**
   * Sets the cluster name; the default is {@code raft}. A server rejects connections and data
   * directories of other clusters.
   */
  public RaftServerBuilder cluster(String clusterName) {
    cluster = ServerSettings.checkName("cluster name", clusterName);
    return this;
  }

  /**
   * Sets the {@code host:port} to bind. The default is this server's address in {@link #addresses}
   * or {@link #peers}.
   */
  public RaftServerBuilder listen(String address) {
    listen = ServerSettings.parseAddress("listen", address);
    return this;
  }

  /**
   * Sets the cluster's initial members, including this server, as {@code
   * n1=host:port,n2=host:port,…}. Every initial member needs the same names. After a membership
   * change, a server that has its data also accepts the names of the current members.
   */
  public RaftServerBuilder peers(String members) {
    Map<String, NetworkAddress> parsed = parseMembers("peers", members);
    checkRange("the number of peers", parsed.size(), 1, MemberChanges.MAX_MEMBERS);
    if (!parsed.containsKey(name)) {
      throw new IllegalArgumentException(
          "peers " + parsed.keySet() + " must include this server, " + name);
    }
    peers = parsed;
    return this;
  }

  private static Map<String, NetworkAddress> parseMembers(String what, String members) {
    Map<String, NetworkAddress> parsed = new TreeMap<>();
    for (String member : members.split(",", -1)) {
      String[] parts = member.split("=", 2);
      if (parts.length != 2) {
        throw new IllegalArgumentException(
            what + ": \"" + member + "\" must have the form name=host:port");
      }
      NetworkAddress address = ServerSettings.parseAddress(what, parts[1]);
      if (parsed.containsValue(address)
          || parsed.put(ServerSettings.checkName("peer name", parts[0].strip()), address) != null) {
        throw new IllegalArgumentException(
            what + ": \"" + member + "\" repeats a name or an address");
      }
    }
    return parsed;
  }

  /**
   * Overrides the addresses of any members locally, as {@code n4=host:port,n5=host:port}. This
   * reconnects a cluster whose members have moved, and needs no quorum. An empty string sets no
   * overrides.
   */
  public RaftServerBuilder addresses(String members) {
    addressOverrides = members.isBlank() ? Map.of() : parseMembers("addresses", members);
    return this;
  }

  /**
   * Sets when this server may help to create a new cluster if its directory is empty. The default
   * is {@link BootstrapPolicy#ALL}. A server that uses {@link #join} never does.
   */
  public RaftServerBuilder bootstrap(BootstrapPolicy policy) {
    bootstrap = Objects.requireNonNull(policy);
    return this;
  }

  /**
   * Sets how long an initial member with an empty directory listens for an existing cluster before
   * it helps to create one: zero to one hour. The default is 2 s, or the system property {@code
   * io.raftoral.bootstrapWaitMs}. A sole initial member waits in {@link #start}. Shorten it only in
   * tests.
   */
  public RaftServerBuilder bootstrapWait(Duration wait) {
    checkRange("bootstrapWait in ms", wait.toMillis(), 0, Duration.ofHours(1).toMillis());
    bootstrapWait = wait;
    return this;
  }

  /**
   * Joins a running cluster to which this server {@linkplain RaftServer#addVoter has been added}.
   * Requires {@link #listen}.
   *
   * @param addresses the {@code host:port} of one or more members; contacted only on the first
   *     start
   */
  public RaftServerBuilder join(String... addresses) {
    join =
        Arrays.stream(addresses)
            .map(address -> ServerSettings.parseAddress("join", address))
            .toList();
    return this;
  }

  /** Sets the directory for the log and the snapshots. It is created if it does not exist. */
  public RaftServerBuilder dataDir(Path directory) {
    dataDir = directory;
    return this;
  }

  /**
   * Sets the state machine, which must be in its initial state unless it {@linkplain
   * RaftStateMachine#flush keeps its state on disk}, and must not be shared with another server.
   */
  public RaftServerBuilder stateMachine(RaftStateMachine machine) {
    stateMachine = machine;
    return this;
  }

  /**
   * Sets how the Raft log is stored. An existing log is migrated at startup. By default, an
   * existing data directory keeps its store, and a new one uses {@link LogStorageType#ROCKSDB}.
   */
  public RaftServerBuilder logStore(LogStorageType type) {
    logLayout = LogLayout.valueOf(type.name());
    return this;
  }

  /**
   * Enables mutual TLS with PEM files, which are reloaded when they change. The certificate must
   * name this cluster and server.
   *
   * @param authority the certificates of the trusted authorities
   * @param key an unencrypted PKCS#8 key
   */
  public RaftServerBuilder tls(Path authority, Path certificate, Path key) {
    TlsFiles files = new TlsFiles(authority, certificate, key);
    tls = () -> TlsContext.load(files);
    return this;
  }

  /**
   * Enables mutual TLS with the application's own context. Its certificate must name this cluster
   * and server.
   */
  public RaftServerBuilder tls(SSLContext context) {
    Objects.requireNonNull(context);
    tls = () -> TlsContext.of(() -> context);
    return this;
  }

  /**
   * Allows plaintext connections to other machines. Anyone who can reach the port can then read and
   * change the state.
   */
  public RaftServerBuilder insecure() {
    insecure = true;
    return this;
  }

  /**
   * Sets the election timeout: 100 ms to 60 s, 1 s by default. It must be the same on all servers.
   */
  public RaftServerBuilder electionTimeout(Duration timeout) {
    checkRange("electionTimeout in ms", timeout.toMillis(), 100, 60_000);
    electionTimeout = timeout;
    return this;
  }

  /** Sets how long a request is retried before it fails: 1 ms to one day, 10 s by default. */
  public RaftServerBuilder requestTimeout(Duration timeout) {
    checkRange("requestTimeout in ms", timeout.toMillis(), 1, Duration.ofDays(1).toMillis());
    requestTimeout = timeout;
    return this;
  }

  /** Sets the maximum size of a command or a query: up to 2 MiB, 1 MiB by default. */
  public RaftServerBuilder maxCommandBytes(int bytes) {
    checkRange("maxCommandBytes", bytes, 1, RequestLimits.MAX_COMMAND_BYTES);
    maxCommandBytes = bytes;
    return this;
  }

  /**
   * Limits the commands that may be pending on this server, and separately the reads. Further ones
   * fail at once with {@link NotAppliedException.Reason#OVERLOADED}. The defaults are 16,384
   * requests and 64 MiB.
   */
  public RaftServerBuilder maxPending(int requests, long bytes) {
    checkRange("maxPending requests", requests, 1, 1_000_000);
    checkRange("maxPending bytes", bytes, 1, Long.MAX_VALUE / 2);
    maxPending = requests;
    maxPendingBytes = bytes;
    return this;
  }

  /**
   * Sets how many bytes of log trigger a snapshot and a compaction: at least 1 KiB, 64 MiB by
   * default. 100,000 log entries trigger one too. If the last snapshot is larger than the
   * threshold, the log grows to that snapshot's size first.
   */
  public RaftServerBuilder snapshotThresholdBytes(long bytes) {
    checkRange("snapshotThresholdBytes", bytes, 1 << 10, 1L << 40);
    snapshotThresholdBytes = bytes;
    return this;
  }

  /**
   * Limits the rate at which this server sends snapshots while it leads, shared by all receiving
   * followers: at least 1 MiB per second, 64 MiB by default. A higher rate replaces a member
   * sooner, and leaves less disk and network bandwidth for requests.
   */
  public RaftServerBuilder snapshotTransferBytesPerSecond(long bytes) {
    checkRange("snapshotTransferBytesPerSecond", bytes, 1 << 20, Long.MAX_VALUE);
    snapshotTransferBytesPerSecond = bytes;
    return this;
  }

  /**
   * Makes {@link RaftServer#close} store a snapshot, so that the next start replays no command that
   * this process has applied. If that takes longer than {@code timeLimit}, the server logs a
   * warning and closes without it. The default is zero: no snapshot.
   */
  public RaftServerBuilder snapshotOnClose(Duration timeLimit) {
    checkRange("snapshotOnClose in ms", timeLimit.toMillis(), 0, Duration.ofDays(1).toMillis());
    snapshotOnClose = timeLimit;
    return this;
  }

  /**
   * Sets the minimum time for which a {@linkplain RaftServer#submit(String, byte[]) request ID} is
   * remembered after its last use: from three request timeouts to 365 days. The default is five
   * minutes or ten request timeouts, whichever is longer. The leader's setting applies to the whole
   * cluster.
   */
  public RaftServerBuilder requestIdRetention(Duration retention) {
    checkRange(
        "requestIdRetention in ms", retention.toMillis(), 1, Duration.ofDays(365).toMillis());
    requestIdRetention = retention;
    return this;
  }

  /**
   * Limits the memory for request IDs: at least 1 KiB, 128 MiB by default. An ID counts as its
   * length plus 192 bytes. While the table is full of unexpired IDs, commands with new ones fail
   * with {@link NotAppliedException.Reason#OVERLOADED}. Results of more than 32 bytes share another
   * quarter of this size. New IDs are also refused while request IDs take 40% of a member's maximum
   * heap. The leader's setting applies to the whole cluster.
   */
  public RaftServerBuilder maxRequestIdBytes(long bytes) {
    checkRange("maxRequestIdBytes", bytes, 1 << 10, 1L << 37);
    maxRequestIdBytes = bytes;
    return this;
  }

  /**
   * Serves {@link RaftClient}s on this server's port; by default they are rejected. With TLS, any
   * certificate of the cluster may then submit commands and read.
   */
  public RaftServerBuilder acceptClients() {
    acceptClients = true;
    return this;
  }

  /**
   * Limits the cluster's client sessions: 1 to 1,000,000, and 16,384 by default. Opening one more
   * expires the session that has been idle the longest. Use the same value on all servers.
   */
  public RaftServerBuilder maxClientSessions(int sessions) {
    checkRange("maxClientSessions", sessions, 1, 1_000_000);
    maxClientSessions = sessions;
    return this;
  }

  /** Sets the listener for leadership changes, removal and failure. */
  public RaftServerBuilder listener(RaftServerListener eventListener) {
    listener = Objects.requireNonNull(eventListener);
    return this;
  }

  /**
   * Restores the latest snapshot and starts the server. Does not wait for a leader; requests do.
   *
   * @throws IllegalArgumentException if the settings are incomplete or contradict each other
   * @throws RaftServerException if the port, the directory, the snapshot or the certificates cannot
   *     be used, or the cluster cannot be joined
   */
  public RaftServer start() {
    if (dataDir == null || stateMachine == null) {
      throw new IllegalArgumentException(
          (dataDir == null ? "dataDir" : "stateMachine") + " is required");
    }
    if (peers.isEmpty() == join.isEmpty()) {
      throw new IllegalArgumentException(
          "set either peers, for an initial member, or join, for a server that was added later");
    }
    NetworkAddress bind =
        listen != null ? listen : addressOverrides.getOrDefault(name, peers.get(name));
    if (bind == null) {
      throw new IllegalArgumentException("listen is required together with join");
    }
    if (maxPendingBytes < maxCommandBytes) {
      throw new IllegalArgumentException(
          "maxPending bytes must be at least maxCommandBytes, which is " + maxCommandBytes);
    }
    ServerSettings settings =
        new ServerSettings(
            cluster,
            name,
            bind,
            peers,
            join,
            addressOverrides,
            join.isEmpty()
                ? BootstrapGuard.Settings.of(bootstrap, bootstrapWait)
                : BootstrapGuard.Settings.JOINING,
            dataDir,
            logLayout,
            security("server " + name, tls, insecure),
            electionTimeout,
            snapshotThresholdBytes,
            snapshotTransferBytesPerSecond,
            new RequestLimits(requestTimeout, maxCommandBytes, maxPending, maxPendingBytes),
            replicaOptions(),
            snapshotOnClose,
            acceptClients ? maxClientSessions : 0);
    settings.checkPrivacy(bind);
    peers.values().forEach(settings::checkPrivacy);
    join.forEach(settings::checkPrivacy);
    addressOverrides.values().forEach(settings::checkPrivacy);
    return new RaftServer(new ServerProcess(settings, stateMachine, listener));
  }

  private ReplicaOptions replicaOptions() {
    Duration retention =
        requestIdRetention != null
            ? requestIdRetention
            : Collections.max(
                List.of(ReplicaOptions.REQUEST_ID_RETENTION, requestTimeout.multipliedBy(10)));
    if (retention.compareTo(requestTimeout.multipliedBy(3)) < 0) {
      throw new IllegalArgumentException(
          "requestIdRetention must be at least three times the requestTimeout of "
              + requestTimeout.toMillis()
              + " ms, or a retry after a timeout could be applied twice");
    }
    return new ReplicaOptions(electionTimeout, retention, maxRequestIdBytes, true);
  }

  /**
   * Names one restore, which {@link #restore} then performs. Use the same ID on all servers, and a
   * new one for each restore. Servers with different IDs refuse each other. Without an ID, a server
   * that is left over from an earlier restore of the same file can bring back the data that was to
   * be discarded. Starting a server does not need the ID.
   *
   * @param id 1 to 128 ASCII letters, digits, dots, underscores and dashes
   */
  public RaftServerBuilder restoreId(String id) {
    if (!id.matches("[\\w.-]{1,128}")) {
      throw new IllegalArgumentException(
          "restoreId must have 1 to 128 letters, digits, '.', '_' or '-', but is \"" + id + "\"");
    }
    restoreId = id;
    return this;
  }

  /**
   * Fills the empty {@link #dataDir} from a {@linkplain RaftServer#backup backup}, without starting
   * the server. Restore the same file once on every initial member of a new cluster, whose {@link
   * #peers} may differ from the old cluster's. Terms and sequence numbers continue far above the
   * old ones.
   *
   * <p>Do not restore a server that later loses its data: start it with {@link #join} and an empty
   * directory.
   *
   * @throws IllegalArgumentException if {@code peers} or {@code dataDir} is not set
   * @throws RaftServerException if the backup is corrupt or the directory is not empty
   */
  public void restore(Path backup) {
    if (dataDir == null || peers.isEmpty()) {
      throw new IllegalArgumentException("restore requires dataDir and peers");
    }
    ServerBackup.restore(
        backup,
        dataDir,
        NodeIdentity.ofInitialMember(cluster, name, peers).identity(),
        logLayout,
        restoreId);
  }

  static Security security(String owner, @Nullable TlsLoader tls, boolean insecure) {
    if (tls == null) {
      return insecure ? Security.insecure() : Security.loopbackOnly();
    }
    if (insecure) {
      throw new IllegalArgumentException("tls and insecure exclude each other");
    }
    try {
      return new Security.Tls(tls.load());
    } catch (CertificateProblemException e) {
      throw new RaftServerException(owner + " cannot start: " + e.getMessage(), e);
    }
  }

  static void checkRange(String what, long value, long min, long max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          what + " must be " + min + " to " + max + ", but is " + value);
    }
  }
}
