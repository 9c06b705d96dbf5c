package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.RequestFailedException.Reason;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests how a node routes, retries and limits requests, mostly requests to start a workflow. */
class RequestServerTest extends RequestServerFixture {
  @Test
  void theLeaderHandlesAStartLocally() throws Exception {
    replica.role = LEADS;
    assertThat(ask(START, LONG)).isEqualTo(new Answer.Started(1));
    assertThat(forwarded).isEmpty();
  }

  @Test
  void aFollowerForwardsToTheLeaderOnce() throws Exception {
    replica.role = FOLLOWS_N2;
    others.add(() -> bytes(new Answer.Started(5)));
    assertThat(ask(START, LONG)).isEqualTo(new Answer.Started(5));
    assertThat(forwarded).singleElement().matches(ClientCodec.Call::forwarded);
    assertThat(replica.starts).hasValue(0);
  }

  @Test
  void aForwardedStartIsNotForwardedAgain() throws Exception {
    replica.role = FOLLOWS_N2;
    Answer answer = server.serve(START, true, Deadline.after(LONG)).get(60, TimeUnit.SECONDS);
    assertRefused(answer, Refusal.NO_LEADER);
    assertThat(forwarded).isEmpty();
  }

  @Test
  void aStartProposedByAStoppingNodeHasAnUnknownOutcome() throws Exception {
    replica.role = LEADS;
    replica.onStart = () -> CompletableFuture.failedFuture(new NodeStoppedException("stopped"));
    assertRefused(ask(START, SHORT), Refusal.OUTCOME_UNKNOWN);
  }

  @Test
  void aStartFollowsLeadershipWhereverItMoves() throws Exception {
    replica.role = FOLLOWS_N2;
    others.add(() -> failed(Reason.UNREACHABLE, false));
    others.add(() -> refusal(Refusal.NO_LEADER));
    others.add(() -> refusal(Refusal.UNAVAILABLE));
    others.add(() -> failed(Reason.CONNECTION_LOST, true));
    others.add(() -> {
      replica.role = LEADS;
      return refusal(Refusal.OUTCOME_UNKNOWN);
    });
    assertThat(ask(START, LONG)).isEqualTo(new Answer.Started(1));
    assertThat(forwarded).hasSize(5);
  }

  @Test
  void aStartDoesNotWaitForANodeThatHasLostItsWorkflow() throws Exception {
    replica.looksUp = true;
    replica.role = FOLLOWS_N2;
    others.add(() -> {
      replica.role = LEADS;
      return new CompletableFuture<>();
    });
    assertThat(ask(START, LONG)).isEqualTo(new Answer.Started(1));
    assertThat(replica.lookups).allMatch(thread -> thread.contains("-requests-"));
  }

  @Test
  void aReroutedStartIgnoresALateRejectionFromTheFirstNode() throws Exception {
    CompletableFuture<byte[]> first = new CompletableFuture<>();
    replica.role = FOLLOWS_N2;
    others.add(() -> {
      replica.role = LEADS;
      return first;
    });
    CompletableFuture<Answer> second = new CompletableFuture<>();
    replica.onStart = () -> second;
    CompletableFuture<Answer> answer = server.serve(START, false, Deadline.after(LONG));
    await().until(() -> replica.starts.get() == 1);

    first.complete(refusal(Refusal.OVERLOADED).join());
    assertThat(answer).isNotDone();
    second.complete(new Answer.Started(1));

    assertThat(answer.get(60, TimeUnit.SECONDS)).isEqualTo(new Answer.Started(1));
    assertThat(replica.starts).hasValue(1);
  }

  @Test
  void aStartIsSentOnlyOnceToASlowNode() throws Exception {
    CompletableFuture<byte[]> slow = new CompletableFuture<>();
    replica.role = FOLLOWS_N2;
    others.add(() -> slow);
    CompletableFuture<Answer> answer = server.serve(START, false, Deadline.after(LONG));
    await().until(() -> replica.lookups.size() > 2);

    slow.complete(bytes(new Answer.Started(5)).join());

    assertThat(answer.get(60, TimeUnit.SECONDS)).isEqualTo(new Answer.Started(5));
    assertThat(forwarded).hasSize(1);
  }

  @Test
  void aStartWaitsForALeader() throws Exception {
    replica.role = NO_LEADER;
    CompletableFuture<Answer> answer = server.serve(START, false, Deadline.after(LONG));
    replica.role = LEADS;
    assertThat(answer.get(60, TimeUnit.SECONDS)).isEqualTo(new Answer.Started(1));
  }

  @Test
  void ownerLookupsReadTheDiskOnlyOnRequestThreads() throws Exception {
    replica.looksUp = true;
    replica.role = NO_LEADER;
    CompletableFuture<Answer> answer = server.serve(START, false, Deadline.after(LONG));
    await().until(() -> replica.lookups.size() > 2);
    replica.role = LEADS;
    assertThat(answer.get(60, TimeUnit.SECONDS)).isEqualTo(new Answer.Started(1));
    assertThat(replica.lookups).allMatch(thread -> thread.contains("-requests-"));
  }

  @Test
  void aStartWithoutALeaderIsRejectedAtTheDeadline() throws Exception {
    replica.role = NO_LEADER;
    assertRefused(ask(START, SHORT), Refusal.NO_LEADER);
  }

  @Test
  void anUnconfirmedStartHasAnUnknownOutcome() throws Exception {
    replica.role = LEADS;
    replica.onStart = CompletableFuture::new;
    assertRefused(ask(START, SHORT), Refusal.OUTCOME_UNKNOWN);
  }

  @Test
  void aLostForwardedStartHasAnUnknownOutcomeEvenIfRetriesAreRejected() throws Exception {
    replica.role = FOLLOWS_N2;
    others.add(() -> failed(Reason.CONNECTION_LOST, true));
    assertRefused(ask(START, SHORT), Refusal.OUTCOME_UNKNOWN);
  }

  @Test
  void persistentOverloadIsReportedToTheEmbeddedClientAtTheDeadline() {
    replica.role = LEADS;
    AtomicInteger attempts = new AtomicInteger();
    replica.onStart =
        () -> {
          attempts.incrementAndGet();
          return CompletableFuture.failedFuture(
              FakeReplica.refused(RefusedException.Code.OVERLOADED));
        };
    Requester embedded = server.requester();
    assertThatThrownBy(() -> embedded.ask(START, Deadline.afterMs(500)))
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.OVERLOADED));
    assertThat(attempts).as("the client retries until its deadline").hasValueGreaterThan(1);
  }

  @Test
  void finalRefusalsOfTheLeaderReachTheClientAtOnce() throws Exception {
    replica.role = FOLLOWS_N2;
    others.add(() -> refusal(Refusal.ID_IN_USE));
    assertRefused(ask(START, LONG), Refusal.ID_IN_USE);
    others.add(() -> refusal(Refusal.OVERLOADED));
    assertRefused(ask(START, LONG), Refusal.OVERLOADED);
    others.add(() -> failed(Reason.TOO_LARGE, false));
    assertRefused(ask(START, LONG), Refusal.LIMIT_EXCEEDED);
    replica.role = LEADS;
    replica.onStart =
        () ->
            CompletableFuture.failedFuture(FakeReplica.refused(RefusedException.Code.UNKNOWN_TYPE));
    assertRefused(ask(START, LONG), Refusal.UNKNOWN_TYPE);
    replica.onStart = () -> CompletableFuture.failedFuture(new LimitExceededException("too large"));
    assertRefused(ask(START, LONG), Refusal.LIMIT_EXCEEDED);
  }

  @Test
  void moreRequestsThanTheBoundAreRefusedAsOverload() throws Exception {
    replica.role = NO_LEADER;
    for (int i = 0; i < 2; i++) {
      assertThat(server.serve(START, false, Deadline.after(LONG))).isNotDone();
    }
    assertRefused(ask(START, LONG), Refusal.OVERLOADED);
    for (int i = 0; i < 3; i++) {
      replica.knows("w" + i);
      assertThat(server.serve(new Request.AwaitEnd("w" + i), false, Deadline.after(LONG)))
          .isNotDone();
    }
    assertRefused(ask(new Request.AwaitEnd("w4"), LONG), Refusal.OVERLOADED);
    replica.role = LEADS;
    await().until(() -> ask(START, LONG) instanceof Answer.Started);
  }

  @Test
  void aPossiblyAppliedStartIsNotReportedAsRejectedWhenThreadsAreBusy() throws Exception {
    RequestThreads busy = new RequestThreads("busy", 1);
    try {
      CompletableFuture<Answer> answer = new CompletableFuture<>();
      CountDownLatch releaseThreads = new CountDownLatch(1);
      replica.role = FOLLOWS_N2;
      others.add(() -> {
        replica.role = LEADS;
        for (int i = 0; i < 3; i++) {
          busy.submit(new CompletableFuture<>(), () -> awaitQuietly(releaseThreads));
        }
        return failed(Reason.CONNECTION_LOST, true);
      });
      RequestServer.PendingRequest pendingRequest =
          new RequestServer.PendingRequest(START, false, Deadline.after(LONG), answer);
      new CommandRouter(START, pendingRequest, replica, members(), busy).run();
      assertRefused(answer.get(60, TimeUnit.SECONDS), Refusal.OUTCOME_UNKNOWN);
      releaseThreads.countDown();
    } finally {
      busy.close();
    }
  }

  @Test
  void anInterruptedCallerReleasesItsRequestCapacity() {
    replica.knows("id");
    Thread.currentThread().interrupt();
    assertThatThrownBy(() ->
            server.requester().ask(new Request.AwaitEnd("id"), Deadline.after(Duration.ofDays(1))))
        .isInstanceOf(RequestOutcomeUnknownException.class);
    assertThat(Thread.interrupted()).isTrue();
    // Use another run, since the interrupted caller's future may have been cancelled.
    replica.knows("other");
    for (int i = 0; i < 3; i++) {
      assertThat(server.serve(new Request.AwaitEnd("other"), false, Deadline.after(LONG)))
          .isNotDone();
    }
  }

  @Test
  void anErrorThrownByTheInputClassIsReturnedImmediately() throws Exception {
    replica.role = LEADS;
    replica.onStart =
        () -> {
          throw new NoClassDefFoundError("Missing");
        };
    assertRefused(ask(START, LONG), Refusal.OUTCOME_UNKNOWN);
  }

  @Test
  void waitingCallersAreNotifiedWhenTheNodeStops() throws Exception {
    replica.role = NO_LEADER;
    replica.knows("id");
    CompletableFuture<Answer> start = server.serve(START, false, Deadline.after(LONG));
    CompletableFuture<Answer> end =
        server.serve(new Request.AwaitEnd("id"), false, Deadline.after(LONG));
    server.stop("n1 was closed by the test");
    assertRefused(start.get(60, TimeUnit.SECONDS), Refusal.OUTCOME_UNKNOWN);
    assertRefused(end.get(60, TimeUnit.SECONDS), Refusal.UNAVAILABLE);
    assertThat(ask(new Request.Describe("id"), LONG))
        .isEqualTo(new Answer.Refused(Refusal.UNAVAILABLE, "n1 was closed by the test"));
    assertThatThrownBy(() -> server.requester().ask(START, Deadline.after(LONG)))
        .isInstanceOf(NodeStoppedException.class)
        .hasMessage("n1 was closed by the test");
  }

  @Test
  void malformedRequestsAreRejectedAndRepliesNameTheLeader() throws Exception {
    replica.role = FOLLOWS_N2;
    CompletableFuture<byte[]> reply = new CompletableFuture<>();
    server.handle(new byte[] {1, 2, 3}, 1000, reply::complete);
    ClientCodec.Reply decoded = ClientCodec.decodeReply(reply.get(60, TimeUnit.SECONDS));
    assertRefused(decoded.answer(), Refusal.BAD_REQUEST);
    var refused = (Answer.Refused) decoded.answer();
    assertThat(List.of(refused.detail(), RefusalDetail.infer(refused.message())))
        .containsOnly(RefusalDetail.UNSUPPORTED);
    assertThat(decoded.leaderAddress()).isEqualTo("127.0.0.1:2");
  }

  @Test
  void repliesComeBeforeTheClientGivesUp() throws Exception {
    replica.knows("id");
    CompletableFuture<byte[]> reply = new CompletableFuture<>();
    byte[] call = ClientCodec.encode(new ClientCodec.Call(new Request.AwaitEnd("id"), false));
    long before = System.nanoTime();
    server.handle(call, 1_000, reply::complete);
    assertThat(ClientCodec.decodeReply(reply.get(60, TimeUnit.SECONDS)).answer())
        .isEqualTo(new Answer.StillRunning());
    assertThat(System.nanoTime() - before).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(800));
  }
}
