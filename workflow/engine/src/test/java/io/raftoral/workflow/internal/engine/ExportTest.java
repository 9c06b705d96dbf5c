package io.raftoral.workflow.internal.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.export.Exports;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how the leader passes finished runs to each {@link HistoryExporter}. An exporter's
 * watermark is the replicated position up to which it has exported. Retention keeps all later runs.
 */
class ExportTest {
  private static final long RETENTION_MS = 2_000;
  private static final WorkflowType<Integer, Integer> ORDER = order("charge");

  /** Takes the given number of steps. Fails for -1, and sleeps for -2. */
  private static WorkflowType<Integer, Integer> order(String step) {
    return WorkflowType.of(
        "order",
        1,
        Integer.class,
        Integer.class,
        (context, steps) -> {
          if (steps == -1) {
            throw new IllegalStateException("declined");
          } else if (steps == -2) {
            context.sleep(Duration.ofDays(1));
          }
          var done = context.replicated("done", Integer.class, 0);
          for (int i = 0; i < steps; i++) {
            var _ =
                context
                    .sideEffect(step, String.class, _ -> "x".repeat(100_000))
                    .withTimeout(Duration.ofHours(1))
                    .call();
            done.set(i + 1);
          }
          return steps;
        });
  }

  private final List<String> exported = new ArrayList<>();
  private final TestCluster cluster =
      TestCluster.unopened(3, config -> config.withRetentionMs(RETENTION_MS), ORDER);
  private Predicate<String> rejected = _ -> false;
  private int requests;

  private void store(List<FinishedRun> runs) throws IOException {
    if (runs.stream().map(FinishedRun::workflowId).anyMatch(rejected)) {
      throw new IOException("not accepted");
    }
    runs.forEach(run -> exported.add(run.workflowId()));
  }

  private void start(Map<String, HistoryExporter> exporters) {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).exporters = exporters;
    }
    cluster.open().elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.settle();
  }

  private void start() {
    start(Map.of("db", this::store));
  }

  private void redeploy(int node, Map<String, HistoryExporter> exporters) {
    cluster.crash(node);
    cluster.node(node).exporters = exporters;
    cluster.restart(node);
    cluster.settle();
  }

  private void finish(String... ids) {
    for (String id : ids) {
      cluster.submit("order", id, "0");
    }
    cluster.settle();
  }

  private CompletableFuture<Answer> send(Request.Command request) {
    CompletableFuture<Answer> answer = cluster.engine(cluster.leader()).requests().execute(request);
    cluster.settle();
    return answer;
  }

  private CompletableFuture<Answer> change(Request.ChangeExporter.Kind kind, String id, long run) {
    return send(new Request.ChangeExporter("db", kind, id, run, "r" + ++requests));
  }

  private void assertKeptAfterRetention(int runs) {
    cluster.advance(10 * RETENTION_MS);
    assertThat(cluster.engine(cluster.leader()).status().endedRuns()).isEqualTo(runs);
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  private String problems() {
    return cluster.engine(cluster.leader()).healthChecks().problems().stream()
        .map(NodeProblem::message)
        .collect(Collectors.joining());
  }

  @Test
  void runsOfEveryStatusAreExportedInTheOrderInWhichTheyEnded() {
    start(
        Map.of(
            "db",
            runs ->
                runs.forEach(run ->
                    exported.add(
                        run.status()
                            + " "
                            + run.inputJson()
                            + " "
                            + run.resultJson()
                            + " "
                            + run.failureMessage()))));
    cluster.submit("order", "terminated", "-2");
    assertThat(send(new Request.Start("order", 0, "late", "-2".getBytes(UTF_8), 100)))
        .isCompleted();
    cluster.submit("order", "failed", "-1");
    cluster.advance(5);
    finish("completed");
    cluster.advance(5);
    assertThat(send(new Request.Cancel("terminated", "r", "fraud", true))).isCompleted();

    assertKeptAfterRetention(0);
    assertThat(exported).hasSize(4).startsWith("FAILED -1 null declined", "COMPLETED 0 0 null");
    assertThat(exported.get(2)).startsWith("TERMINATED").contains("fraud");
    assertThat(exported.get(3)).startsWith("TIMED_OUT");
  }

  @Test
  void aBatchMayEndInTheMiddleOfAMillisecond() {
    start();
    String[] ids = IntStream.range(0, 60).mapToObj(i -> "o" + i).toArray(String[]::new);
    for (int i = 0; i < ids.length; i++) {
      cluster.submit("order", ids[i], i % 3 == 0 ? "-1" : "0");
    }
    assertKeptAfterRetention(0);
    assertThat(exported).containsExactly(ids);
  }

  @Test
  void anOlderRunThatEndsInTheMillisecondOfAnExportIsNotSkipped() {
    start();
    cluster.submit("order", "older", "-2");
    cluster.settle();
    assertThat(change(Request.ChangeExporter.Kind.DETACH, "", 0)).isCompleted();
    finish("newer");
    // The exporter reads after the attach command, and commits its watermark after the termination.
    var _ =
        cluster
            .engine(1)
            .requests()
            .execute(
                new Request.ChangeExporter("db", Request.ChangeExporter.Kind.ATTACH, "", 0, "a"));
    var _ = cluster.engine(1).requests().execute(new Request.Cancel("older", "t", "", true));
    cluster.commit(1);
    cluster.deliver(1);
    cluster.runtime.runUntilIdle();

    assertKeptAfterRetention(0);
    assertThat(exported).containsExactly("older", "newer");
  }

  @Test
  void anOutageKeepsTheRunsAndStallsNeitherWorkflowsNorOtherExporters() {
    List<FinishedRun> other = new ArrayList<>();
    start(Map.of("db", this::store, "other", other::addAll));
    rejected = _ -> true;
    finish("a", "b");
    assertKeptAfterRetention(2);
    assertThat(other).hasSize(2);
    assertThat(cluster.engine(1).exportStats())
        .containsEntry("db", new Exports.Stats(10 * RETENTION_MS, 0))
        .containsEntry("other", new Exports.Stats(0, 2));

    rejected = _ -> false;
    assertKeptAfterRetention(0);
    assertThat(exported).containsExactly("a", "b");
    assertThat(problems()).isEmpty();
    assertThatThrownBy(() -> other.getFirst().openHistory().readAllBytes())
        .hasMessageContaining("has been deleted");
  }

  @Test
  void aNewLeaderContinuesAtTheWatermarkOfItsSnapshot() {
    start();
    cluster.crash(2);
    finish("a");
    cluster.advance(1_500);
    rejected = _ -> true;
    finish("b");
    cluster.restart(2);
    cluster.sendSnapshot(1, 2);
    cluster.elect(2);
    rejected = _ -> false;

    assertKeptAfterRetention(0);
    assertThat(exported).containsExactly("a", "b");
  }

  @Test
  void aRejectedRunIsReportedByIdUntilAnOperatorSkipsIt() {
    start();
    rejected = "bad"::equals;
    finish("a", "b", "bad", "c");
    cluster.advance(20_000);
    assertThat(exported).containsExactly("a", "b");
    assertThat(problems()).contains("run 3 of workflow \"bad\"", "not accepted");
    assertThat(change(Request.ChangeExporter.Kind.SKIP, "bad", 4).exceptionNow())
        .hasMessageContaining("no finished run");

    assertThat(change(Request.ChangeExporter.Kind.SKIP, "bad", 3)).isCompleted();
    assertKeptAfterRetention(0);
    assertThat(exported).containsExactly("a", "b", "c");
  }

  @Test
  void aClientCannotDeleteARunUntilItIsExportedOrSkipped() {
    start();
    finish("a");
    assertThat(send(new Request.Delete("a", 1, "d1")).exceptionNow())
        .hasMessageContaining("not been exported");
    assertThat(change(Request.ChangeExporter.Kind.SKIP, "a", 1)).isCompleted();
    assertThat(send(new Request.Delete("a", 1, "d2"))).isCompleted();
    assertKeptAfterRetention(0);
    assertThat(exported).isEmpty();
  }

  @Test
  void aDetachedExporterReleasesItsRunsAndStaysDetachedUntilItIsAttached() {
    start();
    finish("lost");
    assertThat(change(Request.ChangeExporter.Kind.DETACH, "", 0)).isCompleted();
    cluster.announceAll();
    assertKeptAfterRetention(0);
    assertThat(problems()).contains("db is detached");

    finish("kept");
    assertThat(change(Request.ChangeExporter.Kind.ATTACH, "", 0)).isCompleted();
    assertKeptAfterRetention(0);
    assertThat(exported).containsExactly("kept");
  }

  @Test
  void removingAnExporterFromTheConfigurationLosesNoRuns() {
    start();
    redeploy(2, Map.of());
    redeploy(3, Map.of());
    cluster.elect(2);
    redeploy(1, Map.of());
    cluster.announceAll();
    finish("a");
    cluster.advance(60_000);
    assertKeptAfterRetention(1);
    assertThat(problems()).contains("the leader lacks this exporter");

    assertThat(change(Request.ChangeExporter.Kind.DETACH, "", 0)).isCompleted();
    assertKeptAfterRetention(0);
    assertThat(problems()).isEmpty();
  }

  @Test
  void aLeaderDeletesNothingBeforeItsNewExporterIsRegistered() {
    start(Map.of());
    finish("old");
    assertThat(change(Request.ChangeExporter.Kind.DETACH, "", 0).exceptionNow())
        .hasMessageContaining("no exporter");
    redeploy(2, Map.of("db", this::store));
    cluster.elect(2);
    assertKeptAfterRetention(1);

    cluster.announceAll();
    assertKeptAfterRetention(0);
    assertThat(exported).containsExactly("old");
  }

  @Test
  void anExportedHistoryOfSeveralPartsCanBeReplayed(@TempDir Path directory) {
    Path file = directory.resolve("run");
    start(
        Map.of(
            "file",
            runs -> {
              Files.copy(runs.getFirst().openHistory(), file);
              exported.add(runs.getFirst().variables().toString());
            }));
    cluster.submit("order", "a", "7");
    assertKeptAfterRetention(0);

    assertThat(exported).containsExactly("{done=7}");
    Replayer.ofExport(file).register(ORDER).assertCompatible();
    assertThat(Replayer.ofExport(file).register(order("refund")).replay().failedRuns()).isOne();
  }
}
