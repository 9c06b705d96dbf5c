package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests the console's batch operations when they cancel or terminate both the runs that hold a
 * queue's permits and the runs that wait for those permits.
 */
class QueuedBatchTest {
  /** The workflows whose payment has begun. */
  private static final Queue<String> PAYING = new ConcurrentLinkedQueue<>();

  /** Calls a payment side effect, which is limited by the queue that the input names. */
  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, bank) ->
              context
                  .sideEffect("pay", String.class, QueuedBatchTest::payUntilInterrupted)
                  .withTimeout(Duration.ofHours(1))
                  .withFinishOnCancel(false)
                  .withLimit(bank)
                  .call());

  private static TestConsole console;

  /** Returns normally when interrupted, so that its permit is released immediately. */
  private static String payUntilInterrupted(EffectContext call) {
    PAYING.add(call.workflowId());
    try {
      return new SynchronousQueue<String>().take();
    } catch (InterruptedException ended) {
      return "";
    }
  }

  @BeforeAll
  static void open(@TempDir Path directory) {
    console = TestConsole.open(directory, List.of(ORDER));
  }

  @AfterAll
  static void close() {
    console.close();
  }

  @ParameterizedTest
  @CsvSource({"TERMINATE, filter", "TERMINATE, ids", "CANCEL, filter"})
  void permitsFreedByABatchDoNotStartItsOtherRuns(String action, String selectBy) {
    RaftoralClient client = console.client();
    String orders = action + "-" + selectBy;
    String bank = orders + "-bank";
    client.queues().put(orders, QueueLimits.atMost(3).withRunningPerKey(1));
    client.queues().put(bank, QueueLimits.atMost(1));
    // Each customer has ten consecutive orders, so some active runs are newer than some queued
    // ones.
    List<String> ids = IntStream.range(0, 30).mapToObj(i -> orders + "-" + i).toList();
    for (int i = 0; i < ids.size(); i++) {
      client
          .with(StartOptions.DEFAULT.withQueue(QueueEntry.in(orders).withKey("customer-" + i / 10)))
          .start(ORDER, ids.get(i), bank);
    }
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> client.queues().describe(bank),
            queue -> queue.running() == 1 && queue.waiting() == 2);
    await().atMost(Duration.ofMinutes(1)).until(() -> PAYING.stream().anyMatch(ids::contains));

    String selectionJson =
        selectBy.equals("ids")
            ? "\"ids\": " + ids.stream().collect(Collectors.joining("\", \"", "[\"", "\"]"))
            : "\"filter\": {\"idPrefix\": \"" + orders + "\"}";
    String batch =
        "/batches/"
            + console
                .post("/batches", "{\"action\": \"" + action + "\", " + selectionJson + "}")
                .json()
                .get("batch")
                .asString();
    JsonNode finishedBatch =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () -> console.get(batch).json(),
                view -> view.get("state").asString().equals("FINISHED"));

    assertThat(finishedBatch.get("done").asInt()).isEqualTo(30);
    QueueDescription emptyQueue =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () -> client.queues().describe(orders),
                queue -> queue.running() + queue.waiting() == 0);
    assertThat(emptyQueue.begun()).as("orders that have begun").isEqualTo(3);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> client.queues().describe(bank), queue -> queue.running() + queue.waiting() == 0);
    assertThat(PAYING).filteredOn(ids::contains).hasSize(1);
  }
}
