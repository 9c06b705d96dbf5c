package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.raftoral.proto.MessageKind;
import io.raftoral.proto.RaftCodec;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.Hello;
import io.raftoral.proto.v1.Role;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests that a node survives admitted peers that send malformed bodies in frames with valid lengths
 * and checksums, and floods of connections without a handshake. {@code -Draftoral.fuzz.rounds=N}
 * lengthens the test.
 */
@ExtendWith(LeakWatch.class)
@Isolated // One test measures the allocator of the whole JVM.
class HostilePeerTest {
  private static final int ROUNDS = 4 * Integer.getInteger("raftoral.fuzz.rounds", 150);
  private static final int FRAMES = 8;

  private TestNode node = new TestNode(TestNode.config(1));
  private TestNode healthyPeer = new TestNode(TestNode.config(2));

  @BeforeEach
  void start() {
    node = TestNode.start(1, UnaryOperator.identity());
    healthyPeer = TestNode.start(2, UnaryOperator.identity());
    // No node runs as n3, so the test can use that identity.
    TreeMap<Long, PeerAddress> peers = new TreeMap<>(TestNode.peers(List.of(node, healthyPeer)));
    peers.put(3L, new PeerAddress("n3", "127.0.0.1", 1));
    node.transport.updatePeers(peers);
    healthyPeer.transport.updatePeers(peers);
    healthyPeer.awaitLinks(1);
  }

  /** Checks that the two real nodes still exchange messages. */
  @AfterEach
  void theOthersAreUnharmed() {
    try {
      Message heartbeat = new Message.Heartbeat(2, 1, 3, 2, 99);
      healthyPeer.send(heartbeat);
      await().until(() -> node.received.contains(new TestNode.Received(1, heartbeat)));
    } finally {
      node.close();
      healthyPeer.close();
    }
  }

  private static Hello peer(long incarnation) {
    return HandshakeTest.peer().setNodeId(3).setNodeName("n3").setIncarnation(incarnation).build();
  }

  private static byte[] frame(FrameType type, byte[] body) {
    byte[] typeAndBody =
        ByteBuffer.allocate(1 + body.length).put((byte) type.getNumber()).put(body).array();
    CRC32C crc = new CRC32C();
    crc.update(typeAndBody);
    return ByteBuffer.allocate(8 + typeAndBody.length)
        .putInt(typeAndBody.length)
        .putInt((int) crc.getValue())
        .put(typeAndBody)
        .array();
  }

  /** Returns valid frame bodies of peers and clients. */
  private static List<Map.Entry<FrameType, byte[]>> corpus() {
    ConfState members = ConfState.ofVoters(List.of(1L, 2L, 3L));
    List<Message> messages =
        List.of(
            NettyTransportTest.append(3, 1, 300, 7),
            new Message.Heartbeat(3, 1, 3, 2, 1),
            new Message.SnapshotPart(3, 1, 9, 2, new byte[9], new byte[9], new byte[900], 7),
            new Message.InstallSnapshot(
                3, 1, 3, new Snapshot(new SnapshotMetadata(9, 2, members), new byte[50])));
    List<Map.Entry<FrameType, byte[]>> corpus = new ArrayList<>();
    for (Message message : messages) {
      byte[] batch =
          RawConnection.bytes(
              MessageFrames.batch(
                  UnpooledByteBufAllocator.DEFAULT,
                  List.of(
                      new SendQueues.Queued(
                          1, message, MessageKind.of(message), RaftCodec.sizeOf(message)))));
      corpus.add(
          Map.entry(
              FrameType.FRAME_TYPE_MESSAGES, java.util.Arrays.copyOfRange(batch, 9, batch.length)));
      corpus.add(
          Map.entry(
              FrameType.FRAME_TYPE_FRAGMENT, java.util.Arrays.copyOfRange(batch, 9, batch.length)));
    }
    byte[] request =
        RawConnection.bytes(
            Frames.request(UnpooledByteBufAllocator.DEFAULT, 1, 1_000, new byte[100]));
    corpus.add(
        Map.entry(
            FrameType.FRAME_TYPE_REQUEST,
            java.util.Arrays.copyOfRange(request, 9, request.length)));
    corpus.add(Map.entry(FrameType.FRAME_TYPE_PING, new byte[0]));
    corpus.add(Map.entry(FrameType.FRAME_TYPE_REPLY, new byte[30]));
    return corpus;
  }

  /** Returns a copy with changed bytes, excessive nesting or counts, or a truncated end. */
  private static byte[] mutated(byte[] body, Random random) {
    byte[] bytes = body.clone();
    for (int i = random.nextInt(5); i > 0 && bytes.length > 0; i--) {
      int at = random.nextInt(Math.min(bytes.length, 60));
      switch (random.nextInt(4)) {
        case 0 -> bytes[at] = (byte) random.nextInt(256);
        case 1 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
        case 2 -> bytes[at] = (byte) 0xff;
        default -> java.util.Arrays.fill(bytes, at, Math.min(bytes.length, at + 12), (byte) 0x0a);
      }
    }
    return random.nextInt(6) == 0
        ? java.util.Arrays.copyOf(bytes, random.nextInt(bytes.length + 1))
        : bytes;
  }

  @Test
  void malformedBodiesCloseOnlyTheirOwnConnection() throws IOException {
    Random random = new Random(20_261_217);
    List<Map.Entry<FrameType, byte[]>> corpus = corpus();
    for (int round = 1; round <= ROUNDS; round++) {
      try (RawConnection connection = new RawConnection(node.port())) {
        boolean asPeer = random.nextInt(4) > 0;
        connection.hello(
            asPeer
                ? peer(round)
                : Hello.newBuilder()
                    .setMinVersion(1)
                    .setMaxVersion(1)
                    .setRole(Role.ROLE_CLIENT)
                    .build());
        for (int i = 0; i < FRAMES; i++) {
          Map.Entry<FrameType, byte[]> sample = corpus.get(random.nextInt(corpus.size()));
          connection.send(frame(sample.getKey(), mutated(sample.getValue(), random)));
        }
      } catch (IOException e) {
        // Expected: the node closed the connection while the test was still sending.
      }
    }
    await()
        .until(() ->
            node.transport.stats().inboundPeers() == 1 && node.transport.stats().clients() == 0);
    assertThat(node.transport.stats().connectionsRefused().getOrDefault("malformed", 0L))
        .isPositive();
    // No delivered message has a forged sender or another recipient.
    assertThat(node.received)
        .isNotEmpty()
        .allMatch(received -> received.message().from() != 2 && received.message().to() == 1);
  }

  @Test
  void aHandshakeFloodUsesBoundedMemory() throws IOException {
    int maxPending = TestNode.limits().admission().maxPendingHandshakes();
    long baselineBytes = usedBytes();
    byte[] partialBody = new byte[50_000];
    List<RawConnection> flood = new ArrayList<>();
    try {
      long peakBytes = 0;
      for (int i = 0; i < 1_200; i++) {
        RawConnection connection = new RawConnection(node.port());
        flood.add(connection);
        try {
          connection.send(
              RawConnection.magic(),
              ByteBuffer.allocate(8).putInt(60_000).putInt(0).array(),
              partialBody);
        } catch (IOException e) {
          // Already evicted by later connections.
        }
        peakBytes = Math.max(peakBytes, usedBytes() - baselineBytes);
      }
      // The node may buffer 0.5 MB of the 60 MB sent, but the allocator retains chunks of about 1
      // MB.
      assertThat(peakBytes)
          .as("bytes held for %d pending handshakes", maxPending)
          .isLessThan(8 << 20);
      // On a slow node, the last connections may still be in the accept backlog.
      await()
          .until(
              () -> node.transport.stats().connectionsRefused().getOrDefault("too_many", 0L) > 600);
    } finally {
      for (RawConnection connection : flood) {
        connection.close();
      }
    }
  }

  private static long usedBytes() {
    var metric = ((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT).metric();
    return metric.usedDirectMemory() + metric.usedHeapMemory();
  }
}
