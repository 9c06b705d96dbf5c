package io.raftoral.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A request has the same effect on every route that accepts it. */
@Timeout(180)
class RouteContractTest {
  enum Kind {
    EMBEDDED,
    REMOTE,
    HTTP,
    OUTBOX
  }

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** Adds up its signals and updates. */
  private static final WorkflowType<Integer, Integer> ACCOUNT =
      WorkflowType.of(
          "account",
          1,
          Integer.class,
          Integer.class,
          (context, opening) -> {
            var balance = context.replicated("balance", Integer.class, opening);
            context.onSignal("deposit", Integer.class, cents -> balance.set(balance.get() + cents));
            context.onUpdate(
                "add",
                Integer.class,
                Integer.class,
                cents -> {
                  balance.set(balance.get() + cents);
                  return balance.get();
                });
            context.onUpdate(
                "addSlowly",
                Integer.class,
                Integer.class,
                cents -> {
                  balance.set(balance.get() + cents);
                  context.sleep(Duration.ofDays(1));
                  return balance.get();
                });
            return context.receive("close", Integer.class);
          });

  private static final ThreadLocal<String> TENANT = ThreadLocal.withInitial(() -> "nobody");

  /** As in the manual. */
  private static final ClientInterceptor TENANTS =
      new ClientInterceptor() {
        @Override
        public <T extends @Nullable Object> T intercept(ClientCall call, Supplier<T> next) {
          if (!call.headers().containsKey("tenant")) {
            call.header("tenant", TENANT.get());
          }
          return next.get();
        }
      };

  private static final Map<Kind, ClientRoute> ROUTES = new EnumMap<>(Kind.class);
  private static RaftoralNode node;
  private static RaftoralClient client;

  private final String id = UUID.randomUUID().toString();

  @BeforeAll
  static void open(@TempDir Path directory) {
    node = startNode(directory);
    client = node.client();
    for (Kind kind : Kind.values()) {
      ROUTES.put(kind, connect(kind, node));
    }
  }

  private static RaftoralNode startNode(Path directory) {
    return Raftoral.node("n1")
        .cluster("routes")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory)
        .clientInterceptor(TENANTS)
        .register(ACCOUNT)
        .start();
  }

  private static ClientRoute connect(Kind kind, RaftoralNode target) {
    return switch (kind) {
      case EMBEDDED -> new ClientRoute.Java(target.client());
      case REMOTE ->
          new ClientRoute.Java(
              RaftoralClient.connect(
                  ClientOptions.of(List.of(target.address())).withInterceptor(TENANTS)));
      case HTTP -> new ClientRoute.Http(target.client());
      case OUTBOX -> new ClientRoute.Outbox(target.client());
    };
  }

  @AfterAll
  static void close() {
    ROUTES.values().forEach(ClientRoute::close);
    node.close();
  }

  private static ClientRoute route(Kind kind) {
    return Objects.requireNonNull(ROUTES.get(kind));
  }

  private void start(Kind kind, StartOptions options) {
    route(kind).start("account", id, 0, options);
  }

  private int balance() {
    return client.handle(id).update("add", Integer.class, 0);
  }

  private void finish() {
    client.handle(id).signal("close", 0);
    client.handle(id).result(PATIENCE);
  }

  private long runCount() {
    return client.stream(RunFilter.ALL.withWorkflowId(id)).count();
  }

  @Test
  void aNewStartOptionNeedsATestHere() {
    assertThat(StartOptions.class.getRecordComponents())
        .extracting(RecordComponent::getName)
        .containsExactly("timeout", "idReuse", "signal", "requestId", "headers", "delay", "queue");
  }

  @ParameterizedTest
  @EnumSource
  void aRepeatedStartFindsItsRunAndAnotherInputIsRefused(Kind kind) {
    start(kind, StartOptions.DEFAULT);
    start(kind, StartOptions.DEFAULT);

    assertThatThrownBy(() -> route(kind).start("account", id, 1, StartOptions.DEFAULT))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("another input");
    assertThat(runCount()).isOne();
  }

  @ParameterizedTest
  @EnumSource
  void theTimeoutEndsTheRun(Kind kind) {
    start(kind, StartOptions.DEFAULT.withTimeout(Duration.ofMillis(1)));

    await()
        .atMost(PATIENCE)
        .until(() -> client.describe(id).summary().status() == RunStatus.TIMED_OUT);
  }

  @ParameterizedTest
  @EnumSource
  void theDelayPostponesTheCode(Kind kind) {
    start(kind, StartOptions.DEFAULT.withDelay(Duration.ofDays(3)));

    var waiting =
        await()
            .atMost(PATIENCE)
            .until(
                () -> client.describe(id),
                run -> !run.activities().isEmpty() && run.activities().getFirst().until() != null);
    assertThat(
            Duration.between(waiting.summary().startedAt(), waiting.activities().getFirst().until())
                .toDays())
        .isEqualTo(3);
    assertThat(waiting.variables()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void headersReachTheRunThroughAnInterceptorOnAnyThread(Kind kind) {
    Map<String, String> headers = Map.of("tenant", "blue", "note", "\"ü\"");
    start(kind, StartOptions.DEFAULT.withHeaders(headers));

    assertThat(client.describe(id).headers()).isEqualTo(headers);
  }

  @ParameterizedTest
  @EnumSource
  void aQueueGetsTheKeyThePriorityAndTheDeduplicationKey(Kind kind) {
    client.queues().put(id, QueueLimits.atMost(1));
    client.queues().pause(id);
    StartOptions queued =
        StartOptions.DEFAULT.withQueue(
            QueueEntry.in(id).withKey("ann").withPriority(2).withDeduplicationKey("cart"));
    start(kind, queued);
    start(kind, queued);

    assertThatThrownBy(() -> route(kind).start("account", id + "-2", 0, queued))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("deduplication key");
    assertThat(client.queues().describe(id).waits())
        .extracting(wait -> wait.key() + " " + wait.priority())
        .containsExactly("ann 2");
  }

  @ParameterizedTest
  @EnumSource
  void theReusePolicyDecidesWhetherAnEndedRunIsReplaced(Kind kind) {
    start(kind, StartOptions.DEFAULT);
    finish();
    start(kind, StartOptions.DEFAULT.withIdReuse(IdReuse.IF_FAILED));
    assertThatThrownBy(() -> start(kind, StartOptions.DEFAULT.withSignal("deposit", 1)))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("ended");
    assertThat(runCount()).isOne();

    start(kind, StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED));
    client.terminate(id, "test");
    start(kind, StartOptions.DEFAULT.withIdReuse(IdReuse.IF_FAILED));
    assertThat(runCount()).isEqualTo(3);
  }

  @ParameterizedTest
  @EnumSource
  void aRepeatedRequestIdDoesNotReplaceTheRunThatItStarted(Kind kind) {
    StartOptions options = StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED).withRequestId("r");
    start(kind, options);
    finish();
    start(kind, options);

    assertThat(runCount()).isOne();
  }

  @ParameterizedTest
  @EnumSource
  void everyStartWithoutARequestIdDeliversItsSignal(Kind kind) {
    start(kind, StartOptions.DEFAULT.withSignal("deposit", 5));
    start(kind, StartOptions.DEFAULT.withSignalJson("deposit", "5"));

    assertThat(balance()).isEqualTo(10);
  }

  @ParameterizedTest
  @EnumSource
  void aSignalTakesEffectOnceOnWhicheverRouteItIsRepeated(Kind first) {
    for (IdReuse reuse : IdReuse.values()) {
      StartOptions payment =
          StartOptions.DEFAULT
              .withIdReuse(reuse)
              .withSignal("deposit", 1)
              .withRequestId(reuse.name());
      start(first, payment);
      for (Kind second : Kind.values()) {
        start(second, payment);
        if (route(second) instanceof ClientRoute.Interactive route) {
          route.signal(id, "deposit", reuse.name(), 1);
        }
      }
    }

    assertThat(balance()).isEqualTo(IdReuse.values().length);
  }

  @Test
  void aViewOfTheOutboxKeepsTheOptionsThatALaterOneDoesNotSet() {
    StartOptions first = StartOptions.DEFAULT.withSignal("deposit", 1).withHeader("tenant", "blue");
    StartOptions last = StartOptions.DEFAULT.withHeader("note", "n");
    var outbox = (ClientRoute.Outbox) route(Kind.OUTBOX);

    outbox.commit(() -> outbox.transactions.with(first).with(last).start(ACCOUNT, id, 0));

    assertThat(balance()).isOne();
    assertThat(client.describe(id).headers()).isEqualTo(Map.of("tenant", "blue", "note", "n"));
  }

  @Test
  void theLastOptionsOfAViewApply() {
    StartOptions first = StartOptions.DEFAULT.withSignal("deposit", 1);
    StartOptions last = StartOptions.DEFAULT.withSignal("deposit", 10);
    var outbox = (ClientRoute.Outbox) route(Kind.OUTBOX);

    client.with(first).with(last).start(ACCOUNT, id, 0);
    outbox.commit(() -> outbox.transactions.with(first).with(last).start(ACCOUNT, id, 0));

    assertThat(balance()).isEqualTo(20);
  }

  @ParameterizedTest
  @EnumSource(names = {"EMBEDDED", "REMOTE", "HTTP"})
  void aRepeatedRequestGetsItsOwnAnswer(Kind kind) {
    var route = (ClientRoute.Interactive) route(kind);
    for (int i = 0; i < 2; i++) {
      assertThat(
              route.startAndUpdate(
                  "account", id, StartOptions.DEFAULT.withRequestId("a"), "add", 1))
          .isEqualTo(1);
      route.signal(id, "deposit", "b", 10);
      assertThat(route.update(id, "add", "c", 100)).isEqualTo(111);
    }
    assertThatThrownBy(() -> route.update(id, "add", "c", 7)).isInstanceOf(RefusedException.class);
    assertThat(balance()).isEqualTo(111);

    route.terminate(id, "d");
    start(kind, StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED));
    route.terminate(id, "d");
    assertThat(client.describe(id).summary().status()).isEqualTo(RunStatus.RUNNING);
  }

  @Test
  void anAcceptedUpdateHasAnUnknownOutcomeWhenItsNodeCloses(@TempDir Path directory) {
    RaftoralNode closing = startNode(directory);
    try (closing;
        var embedded = (ClientRoute.Interactive) connect(Kind.EMBEDDED, closing);
        var http = (ClientRoute.Interactive) connect(Kind.HTTP, closing)) {
      List<FutureTask<Integer>> updates = new ArrayList<>();
      try (var remote = (ClientRoute.Interactive) connect(Kind.REMOTE, closing)) {
        for (ClientRoute.Interactive route : List.of(embedded, remote, http)) {
          String existing = "w" + updates.size();
          String fresh = "w" + (updates.size() + 1);
          route.start("account", existing, 0, StartOptions.DEFAULT);
          updates.add(new FutureTask<>(() -> route.update(existing, "addSlowly", "r", 1)));
          updates.add(
              new FutureTask<>(() ->
                  route.startAndUpdate("account", fresh, StartOptions.DEFAULT, "addSlowly", 1)));
        }
        updates.forEach(Thread::startVirtualThread);
        await()
            .atMost(PATIENCE)
            .until(() ->
                closing.client().stream(RunFilter.ALL)
                        .filter(run ->
                            closing
                                .client()
                                .describe(run.workflowId())
                                .variables()
                                .containsValue("1"))
                        .count()
                    == updates.size());

        closing.close();
      }

      // Applications catch this class at shutdown.
      assertThat(updates.subList(0, 2))
          .allSatisfy(update ->
              assertThatThrownBy(update::get)
                  .cause()
                  .isInstanceOf(NodeStoppedException.class)
                  .hasCauseInstanceOf(RequestOutcomeUnknownException.class));
      assertThat(updates.subList(2, updates.size()))
          .allSatisfy(update ->
              assertThatThrownBy(update::get)
                  .hasCauseInstanceOf(RequestOutcomeUnknownException.class));
      assertThatThrownBy(() -> embedded.update("w0", "add", "late", 1))
          .isInstanceOf(NodeStoppedException.class);
      assertThatThrownBy(() -> http.update("w0", "add", "late", 1))
          .isInstanceOf(RefusedException.class);
    }
  }

  @Test
  void aRepeatedTriggerStartsOneRun() {
    client
        .schedules()
        .create(
            id,
            ScheduleTiming.every(Duration.ofDays(365)),
            ACCOUNT,
            0,
            ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.ALLOW));
    client.schedules().pause(id);
    for (String key : List.of("a", "b", "a", "b")) {
      ((ClientRoute.Http) route(Kind.HTTP)).post("/schedules/" + id + "/trigger", key, Map.of());
      // A trigger's run is named after its millisecond.
      long triggeredMs = System.currentTimeMillis();
      await().until(() -> System.currentTimeMillis() > triggeredMs);
    }

    assertThat(client.schedules().describe(id).started()).isEqualTo(2);
  }

  @Test
  void aTriggerThatItsQueueHasSkippedCanBeRepeated() {
    client.queues().put(id, QueueLimits.atMost(1));
    client
        .schedules()
        .create(
            id,
            ScheduleTiming.every(Duration.ofDays(365)),
            ACCOUNT,
            0,
            ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.SKIP).withQueue(QueueEntry.in(id)));
    client.schedules().pause(id);
    var http = (ClientRoute.Http) route(Kind.HTTP);
    client.queues().drain(id);
    http.post("/schedules/" + id + "/trigger", "a", Map.of());
    assertThat(client.schedules().describe(id).skipped()).isOne();

    client.queues().resume(id);
    http.post("/schedules/" + id + "/trigger", "a", Map.of());
    assertThat(client.schedules().describe(id).started()).isOne();
  }
}
