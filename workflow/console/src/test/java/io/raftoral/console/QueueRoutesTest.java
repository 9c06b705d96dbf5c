package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RunAction;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** A queue's lists are complete, and its actions affect what the operator has confirmed. */
class QueueRoutesTest {
  private static final WorkflowType<String, String> JOB =
      WorkflowType.of(
          "job",
          1,
          String.class,
          String.class,
          (context, _) -> context.receive("go", String.class));

  /** Calls a side effect that is limited by the queue which the input names. */
  private static final WorkflowType<String, String> CALLER =
      WorkflowType.of(
          "caller",
          1,
          String.class,
          String.class,
          (context, queue) ->
              context
                  .sideEffect("call", String.class, _ -> "called")
                  .withTimeout(Duration.ofHours(1))
                  .withLimit(queue)
                  .call());

  private static TestConsole console;

  private final String name = UUID.randomUUID().toString();
  private final String path = "/queues/" + name;
  private Queues queues;

  @BeforeEach
  void connect() {
    queues = console.client().queues();
  }

  @BeforeAll
  static void open(@TempDir Path directory) {
    console = TestConsole.open(directory, List.of(JOB, CALLER));
  }

  @AfterAll
  static void close() {
    console.close();
  }

  private List<String> enqueue(String prefix, int count) {
    return IntStream.range(0, count)
        .boxed()
        .gather(
            Gatherers.mapConcurrent(
                16,
                i -> {
                  String id = name + prefix + i;
                  // Priorities make the order of dispatch differ from that of arrival.
                  QueueEntry entry = QueueEntry.in(name).withPriority(1 + i % 9);
                  var _ =
                      console
                          .client()
                          .with(StartOptions.DEFAULT.withQueue(entry))
                          .start(JOB, id, "");
                  return id;
                }))
        .toList();
  }

  private static RunStatus status(String id) {
    return console.client().describe(id).summary().status();
  }

  private JsonNode previewPurge() {
    return console.post(path + "/purge?dryRun=true", null).json();
  }

  private TestConsole.Reply purge(JsonNode preview) {
    return console.post(path + "/purge?preview=" + preview.get("preview").asString(), null);
  }

  /** Reads all pages of the permit holders or of the waiters. */
  private List<String> list(String field) {
    List<String> ids = new ArrayList<>();
    for (JsonNode page = console.get(path).json().get(field); !page.isEmpty(); ) {
      page.forEach(entry -> ids.add(entry.get("workflow").asString()));
      String cursor = page.get(page.size() - 1).get("cursor").asString();
      page = console.get(path + "?after=" + cursor).json().get(field);
    }
    return ids;
  }

  @ParameterizedTest
  @CsvSource({"0, 2", "3, 20", "16, 1", "17, 0", "100, 1", "117, 5"})
  void aPurgeTerminatesOnlyThePreviewedRunsEvenIfItIsRepeated(int counted, int late) {
    queues.put(name, QueueLimits.atMost(1));
    List<String> kept = new ArrayList<>(enqueue("started", 1));
    List<String> previewed = enqueue("counted", counted);
    JsonNode preview = previewPurge();
    assertThat(preview.get("total").asInt()).isEqualTo(counted);
    kept.addAll(enqueue("late", late));

    assertThat(purge(preview).status()).isEqualTo(200);
    kept.addAll(enqueue("later", 1));
    queues.pause(name);
    assertThat(purge(preview).status()).isEqualTo(200);

    assertThat(previewed).allMatch(id -> status(id) == RunStatus.TERMINATED);
    assertThat(kept).map(QueueRoutesTest::status).containsOnly(RunStatus.RUNNING);
  }

  @Test
  void aPurgeSparesARunThatHasStartedSinceThePreviewAndNamesTheOperator() {
    queues.put(name, QueueLimits.atMost(1));
    String first = enqueue("first", 1).getFirst();
    List<String> previewed = enqueue("counted", 2);
    JsonNode preview = previewPurge();
    console.client().terminate(first, "frees its permit");
    await().atMost(Duration.ofMinutes(1)).until(() -> queues.describe(name).waiting() == 1);

    assertThat(purge(preview).status()).isEqualTo(200);

    assertThat(previewed)
        .map(QueueRoutesTest::status)
        .containsExactly(RunStatus.RUNNING, RunStatus.TERMINATED);
    assertThat(console.client().describe(previewed.getLast()).actions())
        .map(RunAction::by)
        .containsExactly(console.get("/session").json().get("user").asString());
  }

  @Test
  void aPurgeNeitherCountsNorEndsARunWhoseSideEffectWaits() {
    queues.put(name, QueueLimits.atMost(1));
    queues.pause(name);
    var caller = console.client().start(CALLER, name + "caller", name);
    await().atMost(Duration.ofMinutes(1)).until(() -> queues.describe(name).waiting() == 1);
    String queued = enqueue("run", 1).getFirst();
    JsonNode preview = previewPurge();

    assertThat(preview.get("total").asInt()).isOne();
    assertThat(purge(preview).status()).isEqualTo(200);

    queues.resume(name);
    assertThat(status(queued)).isEqualTo(RunStatus.TERMINATED);
    assertThat(caller.result(Duration.ofMinutes(1))).isEqualTo("called");
  }

  @Test
  void aPreviewThatIsEmptyMalformedOrOfAnEarlierQueuePurgesNothing() {
    queues.put(name, QueueLimits.atMost(1));
    queues.pause(name);
    var _ = enqueue("old", 1);
    JsonNode preview = previewPurge();
    assertThat(purge(preview).status()).isEqualTo(200);
    queues.delete(name);
    queues.put(name, QueueLimits.atMost(1));
    queues.pause(name);
    String queued = enqueue("new", 1).getFirst();

    assertThat(purge(preview).status()).isEqualTo(409);
    for (String token : List.of("", "null", ".all", "1.x")) {
      assertThat(console.post(path + "/purge?preview=" + token, null).status()).isEqualTo(400);
    }
    assertThat(status(queued)).isEqualTo(RunStatus.RUNNING);
  }

  @Test
  @Tag("long")
  void aQueueThatIsTooLongToReadIsPurgedOnlyWhileNoRunCanArrive() {
    queues.put(name, QueueLimits.atMost(1));
    queues.pause(name);
    var _ = enqueue("run", 10_002);
    assertThat(previewPurge().get("detail").asString()).contains("drain queue");

    queues.drain(name);
    JsonNode outdated = previewPurge();
    queues.resume(name);
    assertThat(purge(outdated).status()).isEqualTo(409);

    queues.drain(name);
    JsonNode preview = previewPurge();
    assertThat(preview.get("total").asInt()).isEqualTo(10_001);
    assertThat(purge(preview).status()).isEqualTo(200);
    await().atMost(Duration.ofMinutes(1)).until(() -> queues.describe(name).waiting() == 0);
  }

  @Test
  void everyPermitHolderAndWaiterIsOnAPage() {
    queues.put(name, QueueLimits.atMost(101));
    List<String> holders = enqueue("holder", 101);
    List<String> waiters = enqueue("waiter", 248);

    assertThat(list("places")).containsExactlyInAnyOrderElementsOf(holders);
    List<String> inOrder = list("waits");
    assertThat(inOrder).containsExactlyInAnyOrderElementsOf(waiters);

    QueueDescription first = queues.describe(name);
    QueueWait last = first.waits().getLast();
    console.client().terminate(last.workflowId(), "leaves the queue");
    QueueDescription second = queues.describe(name, last.cursor());
    assertThat(second.waits()).map(QueueWait::workflowId).isEqualTo(inOrder.subList(100, 200));
    assertThat(second.oldest()).isEqualTo(first.oldest());
    for (String cursor : List.of("x", "01", "07" + "0".repeat(16))) {
      assertThat(console.get(path + "?after=" + cursor).status()).isEqualTo(400);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"running", "runningPerKey", "rate"})
  void aLimitOfZeroIsRefusedUnlessItIsSentBackUnchanged(String field) {
    String zero = "{\"" + field + "\": 0}";
    assertThat(console.send("PUT", path, zero).status()).isEqualTo(400);
    assertThat(console.send("PUT", path, zero.replace('0', '1')).status()).isEqualTo(200);
    QueueLimits limits = queues.describe(name).limits();

    for (String query : List.of("", "?dryRun=true")) {
      TestConsole.Reply refused = console.send("PUT", path + query, zero);
      assertThat(refused.status()).isEqualTo(400);
      assertThat(refused.body()).contains(field, "pause the queue");
    }
    String read = console.get(path).json().get("limits").toString();
    assertThat(console.send("PUT", path, read).status()).isEqualTo(200);
    assertThat(queues.describe(name).limits()).isEqualTo(limits);

    assertThat(console.send("PUT", path, "{}").status()).isEqualTo(200);
    assertThat(queues.describe(name).limits()).isEqualTo(QueueLimits.NONE);
  }

  @Test
  void aTypeIsNotResumedAtARateOfZero() {
    TestConsole.Reply refused = console.post("/types/job/resume", "{\"rate\": 0}");
    assertThat(refused.status()).isEqualTo(400);
    assertThat(refused.body()).contains("leave the type paused");
  }
}
