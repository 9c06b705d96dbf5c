package io.raftoral.workflow.internal.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.tracing.RaftoralTraces;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests asynchronous client calls against a node that responds only when the test lets it. */
class AsyncCallsTest {
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(10);
  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of("order", 1, String.class, String.class, (context, input) -> input);

  private final FakeNode node = new FakeNode();
  private final CompletableFuture<byte[]> response = new CompletableFuture<>();
  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private final List<RaftoralClient> clients = new ArrayList<>();

  private RaftoralClient client(ClientInterceptor... interceptors) {
    return client(LONG_TIMEOUT, interceptors);
  }

  private RaftoralClient client(Duration timeout, ClientInterceptor... interceptors) {
    node.then((request, ignored) -> {
      if (request instanceof Request.AskMembers) {
        // The client's liveness probe.
        return CompletableFuture.completedFuture(new byte[0]);
      }
      requests.add(request);
      return response.copy();
    });
    ClientOptions options = ClientOptions.of(List.of("127.0.0.1:1")).withTimeout(timeout);
    for (ClientInterceptor interceptor : interceptors) {
      options = options.withInterceptor(interceptor);
    }
    RaftoralClient client = RemoteClient.connect(options, address -> node);
    clients.add(client);
    return client;
  }

  @AfterEach
  void close() {
    clients.forEach(RaftoralClient::close);
    response.cancel(false);
  }

  private void respond(Answer answer) {
    response.complete(ClientCodec.encode(new ClientCodec.Reply(answer, "")));
  }

  /** Returns the failure as a callback on the future sees it. */
  private static Throwable failureOf(CompletableFuture<?> future) throws Exception {
    return future
        .handle((value, failure) -> Objects.requireNonNull(failure, "the call succeeded"))
        .get(60, SECONDS);
  }

  private static void assertRejected(CompletableFuture<?> future, String limit) throws Exception {
    assertThat(future).isCompletedExceptionally();
    assertThat(failureOf(future))
        .hasMessageContaining("was not sent")
        .hasMessageContaining(limit)
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.OVERLOADED));
  }

  @Test
  void aCallReturnsBeforeTheResponseAndCompletesOnItsOwnVirtualThread() throws Exception {
    CompletableFuture<Integer> query = client().handle("w").queryAsync("sum", Integer.class, null);
    CompletableFuture<Thread> callbackThread = new CompletableFuture<>();
    var ignored = query.thenRun(() -> callbackThread.complete(Thread.currentThread()));
    assertThat(query).isNotDone();

    respond(new Answer.Answered("7".getBytes(UTF_8)));

    Thread thread = callbackThread.get(60, SECONDS);
    assertThat(thread.isVirtual()).isTrue();
    assertThat(thread.getName()).isEqualTo("raftoral-client-call");
    assertThat(query).isCompletedWithValue(7);
  }

  @Test
  void aBlockedCallbackDoesNotDelayOtherCalls() throws Exception {
    WorkflowHandle<String> run = client().handle("w");
    CompletableFuture<String> entered = new CompletableFuture<>();
    CompletableFuture<String> released = new CompletableFuture<>();
    var blocked =
        run.signalAsync("go", "1", null)
            .thenRun(() -> {
              entered.complete("");
              released.join();
            });
    respond(new Answer.Accepted());
    entered.get(60, SECONDS);

    run.signalAsync("go", "2", null).get(60, SECONDS);

    assertThat(blocked).isNotDone();
    released.complete("");
    blocked.get(60, SECONDS);
  }

  @Test
  void argumentsAreSerializedBeforeTheCallReturns() throws Exception {
    List<String> items = new ArrayList<>(List.of("book"));
    var signal = client().handle("w").signalAsync("add", "request-1", items);
    items.clear();
    respond(new Answer.Accepted());
    signal.get(60, SECONDS);

    assertThat(requests.getFirst())
        .isInstanceOfSatisfying(
            Request.Signal.class,
            sent -> {
              assertThat(new String(sent.json(), UTF_8)).isEqualTo("[\"book\"]");
              assertThat(sent.requestId()).isEqualTo("request-1");
            });
  }

  @Test
  @SuppressWarnings("NullAway") // the missing ID is the point
  void invalidArgumentsThrowImmediately() {
    WorkflowHandle<String> run = client().handle("w");

    assertThatThrownBy(() -> run.resultAsync(Duration.ofSeconds(-1)).cancel(false))
        .isInstanceOf(ConfigurationException.class);
    assertThatThrownBy(() -> run.signalAsync("go", null, "").cancel(false))
        .isInstanceOf(NullPointerException.class)
        .hasMessageContaining("requestId");
    assertThat(requests).isEmpty();
  }

  @Test
  void aFutureFailsWithTheUnwrappedExceptionOfTheBlockingCall() throws Exception {
    var query = client().handle("w").queryAsync("sum", Integer.class, null);
    respond(new Answer.Refused(Refusal.UNKNOWN_WORKFLOW, "no workflow w"));

    assertThat(failureOf(query)).isInstanceOf(RefusedException.class).hasMessage("no workflow w");
  }

  @Test
  void aResultOfAnotherTypeFailsTheFuture() throws Exception {
    var query = client().handle("w").queryAsync("sum", Integer.class, null);
    respond(new Answer.Answered("[]".getBytes(UTF_8)));

    assertThat(failureOf(query)).isInstanceOf(PayloadException.class);
  }

  @Test
  void theClientsTimeoutFailsACallWithoutAResponse() throws Exception {
    var start = client(Duration.ofMillis(50)).startAsync(ORDER, "w", "");

    assertThat(failureOf(start)).isInstanceOf(RequestOutcomeUnknownException.class);
  }

  private CompletableFuture<byte[]> submit(AsyncCalls calls, Request request) {
    return calls.submit(
        new ClientCall("call", "w", "", Map.of()), () -> request, sent -> response.join());
  }

  @Test
  void callsAndWaitsHaveSeparateLimitsAndAreRejectedUntilSomeComplete() throws Exception {
    AsyncCalls calls = new AsyncCalls(List.of(), () -> false, LONG_TIMEOUT, 1);
    Request query = new Request.Query("w", "sum", new byte[0]);
    assertThat(submit(calls, new Request.AwaitEnd("w"))).isNotDone();
    assertRejected(submit(calls, new Request.AwaitEnd("w")), "1 asynchronous waits for results");

    var pending = submit(calls, query);
    assertThat(pending).isNotDone();
    assertRejected(submit(calls, query), "1 pending");

    var fromCallback = pending.thenCompose(done -> submit(calls, query));
    respond(new Answer.Accepted());
    fromCallback.get(60, SECONDS);
  }

  @Test
  void aBurstIsQueuedAndDerivedClientsShareTheQueue() throws Exception {
    RaftoralClient client = client();
    List<CompletableFuture<?>> pending = new ArrayList<>();
    for (int i = 0; i < 1_100; i++) {
      pending.add(client.with(StartOptions.DEFAULT).startAsync(ORDER, "w" + i, ""));
    }
    await().atMost(60, SECONDS).until(() -> requests.size() >= AsyncCalls.MAX_IN_FLIGHT);
    assertThat(requests.stream().map(sent -> ((Request.Start) sent).workflowId()).distinct())
        .hasSize(AsyncCalls.MAX_IN_FLIGHT);

    respond(new Answer.Started(1));
    CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new)).get(60, SECONDS);
  }

  @Test
  void aQueuedCallIsNotSentIfTheCallsBeforeItTimeOut() throws Exception {
    CallQueue queue = new CallQueue(1, Duration.ZERO);
    ClientCall call = new ClientCall("start", "w", "", Map.of());
    FutureTask<String> queued = new FutureTask<>(() -> queue.run(call, () -> "sent"));
    Supplier<String> timesOut =
        () -> {
          Thread thread = Thread.startVirtualThread(queued);
          await().atMost(60, SECONDS).until(() -> thread.getState() == Thread.State.WAITING);
          throw new RequestOutcomeUnknownException("no response in time");
        };

    assertThatThrownBy(() -> queue.run(call, timesOut)).hasMessage("no response in time");
    assertThatThrownBy(() -> queued.get(60, SECONDS)).hasMessageContaining("was not sent");
  }

  /** Sends calls that leave less than 1 MiB of capacity, and returns the first. */
  private static CompletableFuture<?> fillBytes(Supplier<CompletableFuture<?>> oneMebibyte) {
    CompletableFuture<?> first = oneMebibyte.get();
    for (int i = 2; i < AsyncCalls.MAX_PENDING_BYTES >> 20; i++) {
      assertThat(oneMebibyte.get()).isNotDone();
    }
    return first;
  }

  @Test
  void bytesBeyondTheLimitAreRejectedWhileSmallCallsStillFit() throws Exception {
    RaftoralClient client = client();
    String large = "x".repeat(1 << 20);
    var ignored = fillBytes(() -> client.startAsync(ORDER, "w", large));

    assertRejected(client.handle("w").signalAsync("go", "1", large), "32 MiB");
    assertThat(client.handle("w").signalAsync("go", "2", "small")).isNotDone();
  }

  @Test
  void cancellingAFutureEndsItsCallAndFreesItsCapacity() throws Exception {
    WorkflowHandle<String> run = client().handle("w");
    String large = "x".repeat(1 << 20);
    Supplier<CompletableFuture<?>> query = () -> run.queryAsync("find", String.class, large);
    CompletableFuture<?> first = fillBytes(query);
    assertRejected(query.get(), "32 MiB");

    assertThat(first.cancel(false)).isTrue();

    await().atMost(60, SECONDS).until(() -> !query.get().isDone());
  }

  @Test
  void orTimeoutEndsACallToo() throws Exception {
    WorkflowHandle<String> run = client().handle("w");
    String large = "x".repeat(1 << 20);
    Supplier<CompletableFuture<?>> signal = () -> run.signalAsync("go", "1", large);

    assertThat(failureOf(fillBytes(signal).orTimeout(0, SECONDS)))
        .isInstanceOf(TimeoutException.class);

    await().atMost(60, SECONDS).until(() -> !signal.get().isDone());
  }

  @Test
  void closingTheClientFailsPendingAndLaterCalls() throws Exception {
    node.thenHang();
    RaftoralClient client =
        RemoteClient.connect(
            ClientOptions.of(List.of("127.0.0.1:1")).withTimeout(LONG_TIMEOUT), address -> node);
    var sent = client.startAsync(ORDER, "w", "");
    node.awaitHanging();

    client.close();

    assertThat(failureOf(sent))
        .isInstanceOf(RequestOutcomeUnknownException.class)
        .hasMessageContaining("the client was closed");
    assertThat(failureOf(client.startAsync(ORDER, "later", "")))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("the client was closed");
  }

  @Test
  void aSynchronousInterceptorRunsOnTheCallersThreadAndAddsHeaders() throws Exception {
    ClientInterceptor threadHeader =
        new ClientInterceptor() {
          @Override
          public <T extends @Nullable Object> T intercept(ClientCall call, Supplier<T> next) {
            call.header("thread", Thread.currentThread().getName());
            return next.get();
          }
        };
    var start = client(threadHeader).startAsync(ORDER, "w", "");
    respond(new Answer.Started(1));

    assertThat(start.get(60, SECONDS).id()).isEqualTo("w");
    assertThat(requests.getFirst())
        .isInstanceOfSatisfying(
            Request.Start.class,
            sent ->
                assertThat(sent.headers())
                    .containsEntry("thread", Thread.currentThread().getName()));
  }

  @Test
  void anInterceptorCanRetryAFailedCall() throws Exception {
    node.thenRefuse(Refusal.UNKNOWN_TYPE);
    ClientInterceptor retryOnce =
        new ClientInterceptor() {
          @Override
          public <T extends @Nullable Object> T intercept(ClientCall call, Supplier<T> next) {
            throw new AssertionError("not a blocking call");
          }

          @Override
          public <T extends @Nullable Object> CompletableFuture<T> interceptAsync(
              ClientCall call, Supplier<CompletableFuture<T>> next) {
            return next.get().exceptionallyCompose(failure -> next.get());
          }
        };
    respond(new Answer.Started(1));

    assertThat(client(retryOnce).startAsync(ORDER, "w", "").get(60, SECONDS).id()).isEqualTo("w");
    assertThat(node.received).filteredOn(Request.Start.class::isInstance).hasSize(2);
  }

  @Test
  void aSpanIsAChildOfTheCallersAndEndsWithItsCall() throws Exception {
    List<Observation.Context> stopped = new CopyOnWriteArrayList<>();
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public void onStop(Observation.Context context) {
                stopped.add(context);
              }

              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }
            });
    RaftoralClient client = client(new RaftoralTraces(registry));
    Observation parent = Observation.start("request", registry);
    CompletableFuture<?> start;
    Observation.Scope scope = parent.openScope();
    try (scope) {
      start = client.startAsync(ORDER, "w", "");
      assertThat(registry.getCurrentObservation()).isSameAs(parent);
    }
    var signal = client.handle("w").signalAsync("go", "1", null);
    assertThat(stopped).isEmpty();

    signal.cancel(false);
    respond(new Answer.Refused(Refusal.UNKNOWN_TYPE, "no type order"));
    Throwable failure = failureOf(start);

    assertThat(stopped)
        .extracting(Observation.Context::getContextualName)
        .containsExactly("signal go", "start order");
    assertThat(stopped.getFirst().getError()).isInstanceOf(CancellationException.class);
    assertThat(stopped.getLast().getError()).isSameAs(failure);
    assertThat(stopped.getLast().getParentObservation()).isSameAs(parent);
  }
}
