package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.raftoral.proto.v1.Close;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.Hello;
import io.raftoral.proto.v1.Role;
import io.raftoral.raft.message.Message;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Malformed input closes its own connection, and affects neither the node nor other connections.
 * {@code -Draftoral.fuzz.rounds=N} sets the number of random inputs.
 */
@ExtendWith(LeakWatch.class)
class HostileBytesTest {
  private static final int ROUNDS = Integer.getInteger("raftoral.fuzz.rounds", 150);

  private List<TestNode> nodes = List.of();

  @BeforeEach
  void start() {
    nodes = TestNode.cluster(2, UnaryOperator.identity());
  }

  /** Checks that the nodes still exchange messages and serve clients. */
  @AfterEach
  void theClusterIsUnharmed() {
    try {
      long before = nodes.get(0).received.size();
      nodes.get(1).send(new Message.Heartbeat(2, 1, 3, 2, 99));
      await().until(() -> nodes.get(0).received.size() > before);
      assertThat(nodes.get(0).transport.stats().outboundLinks()).isEqualTo(1);
      try (NettyRequestChannel client =
          NettyRequestChannel.connect(
              "127.0.0.1", nodes.get(0).port(), "", Security.loopbackOnly())) {
        assertThat(client.request(new byte[5], Duration.ofMinutes(1)).join()).hasSize(5);
      }
    } finally {
      nodes.forEach(TestNode::close);
    }
  }

  private RawConnection connect() throws IOException {
    return new RawConnection(nodes.get(0).port());
  }

  private static Hello clientHello() {
    return Hello.newBuilder().setMinVersion(1).setMaxVersion(1).setRole(Role.ROLE_CLIENT).build();
  }

  private void assertMalformed(String reason, byte[]... parts) throws IOException {
    try (RawConnection connection = connect()) {
      connection.send(parts);
      Close close = connection.readClose();
      assertThat(close.getCode()).isEqualTo(CloseCode.CLOSE_CODE_MALFORMED);
      assertThat(close.getReason()).contains(reason);
      assertThat(connection.isClosedByPeer()).isTrue();
    }
  }

  private static byte[] header(int length, int crc) {
    return ByteBuffer.allocate(8).putInt(length).putInt(crc).array();
  }

  @Test
  void otherProtocolsAreRecognizedAtTheFirstByteThatDiffers() throws IOException {
    assertMalformed(
        "does not speak this protocol",
        "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    assertMalformed("does not speak this protocol", "RAFTORAx".getBytes(StandardCharsets.US_ASCII));
  }

  @Test
  void invalidFrameLengthsAreRejectedBeforeTheBodyArrives() throws IOException {
    assertMalformed(
        "a frame of 2147483647 bytes", RawConnection.magic(), header(Integer.MAX_VALUE, 0));
    assertMalformed("a frame of 4294967295 bytes", RawConnection.magic(), header(-1, 0));
    assertMalformed("a frame of 0 bytes", RawConnection.magic(), header(0, 0));
    assertMalformed("a frame of 70000 bytes", RawConnection.magic(), header(70_000, 0));
  }

  @Test
  void rejectsAFrameWithAFlippedBit() throws IOException {
    byte[] hello = RawConnection.frame(FrameType.FRAME_TYPE_HELLO, clientHello());
    hello[hello.length - 1] ^= 1;
    assertMalformed("wrong checksum", RawConnection.magic(), hello);
  }

  @Test
  void rejectsNamesWithControlCharacters() throws IOException {
    Hello logInjectionHello =
        clientHello().toBuilder().setNodeName("n2\nERROR everything is lost").build();
    assertMalformed(
        "control characters",
        RawConnection.magic(),
        RawConnection.frame(FrameType.FRAME_TYPE_HELLO, logInjectionHello));
  }

  @Test
  void aTricklingClientHitsTheHandshakeTimeout() throws IOException {
    byte[] hello = RawConnection.frame(FrameType.FRAME_TYPE_HELLO, clientHello());
    try (TestNode shortTimeoutNode =
            TestNode.start(
                9, config -> config.withLimits(TestNode.limits(1_500, TestNode.NEVER_MS)));
        RawConnection connection = new RawConnection(shortTimeoutNode.port())) {
      connection.send(RawConnection.magic());
      connection.socket.setSoTimeout(100);
      boolean open = true;
      int at = 0;
      // The last byte is never sent, so that only the deadline can end this.
      while (open) {
        if (at < hello.length - 1) {
          connection.send(Arrays.copyOfRange(hello, at, at + 1));
          at++;
        }
        try {
          open = connection.readClose().getCode() != CloseCode.CLOSE_CODE_HANDSHAKE_TIMEOUT;
        } catch (java.net.SocketTimeoutException e) {
          // Still open: one more byte.
        }
      }
      await()
          .untilAsserted(() ->
              assertThat(shortTimeoutNode.transport.stats().connectionsRefused())
                  .containsEntry("handshake_timeout", 1L));
    }
  }

  @Test
  @Tag("long")
  void aFrameThatNeverEndsClosesTheConnectionAndGivesItsMemoryBack() throws IOException {
    try (TestNode shortTimeoutNode =
            TestNode.start(
                9, config -> config.withLimits(TestNode.limits(TestNode.NEVER_MS, 2_000)));
        RawConnection connection = new RawConnection(shortTimeoutNode.port())) {
      connection.hello(clientHello());
      connection.read();
      connection.send(header(4_000_000, 0), new byte[100_000]);
      assertThat(connection.readClose().getCode()).isEqualTo(CloseCode.CLOSE_CODE_IDLE);
    }
  }

  @Test
  void framesBeingReceivedStayWithinTheirBudget() throws IOException {
    TransportLimits limits =
        TestNode.limits()
            .withRequests(new TransportLimits.Requests(4_000_000, 10, 10, 6_000_000, 1 << 20));
    try (TestNode limitedNode = TestNode.start(9, config -> config.withLimits(limits));
        RawConnection first = new RawConnection(limitedNode.port());
        RawConnection second = new RawConnection(limitedNode.port())) {
      first.hello(clientHello());
      first.read();
      first.send(header(3_500_000, 0), new byte[10]);
      second.hello(clientHello());
      second.read();
      second.send(header(3_500_000, 0), new byte[10]);
      // The connection that is read second is rejected.
      await()
          .until(() ->
              limitedNode.transport.stats().connectionsRefused().getOrDefault("overloaded", 0L)
                  == 1);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {60_000, 1 << 20})
  @Tag("long")
  void aClientThatDoesNotReadIsCutOff(int responseBytes) throws IOException {
    TransportLimits limits =
        TestNode.limits(TestNode.NEVER_MS, 2_000)
            .withRequests(new TransportLimits.Requests(1 << 20, 2_000, 2_000, 1 << 26, 2 << 20));
    try (TestNode limitedNode =
            TestNode.start(
                9,
                config -> config.withLimits(limits),
                (body, timeoutMs, reply) -> reply.send(new byte[responseBytes]));
        RawConnection connection = new RawConnection(limitedNode.port())) {
      connection.hello(clientHello());
      connection.read();
      var requests = new ByteArrayOutputStream();
      for (int id = 1; id <= (60 << 20) / responseBytes; id++) {
        requests.write(
            RawConnection.bytes(
                Frames.request(UnpooledByteBufAllocator.DEFAULT, id, 60_000, new byte[1])));
      }
      connection.send(requests.toByteArray());
      await()
          .until(() -> {
            var refused = limitedNode.transport.stats().connectionsRefused();
            return refused.containsKey("slow_reader") || refused.containsKey("idle");
          });
      await().until(() -> limitedNode.transport.stats().clients() == 0);
    }
  }

  @Test
  void aFrameThatOnlyTricklesIsClosed() throws IOException {
    try (TestNode shortTimeoutNode =
            TestNode.start(
                9, config -> config.withLimits(TestNode.limits(TestNode.NEVER_MS, 1_000)));
        RawConnection connection = new RawConnection(shortTimeoutNode.port())) {
      connection.hello(clientHello());
      connection.read();
      connection.send(header(4_000_000, 0));
      await()
          .pollInterval(Duration.ofMillis(20))
          .until(() -> {
            if (shortTimeoutNode.transport.stats().connectionsRefused().containsKey("idle")) {
              return true;
            }
            try {
              connection.send(new byte[10]);
            } catch (IOException closedMeanwhile) {
              // The next poll sees why.
            }
            return false;
          });
    }
  }

  /** Sends corrupted and random bytes, both before and after the handshake. */
  @Test
  void randomDamageNeverDisturbsTheNode() throws IOException {
    Random random = new Random(20_261_124);
    List<byte[]> corpus = corpus();
    for (int round = 0; round < ROUNDS; round++) {
      try (RawConnection connection = connect()) {
        if (random.nextBoolean()) {
          connection.hello(clientHello());
        } else if (random.nextBoolean()) {
          connection.send(RawConnection.magic());
        }
        for (int i = random.nextInt(1, 5); i > 0; i--) {
          connection.send(damaged(corpus.get(random.nextInt(corpus.size())), random));
        }
      } catch (IOException e) {
        // Expected: the node closed the connection while the test was still sending.
      }
    }
    await().until(() -> nodes.get(0).transport.stats().clients() == 0);
    assertThat(nodes.get(0).transport.stats().inboundPeers()).isEqualTo(1);
    assertThat(nodes.get(0).received).isEmpty();
  }

  private static List<byte[]> corpus() {
    List<byte[]> corpus = new ArrayList<>();
    corpus.add(RawConnection.frame(FrameType.FRAME_TYPE_HELLO, clientHello()));
    corpus.add(
        RawConnection.bytes(
            Frames.request(UnpooledByteBufAllocator.DEFAULT, 1, 1_000, new byte[100])));
    corpus.add(
        RawConnection.bytes(
            Frames.request(UnpooledByteBufAllocator.DEFAULT, 2, 1_000, new byte[200_000])));
    corpus.add(new byte[0]);
    corpus.add(new byte[300]);
    byte[] frameOfFrames = new byte[1_000];
    Arrays.fill(frameOfFrames, (byte) 0x0b);
    corpus.add(frameOfFrames);
    return corpus;
  }

  private static byte[] damaged(byte[] original, Random random) {
    byte[] bytes = original.clone();
    switch (random.nextInt(4)) {
      case 0 -> random.nextBytes(bytes);
      case 1 -> bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length + 1));
      case 2 -> {
        for (int i = random.nextInt(8); i > 0 && bytes.length > 0; i--) {
          bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        }
      }
      default -> bytes = Arrays.copyOf(bytes, bytes.length + random.nextInt(50));
    }
    return bytes;
  }
}
