package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the CLI and the meters show of a failing side effect, poll, task and compensation. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FailingCommandTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final RetryPolicy DAILY = RetryPolicy.exponential(30, DAY).withMaxBackoff(DAY);
  private static final TaskType<String, String> RENDER =
      TaskType.of("render", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(DAILY);
  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of("order", 1, String.class, String.class, FailingCommandTest::order);

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private RaftoralNode node;

  private static Effect<String> throwing(WorkflowContext context, String name, Exception thrown) {
    return context
        .<String>sideEffect(
            name,
            String.class,
            _ -> {
              throw thrown;
            })
        .withTimeout(DAY);
  }

  private static String order(WorkflowContext context, String kind) {
    return switch (kind) {
      case "task" -> context.task(RENDER, "").call();
      case "poll" ->
          throwing(context, "poll", new RetryLaterException(DAY, new IOException("pending")))
              .call();
      case "unknown" ->
          throwing(context, "mail", new SocketException("reset"))
              .withDelivery(Delivery.AT_MOST_ONCE)
              .call();
      case "refund" ->
          context.saga(saga -> {
            saga.compensateWith(() ->
                throwing(context, "refund", new IllegalStateException("400"))
                    .withRetry(RetryPolicy.NONE)
                    .thenWait()
                    .call());
            throw new IllegalStateException("undo");
          });
      case "bug" -> kind.substring(9);
      case "400", "503" ->
          throwing(context, "book", new IOException("HTTP " + kind)).withRetry(DAILY).call();
      default ->
          throwing(context, "charge", new NullPointerException("no\n\033[2Jaddress"))
              .withRetry(DAILY)
              .call();
    };
  }

  @BeforeAll
  void startFailingRuns(@TempDir Path data) {
    node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .register(ORDER)
            .start();
    new RaftoralMetrics(node).bindTo(registry);
    try (Worker _ =
        node.client()
            .worker()
            .handle(
                RENDER,
                (_, _) -> {
                  throw new ArithmeticException("/ by zero");
                })
            .start()) {
      for (String kind : List.of("a", "b", "task", "poll", "unknown", "refund")) {
        var _ = node.client().start(ORDER, kind, kind);
      }
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              node.client().failingSteps().stream().mapToLong(FailingStepGroup::count).sum() == 5
                  && node.client().describe("unknown").summary().status().ended());
    }
  }

  @AfterAll
  void stopNode() {
    node.close();
  }

  private CommandResult workflow(String command, String... args) {
    return CommandResult.of(
        Stream.concat(Stream.of("workflow", command, "--peers", node.address()), Stream.of(args))
            .toArray(String[]::new));
  }

  @Test
  void oneCommandNamesEveryCause() {
    assertThat(workflow("failing").out())
        .startsWith(
            "order, step charge: java.lang.NullPointerException\n  steps   2 failing, 0 waiting")
        .containsPattern("sample  [ab], attempt 1 of 30: no \\[2Jaddress\n")
        .contains(
            "step render: java.lang.ArithmeticException",
            "step poll: java.io.IOException\n  steps   1 failing, 0 waiting for an operator, 1 asked",
            "step refund: java.lang.IllegalStateException\n  steps   1 failing, 1 waiting",
            "--type order --where '#failing=charge: java.lang.NullPointerException'");
    assertThat(workflow("failing", "poll", "--json").out())
        .contains("\"step\":\"poll\"", "\"polling\":1")
        .doesNotContain("charge");
    assertThat(workflow("failing", "unknown").out()).isEqualTo("no failing steps\n");
    assertThat(workflow("failing", "absent").exitCode()).isNotEqualTo(ExitCode.OK);
  }

  @Test
  void differentMessagesOfOneClassAreShownAndRetriedSeparately() {
    List<String> ids = List.of("400", "503");
    try {
      for (String id : ids) {
        var _ = node.client().start(ORDER, id, id);
        await().atMost(Duration.ofMinutes(1)).until(() -> attempt(id) == 1);
      }
      assertThat(workflow("failing").out())
          .contains("message 1 × HTTP 400\n  message 1 × HTTP 503\n", "--message='HTTP 503'");
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(
                      workflow(
                              "retry-steps",
                              "--type=order",
                              "--failing=book: java.io.IOException",
                              "--message=HTTP 503")
                          .out())
                  .startsWith("Retried 1 of 1 run"));
      await().atMost(Duration.ofMinutes(1)).until(() -> attempt("503") > 1);
      assertThat(attempt("400")).isOne();
    } finally {
      ids.forEach(id -> node.client().terminate(id, "done"));
    }
  }

  @Test
  void blockedRunsAreListedMeteredAndLetThroughAsAGroup() {
    List<String> ids = List.of("bug-1", "bug-2", "bug-3");
    String group = "#code: java.lang.StringIndexOutOfBoundsException";
    try {
      ids.forEach(id -> {
        var _ = node.client().start(ORDER, id, "bug");
      });
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .untilAsserted(() -> {
            assertThat(workflow("list", "--where", "#failing=" + group).out()).contains(ids);
            assertThat(
                    registry
                        .get("raftoral.engine.steps.waiting")
                        .tag("effect", "#code")
                        .gauge()
                        .value())
                .isEqualTo(3);
          });
      assertThat(workflow("failing").out())
          .contains(
              "step " + group, "blocked by a bug", "fail-steps --type order --failing '#code");

      assertThat(workflow("fail-step", "bug-1", "#code").out())
          .isEqualTo("bug-1 continues with the exception of #code\n");
      assertThat(
              workflow("fail-steps", "--type=order", "--failing=" + group, "--rate=unlimited")
                  .out())
          .startsWith("Failed 2 of ");
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              ids.stream()
                  .allMatch(
                      id -> node.client().describe(id).summary().status() == RunStatus.FAILED));
    } finally {
      for (String id : ids) {
        if (!node.client().describe(id).summary().status().ended()) {
          node.client().terminate(id, "done");
        }
        node.client().erase(id);
      }
    }
  }

  private int attempt(String id) {
    return node.client().failingSteps(id).stream().mapToInt(FailingStepGroup::sampleAttempt).sum();
  }

  @Test
  void aBoundThatCannotBeComparedIsRefusedWithTheCause() {
    CommandResult refused = workflow("list", "--where", "#attention>5");
    assertThat(refused.exitCode()).isNotEqualTo(ExitCode.OK);
    assertThat(refused.err()).contains("5 cannot be compared with text");
  }

  @Test
  void aGroupsConditionListsItsRuns() {
    assertThat(
            workflow("list", "--where", "#failing=render: java.lang.ArithmeticException")
                .out()
                .lines())
        .filteredOn(line -> line.contains("running"))
        .singleElement()
        .asString()
        .contains("task");
  }

  @Test
  void anEmptySearchForAnErrorPointsToTheFailingSteps() {
    CommandResult empty = workflow("list", "--failure", "NullPointerException");
    assertThat(empty.out()).isEqualTo("no runs\n");
    assertThat(empty.err()).contains("5 failing steps", "raftoral workflow failing");
    assertThat(workflow("list", "--failure", "reset").err()).isEmpty();
  }

  @Test
  void aListOfRunsThatNeedAttentionShowsTheirWarnings() {
    assertThat(workflow("list", "--where", "#attention!=").out()).contains("unknown: step mail");
  }

  @Test
  void gaugesCountEveryStepButAPollHasNoAge() {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          assertThat(gauge("failing", "charge")).isEqualTo(2);
          assertThat(gauge("waiting", "charge")).isZero();
          assertThat(gauge("failing.age", "charge")).isBetween(0.001, 600.0);
          assertThat(gauge("waiting", "refund")).isOne();
          assertThat(gauge("failing", "poll")).isOne();
          assertThat(gauge("failing.age", "poll")).isZero();
        });
  }

  private double gauge(String name, String effect) {
    return registry.get("raftoral.engine.steps." + name).tag("effect", effect).gauge().value();
  }
}
