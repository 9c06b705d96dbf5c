package io.raftoral.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.cli.process.CommandLineClient.Result;
import io.raftoral.examples.service.LedgerServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the output and exit codes of client commands against a cluster of three processes. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClientCommandsTest {
  private Path directory;
  private LedgerServer ledger;
  private ProcessCluster cluster;

  @BeforeAll
  void startCluster(@TempDir Path temporary) throws Exception {
    directory = temporary;
    ledger = LedgerServer.start();
    cluster = new ProcessCluster(directory, ledger.url());
    cluster.start(NodeProcesses.NAMES);
    cluster.awaitLeader();
  }

  @AfterAll
  void stopCluster() {
    cluster.close();
    ledger.close();
  }

  @Test
  void anOrderIsFulfilledAndItsHistoryCanBeRead() {
    String order =
        "{\"id\": \"17\", \"customer\": \"Zákazník\", \"item\": \"Tee\", \"amountCents\": 5, \"declines\": 2}";

    assertThat(
            run("workflow", "start", "order-fulfilment", "bestellung/17", "--input", order).out())
        .isEqualTo("bestellung/17 is started\n");
    JsonNode result = run("workflow", "result", "bestellung/17", "--json").json();
    assertThat(result.path("status").stringValue()).isEqualTo("COMPLETED");
    assertThat(result.path("result").path("status").stringValue()).isEqualTo("shipped");
    assertThat(
            run("workflow", "start", "order-fulfilment", "bestellung/17", "--input", order).out())
        .isEqualTo("bestellung/17 already has a run, so none was started\n");

    assertThat(run("workflow", "describe", "bestellung/17").out())
        .contains("order-fulfilment, version 1", "completed", "Zákazník", "checkpoints  13\n")
        .as("long values are not truncated")
        .contains("\"status\":\"shipped\"}")
        .doesNotContain("charge-payment");
    assertThat(run("workflow", "history", "bestellung/17").out())
        .contains("charge-payment", "PaymentDeclinedException");
    assertThat(ledger.calls())
        .filteredOn(call -> call.step().equals("charge-payment"))
        .extracting(call -> call.attempt())
        .contains(1, 2, 3);
  }

  @Test
  @Tag("long")
  void theRetryLoopSampleRetriesUntilItSucceeds() {
    run(
        "workflow",
        "start",
        "retry-loop",
        "retry-1",
        "--input",
        "{\"url\": \"http://api\", \"failures\": 3, \"maxRetries\": 5, \"backoffMs\": 10}");

    JsonNode result = run("workflow", "result", "retry-1", "--json").json().path("result");
    assertThat(result.path("retryCount").intValue()).isEqualTo(3);
    assertThat(result.path("result").stringValue())
        .isEqualTo("answer of http://api after 3 failures");
    JsonNode run = run("workflow", "describe", "retry-1", "--json").json();
    assertThat(run.path("variables").path("retry_count").intValue()).isEqualTo(3);
  }

  @Test
  void aStartIsIdempotent() {
    String[] start = {
      "workflow", "start", "sleeper", "sleeper-1", "--input", "{\"millis\": 1}", "--json"
    };

    assertThat(run(start).out())
        .isEqualTo("{\"workflow\":\"sleeper-1\",\"type\":\"sleeper\",\"started\":true}\n");
    assertThat(run(start).out())
        .isEqualTo("{\"workflow\":\"sleeper-1\",\"type\":\"sleeper\",\"started\":false}\n");
    assertRefused(
        "ID_IN_USE", "workflow", "start", "sleeper", "sleeper-1", "--input", "{\"millis\": 2}");
  }

  @Test
  void listsAreFilteredAndPaged() {
    for (int i = 0; i < 5; i++) {
      run(
          "workflow",
          "start",
          "counter",
          "listed-" + i,
          "--input",
          "{\"steps\": 1, \"pauseMs\": 0}");
      run("workflow", "result", "listed-" + i);
    }

    JsonNode page =
        run(
                "workflow",
                "list",
                "--type",
                "counter",
                "--status",
                "COMPLETED",
                "--limit",
                "3",
                "--json")
            .json();
    assertThat(page.path("runs").size()).isEqualTo(3);
    JsonNode rest =
        run(
                "workflow",
                "list",
                "--type",
                "counter",
                "--json",
                "--page-token",
                page.path("nextPageToken").stringValue())
            .json();
    // Other tests run counters too.
    List<String> ids = new ArrayList<>();
    for (JsonNode each : List.of(page, rest)) {
      each.path("runs").forEach(run -> ids.add(run.path("workflow").stringValue()));
    }
    assertThat(ids)
        .doesNotHaveDuplicates()
        .contains("listed-0", "listed-1", "listed-2", "listed-3", "listed-4");
    assertThat(rest.path("nextPageToken").stringValue()).isEmpty();
    assertThat(run("workflow", "list", "--type", "counter").out())
        .contains("listed-4", "completed");
  }

  @Test
  void historyIsPrintedAsTextOrJsonLines() {
    run("workflow", "start", "counter", "told", "--input", "{\"steps\": 2, \"pauseMs\": 1}");
    run("workflow", "result", "told");

    assertThat(run("workflow", "history", "told").out().lines())
        .allMatch(line -> line.matches("\\d+  .*Z  term \\d+  .*"))
        .last()
        .asString()
        .contains("completed");
    List<String> lines =
        run("workflow", "history", "told", "--json", "--limit", "2").out().lines().toList();
    assertThat(lines)
        .hasSize(2)
        .first()
        .asString()
        .contains("\"position\":1,")
        .startsWith("{")
        .endsWith("}");
  }

  @Test
  void anApprovalIsUpdatedAndThenGranted() throws Exception {
    run(
        "workflow",
        "start",
        "purchase",
        "laptop",
        "--input",
        "{\"item\": \"laptop\", \"amountCents\": 9, \"days\": 3}");

    assertThat(run("workflow", "update", "laptop", "change-amount", "--value", "7").out())
        .isEqualTo("7\n");
    assertThat(run("workflow", "describe", "laptop").out()).contains("  4, latest: answer = 7\n");
    Result refused =
        cluster
            .client()
            .run("workflow", "update", "laptop", "change-amount", "--value", "-7", "--json");
    assertThat(refused.exitCode()).isEqualTo(1);
    assertThat(refused.json().path("message").stringValue())
        .contains("an amount has to be positive");
    assertThat(run("workflow", "query", "laptop", "amountCents").out()).isEqualTo("7\n");
    assertThat(
            run("workflow", "query", "laptop", "amountCents", "--json")
                .json()
                .path("answer")
                .intValue())
        .isEqualTo(7);

    Path decision =
        Files.writeString(
            directory.resolve("decision.json"), "{\"approved\": true, \"by\": \"Mia\"}");
    String[] signal = {
      "workflow", "signal", "laptop", "decision", "--value", "@" + decision, "--request-id", "1"
    };
    assertThat(run(signal).out()).isEqualTo("laptop was sent signal decision\n");
    assertThat(run("workflow", "result", "laptop").json().path("by").stringValue())
        .isEqualTo("Mia");
    assertThat(run(signal).out())
        .as("a repeated signal is acknowledged after the run has finished")
        .isEqualTo("laptop was sent signal decision\n");
    assertRefused("RUN_ENDED", "workflow", "signal", "laptop", "decision");
    assertRefused("UNKNOWN_WORKFLOW", "workflow", "signal", "nobody", "decision");
    assertThat(
            cluster
                .client()
                .run("workflow", "signal", "laptop", "decision", "--value", "{")
                .exitCode())
        .isEqualTo(2);
    assertThat(
            cluster.client().run("workflow", "signal", "laptop", "x", "--value", "@/no/file").err())
        .contains("--value: cannot read @/no/file");
  }

  @Test
  void runsAreCancelledAndTerminated() {
    for (String id : List.of("cancelled", "terminated")) {
      run(
          "workflow",
          "start",
          "sleeper",
          id,
          "--input",
          "{\"millis\": 3600000}",
          "--run-timeout",
          "2h");
    }

    assertThat(run("workflow", "cancel", "cancelled", "--reason", "no need").out())
        .isEqualTo("cancelled has a cancellation request\n");
    assertThat(run("workflow", "terminate", "terminated").out())
        .isEqualTo("terminated is terminated\n");
    for (String id : List.of("cancelled", "terminated")) {
      assertThat(cluster.client().run("workflow", "result", id).exitCode()).isEqualTo(1);
      assertThat(run("workflow", "describe", id).out()).contains(id);
      assertRefused("RUN_ENDED", "workflow", "cancel", id);
    }
  }

  @Test
  void aRunShowsItsCurrentActivityAndIsNotReportedAsStuck() {
    run(
        "workflow",
        "start",
        "purchase",
        "desk",
        "--input",
        "{\"item\": \"desk\", \"amountCents\": 9, \"days\": 3}");

    String[] describe = {"workflow", "describe", "desk", "--json", "--stack"};
    // The run executes a few steps before it waits.
    await()
        .until(
            () -> run(describe).json().path("activity").path("kind").asString().equals("signal"));
    JsonNode activity = run(describe).json().path("activities").path(0);
    assertThat(activity.path("name").stringValue()).isEqualTo("decision");
    assertThat(activity.path("until").stringValue()).endsWith("Z");
    assertThat(run(describe).json().path("threads")).isEmpty();
    assertThat(run("workflow", "describe", "desk", "--stack").out())
        .contains(
            "now          waits for signal decision, since ", "The run has no active threads");
    assertThat(run("workflow", "list", "--id", "desk").out()).contains("waits for signal decision");
    assertThat(run("workflow", "list", "--id", "desk", "--stuck", "0s").out())
        .isEqualTo("no runs\n");
    assertThat(run("workflow", "list", "--diverged").out()).isEqualTo("no runs\n");
    assertThat(run("workflow", "list", "--changed", "desks").out()).isEqualTo("no runs\n");
    assertThat(cluster.client().run("workflow", "list", "--unchanged", "desks").err())
        .contains("no workflow code has reached changed(\"desks\")");
  }

  @Test
  void earlierRunsOfAnIdAreListedAndShown() {
    run("workflow", "start", "counter", "twice", "--input", "{\"steps\": 2, \"pauseMs\": 1}");
    run("workflow", "result", "twice");
    run("workflow", "restart", "twice", "--position", "0");
    run("workflow", "result", "twice");

    JsonNode runs = run("workflow", "list", "--id", "twice", "--json").json().path("runs");
    assertThat(runs).hasSize(2);
    String first = runs.path(0).path("run").asString();
    String second = runs.path(1).path("run").asString();
    assertThat(runs.path(0).path("successor").asString()).isEqualTo(second);
    assertThat(run("workflow", "describe", "twice", "--run", first).out())
        .contains("then run " + second, "--run " + first);
    assertThat(run("workflow", "describe", "twice").out())
        .contains(second + ", continues run " + first, "list --id twice");
    assertThat(run("workflow", "history", "twice", "--run", first).out()).contains("completed");
    assertRefused("UNKNOWN_WORKFLOW", "workflow", "describe", "twice", "--run", "999999");
    assertRefused("UNKNOWN_WORKFLOW", "workflow", "history", "twice", "--run", "999999");
    assertRefused("RUN_ENDED", "workflow", "restart", "twice", "--run", first);
    assertThat(run("workflow", "restart", "twice", "--position", "0", "--run", second).out())
        .isEqualTo("twice is restarted from the beginning\n");
  }

  @Test
  void eachNodesReplicaOfARunIsShown() {
    run("workflow", "start", "sleeper", "followed", "--input", "{\"millis\": 30000}");

    JsonNode replicas = run("workflow", "replicas", "followed", "--json").json().path("replicas");
    assertThat(replicas.valueStream().map(replica -> replica.path("node").stringValue()))
        .containsExactlyElementsOf(NodeProcesses.NAMES);
    assertThat(run("workflow", "replicas", "followed").out())
        .contains("n1", "n2", "n3", "active", "shadow");
    assertThat(run("workflow", "retry", "followed").out()).contains("active");
    assertRefused("UNKNOWN_WORKFLOW", "workflow", "replicas", "nobody");
  }

  @Test
  void runsAreFoundByTimeAndVariable() {
    run(
        "workflow",
        "start",
        "retry-loop",
        "found",
        "--input",
        "{\"url\": \"http://api\", \"failures\": 2, \"maxRetries\": 5, \"backoffMs\": 1}");
    run("workflow", "result", "found");

    assertThat(run("workflow", "list", "--where", "retry_count=2.0", "--since", "10m").out())
        .contains("found");
    assertThat(
            run("workflow", "list", "--where", "retry_count>1", "--where", "retry_count<=2").out())
        .contains("found");
    assertThat(run("workflow", "list", "--where", "retry_count!=2").out()).doesNotContain("found");
    assertThat(run("workflow", "list", "--where", "retry_count=77").out()).isEqualTo("no runs\n");
    assertThat(cluster.client().run("workflow", "list", "--where", "retry_count").err())
        .contains(
            "--where takes VARIABLE=JSON, or one of != < <= > >= in place of =, but is \"retry_count\"");
    assertThat(run("workflow", "list", "--until", "2020-01-01T00:00:00Z").out())
        .isEqualTo("no runs\n");
    assertThat(cluster.client().run("workflow", "list", "--since", "soon").exitCode()).isEqualTo(2);
  }

  @Test
  void statusListsEveryNode() {
    JsonNode status = cluster.awaitEqualDigests();

    assertThat(status.path("cluster").stringValue()).isEqualTo("raftoral");
    assertThat(status.path("leader").stringValue()).isIn(NodeProcesses.NAMES);
    assertThat(status.path("term").longValue()).isPositive();
    assertThat(status.path("nodes").valueStream().map(node -> node.path("node").stringValue()))
        .containsExactlyElementsOf(NodeProcesses.NAMES);
    for (JsonNode node : status.path("nodes")) {
      assertThat(node.path("commitIndex").longValue()).isPositive();
      assertThat(node.path("appliedIndex").longValue()).isPositive();
      assertThat(node.path("stateDigest").stringValue()).matches("[0-9a-f]{64}");
      assertThat(node.path("labels").valueStream().map(JsonNode::stringValue))
          .containsExactly("eu", "gpu", "ssd");
    }
    assertThat(run("cluster", "status").out())
        .contains("n1", "n2", "n3", "leader", "follower", "Labels of n2: eu, gpu, ssd\n");
  }

  @Test
  void refusalsHaveAnExitCodeAndAReason() {
    assertRefused("UNKNOWN_WORKFLOW", "workflow", "describe", "nobody");
    assertRefused("UNKNOWN_WORKFLOW", "workflow", "result", "nobody");
    assertRefused("UNKNOWN_TYPE", "workflow", "start", "no-such-type", "x", "--input", "1");
  }

  @Test
  void aFailedRunGivesANonZeroExitCode() {
    run("workflow", "start", "sleeper", "failing", "--input", "{\"millis\": -1}");

    Result result = cluster.client().run("workflow", "result", "failing", "--json");

    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.json().path("error").stringValue()).isEqualTo("failed");
    assertThat(result.json().path("failureType").stringValue()).isNotEmpty();
  }

  @Test
  void aResultTimeoutIsReportedAsAnUnknownOutcome() {
    run("workflow", "start", "sleeper", "long", "--input", "{\"millis\": 3600000}");

    Result result = cluster.client().run("workflow", "result", "long", "--timeout", "500ms");

    assertThat(result.exitCode()).isEqualTo(4);
    assertThat(result.err().lines()).hasSize(1);
  }

  @Test
  @Tag("long")
  void aPortInUseAndAForeignOrLockedDirectoryAreEachReportedInOneLine() throws Exception {
    Path other = Files.createDirectory(directory.resolve("other"));
    try (ChildProcess port =
            startNode("n1", other, cluster.nodes().address("n1"), cluster.nodes().peers());
        ChildProcess locked = startNode("n1", directory, "127.0.0.1:0", cluster.nodes().peers())) {
      for (ChildProcess process : List.of(port, locked)) {
        assertThat(process.awaitExit()).isEqualTo(2);
        assertThat(process.output().lines().filter(line -> line.startsWith("raftoral: ")))
            .hasSize(1);
        assertThat(process.output()).doesNotContain("\tat ", "Exception");
      }
    }
  }

  /** Runs last, because it stops a node of the shared cluster. */
  @Test
  @Order(Integer.MAX_VALUE)
  void aNodeShutsDownCleanlyOnRequest() throws Exception {
    String leader = cluster.awaitLeader();

    int exitCode = cluster.nodes().process(leader).terminate();

    assertThat(exitCode).as("128 + SIGTERM").isEqualTo(143);
    String output = cluster.nodes().process(leader).output();
    assertThat(output).contains("stopping", "stopped");
    // Earlier output contains stack traces from the failed workflows of other tests.
    assertThat(output.substring(output.indexOf("stopping"))).doesNotContain("\tat ");
    run("workflow", "start", "sleeper", "after-" + leader, "--input", "{\"millis\": 1}");
    run("workflow", "result", "after-" + leader);
    assertThat(run("cluster", "status").out()).contains("unreachable");
  }

  private Result run(String... args) {
    Result result = cluster.client().run(args);
    assertThat(result.exitCode()).as("%s: %s", String.join(" ", args), result.err()).isZero();
    assertThat(result.err()).isEmpty();
    return result;
  }

  private void assertRefused(String code, String... args) {
    Result result = cluster.client().run(args);
    assertThat(result.exitCode()).as(result.err()).isEqualTo(3);
    assertThat(result.err().lines()).hasSize(1);
    String[] withJson = Arrays.copyOf(args, args.length + 1);
    withJson[args.length] = "--json";
    assertThat(cluster.client().run(withJson).json().path("code").stringValue()).isEqualTo(code);
  }

  private static ChildProcess startNode(String name, Path parent, String address, String peers)
      throws IOException {
    List<String> command =
        NodeProcesses.command(name, parent, address, 256, List.of("--peers", peers));
    return ChildProcess.start(name, parent, new ProcessBuilder(command));
  }
}
