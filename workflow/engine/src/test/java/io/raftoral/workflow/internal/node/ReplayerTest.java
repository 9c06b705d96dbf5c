package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ReplayReport;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.engine.state.store.RunExport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs are recorded once on a real node with encryption, and replayed from its backup and exports.
 */
class ReplayerTest {
  private static final int OPEN_RUNS = 20;
  private static final AtomicInteger EFFECTS = new AtomicInteger();

  @TempDir static Path directory;
  private static ValueCodec codec;
  private static Path backup;
  private static int partsOfExport;

  /** Packs two parcels in parallel, waits for payment, and ships. */
  private static WorkflowType<String, String> order(String pack, String ship) {
    return WorkflowType.of(
        "order",
        1,
        String.class,
        String.class,
        (context, _) -> {
          context.all(
              List.of(1, 2),
              1,
              _ ->
                  context
                      .sideEffect(pack, Integer.class, _ -> EFFECTS.incrementAndGet())
                      .withTimeout(Duration.ofMinutes(10))
                      .call());
          String paid = context.receive("paid", String.class);
          context
              .sideEffect(ship, Integer.class, _ -> EFFECTS.incrementAndGet())
              .withTimeout(Duration.ofMinutes(10))
              .call();
          return paid;
        });
  }

  private static final WorkflowType<String, String> RECORDED = order("pack", "ship");

  @BeforeAll
  static void record() throws IOException {
    Path keys =
        Files.writeString(
            directory.resolve("keys"),
            "encrypt k1 " + Base64.getEncoder().encodeToString(new byte[32]));
    codec = AesGcm.withKeysIn(keys);
    backup = directory.resolve("backup");
    try (TestCluster cluster = new TestCluster(directory, 1, RECORDED)) {
      cluster.others = (_, node) -> node.valueCodec(codec);
      RaftoralClient client = cluster.startAll().leader().client();
      // Large inputs spread the state over many parts, which an export has to skip.
      for (int i = 0; i < OPEN_RUNS; i++) {
        client.start(RECORDED, "open-" + i, "x".repeat(300_000));
      }
      var terminated = client.start(RECORDED, "terminated", "");
      var finished = client.start(RECORDED, "finished", "");
      finished.signal("paid", "yes");
      assertThat(finished.result()).isEqualTo("yes");
      await().atMost(TestCluster.MAX_WAIT).until(() -> EFFECTS.get() == 2 * OPEN_RUNS + 5);
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() ->
              client.describe("terminated").activities().stream()
                  .anyMatch(activity -> activity.name().equals("paid")));
      terminated.terminate("obsolete");
      client.backup(backup, false);
      for (String id : List.of("finished", "terminated", "open-7")) {
        RunExport export = new RunExport(id, client.describe(id).summary().run());
        List<Object> parts = new ArrayList<>();
        ((ProtocolClient) client)
            .export(directory.resolve(id), part -> parts.add(part) ? export.apply(part) : part);
        partsOfExport = parts.size();
      }
    }
  }

  private static Replayer ofBackup() {
    return Replayer.ofBackup(backup).valueCodec(codec);
  }

  private static Replayer ofExport(String id) {
    return Replayer.ofExport(directory.resolve(id)).valueCodec(codec);
  }

  @Test
  void compatibleCodeReplaysAllOpenRunsWithoutSideEffects() {
    int effects = EFFECTS.get();
    // Only the finished run has reached the renamed step.
    assertThat(ofBackup().register(order("pack", "dispatch")).replay())
        .isEqualTo(new ReplayReport(OPEN_RUNS, 0, List.of()));
    assertThat(EFFECTS).hasValue(effects);
  }

  @Test
  void aRenamedStepInABranchFailsWithItsRunAndSourceLine() {
    assertThatThrownBy(() -> ofBackup().register(order("wrap", "ship")).assertCompatible())
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll(
            "20 of 20 runs cannot be replayed",
            "open-",
            "wrap",
            "pack",
            "ReplayerTest.java",
            "and 10 more");
  }

  @Test
  void aRemovedTypeFails() {
    assertThat(ofBackup().replay().failures())
        .hasSize(OPEN_RUNS)
        .allMatch(failure -> failure.problem().kind() == RunProblem.Kind.BLOCKED_ON_VERSION);
  }

  @Test
  void aMissingKeyFailsAndIsNamed() {
    ReplayReport report =
        Replayer.ofExport(directory.resolve("open-7")).register(RECORDED).replay();
    assertThat(report.failures())
        .singleElement()
        .satisfies(failure -> assertThat(failure.problem().message()).contains("k1"));
  }

  @Test
  void aFinishedRunIsReplayedToItsEnd() {
    assertThat(ofExport("finished").register(RECORDED).replay().replayedRuns()).isEqualTo(1);
    assertThat(ofExport("finished").register(order("pack", "dispatch")).replay().failedRuns())
        .isEqualTo(1);
    assertThat(
            ofBackup().only("finished").register(order("pack", "dispatch")).replay().failedRuns())
        .isEqualTo(1);
  }

  @Test
  void aTerminatedRunIsReplayedUpToItsTermination() {
    assertThat(ofExport("terminated").register(RECORDED).replay())
        .isEqualTo(new ReplayReport(1, 0, List.of()));
    assertThat(ofExport("terminated").register(order("wrap", "ship")).replay().failedRuns())
        .isEqualTo(1);
  }

  @Test
  void anExportTransfersAndContainsLittleMoreThanItsRun() throws IOException {
    assertThat(ofExport("open-7").register(RECORDED).replay().replayedRuns()).isEqualTo(1);
    assertThat(Files.size(directory.resolve("open-7")))
        .isLessThan(Files.size(backup) / (OPEN_RUNS - 1));
    assertThat(partsOfExport).isLessThanOrEqualTo(4);
  }

  @Test
  void codeThatBlocksTimesOutInsteadOfPassing() {
    CompletableFuture<String> never = new CompletableFuture<>();
    WorkflowType<String, String> blocking =
        WorkflowType.of("order", 1, String.class, String.class, (_, _) -> never.join());
    ReplayReport report = ofBackup().register(blocking).timeout(Duration.ofMillis(50)).replay();
    never.complete("");
    assertThat(report.failures())
        .hasSize(OPEN_RUNS)
        .allMatch(failure -> failure.problem().kind() == RunProblem.Kind.STUCK);
  }

  @Test
  void wrongFilesAndUnknownRunsAreRejected() throws IOException {
    Path export = directory.resolve("finished");
    byte[] whole = Files.readAllBytes(export);
    Path truncated =
        Files.write(directory.resolve("truncated"), Arrays.copyOf(whole, whole.length - 1));
    assertThatThrownBy(() -> Replayer.ofExport(truncated).replay()).hasMessageContaining("damaged");
    assertThatThrownBy(() -> Replayer.ofExport(backup).replay())
        .hasMessageContaining("is not an exported run");
    assertThatThrownBy(() -> ofBackup().only("typo").replay())
        .hasMessageContaining("no run of workflow \"typo\"");
    assertThatThrownBy(() ->
            Raftoral.node("n1")
                .peers("n1=127.0.0.1:1")
                .dataDir(directory.resolve("new"))
                .restoreId("test")
                .restore(export))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("not a cluster backup");
  }

  @Test
  void codeThatThrowsAfterTheRecordedStepsFails() {
    WorkflowType<String, String> throwing =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, _) -> {
              context.all(
                  List.of(1, 2),
                  1,
                  _ ->
                      context
                          .sideEffect("pack", Integer.class, _ -> 0)
                          .withTimeout(Duration.ofMinutes(10))
                          .call());
              throw new NullPointerException();
            });

    assertThatThrownBy(ofBackup().register(throwing)::assertCompatible)
        .hasMessageContainingAll("threw java.lang.NullPointerException", "ReplayerTest.java");
  }

  @Test
  void excludedRunsAreLeftOut() {
    assertThat(ofBackup().exclude("open-1", "open-2").replay().failures())
        .extracting(ReplayReport.Failure::workflowId)
        .hasSize(OPEN_RUNS - 2)
        .doesNotContain("open-1", "open-2");
  }

  @Test
  void replayingNothingIsNotCompatible() {
    String[] all = IntStream.range(0, OPEN_RUNS).mapToObj(i -> "open-" + i).toArray(String[]::new);

    assertThatThrownBy(ofBackup().exclude(all)::assertCompatible)
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("no run was replayed");
  }
}
