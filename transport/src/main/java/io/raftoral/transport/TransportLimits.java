package io.raftoral.transport;

/**
 * The transport's resource limits and timeouts. {@link #defaults()} suits a small service. {@link
 * TransportStats} counts the messages, connections and requests that a limit rejects.
 *
 * @param link the limits on traffic to and from peers
 * @param admission the limits on connections and handshakes
 * @param requests the limits on client requests
 */
public record TransportLimits(Link link, Admission admission, Requests requests) {

  /**
   * Limits on peer traffic.
   *
   * @param maxFrameBytes the largest frame; larger messages are fragmented
   * @param maxMessageBytes the largest reassembled message; larger ones are dropped and counted
   * @param urgentQueueBytes the per-peer queue limit for heartbeats, votes and responses
   * @param bulkQueueBytes the per-peer queue limit for appends and forwarded proposals
   * @param snapshotQueueBytes the per-peer queue limit for snapshot chunks
   * @param writeLowWaterBytes the buffered bytes at which a connection becomes writable again
   * @param writeHighWaterBytes the buffered bytes at which a connection becomes unwritable
   * @param socketBufferBytes the kernel's send buffer; an urgent message waits behind at most this
   *     plus the high-water mark
   */
  public record Link(
      int maxFrameBytes,
      int maxMessageBytes,
      int urgentQueueBytes,
      int bulkQueueBytes,
      int snapshotQueueBytes,
      int writeLowWaterBytes,
      int writeHighWaterBytes,
      int socketBufferBytes) {}

  /**
   * Limits on connections.
   *
   * @param handshakeTimeoutMs the time allowed for a handshake before the connection is closed
   * @param maxPendingHandshakes the limit on incomplete handshakes; exceeding it closes the oldest
   * @param maxClients the limit on client connections; further ones are rejected
   * @param connectTimeoutMs the timeout of a connection attempt
   * @param reconnectMinMs the initial backoff; doubled after each failure, with jitter
   * @param reconnectMaxMs the maximum backoff
   * @param pingIntervalMs the interval between pings
   * @param idleTimeoutMs the time without input after which a connection is considered dead
   */
  public record Admission(
      int handshakeTimeoutMs,
      int maxPendingHandshakes,
      int maxClients,
      int connectTimeoutMs,
      int reconnectMinMs,
      int reconnectMaxMs,
      int pingIntervalMs,
      int idleTimeoutMs) {}

  /**
   * Limits on requests. A request beyond the count or memory limits is rejected as overload.
   *
   * @param maxBodyBytes the largest request or response body
   * @param maxPerConnection the limit on in-flight requests per connection
   * @param maxTotal the limit on in-flight requests across all connections, excluding long polls
   * @param memoryBytes the total size of bodies being received or served
   * @param replyQueueBytes the size of unread responses at which a slow client is disconnected
   */
  public record Requests(
      int maxBodyBytes, int maxPerConnection, int maxTotal, int memoryBytes, int replyQueueBytes) {}

  /** The default client limit, chosen to exceed the instance count of a typical service. */
  public static final int MAX_CLIENTS = 5_000;

  /** The minimum limit on pending handshakes, for nodes with a very low client limit. */
  private static final int MIN_PENDING_HANDSHAKES = 64;

  private static final int KIB = 1024;
  private static final int MIB = 1024 * KIB;

  /** Returns the default limits. */
  public static TransportLimits defaults() {
    return new TransportLimits(
            new Link(
                128 * KIB, 32 * MIB, 4 * MIB, 32 * MIB, 8 * MIB, 64 * KIB, 256 * KIB, 512 * KIB),
            new Admission(
                3_000, MIN_PENDING_HANDSHAKES, MAX_CLIENTS, 2_000, 20, 1_000, 1_000, 5_000),
            new Requests(4 * MIB, 1_024, 8_192, 64 * MIB, 16 * MIB))
        .withMaxClients(MAX_CLIENTS);
  }

  /**
   * Sets the client limit, and the limit on pending handshakes to match. After a leader change all
   * clients connect at once, and evicted ones would only retry.
   */
  public TransportLimits withMaxClients(int clients) {
    return withAdmission(
        new Admission(
            admission.handshakeTimeoutMs,
            Math.max(MIN_PENDING_HANDSHAKES, clients),
            clients,
            admission.connectTimeoutMs,
            admission.reconnectMinMs,
            admission.reconnectMaxMs,
            admission.pingIntervalMs,
            admission.idleTimeoutMs));
  }

  /** Returns a copy with the given limits on peer traffic. */
  public TransportLimits withLink(Link newLink) {
    return new TransportLimits(newLink, admission, requests);
  }

  /** Returns a copy with the given limits on connections. */
  public TransportLimits withAdmission(Admission newAdmission) {
    return new TransportLimits(link, newAdmission, requests);
  }

  /** Returns a copy with the given limits on requests. */
  public TransportLimits withRequests(Requests newRequests) {
    return new TransportLimits(link, admission, newRequests);
  }
}
