package io.raftoral.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelOption;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.Hello;
import io.raftoral.proto.v1.Pong;
import io.raftoral.proto.v1.Welcome;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.tls.CertificateIdentity;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The outbound link to one peer: its send queues and a connection that is re-established until the
 * link is closed. Messages to a disconnected peer are dropped, because Raft retransmits as needed.
 *
 * <p>{@link #send} is thread-safe; everything else runs on the link's event loop.
 */
final class PeerLink extends DialedLink {
  /** The timeout for dialing a probably stale address. Short compared with an election timeout. */
  private static final int STALE_ADDRESS_TIMEOUT_MS = 300;

  /**
   * How long after a disconnect the peer's port is probed to see whether its process has exited.
   */
  private static final int EXIT_PROBE_PERIOD_MS = 300;

  /**
   * The interval between probes. An exiting process does not close its connections and port
   * atomically.
   */
  private static final int EXIT_PROBE_INTERVAL_MS = 5;

  /** The maximum backoff while the peer rejects this node as a non-member. */
  private static final long NON_MEMBER_MAX_BACKOFF_MS = 60_000;

  /** Pings with a longer round trip are too imprecise for estimating the peer's clock. */
  private static final long MAX_CLOCK_TRIP_MS = 1_000;

  /** A lower bound on the frame size limit that a peer advertises. */
  private static final int MIN_FRAME_BYTES = 1_024;

  /** Refusals that stay until the configuration is changed. */
  private static final Set<CloseCode> PERSISTENT_REFUSALS =
      Set.of(
          CloseCode.CLOSE_CODE_MALFORMED,
          CloseCode.CLOSE_CODE_VERSION,
          CloseCode.CLOSE_CODE_WRONG_CLUSTER,
          CloseCode.CLOSE_CODE_UNKNOWN_NODE,
          CloseCode.CLOSE_CODE_WRONG_NODE,
          CloseCode.CLOSE_CODE_SELF,
          CloseCode.CLOSE_CODE_DUPLICATE_NODE,
          CloseCode.CLOSE_CODE_PROVEN_DUPLICATE,
          CloseCode.CLOSE_CODE_FORGED,
          CloseCode.CLOSE_CODE_CERTIFICATE);

  /** The peer's wall-clock time at a given local monotonic time. */
  private record Clock(long wallClockMs, long atNanos) {}

  private final NodeContext node;
  private final long id;
  final PeerAddress address;
  private final SendQueues queues;
  private final Backoff backoff;
  private final CoalescingTask drainTask = new CoalescingTask(loop, this::drain);

  /** Whether a message was queued since the last drain. */
  private volatile boolean dirty;

  /**
   * Whether the receiver was notified that a message did not fit in the queues. Cleared when a
   * drain empties them.
   */
  private volatile boolean overflowReported;

  /** What the peer last said about itself on this connection. */
  private volatile NodeCondition condition = NodeCondition.SILENT;

  private volatile @Nullable Clock clock;

  /** Whether the peer was reported gone, and has not been seen since. */
  private volatile boolean gone;

  /** Why the last attempt found another cluster, or another restore, at the peer's address. */
  volatile @Nullable String wrongCluster;

  /** The largest frame that the peer accepts. */
  private int maxFrameBytes;

  private long lastAttemptNs;

  /** The time of the disconnect while the peer is being probed; otherwise null. */
  private @Nullable Long exitProbeStartNs;

  /** The process generation of the current or last connected peer. */
  private long incarnation;

  private boolean closed;
  private String lastLoggedFailure = "";

  PeerLink(NodeContext node, long id, PeerAddress address) {
    super(
        node.loop,
        node.channels,
        new PeerAddressResolver(address.host(), address.port()),
        node.config.security(),
        node.config.limits(),
        node.stats,
        node.config.limits().link().maxFrameBytes());
    this.node = node;
    this.id = id;
    this.address = address;
    this.queues = new SendQueues(limits.link(), node.stats, this::congested);
    this.backoff =
        new Backoff(
            limits.admission().reconnectMinMs(),
            limits.admission().reconnectMaxMs(),
            ThreadLocalRandom.current());
  }

  NodeCondition condition() {
    return condition;
  }

  /**
   * Returns how far the peer's wall clock is ahead. Recomputed on each call, because the local
   * clock may have been set.
   */
  long clockAheadMs() {
    Clock sample = clock;
    return sample == null
        ? NettyTransport.UNKNOWN_CLOCK
        : sample.wallClockMs
            + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sample.atNanos)
            - node.wallClock.getAsLong();
  }

  /** Whether this link is connected to the given process of the peer. */
  boolean reaches(long process) {
    return ready && incarnation == process;
  }

  boolean isGone() {
    return gone;
  }

  long queuedBytes() {
    return queues.queuedBytes();
  }

  /** Queues a message. It is sent by the next {@link #flush}. */
  void send(long group, Message message) {
    boolean connected = ready;
    if (connected && queues.offer(group, message)) {
      dirty = true;
      return;
    }
    if (message instanceof Message.InstallSnapshot) {
      node.receiver.snapshotLost(group, id);
    }
    if (!connected) {
      node.stats.messagesDropped.add(TransportStats.Drop.NOT_CONNECTED, 1);
    } else if (!overflowReported) {
      overflowReported = true;
      node.receiver.unreachable(id);
    }
  }

  private void congested(boolean congested) {
    node.stats.congestedPeers.addAndGet(congested ? 1 : -1);
    if (!node.stopped) {
      node.receiver.congested(id, congested);
    }
  }

  /** Schedules the queued messages to be sent on the event loop. Calls are coalesced. */
  void flush() {
    if (dirty) {
      writable();
    }
  }

  @Override
  void writable() {
    // Deferred, because this is also called from within a flush.
    drainTask.schedule();
  }

  private void drain() {
    // Cleared first: what is offered from now on schedules a drain of its own.
    dirty = false;
    if (ready && connection != null && !node.stopped) {
      queues.writeTo(connection.channel, maxFrameBytes);
      if (overflowReported && queues.queuedBytes() == 0) {
        overflowReported = false;
      }
    }
  }

  void start() {
    loop.execute(this::dial);
  }

  /**
   * Called when the peer connects to this node, which proves that it is up. Skips the backoff, and
   * abandons any connection to its old address or process.
   *
   * @param newIncarnation the peer's process generation
   */
  void peerConnected(long newIncarnation) {
    gone = false;
    boolean peerRestarted = ready && newIncarnation > incarnation;
    boolean dialingOldAddress =
        !ready && (connection != null || dialing) && resolver.wasSeenAtOtherHost(target);
    if (peerRestarted || dialingOldAddress) {
      backoff.reset();
      attempt = 0;
      if (connection != null) {
        connection.abandon(address.name() + " has restarted");
      } else {
        // The peer's host name is still being resolved. Start a new attempt instead of waiting.
        dialing = false;
        dial();
      }
    } else if (System.nanoTime() - lastAttemptNs
        > TimeUnit.MILLISECONDS.toNanos(limits.admission().reconnectMinMs())) {
      dial();
    }
  }

  @Override
  boolean isClosed() {
    return closed || node.stopped;
  }

  @Override
  void opening(Connection newConnection, PeerAddressResolver.DialTarget dialTarget) {
    lastAttemptNs = System.nanoTime();
    newConnection
        .channel
        .config()
        .setOption(ChannelOption.SO_SNDBUF, limits.link().socketBufferBytes());
    if (dialTarget.isProbablyStale() || exitProbeStartNs != null) {
      var ignored =
          loop.schedule(
              () -> abandonUnlessReady(newConnection),
              STALE_ADDRESS_TIMEOUT_MS,
              TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Abandons an exit probe, or an attempt at a probably stale address, that has not completed its
   * handshake in time.
   */
  private void abandonUnlessReady(Connection newConnection) {
    if (!ready) {
      abandon(newConnection, "no answer");
    }
  }

  private void abandon(@Nullable Connection newConnection, String why) {
    if (newConnection != null && newConnection.equals(connection)) {
      newConnection.abandon(why);
    }
  }

  @Override
  boolean triesReportedAddresses() {
    return true;
  }

  @Override
  void unreachable(String why, boolean refused) {
    wrongCluster = null;
    logFailure("cannot reach " + address + ": " + why);
    if (refused && exitProbeStartNs != null && !node.isConnected(id)) {
      exitProbeStartNs = null;
      gone = true;
      node.receiver.gone(id);
    } else {
      node.receiver.unreachable(id);
    }
    if (!scheduleExitProbe()) {
      resolver.recordFailedAttempt(target);
      retryLater();
    }
  }

  /** Schedules another probe of the same address. Returns false if the probing period is over. */
  private boolean scheduleExitProbe() {
    Long startNs = exitProbeStartNs;
    if (startNs != null
        && System.nanoTime() - startNs < TimeUnit.MILLISECONDS.toNanos(EXIT_PROBE_PERIOD_MS)) {
      var ignored = loop.schedule(this::dial, EXIT_PROBE_INTERVAL_MS, TimeUnit.MILLISECONDS);
      return true;
    }
    exitProbeStartNs = null;
    return false;
  }

  private void retryLater() {
    if (!isClosed()) {
      var ignored = loop.schedule(this::dial, backoff.nextDelayMs(), TimeUnit.MILLISECONDS);
    }
  }

  /** Logs a failure only when its reason changes. */
  private void logFailure(String text) {
    if (!text.equals(lastLoggedFailure)) {
      lastLoggedFailure = text;
      Connection.LOG.info("{}: {}; retrying", node.config.node(), text);
    }
  }

  @Override
  void checkCertificate(CertificateIdentity identity) throws ProtocolException {
    Handshake.checkServerCertificate(identity, node.config.cluster(), address.name());
  }

  @Override
  Hello hello() {
    return Handshake.peerHello(node.config, node.listenPort, node.peers, id, address.name())
        .toBuilder()
        .setHasLog(!node.observer.isEmpty())
        .setInitialMembers(node.observer.initialMemberCount())
        .setDuplicate(node.isMarked())
        .build();
  }

  @Override
  void checkWelcome(Welcome welcome) throws ProtocolException {
    Handshake.checkPeerWelcome(welcome, node.config, id, address.name());
  }

  @Override
  void welcomed(Welcome welcome) {
    maxFrameBytes =
        Math.max(
            MIN_FRAME_BYTES, Math.min(limits.link().maxFrameBytes(), welcome.getMaxFrameBytes()));
    backoff.reset();
    attempt = 0;
    exitProbeStartNs = null;
    gone = false;
    boolean keepConnection = resolver.shouldKeepConnection(target);
    if (keepConnection) {
      resolver.recordConnected(target);
    }
    incarnation = welcome.getIncarnation();
    node.mark.admittedBy(id);
    wrongCluster = null;
    lastLoggedFailure = "";
    node.stats.outboundLinks.incrementAndGet();
    String correction = resolver.correction();
    if (!keepConnection) {
      Connection newConnection = connection;
      loop.execute(() ->
          abandon(newConnection, "the peer is running, so its configured address is retried"));
    } else if (correction == null) {
      Connection.LOG.info("{}: connected to {}", node.config.node(), address);
    } else {
      Connection.LOG.warn(
          "{}: connected to {} at {}, because it is not reachable at {}: correct the peer list",
          node.config.node(),
          address.name(),
          correction,
          resolver);
    }
    if (keepConnection) {
      loop.execute(this::connectAhead);
    }
  }

  /** See {@link NettyTransport#connectAhead}. On the event loop. */
  void connectAhead() {
    for (NodeContext.Lane lane : NodeContext.lanes(id)) {
      NettyRequestChannel channel =
          node.connectsAhead && ready && !isClosed() ? node.requestChannel(lane) : null;
      if (channel != null) {
        channel.loop.execute(channel::dial);
      }
    }
  }

  @Override
  void frame(FrameType type, ByteBuf body) throws ProtocolException {
    throw ProtocolException.malformed(
        "a frame " + type + " where only transport control frames are allowed");
  }

  @Override
  void pong(Pong pong) {
    condition = NodeCondition.decode(pong.getCondition());
    long roundTripMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - pong.getNonce());
    if (pong.hasClockMs() && roundTripMs >= 0 && roundTripMs <= MAX_CLOCK_TRIP_MS) {
      // Assume that the peer read its clock midway. The error is at most half the round trip.
      clock = new Clock(pong.getClockMs() + roundTripMs / 2, System.nanoTime());
    }
  }

  @Override
  void closed(Connection.End end, boolean wasReady) {
    condition = NodeCondition.SILENT;
    clock = null;
    if (wasReady) {
      node.stats.outboundLinks.decrementAndGet();
    }
    if (!isClosed()) {
      // Report this first. Clearing the queues ends the congestion, and the Raft core must not then
      // send its backlog to a dead connection.
      node.receiver.unreachable(id);
    }
    for (long group : queues.clear()) {
      if (!node.stopped) {
        node.receiver.snapshotLost(group, id);
      }
    }
    overflowReported = false;
    if (isClosed()) {
      return;
    }
    CloseCode code = end.code();
    wrongCluster =
        code == CloseCode.CLOSE_CODE_WRONG_CLUSTER
            ? "it cannot connect to " + address + ": " + end.reason()
            : null;
    if (code != null && !end.byRemote()) {
      var ignored = node.stats.refused(code, end.tls());
    }
    if (code == CloseCode.CLOSE_CODE_PROVEN_DUPLICATE) {
      node.mark.refusedBy(id);
    }
    if (code == CloseCode.CLOSE_CODE_UNKNOWN_NODE && end.byRemote()) {
      // This node was removed, or the peer does not know it yet. In the latter case the peer dials
      // once it does, which ends the backoff.
      backoff.growBeyondMaximum(NON_MEMBER_MAX_BACKOFF_MS);
      node.observer.refusedAsUnknown(address);
    } else if (code != null
        && PERSISTENT_REFUSALS.contains(code)
        && !resolver.wasSeenAtOtherHost(target)) {
      backoff.useMaximum();
    }
    if (wasReady) {
      Connection.LOG.info("{}: lost {}: {}", node.config.node(), address, end.reason());
    } else {
      logFailure((end.byRemote() ? "refused by " : "cannot use ") + address + ": " + end.reason());
    }
    if (code != null && code != CloseCode.CLOSE_CODE_SHUTTING_DOWN) {
      exitProbeStartNs = null; // A live peer or another cause: no need to probe.
    } else if (wasReady && resolver.isAt(target)) {
      exitProbeStartNs = System.nanoTime();
    }
    if (!scheduleExitProbe()) {
      if (wasReady) {
        resolver.recordDisconnected();
      } else {
        resolver.recordFailedAttempt(target);
      }
      retryLater();
    }
  }

  /** Closes the link permanently, sending a Close frame. */
  void close() {
    loop.execute(() -> {
      closed = true;
      if (connection != null) {
        connection.end(CloseCode.CLOSE_CODE_SHUTTING_DOWN, node.config.node() + " is closing");
      }
    });
  }

  /**
   * Capped exponential backoff for reconnects. Jitter shortens each delay by up to half, so that
   * nodes that disconnected together do not retry in lockstep.
   */
  static final class Backoff {
    private final long minMs;
    private final long maxMs;
    private final RandomGenerator random;
    private long nextMs;
    private long lastMs;

    Backoff(long minMs, long maxMs, RandomGenerator random) {
      this.minMs = minMs;
      this.maxMs = maxMs;
      this.random = random;
      this.nextMs = minMs;
    }

    void reset() {
      nextMs = minMs;
      lastMs = 0;
    }

    /** Uses the maximum delay next, after a persistent rejection. */
    void useMaximum() {
      nextMs = maxMs;
    }

    /**
     * Lets the delay grow past the usual maximum, up to {@code boundMs}, when retrying cannot help.
     */
    void growBeyondMaximum(long boundMs) {
      nextMs = Math.min(boundMs, Math.max(maxMs, lastMs * 2));
    }

    long nextDelayMs() {
      long delayMs = nextMs;
      lastMs = delayMs;
      nextMs = Math.min(maxMs, nextMs * 2);
      return delayMs - random.nextLong(delayMs / 2 + 1);
    }
  }
}
