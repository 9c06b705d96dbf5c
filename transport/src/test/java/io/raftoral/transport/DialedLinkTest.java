package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.Hello;
import io.raftoral.proto.v1.Welcome;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.transport.tls.CertificateIdentity;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests an outbound link that dials while its node is shutting down. */
class DialedLinkTest {
  /** Configuring a closed socket throws, which Netty logs with a stack trace. */
  @Test
  void aSocketThatTheClosingNodeRejectsIsNotConfigured() {
    EventLoop loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()).next();
    try {
      ChannelGroup channels = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE, true);
      channels.close().awaitUninterruptibly();
      RecordingLink link = new RecordingLink(loop, channels);

      loop.execute(link::dial);

      assertThat(link.firstEvent).succeedsWithin(Duration.ofMinutes(1)).isEqualTo("unreachable");
    } finally {
      EventLoops.shutdown(loop);
    }
  }

  private static final class RecordingLink extends DialedLink {
    final CompletableFuture<String> firstEvent = new CompletableFuture<>();

    RecordingLink(EventLoop loop, ChannelGroup channels) {
      super(
          loop,
          channels,
          new PeerAddressResolver("127.0.0.1", FreePorts.find(1).getFirst()),
          Security.loopbackOnly(),
          TransportLimits.defaults(),
          new TestNode(TestNode.config(1)).transport.stats(),
          1024);
    }

    @Override
    void opening(Connection newConnection, PeerAddressResolver.DialTarget dialTarget) {
      firstEvent.complete("opening");
    }

    @Override
    void unreachable(String why, boolean refused) {
      firstEvent.complete("unreachable");
    }

    @Override
    boolean isClosed() {
      return false;
    }

    @Override
    Hello hello() {
      return Hello.getDefaultInstance();
    }

    @Override
    void checkCertificate(CertificateIdentity identity) {}

    @Override
    void checkWelcome(Welcome welcome) {}

    @Override
    void welcomed(Welcome welcome) {}

    @Override
    void frame(FrameType type, ByteBuf body) {}

    @Override
    void writable() {}

    @Override
    void closed(Connection.End end, boolean wasReady) {}
  }
}
