package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.proto.v1.Hello;
import io.raftoral.transport.tls.CertificateIdentity;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A process that a node refuses has no effect on that node, whoever restarts. */
class DuplicateProcessTest {
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  @TempDir private Path marks;
  private final List<TestNode> started = new ArrayList<>();
  private final AtomicInteger observedHellos = new AtomicInteger();

  @AfterEach
  void close() {
    started.forEach(TestNode::close);
  }

  private TestNode start(long id, long incarnation, String directory) {
    return start(TestNode.config(id).withIncarnation(incarnation), directory);
  }

  private TestNode start(TransportConfig config, String directory) {
    TestNode node = new TestNode(config.withLimits(TestNode.limits()));
    started.add(node);
    node.transport.storeDuplicateMarkIn(marks.resolve(directory));
    node.transport.observeHandshakes(
        new HandshakeObserver() {
          @Override
          public void helloReceived(PeerHello hello) {
            observedHellos.incrementAndGet();
          }
        });
    node.transport.start(node, (body, timeoutMs, reply) -> reply.send(body));
    return node;
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(DEADLINE).pollInterval(Duration.ofMillis(10)).until(condition);
  }

  private static void dial(TestNode from, TestNode to) {
    from.transport.updatePeers(TestNode.peers(List.of(to)));
  }

  private static void connect(TestNode one, TestNode other) {
    dial(one, other);
    dial(other, one);
    until(() -> one.transport.disconnectedPeers() + other.transport.disconnectedPeers() == 0);
  }

  /** Returns whether node 1 serves a request on each of the sender's channels. */
  private static List<Boolean> served(TestNode sender) {
    return Stream.of(sender.transport.requestChannel(1), sender.transport.controlChannel(1))
        .map(channel ->
            channel.request(new byte[1], DEADLINE).handle((_, failure) -> failure == null).join())
        .toList();
  }

  /** The copy is the older process, so that a pause of the member cannot let it in. */
  private TestNode startRefusedCopy(TestNode node) {
    TestNode copy = start(2, 1, "copy");
    dial(copy, node);
    until(() -> Files.exists(marks.resolve("copy")));
    return copy;
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void aCopyStaysRefusedWhileTheMemberIsDown(boolean copyRestarts, boolean nodeRestarts) {
    TestNode node = start(1, 1, "node");
    TestNode member = start(2, 5, "member");
    connect(node, member);
    int hellos = observedHellos.get();
    TestNode copy = startRefusedCopy(node);
    assertThat(served(copy)).containsOnly(false);
    assertThat(served(member)).containsOnly(true);

    member.close();
    if (copyRestarts) {
      copy.close();
      copy = start(2, 9, "copy");
    }
    if (nodeRestarts) {
      node.close();
      node = start(1, 2, "node");
      dial(node, member);
    }
    dial(copy, node);
    NettyTransport transport = node.transport;
    until(() -> transport.impostors().toString().contains("n2 is not connected"));

    assertThat(served(copy)).containsOnly(false);
    assertThat(transport.isConnected(2)).isFalse();
    assertThat(observedHellos).hasValue(hellos);

    // A replacement with an empty disk needs no operator, even at an unknown address.
    TestNode replacement = start(2, 7, "replacement");
    dial(replacement, node);
    until(() -> transport.isConnected(2));
    assertThat(served(replacement)).containsOnly(true);
  }

  @Test
  void movingTheMemberAdmitsTheCopyAndEndsTheRequestsOfTheFormerProcess() {
    TestNode node = start(1, 1, "node");
    TestNode member = start(2, 5, "member");
    connect(node, member);
    assertThat(served(member)).containsOnly(true);
    TestNode copy = startRefusedCopy(node);

    connect(node, copy);

    until(() -> Files.notExists(marks.resolve("copy")) && Files.exists(marks.resolve("member")));
    assertThat(served(copy)).containsOnly(true);
    assertThat(served(member)).containsOnly(false);
  }

  @Test
  void twoMarkedNodesConnectToEachOther() throws Exception {
    Files.writeString(marks.resolve("one"), "2");
    Files.writeString(marks.resolve("two"), "1");

    connect(start(1, 1, "one"), start(2, 1, "two"));

    until(() -> Files.notExists(marks.resolve("one")) && Files.notExists(marks.resolve("two")));
  }

  @Test
  void aNodeOfAnotherRestoreCannotSendRequests() {
    TestNode node = start(1, 1, "node");
    TestNode restored = start(TestNode.config(2).withOrigin("4f0c2a91"), "restored");
    dial(node, restored);
    dial(restored, node);

    assertThat(served(restored)).containsOnly(false);
  }

  @Test
  void aRemovedNodeWhoseNameWasReusedCanAskAboutItsRemoval() {
    TestNode node = start(1, 1, "node");
    TestNode successor =
        start(
            TransportConfig.of(TestNode.CLUSTER, "n2", 3, "127.0.0.1", 0, new TreeMap<>()),
            "successor");
    node.transport.updatePeers(
        new TreeMap<>(Map.of(3L, new PeerAddress("n2", "127.0.0.1", successor.port()))));
    TestNode removed = start(2, 1, "removed");
    dial(removed, node);

    assertThat(served(removed)).containsOnly(true);
  }

  @Test
  void aRequestConnectionThatNamesAMembersProcessNeedsThatMembersCertificate() throws Exception {
    Hello hello = Handshake.clientHello(TestNode.CLUSTER, "n2").toBuilder().setNodeId(2).build();
    TransportConfig self = TestNode.config(1);

    Handshake.checkHelloCertificate(CertificateIdentity.node(TestNode.CLUSTER, "n2"), hello, self);
    assertThatThrownBy(() ->
            Handshake.checkHelloCertificate(
                CertificateIdentity.client(TestNode.CLUSTER, "n2"), hello, self))
        .hasMessageContaining("does not authorize");
  }
}
