package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Large values on a real node: request threads, backups and key rotation. */
class PayloadStoreIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(2);
  private static final String LARGE = "x".repeat(5_000_000);
  private static final WorkflowType<String, String> TYPE =
      WorkflowType.<String, String>of(
              "w",
              1,
              String.class,
              String.class,
              (context, input) -> {
                List<String> parts =
                    context.<String, String>all(
                        List.of("a", "b"),
                        part ->
                            context
                                .<String>sideEffect(part, String.class, _ -> input + part)
                                .withTimeout(Duration.ofMinutes(10))
                                .call());
                return parts.getLast() + context.receive("go", String.class);
              })
          .withQuery("input", String.class, (run, _) -> run.<String>input(String.class));

  @TempDir Path directory;

  private ObjectStore objects() throws IOException {
    return ObjectStore.directory(Files.createDirectories(directory.resolve("objects")));
  }

  private NodeBuilder node(ObjectStore objects) {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve("n1"))
        .clientTimeout(MAX_WAIT)
        .payloadStore(PayloadStore.of(objects))
        .register(TYPE);
  }

  private static String finish(WorkflowHandle<String> run) {
    run.signal("go", "!");
    return run.result();
  }

  @Test
  void aStoreThatHangsDelaysOnlyRequestsWithLargeValues() throws IOException {
    ObjectStore files = objects();
    CompletableFuture<Boolean> recovered = new CompletableFuture<>();
    AtomicInteger blockedDownloads = new AtomicInteger();
    ObjectStore slow =
        new ObjectStore() {
          @Override
          public void put(String name, byte[] content) throws IOException {
            files.put(name, content);
          }

          @Override
          public Optional<byte[]> get(String name) throws IOException {
            blockedDownloads.incrementAndGet();
            recovered.join();
            return files.get(name);
          }

          @Override
          public List<String> list(String prefix, String after, int limit) throws IOException {
            return files.list(prefix, after, limit);
          }

          @Override
          public void delete(String name) throws IOException {
            files.delete(name);
          }
        };
    try (RaftoralNode node = node(slow).start()) {
      RaftoralClient client = node.client();
      var starts =
          IntStream.range(0, 3).mapToObj(n -> client.startAsync(TYPE, "large" + n, LARGE)).toList();
      await().atMost(MAX_WAIT).until(() -> blockedDownloads.get() >= 2);
      assertThat(finish(client.start(TYPE, "small", ""))).isEqualTo("b!");
      assertThat(blockedDownloads).hasValue(2);
      recovered.complete(true);
      for (var start : starts) {
        CompletableFuture<String> result = start.join().resultAsync(MAX_WAIT);
        start.join().signal("go", "!");
        assertThat(result.join().equals(LARGE + "b!")).isTrue();
      }
    }
  }

  @Test
  void aBackupReplaysOnlyWithTheStore() throws IOException {
    Path backup = directory.resolve("backup");
    try (RaftoralNode node = node(objects()).start()) {
      WorkflowHandle<String> run = node.client().start(TYPE, "w", LARGE);
      assertThat(run.query("input", String.class).equals(LARGE)).isTrue();
      var _ = finish(run);
      node.client().backup(backup, false);
    }
    Replayer replayer = Replayer.ofBackup(backup).register(TYPE).only("w");
    assertThatThrownBy(replayer::assertCompatible).hasMessageContaining("has no payload store");
    replayer.payloadStore(PayloadStore.of(objects())).assertCompatible();
  }

  @Test
  void aRestartMovesLargeValuesToTheCurrentKey() throws IOException {
    byte[] second = new byte[32];
    second[0] = 2;
    AtomicReference<EncryptionKeys> keys =
        new AtomicReference<>(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    try (RaftoralNode node =
        node(objects()).valueCodec(AesGcm.of(keys::get).withCompression()).start()) {
      RaftoralClient client = node.client();
      var _ = finish(client.start(TYPE, "w", LARGE));
      long last = client.history("w").toList().getLast().position();
      keys.set(EncryptionKeys.NONE.withDecrypting("k1", new byte[32]).withEncrypting("k2", second));
      client.restart("w", last - 1);
      assertThat(client.handle("w", String.class).result().equals(LARGE + "b!")).isTrue();
      assertThat(client.describe("w").input()).endsWith(":k2)");
      assertThat(client.history("w").toList().toString()).contains(":k2)").doesNotContain(":k1)");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2_000_000, 3_500_000})
  void aStoreOutageLongerThanTheTimeoutAndLeaseDoesNotLoseATaskResult(int chars)
      throws IOException {
    TaskType<String, String> render =
        TaskType.<String, String>of("render", String.class, String.class)
            .withRetry(RetryPolicy.NONE);
    Duration limit = Duration.ofSeconds(5);
    WorkflowType<String, Integer> type =
        WorkflowType.of(
            "task",
            1,
            String.class,
            Integer.class,
            (context, input) -> context.task(render, input).withTimeout(limit).call().length());
    try (RaftoralNode node = node(objects()).register(type).start()) {
      Files.delete(directory.resolve("objects"));
      WorkflowHandle<Integer> run = node.client().start(type, "t", "");
      Tasks tasks = node.client().tasks();
      String json = "\"" + "x".repeat(chars) + "\"";
      String id =
          tasks.take("w", List.of("render"), 1, limit, MAX_WAIT, () -> true).getFirst().id();
      CompletableFuture<Tasks.Receipt> receipt =
          CompletableFuture.supplyAsync(
              () ->
                  await()
                      .atMost(MAX_WAIT)
                      .pollInterval(Duration.ofMillis(250))
                      .ignoreExceptionsMatching(failed ->
                          failed instanceof RefusedException refused && refused.retryable())
                      .until(() -> tasks.complete(id, json), _ -> true),
              Thread::startVirtualThread);
      assertThatThrownBy(() -> run.result(limit.plusSeconds(2)))
          .isInstanceOf(StillRunningException.class);

      Files.createDirectory(directory.resolve("objects"));
      assertThat(run.result()).isEqualTo(chars);
      assertThat(receipt).succeedsWithin(MAX_WAIT);
    }
  }

  @Test
  void waitsThatShareASessionGetTheirLargeResults() throws IOException {
    PayloadStore store = PayloadStore.of(objects()).withThresholdBytes(1024);
    String input = "x".repeat(2_000);
    try (RaftoralNode node = node(objects()).payloadStore(store).start();
        RaftoralClient client =
            RaftoralClient.connect(
                ClientOptions.of(List.of(node.address())).withTimeout(MAX_WAIT), store)) {
      WorkflowHandle<String> first = client.start(TYPE, "first", input);
      // The client sends separate requests for only 256 waits. The others share a session.
      var waits = IntStream.range(0, 400).mapToObj(_ -> first.resultAsync(MAX_WAIT)).toList();
      assertThat(finish(client.start(TYPE, "second", input + "2"))).isEqualTo(input + "2b!");
      first.signal("go", "?");
      assertThat(waits).allSatisfy(wait -> assertThat(wait.join()).isEqualTo(input + "b?"));
    }
  }
}
