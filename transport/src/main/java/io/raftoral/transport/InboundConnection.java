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
import org.jspecify.annotations.Nullable;

/**
 * The accepting side of a connection. Validates the Hello, then delivers a peer's Raft messages or
 * dispatches a client's requests.
 */
final class InboundConnection extends Connection {
  private final NodeContext node;
  private String who;
  private volatile @Nullable CertificateIdentity identity;

  /** The peer at the other end, once it was admitted; 0 if there is none. */
  private long peer;

  /** The peer's process generation. */
  private long incarnation;

  /** The peer's source address with its listening port. */
  private String origin = "";

  private @Nullable MessageFrames messages;
  private @Nullable ClientSession client;

  InboundConnection(NodeContext node, Channel channel) {
    super(channel, true, node.config.limits().admission(), node.stats);
    this.node = node;
    this.who = LogText.address(channel.remoteAddress());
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

  /** Where the sender of {@code hello} is. */
  String origin(Hello hello) {
    return channel.remoteAddress() instanceof InetSocketAddress from && hello.getListenPort() != 0
        ? LogText.address(new InetSocketAddress(from.getAddress(), hello.getListenPort()))
        : LogText.address(channel.remoteAddress());
  }

  boolean isAdmitted() {
    return messages != null || client != null;
  }

  boolean isClient() {
    return client != null;
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    who = LogText.address(channel.remoteAddress());
    node.arrived(this);
    super.channelActive(ctx);
  }

  @Override
  void opened(@Nullable CertificateIdentity other) {
    if (other != null) {
      identity = other;
      who = other + " at " + who;
    }
  }

  @Override
  void frame(FrameType type, ByteBuf body) throws ProtocolException {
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
      client.frame(type, body);
    }
  }

  private void hello(Hello hello) throws ProtocolException {
    if (!hello.getNodeName().isEmpty() && identity == null) {
      who = LogText.printable(hello.getNodeName()) + " at " + who;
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
    Handshake.receiveHello(hello, sourceHost, node.config, node.peers, node.observer);
    TransportLimits limits = node.config.limits();
    if (hello.getRole() == Role.ROLE_PEER) {
      node.admitPeer(this, hello);
      peer = hello.getNodeId();
      incarnation = hello.getIncarnation();
      origin = origin(hello);
      messages = new MessageFrames(limits.link().maxMessageBytes(), this::received);
      established(limits.link().maxFrameBytes(), null);
    } else {
      boolean control = node.admitControl(this, hello);
      if (!control) {
        node.admitClient(this);
      }
      client = new ClientSession(node, this, control);
      established(limits.requests().maxBodyBytes() + Frames.MAX_CONTROL_BYTES, client.memory());
    }
    send(FrameType.FRAME_TYPE_WELCOME, Handshake.welcome(node.config));
    LOG.debug("{}: welcomed {}", node.config.node(), who);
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
  void speaksNoTls() {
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
  void ended(End how) {
    CloseCode code = how.code();
    if (code == null) {
      return;
    }
    if (how.byOther() && isAdmitted()) {
      LOG.debug("{}: {} said good-bye", node.config.node(), who);
      return;
    }
    String cause = stats.refused(code, how.tls());
    if (!how.byOther()
        && (code == CloseCode.CLOSE_CODE_SHUTTING_DOWN || code == CloseCode.CLOSE_CODE_REPLACED)) {
      LOG.debug("{}: closing the connection of {}: {}", node.config.node(), who, how.reason());
    } else {
      node.logRefusal(how.byOther() ? "was refused by" : "refused", who, how.reason(), cause);
    }
  }

  @Override
  void closed(End how) {
    node.left(this);
    if (client != null) {
      client.closed();
    }
  }

  @Override
  public String toString() {
    return node.config.node() + ": connection of " + who;
  }
}
