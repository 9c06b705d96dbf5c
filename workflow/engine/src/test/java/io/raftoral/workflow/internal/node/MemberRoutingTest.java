package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException.Reason;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/**
 * Tests how requests are routed to another member. This node is n1, n2 leads, and n3 owns the
 * workflow.
 */
class MemberRoutingTest extends RequestServerFixture {
  private static final Request RENEWAL =
      new Request.AskPermit(
          new Holder(3, 1), false, false, false, false, 0, new BitSet(), List.of());

  private final Set<Long> unreachable = ConcurrentHashMap.newKeySet();
  private final List<String> routes = new CopyOnWriteArrayList<>();
  private final Members table =
      new Members(
          "c",
          "",
          1,
          Map.of(),
          members().roster(),
          node -> channel(node, ""),
          node -> channel(node, " control"));

  MemberRoutingTest() {
    table.relayThroughLeader(() -> 2);
  }

  private RequestChannel channel(long node, String lane) {
    return new RequestChannel() {
      @Override
      public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
        try {
          ClientCodec.Call call = ClientCodec.decodeCall(body);
          if (!(call.request() instanceof Request.AskMembers)) {
            routes.add("n" + node + lane + (call.relayed() && !call.forwarded() ? " relays" : ""));
          }
          return unreachable.contains(node)
              ? failed(Reason.TIMED_OUT, true)
              : bytes(new Answer.Accepted());
        } catch (InvalidProtocolBufferException e) {
          return CompletableFuture.failedFuture(e);
        }
      }

      @Override
      public void close() {}
    };
  }

  private CompletableFuture<Answer> askOwner(Request request) {
    return table.request(3, request, LONG.toMillis());
  }

  @Test
  void aCommandForAnUnreachableOwnerIsRetriedThroughTheLeaderUntilTheOwnerResponds() {
    unreachable.add(3L);
    assertThat(askOwner(START)).isCompletedExceptionally();
    assertThat(askOwner(START)).isCompletedWithValue(new Answer.Accepted());
    assertThat(routes).containsExactly("n3", "n2 relays");

    unreachable.clear();
    await().until(() -> askOwner(START).isDone() && routes.getLast().equals("n3"));
  }

  @Test
  void aReadIsRelayedAtOnce() {
    unreachable.add(3L);
    assertThat(askOwner(new Request.Describe("id"))).isCompletedWithValue(new Answer.Accepted());
    assertThat(routes).containsExactly("n3", "n2 relays");
  }

  @Test
  void theOwnerIsTriedAgainIfTheLeaderIsUnreachableToo() {
    unreachable.addAll(List.of(2L, 3L));
    for (int attempt = 0; attempt < 3; attempt++) {
      assertThat(askOwner(START)).isCompletedExceptionally();
    }
    assertThat(routes).containsExactly("n3", "n2 relays", "n3");
  }

  @Test
  void aRequestForANodesOwnStatusIsNeverRelayed() {
    unreachable.add(3L);
    assertThat(askOwner(new Request.AskNode(true))).isCompletedExceptionally();
    assertThat(askOwner(new Request.AskNode(true))).isCompletedExceptionally();
    assertThat(routes).containsExactly("n3", "n3");
  }

  @Test
  void leaseRenewalsUseTheControlChannel() {
    assertThat(table.request(2, RENEWAL, LONG.toMillis())).isCompleted();
    assertThat(routes).containsExactly("n2 control");
  }

  @Test
  void leaseRenewalsAreServedWhileClientRequestsAreAtTheirLimit() throws Exception {
    replica.role = NO_LEADER;
    var _ = server.serve(START, false, Deadline.after(LONG));
    var _ = server.serve(START, false, Deadline.after(LONG));

    assertRefused(ask(START, LONG), Refusal.OVERLOADED);
    assertThat(ask(RENEWAL, LONG)).isEqualTo(replica.serve((Request.OfOwner) RENEWAL).join());
  }
}
