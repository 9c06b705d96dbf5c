package io.raftoral.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.cli.process.CommandLineClient.Result;
import io.raftoral.examples.service.LedgerServer;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.storage.testing.LoopDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import tools.jackson.databind.JsonNode;

/**
 * Runs counter workflows on three processes while the leader, a follower or all nodes are killed
 * with {@code kill -9} or lose power and their unsynced writes. Every acknowledged start must
 * finish with the right result, and match the ledger, an external service that records every side
 * effect execution.
 */
@Timeout(600)
@Order(2)
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class KillTest {
  // Each step records four checkpoints, and describe shows only the latest 200.
  private static final int STEPS = 45;
  private static final String INPUT = "{\"steps\": " + STEPS + ", \"pauseMs\": 60}";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final List<String> acknowledgedIds = new ArrayList<>();

  /** A fault that stops the named nodes simultaneously. */
  @FunctionalInterface
  private interface Fault {
    void inject(ProcessCluster cluster, List<String> names) throws Exception;
  }

  @Test
  void nothingAcknowledgedIsLostWhenNodesAreKilled(@TempDir Path directory) throws Exception {
    assertSurvives(ProcessCluster::kill, directory);
  }

  /** Skipped if the machine cannot create a {@link LoopDisk}. */
  @Test
  void nothingAcknowledgedIsLostWhenNodesLosePower(@TempDir Path directory) throws Exception {
    try (PowerSupply power = PowerSupply.of(directory)) {
      assertSurvives(power::cut, directory);
    }
  }

  private void assertSurvives(Fault fault, Path directory) throws Exception {
    try (LedgerServer ledger = LedgerServer.start();
        ProcessCluster cluster = new ProcessCluster(directory, ledger.url())) {
      cluster.start(NodeProcesses.NAMES);
      String leader = cluster.awaitLeader();
      cluster.awaitVotes();
      startCounters(cluster, "first", 6);
      awaitStep(ledger, "first-0", 5);

      fault.inject(cluster, List.of(leader));
      startCounters(cluster, "during-failover", 3);
      awaitStep(ledger, "during-failover-0", 3);
      cluster.start(List.of(leader));

      String next = cluster.awaitLeader();
      String follower =
          NodeProcesses.NAMES.stream().filter(name -> !name.equals(next)).findFirst().orElseThrow();
      fault.inject(cluster, List.of(follower));
      startCounters(cluster, "without-follower", 3);
      awaitStep(ledger, "without-follower-0", 3);

      fault.inject(cluster, NodeProcesses.NAMES);
      Map<String, Integer> before = newestSteps(ledger.calls());
      int callsBefore = ledger.calls().size();
      cluster.start(NodeProcesses.NAMES);

      for (String id : acknowledgedIds) {
        Result result =
            cluster.client().run("workflow", "result", id, "--timeout", "60s", "--json");
        assertThat(result.exitCode()).as("%s: %s", id, result.err()).isZero();
        assertThat(result.json().path("result").path("count").intValue()).as(id).isEqualTo(STEPS);
      }
      assertEveryStepRanWithOneIdempotencyKey(ledger.calls());
      assertNoCheckpointedStepRepeated(
          before, ledger.calls().subList(callsBefore, ledger.calls().size()));
      cluster.awaitEqualDigests();
      assertJournalsContainEachStepOnce(cluster);
    }
  }

  private void startCounters(ProcessCluster cluster, String prefix, int count) {
    for (int i = 0; i < count; i++) {
      String id = prefix + "-" + i;
      Result start =
          cluster
              .client()
              .run("workflow", "start", "counter", id, "--input", INPUT, "--timeout", "20s");
      assertThat(start.exitCode()).as(start.err()).isZero();
      acknowledgedIds.add(id);
    }
  }

  private static void awaitStep(LedgerServer ledger, String id, int step) {
    Awaitility.await(id + " at step " + step)
        .atMost(TIMEOUT)
        .until(() -> newestSteps(ledger.calls()).getOrDefault(id, 0) >= step);
  }

  private void assertEveryStepRanWithOneIdempotencyKey(List<ServiceCall> calls) {
    List<String> allSteps =
        IntStream.rangeClosed(1, STEPS).mapToObj(step -> "step-" + step).sorted().toList();
    for (String id : acknowledgedIds) {
      Map<String, List<String>> keys =
          calls.stream()
              .filter(call -> call.workflow().equals(id))
              .collect(
                  Collectors.groupingBy(
                      ServiceCall::step,
                      TreeMap::new,
                      Collectors.mapping(ServiceCall::idempotencyKey, Collectors.toList())));
      assertThat(keys.keySet()).as("steps of " + id).containsExactlyElementsOf(allSteps);
      assertThat(keys)
          .allSatisfy((step, stepKeys) ->
              assertThat(stepKeys.stream().distinct()).as(id + " " + step).hasSize(1));
    }
  }

  /** At most the newest step may be repeated: everything before it was checkpointed. */
  private static void assertNoCheckpointedStepRepeated(
      Map<String, Integer> before, List<ServiceCall> after) {
    for (ServiceCall call : after) {
      assertThat(step(call))
          .as("%s of %s after the restart of all nodes", call.step(), call.workflow())
          .isGreaterThanOrEqualTo(before.getOrDefault(call.workflow(), 0));
    }
    assertThat(after).isNotEmpty();
  }

  private void assertJournalsContainEachStepOnce(ProcessCluster cluster) {
    for (String id : acknowledgedIds) {
      JsonNode run = cluster.client().run("workflow", "describe", id, "--json").json();
      assertThat(run.path("status").stringValue()).isEqualTo("COMPLETED");
      assertThat(run.path("variables").path("count").intValue()).isEqualTo(STEPS);
      assertThat(
              run.path("journal")
                  .valueStream()
                  .map(checkpoint -> checkpoint.path("name").stringValue())
                  .filter(name -> name.startsWith("step-")))
          .as("steps in the journal of " + id)
          .hasSize(STEPS)
          .doesNotHaveDuplicates();
    }
  }

  private static Map<String, Integer> newestSteps(List<ServiceCall> calls) {
    Map<String, Integer> newest = new TreeMap<>();
    calls.forEach(call -> newest.merge(call.workflow(), step(call), Math::max));
    return newest;
  }

  private static int step(ServiceCall call) {
    return Integer.parseInt(call.step().substring("step-".length()));
  }
}
