package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Completion;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Values pass through the HTTP API unchanged, in both directions. */
class HttpValuesTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final String NUMBERS = "[10.5,19.90,1.5e0,-0.0,1.000000000000000011]";
  private static final String READ =
      "[Double 10.5, BigDecimal 19.90, BigDecimal 1.5, Double -0.0, BigDecimal 1.000000000000000011]";

  /** Batches and schedules keep all digits, but normalize the spelling as 0.8.0 does. */
  private static final String READ_NORMALIZED =
      "[Double 10.5, BigDecimal 19.90, Double 1.5, Double 0.0, BigDecimal 1.000000000000000011]";

  private static final CompletableFuture<String> TOKEN = new CompletableFuture<>();
  private static final CompletableFuture<String> SCHEDULED = new CompletableFuture<>();

  private static final TaskType<String, Object> TASK =
      TaskType.of("count", String.class, Object.class).withRetry(RetryPolicy.NONE);

  private static final WorkflowType<Object, String> SHOW =
      WorkflowType.<Object, String>of(
          "show", 1, Object.class, String.class, (_, input) -> shown(input));

  private static final WorkflowType<Object, String> NIGHTLY =
      WorkflowType.<Object, String>of(
          "nightly",
          1,
          Object.class,
          String.class,
          (context, input) -> report(context, SCHEDULED, shown(input)));

  private static final WorkflowType<Object, String> ROUTES =
      WorkflowType.<Object, String>of(
              "routes", 1, Object.class, String.class, HttpValuesTest::everyRoute)
          .withQuery("show", Object.class, String.class, (_, argument) -> shown(argument));

  private static final WorkflowType<String, Object> ECHO =
      WorkflowType.<String, Object>of(
          "echo",
          1,
          String.class,
          Object.class,
          (context, _) -> context.receive("go", Object.class));

  private static final WorkflowType<Boolean, String> FAILS =
      WorkflowType.<Boolean, String>of(
          "fails",
          1,
          Boolean.class,
          String.class,
          (context, inStep) ->
              inStep
                  ? context
                      .sideEffect("charge", String.class, _ -> decline())
                      .withRetry(RetryPolicy.NONE)
                      .withTimeout(PATIENCE)
                      .call()
                  : decline());

  static final class Declined extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final int status = 402;

    Declined(String message) {
      super(message);
    }
  }

  @DistributedWorkflow
  static class Checkout {
    public void run() {
      pay();
    }

    private void pay() {
      charge();
    }

    @SideEffect(timeout = "2w", notOn = Declined.class)
    void charge() {
      decline();
    }
  }

  private static TestConsole console;

  private static String decline() {
    throw new Declined("disk encrypted(aes:256)");
  }

  private static String shown(Object numbers) {
    return ((List<?>) numbers)
        .stream().map(each -> each.getClass().getSimpleName() + " " + each).toList().toString();
  }

  private static String report(WorkflowContext context, CompletableFuture<String> to, String text) {
    context
        .sideEffect("report", Boolean.class, _ -> to.complete(text))
        .withTimeout(PATIENCE)
        .call();
    return text;
  }

  private static String everyRoute(WorkflowContext context, Object input) {
    context.onUpdate("show", Object.class, String.class, HttpValuesTest::shown);
    Completion<Object> completion = context.completion("outside", Object.class);
    report(context, TOKEN, completion.token());
    List<String> all = new ArrayList<>(List.of(shown(input), shown(completion.await())));
    all.add(shown(context.receive("single", Object.class)));
    all.add(shown(context.receive("batch", Object.class)));
    all.add(shown(context.task(TASK, "").withTimeout(PATIENCE).call()));
    all.add(context.startChild(SHOW, "child", input).result());
    return String.join("\n", all);
  }

  @BeforeAll
  static void open(@TempDir Path directory) {
    console =
        TestConsole.open(
            directory,
            List.of(SHOW, NIGHTLY, ROUTES, ECHO, FAILS, WorkflowType.of(Checkout.class)));
    await().atMost(PATIENCE).until(() -> console.client().search(RunSearch.ALL).index().complete());
  }

  @AfterAll
  static void close() {
    console.close();
  }

  /** Sends a body with single quotes, and with # for the numbers. */
  private static JsonNode send(String method, String path, String body) {
    var reply = console.send(method, path, body.replace('\'', '"').replace("#", NUMBERS));
    assertThat(reply.status()).as(reply.body()).isLessThan(300);
    return reply.json();
  }

  private static JsonNode post(String path, String body) {
    return send("POST", path, body);
  }

  private static JsonNode result(String id) {
    return console.get("/runs/" + id + "/result?waitSeconds=50").json();
  }

  @Test
  void everyRouteDeliversTheSameDigits() {
    post("/runs", "{'type':'routes','id':'all','input':#}");
    assertThat(TOKEN).succeedsWithin(PATIENCE);
    assertThat(post("/runs/all/queries/show", "#").get("answer").asString()).isEqualTo(READ);
    assertThat(post("/runs/all/updates/show", "#").get("answer").asString()).isEqualTo(READ);
    post("/completions/" + TOKEN.join(), "{'value':#}");
    post("/runs/all/signals/single", "#");
    post("/batches", "{'action':'SIGNAL','ids':['all'],'signal':'batch','value':#}");
    JsonNode task =
        await()
            .atMost(PATIENCE)
            .until(
                () -> post("/tasks/take", "{'worker':'w','tasks':['count']}").get("executions"),
                tasks -> !tasks.isEmpty());
    post("/tasks/" + task.get(0).get("id").asString() + "/result", "{'value':#}");

    assertThat(result("all").get("result").asString().lines())
        .containsExactly(READ, READ, READ, READ_NORMALIZED, READ, READ);
  }

  @Test
  void aScheduleDeliversTheSameDigits() {
    send("PUT", "/schedules/s", "{'type':'nightly','cron':'0 0 29 2 *','input':#}");
    console.client().schedules().trigger("s");

    assertThat(SCHEDULED).succeedsWithin(PATIENCE).isEqualTo(READ_NORMALIZED);
  }

  @Test
  void aScheduleThatAnOlderReleaseHasSavedIsIdenticalToItsRequest() {
    ScheduleTiming leapDay = ScheduleTiming.cron("0 0 29 2 *", ZoneId.of("UTC"));
    console
        .client()
        .schedules()
        .create("old", leapDay, "show", "[0.0,1.5]", ScheduleOptions.DEFAULT);

    JsonNode reply =
        send("PUT", "/schedules/old", "{'type':'show','cron':'0 0 29 2 *','input':[-0.0,1.5e0]}");

    assertThat(reply.get("done").asBoolean()).isTrue();
  }

  @Test
  void textThatResemblesAnEnvelopeIsShownAsItIs() {
    String text = "disk encrypted(aes:256), encrypted(volume:0123456789abcdef0123)";
    post("/runs", "{'type':'echo','id':'disk','input':''}");
    post("/runs/disk/signals/go", "'" + text + "'");

    assertThat(result("disk").get("result").asString()).isEqualTo(text);
    assertThat(console.get("/runs/disk").json().get("result").asString()).isEqualTo(text);
    assertThat(console.get("/runs/disk/journal").body()).contains(text).doesNotContain("(key ");
  }

  @Test
  void eachJournalEntryIsOneLine() {
    post("/runs", "{'type':'echo','id':'lines','input':''}");
    post("/runs/lines/signals/go", "{\r\n'a':\n'b\\nc'\n}");
    result("lines");

    String lines = console.get("/runs/lines/journal", "Accept", "application/x-ndjson").body();
    assertThat(lines.lines()).hasSize((int) console.client().history("lines").count());
    assertThat(lines).contains("b\\nc");
  }

  @Test
  void aFailureHasItsFieldsAndEachFrameOnce() {
    post("/runs", "{'type':'fails','id':'code','input':false}");
    post("/runs", "{'type':'fails','id':'step','input':true}");
    post("/runs", "{'type':'Checkout','id':'class'}");
    for (String id : List.of("code", "step", "class")) {
      JsonNode failure = Objects.requireNonNull(result(id).get("failure"));
      assertThat(failure.get("fields").toString()).isEqualTo("{\"status\":402}");
      assertThat(failure.get("message").asString()).endsWith("disk encrypted(aes:256)");
      assertThat(failure.get("trace").asString().lines())
          .doesNotHaveDuplicates()
          .noneMatch(line -> line.endsWith(".java)"));
    }
  }
}
