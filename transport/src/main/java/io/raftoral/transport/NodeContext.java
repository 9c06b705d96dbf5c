package io.raftoral.transport;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.Hello;
import io.raftoral.proto.v1.Member;
import io.raftoral.raft.driver.Transport;
import io.raftoral.transport.tls.CertificateIdentity;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * State shared by a running node's connections. Also handles admission: limits pending handshakes
 * and clients, and keeps one inbound connection per peer.
 *
 * <p>Handshakes, Raft messages and control requests use {@link #loop}, which alone modifies the
 * admission state.
 */
final class NodeContext {
  /**
   * Lets a bounded number of log lines through each second, so that a stream of garbage cannot fill
   * the disk.
   */
  private static final int REFUSALS_PER_SECOND = 10;

  /**
   * A member needs one control connection; those of its earlier processes may linger until they
   * time out.
   */
  private static final int CONTROL_CONNECTIONS_PER_MEMBER = 4;

  /**
   * Identifies a channel to a member: the one for control requests, or the one for forwarded client
   * requests.
   */
  record Lane(long node, boolean control) {}

  final TransportConfig config;
  final TransportStats stats;
  final EventLoop loop;

  /**
   * Serves admitted clients and forwards their requests. A burst can occupy it for seconds, and
   * must not delay heartbeats or lease renewals.
   */
  final EventLoop clientLoop;

  /** All open channels, including the server channel. */
  final ChannelGroup channels = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE, true);

  final Transport.Receiver receiver;
  final RequestHandler requests;

  /** The clock reported to peers, in epoch milliseconds. */
  final LongSupplier wallClock;

  /**
   * The byte budget for request bodies being received or served. Requests beyond it are rejected.
   */
  final Semaphore requestMemory;

  /** How many of the outstanding requests are long polls. */
  final AtomicInteger longPolls = new AtomicInteger();

  /**
   * A separate byte budget for {@linkplain NettyTransport#controlChannel control requests}, so that
   * clients cannot exhaust it.
   */
  final Semaphore controlMemory;

  /** The members. Replaced as a whole when the membership changes. */
  volatile SortedMap<Long, PeerAddress> peers;

  /** The outbound links to members. Copy-on-write, so that senders need no lock. */
  volatile SortedMap<Long, PeerLink> links = new TreeMap<>();

  final Map<Lane, NettyRequestChannel> requestChannels = new ConcurrentHashMap<>();

  /** Whether request channels connect eagerly. */
  volatile boolean connectsAhead;

  /** The condition reported to peers. */
  volatile NodeCondition condition = NodeCondition.SILENT;

  /** Set before the node listens. */
  volatile HandshakeObserver observer = HandshakeObserver.NONE;

  /** Where this node listens. */
  volatile int listenPort;

  /** Whether the node has stopped sending messages and delivering them to the receiver. */
  volatile boolean stopped;

  private final LinkedHashSet<InboundConnection> pendingHandshakes = new LinkedHashSet<>();
  private final Map<Long, InboundConnection> inboundPeers = new ConcurrentHashMap<>();
  private final Set<InboundConnection> controlConnections = new HashSet<>();

  final DuplicateProcesses duplicates = new DuplicateProcesses();

  /** Set before the node listens. */
  volatile DuplicateMark mark = new DuplicateMark(null);

  private long refusalSecond;
  private int refusalsLogged;
  private long refusalsSuppressed;

  NodeContext(
      TransportConfig config,
      TransportStats stats,
      EventLoop loop,
      EventLoop clientLoop,
      Transport.Receiver receiver,
      RequestHandler requests,
      LongSupplier wallClock) {
    this.config = config;
    this.stats = stats;
    this.loop = loop;
    this.clientLoop = clientLoop;
    this.receiver = receiver;
    this.requests = requests;
    this.wallClock = wallClock;
    this.peers = config.peers();
    this.requestMemory = new Semaphore(config.limits().requests().memoryBytes());
    this.controlMemory = new Semaphore(config.limits().requests().memoryBytes());
  }

  /** Returns a request channel to a member, or null if there is no such member. */
  @Nullable NettyRequestChannel requestChannel(Lane lane) {
    return requestChannels.computeIfAbsent(
        lane,
        any -> {
          // Read under the map's lock, so that updatePeers removes a channel to an old address.
          PeerAddress peer = peers.get(lane.node());
          if (peer == null) {
            return null;
          }
          PeerLink link = links.get(lane.node());
          PeerAddressResolver resolver =
              link == null ? new PeerAddressResolver(peer.host(), peer.port()) : link.resolver;
          Hello hello =
              Handshake.clientHello(config.cluster(), config.node()).toBuilder()
                  .setControl(lane.control())
                  .setTargetName(peer.name())
                  .setNodeId(config.nodeId())
                  .setIncarnation(config.incarnation())
                  .setOrigin(config.origin())
                  .setListenPort(listenPort)
                  .build();
          return new NettyRequestChannel(
              lane.control() ? loop : clientLoop,
              channels,
              () -> {},
              resolver,
              () -> hello.toBuilder().setDuplicate(isMarked()).build(),
              config.security(),
              config.limits());
        });
  }

  /** See {@link NettyTransport#requestOnce}. */
  CompletableFuture<byte[]> requestOnce(NetworkAddress address, byte[] body, Duration timeout) {
    if (!mayDial(PeerAddressResolver.isLoopback(address.host()))) {
      return CompletableFuture.failedFuture(
          new RequestFailedException(
              RequestFailedException.Reason.UNREACHABLE,
              address + " is not a loopback address, and TLS is not configured",
              false));
    }
    Hello hello =
        Handshake.clientHello(config.cluster(), config.node()).toBuilder().setControl(true).build();
    NettyRequestChannel channel =
        new NettyRequestChannel(
            loop,
            channels,
            () -> {},
            new PeerAddressResolver(address.host(), address.port()),
            () -> hello,
            config.security(),
            config.limits());
    return channel.request(body, timeout).whenComplete((response, failure) -> channel.close());
  }

  /** Returns the keys of a member's control channel and request channel. */
  static List<Lane> lanes(long id) {
    return List.of(new Lane(id, true), new Lane(id, false));
  }

  /** Registers an accepted connection. If too many handshakes are pending, evicts the oldest. */
  void connectionAccepted(InboundConnection connection) {
    int maxPending = config.limits().admission().maxPendingHandshakes();
    pendingHandshakes.add(connection);
    if (pendingHandshakes.size() > maxPending) {
      InboundConnection oldest = pendingHandshakes.removeFirst();
      // Defer the eviction: the Hello may be read in this iteration of the event loop.
      loop.execute(() -> {
        if (!oldest.isAdmitted()) {
          oldest.end(
              CloseCode.CLOSE_CODE_TOO_MANY,
              "more than " + maxPending + " connections without a Hello");
        }
      });
    }
    observer.pendingHandshakesChanged(pendingHandshakes.size());
  }

  private void handshakeEnded(InboundConnection connection) {
    if (pendingHandshakes.remove(connection)) {
      observer.pendingHandshakesChanged(pendingHandshakes.size());
    }
  }

  /** Whether this node has a {@link DuplicateMark}. */
  boolean isMarked() {
    return mark.isSet(peers.keySet());
  }

  /** Refuses a connection of either role that comes from a duplicate of another member. */
  void checkProcess(InboundConnection connection, Hello hello) throws ProtocolException {
    PeerLink link = links.get(hello.getNodeId());
    if (link != null) {
      duplicates.check(
          hello,
          connection.origin(hello),
          inboundPeers.get(hello.getNodeId()),
          link.reaches(hello.getIncarnation()),
          // Two marked nodes would each wait for the other to admit it first.
          hello.getDuplicate() && !isMarked());
    }
  }

  /**
   * Returns the observer that may act on {@code hello}. While a copy of the cluster is dialing, a
   * node with data must not adopt the copy's members, or conclude from them that its own cluster is
   * the mistake.
   */
  HandshakeObserver observerOf(Hello hello) {
    InboundConnection member = inboundPeers.get(hello.getNodeId());
    boolean conflict =
        hello.getDuplicate()
            || (member != null && member.incarnation() != hello.getIncarnation())
            || !duplicates.recent().isEmpty();
    return conflict && !observer.isEmpty() ? HandshakeObserver.NONE : observer;
  }

  /**
   * Admits a peer, replacing its previous connection, and records its source address for dialing
   * back.
   */
  void admitPeer(InboundConnection connection, Hello hello) {
    long id = hello.getNodeId();
    InboundConnection previous = inboundPeers.get(id);
    handshakeEnded(connection);
    inboundPeers.put(id, connection);
    stats.inboundPeers.set(inboundPeers.size());
    if (previous != null) {
      previous.end(CloseCode.CLOSE_CODE_REPLACED, hello.getNodeName() + " connected anew");
    }
    recordReportedAddresses(hello);
    PeerLink link = links.get(id);
    if (link != null) {
      if (connection.channel.remoteAddress() instanceof InetSocketAddress from
          && mayDial(from.getAddress().isLoopbackAddress())) {
        link.resolver.recordSourceAddress(from.getAddress(), hello.getListenPort());
      }
      link.peerConnected(hello.getIncarnation());
      for (Lane lane : lanes(id)) {
        NettyRequestChannel channel = requestChannels.get(lane);
        if (channel != null) {
          channel.loop.execute(() -> channel.serverStarted(hello.getIncarnation()));
        }
      }
    }
  }

  /** Records the member addresses that the peer reports, in case this node's own list is wrong. */
  private void recordReportedAddresses(Hello hello) {
    for (Member member : hello.getMembersList()) {
      PeerLink link = links.get(member.getId());
      if (link != null
          && member.getPort() != 0
          && mayDial(PeerAddressResolver.isLoopback(member.getHost()))) {
        link.resolver.recordReportedAddress(member.getHost(), member.getPort());
      }
    }
  }

  /** Whether the security settings allow dialing a discovered address. */
  private boolean mayDial(boolean loopback) {
    return !(config.security() instanceof Security.Plaintext(boolean beyondLoopback))
        || beyondLoopback
        || loopback;
  }

  /**
   * Admits a member's control connection. Returns false for any other connection, which then counts
   * as a client.
   */
  boolean admitControl(InboundConnection connection, Hello hello) {
    String name = hello.getNodeName();
    CertificateIdentity identity = connection.identity();
    boolean admitted =
        hello.getControl()
            && peers.values().stream().anyMatch(peer -> peer.name().equals(name))
            && (identity == null
                || identity.equals(CertificateIdentity.node(config.cluster(), name)))
            && controlConnections.size() < CONTROL_CONNECTIONS_PER_MEMBER * peers.size();
    if (admitted) {
      handshakeEnded(connection);
      controlConnections.add(connection);
    }
    return admitted;
  }

  void admitClient(InboundConnection connection) throws ProtocolException {
    int clients = stats.clients.get();
    if (clients >= config.limits().admission().maxClients()) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_TOO_MANY,
          config.node()
              + " has "
              + clients
              + " clients, which is the limit: raise NodeBuilder.maxClients"
              + " (raftoral.limits.clients), or let each process share one client");
    }
    handshakeEnded(connection);
    stats.clients.incrementAndGet();
    // A channel that closes between two event loops never reports that it is inactive.
    connection.channel.closeFuture().addListener(closed -> stats.clients.decrementAndGet());
  }

  /** Unregisters an inbound connection that has closed. */
  void connectionClosed(InboundConnection connection) {
    if (pendingHandshakes.contains(connection)) {
      observer.handshakeFailed();
    }
    handshakeEnded(connection);
    controlConnections.remove(connection);
    if (inboundPeers.remove(connection.peer(), connection)) {
      stats.inboundPeers.set(inboundPeers.size());
    }
  }

  /** Whether a connection that this peer has made is open. */
  boolean isConnected(long peer) {
    return inboundPeers.containsKey(peer);
  }

  /** Closes the connections of peers that are no longer members. */
  void dropFormerMembers() {
    inboundPeers.forEach((id, connection) -> {
      if (!peers.containsKey(id)) {
        connection.end(CloseCode.CLOSE_CODE_UNKNOWN_NODE, "node " + id + " is no longer a member");
      }
    });
  }

  /** Runs an action for each channel on its own loop. Channels move only in this order. */
  void forEachChannel(Consumer<Channel> action) {
    Runnable onOwnChannels =
        () ->
            channels.stream().filter(channel -> channel.eventLoop().inEventLoop()).forEach(action);
    loop.execute(() -> {
      onOwnChannels.run();
      clientLoop.execute(onOwnChannels);
    });
  }

  /** Closes a connection gracefully if it is inbound. */
  void closeIfInbound(Channel channel) {
    InboundConnection inbound = channel.pipeline().get(InboundConnection.class);
    if (inbound != null) {
      inbound.end(CloseCode.CLOSE_CODE_SHUTTING_DOWN, config.node() + " is closing");
    }
  }

  synchronized void logRefusal(String verb, String who, String reason, String cause) {
    long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
    if (second != refusalSecond) {
      refusalSecond = second;
      refusalsLogged = 0;
    }
    if (refusalsLogged == REFUSALS_PER_SECOND) {
      refusalsSuppressed++;
      return;
    }
    refusalsLogged++;
    Connection.LOG.warn(
        "{}: {} {}: {} [{}]{}",
        config.node(),
        verb,
        who,
        reason,
        cause,
        refusalsSuppressed == 0
            ? ""
            : " (and " + refusalsSuppressed + " more refusals that are not logged)");
    refusalsSuppressed = 0;
  }
}
