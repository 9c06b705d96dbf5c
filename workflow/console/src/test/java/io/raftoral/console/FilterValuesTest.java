package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.console.web.Json;
import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Filters compare values whatever their spelling, and exports have whole values. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FilterValuesTest {
  record Order(String customer, ZonedDateTime due, long cents) {}

  record Account(long customer) {}

  record Note(String text, String error) {}

  private static final Duration DAY = Duration.ofDays(1);

  /** Its variables repeat the searchable values, but are not indexed. */
  private static final WorkflowType<Order, String> ORDER =
      WorkflowType.of("order", 1, Order.class, String.class, FilterValuesTest::order)
          .withSearchable("customer", "due", "cents");

  private static final WorkflowType<Account, String> ACCOUNT =
      WorkflowType.<Account, String>of("account", 1, Account.class, String.class, (_, _) -> "")
          .withSearchable("customer");
  private static final WorkflowType<Note, String> NOTE =
      WorkflowType.of("note", 1, Note.class, String.class, FilterValuesTest::note)
          .withSearchable("text", "copy", "tenant");
  private static final WorkflowType<String, String> CHARGE =
      WorkflowType.of("charge", 1, String.class, String.class, FilterValuesTest::charge);

  @SuppressWarnings("NullAway.Init")
  private TestConsole console;

  private static String order(WorkflowContext context, Order order) {
    context.replicated("customer2", String.class, "").set(order.customer());
    context.replicated("due2", ZonedDateTime.class, order.due().plusDays(1)).set(order.due());
    context.replicated("cents2", Long.class, 0L).set(order.cents());
    context.commit();
    return context.receive("end", String.class);
  }

  private static String note(WorkflowContext context, Note note) {
    context.replicated("copy", String.class, "").set("copy of " + note.text());
    throw new IllegalStateException(note.error());
  }

  private static String charge(WorkflowContext context, String message) {
    return context
        .<String>sideEffect(
            "charge",
            String.class,
            _ -> {
              throw new IOException(message);
            })
        .withTimeout(DAY)
        .withRetry(RetryPolicy.exponential(30, DAY).withMaxBackoff(DAY))
        .call();
  }

  @BeforeAll
  void startRuns(@TempDir Path directory) {
    console = TestConsole.open(directory, List.of(ORDER, ACCOUNT, NOTE, CHARGE));
    startOrder("tokyo", "4711", "2027-03-01T09:30+09:00[Asia/Tokyo]", 900);
    startOrder("paris", "1.10", "2027-03-01T09:00+01:00[Europe/Paris]", 1_000);
    startOrder("new-york", "Straße  7", "2027-03-01T08:00-05:00[America/New_York]", 20_000);
    var _ = console.client().start(ACCOUNT, "Ärger-1", new Account(4711)).result();
    var _ = console.client().start(ACCOUNT, "Ärger-10", new Account(12)).result();
    fail("cast", new Note("", "shop.example.Order: 17 is\n  not a Cart"), StartOptions.DEFAULT);
  }

  @AfterAll
  void close() {
    console.close();
  }

  private static void awaitThat(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(1)).until(condition);
  }

  private void startOrder(String id, String customer, String due, long cents) {
    var _ = console.client().start(ORDER, id, new Order(customer, ZonedDateTime.parse(due), cents));
    awaitThat(() -> console.client().describe(id).variables().containsKey("cents2"));
  }

  private void fail(String id, Note note, StartOptions options) {
    var _ = console.client().start(NOTE, id, note, options);
    awaitThat(() -> console.client().describe(id).summary().status() == RunStatus.FAILED);
  }

  private static String query(String name, String value) {
    return name + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8);
  }

  private List<String> found(String query) {
    TestConsole.Reply reply = console.get("/runs?sort=started&" + query);
    assertThat(reply.status()).as(reply.body()).isEqualTo(200);
    return reply.json().get("runs").findValuesAsString("workflow");
  }

  private TestConsole.Reply previewCancel(Map<String, ?> filter) {
    return console.post(
        "/batches?dryRun=true",
        Json.MAPPER.writeValueAsString(Map.of("action", "CANCEL", "filter", filter)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "customer | =4711 | tokyo",
        "customer | =\"4711\" | tokyo",
        "customer | !=4711 | paris new-york",
        "customer | =1.10 | paris",
        "cents | =\"1000\" | paris",
        "cents | >=01000 | paris new-york",
        "due | <2027-03-01T08:30:00Z | tokyo paris",
        "due | >2027-03-01 09:30+01:00 | new-york",
        "due | !=2027-03-01T08:00:00Z | tokyo new-york"
      })
  void aConditionFindsTheSameRunsWithAndWithoutTheIndex(String name, String test, String ids) {
    for (String where : List.of(name + test, name + "2" + test)) {
      assertThat(found("type=order&" + query("where", where))).containsExactly(ids.split(" "));
      JsonNode plan = previewCancel(Map.of("type", "order", "where", List.of(where))).json();
      assertThat(plan.get("total").asInt()).isEqualTo(ids.split(" ").length);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "cents | !=1,000 | a number",
        "cents | =ten | a number",
        "due | <tomorrow | a time with an offset",
        "due | !=2027-03-01 | a time with an offset",
        "customer | >100 | quote the bound",
        "customer | !=1.1 | spells this number differently"
      })
  void aBoundThatCannotBeComparedIsRefusedWithTheCause(String name, String test, String cause) {
    for (String where : List.of(name + test, name + "2" + test)) {
      for (TestConsole.Reply reply :
          List.of(
              console.get("/runs?type=order&" + query("where", where)),
              previewCancel(Map.of("type", "order", "where", List.of(where))))) {
        assertThat(reply.status()).as(reply.body()).isEqualTo(400);
        assertThat(reply.body()).contains("the condition on " + name, cause);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"due", "due2"})
  void theClientsListFollowsTheSameRules(String name) {
    RunFilter early = RunFilter.ALL.where(name, Comparison.LESS, "\"2027-03-01T08:30:00Z\"");
    assertThat(console.client().list(early).runs())
        .extracting(RunSummary::workflowId)
        .containsExactlyInAnyOrder("tokyo", "paris");
    for (Comparison comparison : Comparison.values()) {
      RunFilter day = RunFilter.ALL.where(name, comparison, "\"2027-03-01\"");
      assertThatThrownBy(() -> console.client().list(day))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("\"2027-03-01\" cannot be compared with a time with an offset");
    }
  }

  @Test
  void aNameMayBeANumberInOneTypeAndAStringInAnother() {
    assertThat(found(query("where", "customer=4711"))).containsExactly("tokyo", "Ärger-1");
    assertThat(found(query("where", "customer=Straße  7"))).containsExactly("new-york");
    assertThat(console.get("/runs?" + query("where", "customer!=acme")).status()).isEqualTo(400);
  }

  @Test
  void aRunThatAnotherConditionExcludesNeedNotBeComparable() {
    assertThat(found(query("where", "customer>100") + "&" + query("where", "cents<2000")))
        .containsExactly("tokyo");
    assertThat(found(query("where", "customer2>100") + "&" + query("where", "cents2<2000")))
        .containsExactly("tokyo");
  }

  @Test
  void textIsFoundInAnyCaseAndAPastedSpaceEndsAWord() {
    for (String text : List.of("ärger", "ÄRGER-1", "a\u0308rger", " ärger ")) {
      assertThat(found(query("text", text))).as(text).containsExactly("Ärger-1", "Ärger-10");
    }
    for (String text : List.of("Ärger-1 ", " Ärger-1\n", "Ärger-1\u00a0")) {
      assertThat(found(query("text", text))).as(text).containsExactly("Ärger-1");
    }
    assertThat(found(query("text", "\ttokyo "))).containsExactly("tokyo");
    assertThat(found(query("text", "STRASSE 7"))).containsExactly("new-york");
  }

  @Test
  void aBlankConditionDoesNotSelectEveryRun() {
    assertThat(previewCancel(Map.of("type", "order", "text", " ")).json().get("total").asInt())
        .isOne();
    assertThat(previewCancel(Map.of("type", "order", "failure", " ")).json().get("total").asInt())
        .isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "'java.lang.IllegalStateException: shop.example.Order: 17 is not a Cart', 1",
    "' java.lang.IllegalStateException ', 1",
    "'java.lang.IllegalStateException: shop.example.Order: #', 1",
    "'IllegalStateException: shop.example.Order: 17 is not', 1",
    "'shop.example.Order', 1",
    "'not a cart ', 1",
    "'not a car ', 0",
    "'other.IllegalStateException', 0",
    "'java.lang.IllegalStateException: shop.example.Order: 18', 0",
    "'java.lang.Cart', 0",
    "'java.lang.', 0"
  })
  void anErrorIsFoundAsTheLogAndThePageShowIt(String failure, int runs) {
    assertThat(found("idPrefix=cast&" + query("failure", failure))).hasSize(runs);
  }

  @ParameterizedTest
  @ValueSource(strings = {"text/csv", "application/x-ndjson"})
  void anExportHasWholeValuesAndErrors(String format) {
    String text = "word ".repeat(51) + "😀 end";
    String tenant = "t".repeat(201);
    String error = "cause ".repeat(116) + "last";
    String id = "long-" + format.length();
    fail(id, new Note(text, error), StartOptions.DEFAULT.withHeader("tenant", tenant));

    assertThat(
            console
                .get("/runs?idPrefix=" + id, "Accept", format)
                .body()
                .replace("\\uD83D\\uDE00", "😀"))
        .contains(
            '"' + text + '"',
            "\"copy of " + text + '"',
            '"' + tenant + '"',
            "\"java.lang.IllegalStateException: " + error + '"');
  }

  @Test
  void aFailingGroupShowsThatItsMessagesDifferAndEachSelectsItsRuns() {
    startCharges(0, 2);
    assertThat(console.client().failingSteps().getFirst().messages())
        .extracting(FailingStepGroup.Message::text)
        .containsExactly("HTTP 400 for order-400", "HTTP 503 for order-401");

    startCharges(2, 9);
    JsonNode messages = console.get("/failing-steps").json().at("/groups/0/messages");
    assertThat(messages.findValuesAsString("text"))
        .containsExactly("HTTP 503 for #", "HTTP 400 for #");
    assertThat(messages.findValuesAsString("count")).containsExactly("6", "3");
    List<String> where = messages.at("/1/where").valueStream().map(JsonNode::asString).toList();
    assertThat(found(query("where", where.get(0)) + "&" + query("where", where.get(1))))
        .containsExactly("charge-0", "charge-3", "charge-6");
    for (FailingStepGroup.Message message : console.client().failingSteps().getFirst().messages()) {
      assertThat(console.client().list(message.filter()).runs()).hasSize((int) message.count());
    }
    assertThat(console.get("/runs?" + query("where", "#failingMessage!=x")).status())
        .isEqualTo(400);
  }

  private void startCharges(int from, int to) {
    for (int i = from; i < to; i++) {
      String message = "HTTP " + (i % 3 == 0 ? 400 : 503) + " for order-" + (400 + i);
      var _ = console.client().start(CHARGE, "charge-" + i, message);
    }
    awaitThat(
        () -> console.client().failingSteps().stream().anyMatch(group -> group.count() == to));
  }
}
