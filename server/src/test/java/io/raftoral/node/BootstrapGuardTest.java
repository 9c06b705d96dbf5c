package io.raftoral.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.driver.Transport;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.HandshakeObserver;
import io.raftoral.transport.NettyTransport;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.TransportConfig;
import io.raftoral.transport.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how long a node without data waits for an existing cluster before it bootstraps, in virtual
 * time.
 */
class BootstrapGuardTest {
  private record ScheduledTask(long atMs, Runnable task) {}

  private final int port = FreePorts.next();
  private final Map<String, NetworkAddress> peers =
      Map.of("n1", new NetworkAddress("127.0.0.1", port));
  private final NodeIdentity self = NodeIdentity.ofInitialMember("raft", "n1", peers);
  private final MemberTable members = new MemberTable("raft", "", 1, peers, self.roster().get());
  private final BootstrapGuard guard =
      new BootstrapGuard(
          self.identity(),
          members,
          new BootstrapGuard.Settings(BootstrapPolicy.MAJORITY, Duration.ofSeconds(2)));
  private final PriorityQueue<ScheduledTask> tasks =
      new PriorityQueue<>(Comparator.comparingLong(ScheduledTask::atMs));
  private long nowMs;

  @BeforeEach
  void listen() {
    guard.listening((delayMs, task) -> tasks.add(new ScheduledTask(nowMs + delayMs, task)));
  }

  private boolean mayBootstrapAt(long atMs) {
    while (tasks.element().atMs() <= atMs) {
      ScheduledTask next = tasks.remove();
      nowMs = next.atMs();
      next.task().run();
    }
    return guard.policy() != BootstrapPolicy.NEVER;
  }

  @Test
  void healthCheckDoesNotExtendTheWait() {
    guard.pendingHandshakesChanged(1);
    assertThat(mayBootstrapAt(1_999)).isFalse();
    guard.handshakeFailed();
    guard.pendingHandshakesChanged(0);
    assertThat(mayBootstrapAt(2_000)).isTrue();
  }

  @Test
  void pendingHandshakeExtendsTheWaitUntilItCompletes() {
    guard.pendingHandshakesChanged(1);
    assertThat(mayBootstrapAt(3_000)).isFalse();
    guard.pendingHandshakesChanged(0);
    assertThat(mayBootstrapAt(3_100)).isTrue();
  }

  @Test
  void timedOutHandshakeExtendsTheWaitUntilItsSenderCouldRedial() {
    guard.pendingHandshakesChanged(1);
    assertThat(mayBootstrapAt(3_000)).isFalse();
    guard.handshakeFailed();
    guard.pendingHandshakesChanged(0);
    assertThat(mayBootstrapAt(4_999)).isFalse();
    assertThat(mayBootstrapAt(5_100)).isTrue();
  }

  @Test
  void idleConnectionsDelayABootstrapByAtMostTenSeconds() {
    guard.pendingHandshakesChanged(1);
    assertThat(mayBootstrapAt(11_999)).isFalse();
    assertThat(mayBootstrapAt(12_000)).isTrue();
  }

  @Test
  void transportReportsAConnectionWithoutAHello() throws IOException {
    List<String> events = new CopyOnWriteArrayList<>();
    try (NettyTransport transport =
        new NettyTransport(
            TransportConfig.of("raft", "n1", 1, "127.0.0.1", port, members.peers()))) {
      transport.observeHandshakes(
          new HandshakeObserver() {
            @Override
            public void pendingHandshakesChanged(int count) {
              events.add(count + " pending");
            }

            @Override
            public void handshakeFailed() {
              events.add("failed");
            }
          });
      transport.start(new IgnoringReceiver(), (body, timeoutMs, reply) -> {});
      new Socket(InetAddress.getLoopbackAddress(), port).close();
      await()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(
              () -> assertThat(events).containsExactly("1 pending", "failed", "0 pending"));
    }
  }

  private static final class IgnoringReceiver implements Transport.Receiver {
    @Override
    public void received(long group, Message message) {}

    @Override
    public void unreachable(long node) {}

    @Override
    public void congested(long node, boolean congested) {}

    @Override
    public void snapshotLost(long group, long node) {}
  }

  @Test
  void firstStartSoonNamesTheMembersThatItWaitsFor() {
    NetworkAddress any = new NetworkAddress("127.0.0.1", port);
    Map<String, NetworkAddress> three = Map.of("n1", any, "n2", any, "n3", any);
    NodeIdentity first = NodeIdentity.ofInitialMember("raft", "n1", three);
    BootstrapGuard waiting =
        new BootstrapGuard(
            first.identity(),
            new MemberTable("raft", "", 1, three, first.roster().get()),
            new BootstrapGuard.Settings(BootstrapPolicy.ALL, Duration.ofSeconds(2)));
    List<Long> delaysMs = new ArrayList<>();
    waiting.listening((delayMs, task) -> delaysMs.add(delayMs));
    waiting.helloReceived(
        new HandshakeObserver.PeerHello(
            "n2", "", Map.of(1L, "n1", 2L, "n2", 3L, "n3"), List.of(any), false, false));

    assertThat(delaysMs).containsExactly(2_000L, 5_000L);
    assertThat(waiting.waitingFor()).contains("policy ALL", "Start [n3]");
  }
}
