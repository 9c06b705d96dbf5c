package io.raftoral.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.raftoral.transport.RequestFailedException.Reason;
import io.raftoral.transport.testing.FreePorts;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests client requests: responses, rejections, and whether a failed request may have been
 * executed.
 */
@ExtendWith(LeakWatch.class)
class RequestTest {
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);

  private final List<AutoCloseable> resources = new ArrayList<>();

  /** Requests that the handler has left unanswered. */
  private final Queue<RequestHandler.Reply> unanswered = new ConcurrentLinkedQueue<>();

  private final RequestHandler unresponsiveHandler =
      (body, timeoutMs, reply) -> unanswered.add(reply);

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  private TestNode node(UnaryOperator<TransportConfig> change, RequestHandler handler) {
    TestNode node = TestNode.start(1, change, handler);
    resources.add(node);
    return node;
  }

  private TestNode echo() {
    return node(UnaryOperator.identity(), (body, timeoutMs, reply) -> reply.send(body));
  }

  private NettyRequestChannel channel(int port, String cluster, TransportLimits limits) {
    NettyRequestChannel channel =
        NettyRequestChannel.connect("127.0.0.1", port, cluster, Security.loopbackOnly(), limits);
    resources.add(channel);
    return channel;
  }

  private NettyRequestChannel channel(TestNode node) {
    return channel(node.port());
  }

  private NettyRequestChannel channel(int port) {
    return channel(port, "", TransportLimits.defaults());
  }

  private static UnaryOperator<TransportConfig> requests(TransportLimits.Requests limits) {
    return config -> config.withLimits(config.limits().withRequests(limits));
  }

  private static RequestFailedException failure(CompletableFuture<byte[]> response) {
    CompletionException failure = catchThrowableOfType(CompletionException.class, response::join);
    if (failure.getCause() instanceof RequestFailedException cause) {
      return cause;
    }
    throw new AssertionError("no RequestFailedException", failure);
  }

  private static void assertFailed(
      CompletableFuture<byte[]> response, Reason reason, boolean maybeExecuted) {
    RequestFailedException failure = failure(response);
    assertThat(failure.reason()).as(failure.getMessage()).isEqualTo(reason);
    assertThat(failure.maybeExecuted()).as(failure.getMessage()).isEqualTo(maybeExecuted);
  }

  @Test
  void aBurstOfLargeResponsesDoesNotCloseTheConnection() {
    TestNode node =
        node(
            requests(new TransportLimits.Requests(1 << 20, 100, 100, 1 << 26, 4 << 20)),
            (body, timeoutMs, reply) -> {
              // Responds to all at once.
              unanswered.add(reply);
              if (unanswered.size() == 32) {
                unanswered.forEach(each -> each.send(new byte[1 << 20]));
              }
            });
    NettyRequestChannel channel = channel(node);
    List<CompletableFuture<String>> outcomes = new ArrayList<>();
    for (int i = 0; i < 32; i++) {
      outcomes.add(
          channel
              .request(new byte[1], LONG_TIMEOUT)
              .handle((_, failed) ->
                  failed instanceof RequestFailedException known
                      ? known.reason().name()
                      : "served"));
    }

    assertThat(outcomes).extracting(CompletableFuture::join).containsOnly("served", "FAILED");
    assertThat(node.transport.stats().connectionsRefused()).isEmpty();
  }

  @Test
  void concurrentRequestsReceiveTheirOwnResponses() throws InterruptedException {
    NettyRequestChannel channel = channel(echo());
    List<CompletableFuture<byte[]>> responses = new ArrayList<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
      List<java.util.concurrent.Callable<List<CompletableFuture<byte[]>>>> tasks =
          new ArrayList<>();
      for (int t = 0; t < 4; t++) {
        int thread = t;
        tasks.add(() -> {
          List<CompletableFuture<byte[]>> threadResponses = new ArrayList<>();
          for (int i = 0; i < 200; i++) {
            threadResponses.add(channel.request((thread + "/" + i).getBytes(UTF_8), LONG_TIMEOUT));
          }
          return threadResponses;
        });
      }
      threads.invokeAll(tasks).forEach(task -> responses.addAll(task.resultNow()));
    }
    for (int i = 0; i < responses.size(); i++) {
      assertThat(new String(responses.get(i).join(), UTF_8)).isEqualTo(i / 200 + "/" + i % 200);
    }
  }

  @Test
  void aChannelIsClosedWhenCloseReturns() {
    TestNode node = echo();
    EventLoop loop = EventLoops.create("client");
    resources.add(() -> EventLoops.shutdown(loop));
    ChannelGroup connections = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);
    NettyRequestChannel channel =
        new NettyRequestChannel(
            loop,
            connections,
            () -> {},
            new PeerAddressResolver("127.0.0.1", node.port()),
            "",
            "client",
            Security.loopbackOnly(),
            TransportLimits.defaults());
    channel.request("x".getBytes(UTF_8), LONG_TIMEOUT).join();
    assertThat(connections.size()).isEqualTo(1);

    channel.close();

    assertThat(connections.size()).isZero();
  }

  @Test
  void responsesMayArriveOutOfOrder() {
    NettyRequestChannel channel = channel(node(UnaryOperator.identity(), unresponsiveHandler));
    CompletableFuture<byte[]> first = channel.request("1".getBytes(UTF_8), LONG_TIMEOUT);
    CompletableFuture<byte[]> second = channel.request("2".getBytes(UTF_8), LONG_TIMEOUT);
    await().until(() -> unanswered.size() == 2);
    RequestHandler.Reply firstReply = unanswered.remove();
    unanswered.remove().send("two".getBytes(UTF_8));
    assertThat(second.join()).isEqualTo("two".getBytes(UTF_8));
    assertThat(first).isNotDone();
    firstReply.send("one".getBytes(UTF_8));
    assertThat(first.join()).isEqualTo("one".getBytes(UTF_8));
  }

  @Test
  void largeBodiesPassBothWays() {
    byte[] body = new byte[3_000_000];
    new java.util.Random(1).nextBytes(body);
    assertThat(channel(echo()).request(body, LONG_TIMEOUT).join()).isEqualTo(body);
  }

  @Test
  void aRefusedConnectionFailsTheRequestAsNotExecuted() {
    CompletableFuture<byte[]> response =
        channel(FreePorts.next()).request(new byte[1], LONG_TIMEOUT);
    assertFailed(response, Reason.UNREACHABLE, false);
  }

  @Test
  void anotherClusterRefusesBeforeAnythingIsExecuted() {
    CompletableFuture<byte[]> response =
        channel(echo().port(), "other", TransportLimits.defaults())
            .request(new byte[1], LONG_TIMEOUT);
    assertFailed(response, Reason.REFUSED, false);
    assertThat(failure(response)).hasMessageContaining("'other'").hasMessageContaining("'test'");
  }

  @Test
  void aTimeoutAfterSendingMayHaveBeenExecuted() {
    NettyRequestChannel channel = channel(node(UnaryOperator.identity(), unresponsiveHandler));
    timeOutAfterSending(channel);
    assertThat(unanswered).hasSize(1);
  }

  @Test
  void requestsTimeOutWhateverTheOrderOfTheirDeadlines() {
    NettyRequestChannel channel = channel(node(UnaryOperator.identity(), unresponsiveHandler));
    CompletableFuture<byte[]> patient = channel.request(new byte[1], Duration.ofHours(1));
    CompletableFuture<byte[]> later = channel.request(new byte[1], Duration.ofMillis(150));
    CompletableFuture<byte[]> sooner = channel.request(new byte[1], Duration.ofMillis(50));

    assertThat(failure(sooner).reason()).isEqualTo(Reason.TIMED_OUT);
    assertThat(failure(later).reason()).isEqualTo(Reason.TIMED_OUT);
    assertThat(patient).isNotDone();
  }

  /** Repeats a request until it has timed out after it was sent, rather than while connecting. */
  private void timeOutAfterSending(NettyRequestChannel channel) {
    await()
        .untilAsserted(() ->
            assertFailed(
                channel.request(new byte[1], Duration.ofMillis(100)), Reason.TIMED_OUT, true));
    await().until(() -> !unanswered.isEmpty());
  }

  @Test
  void aTimeoutDuringTheHandshakeFailsTheRequestAsNotExecuted() throws Exception {
    // The socket's backlog accepts connections, but nothing answers the handshake.
    try (ServerSocket unresponsiveServer =
        new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      NettyRequestChannel channel = channel(unresponsiveServer.getLocalPort());
      assertFailed(channel.request(new byte[1], Duration.ofMillis(200)), Reason.TIMED_OUT, false);
    }
  }

  @Test
  void reportsThatThePortSpeaksHttp() throws Exception {
    try (ServerSocket web = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      CompletableFuture<byte[]> response =
          channel(web.getLocalPort()).request(new byte[1], LONG_TIMEOUT);
      try (Socket client = web.accept()) {
        client.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(UTF_8));
        assertThat(catchThrowableOfType(CompletionException.class, response::join))
            .hasMessageContaining("speaks HTTP");
      }
    }
  }

  @Test
  void aNodeCrashLeavesTheOutcomeUnknownAndTheChannelUsable() {
    TestNode node = node(TestNode::restartable, unresponsiveHandler);
    int port = node.port();
    NettyRequestChannel channel = channel(node);
    CompletableFuture<byte[]> response = channel.request(new byte[1], LONG_TIMEOUT);
    await().until(() -> unanswered.size() == 1);
    node.transport.kill();
    assertFailed(response, Reason.CONNECTION_LOST, true);
    assertFailed(channel.request(new byte[1], LONG_TIMEOUT), Reason.UNREACHABLE, false);

    TestNode restartedNode =
        new TestNode(
            TransportConfig.of("test", "n1", 1, "127.0.0.1", port, new java.util.TreeMap<>()));
    resources.add(restartedNode);
    restartedNode.transport.start(restartedNode, (body, timeoutMs, reply) -> reply.send(body));
    assertThat(channel.request(new byte[7], LONG_TIMEOUT).join()).hasSize(7);
  }

  @Test
  void longPollsDoNotCountTowardsTheTotal() {
    TestNode node =
        node(
            requests(new TransportLimits.Requests(1 << 20, 100, 2, 1 << 20, 1 << 20)),
            (body, timeoutMs, reply) -> {
              if (body.length == 1) {
                reply.markLongPoll();
              } else {
                reply.send(body);
              }
            });
    NettyRequestChannel channel = channel(node);
    for (int i = 0; i < 10; i++) {
      assertThat(channel.request(new byte[1], LONG_TIMEOUT)).isNotDone();
    }

    assertThat(channel.request(new byte[2], LONG_TIMEOUT).join()).hasSize(2);
  }

  @Test
  void tooManyOutstandingRequestsOfAConnectionAreRefusedRetryably() {
    TestNode node =
        node(
            requests(new TransportLimits.Requests(1 << 20, 3, 100, 1 << 20, 1 << 20)),
            unresponsiveHandler);
    NettyRequestChannel channel = channel(node);
    List<CompletableFuture<byte[]>> served = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      served.add(channel.request(new byte[1], LONG_TIMEOUT));
    }
    assertFailed(channel.request(new byte[1], LONG_TIMEOUT), Reason.OVERLOADED, false);
    assertThat(node.transport.stats().requestsRefused()).containsEntry("overloaded", 1L);
    await().until(() -> unanswered.size() == 3);
    unanswered.forEach(reply -> reply.send(new byte[0]));
    served.forEach(CompletableFuture::join);
    unanswered.clear();
    CompletableFuture<byte[]> next = channel.request(new byte[1], LONG_TIMEOUT);
    await().until(() -> unanswered.size() == 1);
    unanswered.remove().send(new byte[0]);
    next.join();
    assertThat(node.transport.stats().requestsOutstanding()).isZero();
  }

  @Test
  void tooManyOutstandingRequestsOfAllConnectionsAreRefusedRetryably() {
    TestNode node =
        node(
            requests(new TransportLimits.Requests(1 << 20, 3, 4, 1 << 20, 1 << 20)),
            unresponsiveHandler);
    NettyRequestChannel firstChannel = channel(node);
    NettyRequestChannel secondChannel = channel(node);
    for (int i = 0; i < 2; i++) {
      assertThat(firstChannel.request(new byte[1], LONG_TIMEOUT)).isNotNull();
      assertThat(secondChannel.request(new byte[1], LONG_TIMEOUT)).isNotNull();
    }
    await().until(() -> unanswered.size() == 4);
    assertFailed(firstChannel.request(new byte[1], LONG_TIMEOUT), Reason.OVERLOADED, false);
  }

  @Test
  void requestsBeyondTheMemoryBudgetAreRejectedAsRetryable() {
    TestNode node =
        node(
            requests(new TransportLimits.Requests(1 << 20, 100, 100, 100_000, 1 << 20)),
            unresponsiveHandler);
    NettyRequestChannel channel = channel(node);
    CompletableFuture<byte[]> served = channel.request(new byte[60_000], LONG_TIMEOUT);
    assertFailed(channel.request(new byte[50_000], LONG_TIMEOUT), Reason.OVERLOADED, false);
    await().until(() -> unanswered.size() == 1);
    unanswered.remove().send(new byte[0]);
    served.join();
  }

  @Test
  void aChannelBoundsItsOwnRequests() {
    TestNode node = node(UnaryOperator.identity(), unresponsiveHandler);
    TransportLimits limits =
        TransportLimits.defaults()
            .withRequests(new TransportLimits.Requests(1 << 20, 2, 100, 1 << 20, 1 << 20));
    NettyRequestChannel channel = channel(node.port(), "", limits);
    assertThat(channel.request(new byte[1], LONG_TIMEOUT)).isNotNull();
    assertThat(channel.request(new byte[1], LONG_TIMEOUT)).isNotNull();
    assertFailed(channel.request(new byte[1], LONG_TIMEOUT), Reason.OVERLOADED, false);
  }

  @Test
  void oversizedRequestsAndResponsesFail() {
    TestNode node =
        node(
            requests(new TransportLimits.Requests(10_000, 3, 4, 1 << 20, 1 << 20)),
            (body, timeoutMs, reply) -> reply.send(new byte[body.length * 2]));
    NettyRequestChannel channel = channel(node);
    assertFailed(channel.request(new byte[10_001], LONG_TIMEOUT), Reason.TOO_LARGE, false);
    assertThat(channel.request(new byte[5_000], LONG_TIMEOUT).join()).hasSize(10_000);
    assertFailed(channel.request(new byte[5_001], LONG_TIMEOUT), Reason.FAILED, true);
  }

  @Test
  void aHandlerExceptionFailsOnlyItsRequest() {
    TestNode node =
        node(
            UnaryOperator.identity(),
            (body, timeoutMs, reply) -> {
              if (body.length == 0) {
                throw new IllegalStateException("thrown by a test");
              }
              reply.send(body);
            });
    NettyRequestChannel channel = channel(node);
    assertFailed(channel.request(new byte[0], LONG_TIMEOUT), Reason.FAILED, true);
    assertThat(channel.request(new byte[1], LONG_TIMEOUT).join()).hasSize(1);
  }

  @Test
  void anUnansweredRequestReleasesItsCapacityOnTimeout() {
    TestNode node =
        node(
            requests(new TransportLimits.Requests(1 << 20, 1, 1, 1 << 20, 1 << 20)),
            unresponsiveHandler);
    NettyRequestChannel channel = channel(node);
    timeOutAfterSending(channel);
    await().until(() -> node.transport.stats().requestsOutstanding() == 0);
    unanswered.remove().send(new byte[1]);
    CompletableFuture<byte[]> next = channel.request(new byte[1], LONG_TIMEOUT);
    await().until(() -> unanswered.size() == 1);
    unanswered.remove().send(new byte[2]);
    assertThat(next.join()).hasSize(2);
  }

  @Test
  void moreClientsThanAllowedAreRefused() {
    TestNode node = echo();
    int limit = TestNode.limits().admission().maxClients();
    for (int i = 0; i < limit; i++) {
      channel(node).request(new byte[1], LONG_TIMEOUT).join();
    }
    CompletableFuture<byte[]> refused = channel(node).request(new byte[1], LONG_TIMEOUT);
    assertFailed(refused, Reason.REFUSED, false);
    assertThat(refused.exceptionNow())
        .hasMessageContaining("which is the limit: raise NodeBuilder.maxClients");
  }

  @Test
  void closingAChannelFailsPendingRequests() {
    NettyRequestChannel channel = channel(node(UnaryOperator.identity(), unresponsiveHandler));
    CompletableFuture<byte[]> response = channel.request(new byte[1], LONG_TIMEOUT);
    await().until(() -> unanswered.size() == 1);
    channel.close();
    assertFailed(response, Reason.CLOSED, true);
    assertFailed(channel.request(new byte[1], LONG_TIMEOUT), Reason.CLOSED, false);
  }

  @Test
  void nodesSendRequestsToEachOther() {
    List<TestNode> nodes = TestNode.cluster(2, UnaryOperator.identity());
    resources.addAll(nodes);
    assertThat(nodes.get(0).transport.requestChannel(2).request(new byte[9], LONG_TIMEOUT).join())
        .hasSize(9);
    nodes.get(0).transport.kill();
    assertFailed(sendOneByteToNode2(nodes.get(0)), Reason.CLOSED, false);
  }

  @Test
  void requestsForAMemberNeverReachAnotherNodeAtItsAddress() {
    TestNode caller = echo();
    TestNode wanted =
        TestNode.start(
            2,
            config -> config.withIncarnation(1),
            (body, timeoutMs, reply) -> reply.send(new byte[] {2}));
    TestNode other =
        TestNode.start(
            3, UnaryOperator.identity(), (body, timeoutMs, reply) -> reply.send(new byte[] {3}));
    resources.addAll(List.of(wanted, other));
    var stale = TestNode.peers(List.of(caller));
    stale.put(2L, new PeerAddress("n2", "127.0.0.1", other.port()));
    caller.transport.updatePeers(stale);
    var channels = List.of(caller.transport.requestChannel(2), caller.transport.controlChannel(2));
    var early = channels.stream().map(each -> each.request(new byte[1], LONG_TIMEOUT)).toList();
    await().until(() -> early.stream().allMatch(CompletableFuture::isDone));

    wanted.transport.updatePeers(TestNode.peers(List.of(caller, wanted)));
    await().until(() -> caller.transport.foundElsewhere(2) != null);

    channels.forEach(
        each -> assertThat(each.request(new byte[1], LONG_TIMEOUT).join()).containsExactly(2));
    early.forEach(response -> assertFailed(response, Reason.REFUSED, false));
  }

  @Test
  void connectAheadOpensChannelsBeforeTheFirstRequest() {
    List<TestNode> nodes = TestNode.cluster(2, UnaryOperator.identity());
    resources.addAll(nodes);
    TestNode caller = nodes.getFirst();

    caller.transport.connectAhead();
    await().until(() -> nodes.getLast().transport.stats().clients() == 1);

    TestNode addedNode = TestNode.start(3, UnaryOperator.identity());
    resources.add(addedNode);
    List<TestNode> all = List.of(caller, nodes.getLast(), addedNode);
    all.forEach(node -> node.transport.updatePeers(TestNode.peers(all)));
    await().until(() -> addedNode.transport.stats().clients() == 1);

    assertThat(caller.transport.requestChannel(3).request(new byte[9], LONG_TIMEOUT).join())
        .hasSize(9);
    assertThat(all).extracting(node -> node.transport.stats().clients()).containsExactly(0, 1, 1);
  }

  /**
   * Starts two members. The second one never answers a request of one byte, and echoes all others.
   */
  private List<TestNode> membersWith(UnaryOperator<TransportConfig> limits) {
    RequestHandler handler =
        (body, timeoutMs, reply) -> {
          if (body.length == 1) {
            unanswered.add(reply);
          } else {
            reply.send(body);
          }
        };
    List<TestNode> nodes = List.of(TestNode.start(1, limits), TestNode.start(2, limits, handler));
    resources.addAll(nodes);
    nodes.forEach(node -> node.transport.updatePeers(TestNode.peers(nodes)));
    return nodes;
  }

  @Test
  void controlRequestsPassWhenForwardedRequestsHaveReachedEveryLimit() {
    List<TestNode> nodes =
        membersWith(config ->
            config.withLimits(
                config
                    .limits()
                    .withMaxClients(1)
                    .withRequests(new TransportLimits.Requests(64, 2, 2, 1 << 20, 1 << 20))));
    NettyTransport member = nodes.getFirst().transport;
    List<CompletableFuture<byte[]>> stuck =
        List.of(sendOneByteToNode2(nodes.getFirst()), sendOneByteToNode2(nodes.getFirst()));
    await().until(() -> unanswered.size() == stuck.size());

    assertFailed(
        member.requestChannel(2).request(new byte[9], LONG_TIMEOUT), Reason.OVERLOADED, false);
    assertThat(member.controlChannel(2).request(new byte[9], LONG_TIMEOUT).join()).hasSize(9);
  }

  @Test
  void aNonMemberControlConnectionCountsAsAClient() {
    TestNode server = echo();
    TestNode nonMember = TestNode.start(2, UnaryOperator.identity());
    resources.add(nonMember);
    nonMember.transport.updatePeers(TestNode.peers(List.of(server, nonMember)));

    assertThat(nonMember.transport.controlChannel(1).request(new byte[9], LONG_TIMEOUT).join())
        .hasSize(9);
    assertThat(server.transport.stats().clients()).isOne();
  }

  @Test
  void aKilledMemberIsGoneAndDisconnected() {
    List<TestNode> nodes = membersWith(UnaryOperator.identity());
    NettyTransport survivor = nodes.getFirst().transport;
    await().until(() -> survivor.disconnectedPeers() == 0 && survivor.isConnected(2));
    assertThat(survivor.isGone(2)).isFalse();

    nodes.getLast().transport.kill();

    await().until(() -> survivor.isGone(2));
    assertThat(survivor.disconnectedPeers()).isOne();
  }

  private static CompletableFuture<byte[]> sendOneByteToNode2(TestNode node) {
    return node.transport.requestChannel(2).request(new byte[1], LONG_TIMEOUT);
  }
}
