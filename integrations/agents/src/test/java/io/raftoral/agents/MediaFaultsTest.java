package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no media store failure causes a repeated model call. */
@Tag("long")
class MediaFaultsTest {
  private static final int TOO_LARGE = 1_200_000;

  /** Imitates an object store client's exception, which has an HTTP status. */
  public static final class ExpiredTokenException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public int statusCode() {
      return 403;
    }
  }

  private final Map<String, byte[]> stored = new ConcurrentHashMap<>();
  private final AtomicInteger failingPuts = new AtomicInteger();
  private final AtomicInteger failingGets = new AtomicInteger();
  private final AtomicInteger refusedGets = new AtomicInteger();
  private final AtomicInteger reads = new AtomicInteger();
  private final AtomicInteger modelCallCount = new AtomicInteger();

  private final ModelCalls calls =
      ModelCalls.DEFAULT.withMedia(
          new MediaStore() {
            @Override
            public void put(String name, byte[] bytes) throws IOException {
              if (failingPuts.getAndDecrement() > 0) {
                throw new IOException("no space left");
              }
              stored.put(name, bytes);
            }

            @Override
            public Optional<byte[]> get(String name) throws IOException {
              reads.incrementAndGet();
              if (failingGets.getAndDecrement() > 0) {
                throw new IOException("down");
              }
              if (refusedGets.getAndDecrement() > 0) {
                throw new ExpiredTokenException();
              }
              return Optional.ofNullable(stored.get(name));
            }
          });

  /** Requests an image of the input's length, and uses it in another model call an hour later. */
  private final WorkflowType<Integer, String> painter =
      WorkflowType.of(
          "painter",
          1,
          Integer.class,
          String.class,
          (context, chars) -> {
            String image = text(calls.ask(List.of(), () -> answer("A".repeat(chars))));
            context.sleep(Duration.ofHours(1));
            return text(
                calls.ask(
                    List.of(),
                    () -> answer(String.valueOf(calls.media().restored(image).length()))));
          });

  /** Stores a string of the input's length in chat memory, and returns the stored length. */
  private final WorkflowType<Integer, Integer> keeper =
      WorkflowType.of(
          "keeper",
          1,
          Integer.class,
          Integer.class,
          (context, chars) ->
              calls.keep(".".repeat(chars), (text, change) -> change.apply(text)).length());

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(painter, keeper)
          .reset(() -> modelCallCount.set(0))
          .effectsMayBlock()
          .build();

  private ModelAnswer answer(String text) {
    modelCallCount.incrementAndGet();
    return new ModelAnswer(
        "m",
        "",
        ModelAnswer.Tokens.NONE,
        List.of(new ModelAnswer.Message(text, List.of(), null, Map.of(), Map.of())),
        Map.of());
  }

  private static String text(ModelAnswer answer) {
    return Objects.requireNonNull(answer.messages().getFirst().text());
  }

  @Test
  void aReferenceSurvivesACrashAtEachStep() {
    cluster
        .everyStepOf(painter, "p", TOO_LARGE)
        .withCheck(run -> assertThat(modelCallCount.get()).isBetween(2, 3))
        .survives(Disaster.LEADER_CRASH);
    assertThat(stored).hasSize(1);
  }

  @Test
  void onlyTheNodeThatCallsTheModelReadsTheStore() {
    assertThat(cluster.start(painter, "p", TOO_LARGE).result()).isEqualTo("1200000");
    assertThat(reads).hasValue(1);
  }

  @Test
  void aTemporaryStoreOutageLosesNoResponse() {
    failingPuts.set(1);
    failingGets.set(5);
    assertThat(cluster.start(painter, "p", TOO_LARGE).result()).isEqualTo("1200000");
    assertThat(modelCallCount).hasValue(2);
  }

  @Test
  void mediaThatCannotBeStoredStayInTheJournalIfTheyFit() {
    failingPuts.set(Integer.MAX_VALUE);
    assertThat(cluster.start(painter, "p", 500_000).result()).isEqualTo("500000");
    assertThat(modelCallCount).hasValue(2);
  }

  @Test
  void aResponseThatCannotBeStoredAnywhereIsNotRequestedAgain() {
    failingPuts.set(Integer.MAX_VALUE);
    assertThatThrownBy(cluster.start(painter, "p", TOO_LARGE)::result)
        .hasMessageContainingAll("the response of model m to workflow p", "no space left");
    assertThat(modelCallCount).hasValue(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"is not in", "does not match its hash"})
  void missingOrModifiedMediaBlockTheRunUntilRestored(String fault) {
    SimulatedRun<String> run = cluster.start(painter, "p", TOO_LARGE);
    cluster.advance(Duration.ofMinutes(1));
    Map<String, byte[]> backup = Map.copyOf(stored);
    stored.replaceAll((name, bytes) -> new byte[] {1});
    if (fault.equals("is not in")) {
      stored.clear();
    }
    assertThatThrownBy(run::result)
        .hasMessageContainingAll(fault, "Restore the object and restart the run");
    assertThat(reads).hasValue(1);
    stored.putAll(backup);
    cluster.client().restart("p", cluster.client().restartPoint("p"));
    assertThat(cluster.client().handle("p", String.class).result()).isEqualTo("1200000");
    assertThat(modelCallCount).hasValue(2);
  }

  @Test
  void aDirectoryStoreDeduplicatesMediaByHash(@TempDir Path directory) throws IOException {
    LargeMedia media = LargeMedia.in(MediaStore.directory(directory));
    byte[] abc = {'a', 'b', 'c'};
    assertThat(media.get(media.put(abc))).isEqualTo(abc);
    assertThat(media.put(abc))
        .isEqualTo(
            "raftoral-media:bytes:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    try (Stream<Path> files = Files.list(directory)) {
      assertThat(files).hasSize(1);
    }
    assertThatThrownBy(() -> MediaStore.directory(directory).get("../media"))
        .hasMessageContaining("64 hexadecimal digits");
    assertThatThrownBy(() -> media.put(new byte[LargeMedia.MAX_BYTES + 1]))
        .hasMessageContaining("the limit is 67108864");
  }

  @Test
  void aMediaStoreHttpErrorIsRetriedAndNotTreatedAsAModelProviderError() {
    refusedGets.set(2);
    assertThat(cluster.start(painter, "p", TOO_LARGE).result()).isEqualTo("1200000");
  }

  @Test
  void anUnmountedDirectoryCountsAsAStoreOutage(@TempDir Path mountPoint) {
    MediaStore store = MediaStore.directory(mountPoint.resolve("media"));
    String name = "0".repeat(64);
    assertThatThrownBy(() -> store.get(name))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("mount or create it");
    assertThatThrownBy(() -> store.put(name, new byte[1]))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("mount or create it");
    assertThat(mountPoint).isEmptyDirectory();
  }

  @Test
  void chatMemoryKeepsMediaInlineIfTheStoreFailsAndTheyFit() {
    failingPuts.set(Integer.MAX_VALUE);
    assertThat(cluster.start(keeper, "fits", 70_000).result()).isEqualTo(70_000);
    assertThatThrownBy(cluster.start(keeper, "large", TOO_LARGE)::result)
        .hasMessageContainingAll(MediaException.class.getName(), "no space left");
  }

  @Test
  void chatMemoryContinuesWhenTheStoreHangs() {
    MediaStore hangingStore =
        new MediaStore() {
          @Override
          public void put(String name, byte[] bytes) throws IOException {
            try {
              new CountDownLatch(1).await();
            } catch (InterruptedException interrupted) {
              throw new IOException(interrupted);
            }
          }

          @Override
          public Optional<byte[]> get(String name) {
            return Optional.empty();
          }
        };
    ModelCalls withShortTimeout =
        new ModelCalls(RetryPolicy.NONE, Duration.ofMillis(50)).withMedia(hangingStore);
    WorkflowType<Integer, Integer> type =
        WorkflowType.of(
            "keeper",
            1,
            Integer.class,
            Integer.class,
            (context, chars) ->
                withShortTimeout
                    .keep(".".repeat(chars), (text, change) -> change.apply(text))
                    .length());
    try (VirtualCluster singleNode = SimulatedCluster.of(1).register(type).open()) {
      assertThat(singleNode.start(type, "k", 70_000).result()).isEqualTo(70_000);
    }
  }
}
