package io.raftoral.transport;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A node's identity, listening address and peers.
 *
 * @param cluster the cluster's name; connections from other clusters are rejected
 * @param node this node's name
 * @param nodeId this node's ID; positive
 * @param incarnation the process generation, which increases with each restart (the start time by
 *     default)
 * @param listenHost the address to listen on
 * @param listenPort the port, or 0 for any free one
 * @param peers the members by ID, with or without this node; other nodes are rejected
 * @param security how connections are protected
 * @param limits the resource limits and timeouts
 * @param origin the backup that the cluster was restored from, or empty; nodes with another origin
 *     are rejected
 */
public record TransportConfig(
    String cluster,
    String node,
    long nodeId,
    long incarnation,
    String listenHost,
    int listenPort,
    SortedMap<Long, PeerAddress> peers,
    Security security,
    TransportLimits limits,
    String origin) {

  /** Checks what can be checked without a network, and copies the peers. */
  public TransportConfig {
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    require(!cluster.isBlank(), "the cluster has no name");
    require(!node.isBlank(), "the node has no name");
    require(nodeId > 0, "node id " + nodeId + " of " + node + " is not positive");
    require(
        listenPort >= 0 && listenPort <= 65535,
        "listen port " + listenPort + " is not within 0 to 65535");
    PeerAddress self = peers.get(nodeId);
    if (self != null) {
      require(
          self.name().equals(node),
          "id " + nodeId + " is " + self.name() + " among the peers, not " + node);
    }
    for (var peer : peers.entrySet()) {
      require(
          peer.getKey() > 0,
          "peer " + peer.getValue() + " has id " + peer.getKey() + ", which is not positive");
    }
    long names = peers.values().stream().map(PeerAddress::name).distinct().count();
    require(names == peers.size(), "two peers have the same name: " + peers);
  }

  /** Returns a configuration with the default limits that allows only plaintext on loopback. */
  public static TransportConfig of(
      String cluster,
      String node,
      long nodeId,
      String listenHost,
      int listenPort,
      SortedMap<Long, PeerAddress> peers) {
    return new TransportConfig(
        cluster,
        node,
        nodeId,
        System.currentTimeMillis(),
        listenHost,
        listenPort,
        peers,
        Security.loopbackOnly(),
        TransportLimits.defaults(),
        "");
  }

  /** Returns a copy with the given security setting. */
  public TransportConfig withSecurity(Security newSecurity) {
    return with(incarnation, newSecurity, limits, origin);
  }

  /** Returns a copy with the given origin: the backup that the cluster was restored from. */
  public TransportConfig withOrigin(String newOrigin) {
    return with(incarnation, security, limits, newOrigin);
  }

  /** Returns a copy with the given process generation. */
  public TransportConfig withIncarnation(long newIncarnation) {
    return with(newIncarnation, security, limits, origin);
  }

  /** Returns a copy with the given limits. */
  public TransportConfig withLimits(TransportLimits newLimits) {
    return with(incarnation, security, newLimits, origin);
  }

  private TransportConfig with(
      long incarnation, Security security, TransportLimits limits, String origin) {
    return new TransportConfig(
        cluster,
        node,
        nodeId,
        incarnation,
        listenHost,
        listenPort,
        peers,
        security,
        limits,
        origin);
  }

  private static void require(boolean ok, String message) {
    if (!ok) {
      throw new TransportException(TransportException.Kind.BAD_CONFIG, message);
    }
  }
}
