package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.transport.RequestFailedException.Reason;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RemoteClientTest {
  private static final String A = "127.0.0.1:1";
  private static final String B = "127.0.0.1:2";
  private static final String C = "127.0.0.1:3";

  private final Map<String, FakeNode> nodes = new ConcurrentHashMap<>();

  private FakeNode node(String address) {
    return nodes.computeIfAbsent(address, key -> new FakeNode());
  }

  private RaftoralClient client(Duration timeout, String... addresses) {
    return RemoteClient.connect(
        ClientOptions.of(List.of(addresses)).withTimeout(timeout), this::open);
  }

  /**
   * A client whose clock advances only with each attempt, so that every request expires after the
   * third.
   */
  private RaftoralClient expiringClient(String... addresses) {
    NetworkRequester network =
        new NetworkRequester(
            Stream.of(addresses).map(address -> HostPort.parse("node", address)).toList(),
            this::open);
    long attemptNanos = TimeUnit.MILLISECONDS.toNanos(10);
    LongSupplier clock =
        () -> attemptNanos * nodes.values().stream().mapToLong(node -> node.received.size()).sum();
    Requester requester =
        new Requester() {
          @Override
          public Answer ask(Request request, Deadline realDeadline) {
            return network.ask(request, new Deadline(clock.getAsLong() + 3 * attemptNanos, clock));
          }

          @Override
          public void close() {
            network.close();
          }
        };
    return new ProtocolClient(requester, Duration.ofMillis(30), List.of(), null);
  }

  private RequestChannel open(HostPort address) {
    return node(address.toString());
  }

  private static Answer completed(String json) {
    return new Answer.Completed(json.getBytes(StandardCharsets.UTF_8), false, "");
  }

  @Test
  void startSendsTypeIdAndInputAndReturnsAHandleWithTypedResult() {
    node(A).thenAnswer(new Answer.Started(1)).thenAnswer(completed("[1,2]"));
    record Order(String item, int count) {}
    WorkflowType<Order, int[]> type =
        WorkflowType.of("order", 3, Order.class, int[].class, (context, order) -> new int[0]);
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      assertThat(client.start(type, "id", new Order("x", 2)).result()).containsExactly(1, 2);
    }
    assertThat(node(A).received.getFirst())
        .isInstanceOfSatisfying(
            Request.Start.class,
            start -> {
              assertThat(start.type()).isEqualTo("order");
              assertThat(start.version()).isEqualTo(3);
              assertThat(new String(start.inputJson(), StandardCharsets.UTF_8))
                  .isEqualTo("{\"count\":2,\"item\":\"x\"}");
            });
  }

  @Test
  void oneReachableNodeIsEnough() {
    node(A).thenDown();
    node(B).thenDown();
    node(C).thenAnswer(new Answer.Listed(new RunPage(List.of(), "")));
    try (RaftoralClient client = client(Duration.ofMinutes(1), A, B, C)) {
      assertThat(client.list(RunFilter.ALL).runs()).isEmpty();
    }
  }

  @Test
  void startIsRetriedOnAnotherNodeWhenTheConnectionBreaks() {
    node(A).thenBreak().thenAnswer(new Answer.Started(1));
    node(B).thenBreak().thenAnswer(new Answer.Started(1));
    try (RaftoralClient client = client(Duration.ofMinutes(1), A, B)) {
      assertThat(client.start("order", "id", "{}").id()).isEqualTo("id");
    }
    assertThat(node(A).received.size() + node(B).received.size()).isEqualTo(3);
  }

  @Test
  void aStartThatWasDefinitelyNotAppliedIsReportedAsRejected() {
    try (RaftoralClient client = expiringClient(A, B)) {
      RefusedException e =
          catchThrowableOfType(RefusedException.class, () -> client.start("order", "id", "{}"));
      assertThat(e.code()).isEqualTo(RefusedException.Code.UNAVAILABLE);
      assertThat(e)
          .hasMessageContaining(A)
          .hasMessageContaining(B)
          .hasMessageContaining("connection refused");
    }
  }

  @Test
  void theErrorMessageNamesTheNodeOnce() {
    node(A)
        .then((request, timeout) ->
            CompletableFuture.failedFuture(
                new RequestFailedException(
                    Reason.UNREACHABLE, "cannot reach " + A + ": refused", false)));
    try (RaftoralClient client = expiringClient(A)) {
      assertThatThrownBy(() -> client.list(RunFilter.ALL))
          .hasMessageEndingWith("last: cannot reach " + A + ": refused)");
    }
  }

  @Test
  void aTimeoutOfTheLastAttemptDoesNotHideEarlierErrors() {
    RequestFailedException refused =
        new RequestFailedException(Reason.UNREACHABLE, A + " has another certificate", false);
    node(A)
        .then((request, timeout) -> CompletableFuture.failedFuture(refused))
        .then((request, timeout) -> new CompletableFuture<>());
    try (RaftoralClient client = expiringClient(A)) {
      assertThatThrownBy(() -> client.list(RunFilter.ALL))
          .hasMessageContaining("has another certificate");
    }
  }

  @Test
  void aStartThatMayHaveBeenAppliedHasAnUnknownOutcome() {
    node(A).thenBreak().thenDown();
    try (RaftoralClient client = expiringClient(A)) {
      assertThatThrownBy(() -> client.start("order", "id", "{}"))
          .isInstanceOf(RequestOutcomeUnknownException.class)
          .hasMessageContaining("retrying with the same IDs is safe");
    }
  }

  @Test
  void aStartOnAHangingNodeHasAnUnknownOutcome() {
    node(A).thenHang();
    try (RaftoralClient client = expiringClient(A)) {
      assertThatThrownBy(() -> client.start("order", "id", "{}"))
          .isInstanceOf(RequestOutcomeUnknownException.class);
    }
  }

  @Test
  void requestsGoToOtherNodesWhileOneHangs() {
    node(A).thenAnswer(new Answer.Started(1), B).thenAnswer(new Answer.Started(2), B);
    node(B).thenHang();
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      client.start("order", "1", "{}");
      assertThat(client.start("order", "2", "{}").id()).isEqualTo("2");
    }
    assertThat(node(B).received)
        .as("the client probes the node instead of waiting for the attempt to expire")
        .hasAtLeastOneElementOfType(Request.AskMembers.class);
  }

  @Test
  void onlyTransientRejectionsAreRetried() {
    node(A)
        .thenRefuse(Refusal.NO_LEADER)
        .thenRefuse(Refusal.OVERLOADED)
        .thenRefuse(Refusal.UNAVAILABLE)
        .thenRefuse(Refusal.ID_IN_USE);
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      RefusedException e =
          catchThrowableOfType(RefusedException.class, () -> client.start("order", "id", "{}"));
      assertThat(e.code()).isEqualTo(RefusedException.Code.ID_IN_USE);
    }
    assertThat(node(A).received).hasSize(4);
  }

  @Test
  void aTransientRejectionIsThrownIfItOutlastsTheTimeout() {
    node(A).thenRefuse(Refusal.NO_LEADER);
    try (RaftoralClient client = expiringClient(A)) {
      RefusedException e =
          catchThrowableOfType(RefusedException.class, () -> client.describe("id"));
      assertThat(e.code()).isEqualTo(RefusedException.Code.NO_LEADER);
    }
  }

  @Test
  void theLastRejectionIsReportedEvenIfALaterAttemptGotNoResponse() {
    List<Consumer<RaftoralClient>> requests =
        List.of(
            client -> client.start("order", "id", "{}"),
            client -> client.handle("id").signal("go", "now"),
            client -> client.handle("id", String.class).result(Duration.ofMillis(300)),
            client -> client.describe("id"));
    for (Consumer<RaftoralClient> request : requests) {
      nodes.clear();
      node(A).thenRefuse(Refusal.OVERLOADED).thenHang();
      try (RaftoralClient client = expiringClient(A)) {
        assertThatThrownBy(() -> request.accept(client))
            .hasMessageContaining("refused by the test");
      }
    }
  }

  @Test
  void exceededLimitsHaveAnExceptionOfTheirOwn() {
    node(A).thenRefuse(Refusal.LIMIT_EXCEEDED);
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      assertThatThrownBy(() -> client.start("order", "id", "{}"))
          .isInstanceOf(LimitExceededException.class);
    }
  }

  @Test
  void theNextAttemptFollowsTheLeaderHint() {
    node(A).thenAnswer(new Answer.Started(1), B);
    node(B).thenAnswer(new Answer.Started(2), B);
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      client.start("order", "1", "{}");
      client.start("order", "2", "{}");
      client.start("order", "3", "{}");
    }
    assertThat(node(A).received).hasSize(1);
    assertThat(node(B).received).hasSize(2);
  }

  @Test
  void anUnreachableLeaderHintIsDiscarded() {
    node(A).thenAnswer(new Answer.Started(1), B);
    node(B).thenDown();
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      client.start("order", "1", "{}");
      client.start("order", "2", "{}");
    }
    assertThat(node(A).received).hasSize(2);
  }

  @Test
  void anUnreachableLeaderAddressDelaysOnlyOneRequest() {
    node(A).thenAnswer(new Answer.Started(1), B);
    node(B).thenDown();
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      for (int i = 0; i < 10; i++) {
        client.start("order", "id" + i, "{}");
      }
    }
    assertThat(node(B).received).filteredOn(Request.Start.class::isInstance).hasSize(1);
  }

  @Test
  void aMalformedLeaderHintIsIgnored() {
    node(A).thenAnswer(new Answer.Started(1), "nonsense");
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      client.start("order", "1", "{}");
    }
  }

  @Test
  void resultIsWaitedForThroughOutages() {
    node(A)
        .thenAnswer(new Answer.StillRunning())
        .thenDown()
        .thenBreak()
        .thenRefuse(Refusal.UNAVAILABLE)
        .thenAnswer(completed("\"done\""));
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      assertThat(client.handle("id", String.class).result()).isEqualTo("done");
    }
  }

  @Test
  void aResultTimeoutIsAnUnknownOutcomeAndSaysThatTheRunContinues() {
    node(A).thenAnswer(new Answer.StillRunning()).thenBreak();
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      assertThatThrownBy(() -> client.handle("id").result(Duration.ofMillis(50)))
          .isInstanceOf(StillRunningException.class)
          .hasMessageContaining("\"id\"")
          .hasMessageContaining("it is still running");
    }
  }

  @Test
  void resultOfAClusterThatIsDownIsUnknown() {
    try (RaftoralClient client = expiringClient(A, B)) {
      assertThatThrownBy(() -> client.handle("id").result())
          .isInstanceOf(RequestOutcomeUnknownException.class)
          .hasMessageContaining("connection refused");
    }
  }

  @Test
  void failedRunsAndUnknownRunsAreToldApart() {
    node(A)
        .thenAnswer(new Answer.Failed(RunStatus.FAILED, "shop.Declined", "card", null))
        .thenRefuse(Refusal.UNKNOWN_WORKFLOW);
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      assertThatThrownBy(() -> client.handle("id").result())
          .isInstanceOfSatisfying(
              WorkflowFailedException.class,
              e -> assertThat(e.failureType()).isEqualTo("shop.Declined"));
      RefusedException e =
          catchThrowableOfType(RefusedException.class, () -> client.handle("id").result());
      assertThat(e.code()).isEqualTo(RefusedException.Code.UNKNOWN_WORKFLOW);
    }
  }

  @Test
  void responsesOfTheWrongTypeAreNotMistakenForSuccess() {
    node(A).thenAnswer(new Answer.Started(1));
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      assertThatThrownBy(() -> client.describe("id"))
          .isInstanceOf(RequestOutcomeUnknownException.class)
          .hasMessageContaining("Started");
    }
  }

  @Test
  void closingUnblocksWaitingCallers() throws Exception {
    node(A).thenHang();
    RaftoralClient client = client(Duration.ofMinutes(1), A);
    CompletableFuture<Throwable> thrown = thrownBy(() -> client.start("order", "id", "{}"));
    node(A).awaitHanging();
    client.close();
    assertThat(thrown.get(60, TimeUnit.SECONDS))
        .isInstanceOf(RequestOutcomeUnknownException.class)
        .hasMessageContaining("closed");
    assertThat(node(A).isClosed()).isTrue();
    assertThatThrownBy(() -> client.describe("id"))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("closed");
  }

  @Test
  void anInterruptUnblocksAWaitingCaller() throws Exception {
    node(A).thenHang();
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
      Thread waiting =
          Thread.ofPlatform()
              .start(() -> {
                try {
                  client.describe("id");
                } catch (RefusedException e) {
                  interrupted.complete(Thread.currentThread().isInterrupted());
                }
              });
      node(A).awaitHanging();
      waiting.interrupt();
      assertThat(interrupted.get(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  private static CompletableFuture<Throwable> thrownBy(Runnable call) {
    CompletableFuture<Throwable> thrown = new CompletableFuture<>();
    Thread.ofPlatform()
        .start(() -> {
          try {
            call.run();
            thrown.complete(new AssertionError("nothing was thrown"));
          } catch (RuntimeException e) {
            thrown.complete(e);
          }
        });
    return thrown;
  }

  @Test
  void nonLoopbackAddressesMustBeAllowedExplicitly() {
    ClientOptions options = ClientOptions.of(List.of("192.0.2.1:7101"));
    assertThatThrownBy(() -> RemoteClient.connect(options, this::open))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("192.0.2.1:7101")
        .hasMessageContaining("insecure");
    RemoteClient.connect(options.withInsecure(true), this::open).close();
  }

  @Test
  void anOversizedRequestIsNotRetriedOnOtherNodes() {
    node(A)
        .then((request, timeout) ->
            CompletableFuture.failedFuture(
                new RequestFailedException(
                    RequestFailedException.Reason.TOO_LARGE, "too large", false)));
    try (RaftoralClient client = client(Duration.ofSeconds(60), A)) {
      assertThatThrownBy(() -> client.start("order", "id", "{}"))
          .isInstanceOf(LimitExceededException.class)
          .hasMessageContaining("too large");
    }
    assertThat(node(A).received).hasSize(1);
  }

  @Test
  void aDenialDoesNotHideThatAnEarlierAttemptMayHaveBeenExecuted() {
    Answer denial = new Answer.Refused(Refusal.BAD_REQUEST, "no access", RefusalDetail.DENIED);
    node(A)
        .thenDown()
        .thenAnswer(denial)
        .thenBreak()
        .thenAnswer(denial)
        .thenBreak()
        .thenAnswer(denial);
    try (RaftoralClient client = client(Duration.ofMinutes(1), A)) {
      assertThatThrownBy(() -> client.start("order", "id", "{}"))
          .isInstanceOf(RefusedException.class);
      assertThatThrownBy(() -> client.list(RunFilter.ALL)).isInstanceOf(RefusedException.class);
      assertThatThrownBy(() -> client.start("order", "id", "{}"))
          .isInstanceOf(RequestOutcomeUnknownException.class)
          .hasMessageContaining("no access");
    }
  }

  @Test
  void missingAndMalformedAddressesAreRefused() {
    assertThatThrownBy(() -> ClientOptions.of(List.of()))
        .isInstanceOf(ConfigurationException.class);
    assertThatThrownBy(
            () -> RemoteClient.connect(ClientOptions.of(List.of("nonsense")), this::open))
        .isInstanceOf(ConfigurationException.class);
    assertThatThrownBy(
            () -> RemoteClient.connect(ClientOptions.of(List.of("localhost:0")), this::open))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("port 0");
  }
}
