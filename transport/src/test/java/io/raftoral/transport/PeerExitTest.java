package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FaultProxy;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests when the transport reports that a peer's process has exited. {@link TestNode#gone} records
 * these reports.
 */
@ExtendWith(LeakWatch.class)
class PeerExitTest {
  private final List<TestNode> nodes = TestNode.cluster(2, UnaryOperator.identity());
  private final TestNode observer = nodes.getFirst();
  private final TestNode peer = nodes.getLast();

  @AfterEach
  void close() {
    nodes.forEach(TestNode::close);
  }

  @Test
  void aPeerThatHasEndedIsReportedOnce() {
    peer.close();
    await().until(() -> !observer.gone.isEmpty());
    await().until(() -> observer.unreachable.size() > 5);
    assertThat(observer.gone).containsExactly(2L);
  }

  @Test
  void aPeerWhosePortIsClosedWhileItIsStillConnectedIsNotReported() {
    try (FaultProxy proxy = FaultProxy.inFrontOf(peer.port(), 1)) {
      SortedMap<Long, PeerAddress> peers = new TreeMap<>(TestNode.peers(nodes));
      peers.put(2L, new PeerAddress("n2", "127.0.0.1", proxy.port()));
      observer.transport.updatePeers(peers);
      await()
          .until(() -> proxy.connections() == 1 && observer.transport.stats().outboundLinks() == 1);
    }
    await().until(() -> observer.unreachable.size() > 5);
    assertThat(observer.gone).isEmpty();
  }

  @Test
  void aPeerThatTakesNewConnectionsIsNotReported() {
    try (FaultProxy proxy = FaultProxy.inFrontOf(peer.port(), 1)) {
      SortedMap<Long, PeerAddress> peers = new TreeMap<>(TestNode.peers(nodes));
      peers.put(2L, new PeerAddress("n2", "127.0.0.1", proxy.port()));
      observer.transport.updatePeers(peers);
      await()
          .until(() -> proxy.connections() == 1 && observer.transport.stats().outboundLinks() == 1);
      proxy.reset();
      await()
          .until(() -> proxy.connections() == 1 && observer.transport.stats().outboundLinks() == 1);
      assertThat(observer.gone).isEmpty();
    }
  }
}
