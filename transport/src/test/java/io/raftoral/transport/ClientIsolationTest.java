package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.message.Message;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * However long client requests occupy a node, its heartbeats and lease renewals pass. One request
 * that does not return stands for a burst.
 */
@ExtendWith(LeakWatch.class)
class ClientIsolationTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final byte SLOW = 0;
  private static final byte DEFERRED = 1;
  private static final byte RENEWAL = 2;

  private final CompletableFuture<Boolean> occupied = new CompletableFuture<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final CompletableFuture<RequestHandler.Reply> deferred = new CompletableFuture<>();
  private final TestNode first = TestNode.start(1, UnaryOperator.identity(), this::handle);
  private final TestNode second = TestNode.start(2, UnaryOperator.identity(), this::handle);

  private void handle(byte[] body, long unusedTimeoutMs, RequestHandler.Reply reply) {
    switch (body[0]) {
      case SLOW -> occupyThread();
      case DEFERRED -> deferred.complete(reply);
      default -> reply.send(body);
    }
  }

  private void occupyThread() {
    occupied.complete(true);
    released.join();
  }

  @BeforeEach
  void connect() {
    List<TestNode> nodes = List.of(first, second);
    nodes.forEach(node -> node.transport.updatePeers(TestNode.peers(nodes)));
    nodes.forEach(node -> node.awaitLinks(1));
  }

  @AfterEach
  void close() {
    released.complete(true);
    first.close();
    second.close();
  }

  private void assertMembersCommunicate() {
    assertThat(occupied).succeedsWithin(TIMEOUT);
    first.send(new Message.Heartbeat(1, 2, 5, 7, 1));
    second.send(new Message.Heartbeat(2, 1, 5, 7, 1));
    await().atMost(TIMEOUT).until(() -> !first.received.isEmpty() && !second.received.isEmpty());
    assertThat(first.transport.controlChannel(2).request(new byte[] {RENEWAL}, TIMEOUT))
        .succeedsWithin(TIMEOUT);
    assertThat(second.transport.controlChannel(1).request(new byte[] {RENEWAL}, TIMEOUT))
        .succeedsWithin(TIMEOUT);
  }

  @Test
  void requestsOfClientsDoNotDelayMembers() {
    try (NettyRequestChannel client =
        NettyRequestChannel.connect("127.0.0.1", first.port(), "", Security.loopbackOnly())) {
      var ignored = client.request(new byte[] {SLOW}, TIMEOUT);
      assertMembersCommunicate();
      released.complete(true);
    }
  }

  @Test
  void forwardedRequestsDoNotDelayMembers() {
    var ignored = first.transport.requestChannel(2).request(new byte[] {SLOW}, TIMEOUT);
    assertMembersCommunicate();
  }

  @Test
  void responsesToForwardedRequestsDoNotDelayMembers() {
    var ignored =
        first
            .transport
            .requestChannel(2)
            .request(new byte[] {DEFERRED}, TIMEOUT)
            .thenRun(this::occupyThread);
    deferred.join().send(new byte[1]);
    assertMembersCommunicate();
  }
}
