package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.console.web.Route;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests each HTTP resource with valid and invalid input. Every response must match {@code
 * openapi.yaml}.
 */
@AllowNondeterminism(reason = "static flags stand for a deployment", rules = "static-state")
class HttpApiTest {
  record Order(String item, int cents) {}

  record Decision(boolean approved) {}

  private static final AtomicBoolean BROKEN = new AtomicBoolean();

  /** Charges, waits for a decision, and returns a receipt. */
  private static final WorkflowType<Order, String> PURCHASE =
      WorkflowType.of(
              "purchase",
              1,
              Order.class,
              String.class,
              (context, order) -> {
                var state = context.replicated("state", String.class, "new");
                if (order.item().equals("fragile") && BROKEN.get()) {
                  throw new IllegalStateException("broken");
                }
                if (order.cents() < 0) {
                  throw new IllegalArgumentException("nobody pays " + order.cents());
                }
                context.<Integer, Integer>onUpdate(
                    "discount",
                    Integer.class,
                    Integer.class,
                    percent -> {
                      if (percent > 50) {
                        throw new IllegalArgumentException("too much");
                      }
                    },
                    percent -> order.cents() * (100 - percent) / 100);
                Effect<String> charge =
                    context
                        .sideEffect(
                            "charge",
                            String.class,
                            effect -> {
                              if (order.item().equals("hanging")) {
                                Thread.sleep(Duration.ofMinutes(5));
                              }
                              if (order.item().equals("flaky") && effect.attempt() == 1) {
                                throw new IllegalStateException("busy");
                              }
                              return "receipt";
                            })
                        .withTimeout(Duration.ofHours(1))
                        .withFinishOnCancel(false)
                        .withRecordedInput(order)
                        .withRetry(RetryPolicy.exponential(3, Duration.ofMillis(10)));
                String receipt = charge.call();
                state.set("charged");
                Decision decision = context.receive("decision", Decision.class);
                state.set(decision.approved() ? "approved" : "refused");
                return receipt;
              })
          .withQuery("cents", Integer.class, (run, none) -> run.input(Order.class).cents());

  /** Delegates the order to a child workflow. */
  private static final WorkflowType<Order, String> FAMILY =
      WorkflowType.of(
          "family",
          1,
          Order.class,
          String.class,
          (context, order) ->
              context.startChild(PURCHASE, context.workflowId() + "-child", order).result());

  private record Ticket(String customer, long cents) {}

  /**
   * Has three searchable values: an input field, a variable initialized from the input, and a
   * header.
   */
  private static final WorkflowType<Ticket, String> TICKET =
      WorkflowType.of(
              "ticket",
              1,
              Ticket.class,
              String.class,
              (context, ticket) -> {
                var cents = context.replicated("cents", Long.class, ticket.cents());
                cents.set(context.receive("agreed", Long.class));
                return context.receive("paid", String.class);
              })
          .withSearchable("customer", "cents", "tenant");

  private static final AtomicBoolean BY_MAIL = new AtomicBoolean();

  /** A workflow whose code is patched while runs are open. */
  private static final WorkflowType<String, String> LETTER =
      WorkflowType.of(
          "letter",
          1,
          String.class,
          String.class,
          (context, text) -> {
            String way = BY_MAIL.get() && context.changed("by-mail") ? "mail" : "post";
            var _ =
                context
                    .sideEffect("send", String.class, effect -> way)
                    .withTimeout(Duration.ofMinutes(1))
                    .call();
            return context.receive("answer", String.class);
          });

  /** Sleeps for the given number of minutes. */
  private static final WorkflowType<Integer, String> PAUSE =
      WorkflowType.of(
          "sleep",
          1,
          Integer.class,
          String.class,
          (context, minutes) -> {
            context.sleep(Duration.ofMinutes(minutes));
            return "";
          });

  private static TestConsole console;

  @BeforeAll
  static void open(@TempDir Path directory) {
    console = TestConsole.open(directory, List.of(FAMILY, PURCHASE, TICKET, PAUSE, LETTER));
  }

  @AfterAll
  static void close() {
    console.close();
  }

  private static String startPurchase(String item) {
    String id = item + "-" + UUID.randomUUID();
    var reply =
        console.post(
            "/runs",
            "{\"type\": \"purchase\", \"id\": \""
                + id
                + "\", \"input\": {\"item\": \""
                + item
                + "\", \"cents\": 1000}}");
    assertThat(reply.status()).isEqualTo(200);
    return id;
  }

  private static String completePurchase(String item) {
    String id = startPurchase(item);
    console.post("/runs/" + id + "/signals/decision", "{\"approved\": true}");
    assertThat(console.get("/runs/" + id + "/result").json().get("status").asString())
        .isEqualTo("COMPLETED");
    return id;
  }

  @Test
  void aFinishedRunIsDeleted() {
    String id = "deleted-run";
    var _ = console.client().start(PURCHASE, id, new Order("lamp", 1));
    String path = "/runs/" + id;
    long run = console.client().describe(id).summary().run();
    assertThat(console.send("DELETE", path, null).json().get("detail").asString())
        .contains("still open");
    console.client().terminate(id, "test");

    assertThat(
            console
                .send("DELETE", path + "?dryRun=true&run=" + run, null)
                .json()
                .get("command")
                .asString())
        .contains("workflow delete", "--run=" + run);
    assertThat(console.send("DELETE", path + "?run=" + (run + 1_000), null).status())
        .isEqualTo(404);
    assertThat(console.get(path).status()).isEqualTo(200);
    assertThat(console.send("DELETE", path + "?run=" + run, null).json().get("done").asBoolean())
        .isTrue();
    assertThat(console.get(path).status()).isEqualTo(404);
    assertThat(console.send("DELETE", path, null).status()).isEqualTo(404);
  }

  @Test
  void theOpenApiDocumentMatchesTheRoutesAndTheirParameters() {
    Map<String, Set<String>> documented = Document.read().operations();
    Map<String, Set<String>> served =
        ConsoleServer.routes(
                console.client(),
                console.client(),
                new Batches(console.client(), null, Envelopes.NONE, false),
                new ClusterRoutes(console.client(), new ConsoleProvider.Home("test", null)),
                false)
            .stream()
            .collect(
                Collectors.toMap(
                    route -> route.method() + " " + route.template(),
                    HttpApiTest::parameters,
                    (one, other) -> one,
                    TreeMap::new));
    assertThat(served).isEqualTo(documented);
  }

  private static Set<String> parameters(Route route) {
    return new TreeSet<>(route.parameters());
  }

  @Test
  void callersCanReadTheirOwnPermissions() {
    JsonNode session = console.get("/session").json();
    assertThat(session.get("role").asString()).isEqualTo("operator");
    assertThat(session.get("cluster").asString()).isEqualTo("test");
    await()
        .until(() ->
            console
                .get("/session")
                .json()
                .get("peers")
                .asString()
                .equals("n1=" + console.node.address()));
    assertThat(console.get("/openapi.yaml").body()).startsWith("openapi: 3.1");
  }

  @Test
  void theClusterRouteListsTheNodes() {
    JsonNode cluster = console.get("/cluster").json();
    assertThat(cluster.get("leader").asString()).isEqualTo("n1");
    assertThat(cluster.get("nodes")).hasSize(1);
    assertThat(cluster.at("/nodes/0/build/id").asString()).isNotEmpty();
    assertThat(cluster.at("/nodes/0/build/replayCheck").asString()).isIn("checking", "passed");
    assertThat(cluster.at("/nodes/0/labels").valueStream().map(JsonNode::asString))
        .containsExactly("eu", "gpu");
  }

  /** The overview lists the warnings of nodes under "Needs attention". */
  @Test
  void theClusterRouteWarnsOfARunWhoseSignalHandlerFailed(@TempDir Path directory) {
    WorkflowType<String, String> account =
        WorkflowType.of(
            "account",
            1,
            String.class,
            String.class,
            (context, _) -> {
              context.onSignal(
                  "deposit",
                  String.class,
                  amount -> {
                    throw new IllegalArgumentException(amount);
                  });
              return context.receive("close", String.class);
            });
    try (TestConsole own = TestConsole.open(directory, List.of(account))) {
      own.client().start(account, "account-1", "");
      own.client().start(account, "account-2", "");
      own.post("/runs/account-1/signals/deposit", "\"ten\"");

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(own.get("/cluster").json().at("/nodes/0/warnings").toString())
                  .contains("signal handlers failed", "account-1")
                  .doesNotContain("account-2"));
    }
  }

  @Test
  void aRunIsStartedSignalledAwaitedAndDescribed() {
    String id = startPurchase("book");
    assertThat(
            console
                .post("/runs/" + id + "/signals/decision", "{\"approved\": true}")
                .json()
                .get("command")
                .asString())
        .isEqualTo("raftoral workflow signal --value='{\"approved\": true}' " + id + " decision");
    JsonNode result = console.get("/runs/" + id + "/result").json();
    assertThat(result.get("result").asString()).isEqualTo("receipt");
    JsonNode run = console.get("/runs/" + id).json();
    assertThat(run.get("status").asString()).isEqualTo("COMPLETED");
    assertThat(run.at("/variables/0/value").asString()).isEqualTo("approved");
    assertThat(
            console
                .get("/runs/" + id + "?values=text&valueChars=5")
                .json()
                .at("/input/text")
                .asString())
        .isEqualTo("{\"cen");
    assertThat(console.get("/runs/" + id + "/replicas").json().at("/replicas/0/state").asString())
        .isEqualTo("ENDED");
  }

  @Test
  void aRepeatedRequestIsExecutedOnce() {
    String id = startPurchase("book");
    for (int i = 0; i < 2; i++) {
      console.post("/runs/" + id + "/signals/note", "1", "Idempotency-Key", "key-1");
    }
    await().until(() -> console.client().describe(id).variables().containsKey("state"));
    assertThat(
            console
                .post("/runs/" + id + "/restart?dryRun=true", "{\"position\": 0}")
                .json()
                .at("/restart/againTotal")
                .asInt())
        .isEqualTo(1);
    console.post("/runs/" + id + "/signals/decision", "{\"approved\": true}");
    assertThat(console.get("/runs/" + id + "/result").status()).isEqualTo(200);
  }

  @Test
  void anIdempotencyKeyReusedForAnotherRequestIsRejected() {
    String path = "/runs/" + startPurchase("book");
    assertThat(
            console
                .post(path + "/updates/discount", "10", "Idempotency-Key", "k")
                .json()
                .get("answer")
                .asInt())
        .isEqualTo(900);
    assertThat(
            console
                .post(path + "/updates/discount", "10", "Idempotency-Key", "k")
                .json()
                .get("answer")
                .asInt())
        .isEqualTo(900);
    List<TestConsole.Reply> refused =
        List.of(
            console.post(path + "/updates/discount", "20", "Idempotency-Key", "k"),
            console.post(
                path + "/signals/decision", "{\"approved\": true}", "Idempotency-Key", "k"),
            console.post(path + "/cancel", null, "Idempotency-Key", "k"),
            console.post(path + "/terminate", null, "Idempotency-Key", "k"),
            console.post(path + "/restart", "{\"position\": 0}", "Idempotency-Key", "k"));
    assertThat(refused)
        .allSatisfy(reply -> {
          assertThat(reply.status()).isEqualTo(409);
          assertThat(reply.json().get("code").asString()).isEqualTo("ID_IN_USE");
        });
    assertThat(console.get(path).json().get("status").asString()).isEqualTo("RUNNING");
    assertThat(
            console
                .post("/runs/" + startPurchase("book") + "/terminate", null, "Idempotency-Key", "k")
                .status())
        .as("the same key on another run")
        .isEqualTo(200);
    String noMatchFilter = "\"filter\": {\"idPrefix\": \"nobody\"}}";
    for (int i = 0; i < 2; i++) {
      assertThat(
              console
                  .post(
                      "/batches",
                      "{\"action\": \"CANCEL\", " + noMatchFilter,
                      "Idempotency-Key",
                      "batch")
                  .status())
          .isEqualTo(202);
    }
    assertThat(
            console
                .post(
                    "/batches",
                    "{\"action\": \"TERMINATE\", " + noMatchFilter,
                    "Idempotency-Key",
                    "batch")
                .json()
                .get("code")
                .asString())
        .isEqualTo("ID_IN_USE");
  }

  @Test
  void messagesThatARunHasNotReceivedAreListed() {
    String id = startPurchase("book");
    console.post("/runs/" + id + "/signals/note", "1");
    assertThat(
            console
                .get("/runs/" + id)
                .json()
                .get("unreceived")
                .valueStream()
                .map(JsonNode::asString))
        .containsExactly("note");
  }

  @Test
  void updatesAndQueriesAreAnswered() {
    String id = startPurchase("book");
    assertThat(console.post("/runs/" + id + "/updates/discount", "10").json().get("answer").asInt())
        .isEqualTo(900);
    var refused = console.post("/runs/" + id + "/updates/discount", "60");
    assertThat(refused.status()).isEqualTo(422);
    assertThat(refused.json().get("code").asString()).isEqualTo("UPDATE_REFUSED");
    assertThat(console.post("/runs/" + id + "/queries/cents", null).json().get("answer").asInt())
        .isEqualTo(1000);
  }

  @Test
  void theResultOfAnOpenRunReportsItAsRunning() {
    String id = startPurchase("book");
    var reply = console.get("/runs/" + id + "/result?waitSeconds=0");
    assertThat(reply.status()).isEqualTo(202);
    assertThat(reply.json().get("status").asString()).isEqualTo("RUNNING");
  }

  @Test
  void aFailureIsShownWithItsCauses() {
    String id = "free-" + UUID.randomUUID();
    console.post(
        "/runs",
        "{\"type\": \"purchase\", \"id\": \""
            + id
            + "\", \"input\": {\"item\": \"x\", \"cents\": -1}}");
    JsonNode result = console.get("/runs/" + id + "/result").json();
    assertThat(result.at("/failure/message").asString()).isEqualTo("nobody pays -1");
    assertThat(console.get("/runs/" + id).json().at("/failure/trace").asString())
        .contains("HttpApiTest.java");
  }

  @Test
  void theJournalIsServedInPagesOrAsJsonLines() {
    String id = completePurchase("book");
    JsonNode page = console.get("/runs/" + id + "/journal").json();
    var lines = console.get("/runs/" + id + "/journal", "Accept", "application/x-ndjson");
    assertThat(lines.body().lines()).hasSize(page.get("entries").size());
  }

  @Test
  void eachEffectAttemptHasItsOwnTimelineBar() {
    String id = completePurchase("flaky");
    List<String> bars =
        console
            .get("/runs/" + id + "/timeline")
            .json()
            .get("bars")
            .valueStream()
            .map(bar ->
                bar.get("kind").asString()
                    + " "
                    + bar.get("name").asString()
                    + " "
                    + bar.get("state").asString())
            .toList();
    assertThat(bars)
        .containsExactlyInAnyOrder(
            "effect charge done",
            "attempt charge failed",
            "attempt charge done",
            "signal decision done");
  }

  @Test
  void aVariableIsShownWithItsEarlierValues() {
    String id = completePurchase("book");
    JsonNode variable = console.get("/runs/" + id + "/variables/state?limit=1").json();
    assertThat(variable.get("value").asString()).isEqualTo("approved");
    assertThat(variable.get("changes")).hasSize(1);
    assertThat(variable.get("more").asBoolean()).isTrue();
  }

  @Test
  void runsAreFoundByEachCondition() {
    String prefix = "find-" + UUID.randomUUID();
    for (int i = 0; i < 5; i++) {
      console.client().start(PURCHASE, prefix + "-" + i, new Order("book", i));
    }
    console.client().terminate(prefix + "-3", "test");
    assertThat(findWorkflowIds("idPrefix=" + prefix))
        .extracting(id -> id.substring(prefix.length()))
        .containsExactly("-4", "-3", "-2", "-1", "-0");
    assertThat(findWorkflowIds("sort=id&limit=2&idPrefix=" + prefix))
        .extracting(id -> id.substring(prefix.length()))
        .containsExactly("-0", "-1");
    assertThat(findWorkflowIds("status=TERMINATED&status=FAILED&idPrefix=" + prefix))
        .containsExactly(prefix + "-3");
    assertThat(findWorkflowIds("sort=ended&idPrefix=" + prefix).getFirst())
        .isEqualTo(prefix + "-3");
    assertThat(findWorkflowIds("type=other&idPrefix=" + prefix)).isEmpty();
    assertThat(findWorkflowIds("startedBefore=2020-01-01T00:00:00Z")).isEmpty();
    assertThat(findWorkflowIds("endedBefore=2020-01-01T00:00:00Z")).isEmpty();
    assertThat(findWorkflowIds("parent=" + prefix + "-1")).isEmpty();
    assertThat(findWorkflowIds("stuckSeconds=3600&idPrefix=" + prefix)).isEmpty();
    assertThat(findWorkflowIds("diverged=true&idPrefix=" + prefix)).isEmpty();
    await()
        .until(() ->
            findWorkflowIds("status=RUNNING&where=state=charged&idPrefix=" + prefix).size() == 4);
    JsonNode page = console.get("/runs?limit=3&idPrefix=" + prefix).json();
    assertThat(page.get("total").asInt()).isEqualTo(5);
    assertThat(
            findWorkflowIds(
                "pageToken=" + page.get("nextPageToken").asString() + "&idPrefix=" + prefix))
        .hasSize(2);
    assertThat(
            console
                .get("/runs?limit=2&idPrefix=" + prefix, "Accept", "application/x-ndjson")
                .body()
                .lines())
        .hasSize(5);
    assertThat(
            console
                .get("/runs?limit=2&sort=id&type=purchase&idPrefix=" + prefix, "Accept", "text/csv")
                .body()
                .lines())
        .hasSize(6)
        .contains(
            "\uFEFF\"workflow\",\"run\",\"type\",\"version\",\"status\",\"started\",\"ended\",\"parent\",\"error\"")
        .anySatisfy(line ->
            assertThat(line)
                .startsWith('"' + prefix + "-3\",")
                .endsWith("\"io.raftoral.workflow.Terminated: test\""));
    assertThat(console.get("/runs?pageToken=1.2").status()).isEqualTo(400);
  }

  @Test
  void runsThatNeedOldCodeAreFound() {
    console.client().start(LETTER, "letter-1", "x");
    await().until(() -> console.client().describe("letter-1").summary().checkpoints() == 1);
    BY_MAIL.set(true);
    console.client().start(LETTER, "letter-2", "x");
    await().until(() -> console.client().describe("letter-2").summary().checkpoints() == 2);

    assertThat(findWorkflowIds("unchanged=by-mail")).containsExactly("letter-1");
    assertThat(findWorkflowIds("changed=by-mail")).containsExactly("letter-2");
    JsonNode refused = console.get("/runs?unchanged=by-male").json();
    assertThat(refused.get("status").asInt()).isEqualTo(400);
    assertThat(refused.get("detail").asString()).contains("changed(\"by-male\")");
    console.client().handle("letter-1").signal("answer", "a-1", "y");
    assertThat(console.client().handle("letter-1").result()).isEqualTo("\"y\"");
    assertThat(findWorkflowIds("unchanged=by-mail")).isEmpty();
  }

  @Test
  void runsAreFoundByTheirSearchableFields() {
    RaftoralClient client = console.client();
    StartOptions options = StartOptions.DEFAULT.withHeader("tenant", "north");
    client.start(TICKET, "c-1", new Ticket("Zoé =1", 500), options);
    client.start(TICKET, "c-2", new Ticket("Ada", 20_000));
    client.start(TICKET, "c-3", new Ticket("Ada", 300)).signal("agreed", 15_000);

    await().until(() -> findWorkflowIds("where=cents%3E=10000").equals(List.of("c-3", "c-2")));
    assertThat(findWorkflowIds("text=ZO%C3%A9")).containsExactly("c-1");
    assertThat(findWorkflowIds("text=north&where=cents=500.0")).containsExactly("c-1");
    assertThat(findWorkflowIds("where=customer=Ada&where=cents%3C20000&sort=id"))
        .containsExactly("c-3");
    assertThat(findWorkflowIds("where=customer!=Ada")).containsExactly("c-1");
    JsonNode page = console.get("/runs?where=customer=Ada&limit=1").json();
    assertThat(page.get("total").asInt()).isEqualTo(2);
    assertThat(page.at("/runs/0/values")).hasToString("{\"customer\":\"Ada\",\"cents\":15000}");
    assertThat(console.get("/runs?type=ticket&sort=id", "Accept", "text/csv").body().lines())
        .anySatisfy(
            line -> assertThat(line).endsWith("\"error\",\"customer\",\"cents\",\"tenant\""))
        .anySatisfy(line ->
            assertThat(line).startsWith("\"c-1\"").endsWith("\"Zoé =1\",\"500\",\"north\""));
    assertThat(
            console
                .get("/runs?type=ticket&groupBy=customer")
                .json()
                .get("groups")
                .valueStream()
                .map(each -> each.get("value") + " " + each.get("runs")))
        .containsExactly("\"Ada\" 2", "\"Zoé =1\" 1");
    assertThat(
            console
                .get("/runs?type=ticket&groupBy=version")
                .json()
                .at("/groups/0/value")
                .asString())
        .isEqualTo("ticket v1");
    assertThat(client.list(RunFilter.ALL.where("tenant", Comparison.EQUAL, "\"north\"")).runs())
        .hasSize(1);
  }

  @Test
  void dueBeforeListsRunsInOrderOfTheirNextTimer() {
    console.client().start(PAUSE, "later", 50);
    console.client().start(PAUSE, "sooner", 20);
    console.client().start(PAUSE, "tomorrow", 24 * 60);
    String inAnHour = "dueBefore=" + Instant.now().plus(Duration.ofHours(1));
    await().until(() -> findWorkflowIds(inAnHour).equals(List.of("sooner", "later")));
    assertThat(console.get("/runs?" + inAnHour).json().at("/runs/0/activity/kind").asString())
        .isEqualTo("timer");
  }

  private static List<String> findWorkflowIds(String query) {
    return console
        .get("/runs?" + query)
        .json()
        .get("runs")
        .valueStream()
        .map(run -> run.get("workflow").asString())
        .toList();
  }

  @Test
  void parentsAndChildrenNameEachOther() {
    String id = "family-" + UUID.randomUUID();
    console.client().start(FAMILY, id, new Order("book", 5));
    await().until(() -> findWorkflowIds("parent=" + id).equals(List.of(id + "-child")));
    assertThat(console.get("/runs/" + id + "-child").json().get("parent").asString()).isEqualTo(id);
    assertThat(console.get("/runs/" + id + "/timeline").json().at("/bars/0/child").asString())
        .isEqualTo(id + "-child");
    console.client().terminate(id, "test");
  }

  @Test
  void aStuckRunIsListedWithItsActivity() {
    String id = startPurchase("hanging");
    startPurchase("book");
    await().until(() -> findWorkflowIds("stuckSeconds=1&type=purchase").equals(List.of(id)));
    JsonNode doing = console.get("/runs/" + id).json().at("/doing/0");
    assertThat(doing.get("kind").asString() + " " + doing.get("name").asString())
        .isEqualTo("effect charge");
    console.client().terminate(id, "test");
  }

  private static JsonNode typeNamed(String name) {
    return console
        .get("/types")
        .json()
        .get("types")
        .valueStream()
        .filter(type -> type.get("type").asString().equals(name))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void workflowTypesDescribeTheirInputsAndMessages() {
    JsonNode type = typeNamed("purchase");
    assertThat(type.get("type").asString()).isEqualTo("purchase");
    assertThat(type.at("/input/$defs/Order/properties/cents/type").asString()).isEqualTo("integer");
    assertThat(type.at("/queries/0/name").asString()).isEqualTo("cents");
  }

  @Test
  void aPlainWorkflowTypeListsTheSignalsAndUpdatesThatItsRunsAwaited() {
    completePurchase("book");
    JsonNode type = typeNamed("purchase");
    assertThat(type.at("/updates/0/name").asString()).isEqualTo("discount");
    assertThat(type.at("/updates/0/value/type").asString()).isEqualTo("integer");
    assertThat(type.at("/signals/0/name").asString()).isEqualTo("decision");
    assertThat(type.at("/signals/0/value").toString()).contains("approved");
  }

  @Test
  void runsAreCountedByTypeAndStatusAndPerSecond() {
    completePurchase("book");
    JsonNode statistics = console.get("/statistics").json();
    assertThat(statistics.at("/index/ready").asBoolean()).isTrue();
    assertThat(statistics.get("total").asInt()).isPositive();
    assertThat(console.get("/activity?stepSeconds=60").json().get("starts")).hasSize(60);
    await()
        .until(() ->
            console
                    .get("/activity")
                    .json()
                    .get("effects")
                    .valueStream()
                    .mapToInt(JsonNode::asInt)
                    .sum()
                > 0);
  }

  @Test
  void aBatchIsCountedFirstAndThenAppliedToItsRuns() {
    String prefix = "many-" + UUID.randomUUID();
    for (int i = 0; i < 30; i++) {
      console.client().start(PURCHASE, prefix + "-" + i, new Order("book", i));
    }
    console.client().terminate(prefix + "-7", "test");
    String filter = "\"filter\": {\"idPrefix\": \"" + prefix + "\"}";
    JsonNode plan =
        console.post("/batches?dryRun=true", "{\"action\": \"TERMINATE\", " + filter + "}").json();
    assertThat(plan.get("total").asInt()).isEqualTo(30);
    console.client().start(PURCHASE, prefix + "-late", new Order("book", 1));
    String body = "{\"action\": \"TERMINATE\", \"asOf\": " + plan.get("asOf") + ", " + filter + "}";
    String id =
        console.post("/batches", body, "Idempotency-Key", prefix).json().get("batch").asString();
    assertThat(
            console
                .post("/batches", body, "Idempotency-Key", prefix)
                .json()
                .get("batch")
                .asString())
        .isEqualTo(id);
    await()
        .until(
            () -> console.get("/batches/" + id).json().get("state").asString().equals("FINISHED"));
    JsonNode refused =
        console.get("/batches/" + id + "/outcomes?outcome=REFUSED").json().get("outcomes");
    assertThat(
            refused
                .valueStream()
                .map(one -> one.get("workflow").asString() + " " + one.get("code").asString()))
        .containsExactly(prefix + "-7 RUN_ENDED");
    assertThat(
            console
                .get("/batches/" + id + "/outcomes", "Accept", "application/x-ndjson")
                .body()
                .lines())
        .hasSize(30);
    assertThat(findWorkflowIds("status=RUNNING&idPrefix=" + prefix))
        .containsExactly(prefix + "-late");
    assertThat(console.get("/batches").json().get("batches")).isNotEmpty();
    assertThat(console.send("DELETE", "/batches/" + id, null).json().get("state").asString())
        .isEqualTo("FINISHED");
    assertThat(console.post("/batches", "{\"action\": \"SIGNAL\", " + filter + "}").status())
        .isEqualTo(400);
    assertThat(console.get("/batches/none").status()).isEqualTo(404);
  }

  @Test
  void theEventStreamDeliversChanges() throws Exception {
    String id = startPurchase("book");
    try (var events =
        console.lines("/events?topic=cluster&topic=statistics&topic=activity&run=" + id)) {
      Set<String> missingTopics = new TreeSet<>(Set.of("cluster", "statistics", "activity", "run"));
      var lines = events.iterator();
      while (!missingTopics.isEmpty()) {
        String line = lines.next();
        missingTopics.removeIf(topic -> line.equals("event: " + topic));
      }
      console.client().terminate(id, "test");
      while (!lines.next().contains("\"status\":\"TERMINATED\"")) {
        // Skip unrelated events.
      }
    }
    assertThat(console.get("/events?topic=weather").status()).isEqualTo(400);
  }

  @Test
  void aRestartCanBePreviewed() {
    String id = completePurchase("book");
    JsonNode restart =
        console
            .post("/runs/" + id + "/restart?dryRun=true", "{\"position\": 1}")
            .json()
            .get("restart");
    assertThat(restart.get("kept").asInt()).isEqualTo(1);
    assertThat(restart.get("signals").asInt()).isEqualTo(1);
    JsonNode dropping =
        console
            .post(
                "/runs/" + id + "/restart?dryRun=true", "{\"position\": 1, \"dropSignals\": true}")
            .json();
    assertThat(dropping.at("/restart/signals").asInt(-1)).isZero();
    assertThat(dropping.get("command").asString()).contains("--drop-signals");
    JsonNode defaultRestart =
        console.post("/runs/" + id + "/restart?dryRun=true", null).json().get("restart");
    assertThat(defaultRestart.get("position").asLong())
        .as("the default restart position of a run without failures")
        .isEqualTo(console.get("/runs/" + id).json().get("checkpoints").asLong() - 1);
    assertThat(console.get("/runs/" + id).json().get("status").asString()).isEqualTo("COMPLETED");
    console.post("/runs/" + id + "/restart", "{\"position\": 0}");
    assertThat(console.get("/runs/" + id + "/result").json().get("status").asString())
        .isEqualTo("COMPLETED");

    JsonNode runs = console.get("/runs/" + id + "/earlier").json().get("runs");
    assertThat(runs).hasSize(2);
    String first = "?run=" + runs.get(1).get("run").asString();
    JsonNode now = console.get("/runs/" + id).json();
    JsonNode before = console.get("/runs/" + id + first).json();
    assertThat(before.get("successor")).isEqualTo(now.get("run"));
    assertThat(now.get("predecessor")).isEqualTo(before.get("run"));
    assertThat(console.get("/runs/" + id + "/journal" + first).json().get("entries")).isNotEmpty();
    assertThat(console.get("/runs/" + id + "/timeline" + first).json().get("bars")).isNotEmpty();
    assertThat(
            console.get("/runs/" + id + "/variables/state" + first).json().get("value").asString())
        .isEqualTo("approved");
    assertThat(console.get("/runs/" + id + "?run=999999").status()).isEqualTo(404);
  }

  @Test
  void runsAreCancelledAndTerminated() {
    String cancelled = startPurchase("book");
    console.post("/runs/" + cancelled + "/cancel", "{\"reason\": \"it's late\"}");
    assertThat(console.get("/runs/" + cancelled + "/result").json().get("status").asString())
        .isEqualTo("CANCELLED");
    String terminated = startPurchase("book");
    assertThat(
            console.post("/runs/" + terminated + "/terminate", null).json().get("done").asBoolean())
        .isTrue();
    assertThat(console.get("/runs/" + terminated + "/result").json().get("status").asString())
        .isEqualTo("TERMINATED");
    assertThat(
            console
                .post("/runs/" + terminated + "/signals/decision", "{\"approved\": true}")
                .status())
        .isEqualTo(409);
  }

  @Test
  void aStartCanBeDelayed() {
    String id = "later-" + UUID.randomUUID();
    String body =
        "{\"type\": \"purchase\", \"id\": \""
            + id
            + "\", \"input\": {\"item\": \"x\", \"cents\": 1}, \"delayMs\": 86400000}";
    assertThat(console.post("/runs?dryRun=true", body).json().get("command").asString())
        .contains("--delay=86400000ms");
    assertThat(console.post("/runs", body).status()).isEqualTo(200);
    assertThat(console.post("/runs", body).status()).as("a repeated start").isEqualTo(200);
    console.post("/runs/" + id + "/cancel", null);
    assertThat(console.get("/runs/" + id + "/result").json().get("status").asString())
        .isEqualTo("CANCELLED");
    assertThat(console.post("/runs", body.replace("86400000", "-1")).status()).isEqualTo(400);
  }

  @Test
  void aScheduleHasAStartAnEndAndAPreviewOfItsDueTimes() {
    String path = "/schedules/s-" + UUID.randomUUID();
    String body =
        """
        {"type": "purchase", "input": {"item": "x", "cents": 1}, "cron": "0 0 18 L * ?", "zone": "Europe/Paris",
         "startAt": "2100-02-01T00:00:00Z", "endAt": "2100-04-01T00:00:00+02:00"}\
        """;

    JsonNode planned = console.send("PUT", path + "?dryRun=true", body).json();
    assertThat(planned.get("upcoming").valueStream().map(JsonNode::asString))
        .containsExactly("2100-02-28T17:00:00Z", "2100-03-31T16:00:00Z");
    assertThat(planned.get("command").asString()).contains("--end=2100-03-31T22:00:00Z");
    assertThat(console.send("PUT", path + "?dryRun=true", body.replace("?", "1")).status())
        .isEqualTo(400);

    assertThat(console.send("PUT", path, body).status()).isEqualTo(200);
    JsonNode saved = console.get(path).json();
    assertThat(saved.get("startAt").asString()).isEqualTo("2100-02-01T00:00:00Z");
    assertThat(saved.get("upcoming")).isEqualTo(planned.get("upcoming"));
    String range = "{\"from\": \"2099-01-01T00:00:00Z\", \"before\": \"2101-01-01T00:00:00Z\"}";
    assertThat(console.post(path + "/backfill?dryRun=true", range).json().get("times"))
        .isEqualTo(planned.get("upcoming"));
  }

  @Test
  void aBackfillAndATriggerWarnOfTheTimesThatTheQueueRejects() {
    assertThat(console.send("PUT", "/queues/closed", "{}").status()).isEqualTo(200);
    console.post("/queues/closed/drain", null);
    String path = "/schedules/s-" + UUID.randomUUID();
    console.send(
        "PUT",
        path,
        """
        {"type": "purchase", "input": {"item": "x", "cents": 1}, "cron": "@yearly", "overlap": "SKIP", "queue": {"name": "closed", "key": "k", "deduplicationKey": "d"}}\
        """);
    String range = "{\"from\": \"2020-01-01T00:00:00Z\", \"before\": \"2023-01-01T00:00:00Z\"}";

    assertThat(console.post(path + "/backfill", range).json().get("warning").asString())
        .contains("skipped 3 due times");
    assertThat(console.post(path + "/trigger", null).json().get("warning").asString())
        .contains("skipped 1 due time");
    assertThat(console.get(path).json().at("/warnings/0").asString())
        .contains("skipped 4 due times");
  }

  @Test
  void schedulesAreCreatedShownAndChanged() {
    String id = "s-" + UUID.randomUUID();
    String body =
        "{\"type\": \"purchase\", \"input\": {\"item\": \"x\", \"cents\": 1}, \"cron\": \"0 6 * * *\", \"zone\": \"Europe/Paris\"}";
    assertThat(
            console
                .send("PUT", "/schedules/" + id + "?dryRun=true", body)
                .json()
                .get("done")
                .asBoolean())
        .isFalse();
    assertThat(console.get("/schedules/" + id).status()).isEqualTo(404);
    assertThat(console.send("PUT", "/schedules/" + id, body).status()).isEqualTo(200);
    assertThat(console.get("/schedules/" + id + "?upcoming=3").json().get("upcoming")).hasSize(3);
    String hourly =
        "{\"type\": \"purchase\", \"input\": {\"item\": \"x\", \"cents\": 1}, \"everyMs\": 3600000, \"runTimeoutMs\": 5000, \"headers\": {\"tenant\": \"blue\"}}";
    assertThat(console.send("PUT", "/schedules/" + id, hourly).status()).isEqualTo(409);
    assertThat(console.send("PUT", "/schedules/" + id + "?replace=false", hourly).status())
        .isEqualTo(409);
    assertThat(
            console
                .send("PUT", "/schedules/" + id + "?replace=true&dryRun=true", hourly)
                .json()
                .get("command")
                .asString())
        .contains("--run-timeout=5000ms --header=tenant=blue --replace");
    assertThat(console.get("/schedules/" + id).json().has("everyMs")).isFalse();
    assertThat(console.send("PUT", "/schedules/" + id + "?replace=true", hourly).status())
        .isEqualTo(200);
    assertThat(console.get("/schedules/" + id).json().get("runTimeoutMs").asInt()).isEqualTo(5000);
    assertThat(console.get("/schedules/" + id).json().at("/headers/tenant").asString())
        .isEqualTo("blue");
    assertThat(console.send("PUT", "/schedules/" + id + "?replace=true", body).status())
        .isEqualTo(200);
    String seen = console.get("/schedules/" + id).json().get("revision").asString();
    console.post("/schedules/" + id + "/pause?revision=" + seen, null);
    assertThat(
            console
                .send("PUT", "/schedules/" + id + "?replace=true&revision=" + seen, hourly)
                .json()
                .get("detail")
                .asString())
        .contains("after you read it; reload it");
    assertThat(console.get("/schedules/" + id).json().get("paused").asBoolean()).isTrue();
    console.post("/schedules/" + id + "/resume", null);
    console.post("/schedules/" + id + "/trigger", null);
    Instant day = Instant.parse("2026-07-01T00:00:00Z");
    JsonNode backfill =
        console
            .post(
                "/schedules/" + id + "/backfill?dryRun=true",
                "{\"from\": \"" + day + "\", \"before\": \"" + day.plus(Duration.ofDays(2)) + "\"}")
            .json();
    assertThat(backfill.get("times").valueStream().map(JsonNode::asString))
        .containsExactly("2026-07-01T04:00:00Z", "2026-07-02T04:00:00Z");
    assertThat(console.get("/schedules").json().get("schedules")).isNotEmpty();
    assertThat(console.send("DELETE", "/schedules/" + id, null).status()).isEqualTo(200);
  }

  /** Checks that the second of two changes based on the same revision is rejected. */
  private void assertConflictingChangeIsRejected(String queue) {
    String seen = "?revision=" + console.get(queue).json().get("revision").asString();
    assertThat(console.send("PUT", queue + seen, "{\"running\": 7}").status()).isEqualTo(200);
    // A retry after a lost response.
    assertThat(console.send("PUT", queue + seen, "{\"running\": 7}").status()).isEqualTo(200);
    assertThat(console.send("PUT", queue + seen, "{\"running\": 8}").status()).isEqualTo(409);
    assertThat(console.post(queue + "/pause" + seen, null).status()).isEqualTo(409);
    assertThat(console.send("DELETE", queue + seen, null).json().get("detail").asString())
        .contains("after you read it; reload it");
    assertThat(console.send("PUT", queue + "?revision=none", "{}").status()).isEqualTo(409);
    assertThat(console.get(queue).json().at("/limits/running").asInt()).isEqualTo(7);
    assertThat(console.get(queue).json().get("paused").asBoolean()).isFalse();
    assertThat(console.send("PUT", "/queues/other?revision=none", "{}").status()).isEqualTo(200);
    assertThat(console.send("DELETE", "/queues/other", null).status()).isEqualTo(200);
  }

  @Test
  void aWorkflowTypeIsPausedAndResumed() {
    assertThat(console.post("/types/missing/pause", null).json().get("detail").asString())
        .contains("no node has workflow type missing");
    assertThat(console.post("/types/purchase/resume", "{\"rate\": -1}").status()).isEqualTo(400);
    assertThat(console.post("/types/purchase/pause?dryRun=true", null).status()).isEqualTo(200);
    assertThat(console.get("/paused-types").json().get("pausedTypes")).isEmpty();

    assertThat(console.post("/types/purchase/pause", null).status()).isEqualTo(200);
    assertThat(console.get("/paused-types").json().at("/pausedTypes/0/type").asString())
        .isEqualTo("purchase");
    assertThat(
            console
                .post("/types/purchase/resume", "{\"rate\": 500}")
                .json()
                .get("command")
                .asString())
        .isEqualTo("raftoral workflow resume-type --rate=500/1000ms purchase");
    assertThat(console.get("/paused-types").json().get("pausedTypes")).isEmpty();
  }

  @Test
  void queuesAreCreatedShownAndChanged() {
    String queue = "/queues/mail%20out";
    assertThat(console.get(queue).status()).isEqualTo(404);
    assertThat(
            console
                .send("PUT", queue + "?dryRun=true", "{\"running\": 5, \"rate\": 200}")
                .json()
                .get("command")
                .asString())
        .isEqualTo(
            "raftoral queue put --running=5 --running-per-key=unlimited --rate=200/1000ms --burst=11 --waiting=1000000 --kept-for=40000ms --long-sleep=0ms 'mail out'");
    assertThat(console.send("PUT", queue, "{\"running\": 5, \"runningPerKey\": 1}").status())
        .isEqualTo(200);
    assertThat(console.get(queue).json().at("/limits/running").asInt()).isEqualTo(5);
    assertThat(console.get(queue).json().get("places")).isEmpty();
    console.post(queue + "/pause", null);
    String body =
        "{\"type\": \"purchase\", \"id\": \"queued\", \"input\": {\"item\": \"x\", \"cents\": 1}, \"queue\": {\"name\": \"mail out\", \"key\": \"mia\"}}";
    assertThat(console.post("/runs?dryRun=true", body).json().get("command").asString())
        .contains("--queue='mail out' --key=mia");
    assertThat(console.post("/runs", body).status()).isEqualTo(200);
    assertThat(
            console
                .post("/runs", body.replace("mail out", "nowhere").replace("queued", "lost"))
                .status())
        .isEqualTo(404);
    JsonNode full = console.get(queue).json();
    assertThat(full.get("waiting").asInt()).isEqualTo(1);
    assertThat(full.at("/waits/0/workflow").asString()).isEqualTo("queued");
    assertThat(full.at("/waits/0/key").asString()).isEqualTo("mia");
    assertThat(full.at("/waits/0/since")).isEqualTo(full.get("oldestAt"));
    console.post("/runs/queued/cancel", null);
    console.post(queue + "/drain", null);
    assertThat(console.get("/queues").json().at("/queues/0/draining").asBoolean()).isTrue();
    console.post(queue + "/resume", null);
    assertThat(console.get(queue).json().get("paused").asBoolean()).isFalse();
    assertThat(console.post(queue + "/purge", null).status()).isEqualTo(200);
    String changed = console.get(queue).json().get("revision").asString();
    for (int i = 0; i < 2; i++) {
      assertThat(
              console
                  .post(queue + "/purge?revision=" + changed, null, "Idempotency-Key", "once")
                  .status())
          .as("try %s", i + 1)
          .isEqualTo(200);
    }
    assertThat(console.send("PUT", queue, "{\"running\": -1}").status()).isEqualTo(400);
    assertConflictingChangeIsRejected(queue);
    assertThat(console.send("DELETE", queue, null).status()).isEqualTo(200);
    assertThat(console.get(queue).status()).isEqualTo(404);
  }

  @Test
  void anActiveReplicaCanBeRetriedButNotSkipped() {
    String id = startPurchase("book");
    assertThat(
            console
                .post("/runs/" + id + "/replicas/retry", "{\"node\": \"n1\"}")
                .json()
                .at("/replicas/0/state")
                .asString())
        .isEqualTo("ACTIVE");
    assertThat(
            console
                .post("/runs/" + id + "/replicas/skip", "{\"node\": \"n1\"}")
                .json()
                .get("detail")
                .asString())
        .contains("n1 is the owner of");
    assertThat(console.post("/runs/" + id + "/replicas/skip", null).status()).isEqualTo(200);
  }

  @Test
  void aRepeatedRestartCreatesOneRun() {
    String id = completePurchase("book");
    for (int i = 0; i < 2; i++) {
      console.post("/runs/" + id + "/restart", "{\"position\": 0}", "Idempotency-Key", "again");
    }
    assertThat(console.get("/runs/" + id + "/earlier").json().get("runs")).hasSize(2);
  }

  @Test
  void aRepeatedTerminationLeavesTheNextRunAlone() {
    String id = startPurchase("book");
    String path = "/runs/" + id;
    console.post(path + "/terminate", null, "Idempotency-Key", "once");
    console.post(path + "/restart", "{\"position\": 0}");
    assertThat(console.post(path + "/terminate", null, "Idempotency-Key", "once").status())
        .isEqualTo(200);
    assertThat(console.get(path).json().get("status").asString()).isEqualTo("RUNNING");
    console.post(path + "/cancel", null, "Idempotency-Key", "other");
    assertThat(console.get(path + "/result").json().get("status").asString())
        .isEqualTo("CANCELLED");
  }

  @Test
  void anActionOnOneRunDoesNotAffectItsSuccessor() {
    String path = "/runs/" + completePurchase("book");
    String seen = "?run=" + console.get(path).json().get("run").asLong();
    var restarted = console.post(path + "/restart" + seen, "{\"position\": 0}");
    assertThat(restarted.json().get("command").asString())
        .startsWith("raftoral workflow restart --run=");
    for (String action :
        List.of("/restart", "/cancel", "/terminate", "/signals/decision", "/updates/discount")) {
      var refused = console.post(path + action + seen, "{}");
      assertThat(refused.status()).as(action).isEqualTo(409);
      assertThat(refused.json().get("code").asString()).as(action).isEqualTo("RUN_ENDED");
      assertThat(refused.json().get("detail").asString())
          .as(action)
          .contains("replaced by a newer run");
    }
    assertThat(console.get(path + "/earlier").json().get("runs")).hasSize(2);
    assertThat(console.post(path + "/terminate?run=0", null).status()).isEqualTo(400);
    assertThat(
            console
                .post(path + "/restart?run=" + console.get(path).json().get("run").asLong(), null)
                .status())
        .isEqualTo(200);
  }

  private static JsonNode batch(String body) {
    String id = console.post("/batches", body).json().get("batch").asString();
    await()
        .until(
            () -> console.get("/batches/" + id).json().get("state").asString().equals("FINISHED"));
    return console.get("/batches/" + id).json();
  }

  @Test
  void aRestartedRunNoLongerCountsAsFailedAndIsNotRestartedAgain() {
    BROKEN.set(true);
    List<String> ids = IntStream.range(0, 3).mapToObj(_ -> startPurchase("fragile")).toList();
    ids.forEach(id ->
        assertThat(console.get("/runs/" + id + "/result").json().get("status").asString())
            .isEqualTo("FAILED"));
    List<Long> seen =
        ids.stream().map(id -> console.get("/runs/" + id).json().get("run").asLong()).toList();
    BROKEN.set(false);
    for (String id : ids.subList(0, 2)) {
      console.post("/runs/" + id + "/restart", "{\"position\": 0}");
    }

    assertThat(findWorkflowIds("status=FAILED&idPrefix=fragile")).hasSize(3);
    assertThat(findWorkflowIds("text=RAGILE-&newest=true")).hasSize(3);
    assertThat(findWorkflowIds("text=ragile&failure=BROKEN&newest=true"))
        .containsExactly(ids.get(2));
    JsonNode page = console.get("/runs?text=ragile&newest=false").json();
    assertThat(page.at("/failures/0").toString())
        .isEqualTo("{\"failure\":\"IllegalStateException: broken\",\"runs\":3}");
    assertThat(
            console.get("/runs?text=ragile&failure=broken").json().at("/runs/0/error").asString())
        .isEqualTo("java.lang.IllegalStateException: broken");
    assertThat(findWorkflowIds("status=FAILED&idPrefix=fragile&newest=true"))
        .containsExactly(ids.get(2));
    assertThat(
            console
                .get("/statistics")
                .json()
                .get("workflows")
                .valueStream()
                .mapToLong(count -> count.get("runs").asLong())
                .sum())
        .isEqualTo(console.get("/runs?newest=true").json().get("total").asLong());
    String restartPrefix = "{\"action\": \"RESTART\", \"position\": 0, ";
    String filter =
        restartPrefix + "\"filter\": {\"status\": [\"FAILED\"], \"idPrefix\": \"fragile\"}}";
    JsonNode plan = console.post("/batches?dryRun=true", filter).json();
    assertThat(plan.get("total").asInt()).isEqualTo(1);
    assertThat(plan.get("leftOut").asInt()).isEqualTo(2);
    assertThat(plan.get("command").asString())
        .startsWith("raftoral workflow list --status=FAILED --id-prefix=fragile --newest ");

    // An operator selected all three runs before two of them were restarted.
    String chosen = ids.stream().map(id -> '"' + id + '"').toList() + ", \"runs\": " + seen + "}";
    JsonNode batch = batch(restartPrefix + "\"ids\": " + chosen);
    assertThat(List.of(batch.get("done").asInt(), batch.get("refused").asInt()))
        .containsExactly(1, 2);
    for (String id : ids) {
      assertThat(console.get("/runs/" + id + "/earlier").json().get("runs")).hasSize(2);
    }
    assertThat(console.post("/batches", restartPrefix + "\"ids\": [\"x\"], \"runs\": []}").status())
        .isEqualTo(400);
  }

  /**
   * A proxy sends the same request to another node if the first one dies before it has answered.
   */
  @Test
  void aBatchSubmittedToTwoConsolesRunsOnce() {
    String terminatedId = startPurchase("twice");
    List<String> ids = List.of(startPurchase("twice"), startPurchase("twice"));
    String body =
        "{\"action\": \"SIGNAL\", \"signal\": \"note\", \"filter\": {\"status\": [\"RUNNING\"], \"idPrefix\": \"twice\"}}";
    TestConsole other = TestConsole.beside(console.node, console.client());
    try (var _ = other.console) {
      for (TestConsole each : List.of(console, other)) {
        JsonNode newBatch = each.post("/batches", body, "Idempotency-Key", "twice").json();
        String batch = "/batches/" + newBatch.get("batch").asString();
        await().until(() -> each.get(batch).json().get("state").asString().equals("FINISHED"));
        assertThat(each.get(batch).json().get("done")).isEqualTo(newBatch.get("total"));
        // The other console finds one run less.
        console.post("/runs/" + terminatedId + "/terminate", null);
      }
    }
    for (String id : ids) {
      assertThat(console.get("/runs/" + id).json().get("unreceived")).as(id).hasSize(1);
    }
  }

  @Test
  void anIdempotencyKeyBelongsToOneBatch() {
    IntFunction<String> ids =
        first ->
            IntStream.range(first, first + 101)
                .mapToObj(i -> "\"absent-" + i + "\"")
                .collect(Collectors.joining(",", "\"action\": \"CANCEL\", \"ids\": [", "]"));
    String restart = "\"action\": \"RESTART\", \"ids\": [\"absent\"]";
    for (List<String> bodies :
        List.of(
            List.of(ids.apply(0), ids.apply(1)),
            List.of(restart + ", \"runs\": [1]", restart + ", \"runs\": [2]"),
            List.of(restart, restart + ", \"onlyIfSafe\": true"))) {
      String key = UUID.randomUUID().toString();
      Function<String, Integer> post =
          body -> console.post("/batches", "{" + body + "}", "Idempotency-Key", key).status();

      assertThat(Stream.of(bodies.get(0), bodies.get(1), bodies.get(0)).map(post))
          .containsExactly(202, 409, 202);
      String batch = "/batches/" + BatchFile.Head.nameOf(key);
      await().until(() -> console.get(batch).json().get("state").asString().equals("FINISHED"));
    }
  }

  @Test
  void stepsKeptByARestartAreUnchanged() {
    String path = "/runs/" + completePurchase("book");
    JsonNode before = console.get(path + "/journal").json().at("/entries/0");
    JsonNode charged = console.get(path + "/timeline").json().at("/bars/0");
    assertThat(charged.get("name").asString()).isEqualTo("charge");
    assertThat(before.get("input"))
        .hasToString("{\"cents\":1000,\"item\":\"book\"}")
        .hasToString(charged.get("input").asString());
    assertThat(before.get("key").asString())
        .startsWith("test-")
        .endsWith("/1")
        .isEqualTo(charged.get("key").asString());

    assertThat(console.post(path + "/restart", "{\"position\": 2}").status()).isEqualTo(200);
    JsonNode after = console.get(path + "/journal").json().at("/entries/0");
    assertThat(after.get("time")).isEqualTo(before.get("time"));
    assertThat(after.get("key")).isEqualTo(before.get("key"));
    assertThat(after.get("input")).isEqualTo(before.get("input"));
    assertThat(console.get(path + "/timeline").json().at("/bars/0").get("from"))
        .isEqualTo(charged.get("from"));
  }

  @Test
  void aJournalIsReadInPagesOfAnySize() {
    String path = "/runs/" + completePurchase("book") + "/journal";
    List<String> whole =
        console.get(path).json().get("entries").valueStream().map(JsonNode::toString).toList();
    for (int limit : List.of(1, 2, whole.size() - 1, whole.size(), 1000)) {
      List<String> found = new ArrayList<>();
      String token = "";
      int pages = 0;
      do {
        JsonNode page = console.get(path + "?limit=" + limit + "&pageToken=" + token).json();
        assertThat(page.get("entries").size()).isBetween(1, limit);
        page.get("entries").forEach(entry -> found.add(entry.toString()));
        token = page.get("nextPageToken").isNull() ? "" : page.get("nextPageToken").asString();
        pages++;
      } while (!token.isEmpty());
      assertThat(found).isEqualTo(whole);
      assertThat(pages).isEqualTo((whole.size() + limit - 1) / limit);
    }
    assertThat(console.get(path + "?limit=0").status()).isEqualTo(400);
    assertThat(console.get(path + "?pageToken=~99").status()).isEqualTo(400);
  }

  @Test
  void runsAreGroupedByTheReleaseThatFinishedThem() {
    String id = completePurchase("book");
    JsonNode groups = console.get("/runs?type=purchase&groupBy=release").json().get("groups");
    String release =
        groups
            .valueStream()
            .map(each -> each.get("value").asString())
            .filter(each -> !each.isEmpty())
            .findFirst()
            .orElseThrow();
    assertThat(release).startsWith("code ");
    JsonNode found = console.get("/runs?limit=1000&release=" + release.replace(" ", "%20")).json();
    assertThat(found.get("runs").valueStream().map(run -> run.get("workflow").asString()))
        .contains(id);
    assertThat(found.get("command").asString()).contains("#release=");
    assertThat(console.get("/runs?release=0.0.1").json().get("total").asInt()).isZero();
  }

  @Test
  void aRunRecordsOperatorActionsAndTheirAuthors() {
    String path = "/runs/" + startPurchase("book");
    console.post(path + "/signals/note", "1");
    console.post(path + "/updates/discount", "10");
    console.post(path + "/terminate", "{\"reason\": \"double order\"}");
    assertThat(
            console
                .get(path)
                .json()
                .get("actions")
                .valueStream()
                .map(one -> one.get("kind").asString() + " " + one.get("about").asString()))
        .containsExactly("signal note", "update discount", "terminate double order");
    assertThat(console.get(path).json().at("/actions/0/by").asString()).isEqualTo("loopback");
    console.post(path + "/restart", "{\"position\": 0}");
    assertThat(console.get(path).json().at("/actions/0/kind").asString()).isEqualTo("restart");
  }

  @Test
  void idsMayHaveAnyCharacters() {
    String id = "a/b ?#%+'\"<script>\u202e\uD83D\uDE00-" + UUID.randomUUID();
    console.client().start(PURCHASE, id, new Order("book", 5));
    JsonNode run = console.get("/runs/" + io.raftoral.console.web.Uris.segment(id)).json();
    assertThat(run.get("workflow").asString()).isEqualTo(id);
  }

  @Test
  void invalidInputIsRejectedWithAnActionableMessage() {
    String id = startPurchase("book");
    assertThat(console.get("/runs/nobody").status()).isEqualTo(404);
    assertThat(console.get("/runs/nobody").json().get("code").asString())
        .isEqualTo("UNKNOWN_WORKFLOW");
    assertThat(console.get("/nothing").status()).isEqualTo(404);
    assertThat(console.post("/cluster", null).status()).isEqualTo(405);
    assertThat(console.get("/runs?limt=5").json().get("detail").asString()).contains("limt");
    assertThat(console.get("/runs?limit=0").status()).isEqualTo(400);
    assertThat(console.get("/runs?status=OPEN").status()).isEqualTo(400);
    assertThat(console.get("/runs?startedFrom=yesterday").status()).isEqualTo(400);
    assertThat(console.get("/runs/%ff").status()).isEqualTo(400);
    assertThat(console.post("/runs", "{\"type\": \"purchase\"").status()).isEqualTo(400);
    assertThat(console.post("/runs", "null").status()).isEqualTo(400);
    assertThat(
            console
                .post("/runs", "{\"type\": \"purchase\", \"id\": \"x\", \"imput\": 1}")
                .json()
                .get("detail")
                .asString())
        .contains("imput");
    assertThat(
            console
                .post("/runs", "{\"type\": \"nothing\", \"id\": \"x\"}")
                .json()
                .get("code")
                .asString())
        .isEqualTo("UNKNOWN_TYPE");
    assertThat(
            console
                .post(
                    "/runs",
                    "{\"type\": \"purchase\", \"id\": \"x\", \"input\": {\"item\": \"x\", \"cent\": 1}}")
                .json()
                .get("detail")
                .asString())
        .contains("cent");
    assertThat(
            console.post("/runs/" + id + "/signals/decision", "{", "Idempotency-Key", "k").status())
        .isEqualTo(400);
    assertThat(
            console
                .post("/runs/" + id + "/signals/decision", "1", "Idempotency-Key", "k".repeat(257))
                .status())
        .isEqualTo(400);
    assertThat(console.send("PUT", "/schedules/x", "{\"type\": \"purchase\"}").status())
        .isEqualTo(400);
    var tooLarge = console.post("/runs", '"' + "a".repeat(5 << 20) + '"');
    assertThat(tooLarge.status()).isEqualTo(413);
    assertThat(tooLarge.json().get("detail").asString()).contains("4 MiB");
  }
}
