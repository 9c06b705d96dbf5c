package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests five operators who act on the same runs concurrently. */
@Timeout(120)
class ConcurrentOperatorsTest {
  private static final List<String> OPERATORS = List.of("mia", "jonas", "li", "sam", "eva");
  private static final int ROUNDS = 5;

  /** How often each order was charged, and shipped. */
  private static final Map<String, Integer> EFFECT_COUNTS = new ConcurrentHashMap<>();

  /** The orders whose shipping currently fails. */
  private static final Set<String> FAILING_ORDERS = ConcurrentHashMap.newKeySet();

  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, name) -> {
            String _ =
                context
                    .sideEffect("charge", String.class, _ -> count("charge " + name))
                    .withTimeout(Duration.ofMinutes(1))
                    .call();
            String _ =
                context
                    .sideEffect(
                        "ship",
                        String.class,
                        _ -> {
                          if (FAILING_ORDERS.contains(name)) {
                            throw new IllegalStateException("no tariff");
                          }
                          return count("ship " + name);
                        })
                    .withTimeout(Duration.ofMinutes(1))
                    .notOn(List.of(IllegalStateException.class))
                    .call();
            return context.receive("decision", String.class);
          });

  private static TestConsole console;

  private static String count(String what) {
    EFFECT_COUNTS.merge(what, 1, Integer::sum);
    return what;
  }

  @BeforeAll
  static void open(@TempDir Path directory) throws IOException {
    Path tokens = directory.resolve("tokens");
    Files.write(
        tokens,
        OPERATORS.stream().map(each -> "operator token " + each + " " + token(each)).toList());
    console = TestConsole.open(directory.resolve("n1"), List.of(ORDER), tokens);
  }

  @AfterAll
  static void close() {
    console.close();
  }

  private static String token(String person) {
    return person + "-has-a-token-that-is-long-enough";
  }

  private static String[] as(String person) {
    return new String[] {"Authorization", "Bearer " + token(person)};
  }

  private static JsonNode run(String id) {
    return console.get("/runs/" + id, as("li")).json();
  }

  /**
   * Runs an action as all operators at once, and returns those who succeeded. The others are
   * rejected because the run was superseded.
   */
  private static List<String> runAsAllOperators(Function<String, TestConsole.Reply> action)
      throws Exception {
    CyclicBarrier start = new CyclicBarrier(OPERATORS.size());
    List<Future<TestConsole.Reply>> replies = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (String person : OPERATORS) {
        replies.add(
            threads.submit(() -> {
              int _ = start.await();
              return action.apply(person);
            }));
      }
    }
    List<String> done = new ArrayList<>();
    for (int i = 0; i < OPERATORS.size(); i++) {
      TestConsole.Reply reply = replies.get(i).get();
      if (reply.status() == 200) {
        done.add(OPERATORS.get(i));
      } else {
        assertThat(reply.status()).as(reply.body()).isEqualTo(409);
        assertThat(reply.json().get("code").asString()).isEqualTo("RUN_ENDED");
      }
    }
    return done;
  }

  /** Returns the operator actions that are recorded for a run. */
  private static List<String> recordedActions(JsonNode run) {
    return run.get("actions")
        .valueStream()
        .map(each -> each.get("by").asString() + " " + each.get("kind").asString())
        .toList();
  }

  @Test
  void concurrentActionsApplyOnceToTheIntendedRunAndShowTheirAuthor() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      String id = "order-" + round;
      String path = "/runs/" + id;
      FAILING_ORDERS.add(id);
      console.post(
          "/runs",
          "{\"type\": \"order\", \"id\": \"" + id + "\", \"input\": \"" + id + "\"}",
          as("mia"));
      await().until(() -> run(id).get("status").asString().equals("FAILED"));
      FAILING_ORDERS.remove(id);
      String failedRunQuery = "?run=" + run(id).get("run").asLong();

      List<String> restartedBy =
          runAsAllOperators(
              person -> console.post(path + "/restart" + failedRunQuery, "{}", as(person)));
      assertThat(restartedBy).hasSize(1);
      await().until(() -> EFFECT_COUNTS.getOrDefault("ship " + id, 0) == 1);
      assertThat(recordedActions(run(id))).containsExactly(restartedBy.getFirst() + " restart");

      // Requests from stale pages still refer to the failed run.
      assertThat(
              runAsAllOperators(
                  person -> console.post(path + "/terminate" + failedRunQuery, "{}", as(person))))
          .isEmpty();
      assertThat(
              runAsAllOperators(person ->
                  console.post(path + "/signals/decision" + failedRunQuery, "\"no\"", as(person))))
          .isEmpty();
      assertThat(run(id).get("status").asString()).isEqualTo("RUNNING");

      String currentRunQuery = "?run=" + run(id).get("run").asLong();
      List<String> endedBy =
          runAsAllOperators(person ->
              person.equals("mia") || person.equals("jonas")
                  ? console.post(
                      path + "/signals/decision" + currentRunQuery,
                      "\"by " + person + "\"",
                      as(person))
                  : console.post(
                      path + "/terminate" + currentRunQuery,
                      "{\"reason\": \"by " + person + "\"}",
                      as(person)));
      JsonNode result = console.get(path + "/result", as("sam")).json();
      String by =
          result.get("status").asString().equals("COMPLETED")
              ? result.get("result").asString()
              : result.at("/failure/message").asString();
      assertThat(endedBy).contains(by.replace("by ", ""));
      assertThat(
              recordedActions(run(id)).stream()
                  .map(each -> each.replaceAll(" .*", ""))
                  .collect(Collectors.toSet()))
          .containsAll(endedBy)
          .hasSize(endedBy.contains(restartedBy.getFirst()) ? endedBy.size() : endedBy.size() + 1);
      assertThat(EFFECT_COUNTS).containsEntry("charge " + id, 1).containsEntry("ship " + id, 1);
      assertThat(console.get(path + "/earlier", as("eva")).json().get("runs")).hasSize(2);
    }
  }
}
