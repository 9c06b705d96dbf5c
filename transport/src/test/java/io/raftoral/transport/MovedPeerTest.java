package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.message.Message;
import io.raftoral.transport.testing.FaultProxy;
import io.raftoral.transport.testing.Faults;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Node 2 runs at 127.0.0.1, while node 1 dials 127.0.0.2, as with a stale DNS cache. No transport
 * timeout expires during a test, so the nodes reconnect only if they detect the move.
 */
@ExtendWith(LeakWatch.class)
@EnabledOnOs(OS.LINUX)
class MovedPeerTest {
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  private final TestNode node1 = start(1, 0, 1);
  private TestNode node2 = start(2, 0, 1);
  private InetAddress oldAddress = InetAddress.getLoopbackAddress();

  private static TestNode start(long id, int port, long incarnation) {
    TestNode node =
        new TestNode(
            TransportConfig.of(TestNode.CLUSTER, "n" + id, id, "127.0.0.1", port, new TreeMap<>())
                .withLimits(TestNode.limits())
                .withIncarnation(incarnation));
    node.transport.start(node, (body, timeoutMs, reply) -> reply.send(body));
    return node;
  }

  @BeforeEach
  void findOldAddress() throws IOException {
    oldAddress = InetAddress.getByName("127.0.0.2");
  }

  @AfterEach
  void close() {
    node1.close();
    node2.close();
  }

  private void oneLooksForTwoAtItsOldAddress(int port) {
    node1.transport.updatePeers(
        new TreeMap<>(
            Map.of(
                1L,
                node1.address(),
                2L,
                new PeerAddress("n2", oldAddress.getHostAddress(), port))));
  }

  private void twoConnects() {
    node2.transport.updatePeers(new TreeMap<>(Map.of(1L, node1.address(), 2L, node2.address())));
  }

  private void assertOneReachesTwo() {
    Message heartbeat = new Message.Heartbeat(1, 2, 3, 2, 1);
    await()
        .atMost(DEADLINE)
        .until(() -> {
          node1.send(heartbeat);
          return !node2.received.isEmpty();
        });
    CompletableFuture<byte[]> response =
        node1.transport.requestChannel(2).request(new byte[] {1}, DEADLINE);
    assertThat(response).succeedsWithin(DEADLINE).isEqualTo(new byte[] {1});
  }

  @Test
  void dialsAMovedPeerAtItsSourceAddress() {
    oneLooksForTwoAtItsOldAddress(node2.port());
    await().until(() -> !node1.unreachable.isEmpty());
    twoConnects();
    assertOneReachesTwo();
  }

  @Test
  void reachesAMovedPeerWhileItsOldAddressIsUnresponsive() throws IOException {
    try (ServerSocket unresponsiveServer = new ServerSocket(node2.port(), 10, oldAddress)) {
      oneLooksForTwoAtItsOldAddress(node2.port());
      try (Socket _ = unresponsiveServer.accept()) {
        twoConnects();
        assertOneReachesTwo();
      }
    }
  }

  @Test
  void aChannelThatIsCreatedDuringAMoveDoesNotKeepTheOldAddress() throws Exception {
    oneLooksForTwoAtItsOldAddress(node2.port());
    Field running = NettyTransport.class.getDeclaredField("running");
    running.setAccessible(true);
    NodeContext context = (NodeContext) running.get(node1.transport);
    Thread caller = Thread.currentThread();
    Thread mover =
        new Thread(() ->
            node1.transport.updatePeers(
                new TreeMap<>(Map.of(1L, node1.address(), 2L, node2.address()))));
    context.links =
        new TreeMap<>(context.links) {
          @Override
          public @Nullable PeerLink get(Object id) {
            if (caller.equals(Thread.currentThread())) {
              mover.start();
              await()
                  .atMost(DEADLINE)
                  .until(() -> !mover.isAlive() || mover.getState() == Thread.State.BLOCKED);
            }
            return super.get(id);
          }
        };

    var _ = node1.transport.requestChannel(2);
    mover.join();

    twoConnects();
    assertOneReachesTwo();
  }

  @Test
  void reachesARestartedPeerWhileTheOldConnectionHangs() {
    try (FaultProxy oldHost = FaultProxy.inFrontOf(node2.port(), 1, oldAddress)) {
      oneLooksForTwoAtItsOldAddress(oldHost.port());
      twoConnects();
      await().until(() -> node1.transport.stats().outboundLinks() == 1);
      oldHost.both(Faults.SWALLOW);
      node2.transport.kill();

      node2 = start(2, oldHost.port(), 2);
      twoConnects();
      assertOneReachesTwo();
    }
  }
}
