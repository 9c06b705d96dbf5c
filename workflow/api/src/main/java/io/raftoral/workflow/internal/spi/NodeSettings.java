package io.raftoral.workflow.internal.spi;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TlsSource;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The complete, validated configuration of a node. The settings of an instance are consistent with
 * each other, but the port or data directory may still turn out to be unavailable.
 *
 * @param listen the listen address; port 0 is allowed only in a single-node cluster
 * @param advertise the address at which other nodes and clients reach this node
 * @param peers the cluster's initial members, by name; empty for a joining node
 * @param join the nodes to contact in order to join an existing cluster; empty for an initial
 *     member
 * @param tls the source of certificates; null for plaintext
 * @param accessFile see {@code NodeBuilder.accessFile}; null for none
 * @param insecure whether unencrypted connections to other hosts are allowed
 * @param electionTimeout see {@code NodeBuilder.electionTimeout}
 * @param clientTimeout the request timeout of the node's own client
 * @param limits the resource limits for workflows
 * @param maxConcurrentRequests the maximum number of requests in flight; 32 times as many may wait
 *     for results
 * @param maxClients the maximum number of connected clients
 * @param logBytes see {@code NodeBuilder.logBytes}
 * @param snapshotTransferBytesPerSecond the rate limit for sending snapshots
 * @param logStore the storage format of the log; null to keep an existing one
 * @param retention how long finished runs are kept; null for forever
 * @param retentionRules exceptions to {@code retention}
 * @param owners which nodes own workflows
 * @param labels the node's labels, which workflow types can require
 * @param interceptors the interceptors for workflow code and side effects; the first is outermost
 * @param clientInterceptors the interceptors for the node's own clients
 * @param valueCodec encodes values for storage; null to store them unencoded
 * @param payloadStore keeps large values; null if there is none
 * @param safeMode see {@code NodeBuilder.safeMode}
 * @param avoidSlowNodes see {@code NodeBuilder.avoidSlowNodes}
 * @param replayCheck see {@code NodeBuilder.replayCheck}
 * @param bootstrap see {@code NodeBuilder.bootstrap}
 * @param bootstrapWait see {@code NodeBuilder.bootstrapWait}; null for the default
 * @param addresses local overrides of members' addresses
 */
public record NodeSettings(
    String cluster,
    String name,
    HostPort listen,
    HostPort advertise,
    SortedMap<String, HostPort> peers,
    List<HostPort> join,
    Path dataDir,
    @Nullable TlsSource tls,
    @Nullable Path accessFile,
    boolean insecure,
    Duration electionTimeout,
    Duration clientTimeout,
    RunLimits limits,
    int maxConcurrentRequests,
    int maxClients,
    long logBytes,
    long snapshotTransferBytesPerSecond,
    @Nullable LogStoreType logStore,
    @Nullable Duration retention,
    List<RetentionRule> retentionRules,
    Map<String, HistoryExporter> exporters,
    Owners owners,
    Set<String> labels,
    List<WorkflowType<?, ?>> types,
    NodeListener listener,
    List<WorkflowInterceptor> interceptors,
    List<ClientInterceptor> clientInterceptors,
    @Nullable ValueCodec valueCodec,
    @Nullable PayloadStore payloadStore,
    boolean safeMode,
    boolean avoidSlowNodes,
    ReplayCheck replayCheck,
    BootstrapPolicy bootstrap,
    @Nullable Duration bootstrapWait,
    SortedMap<String, HostPort> addresses) {

  /**
   * The maximum number of initial members. More voters would slow every commit without a practical
   * gain in safety.
   */
  public static final int MAX_PEERS = 15;

  /**
   * The minimum election timeout. With a shorter one, a normal fsync or GC pause would be mistaken
   * for a leader failure.
   */
  public static final Duration MIN_ELECTION_TIMEOUT = Duration.ofMillis(100);

  /**
   * The maximum election timeout. A longer one would leave the cluster without a leader for
   * minutes.
   */
  public static final Duration MAX_ELECTION_TIMEOUT = Duration.ofSeconds(60);

  /** The largest payload, in bytes, that fits within the limits of the transport and the log. */
  public static final int MAX_PAYLOAD_BYTES = 2 << 20;

  /** The highest allowed journal limit. Replaying a longer journal would take minutes. */
  public static final int MAX_JOURNAL = 1_000_000;

  /**
   * The minimum {@code logBytes}. A shorter log would be compacted constantly, and even slightly
   * lagging followers would need a snapshot.
   */
  public static final long MIN_LOG_BYTES = 1 << 20;

  private static final long MIN_TRANSFER_BYTES_PER_SECOND = 1 << 20;

  /** A smaller budget would reject starts after a few hundred runs. */
  private static final long MIN_RUN_MEMORY_BYTES = 1 << 20;

  /** A smaller search index would hold only a few thousand runs. */
  private static final long MIN_INDEX_BYTES = 1 << 20;

  private static final int MAX_EXPORTERS = 16;

  /** The label of a standby. Applications cannot use this name. */
  public static final String STANDBY_LABEL = "#standby";

  /**
   * The retention period of some finished runs.
   *
   * @param type their workflow type, null for any
   * @param status their final status, null for any
   */
  public record RetentionRule(@Nullable String type, @Nullable RunStatus status, Duration period) {}

  /** Copies the collections and validates the settings. */
  public NodeSettings {
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    join = List.copyOf(join);
    retentionRules = List.copyOf(retentionRules);
    exporters = Map.copyOf(exporters);
    checkRange("the number of exporters", exporters.size(), 0, MAX_EXPORTERS);
    labels = Set.copyOf(labels);
    types = List.copyOf(types);
    interceptors = List.copyOf(interceptors);
    clientInterceptors = List.copyOf(clientInterceptors);
    if (join.isEmpty()) {
      checkPeers(name, peers);
    } else if (!peers.isEmpty()) {
      throw new ConfigurationException(
          "both peers and join are given: use peers to bootstrap a new cluster, or join to join an existing one");
    }
    checkPorts(name, listen, advertise, peers, join);
    checkTransportSecurity(tls, insecure, listen, advertise, peers, join);
    if (accessFile != null && tls == null) {
      throw new ConfigurationException(
          "an access file needs TLS, because the node port identifies clients by their certificates:"
              + " configure tls(...) (--tls)");
    }
    addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
    checkTransportSecurity(tls, insecure, listen, advertise, addresses, List.of());
    if (bootstrapWait != null) {
      checkRange("bootstrapWait", bootstrapWait, Duration.ZERO, Duration.ofHours(1));
    }
    checkTypes(types);
    checkRange("electionTimeout", electionTimeout, MIN_ELECTION_TIMEOUT, MAX_ELECTION_TIMEOUT);
    checkRange("clientTimeout", clientTimeout, Duration.ofMillis(1), Duration.ofDays(365));
    checkRange("maxPayloadBytes", limits.maxPayloadBytes(), 1024, MAX_PAYLOAD_BYTES);
    checkRange("maxJournal", limits.maxJournal(), 100, MAX_JOURNAL);
    checkRange("maxOpenRuns", limits.maxOpenRuns(), 1, Integer.MAX_VALUE);
    checkRange("maxOutstandingStarts", limits.maxOutstandingStarts(), 1, 1_000_000);
    if (limits.maxRunMemoryBytes() < MIN_RUN_MEMORY_BYTES) {
      throw new ConfigurationException(
          "maxRunMemoryBytes must be at least "
              + MIN_RUN_MEMORY_BYTES
              + ", but is "
              + limits.maxRunMemoryBytes());
    }
    if (limits.maxIndexBytes() < MIN_INDEX_BYTES) {
      throw new ConfigurationException(
          "maxIndexBytes must be at least "
              + MIN_INDEX_BYTES
              + ", but is "
              + limits.maxIndexBytes());
    }
    if (logBytes < MIN_LOG_BYTES) {
      throw new ConfigurationException(
          "logBytes must be at least " + MIN_LOG_BYTES + ", but is " + logBytes);
    }
    if (snapshotTransferBytesPerSecond < MIN_TRANSFER_BYTES_PER_SECOND) {
      throw new ConfigurationException(
          "snapshotTransferBytesPerSecond must be at least "
              + MIN_TRANSFER_BYTES_PER_SECOND
              + ", but is "
              + snapshotTransferBytesPerSecond);
    }
    checkRange("maxConcurrentRequests", maxConcurrentRequests, 1, 1_000_000);
    checkRange("maxClients", maxClients, 1, 1_000_000);
  }

  /**
   * Assigns node IDs to a sorted set of names, from 1 in name order, so that all initial members
   * agree without coordination.
   */
  public static SortedMap<String, Long> ids(Set<String> names) {
    SortedMap<String, Long> ids = new TreeMap<>();
    for (String peer : names) {
      ids.put(peer, ids.size() + 1L);
    }
    return ids;
  }

  private static void checkPeers(String name, SortedMap<String, HostPort> peers) {
    if (peers.size() > MAX_PEERS) {
      throw new ConfigurationException(
          "peers: at most " + MAX_PEERS + " nodes are allowed, but there are " + peers.size());
    }
    if (!peers.containsKey(name)) {
      throw new ConfigurationException(
          "peers: this node is named \""
              + name
              + "\", but the peers are "
              + peers.keySet()
              + ": list all nodes of the cluster, including this one");
    }
    Map<HostPort, String> peersByAddress = new HashMap<>();
    for (Map.Entry<String, HostPort> peer : peers.entrySet()) {
      String other = peersByAddress.putIfAbsent(peer.getValue(), peer.getKey());
      if (other != null) {
        throw new ConfigurationException(
            "peers: "
                + other
                + " and "
                + peer.getKey()
                + " have the same address, "
                + peer.getValue());
      }
    }
  }

  private static void checkPorts(
      String name,
      HostPort listen,
      HostPort advertise,
      SortedMap<String, HostPort> peers,
      List<HostPort> join) {
    if (join.isEmpty() && peers.size() == 1) {
      return;
    }
    for (Map.Entry<String, HostPort> peer : peers.entrySet()) {
      if (peer.getValue().port() == 0) {
        throw new ConfigurationException(
            "peers: "
                + peer.getKey()
                + "="
                + peer.getValue()
                + ": port 0 cannot be connected to;"
                + " it is allowed only in a single-node cluster");
      }
    }
    if (advertise.port() == 0 || listen.port() == 0) {
      throw new ConfigurationException(
          (listen.port() == 0 ? "listen: " + listen : "advertise: " + advertise)
              + ": the other nodes cannot connect to "
              + name
              + " on port 0; choose a port");
    }
  }

  private static void checkTransportSecurity(
      @Nullable TlsSource tls,
      boolean insecure,
      HostPort listen,
      HostPort advertise,
      SortedMap<String, HostPort> peers,
      List<HostPort> join) {
    if (tls != null && insecure) {
      throw new ConfigurationException(
          "both certificates (--tls) and insecure are given: a node uses TLS on all its connections or on none, so choose one");
    }
    if (tls != null || insecure) {
      return;
    }
    Set<HostPort> addresses = new LinkedHashSet<>(List.of(listen, advertise));
    addresses.addAll(peers.values());
    addresses.addAll(join);
    for (HostPort address : addresses) {
      if (!address.isLoopback()) {
        throw new ConfigurationException(
            address
                + " can be reached from other machines, and connections are not encrypted: configure certificates"
                + " with tls(...) (--tls), allow it with insecure() (--insecure), or use loopback addresses");
      }
    }
  }

  private static void checkTypes(List<WorkflowType<?, ?>> types) {
    Map<String, Long> counts =
        types.stream()
            .collect(
                Collectors.groupingBy(
                    type -> type.name() + " version " + type.version(),
                    TreeMap::new,
                    Collectors.counting()));
    counts.forEach((type, count) -> {
      if (count > 1) {
        throw new ConfigurationException(
            "workflow type " + type + " is registered " + count + " times");
      }
    });
  }

  private static void checkRange(String what, Duration value, Duration min, Duration max) {
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw new ConfigurationException(
          what
              + " must be "
              + min.toMillis()
              + " ms to "
              + max.toMillis()
              + " ms, but is "
              + value.toMillis()
              + " ms");
    }
  }

  private static void checkRange(String what, int value, int min, int max) {
    if (value < min || value > max) {
      throw new ConfigurationException(
          what + " must be " + min + " to " + max + ", but is " + value);
    }
  }
}
