package io.raftoral.transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelMatchers;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.raftoral.raft.driver.Transport;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.tls.CertificateIdentity;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The production {@link Transport}, using TCP and Netty. One connection per peer and direction
 * carries the messages of all Raft groups, and clients use the same port. Thread-safe. Only {@link
 * #start}, {@link #close} and {@link #kill} block.
 *
 * <p>{@code transport/README.md} describes the protocol.
 */
public final class NettyTransport implements Transport, AutoCloseable {
  private static final Logger LOG = Connection.LOG;

  /** The length of the listening socket's accept queue. */
  private static final int BACKLOG = 1_024;

  /** The polling interval for certificate files. */
  private static final int CERTIFICATE_CHECK_MS = 1_000;

  /** How long {@link #close} waits for graceful closes, and {@link #kill} for resets. */
  private static final int CLOSE_MS = 1_000;

  /** The value reported for an unknown clock offset. */
  public static final long UNKNOWN_CLOCK = Long.MIN_VALUE;

  private final TransportConfig config;
  private final TransportStats stats = new TransportStats(this::queuedBytes);
  private volatile LongSupplier wallClock = System::currentTimeMillis;
  private volatile HandshakeObserver observer = HandshakeObserver.NONE;
  private volatile @Nullable Path duplicateMarkFile;

  /** The runtime state. Set on start, and retained after close. */
  private volatile @Nullable NodeContext running;

  private volatile @Nullable InetSocketAddress localAddress;
  private boolean ended;

  /** Prepares a transport; nothing is opened before {@link #start}. */
  public NettyTransport(TransportConfig config) {
    this.config = config;
  }

  /**
   * Starts listening and connecting to the peers.
   *
   * @param receiver receives Raft messages, on I/O threads
   * @param requests serves the requests of clients and other nodes, on I/O threads
   * @throws TransportException if the address is in use or cannot be bound, or non-loopback
   *     plaintext was not explicitly allowed
   */
  public synchronized void start(Receiver receiver, RequestHandler requests) {
    if (running != null || ended) {
      throw new TransportException(
          TransportException.Kind.CLOSED, "the transport has already been started");
    }
    requireOwnCertificate();
    requireSecure(config.peers().values());
    EventLoop loop = EventLoops.create("raftoral-io-" + config.node());
    EventLoop clientLoop = EventLoops.create("raftoral-io-" + config.node() + "-clients");
    try {
      NodeContext node =
          new NodeContext(config, stats, loop, clientLoop, receiver, requests, wallClock);
      node.observer = observer;
      node.mark = new DuplicateMark(duplicateMarkFile);
      InetSocketAddress bound = listen(node);
      localAddress = bound;
      node.listenPort = bound.getPort();
      running = node;
      if (config.security() instanceof Security.Tls tls) {
        Runnable refreshCertificates = tls.context()::refreshLater;
        var ignored =
            loop.scheduleAtFixedRate(
                refreshCertificates,
                CERTIFICATE_CHECK_MS,
                CERTIFICATE_CHECK_MS,
                TimeUnit.MILLISECONDS);
      }
      LOG.info(
          "{}: listening on {} {}",
          config.node(),
          LogText.address(bound),
          config.security() instanceof Security.Tls ? "with TLS" : "in plaintext");
    } catch (RuntimeException e) {
      EventLoops.shutdown(loop);
      EventLoops.shutdown(clientLoop);
      throw e;
    }
    updatePeers(config.peers());
  }

  private void requireOwnCertificate() {
    if (config.security() instanceof Security.Tls tls) {
      CertificateIdentity expectedIdentity =
          CertificateIdentity.node(config.cluster(), config.node());
      CertificateIdentity ownIdentity = tls.context().identity();
      if (ownIdentity != null && !ownIdentity.equals(expectedIdentity)) {
        throw new TransportException(
            TransportException.Kind.BAD_CERTIFICATE,
            "the certificate belongs to " + ownIdentity + ", but this is " + expectedIdentity);
      }
    }
  }

  private void requireSecure(Collection<PeerAddress> peers) {
    if (!(config.security() instanceof Security.Plaintext(boolean beyondLoopback))) {
      return;
    }
    String remote = PeerAddressResolver.isLoopback(config.listenHost()) ? "" : listenAddress();
    for (PeerAddress peer : peers) {
      remote = PeerAddressResolver.isLoopback(peer.host()) ? remote : peer.toString();
    }
    if (beyondLoopback && !remote.isEmpty()) {
      LOG.warn(
          "{}: connections are neither encrypted nor authenticated (insecure): anyone who can reach {} can read and change"
              + " all data",
          config.node(),
          listenAddress());
    } else if (!remote.isEmpty()) {
      throw new TransportException(
          TransportException.Kind.INSECURE,
          "without TLS, "
              + remote
              + " would be contacted in plaintext over the network; configure certificates,"
              + " allow plaintext explicitly (insecure), or use loopback addresses");
    }
  }

  private String listenAddress() {
    return new NetworkAddress(config.listenHost(), config.listenPort()).toString();
  }

  private InetSocketAddress listen(NodeContext node) {
    TransportLimits.Link limits = config.limits().link();
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(node.loop)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .childOption(
                ChannelOption.WRITE_BUFFER_WATER_MARK,
                new WriteBufferWaterMark(limits.writeLowWaterBytes(), limits.writeHighWaterBytes()))
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    node.channels.add(channel);
                    Pipelines.accepted(
                        channel, config.security(), new InboundConnection(node, channel));
                  }
                });
    ChannelFuture bound =
        bootstrap.bind(config.listenHost(), config.listenPort()).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw cannotListen(bound.cause());
    }
    node.channels.add(bound.channel());
    bound.channel().pipeline().addLast(new AcceptFailures(config.node()));
    return (InetSocketAddress) bound.channel().localAddress();
  }

  private TransportException cannotListen(Throwable cause) {
    String address = listenAddress();
    if (cause instanceof BindException) {
      boolean inUse =
          String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT).contains("in use");
      return inUse
          ? new TransportException(
              TransportException.Kind.ADDRESS_IN_USE,
              "port in use: " + address + "; is another node running?",
              cause)
          : new TransportException(
              TransportException.Kind.BAD_ADDRESS,
              "cannot listen on " + address + ": " + LogText.reason(cause),
              cause);
    }
    if (cause instanceof UnknownHostException || cause instanceof UnresolvedAddressException) {
      return new TransportException(
          TransportException.Kind.BAD_ADDRESS,
          "cannot listen on " + address + ": no such host",
          cause);
    }
    return new TransportException(
        TransportException.Kind.IO,
        "cannot listen on " + address + ": " + LogText.reason(cause),
        cause);
  }

  private NodeContext running() {
    NodeContext node = running;
    if (node == null) {
      throw notRunning();
    }
    return node;
  }

  private static TransportException notRunning() {
    return new TransportException(TransportException.Kind.CLOSED, "the transport is not running");
  }

  /** Returns the bound address, with the actual port if port 0 was configured. */
  public InetSocketAddress localAddress() {
    InetSocketAddress address = localAddress;
    if (address == null) {
      throw notRunning();
    }
    return address;
  }

  @Override
  public void send(long group, List<Message> messages) {
    NodeContext node = running;
    if (node == null || node.stopped) {
      stats.messagesDropped.add(TransportStats.Drop.CLOSED, messages.size());
      return;
    }
    SortedMap<Long, PeerLink> links = node.links;
    for (Message message : messages) {
      PeerLink link = links.get(message.to());
      if (link == null) {
        stats.messagesDropped.add(TransportStats.Drop.UNKNOWN_NODE, 1);
      } else if (message.from() != node.config.nodeId()) {
        // The message is relayed for another node, so the peer would treat its sender as forged and
        // close the connection. The original sender retries a read that gets no response.
        stats.messagesDropped.add(TransportStats.Drop.RELAYED, 1);
      } else {
        link.send(group, message);
      }
    }
    links.values().forEach(PeerLink::flush);
  }

  /**
   * Returns the channel for requests to a member. It is shared by all callers and closed with this
   * transport.
   *
   * @throws TransportException if {@code id} is not a member
   */
  public RequestChannel requestChannel(long id) {
    return channel(new NodeContext.Lane(id, false));
  }

  /**
   * The channel for the requests that keep the cluster working, such as lease renewals. It has its
   * own connection, and the limits on clients and their requests do not apply to it. Shared by all
   * callers and closed with this transport.
   *
   * @throws TransportException if {@code id} is not a member
   */
  public RequestChannel controlChannel(long id) {
    return channel(new NodeContext.Lane(id, true));
  }

  /**
   * Sends one request, on a connection of its own, to a node of this cluster that need not be a
   * known member.
   */
  public synchronized CompletableFuture<byte[]> requestOnce(
      NetworkAddress address, byte[] body, Duration timeout) {
    NodeContext node = running;
    return node == null || ended
        ? CompletableFuture.failedFuture(notRunning())
        : node.requestOnce(address, body, timeout);
  }

  /** Sets the observer of handshakes. Must be called before {@link #start}. */
  public void observeHandshakes(HandshakeObserver newObserver) {
    observer = newObserver;
  }

  /** Sets the file that records this node's refusal as a duplicate. Call before {@link #start}. */
  public void storeDuplicateMarkIn(Path file) {
    duplicateMarkFile = file;
  }

  private RequestChannel channel(NodeContext.Lane lane) {
    RequestChannel channel = running().requestChannel(lane);
    if (channel == null) {
      throw new TransportException(
          TransportException.Kind.BAD_ADDRESS, "node " + lane.node() + " is not a member");
    }
    return channel;
  }

  /**
   * Connects each member's {@linkplain #requestChannel channel} as soon as the member is reachable,
   * so that the first request to a new leader does not wait for a handshake.
   */
  public void connectAhead() {
    NodeContext node = running();
    node.connectsAhead = true;
    node.loop.execute(() -> node.links.values().forEach(PeerLink::connectAhead));
  }

  /** Replaces the members: links to new ones are opened, links to others are closed. */
  public synchronized void updatePeers(SortedMap<Long, PeerAddress> peers) {
    NodeContext node = running();
    requireSecure(peers.values());
    SortedMap<Long, PeerAddress> previousPeers = node.peers;
    SortedMap<Long, PeerLink> previousLinks = node.links;
    SortedMap<Long, PeerLink> links = new TreeMap<>();
    peers.forEach((id, address) -> {
      if (id != config.nodeId()) {
        PeerLink link = previousLinks.get(id);
        links.put(
            id,
            link != null && link.address.equals(address) ? link : new PeerLink(node, id, address));
      }
    });
    node.peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    node.links = links;
    previousLinks.values().stream()
        .filter(link -> !links.containsValue(link))
        .forEach(PeerLink::close);
    links.values().stream()
        .filter(link -> !previousLinks.containsValue(link))
        .forEach(PeerLink::start);
    node.loop.execute(node::dropFormerMembers);
    previousPeers.forEach((id, address) -> {
      if (!address.equals(peers.get(id))) {
        for (NodeContext.Lane lane : NodeContext.lanes(id)) {
          NettyRequestChannel stale = node.requestChannels.remove(lane);
          if (stale != null) {
            stale.close();
          }
        }
      }
    });
  }

  /** Sets the condition that this node reports to its peers. */
  public void tell(NodeCondition condition) {
    running().condition = condition;
  }

  private @Nullable PeerLink link(long id) {
    NodeContext node = running;
    return node == null ? null : node.links.get(id);
  }

  /**
   * Returns a peer's last reported condition, or {@link NodeCondition#SILENT} if it is disconnected
   * or reports none.
   */
  public NodeCondition condition(long id) {
    PeerLink link = link(id);
    return link == null ? NodeCondition.SILENT : link.condition();
  }

  /** Returns a peer's actual address if its configured address is known to be wrong, or null. */
  public @Nullable String foundElsewhere(long id) {
    PeerLink link = link(id);
    return link == null ? null : link.resolver.correction();
  }

  /**
   * Describes the processes that have a member's name or address without being it, with remedies.
   */
  public List<String> impostors() {
    NodeContext node = running;
    return node == null
        ? List.of()
        : Stream.concat(
                node.duplicates.recent().stream(),
                node.links.values().stream().flatMap(link -> Stream.ofNullable(link.wrongCluster)))
            .toList();
  }

  /** Sets the wall clock that is reported to peers for comparison. Call before starting. */
  public void wallClock(LongSupplier clock) {
    wallClock = clock;
  }

  /**
   * Returns how far a peer's wall clock is ahead of this node's. Returns {@link #UNKNOWN_CLOCK} if
   * the peer is disconnected or, like release 0.1.0, does not report its clock.
   */
  public long clockAheadMs(long id) {
    PeerLink link = link(id);
    return link == null ? UNKNOWN_CLOCK : link.clockAheadMs();
  }

  /** Whether another node has a connection to this one. */
  public boolean isConnected(long id) {
    NodeContext node = running;
    return node != null && node.isConnected(id);
  }

  /**
   * Whether another node's process appears to have ended: its connections closed, its port refused
   * a new one, and it has not been reached since. A firewall or proxy can give the same impression
   * of a live process.
   */
  public boolean isGone(long id) {
    PeerLink link = link(id);
    return link != null && link.isGone() && !isConnected(id);
  }

  /**
   * How many members this node has no connection to. An unresponsive member counts only after the
   * idle timeout.
   */
  public int disconnectedPeers() {
    NodeContext node = running;
    return node == null
        ? 0
        : (int) node.links.values().stream().filter(link -> !link.ready).count();
  }

  /** Whether an I/O thread has ended although the transport is open. Allocates nothing. */
  public boolean hasLostThread() {
    NodeContext node = running;
    return node != null
        && (node.loop.isShuttingDown() || node.clientLoop.isShuttingDown())
        && !node.stopped;
  }

  /** Returns this transport's counters and gauges. */
  public TransportStats stats() {
    return stats;
  }

  private long queuedBytes() {
    NodeContext node = running;
    return node == null ? 0 : node.links.values().stream().mapToLong(PeerLink::queuedBytes).sum();
  }

  /**
   * Closes all connections gracefully, sending already encoded frames and a Close. Idempotent. Must
   * not be called on an I/O thread, because it waits for that thread.
   */
  @Override
  public void close() {
    NodeContext node = end();
    if (node == null) {
      return;
    }
    node.channels.close(ChannelMatchers.isServerChannel()).awaitUninterruptibly(CLOSE_MS);
    node.requestChannels.values().forEach(NettyRequestChannel::close);
    node.links.values().forEach(PeerLink::close);
    node.forEachChannel(node::closeIfInbound);
    node.channels.newCloseFuture().awaitUninterruptibly(CLOSE_MS);
    node.stopped = true;
    node.channels.close().awaitUninterruptibly(CLOSE_MS);
    EventLoops.shutdown(node.loop);
    EventLoops.shutdown(node.clientLoop);
    LOG.info("{}: transport closed", config.node());
  }

  /** Simulates a process kill: resets all connections and sends nothing more. Idempotent. */
  public void kill() {
    NodeContext node = end();
    if (node == null) {
      return;
    }
    node.stopped = true;
    node.requestChannels.values().forEach(NettyRequestChannel::kill);
    node.forEachChannel(Pipelines::reset);
    if (!node.loop.inEventLoop()
        && !node.clientLoop.inEventLoop()
        && !node.channels.newCloseFuture().awaitUninterruptibly(CLOSE_MS)) {
      LOG.warn("some connections were not reset within {} ms", CLOSE_MS);
    }
    EventLoops.shutdown(node.loop);
    EventLoops.shutdown(node.clientLoop);
    LOG.info("{}: transport killed", config.node());
  }

  private synchronized @Nullable NodeContext end() {
    NodeContext node = ended ? null : running;
    ended = true;
    return node;
  }
}
