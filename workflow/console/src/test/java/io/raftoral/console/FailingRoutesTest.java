package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.net.SocketException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** What the HTTP API shows of failing steps, and of runs that need attention. */
@Timeout(120)
class FailingRoutesTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of("order", 1, String.class, String.class, FailingRoutesTest::order);

  @TempDir private Path directory;

  private static String order(WorkflowContext context, String kind) {
    context.onSignal("note", String.class, _ -> context.commit());
    var charge =
        context
            .<String>sideEffect(
                "charge",
                String.class,
                _ -> {
                  throw new SocketException("card 4242");
                })
            .withTimeout(DAY);
    try {
      return switch (kind) {
        case "unknown" -> charge.withDelivery(Delivery.AT_MOST_ONCE).call();
        case "caught", "asking" -> charge.withRetry(RetryPolicy.NONE).call();
        case "waiting" -> charge.withRetry(RetryPolicy.NONE).thenWait().call();
        default -> charge.withRetry(RetryPolicy.exponential(30, DAY).withMaxBackoff(DAY)).call();
      };
    } catch (SideEffectFailedException _) {
      if (kind.equals("asking")) {
        var _ = context.receive("go", String.class, DAY);
        return context.receive("end", String.class);
      }
      context.sleep(DAY);
      return "";
    }
  }

  private static void awaitActivity(RaftoralNode node, String id, String kind) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            node.client().describe(id).activities().stream()
                    .anyMatch(each -> each.kind().equals(kind))
                && node.client().history(id).anyMatch(each -> each.kind().equals("timer-set")));
  }

  private static String where(String condition) {
    return "/runs?where=" + URLEncoder.encode(condition, StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aGroupSelectsItsRunsAndShowsItsMessageOnlyWithTheKey(boolean mayDecrypt) {
    var options = ConsoleTransport.options();
    RaftoralNode node =
        Raftoral.node("n1")
            .cluster("test")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(ORDER)
            .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[16])))
            .console(mayDecrypt ? options.withValues() : options)
            .start();
    try (TestConsole console = TestConsole.of(node)) {
      for (String id : List.of("a", "b")) {
        var _ = node.client().start(ORDER, id, "");
        awaitActivity(node, id, "retry");
      }

      JsonNode group = console.get("/failing-steps").json().at("/groups/0");
      assertThat(group.get("count").asInt()).isEqualTo(2);
      assertThat(group.get("failureType").asString()).isEqualTo("java.net.SocketException");
      assertThat(group.get("sampleWorkflow").asString()).isEqualTo("a");
      assertThat(group.get("sampleMessage").asString())
          .contains(mayDecrypt ? "card 4242" : "encrypted (key k1");
      assertThat(console.get(where(group.get("where").asString())).json().get("total").asInt())
          .isEqualTo(2);
      assertThat(group.get("messages")).isEmpty();
      assertThat(
              console
                  .get(where("#failingMessage=charge: java.net.SocketException: card 4242"))
                  .body())
          .contains("failure messages are encrypted");
      assertThat(console.get("/failing-steps?workflow=b").json().at("/groups/0/count").asInt())
          .isOne();
      assertThat(console.get("/failing-steps?workflow=c").status()).isEqualTo(404);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> console.get("/statistics").json().at("/attention/failing/0").equals(group));
    }
  }

  @Test
  void theTimelineTellsABackoffFromASleepAfterACaughtFailure() {
    try (TestConsole console = TestConsole.open(directory, List.of(ORDER))) {
      var _ = console.node.client().start(ORDER, "retrying", "");
      var _ = console.node.client().start(ORDER, "caught", "caught");
      awaitActivity(console.node, "retrying", "retry");
      awaitActivity(console.node, "caught", "timer");

      assertThat(timerNames(console, "retrying")).containsExactly("backoff");
      assertThat(timerNames(console, "caught")).containsExactly("");
    }
  }

  @ParameterizedTest
  @CsvSource({"retrying, backoff", "waiting, waiting for an operator"})
  void aWaitThatAnOperatorEndsByFailingTheStepIsNoSleep(String kind, String name) {
    try (TestConsole console = TestConsole.open(directory, List.of(ORDER))) {
      var _ = console.node.client().start(ORDER, "order", kind);
      awaitActivity(console.node, "order", "retry");
      console.node.client().failStep("order", "charge");

      await().atMost(Duration.ofMinutes(1)).until(() -> timerNames(console, "order").size() == 2);
      assertThat(timerNames(console, "order")).containsExactly(name, "");
    }
  }

  @Test
  void aHandlerDoesNotTurnABackoffIntoASleep() {
    try (TestConsole console = TestConsole.open(directory, List.of(ORDER))) {
      var client = console.node.client();
      var _ = client.start(ORDER, "order", "");
      awaitActivity(console.node, "order", "retry");
      client.signal("order", "note", "note-1", "\"\"");
      awaitEntries(console.node, "order", "branch-end", 1);
      assertThat(timerNames(console, "order")).containsExactly("backoff");

      client.retryStep("order", "charge");
      awaitEntries(console.node, "order", "timer-set", 2);
      awaitActivity(console.node, "order", "retry");
      assertThat(timerNames(console, "order")).containsExactly("backoff");
      assertThat(console.get("/runs/order/timeline").json().findValuesAsString("kind"))
          .containsExactlyInAnyOrder("effect", "attempt", "attempt", "signal", "timer");
    }
  }

  @Test
  void aSignalEndsTheTimeoutOfAWaitThatFollowsACaughtFailure() {
    try (TestConsole console = TestConsole.open(directory, List.of(ORDER))) {
      var _ = console.node.client().start(ORDER, "order", "asking");
      awaitEntries(console.node, "order", "timer-set", 1);
      console.node.client().signal("order", "go", "go-1", "\"\"");
      awaitEntries(console.node, "order", "signal", 1);

      assertThat(timerNames(console, "order")).isEmpty();
    }
  }

  private static void awaitEntries(RaftoralNode node, String id, String kind, int count) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            node.client().history(id).filter(each -> each.kind().equals(kind)).count() == count);
  }

  private static List<String> timerNames(TestConsole console, String id) {
    return console
        .get("/runs/" + id + "/timeline")
        .json()
        .get("bars")
        .valueStream()
        .filter(bar -> bar.get("kind").asString().equals("timer"))
        .map(bar -> bar.get("name").asString())
        .toList();
  }

  @Test
  void listsOfRunsThatNeedAttentionHaveTheirWarnings() {
    try (TestConsole console = TestConsole.open(directory, List.of(ORDER))) {
      var _ = console.node.client().start(ORDER, "lost", "unknown");
      awaitActivity(console.node, "lost", "timer");

      JsonNode page = console.get(where("#attention!=\"\"")).json();
      assertThat(page.at("/warnings/" + page.at("/runs/0/run") + "/0/message").asString())
          .contains("step charge");
      assertThat(console.get("/runs").json().has("warnings")).isFalse();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              console
                  .get("/statistics")
                  .json()
                  .at("/attention/latestUnsettled/0/warnings")
                  .toString()
                  .contains("step charge"));
    }
  }
}
