package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** A batch or an export covers the runs that its caller meant, or reports that it does not. */
class BatchTargetsTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** Continues as new with the stage in each signal. */
  private static final WorkflowType<String, String> ORDER =
      WorkflowType.<String, String>of(
          "order",
          1,
          String.class,
          String.class,
          (context, stage) -> {
            context.replicated("stage", String.class, "").set(stage);
            return context.continueAsNew(context.receive("next", String.class));
          });

  /** Like an order, but passes a marker in the stage "marked". */
  private static final WorkflowType<String, String> MARKED =
      WorkflowType.<String, String>of(
          "marked",
          1,
          String.class,
          String.class,
          (context, stage) -> {
            if (stage.equals("marked")) {
              var _ = context.changed("v2");
            }
            context.replicated("stage", String.class, "").set(stage);
            return context.continueAsNew(context.receive("next", String.class));
          });

  /** Sets its stage to the value of each signal, within one run. */
  private static final WorkflowType<String, String> STAGED =
      WorkflowType.<String, String>of(
          "staged",
          1,
          String.class,
          String.class,
          (context, _) -> {
            var stage = context.replicated("stage", String.class, "");
            while (true) {
              stage.set(context.receive("stage", String.class));
            }
          });

  private static TestConsole console;

  private final String prefix = UUID.randomUUID() + "-";

  @BeforeAll
  static void open(@TempDir Path directory) {
    console = TestConsole.open(directory, List.of(ORDER, MARKED, STAGED));
    await().atMost(PATIENCE).until(() -> console.client().search(RunSearch.ALL).index().complete());
  }

  @AfterAll
  static void close() {
    console.close();
  }

  /** Waits for a later run than {@code previous} to set its stage. */
  private void awaitRun(String name, long previous) {
    await()
        .pollInterval(Duration.ofMillis(5))
        .atMost(PATIENCE)
        .until(
            () -> console.client().describe(prefix + name),
            run ->
                run.summary().run() > previous
                    && run.variables().containsValue(run.input())
                    && run.summary().startedAt().plusMillis(1).isBefore(Instant.now()));
  }

  private void start(String name) {
    console.client().start(ORDER, prefix + name, "open");
    awaitRun(name, 0);
  }

  private void advance(String name, String stage) {
    long previous = console.client().describe(prefix + name).summary().run();
    console.client().handle(prefix + name).signal("next", stage);
    awaitRun(name, previous);
  }

  private RunStatus status(String name) {
    return console.client().describe(prefix + name).summary().status();
  }

  private static JsonNode execute(String body) {
    TestConsole.Reply started = console.post("/batches", body);
    assertThat(started.status()).as(started.body()).isEqualTo(202);
    String path = "/batches/" + started.json().get("batch").asString();
    return await()
        .atMost(PATIENCE)
        .until(
            () -> console.get(path).json(),
            batch -> batch.get("state").asString().equals("FINISHED"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"status\": [\"RUNNING\"]", "\"newest\": true", "\"type\": \"order\""})
  void aBatchAccountsForEveryWorkflowOfItsPreview(String condition) {
    List.of("same", "continued", "paid", "restarted").forEach(this::start);
    String fields =
        "\"action\": \"TERMINATE\", \"filter\": {\"idPrefix\": \"%s\", \"where\": [\"stage=open\"], %s}"
            .formatted(prefix, condition);
    JsonNode preview = console.post("/batches?dryRun=true", "{" + fields + "}").json();
    assertThat(preview.get("total").asInt()).isEqualTo(4);
    Instant asOf = Instant.parse(preview.get("asOf").asString());
    await().until(() -> Instant.now().isAfter(asOf.plusMillis(1)));
    advance("continued", "open");
    advance("continued", "open");
    advance("paid", "paid");
    console.client().restart(prefix + "restarted", 0);
    awaitRun("restarted", 0);
    start("late");
    advance("late", "open");

    JsonNode batch = execute("{" + fields + ", \"asOf\": \"" + asOf + "\"}");

    assertThat(status("same")).isEqualTo(RunStatus.TERMINATED);
    assertThat(List.of("continued", "paid", "restarted", "late"))
        .map(this::status)
        .containsOnly(RunStatus.RUNNING);
    assertThat(List.of("done", "refused", "leftOut"))
        .map(count -> batch.get(count).asInt())
        .containsExactly(1, 0, 3);
  }

  @Test
  void aConditionOnOpenRunsCountsTheContinuedWorkflowsThatItMatched() {
    for (String name : List.of("same", "continued", "unmarked")) {
      console.client().start(MARKED, prefix + name, name.equals("unmarked") ? "open" : "marked");
      awaitRun(name, 0);
    }
    String body =
        "{\"action\": \"TERMINATE\", \"filter\": {\"idPrefix\": \""
            + prefix
            + "\", %s}, \"asOf\": %s}";
    String changed = "\"changed\": \"v2\"";
    JsonNode preview = console.post("/batches?dryRun=true", body.formatted(changed, null)).json();
    assertThat(preview.get("total").asInt()).isEqualTo(2);
    JsonNode asOf = preview.get("asOf");
    await().until(() -> Instant.now().isAfter(Instant.parse(asOf.asString()).plusMillis(1)));
    advance("continued", "marked");
    advance("unmarked", "marked");

    JsonNode batch = execute(body.formatted(changed, asOf));

    assertThat(List.of("done", "leftOut"))
        .map(count -> batch.get(count).asInt())
        .containsExactly(1, 1);
    for (String condition : List.of("\"stuckSeconds\": 60", "\"unchanged\": \"v2\"")) {
      assertThat(console.post("/batches", body.formatted(condition, asOf)).status())
          .as("the preview had another filter")
          .isEqualTo(409);
      assertThat(execute(body.formatted(condition, null)).get("leftOut").asInt()).isZero();
    }
  }

  private void setStage(String name, String stage) {
    console.client().handle(prefix + name).signal("stage", stage);
    String query = "/runs?where=stage%3D" + stage + "&idPrefix=" + prefix + name;
    await().atMost(PATIENCE).until(() -> !console.get(query).json().get("runs").isEmpty());
  }

  /** Each run's name says whether it matches at the preview, a second dry run and the start. */
  @Test
  @Tag("long")
  void aBatchAffectsOnlyTheRunsThatEveryDryRunCountedAndThatStillMatch() {
    List<String> names = List.of("nnn", "nny", "nyn", "nyy", "ynn", "yny", "yyn", "yyy");
    names.forEach(name -> console.client().start(STAGED, prefix + name, ""));
    String body =
        "{\"action\": \"TERMINATE\", \"filter\": {\"idPrefix\": \"%s\", \"where\": [\"stage=y\"]}, \"asOf\": %s}";
    names.forEach(name -> setStage(name, name.substring(0, 1)));
    JsonNode preview = console.post("/batches?dryRun=true", body.formatted(prefix, null)).json();
    String confirmed = body.formatted(prefix, preview.get("asOf"));
    names.forEach(name -> setStage(name, name.substring(1, 2)));
    JsonNode second = console.post("/batches?dryRun=true", confirmed).json();
    names.forEach(name -> setStage(name, name.substring(2, 3)));
    // A colleague's preview of the same filter does not replace this one.
    JsonNode other = console.post("/batches?dryRun=true", body.formatted(prefix, null)).json();

    JsonNode batch = execute(confirmed);

    assertThat(List.of(preview, second, other, batch))
        .map(each -> each.get("total").asInt() + " without " + each.get("leftOut").asInt())
        .containsExactly("4 without 0", "2 without 2", "4 without 0", "1 without 3");
    assertThat(names)
        .filteredOn(name -> status(name) == RunStatus.TERMINATED)
        .containsExactly("yyy");
  }

  @Test
  void aBatchIsRefusedIfItsPreviewIsUnknownOrEmpty() {
    start("a");
    String body = "{\"action\": \"TERMINATE\", \"filter\": {\"idPrefix\": \"%s\"}, \"asOf\": %s}";
    JsonNode asOf =
        console.post("/batches?dryRun=true", body.formatted(prefix, null)).json().get("asOf");
    TestConsole restarted = TestConsole.beside(console.node, console.client());
    try (var _ = restarted.console) {
      for (String path : List.of("/batches", "/batches?dryRun=true")) {
        assertThat(restarted.post(path, body.formatted(prefix, asOf)).json().get("code").asString())
            .isEqualTo("UNKNOWN_PREVIEW");
      }
    }
    assertThat(console.post("/batches", body.formatted(prefix, "\"\"")).status()).isEqualTo(400);
    assertThat(status("a")).isEqualTo(RunStatus.RUNNING);
  }

  @ParameterizedTest
  @ValueSource(strings = {"idPrefix", "text", "failure", "parent"})
  void anEmptyConditionEndsRunsOnlyAfterAPreview(String field) {
    start("a");
    String filter = "\"filter\": {\"" + field + "\": \"\"}";
    for (String action : List.of("TERMINATE", "CANCEL", "RESTART", "FAIL_STEP")) {
      TestConsole.Reply refused =
          console.post(
              "/batches", "{\"action\": \"" + action + "\", \"step\": \"s\", " + filter + "}");
      assertThat(refused.status()).isEqualTo(400);
      assertThat(refused.body()).contains("filter." + field);
    }
    assertThat(status("a")).isEqualTo(RunStatus.RUNNING);
    assertThat(console.get("/runs?" + field + "=").body()).contains(prefix);

    String fields = "\"action\": \"TERMINATE\", " + filter;
    JsonNode preview = console.post("/batches?dryRun=true", "{" + fields + "}").json();
    execute("{" + fields + ", \"asOf\": " + preview.get("asOf") + "}");
    assertThat(status("a")).isEqualTo(RunStatus.TERMINATED);
  }

  static List<String> conditions() {
    return Filters.PARAMETERS;
  }

  @ParameterizedTest
  @MethodSource("conditions")
  void noEmptyConditionSelectsEveryRunWithoutAPreview(String field) {
    start("a");
    TestConsole.Reply reply =
        console.post(
            "/batches", "{\"action\": \"TERMINATE\", \"filter\": {\"" + field + "\": \"\"}}");
    if (field.equals("release")) {
      assertThat(reply.json().get("total").asInt()).isZero();
    } else {
      assertThat(reply.status()).isEqualTo(400);
      assertThat(reply.body()).contains(field);
    }
    assertThat(status("a")).isEqualTo(RunStatus.RUNNING);
  }

  /** Generated clients send null or an empty list for a field that is not set. */
  @ParameterizedTest
  @ValueSource(strings = {"{}", "{\"idPrefix\": null, \"status\": [], \"where\": []}"})
  void omittedConditionsMatchEveryRunWithoutAPreview(String filter) {
    start("a");
    execute("{\"action\": \"TERMINATE\", \"filter\": " + filter + "}");
    assertThat(status("a")).isEqualTo(RunStatus.TERMINATED);
  }

  /** Returns a client that answers some searches as a node does that has just restarted. */
  private static RaftoralClient buildingItsIndex(Predicate<RunSearch> affected) {
    return (RaftoralClient)
        Proxy.newProxyInstance(
            RaftoralClient.class.getClassLoader(),
            new Class<?>[] {RaftoralClient.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("search") && affected.test((RunSearch) arguments[0])) {
                return new RunMatches(
                    List.of(),
                    "",
                    0,
                    0,
                    new RunMatches.IndexState(false, 0, 0, null),
                    List.of(),
                    List.of());
              }
              try {
                return method.getName().equals("strict")
                    ? proxy
                    : method.invoke(console.client(), arguments);
              } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
              }
            });
  }

  @Test
  void batchesAndExportsAreRefusedWhileTheIndexIsBuilt() {
    TestConsole restarted = TestConsole.beside(console.node, buildingItsIndex(_ -> true));
    try (var _ = restarted.console) {
      String batch = "{\"action\": \"TERMINATE\", \"filter\": {}}";
      assertThat(
              List.of(
                  restarted.post("/batches", batch),
                  restarted.post("/batches?dryRun=true", batch),
                  restarted.get("/runs", "Accept", "text/csv"),
                  restarted.get("/runs", "Accept", "application/x-ndjson")))
          .extracting(TestConsole.Reply::status)
          .containsOnly(503);
      assertThat(restarted.get("/runs").json().at("/index/ready").asBoolean()).isFalse();
    }
  }

  @Test
  void anExportIsAbortedIfALaterPageComesFromAnIncompleteIndex() {
    List.of("a", "b").forEach(this::start);
    TestConsole restarted =
        TestConsole.beside(
            console.node, buildingItsIndex(search -> !search.filter().pageToken().isEmpty()));
    try (var _ = restarted.console) {
      assertThatThrownBy(() -> restarted.get("/runs?limit=1", "Accept", "text/csv"))
          .isInstanceOf(UncheckedIOException.class);
    }
  }
}
