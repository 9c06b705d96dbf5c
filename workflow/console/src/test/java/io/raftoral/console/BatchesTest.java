package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.console.Batch.BatchView;
import io.raftoral.console.Batch.BatchView.Result;
import io.raftoral.console.Batch.BatchView.State;
import io.raftoral.console.BatchTask.BatchAction;
import io.raftoral.console.web.Json;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests resuming a {@link Batch} of terminations after its console has stopped or responses were
 * lost.
 */
class BatchesTest {
  private static final int RUNS = 100;

  @TempDir private Path directory;

  /** The request ID of each termination, by workflow ID. */
  private final Map<String, String> terminations = new ConcurrentHashMap<>();

  /** Injects a fault before a workflow is terminated. */
  @FunctionalInterface
  private interface Fault {
    void before(String workflow);
  }

  private RaftoralClient fakeClient(Fault fault) {
    return (RaftoralClient)
        Proxy.newProxyInstance(
            RaftoralClient.class.getClassLoader(),
            new Class<?>[] {RaftoralClient.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("actingFor")) {
                assertThat(arguments[0]).isEqualTo("mia");
                return proxy;
              }
              assertThat(method.getName()).isEqualTo("terminate");
              String workflow = (String) arguments[0];
              try {
                fault.before(workflow);
              } catch (RequestOutcomeUnknownException lost) {
                terminations.put(workflow, (String) arguments[2]);
                throw lost;
              }
              String before = terminations.putIfAbsent(workflow, (String) arguments[2]);
              assertThat(before)
                  .as("the key of the first try for %s", workflow)
                  .isIn(null, arguments[2]);
              return null;
            });
  }

  private static BatchFile.Head head() {
    return head(null);
  }

  private static BatchFile.Head head(@Nullable List<Integer> stages) {
    return new BatchFile.Head(
        "1",
        "key",
        new BatchTask(BatchAction.TERMINATE, "too late", null, null, null),
        IntStream.range(0, RUNS).mapToObj(i -> "run-" + i).toList(),
        null,
        stages,
        0,
        Instant.EPOCH,
        Instant.EPOCH,
        "mia",
        "raftoral …",
        null,
        null);
  }

  private static BatchView awaitEnd(Batches batches) {
    await().until(() -> batches.find("1").isOver());
    return batches.find("1").view();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anotherConsoleResumesAnUnfinishedBatch(boolean encrypted) throws IOException {
    Envelopes envelopes =
        encrypted
            ? Envelopes.of(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[16])))
            : Envelopes.NONE;
    AtomicInteger calls = new AtomicInteger();
    Batches first =
        new Batches(
            fakeClient(workflow -> {
              if (calls.incrementAndGet() > 30) {
                throw new NodeStoppedException("node n1 was closed");
              }
            }),
            directory,
            envelopes,
            false);
    var _ = first.begin("key", false, BatchesTest::head);
    BatchView stopped = awaitEnd(first);
    assertThat(stopped.state()).isEqualTo(State.STOPPED);
    assertThat(stopped.done()).isEqualTo(30);
    try (Stream<Path> files = Files.list(directory)) {
      // A crash may cut the last line short.
      Path file = files.findFirst().orElseThrow();
      assertThat(Files.readString(file).contains("\"mia\"")).isEqualTo(!encrypted);
      Files.writeString(
          file, encrypted ? "encrypted(k1:AAA" : "{\"at\": 99, \"outc", StandardOpenOption.APPEND);
    }

    Batches next = new Batches(fakeClient(workflow -> {}), directory, envelopes, false);
    assertThat(next.latest())
        .singleElement()
        .satisfies(restored -> {
          assertThat(restored.state()).isEqualTo(State.STOPPED);
          assertThat(restored.done()).isEqualTo(30);
          assertThat(restored.left()).isEqualTo(RUNS - 30);
          assertThat(restored.by()).isEqualTo("mia");
        });
    assertThat(next.begin("key", false, BatchesTest::head).view().state())
        .as("a repeated idempotency key returns the existing batch")
        .isEqualTo(State.STOPPED);
    next.resume(next.find("1"));
    assertThat(awaitEnd(next).state()).isEqualTo(State.FINISHED);
    assertThat(awaitEnd(next).done()).isEqualTo(RUNS);
    assertThat(terminations)
        .as("request IDs, in the format of release 0.2.0")
        .hasSize(RUNS)
        .containsEntry("run-99", "1-99");
    assertThat(new Batches(fakeClient(workflow -> {}), directory, envelopes, false).latest())
        .extracting(BatchView::done)
        .containsExactly(RUNS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\0\0\0\0", "{\"batch\":\"2", "encrypted(k1:AAA"})
  void aFileWithAnIncompleteHeaderIsIgnored(String content) throws IOException {
    var _ = BatchFile.create(directory, head(), Envelopes.NONE);
    Files.writeString(directory.resolve("2.ndjson"), content);

    assertThat(new Batches(fakeClient(_ -> {}), directory, Envelopes.NONE, false).latest())
        .extracting(BatchView::batch)
        .containsExactly("1");
  }

  @Test
  void stagesStaySequentialWhenAnotherConsoleTakesOver() {
    Batches first =
        new Batches(
            fakeClient(_ -> {
              throw new NodeStoppedException("node n1 was closed");
            }),
            directory,
            Envelopes.NONE,
            false);
    var _ = first.begin("key", false, () -> head(List.of(1, 40)));
    assertThat(awaitEnd(first).state()).isEqualTo(State.STOPPED);

    Map<String, Integer> endedBefore = new ConcurrentHashMap<>();
    Fault slowAtTheEndOfAStage =
        workflow -> {
          if (workflow.equals("run-0") || workflow.equals("run-39")) {
            await().until(() -> terminations.size() >= (workflow.equals("run-0") ? 0 : 39));
          }
          endedBefore.put(workflow, terminations.size());
        };
    Batches next = new Batches(fakeClient(slowAtTheEndOfAStage), directory, Envelopes.NONE, false);
    next.resume(next.find("1"));
    assertThat(awaitEnd(next).done()).isEqualTo(RUNS);
    assertThat(endedBefore).containsEntry("run-0", 0).containsEntry("run-39", 39);
  }

  @Test
  void requestsWithoutAResponseAreRetriedWithTheSameKey() {
    Map<String, Integer> calls = new TreeMap<>();
    Batches batches =
        new Batches(
            fakeClient(workflow -> {
              synchronized (calls) {
                if (calls.merge(workflow, 1, Integer::sum) == 1 && workflow.endsWith("7")) {
                  throw new RequestOutcomeUnknownException("no answer");
                }
              }
            }),
            null,
            Envelopes.NONE,
            false);
    Batch batch = batches.begin("key", false, BatchesTest::head);
    BatchView first = awaitEnd(batches);
    assertThat(List.of(first.state(), first.done(), first.unknown(), first.left()))
        .isEqualTo(List.of(State.FINISHED, 90, 10, 10));
    batches.resume(batch);
    assertThat(awaitEnd(batches).done()).isEqualTo(RUNS);
    assertThat(batch.outcomes(Result.UNKNOWN, 0, RUNS).outcomes()).isEmpty();
    assertThat(calls).containsEntry("run-7", 2).containsEntry("run-8", 1);
  }

  /** Release 0.9.0 refuses unknown properties, and skips the lines that are not JSON. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeThatIsRolledBackCanReadABatchOfOpenRuns(boolean encrypted) throws IOException {
    Envelopes envelopes =
        encrypted
            ? Envelopes.of(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[16])))
            : Envelopes.NONE;
    BatchFile.Head head =
        new BatchFile.Head(
            "1",
            "key",
            new BatchTask(BatchAction.RETRY_STEP, null, null, null, null),
            List.of("open", "failed"),
            null,
            null,
            0,
            Instant.EPOCH,
            Instant.EPOCH,
            "mia",
            "raftoral …",
            null,
            List.of(true, false));
    BatchFile.Line outcome = new BatchFile.Line(1, Result.DONE, null, null);
    BatchFile file = BatchFile.create(directory, head, envelopes);
    file.add(outcome);
    file.close();

    assertThat(Files.readAllLines(directory.resolve("1.ndjson")))
        .map(envelopes::showText)
        .filteredOn(Json::isJson)
        .hasSize(2)
        .noneMatch(line -> line.contains("wereOpen"));
    assertThat(BatchFile.all(directory, envelopes))
        .singleElement()
        .satisfies(stored -> {
          assertThat(stored.head().wereOpen()).containsExactly(true, false);
          assertThat(stored.lines()).containsExactly(outcome);
        });
  }
}
