package io.raftoral.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import io.raftoral.proto.MessageKind;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.Hello;
import io.raftoral.proto.v1.Ping;
import io.raftoral.proto.v1.Pong;
import io.raftoral.proto.v1.Role;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.tls.CertificateIdentity;
import java.net.InetSocketAddress;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The accepting side of a connection. Validates the Hello, then delivers a peer's Raft messages or
 * dispatches a client's requests.
 */
final class InboundConnection extends Connection {
  private final NodeContext node;
  private String remoteDescription;
  private volatile @Nullable CertificateIdentity identity;

  /** The node ID of the admitted peer; 0 before the handshake, and for a client. */
  private long peer;

  /** The peer's process generation. */
  private long incarnation;

  /** The peer's source address with its listening port. */
  private String origin = "";

  private @Nullable MessageFrames messages;
  private @Nullable ClientSession client;
  private Hello clientHello = Hello.getDefaultInstance();

  /** When the incomplete frame began to arrive, or was last confirmed; 0 between frames. */
  private long partConfirmedNs;

  InboundConnection(NodeContext node, Channel channel) {
    super(channel, true, node.config.limits().admission(), node.stats);
    this.node = node;
    this.remoteDescription = LogText.address(channel.remoteAddress());
  }

  long peer() {
    return peer;
  }

  long incarnation() {
    return incarnation;
  }

  /** The identity in the remote certificate; null without TLS. */
  @Nullable CertificateIdentity identity() {
    return identity;
  }

  String origin() {
    return origin;
  }

  /**
   * Returns the sender's source address, with the listening port from {@code hello} if it has one.
   */
  String origin(Hello hello) {
    return channel.remoteAddress() instanceof InetSocketAddress from && hello.getListenPort() != 0
        ? LogText.address(new InetSocketAddress(from.getAddress(), hello.getListenPort()))
        : LogText.address(channel.remoteAddress());
  }

  boolean isAdmitted() {
    return messages != null || client != null;
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    remoteDescription = LogText.address(channel.remoteAddress());
    node.connectionAccepted(this);
    super.channelActive(ctx);
  }

  @Override
  void opened(@Nullable CertificateIdentity remoteIdentity) {
    if (remoteIdentity != null) {
      identity = remoteIdentity;
      remoteDescription = remoteIdentity + " at " + remoteDescription;
    }
  }

  /** A client's pings wait behind its request, so a slow one is confirmed without them. */
  @Override
  void partReceived(long nowNs) {
    long intervalMs = node.config.limits().admission().pingIntervalMs() / 4;
    if (partConfirmedNs == 0) {
      partConfirmedNs = nowNs;
    } else if (client != null
        && channel.isWritable()
        && nowNs - partConfirmedNs >= TimeUnit.MILLISECONDS.toNanos(intervalMs)) {
      partConfirmedNs = nowNs;
      send(FrameType.FRAME_TYPE_PONG, Pong.getDefaultInstance());
    }
  }

  @Override
  void frame(FrameType type, ByteBuf body) throws ProtocolException {
    partConfirmedNs = 0;
    if (node.stopped) {
      return;
    }
    if (!isAdmitted()) {
      if (type != FrameType.FRAME_TYPE_HELLO) {
        throw ProtocolException.malformed("a frame " + type + " before the Hello");
      }
      hello(Frames.parse(Hello.parser(), "a Hello", body));
    } else if (type == FrameType.FRAME_TYPE_PING) {
      send(
          FrameType.FRAME_TYPE_PONG,
          Pong.newBuilder()
              .setNonce(Frames.parse(Ping.parser(), "a Ping", body).getNonce())
              .setCondition(node.condition.encode())
              .setClockMs(node.wallClock.getAsLong())
              .build());
    } else if (messages != null) {
      messages.read(type, body);
    } else if (client != null) {
      node.duplicates.checkNotRefused(clientHello);
      client.frame(type, body);
    }
  }

  private void hello(Hello hello) throws ProtocolException {
    if (!hello.getNodeName().isEmpty() && identity == null) {
      remoteDescription = LogText.printable(hello.getNodeName()) + " at " + remoteDescription;
    }
    if (identity != null) {
      Handshake.checkHelloCertificate(identity, hello, node.config);
    } else if (node.config.security() instanceof Security.Tls) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_CERTIFICATE, "a Hello before the certificate was checked");
    }
    String sourceHost =
        channel.remoteAddress() instanceof InetSocketAddress from
            ? from.getAddress().getHostAddress()
            : "";
    Handshake.receiveHello(hello, sourceHost, node.config, node.peers, node.observerOf(hello));
    node.checkProcess(this, hello);
    TransportLimits limits = node.config.limits();
    if (hello.getRole() == Role.ROLE_PEER) {
      node.admitPeer(this, hello);
      peer = hello.getNodeId();
      incarnation = hello.getIncarnation();
      origin = origin(hello);
      messages = new MessageFrames(limits.link().maxMessageBytes(), this::received);
      welcome(limits.link().maxFrameBytes(), null);
      return;
    }
    clientHello = hello;
    int maxFrameBytes = limits.requests().maxBodyBytes() + Frames.MAX_CONTROL_BYTES;
    if (node.admitControl(this, hello)) {
      client = new ClientSession(node, this, true);
      welcome(maxFrameBytes, node.controlMemory);
    } else {
      node.admitClient(this);
      client = new ClientSession(node, this, false);
      moveTo(node.clientLoop, () -> welcome(maxFrameBytes, node.requestMemory));
    }
  }

  private void welcome(int maxFrameBytes, @Nullable Semaphore budget) {
    established(maxFrameBytes, budget);
    send(FrameType.FRAME_TYPE_WELCOME, Handshake.welcome(node.config));
    LOG.debug("{}: welcomed {}", node.config.node(), remoteDescription);
  }

  private void received(long group, Message message) throws ProtocolException {
    if (message.from() != peer || message.to() != node.config.nodeId()) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_FORGED,
          "a message from "
              + message.from()
              + " to "
              + message.to()
              + " on the connection from "
              + peer
              + " to "
              + node.config.nodeId());
    }
    if (!node.stopped) {
      stats.messagesReceived.add(MessageKind.of(message), 1);
      node.receiver.received(group, message);
    }
  }

  /** Rejects a plaintext connection to a TLS port. */
  void rejectPlaintext() {
    channel.pipeline().remove(SslHandler.class);
    endWithoutTls(
        "it does not speak TLS", node.config.node() + " requires TLS: connect with a certificate");
  }

  @Override
  void tick() {
    if (client != null) {
      client.tick();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (client != null) {
      // Backpressure: stop reading requests while the client is not reading responses.
      channel.config().setAutoRead(channel.isWritable());
    }
  }

  /** Logs the close reason that was sent or received. */
  @Override
  void ended(End ending) {
    CloseCode code = ending.code();
    if (code == null) {
      return;
    }
    if (ending.byRemote() && isAdmitted()) {
      LOG.debug("{}: {} said good-bye", node.config.node(), remoteDescription);
      return;
    }
    String cause = stats.refused(code, ending.tls());
    if (!ending.byRemote()
        && (code == CloseCode.CLOSE_CODE_SHUTTING_DOWN || code == CloseCode.CLOSE_CODE_REPLACED)) {
      LOG.debug(
          "{}: closing the connection of {}: {}",
          node.config.node(),
          remoteDescription,
          ending.reason());
    } else {
      node.logRefusal(
          ending.byRemote() ? "was refused by" : "refused",
          remoteDescription,
          ending.reason(),
          cause);
    }
  }

  @Override
  void closed(End ending) {
    if (node.loop.inEventLoop()) {
      node.connectionClosed(this);
    }
    if (client != null) {
      client.closed();
    }
  }

  @Override
  public String toString() {
    return node.config.node() + ": connection of " + remoteDescription;
  }
}
