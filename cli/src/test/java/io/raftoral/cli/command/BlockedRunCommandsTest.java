package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a command on a blocked run either works, or says that the run remains blocked and what
 * will help.
 */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BlockedRunCommandsTest {
  /** The runs for which the bug is fixed. */
  private final Set<String> fixed = ConcurrentHashMap.newKeySet();

  private RaftoralNode node;

  @BeforeAll
  void startNode(@TempDir Path data) {
    WorkflowType<String, String> order =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context
                  .sideEffect("charge", String.class, call -> "charged")
                  .withTimeout(Duration.ofMinutes(1))
                  .call();
              if (!fixed.contains(context.workflowId())) {
                throw new NullPointerException("no address");
              }
              return context.receive("ship", String.class);
            });
    WorkflowType<String, String> item =
        WorkflowType.of(
            "item",
            1,
            String.class,
            String.class,
            (context, kind) ->
                context
                    .sideEffect(
                        "charge",
                        String.class,
                        call -> {
                          if (!kind.equals("free") && fixed.add(call.operationKey())) {
                            throw new IllegalStateException("504");
                          }
                          return "same key";
                        })
                    .withTimeout(Duration.ofMinutes(1))
                    .withRetry(RetryPolicy.NONE)
                    .call());
    WorkflowType<String, String> batch =
        WorkflowType.of(
            "batch",
            1,
            String.class,
            String.class,
            (context, id) -> {
              var _ = context.startChild(item, "other", "free").result();
              try {
                return context.startChild(item, id, "").result();
              } catch (WorkflowFailedException _) {
                return "1 failed";
              }
            });
    node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .register(item)
            .register(batch)
            .register(order.withSuspendOn(List.of(NullPointerException.class)))
            .register(
                WorkflowType.of(
                    "patient",
                    1,
                    String.class,
                    String.class,
                    (context, _) ->
                        context
                            .sideEffect(
                                "charge",
                                String.class,
                                call -> {
                                  if (fixed.add(call.operationKey())) {
                                    throw new IllegalStateException("504");
                                  }
                                  return "same key";
                                })
                            .withTimeout(Duration.ofMinutes(1))
                            .withRetry(RetryPolicy.NONE)
                            .thenWait()
                            .call()))
            .start();
  }

  @AfterAll
  void stopNode() {
    node.close();
  }

  private CommandResult run(String... args) {
    return CommandResult.of(
        Stream.of(
                Stream.of(args).limit(2),
                Stream.of("--peers", node.address()),
                Stream.of(args).skip(2))
            .flatMap(words -> words)
            .toArray(String[]::new));
  }

  private void awaitBlocked(String id) {
    await().until(() -> run("workflow", "replicas", "--", id).out().contains("no address"));
  }

  @Test
  void commandsThatCannotUnblockTheRunSayWhatWill() {
    run("workflow", "start", "order", "a", "--input", "\"\"");
    awaitBlocked("a");
    for (String command : List.of("retry", "skip")) {
      CommandResult result = run("workflow", command, "a");
      assertThat(result.out())
          .contains("no address", "The run remains blocked", "raftoral workflow terminate a");
      assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    }
    assertThat(run("workflow", "restart", "a", "--position", "1").out())
        .contains(
            "no address", "The restart has not unblocked the run", "raftoral workflow terminate a");
    assertThat(run("workflow", "cancel", "a").out())
        .contains("no address", "takes effect only when", "raftoral workflow terminate a");
    assertThat(run("workflow", "cancel", "a", "--json").out()).contains("\"blocked\"");

    fixed.add("a");
    CommandResult retried = run("workflow", "retry", "a");
    assertThat(retried.out()).doesNotContain("blocked");
    assertThat(retried.exitCode()).isZero();
    await().until(() -> run("workflow", "describe", "a", "--json").out().contains("CANCELLED"));
  }

  @Test
  void listAndDescribeShowABlockedRunAsBlockedAndJsonKeepsItsStatus() {
    run("workflow", "start", "order", "listed", "--input", "\"\"");
    awaitBlocked("listed");

    assertThat(run("workflow", "list", "--id", "listed").out())
        .containsOnlyOnce("blocked on n1")
        .doesNotContain("running");
    assertThat(run("workflow", "describe", "listed").out())
        .containsPattern("status +blocked on n1")
        .containsOnlyOnce("blocked on n1");
    assertThat(run("workflow", "list", "--id", "listed", "--json").out())
        .contains("\"status\":\"RUNNING\"");
    assertThat(run("workflow", "describe", "listed", "--json").out())
        .contains("\"status\":\"RUNNING\"");
  }

  @Test
  void aQueueListsItsBlockedPermitHoldersAndTerminateReleasesThem() {
    fixed.add("healthy");
    run("queue", "put", "orders", "--running", "2");
    Stream.of("healthy", "broken")
        .forEach(
            id -> run("workflow", "start", "order", id, "--input", "\"\"", "--queue", "orders"));
    awaitBlocked("broken");
    assertThat(run("queue", "describe", "orders").out())
        .containsPattern("broken, since .*, BLOCKED")
        .doesNotContainPattern("healthy, since .*, BLOCKED")
        .contains("keep their permits");
    run("workflow", "terminate", "broken");
    await().until(() -> !run("queue", "describe", "orders").out().contains("broken"));
  }

  @Test
  void aRetryNeedsAConfirmationIfTheParentHasContinued() {
    run("workflow", "start", "batch", "invoices", "--input", "\"invoice-1\"");
    assertThat(run("workflow", "result", "invoices").out()).contains("1 failed");
    String warning = "its parent \"invoices\" has continued";

    assertThat(run("workflow", "retry-step", "invoice-1", "--dry-run").err()).contains(warning);
    assertThat(run("workflow", "retry-step", "invoice-1", "--dry-run", "--json").out())
        .contains("\"accepted\":false", "\"keyWarning\":");
    assertThat(run("workflow", "retry-step", "invoice-1", "ship", "--dry-run").err())
        .contains("not with ship");
    assertThat(run("workflow", "retry-step", "invoice-1").err()).contains(warning, "--confirm");
    assertThat(run("workflow", "result", "invoice-1").exitCode()).isEqualTo(ExitCode.FAILED);

    assertThat(run("workflow", "retry-step", "invoice-1", "--confirm").err()).contains(warning);
    assertThat(run("workflow", "result", "invoice-1").out()).contains("same key");
  }

  @Test
  void aWaitingStepIsListedFailedAndRetried() {
    run("workflow", "start", "patient", "p", "--input", "\"\"");
    await()
        .until(() ->
            run("workflow", "list", "--where", "#waiting!=")
                .out()
                .contains("waits for an operator"));
    await().until(() -> run("workflow", "fail-step", "p", "charge").exitCode() == ExitCode.OK);
    assertThat(run("workflow", "result", "p").exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run("workflow", "restart", "p").err()).contains("retry-step", "--position");

    assertThat(run("workflow", "retry-step", "p").out())
        .isEqualTo("p retries its failed step with the same operation key\n");
    assertThat(run("workflow", "result", "p").out()).contains("same key");
  }

  private void startWaiting(String id) {
    run("workflow", "start", "patient", id, "--input", "\"\"");
    await().until(() -> run("workflow", "history", id).out().contains("timer-set"));
  }

  private CommandResult retryGroup(String... options) {
    return run(
        Stream.concat(
                Stream.of(
                    "workflow",
                    "retry-steps",
                    "--type=patient",
                    "--failing=charge: java.lang.IllegalStateException"),
                Stream.of(options))
            .toArray(String[]::new));
  }

  @Test
  void aWaitingStepIsCompletedByHand() {
    startWaiting("h");
    assertThat(run("workflow", "complete-step", "h", "charge").err())
        .contains("needs a result of type java.lang.String");

    CommandResult completed =
        run("workflow", "complete-step", "h", "charge", "--result=\"by hand\"", "--by=ann");

    assertThat(completed.out()).contains("transactions.once");
    assertThat(completed.err()).contains("warning: step charge", "may have taken effect");
    assertThat(run("workflow", "result", "h").out()).contains("by hand");
    assertThat(run("workflow", "history", "h").out()).contains("operator ann supplied");
  }

  @Test
  void aGroupIsRetriedAtARateWithProgress() {
    List.of("g1", "g2", "g3").forEach(this::startWaiting);

    assertThat(retryGroup("--rate=1/1m", "--dry-run").err())
        .isEqualTo("Retried 0 of 3 runs; about 3m left\n");
    assertThat(retryGroup("--rate=100/1s").out()).startsWith("Retried 3 of 3 runs.");

    for (String id : List.of("g1", "g2", "g3")) {
      assertThat(run("workflow", "result", id).out()).contains("same key");
    }
    assertThat(retryGroup("--json").out()).contains("\"runs\":0");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "order-7 #2",
        "order-7;true",
        "order-7$x",
        "order-'7'",
        "order-\\7",
        "order-7\n",
        "order-7\t'ü\\n",
        "-7",
        "*"
      })
  @DisabledOnOs(OS.WINDOWS)
  @Tag("long")
  void printedCommandsAddressTheSameWorkflowInAShell(String id) throws IOException {
    node.client().start("order", "order-7", "\"\"");
    node.client().start("order", id, "\"\"");
    awaitBlocked(id);

    assertThat(parseInShell(run("workflow", "describe", "--", id), "history")).endsWith(id);
    assertThat(run(parseInShell(run("workflow", "replicas", "--", id), "terminate")).exitCode())
        .isZero();
    assertThat(node.client().describe(id).summary().status()).isEqualTo(RunStatus.TERMINATED);
    assertThat(node.client().describe("order-7").summary().status()).isEqualTo(RunStatus.RUNNING);
  }

  /**
   * Returns the arguments that the CLI gets if a printed command is pasted, up to the end of its
   * line.
   */
  private static String[] parseInShell(CommandResult printed, String verb) throws IOException {
    String command =
        printed
            .out()
            .substring(printed.out().indexOf("raftoral workflow " + verb))
            .lines()
            .findFirst()
            .orElseThrow();
    Process shell = new ProcessBuilder("bash").start();
    try (var input = shell.outputWriter(StandardCharsets.UTF_8)) {
      input.write("raftoral() { printf '%s\\0' \"$@\"; }\n" + command);
    }
    return new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split("\0", 0);
  }
}
