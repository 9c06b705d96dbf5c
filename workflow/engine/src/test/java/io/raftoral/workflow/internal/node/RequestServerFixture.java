package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.Roster;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.transport.RequestFailedException.Reason;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;

/**
 * Base class for tests of request handling. It sets up the {@link RequestServer} of node n1 in a
 * cluster of three, with a fake replica and fake peer channels.
 */
abstract class RequestServerFixture {
  static final Request.Start START = new Request.Start("t", 1, "id", new byte[] {'1'});
  static final RoleChange LEADS = new RoleChange(1, 1, true);
  static final RoleChange FOLLOWS_N2 = new RoleChange(1, 2, false);
  static final RoleChange NO_LEADER = new RoleChange(1, 0, false);
  static final Duration SHORT = Duration.ofMillis(100);
  static final Duration LONG = Duration.ofMinutes(10);
  final FakeReplica replica = new FakeReplica();
  final RequestThreads threads = new RequestThreads("n1", 100);

  /**
   * The responses that the other nodes will give, in order. When it is empty, they are unreachable.
   */
  final Queue<Supplier<CompletableFuture<byte[]>>> others = new ArrayDeque<>();

  /** The calls that n1 has sent to other nodes. */
  final Queue<ClientCodec.Call> forwarded = new ArrayDeque<>();

  final RequestServer server =
      new RequestServer(
          replica,
          members(),
          new NodeAccess(members(), null, NodeAudit.bestEffort("n1")),
          threads,
          2,
          3,
          new LatencyRecorder.Composite());

  Members members() {
    List<Roster.Node> nodes = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      nodes.add(new Roster.Node(i, "n" + i, "127.0.0.1:" + i, Roster.Standing.VOTER));
    }
    return new Members(
        "c", "", 1, Map.of(), new Roster(0, nodes), id -> new Channel(), id -> new Channel());
  }

  /** A fake channel to a peer, which records forwarded requests. */
  private final class Channel implements RequestChannel {
    @Override
    public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
      try {
        synchronized (others) {
          forwarded.add(ClientCodec.decodeCall(body));
          Supplier<CompletableFuture<byte[]>> next = others.poll();
          return next == null ? failed(Reason.UNREACHABLE, false) : next.get();
        }
      } catch (Exception e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    @Override
    public void close() {}
  }

  static CompletableFuture<byte[]> failed(Reason reason, boolean maybeExecuted) {
    return CompletableFuture.failedFuture(
        new RequestFailedException(reason, "broken by the test", maybeExecuted));
  }

  static CompletableFuture<byte[]> bytes(Answer answer) {
    return CompletableFuture.completedFuture(ClientCodec.encode(new ClientCodec.Reply(answer, "")));
  }

  static CompletableFuture<byte[]> refusal(Refusal refusal) {
    return bytes(new Answer.Refused(refusal, "refused by the test"));
  }

  Answer ask(Request request, Duration timeout) throws Exception {
    return server.serve(request, false, Deadline.after(timeout)).get(60, TimeUnit.SECONDS);
  }

  static void assertRefused(Answer answer, Refusal refusal) {
    assertThat(answer)
        .isInstanceOfSatisfying(
            Answer.Refused.class, refused -> assertThat(refused.refusal()).isEqualTo(refusal));
  }

  @AfterEach
  void closeThreads() {
    threads.close();
  }

  static NodeStatus status(String name) {
    return new NodeStatus(
        name,
        "127.0.0.1:9",
        true,
        "follower",
        1,
        "n2",
        false,
        1,
        1,
        1,
        "d",
        0,
        0,
        -1,
        List.of(),
        null,
        0,
        null,
        0,
        0,
        List.of(),
        null);
  }

  static @Nullable Answer awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return null;
  }
}
