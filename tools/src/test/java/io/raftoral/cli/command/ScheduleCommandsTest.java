package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.examples.samples.SampleWorkflows;
import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** {@code schedule} and {@code workflow restart}, as an operator uses them on a node. */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ScheduleCommandsTest {
  private static final String INPUT = "{\"steps\":2,\"pauseMs\":0}";

  private final MemoryLedger ledger = new MemoryLedger();
  private RaftoralNode node;

  @BeforeAll
  void startNode(@TempDir Path data) {
    NodeBuilder builder =
        Raftoral.node("n1").listen("127.0.0.1:0").peers("n1=127.0.0.1:0").dataDir(data);
    SampleWorkflows.all(ledger, Duration.ZERO).forEach(builder::register);
    node = builder.start();
  }

  @AfterAll
  void stopNode() {
    node.close();
  }

  @Test
  void aCronScheduleShowsItsNextTimesAndBackfillsPastOnes() {
    String[] create = {
      "schedule",
      "create",
      "report",
      "--type",
      "counter",
      "--input",
      INPUT,
      "--cron",
      "0 6 1 1 *",
      "--zone",
      "Europe/Paris",
      "--overlap",
      "buffer-all",
      "--catch-up",
      "90m"
    };
    assertThat(run(create))
        .startsWith("report is created: counter, 0 6 1 1 * Europe/Paris\nnext: ");
    assertThat(run(create)).as("creation is idempotent").startsWith("report is created");

    assertThat(run("schedule", "describe", "report", "--times", "3").lines())
        .contains(
            "overlap   buffer-all", "catch-up  90m", "runs      0 started, 0 skipped, 0 waiting")
        .filteredOn(line -> line.endsWith("-01-01T05:00:00Z"))
        .hasSize(3);
    assertThat(run("schedule", "list"))
        .contains("report", "counter", "0 6 1 1 * Europe/Paris", "-01-01T05:00:00Z");

    assertThat(
            run(
                "schedule",
                "backfill",
                "report",
                "--from",
                "2020-01-01T00:00:00Z",
                "--to",
                "2022-01-01T00:00:00Z"))
        .matches(
            """
            report is backfilling from 2020-01-01T00:00:00Z until 2022-01-01T00:00:00Z
            (A run was started; 1 run waits for .*|2 runs were started\\.)
            """);
    await().until(() -> json("schedule", "describe", "report").path("started").intValue() == 2);
    assertThat(run("workflow", "result", "report@2021-01-01T05:00:00Z")).contains("2");
    assertThat(run("schedule", "describe", "report"))
        .contains("last run  report@2021-01-01T05:00:00Z, completed\n");
  }

  @Test
  void aScheduleWithAStartAndAnEndShowsItsDueTimesWhenItIsCreated() {
    String[] create = {
      "schedule", "create", "limited", "--replace", "--type", "counter", "--input", INPUT
    };

    assertThat(
            run(
                with(
                    create,
                    "--cron",
                    "0 0 10 ? * MON#1",
                    "--start",
                    "2100-01-01T00:00:00+01:00",
                    "--end",
                    "2100-03-01T00:00:00Z")))
        .endsWith(
            " UTC from 2099-12-31T23:00:00Z until 2100-03-01T00:00:00Z\nnext: 2100-01-04T10:00:00Z, 2100-02-01T10:00:00Z\n");
    assertThat(json("schedule", "describe", "limited").path("endAt").stringValue())
        .isEqualTo("2100-03-01T00:00:00Z");
    assertThat(
            json(with(create, "--every", "7d", "--start", "2100-01-04T09:00:00Z"))
                .at("/upcoming/1")
                .stringValue())
        .isEqualTo("2100-01-11T09:00:00Z");
    assertThat(run(with(create, "--every", "7d", "--end", "2020-01-01T00:00:00Z")))
        .endsWith("next: ended\n");
    assertFails(ExitCode.USAGE, "not a valid time", with(create, "--every", "1m", "--end", "5h"));
  }

  @Test
  void aBackfillAndATriggerWarnOfTheTimesThatTheQueueRejects() {
    node.client().queues().put("small", QueueLimits.NONE.withWaiting(10));
    node.client().queues().pause("small");
    run(
        "schedule",
        "create",
        "queued",
        "--type",
        "counter",
        "--input",
        INPUT,
        "--every",
        "1d",
        "--end",
        "2020-01-31T00:00:00Z",
        "--overlap",
        "allow",
        "--queue",
        "small");

    assertThat(
            CommandResult.of(
                    "schedule",
                    "backfill",
                    "queued",
                    "--from",
                    "2020-01-01T00:00:00Z",
                    "--peers",
                    node.address())
                .err())
        .contains("skipped 20 due times from 2020-01-11T00:00:00Z to 2020-01-30T00:00:00Z");
    assertThat(CommandResult.of("schedule", "trigger", "queued", "--peers", node.address()).err())
        .contains("skipped 1 due time at");
  }

  @Test
  void aScheduleIsPausedTriggeredResumedAndDeleted() {
    String[] create = {
      "schedule",
      "create",
      "poll",
      "--type",
      "counter",
      "--input",
      INPUT,
      "--every",
      "24h",
      "--header",
      "tenant=blue"
    };
    JsonNode created = json(create);
    assertThat(created.path("created").booleanValue()).isTrue();
    assertThat(run("schedule", "pause", "poll")).isEqualTo("poll is paused\n");
    JsonNode paused = json("schedule", "describe", "poll");
    assertThat(paused.path("paused").booleanValue()).isTrue();
    assertThat(paused.path("everyMs").longValue()).isEqualTo(86_400_000);
    assertThat(paused.path("upcoming").isEmpty()).isTrue();
    assertThat(paused.path("input").path("steps").intValue()).isEqualTo(2);

    assertThat(run("schedule", "trigger", "poll"))
        .isEqualTo("poll is triggered\nA run was started.\n");
    String started = json("schedule", "describe", "poll").path("lastWorkflow").stringValue();
    assertThat(started).startsWith("poll@");
    assertThat(json("workflow", "describe", started).path("headers").path("tenant").stringValue())
        .isEqualTo("blue");
    assertThat(run("workflow", "result", started)).contains("2");

    assertThat(run("schedule", "resume", "poll")).isEqualTo("poll is resumed\n");
    assertThat(
            json("schedule", "describe", "poll")
                .path("upcoming")
                .valueStream()
                .map(JsonNode::stringValue))
        .hasSize(5)
        .allMatch(time -> time.endsWith("T00:00:00Z"));
    assertThat(json("schedule", "delete", "poll").path("accepted").booleanValue()).isTrue();
    assertThat(
            json("schedule", "list")
                .path("schedules")
                .valueStream()
                .map(each -> each.path("schedule").stringValue()))
        .doesNotContain("poll");
    assertFails(ExitCode.REFUSED, "no schedule has the id \"poll\"", "schedule", "trigger", "poll");
  }

  @Test
  void aRunTimeoutIsShownAndEndsTheSchedulesRuns() {
    String[] create = {"schedule", "create", "slow", "--type", "counter", "--cron", "0 6 29 2 *"};
    run(with(create, "--input", "{\"steps\":1000,\"pauseMs\":1000}", "--run-timeout", "50ms"));
    run("schedule", "trigger", "slow");

    await()
        .atMost(Duration.ofSeconds(50))
        .until(() ->
            json("schedule", "describe", "slow")
                .at("/ended/0/status")
                .asString("")
                .equals("TIMED_OUT"));
    assertThat(json("schedule", "describe", "slow").path("runTimeoutMs").intValue()).isEqualTo(50);
    assertThat(run("schedule", "describe", "slow")).contains("timeout   50ms");
  }

  @Test
  void anExistingScheduleIsReplacedOnlyOnRequest() {
    String[] create = {"schedule", "create", "monthly", "--type", "counter", "--input", INPUT};
    run(with(create, "--cron", "@monthly"));
    assertFails(
        ExitCode.REFUSED,
        "schedule \"monthly\" already exists; replace it",
        with(create, "--every", "24h"));
    assertThat(run(with(create, "--every", "24h", "--replace")))
        .startsWith(
            "monthly is saved: counter, every 24h; previously: counter, @monthly UTC, with input {");
    assertThat(json(with(create, "--every", "24h", "--replace")).path("accepted").booleanValue())
        .isTrue();
    assertThat(json("schedule", "describe", "monthly").path("everyMs").longValue())
        .isEqualTo(86_400_000);
  }

  @Test
  void aSecondActionOnTheSameRevisionIsRejected() {
    String[] create = {"schedule", "create", "shared", "--type", "counter", "--input", INPUT};
    run(with(create, "--every", "24h"));
    String revision = json("schedule", "describe", "shared").path("revision").stringValue();
    assertThat(run("schedule", "describe", "shared")).contains("revision  " + revision);
    assertThat(run("schedule", "trigger", "shared", "--revision", revision))
        .isEqualTo("shared is triggered\nA run was started.\n");
    assertFails(
        ExitCode.REFUSED,
        "modified or triggered after you read it",
        "schedule",
        "trigger",
        "shared",
        "--revision",
        revision);
    assertThat(run(with(create, "--every", "12h", "--replace", "--revision", revision)))
        .as("a triggered run does not prevent a replacement")
        .contains("every 12h");
    assertFails(
        ExitCode.REFUSED,
        "it was modified or triggered after you read it",
        with(create, "--every", "6h", "--replace", "--revision", revision));
  }

  @Test
  void aScheduleShowsTheOutcomeOfItsLastRun() {
    run(
        "schedule",
        "create",
        "broken",
        "--type",
        "counter",
        "--input",
        "{\"steps\":1,\"pauseMs\":60000}",
        "--every",
        "24h");
    assertThat(run("schedule", "describe", "broken")).doesNotContain("last run");
    run("schedule", "trigger", "broken");
    String last = json("schedule", "describe", "broken").path("lastWorkflow").stringValue();
    assertThat(run("schedule", "describe", "broken")).contains("last run  " + last + ", running\n");
    run("workflow", "terminate", last, "--reason", "enough of it");
    assertThat(run("schedule", "describe", "broken"))
        .contains("last run  " + last + ", terminated\n", "enough of it\n");
    assertThat(json("schedule", "describe", "broken").path("lastStatus").stringValue())
        .isEqualTo("TERMINATED");
    assertThat(
            json("schedule", "describe", "broken")
                .path("ended")
                .path(0)
                .path("workflow")
                .stringValue())
        .isEqualTo(last);
    assertThat(run("schedule", "describe", "broken"))
        .contains("ended     terminated, due " + last.substring(7, 17));
    assertThat(run("schedule", "list")).containsPattern("broken .* terminated ");
  }

  @Test
  void aMissingInputIsPointedOut() {
    assertThat(run("schedule", "create", "yearly", "--type", "counter", "--cron", "@yearly"))
        .startsWith("yearly is created: counter without input, @yearly UTC\n");
  }

  @Test
  void anInvalidScheduleIsRejectedInOneActionableLine() {
    String[] create = {"schedule", "create", "bad", "--type", "counter", "--input", INPUT};
    assertFails(ExitCode.USAGE, "specify either --cron", create);
    assertFails(
        ExitCode.USAGE, "specify either --cron", with(create, "--cron", "@daily", "--every", "1h"));
    assertFails(
        ExitCode.USAGE, "--zone requires --cron", with(create, "--every", "1h", "--zone", "UTC"));
    assertFails(ExitCode.USAGE, "at least PT1S", with(create, "--every", "5ms"));
    assertFails(
        ExitCode.USAGE,
        "\"later\" is not one of skip, allow,",
        with(create, "--every", "1h", "--overlap", "later"));
    assertFails(ExitCode.REFUSED, "it has 1 fields, not 5", with(create, "--cron", "daily"));
    assertFails(
        ExitCode.REFUSED,
        "use a name such as UTC",
        with(create, "--cron", "@daily", "--zone", "Paris"));
    assertFails(
        ExitCode.USAGE,
        "--from must be before --to",
        "schedule",
        "backfill",
        "bad",
        "--from",
        "1h",
        "--to",
        "2h");
  }

  @Test
  void aWorkflowStartCanBeDelayedByAWeek() {
    run("workflow", "start", "counter", "reminder", "--input", INPUT, "--delay", "7d");
    await().until(() -> json("workflow", "describe", "reminder").toString().contains("timer"));
    assertThat(ledger.entries()).noneMatch(entry -> entry.call().workflow().equals("reminder"));
    run("workflow", "cancel", "reminder", "--reason", "done already");
    assertFails(
        ExitCode.USAGE,
        "--delay",
        "workflow",
        "start",
        "counter",
        "other",
        "--input",
        INPUT,
        "--delay",
        "soon");
  }

  @Test
  void aWorkflowRestartsFromAPositionInItsHistory() {
    run("workflow", "start", "counter", "mended", "--input", INPUT);
    run("workflow", "result", "mended");
    assertThat(run("workflow", "history", "mended"))
        .startsWith("1  ")
        .contains("effect step-1", "effect step-2");

    assertThat(run("workflow", "restart", "mended", "--position", "1"))
        .isEqualTo("mended is restarted after position 1\n");
    run("workflow", "result", "mended");
    assertThat(json("workflow", "describe", "mended").path("run").longValue()).isGreaterThan(1);
    assertThat(ledger.entries())
        .extracting(MemoryLedger.Entry::call)
        .filteredOn(call -> call.workflow().equals("mended"))
        .extracting(ServiceCall::step)
        .as("steps up to the position are not repeated")
        .containsExactly("step-1", "step-2", "step-2");
    assertThat(run("workflow", "restart", "mended", "--position", "0"))
        .isEqualTo("mended is restarted from the beginning\n");
    assertFails(
        ExitCode.REFUSED,
        "can be restarted from position 0 to",
        "workflow",
        "restart",
        "mended",
        "--position",
        "99");
    assertThat(CommandResult.of("workflow", "restart", "--help").out())
        .contains("workflow history ID");
  }

  private static String[] with(String[] args, String... more) {
    return Stream.concat(Stream.of(args), Stream.of(more)).toArray(String[]::new);
  }

  private String run(String... args) {
    CommandResult result = CommandResult.of(with(args, "--peers", node.address()));
    assertThat(result.exitCode()).as("%s: %s", String.join(" ", args), result.err()).isZero();
    assertThat(result.err()).isEmpty();
    return result.out();
  }

  private JsonNode json(String... args) {
    return JsonMapper.shared().readTree(run(with(args, "--json")));
  }

  private void assertFails(int exitCode, String message, String... args) {
    CommandResult result = CommandResult.of(with(args, "--peers", node.address()));
    assertThat(result.err()).startsWith("raftoral: ").contains(message);
    assertThat(result.exitCode()).isEqualTo(exitCode);
  }
}
