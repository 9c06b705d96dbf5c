package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.ProtocolClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Workflows, clients and workers exchange values through a payload store that fails. */
class LargeValuesTest {
  private static final String LARGE = "secret".repeat(400);

  /** Exceeds every limit that applies without a store. */
  private static final String HUGE = "x".repeat(4_300_000);

  private static final TaskType<String, String> RENDER =
      TaskType.<String, String>of("render", String.class, String.class).withRetry(RetryPolicy.NONE);

  private static final class FaultyStore implements ObjectStore {
    final ConcurrentSkipListMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    final AtomicInteger downloads = new AtomicInteger();
    volatile boolean readsFail;
    volatile boolean writesFail;

    private static void failIf(boolean down) throws IOException {
      if (down) {
        throw new IOException("the bucket is down");
      }
    }

    @Override
    public void put(String name, byte[] content) throws IOException {
      failIf(writesFail);
      objects.put(name, content);
    }

    @Override
    public Optional<byte[]> get(String name) throws IOException {
      failIf(readsFail);
      downloads.incrementAndGet();
      return Optional.ofNullable(objects.get(name));
    }

    @Override
    public List<String> list(String prefix, String after, int limit) {
      return objects.tailMap(after, false).keySet().stream()
          .filter(name -> name.startsWith(prefix))
          .limit(limit)
          .toList();
    }

    @Override
    public void delete(String name) {
      objects.remove(name);
    }
  }

  private final FaultyStore store = new FaultyStore();
  private final List<String> executedEffects = new ArrayList<>();

  private SimulatedCluster.Builder cluster(WorkflowType<?, ?>... types) {
    return SimulatedCluster.of(3)
        .register(types)
        .payloadStore(PayloadStore.of(store).withThresholdBytes(1024).withMaxValueBytes(5 << 20));
  }

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  private static void assertBlocked(SimulatedRun<?> run, String... reasons) {
    RunActivity activity = Objects.requireNonNull(run.describe().summary().activity());
    assertThat(activity.kind()).isEqualTo("blocked");
    assertThat(activity.error()).contains(reasons);
  }

  @ParameterizedTest
  @CsvSource({"leader,false", "every-node,true"})
  void everyKindOfValueStaysOutOfTheJournalAndSurvivesAFailover(String owners, boolean encrypted) {
    WorkflowType<String, String> child =
        type("child", (context, input) -> input + context.receive("more", String.class));
    WorkflowType<String, String> parent =
        type(
            "parent",
            (context, input) -> {
              if (input.endsWith("!")) {
                return input;
              }
              context.onUpdate("echo", String.class, String.class, value -> value + "u");
              String made =
                  context
                      .<String>sideEffect("make", String.class, _ -> input + "e")
                      .withTimeout(Duration.ofHours(1))
                      .call();
              context.replicated("made", String.class, "").set(made);
              ChildWorkflow<String> started = context.startChild(child, "c", made);
              started.signal("more", context.receive("more", String.class));
              String joined = started.result();
              var _ = context.receive("end", String.class);
              return context.continueAsNew(joined + "!");
            });
    SimulatedCluster.Builder builder = cluster(parent, child).owners(Owners.of(owners));
    if (encrypted) {
      builder.valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32])));
    }
    try (VirtualCluster cluster = builder.open()) {
      RaftoralClient client = cluster.client();
      WorkflowHandle<String> run = client.start(parent, "p", LARGE);
      client.start(parent, "p", LARGE);
      assertThatThrownBy(() -> client.start(parent, "p", LARGE + "?"))
          .hasMessageContaining("another input");
      run.signal("more", "once", LARGE + "s");
      run.signal("more", "once", LARGE + "s");
      assertThat(run.update("echo", String.class, LARGE)).isEqualTo(LARGE + "u");
      cluster.advance(Duration.ofSeconds(1));
      cluster.killOwner("p");
      assertThat(run.query("made", String.class)).isEqualTo(LARGE + "e");
      assertThat(client.history("p").toList().toString())
          .contains("large_value_in_payload_store(values/")
          .doesNotContain("secret");
      run.signal("end", "");
      assertThat(run.result()).isEqualTo(LARGE + "e" + LARGE + "s!");
      assertThat(store.objects.values())
          .allMatch(content ->
              new String(content, StandardCharsets.UTF_8).contains("secret") != encrypted);
    }
  }

  @ParameterizedTest
  @CsvSource({"leader,AT_LEAST_ONCE", "every-node,AT_MOST_ONCE"})
  void anOutageDelaysAnEffectsOutcomeAndShadowsDownloadNothing(String owners, Delivery delivery) {
    WorkflowType<String, String> type =
        type(
            "w",
            (context, _) ->
                context
                    .<String>sideEffect(
                        "make",
                        String.class,
                        _ -> {
                          executedEffects.add("make");
                          return LARGE;
                        })
                    .withDelivery(delivery)
                    .withTimeout(Duration.ofSeconds(2))
                    .call()
                    .substring(0, 6));
    try (VirtualCluster cluster = cluster(type).owners(Owners.of(owners)).open()) {
      store.writesFail = true;
      SimulatedRun<String> run = cluster.start(type, "w", "");
      cluster.advance(Duration.ofSeconds(15));
      assertBlocked(run, "the bucket is down");
      assertThat(cluster.client().history("w").toList().toString()).doesNotContain("large_value");
      store.writesFail = false;
      assertThat(run.result()).isEqualTo("secret");
    }
    assertThat(executedEffects).containsExactly("make");
    assertThat(store.downloads).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"is missing", "is corrupt", "is unavailable"})
  void anUnreadableObjectBlocksTheRunWithItsNameUntilItIsRestored(String fault) {
    WorkflowType<String, String> type =
        type(
            "w",
            (context, _) -> {
              try {
                return context
                        .<String>sideEffect("make", String.class, _ -> LARGE)
                        .withTimeout(Duration.ofHours(1))
                        .call()
                    + context.receive("go", String.class);
              } catch (RuntimeException visible) {
                return visible.toString();
              }
            });
    try (VirtualCluster cluster = cluster(type).open()) {
      SimulatedRun<String> run = cluster.start(type, "w", "");
      cluster.advance(Duration.ofSeconds(1));
      var original = store.objects.firstEntry();
      switch (fault) {
        case "is missing" -> store.objects.clear();
        case "is corrupt" ->
            store.objects.put(original.getKey(), "\"other\"".getBytes(StandardCharsets.UTF_8));
        default -> store.readsFail = true;
      }
      cluster.killOwner("w");
      run.signal("go", "!");
      cluster.advance(Duration.ofSeconds(7));
      assertBlocked(run, original.getKey(), fault);
      store.objects.put(original.getKey(), original.getValue());
      store.readsFail = false;
      assertThat(run.result()).isEqualTo(LARGE + "!");
    }
  }

  @Test
  void aSignalThatCannotBeDownloadedIsNotIgnored() {
    WorkflowType<String, String> type =
        type(
            "w",
            (context, _) -> {
              context.sleep(Duration.ofSeconds(2));
              return context.receive("go", String.class).substring(0, 6);
            });
    try (VirtualCluster cluster = cluster(type).open()) {
      SimulatedRun<String> run = cluster.start(type, "w", "");
      run.signal("go", LARGE);
      store.readsFail = true;
      store.downloads.set(0);
      cluster.advance(Duration.ofSeconds(5));
      assertBlocked(run, "the bucket is down");
      store.readsFail = false;
      assertThat(run.result()).isEqualTo("secret");
    }
    assertThat(store.downloads).hasValue(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"input", "upload", "download"})
  void anOutageThatOutlastsATasksTimeoutDoesNotRepeatIt(String failingTransfer) {
    WorkflowType<String, String> type =
        type(
            "w",
            (context, _) -> context.task(RENDER, HUGE).withTimeout(Duration.ofSeconds(2)).call());
    try (VirtualCluster cluster =
        cluster(type)
            .worker(worker ->
                worker.handle(
                    RENDER,
                    (input, _) -> {
                      executedEffects.add("render");
                      store.writesFail = failingTransfer.equals("upload");
                      store.readsFail = failingTransfer.equals("download");
                      return input + "!";
                    }))
            .open()) {
      store.writesFail = failingTransfer.equals("input");
      SimulatedRun<String> run = cluster.start(type, "w", "");
      cluster.advance(Duration.ofSeconds(15));
      assertThat(run.describe().failureMessage()).isNull();
      assertThat(run.isDone()).isFalse();
      store.writesFail = false;
      store.readsFail = false;
      assertThat(run.result().equals(HUGE + "!")).isTrue();
      assertThat(executedEffects).containsExactly("render");
    }
  }

  @Test
  void aValueAboveTheLimitIsRejectedBeforeAnythingIsUploaded() {
    WorkflowType<String, String> type =
        type(
            "w",
            (context, _) ->
                context
                    .<String>sideEffect("make", String.class, _ -> HUGE + HUGE)
                    .withTimeout(Duration.ofHours(1))
                    .call());
    try (VirtualCluster cluster = cluster(type).open()) {
      assertThatThrownBy(() -> cluster.client().start(type, "a", HUGE + HUGE))
          .isInstanceOf(LimitExceededException.class)
          .hasMessageContaining("5242880");
      assertThatThrownBy(cluster.start(type, "b", "")::result).hasMessageContaining("5242880");
      assertThat(store.objects).isEmpty();
    }
  }

  @Test
  void aClientWithoutTheStoreGetsAnErrorAndAQuotedReferenceStaysText() {
    WorkflowType<String, String> type = type("w", (_, input) -> input);
    try (VirtualCluster cluster = cluster(type).open()) {
      RaftoralClient client = ((ProtocolClient) cluster.client()).withPayloadStore(null);
      client.start(type, "a", LARGE);
      assertThatThrownBy(client.handle("a")::result)
          .isInstanceOf(PayloadException.class)
          .hasMessageContainingAll("values/", "has no payload store");
      String reference = client.describe("a").input();
      assertThat(cluster.client().start(type, "b", reference).result()).isEqualTo(reference);
    }
  }

  @Test
  void theRestartPointDoesNotMistakeALargeResultForAFailure() {
    WorkflowType<String, String> type =
        type(
            "w",
            (context, input) -> {
              var _ =
                  context
                      .<String>sideEffect("make", String.class, _ -> input)
                      .withTimeout(Duration.ofHours(1))
                      .call();
              throw new IllegalStateException("a bug");
            });
    try (VirtualCluster cluster = cluster(type).open()) {
      assertThatThrownBy(cluster.start(type, "small", "")::result).hasMessageContaining("a bug");
      assertThatThrownBy(cluster.start(type, "large", LARGE)::result).hasMessageContaining("a bug");
      assertThat(cluster.client().restartPoint("large"))
          .isEqualTo(cluster.client().restartPoint("small"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"leader", "every-node"})
  void aTaskThatIsAdoptedDuringAnOutageDeliversItsResultAfterItsTimeout(String owners) {
    WorkflowType<String, String> type =
        type(
            "w",
            (context, input) ->
                context.task(RENDER, input).withTimeout(Duration.ofSeconds(12)).call());
    try (VirtualCluster cluster =
        cluster(type)
            .owners(Owners.of(owners))
            .worker(worker ->
                worker.handle(
                    RENDER,
                    (input, _) -> {
                      executedEffects.add("render");
                      store.writesFail = true;
                      return input + "!";
                    }))
            .open()) {
      SimulatedRun<String> run = cluster.start(type, "w", LARGE);
      cluster.session().runFor(Duration.ofSeconds(3), () -> false);
      cluster.killOwner("w");
      cluster.session().runFor(Duration.ofSeconds(15), () -> false);
      store.writesFail = false;
      assertThat(run.result()).isEqualTo(LARGE + "!");
      assertThat(executedEffects).containsExactly("render");
    }
  }
}
