package io.raftoral.transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.Hello;
import io.raftoral.proto.v1.Ping;
import io.raftoral.proto.v1.Pong;
import io.raftoral.proto.v1.Welcome;
import io.raftoral.transport.tls.CertificateIdentity;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * An outbound link to one node. Resolves the address, connects, performs the {@link Handshake} and
 * then sends pings. Has one connection at a time, and runs on its event loop. Subclasses define the
 * traffic.
 */
abstract class DialedLink {
  final EventLoop loop;
  final PeerAddressResolver resolver;
  final Security security;
  final TransportLimits limits;
  private final ChannelGroup channels;
  private final TransportStats stats;
  private final int maxFrameBytes;

  /** The current connection, including during its handshake. */
  @Nullable Connection connection;

  /** Whether the handshake is complete. Read by sending threads. */
  volatile boolean ready;

  /** The address of the latest attempt, or null while it is being resolved. */
  @Nullable InetSocketAddress target;

  /** Whether name resolution or a connection attempt is in progress. */
  boolean dialing;

  /** Counts attempts, for {@link PeerAddressResolver#next}. */
  int attempt;

  /** Identifies the current lookup, so that stale results are ignored. */
  private int currentLookupId;

  /**
   * Prepares a link.
   *
   * @param channels where connections are registered as long as they are open
   * @param maxFrameBytes the largest frame that the other side may send
   */
  DialedLink(
      EventLoop loop,
      ChannelGroup channels,
      PeerAddressResolver resolver,
      Security security,
      TransportLimits limits,
      TransportStats stats,
      int maxFrameBytes) {
    this.loop = loop;
    this.channels = channels;
    this.resolver = resolver;
    this.security = security;
    this.limits = limits;
    this.stats = stats;
    this.maxFrameBytes = maxFrameBytes;
  }

  /** Whether the link is closed and must not reconnect. */
  abstract boolean isClosed();

  /** Called just before a new connection dials its target. */
  void opening(Connection newConnection, PeerAddressResolver.DialTarget dialTarget) {}

  /** Whether to also try addresses reported by other nodes. */
  boolean triesReportedAddresses() {
    return false;
  }

  /**
   * Called when an attempt fails before a connection is established.
   *
   * @param refused whether the host refused the connection
   */
  abstract void unreachable(String why, boolean refused);

  /**
   * Throws to reject the remote certificate. Called before any frame is sent, and only with TLS.
   */
  abstract void checkCertificate(CertificateIdentity identity) throws ProtocolException;

  abstract Hello hello();

  /** Validates the response to the Hello, and throws to reject the remote node. */
  abstract void checkWelcome(Welcome welcome) throws ProtocolException;

  /** Called when the handshake is complete and writing can start. */
  abstract void welcomed(Welcome welcome);

  /** Handles a frame other than the transport's control frames. */
  abstract void frame(FrameType type, ByteBuf body) throws ProtocolException;

  /** Called when the remote node responds to a ping. */
  void pong(Pong pong) {}

  /** Called when a part of a frame has arrived. */
  void partReceived(long nowNs) {}

  /** Called when the channel becomes writable again. */
  abstract void writable();

  /**
   * Called once when a connection closes, even during the handshake.
   *
   * @param wasReady whether the handshake had completed
   */
  abstract void closed(Connection.End end, boolean wasReady);

  /** Connects, unless already connected or connecting. */
  final void dial() {
    if (isClosed() || dialing || connection != null) {
      return;
    }
    dialing = true;
    target = null;
    int lookupId = ++currentLookupId;
    var ignored =
        resolver
            .next(attempt++, triesReportedAddresses())
            .whenComplete((dialTarget, failure) ->
                loop.execute(() -> {
                  if (lookupId != currentLookupId) {
                    return;
                  }
                  if (isClosed()) {
                    dialing = false;
                  } else if (failure != null) {
                    failed("its name cannot be resolved", false);
                  } else {
                    connect(dialTarget);
                  }
                }));
  }

  private void connect(PeerAddressResolver.DialTarget dialTarget) {
    target = dialTarget.address();
    new Bootstrap()
        .group(loop)
        .channel(NioSocketChannel.class)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.SO_KEEPALIVE, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, limits.admission().connectTimeoutMs())
        .option(
            ChannelOption.WRITE_BUFFER_WATER_MARK,
            new WriteBufferWaterMark(
                limits.link().writeLowWaterBytes(), limits.link().writeHighWaterBytes()))
        .handler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                channels.add(channel);
                if (!channel.isOpen()) {
                  // The node is closing, so its group has closed the channel. The attempt fails
                  // below.
                  return;
                }
                Connection newConnection = new Dialed(channel);
                connection = newConnection;
                opening(newConnection, dialTarget);
                Pipelines.dialed(channel, security, newConnection);
              }
            })
        .connect(dialTarget.address())
        .addListener(future -> {
          if (future.isSuccess()) {
            dialing = false;
          } else if (loop.inEventLoop()) {
            failed(LogText.reason(future.cause()), isRefusal(future.cause()));
          } else {
            // Netty calls on its global thread if the process has no file descriptor left.
            loop.execute(() -> failed(LogText.reason(future.cause()), false));
          }
        });
  }

  private static boolean isRefusal(Throwable cause) {
    return cause instanceof ConnectException && !(cause instanceof ConnectTimeoutException);
  }

  private void failed(String why, boolean refused) {
    dialing = false;
    connection = null;
    unreachable(why, refused);
  }

  /** The connecting side of a connection. */
  private final class Dialed extends Connection {
    private @Nullable CertificateIdentity identity;

    Dialed(Channel channel) {
      super(channel, false, limits.admission(), DialedLink.this.stats);
    }

    @Override
    void opened(@Nullable CertificateIdentity remoteIdentity) throws ProtocolException {
      if (remoteIdentity != null) {
        checkCertificate(remoteIdentity);
        identity = remoteIdentity;
      }
      send(FrameType.FRAME_TYPE_HELLO, hello());
    }

    @Override
    void frame(FrameType type, ByteBuf body) throws ProtocolException {
      if (type == FrameType.FRAME_TYPE_WELCOME) {
        welcome(Frames.parse(Welcome.parser(), "a Welcome", body));
      } else if (!ready) {
        throw ProtocolException.malformed("a frame " + type + " before the Welcome");
      } else if (type == FrameType.FRAME_TYPE_PONG) {
        pong(Frames.parse(Pong.parser(), "a Pong", body));
      } else {
        DialedLink.this.frame(type, body);
      }
    }

    private void welcome(Welcome welcome) throws ProtocolException {
      if (ready) {
        throw ProtocolException.malformed("a second Welcome");
      }
      if (identity != null) {
        Handshake.checkWelcomeCertificate(identity, welcome);
      }
      checkWelcome(welcome);
      established(maxFrameBytes, null);
      ready = true;
      welcomed(welcome);
      tick();
    }

    @Override
    void partReceived(long nowNs) {
      DialedLink.this.partReceived(nowNs);
    }

    @Override
    void tick() {
      send(FrameType.FRAME_TYPE_PING, Ping.newBuilder().setNonce(System.nanoTime()).build());
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
      if (ready && channel.isWritable()) {
        writable();
      }
    }

    @Override
    void closed(End ending) {
      boolean wasReady = ready;
      ready = false;
      connection = null;
      DialedLink.this.closed(ending, wasReady);
    }

    @Override
    public String toString() {
      return "connection to " + resolver;
    }
  }
}
