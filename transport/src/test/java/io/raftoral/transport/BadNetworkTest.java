package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.message.Message;
import io.raftoral.transport.testing.FaultProxy;
import io.raftoral.transport.testing.Faults;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests two nodes with a fault-injecting proxy on the link from node 1 to node 2. */
@ExtendWith(LeakWatch.class)
@Order(1)
class BadNetworkTest {
  private List<TestNode> nodes = List.of();
  private FaultProxy proxy = FaultProxy.inFrontOf(1, 1);

  @BeforeEach
  void start() {
    restart(TestNode.limits());
  }

  private void restart(TransportLimits limits) {
    nodes.forEach(TestNode::close);
    proxy.close();
    TransportLimits.Link smallBuffers =
        new TransportLimits.Link(
            16 << 10, 8 << 20, 1 << 20, 8 << 20, 8 << 20, 16 << 10, 32 << 10, 32 << 10);
    UnaryOperator<TransportConfig> change =
        config -> config.withLimits(limits.withLink(smallBuffers));
    nodes = List.of(TestNode.start(1, change), TestNode.start(2, change));
    proxy = FaultProxy.inFrontOf(nodes.get(1).port(), 42);
    sender()
        .transport
        .updatePeers(
            new TreeMap<>(
                java.util.Map.of(
                    1L, sender().address(), 2L, new PeerAddress("n2", "127.0.0.1", proxy.port()))));
    receiver().transport.updatePeers(TestNode.peers(nodes));
    nodes.forEach(node -> node.awaitLinks(1));
  }

  @AfterEach
  void close() {
    nodes.forEach(TestNode::close);
    proxy.close();
  }

  private TestNode sender() {
    return nodes.get(0);
  }

  private TestNode receiver() {
    return nodes.get(1);
  }

  private static Message heartbeat(long round) {
    return new Message.Heartbeat(1, 2, 3, 2, round);
  }

  @Test
  void aHeartbeatOvertakesAFloodOfAppends() {
    proxy.forward(Faults.rate(4 << 20));
    List<Message> flood = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      flood.add(NettyTransportTest.append(1, 2, 20_000, i));
    }
    sender().transport.send(1, flood);
    await().until(() -> !receiver().received.isEmpty());
    sender().send(heartbeat(1));

    await().until(() -> receiver().received.size() == 301);
    List<Message> order = receiver().received.stream().map(TestNode.Received::message).toList();
    assertThat(order.indexOf(heartbeat(1))).isLessThan(250);
    List<Message> appends = order.stream().filter(m -> m instanceof Message.AppendRequest).toList();
    assertThat(appends).isEqualTo(flood);
  }

  private static Message[] appendsOf6MiB() {
    return IntStream.range(0, 300)
        .mapToObj(i -> NettyTransportTest.append(1, 2, 20_000, i))
        .toArray(Message[]::new);
  }

  @Test
  void aSlowPeerIsCongestedUntilItsQueueDrains() {
    proxy.forward(Faults.rate(4 << 20));
    sender().send(appendsOf6MiB());
    assertThat(sender().congestion).containsExactly(true);
    assertThat(sender().transport.stats().congestedPeers()).isEqualTo(1);

    await().until(() -> receiver().received.size() == 300);
    assertThat(sender().congestion).containsExactly(true, false);
    assertThat(sender().transport.stats().congestedPeers()).isZero();
    assertThat(sender().transport.stats().messagesDropped()).isEmpty();
  }

  @Test
  void aDisconnectClearsCongestion() {
    proxy.forward(Faults.rate(200_000));
    sender().send(appendsOf6MiB());
    assertThat(sender().congestion).containsExactly(true);
    proxy.reset();
    await().until(() -> sender().congestion.size() == 2);
    assertThat(sender().congestion).containsExactly(true, false);
    assertThat(sender().unreachable)
        .as("the peer is reported unreachable before the congestion ends")
        .contains(2L);
  }

  @Test
  void appendsAndHeartbeatsOvertakeASnapshot() {
    proxy.forward(Faults.rate(4 << 20));
    Message snapshot =
        new Message.InstallSnapshot(
            1,
            2,
            3,
            new io.raftoral.raft.message.Snapshot(
                new io.raftoral.raft.message.SnapshotMetadata(
                    9, 2, io.raftoral.raft.membership.ConfState.ofVoters(List.of(1L, 2L))),
                new byte[4 << 20]));
    sender().send(snapshot);
    await().until(() -> sender().transport.stats().framesSent() > 5);
    sender().send(NettyTransportTest.append(1, 2, 50_000, 1), heartbeat(1));

    await().until(() -> receiver().received.size() == 3);
    assertThat(
            receiver().received.stream()
                .map(received -> received.message().getClass().getSimpleName()))
        .containsExactly("Heartbeat", "AppendRequest", "InstallSnapshot");
  }

  @Test
  @Tag("long")
  void aHalfOpenConnectionIsFoundAndReplaced() {
    restart(TestNode.limits(1_500, 2_000));
    proxy.both(Faults.SWALLOW);
    await().until(() -> sender().unreachable.contains(2L));
    proxy.heal();
    sender().awaitLinks(1);
    sender().send(heartbeat(4));
    await().until(() -> receiver().received.contains(new TestNode.Received(1, heartbeat(4))));
  }

  @Test
  @Tag("long")
  void detectsAOneWayPartition() {
    restart(TestNode.limits(1_500, 2_000));
    proxy.backward(Faults.SWALLOW);
    await().until(() -> sender().unreachable.contains(2L));
    proxy.heal();
    sender().awaitLinks(1);
  }

  @Test
  void reconnectsAfterAResetAndReportsTheLostSnapshot() {
    proxy.forward(Faults.rate(200_000));
    sender()
        .send(
            new Message.InstallSnapshot(
                1,
                2,
                3,
                new io.raftoral.raft.message.Snapshot(
                    new io.raftoral.raft.message.SnapshotMetadata(
                        9, 2, io.raftoral.raft.membership.ConfState.ofVoters(List.of(1L, 2L))),
                    new byte[4 << 20])));
    await().until(() -> sender().transport.stats().framesSent() > 5);
    proxy.reset();

    await().until(() -> sender().lostSnapshots.contains(1L));
    proxy.heal();
    sender().awaitLinks(1);
    sender().send(heartbeat(5));
    await().until(() -> receiver().received.contains(new TestNode.Received(1, heartbeat(5))));
  }

  @Test
  void aPartitionHealsWithoutHelp() {
    proxy.cut();
    await().until(() -> sender().transport.stats().outboundLinks() == 0);
    sender().send(heartbeat(1));
    assertThat(sender().transport.stats().messagesDropped()).containsKey("not_connected");
    proxy.heal();
    sender().awaitLinks(1);
  }

  @Test
  void aDelayedLinkStaysUp() {
    proxy.both(Faults.delay(50, 50));
    for (int i = 0; i < 20; i++) {
      sender().send(heartbeat(i));
    }
    await().until(() -> receiver().received.size() == 20);
    assertThat(sender().unreachable).isEmpty();
  }
}
