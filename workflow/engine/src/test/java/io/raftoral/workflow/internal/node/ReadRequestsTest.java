package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.RequestFailedException.Reason;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.engine.read.RunEnd;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.Replicas.Decision;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/**
 * Tests how a node serves read-only requests. Most first wait for a read barrier, which completes
 * when the node has applied all committed entries.
 */
class ReadRequestsTest extends RequestServerFixture {
  @Test
  void aFollowerWithoutAShadowAsksTheLeaderForTheRunsActivity() throws Exception {
    replica.role = FOLLOWS_N2;
    replica.knows("id");
    RunSummary summary =
        new RunSummary("id", 1, "t", 1, RunStatus.RUNNING, Instant.EPOCH, null, 7, null, 0);
    Answer response =
        new Answer.Described(
            new RunDescription(
                summary, "1", null, null, null, Map.of(), List.of(), null, null, List.of(),
                Map.of(), 0, List.of(), List.of(), "", null, List.of()));
    others.add(() -> bytes(response));
    assertThat(ask(new Request.Describe("id"), LONG)).isEqualTo(response);
    assertThat(forwarded).singleElement().matches(ClientCodec.Call::forwarded);

    for (Supplier<CompletableFuture<byte[]>> none :
        List.<Supplier<CompletableFuture<byte[]>>>of(
            () -> refusal(Refusal.NO_LEADER), () -> failed(Reason.TIMED_OUT, true))) {
      others.add(none);
      assertThat(ask(new Request.Describe("id"), LONG))
          .isInstanceOfSatisfying(
              Answer.Described.class,
              own -> assertThat(own.description().summary().checkpoints()).isZero());
    }
  }

  @Test
  void theLeaderDeterminesWhichRunsAreStuck() throws Exception {
    replica.role = FOLLOWS_N2;
    replica.knows("id");
    Answer none = new Answer.Listed(new RunPage(List.of(), ""));
    others.add(() -> bytes(none));
    assertThat(ask(new Request.ListRuns(RunFilter.ALL.withStuckFor(Duration.ZERO)), LONG))
        .isEqualTo(none);
  }

  @Test
  void theLeaderAnswersSearchesForStuckRunsUnlessItIsOlderOrUnreachable() throws Exception {
    replica.role = FOLLOWS_N2;
    Request stuck =
        new Request.Search(RunSearch.ALL.withFilter(RunFilter.ALL.withStuckFor(Duration.ZERO)));
    RunSummary run =
        new RunSummary("id", 1, "t", 1, RunStatus.RUNNING, Instant.EPOCH, null, 7, null, 0);
    RunMatches onLeader =
        new RunMatches(
            List.of(new RunMatches.Match(run, "", "", Map.of())),
            "",
            1,
            1,
            new RunMatches.IndexState(true, 1, 0, null),
            List.of(),
            List.of());
    Answer local = new Answer.Matches(FakeReplica.NO_MATCHES);

    others.add(() -> bytes(new Answer.Matches(onLeader)));
    assertThat(ask(new Request.Search(RunSearch.ALL), LONG)).isEqualTo(local);
    assertThat(ask(stuck, LONG)).isEqualTo(new Answer.Matches(onLeader));

    others.add(() -> failed(Reason.UNREACHABLE, false));
    assertThat(ask(stuck, LONG)).isEqualTo(local);
  }

  @Test
  void readsWaitUntilTheReplicaIsUpToDate() throws Exception {
    AtomicInteger barrierRequests = new AtomicInteger();
    replica.onBarrier =
        () -> {
          if (barrierRequests.incrementAndGet() < 3) {
            return FakeReplica.noBarrier();
          }
          replica.knows("id");
          return CompletableFuture.completedFuture(null);
        };
    assertThat(ask(new Request.Describe("id"), LONG)).isInstanceOf(Answer.Described.class);
    assertThat(ask(new Request.ListRuns(RunFilter.ALL), LONG))
        .isInstanceOfSatisfying(
            Answer.Listed.class, listed -> assertThat(listed.page().runs()).hasSize(1));
    assertRefused(ask(new Request.Describe("other"), LONG), Refusal.UNKNOWN_WORKFLOW);
  }

  /** Ids of workflows and of requests may be used again. */
  @Test
  void aLaggingNodeDoesNotReturnAnEarlierRunsUpdateResult() throws Exception {
    replica.onBarrier =
        () -> {
          replica.updated = "new";
          return CompletableFuture.completedFuture(null);
        };
    assertThat(ask(new Request.AwaitUpdate("id", "request"), LONG))
        .isInstanceOfSatisfying(
            Answer.Answered.class,
            answered ->
                assertThat(new String(answered.json(), StandardCharsets.UTF_8)).isEqualTo("new"));
  }

  @Test
  void aLaggingNodeDoesNotReturnAnEarlierRunsResult() throws Exception {
    replica.knows("id");
    replica.ends.put(
        "id",
        CompletableFuture.completedFuture(
            new RunEnd(
                "id",
                1,
                RunStatus.FAILED,
                new Result.Failure("E", "old", List.of()),
                Format.NEWEST)));
    replica.onBarrier =
        () -> {
          replica.ends.put("id", new CompletableFuture<>());
          return CompletableFuture.completedFuture(null);
        };
    assertThat(ask(new Request.AwaitEnd("id"), SHORT)).isEqualTo(new Answer.StillRunning());
  }

  @Test
  void readsThatNoLeaderConfirmsAreRejectedAtTheDeadline() throws Exception {
    replica.onBarrier = FakeReplica::noBarrier;
    assertRefused(ask(new Request.Describe("id"), SHORT), Refusal.NO_LEADER);
    replica.onBarrier = CompletableFuture::new;
    assertRefused(ask(new Request.ListRuns(RunFilter.ALL), SHORT), Refusal.NO_LEADER);
  }

  @Test
  void theEndOfARunIsAwaited() throws Exception {
    replica.knows("id");
    replica.onBarrier = FakeReplica::noBarrier;
    CompletableFuture<Answer> answer =
        server.serve(new Request.AwaitEnd("id", 1), false, Deadline.after(LONG));
    assertThat(answer).isNotDone();
    replica
        .end("id")
        .complete(
            new RunEnd(
                "id", 1, RunStatus.COMPLETED, new Result.Value(new byte[] {'7'}), Format.NEWEST));
    assertThat(answer.get(60, TimeUnit.SECONDS))
        .isInstanceOfSatisfying(
            Answer.Completed.class,
            completed ->
                assertThat(new String(completed.resultJson(), StandardCharsets.UTF_8))
                    .isEqualTo("7"));
    replica.ends.put(
        "bad",
        CompletableFuture.completedFuture(
            new RunEnd(
                "bad",
                2,
                RunStatus.FAILED,
                new Result.Failure("E", "no", List.of()),
                Format.NEWEST)));
    assertThat(ask(new Request.AwaitEnd("bad", 2), LONG))
        .isEqualTo(new Answer.Failed(RunStatus.FAILED, "E", "no", null));
  }

  @Test
  void anExpiredWaitReportsStillRunningAndIsRemoved() throws Exception {
    replica.knows("id");
    assertThat(ask(new Request.AwaitEnd("id"), SHORT)).isEqualTo(new Answer.StillRunning());
    await().until(() -> replica.end("id").isCancelled());
  }

  @Test
  void anUnknownRunIsNotAwaited() throws Exception {
    assertRefused(ask(new Request.AwaitEnd("id"), LONG), Refusal.UNKNOWN_WORKFLOW);
  }

  @Test
  void nodesThatDoNotAnswerAreListedAsUnreachable() throws Exception {
    replica.onStatus = () -> CompletableFuture.completedFuture(status("n1"));
    others.add(() -> bytes(new Answer.Node(status("n2"), "", List.of())));
    others.add(CompletableFuture::new);
    Answer answer = ask(new Request.AskCluster(false), Duration.ofMillis(500));
    assertThat(answer)
        .isInstanceOfSatisfying(
            Answer.Cluster.class,
            cluster -> {
              assertThat(cluster.status().nodes())
                  .extracting(NodeStatus::node)
                  .containsExactly("n1", "n2", "n3");
              assertThat(cluster.status().nodes())
                  .extracting(NodeStatus::reachable)
                  .containsExactly(true, true, false);
              assertThat(cluster.status().nodes().getLast().address()).isEqualTo("127.0.0.1:3");
            });
  }

  @Test
  void aNodeThatHasMissedAChangeOfMembersCatchesUpBeforeItListsThem() throws Exception {
    AtomicBoolean caughtUp = new AtomicBoolean();
    replica.onBarrier =
        () -> CompletableFuture.runAsync(() -> caughtUp.set(true), Thread::startVirtualThread);
    replica.onStatus =
        () -> {
          assertThat(caughtUp).isTrue();
          return CompletableFuture.completedFuture(status("n1"));
        };
    others.add(() -> bytes(new Answer.Node(status("n2"), "", List.of())));
    others.add(() -> bytes(new Answer.Node(status("n3"), "", List.of())));

    Answer answer = ask(new Request.AskCluster(false), Duration.ofSeconds(5));

    assertThat(answer)
        .isInstanceOfSatisfying(
            Answer.Cluster.class,
            cluster ->
                assertThat(cluster.status().nodes())
                    .extracting(NodeStatus::reachable)
                    .containsExactly(true, true, true));
  }

  @Test
  void listingReplicasQueriesEveryNode() throws Exception {
    replica.knows("w");
    RunReplica asleep = new RunReplica("n2", RunReplica.State.ASLEEP, null, List.of(), 0);
    others.add(() -> bytes(new Answer.Replicas(List.of(asleep))));
    others.add(() -> failed(Reason.UNREACHABLE, false));

    Answer answer = ask(new Request.Replicas("w", Decision.RETRY), LONG);
    assertThat(answer)
        .isEqualTo(
            new Answer.Replicas(
                List.of(
                    new RunReplica("n1", RunReplica.State.SHADOW, null, List.of(), 0),
                    asleep,
                    new RunReplica("n3", RunReplica.State.UNREACHABLE, null, List.of(), 0))));
    assertThat(replica.decisions).containsExactly(Decision.RETRY);
    assertThat(forwarded)
        .extracting(ClientCodec.Call::request)
        .containsOnly(new Request.Replicas("w", Decision.RETRY));
    assertThat(forwarded).allMatch(ClientCodec.Call::forwarded);
  }

  @Test
  void listingReplicasOfAnUnknownRunIsRejected() throws Exception {
    assertRefused(ask(new Request.Replicas("w", Decision.NONE), LONG), Refusal.UNKNOWN_WORKFLOW);
  }

  @Test
  void onlyNewNodesNeedAReadBarrierToListMembers() throws Exception {
    assertThat(ask(new Request.AskMembers(true), LONG)).isEqualTo(replica.members());
    replica.onBarrier = FakeReplica::noBarrier;
    assertThat(ask(new Request.AskMembers(false), LONG)).isEqualTo(replica.members());
    assertRefused(ask(new Request.AskMembers(true), SHORT), Refusal.NO_LEADER);
  }

  @Test
  void historyReadsWaitForTheReadBarrier() throws Exception {
    replica.knows("w");
    assertThat(ask(new Request.History("w", "from", HistoryPage.MAX_PAGE_SIZE), LONG))
        .isInstanceOfSatisfying(
            Answer.History.class,
            response -> assertThat(response.page().entries().getFirst().value()).isEqualTo("from"));
    assertRefused(
        ask(new Request.History("other", "", HistoryPage.MAX_PAGE_SIZE), LONG),
        Refusal.UNKNOWN_WORKFLOW);
    replica.onBarrier = FakeReplica::noBarrier;
    assertRefused(
        ask(new Request.History("w", "", HistoryPage.MAX_PAGE_SIZE), SHORT), Refusal.NO_LEADER);
  }

  @Test
  void aStatusRequestIsRejectedWhenRequestThreadsAreBusy() throws Exception {
    replica.onStatus =
        () -> CompletableFuture.failedFuture(new RejectedExecutionException("queue is full"));

    assertRefused(ask(new Request.AskNode(), LONG), Refusal.OVERLOADED);
  }

  @Test
  void concurrentRequestsShareOneStateDigest() throws Exception {
    CountDownLatch releaseDigest = new CountDownLatch(1);
    AtomicInteger computed = new AtomicInteger();
    StateImage.Digest digest = new StateImage.Digest(7, "seven");
    replica.onDigest =
        () -> {
          computed.incrementAndGet();
          awaitQuietly(releaseDigest);
          return digest;
        };
    replica.onStatus = () -> CompletableFuture.completedFuture(status("n1"));
    CompletableFuture<Answer> first =
        server.serve(new Request.AskNode(), true, Deadline.after(LONG));
    CompletableFuture<Answer> second =
        server.serve(new Request.AskNode(), true, Deadline.after(LONG));
    releaseDigest.countDown();
    assertThat(first.get(60, TimeUnit.SECONDS))
        .isEqualTo(new Answer.Node(status("n1"), "", List.of()));
    assertThat(second.get(60, TimeUnit.SECONDS))
        .isEqualTo(new Answer.Node(status("n1"), "", List.of()));
    assertThat(computed).hasValue(1);
  }
}
