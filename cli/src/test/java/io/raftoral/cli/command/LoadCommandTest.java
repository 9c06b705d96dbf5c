package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.cli.text.Screen;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Runs loads on three nodes. Assertions on durations are lower bounds. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LoadCommandTest {
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  /** The input of a run whose step needs a permit. */
  private static final int LIMITED = 50;

  private final List<RaftoralNode> nodes = new ArrayList<>();
  private final Map<String, String> peers = new TreeMap<>();

  /** The IDs of the runs that have begun to wait, by their input. */
  private final Map<Integer, Set<String>> waiting = new ConcurrentHashMap<>();

  private RaftoralClient client;

  /** Fails for a negative input, and waits for a signal if the input is 100 or more. */
  private final WorkflowType<Integer, Integer> job =
      WorkflowType.<Integer, Integer>of(
          "job",
          1,
          Integer.class,
          Integer.class,
          (context, input) -> {
            if (input < 0) {
              throw new IllegalArgumentException("negative");
            }
            if (input == LIMITED) {
              context
                  .sideEffect("limited", Boolean.class, _ -> true)
                  .withLimit(QueueEntry.in("slow"))
                  .withTimeout(DEADLINE)
                  .call();
            }
            if (input >= 100) {
              String id = context.workflowId();
              context
                  .sideEffect("announce", Boolean.class, _ -> waiting(input).add(id))
                  .withTimeout(DEADLINE)
                  .call();
              context.receive("end", Boolean.class);
            }
            return input;
          });

  private Set<String> waiting(int input) {
    return waiting.computeIfAbsent(input, _ -> ConcurrentHashMap.newKeySet());
  }

  @BeforeAll
  void startCluster(@TempDir Path data) {
    List.of("n1", "n2", "n3").forEach(name -> peers.put(name, "127.0.0.1:" + FreePorts.next()));
    for (var peer : peers.entrySet()) {
      String name = peer.getKey();
      nodes.add(
          Raftoral.node(name)
              .listen(peer.getValue())
              .peers(peers)
              .dataDir(data.resolve(name))
              .register(job)
              .start());
    }
    client = RaftoralClient.connect(List.copyOf(peers.values()), DEADLINE);
    await().atMost(DEADLINE).until(() -> nodes.stream().allMatch(n -> n.health().caughtUp()));
  }

  @AfterAll
  void stopCluster() {
    client.close();
    nodes.forEach(RaftoralNode::close);
  }

  private CommandResult load(String arguments) {
    String connection = " --timeout 1m --peers " + String.join(",", peers.values());
    return CommandResult.of(("workflow load " + arguments + connection).split(" "));
  }

  private static JsonNode report(CommandResult result, int exitCode) {
    assertThat(result.exitCode()).as(result.toString()).isEqualTo(exitCode);
    assertThat(result.out()).hasLineCount(1);
    return Json.payload(result.out());
  }

  private static long count(JsonNode report, String pointer) {
    return report.requiredAt(pointer).asLong();
  }

  @Test
  void inputsAreUsedInTurnUnderANewPrefix() {
    CommandResult result = load("job --input 1\n2\n3 --count 5 --concurrency 2 --json");
    JsonNode report = report(result, ExitCode.OK);
    assertThat(String.join(" ", report.propertyNames()))
        .isEqualTo(
            "type idPrefix interrupted attempted succeeded errors outstanding delayed missed"
                + " seconds perSecond latencyMs fellBehind");
    assertThat(report.path("latencyMs").propertyNames())
        .containsExactly("p50", "p90", "p99", "max");
    assertThat(count(report, "/succeeded")).isEqualTo(5);
    String prefix = report.path("idPrefix").asString();
    assertThat(result.err()).contains("real runs of job", prefix);
    assertThat(List.of(1, 2, 3, 4, 5))
        .map(number -> client.handle(prefix + number).result())
        .containsExactly("1", "2", "3", "1", "2");
    assertThat(load("job --input 9 --count 1").out())
        .contains("1 of 1", "per second", "p99", "load-")
        .doesNotContain(prefix);
  }

  @Test
  void errorsAreCountedByKindAndTheFirstOfEachNamesItsLine() {
    CommandResult result = load("job --input 1\n-1\n\n[] --count 6 --json");
    JsonNode report = report(result, ExitCode.FAILED);
    assertThat(report.path("errors")).hasToString("{\"BAD_REQUEST\":2,\"FAILED\":2}");
    assertThat(count(report, "/succeeded")).isEqualTo(2);
    assertThat(result.err())
        .containsOnlyOnce("(input line 2)")
        .containsOnlyOnce("(input line 4)")
        .contains("negative");
  }

  @Test
  void aFixedRateIsNeverExceeded() {
    JsonNode report = report(load("job --input 1 --rate 20 --duration 250ms --json"), ExitCode.OK);
    assertThat(count(report, "/succeeded")).isEqualTo(5);
    assertThat(report.path("seconds").asDouble()).isGreaterThanOrEqualTo(0.2);
  }

  @Test
  @Tag("long")
  void aRateAboveTheCapacityIsReported() {
    client.queues().put("slow", QueueLimits.NONE.withRate(10, Duration.ofSeconds(1)).withBurst(1));

    CommandResult result = load("job --input " + LIMITED + " --rate 50 --count 40");

    assertThat(result.out()).contains("40 of 40", "fell behind");
    assertThat(load("job --input 1 --count 40").out()).doesNotContain("fell behind");
  }

  @Test
  void callersStopAfterTheDuration() {
    JsonNode report = report(load("job --input 1 --duration 50ms --json"), ExitCode.OK);
    assertThat(count(report, "/succeeded")).isPositive();
    assertThat(report.path("seconds").asDouble()).isGreaterThanOrEqualTo(0.05);
  }

  @Test
  void latencyIncludesTheWaitForTheConcurrencyLimitAndTimeouts() {
    String arguments = "job --input 100 --rate 1000 --count 5 --concurrency 1 --run-timeout 100ms";
    JsonNode report = report(load(arguments + " --json"), ExitCode.FAILED);
    assertThat(count(report, "/errors/TIMED_OUT")).isEqualTo(5);
    assertThat(count(report, "/delayed")).isPositive();
    assertThat(count(report, "/latencyMs/max")).isGreaterThan(450);
  }

  @Test
  void startsThatAreStillDelayedAtTheEndAreMissed() {
    String arguments = "--rate 10000 --duration 10ms --concurrency 2 --run-timeout 100ms --json";
    JsonNode report = report(load("job --input 100 " + arguments), ExitCode.FAILED);
    assertThat(count(report, "/missed")).isPositive().isEqualTo(100 - count(report, "/attempted"));
  }

  @Test
  void startOnlyDoesNotWaitForResults() {
    JsonNode report = report(load("job --input 100 --count 2 --start-only --json"), ExitCode.OK);
    assertThat(client.describe(report.path("idPrefix").asString() + 2).summary().status().ended())
        .isFalse();
  }

  /** Uses the generator directly, because a short {@code --timeout} could also fail the start. */
  @Test
  void aRunThatNeverEndsIsAnErrorAndFreesItsCaller() throws Exception {
    StringWriter progress = new StringWriter();
    var statistics =
        new LoadStatistics(Screen.plain(new PrintWriter(progress), new PrintWriter(progress)));
    try (JsonLines inputs = new JsonLines("100")) {
      new LoadGenerator(2, Long.MAX_VALUE, 0, 1)
          .run(
              "endless-",
              inputs,
              (id, json) -> {
                var run = client.start("job", id, json, StartOptions.DEFAULT);
                return () -> run.result(Duration.ofMillis(1));
              },
              statistics);
    }
    statistics.printProgress();
    assertThat(progress.toString())
        .containsIgnoringWhitespaces("0 succeeded 2 errors 0 outstanding");
    ObjectNode report = Json.object();
    assertThat(statistics.finish(report)).isFalse();
    assertThat(count(report, "/latencyMs/p50")).isPositive();
  }

  @Test
  void anInterruptedLoadReportsAndHasKeptItsConcurrencyLimit() throws Exception {
    var load = new FutureTask<>(() -> load("job --input 101 --duration 1h --concurrency 3 --json"));
    Thread thread = Thread.ofPlatform().start(load);
    await().atMost(DEADLINE).until(() -> waiting(101).size() >= 3);
    thread.interrupt();
    JsonNode report = report(load.get(), ExitCode.FAILED);
    assertThat(report.path("interrupted").asBoolean()).isTrue();
    assertThat(count(report, "/attempted")).isEqualTo(3);
    assertThat(count(report, "/outstanding")).isEqualTo(3);
    assertThat(report.path("errors")).isEmpty();
  }

  @Test
  void losingTheLeaderCausesNoError() throws Exception {
    var load = new FutureTask<>(() -> load("job --input 102\n102\n1\n1 --count 4 --concurrency 2"));
    Thread.ofPlatform().start(load);
    await().atMost(DEADLINE).until(() -> waiting(102).size() == 2);
    RaftoralNode leader =
        await()
            .atMost(DEADLINE)
            .until(
                () -> nodes.stream().filter(node -> node.health().leads()).toList(),
                leaders -> leaders.size() == 1)
            .getFirst();
    nodes.remove(leader);
    leader.kill();
    waiting(102).forEach(id -> client.handle(id).signal("end", true));
    assertThat(load.get().out()).contains("4 of 4");
    assertThat(load.get().exitCode()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "job --input 1, 2, --count or --duration",
    "job --input 1 --count 0, 2, --count must",
    "job --input 1 --duration 0s, 2, --duration must",
    "job --input 1 --count 1 --rate 0, 2, --rate must",
    "job --input 1 --count 1 --rate NaN, 2, --rate must",
    "job --input 1 --count 1 --concurrency 0, 2, --concurrency must",
    "'job --input 1\n{ --count 1', 2, line 2 is not valid JSON",
    "jbo --input 1 --duration 1h, 3, jbo",
    "job --input [] --duration 1h --rate 1000, 3, input line 1",
  })
  void aMistakeEndsTheCommandAtOnce(String arguments, int exitCode, String message) {
    CommandResult result = load(arguments);
    assertThat(result.exitCode()).isEqualTo(exitCode);
    assertThat(result.err().lines().toList().getLast()).contains(message);
    assertThat(result.out()).isEmpty();
  }

  @Test
  void inputsThatCouldExhaustTheHeapAreRejected() {
    String input = '"' + "x".repeat((int) (Runtime.getRuntime().maxMemory() / 100_000)) + '"';
    assertThat(load("job --duration 1h --concurrency 100000 --input " + input).err())
        .contains("use at most --concurrency");
  }
}
