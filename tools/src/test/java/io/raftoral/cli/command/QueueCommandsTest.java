package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.examples.samples.Purchase;
import io.raftoral.examples.samples.SampleWorkflows;
import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.StartOptions;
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
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** {@code queue}, and {@code workflow start --queue}, as an operator uses them on a node. */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class QueueCommandsTest {
  private static final String LONG_RUNNING_INPUT = "{\"steps\":1,\"pauseMs\":3600000}";

  private RaftoralNode node;

  @BeforeAll
  void startNode(@TempDir Path data) {
    NodeBuilder builder =
        Raftoral.node("n1").listen("127.0.0.1:0").peers("n1=127.0.0.1:0").dataDir(data);
    SampleWorkflows.all(new MemoryLedger(), Duration.ZERO).forEach(builder::register);
    node = builder.start();
  }

  @AfterAll
  void stopNode() {
    node.close();
  }

  @Test
  void aQueueIsCreatedChangedAndShown() {
    assertThat(
            run(
                "queue",
                "put",
                "mail",
                "--running",
                "50",
                "--rate",
                "200/1s",
                "--running-per-key",
                "1"))
        .isEqualTo("mail has limits: 50 concurrent, 1 per key, 200 per 1s\n");
    assertThat(run("queue", "put", "mail", "--running", "5"))
        .as("other limits are unchanged")
        .isEqualTo("mail has limits: 5 concurrent, 1 per key, 200 per 1s\n");
    JsonNode limits = json("queue", "describe", "mail").path("limits");
    assertThat(limits.path("burst").intValue()).isEqualTo(11);
    assertThat(run("queue", "list"))
        .containsPattern("mail +5 concurrent, 1 per key, 200 per 1s +open +0 +0");
    assertThat(run("queue", "pause", "mail")).isEqualTo("mail is paused\n");
    assertThat(run("queue", "drain", "mail")).isEqualTo("mail is draining\n");
    assertThat(run("queue", "describe", "mail"))
        .contains("state     paused, draining\n", "burst     at most 11\n");
    assertThat(run("queue", "resume", "mail")).isEqualTo("mail is resumed\n");
    assertThat(json("queue", "delete", "mail").path("accepted").booleanValue()).isTrue();
    assertFails(
        ExitCode.REFUSED,
        "there is no queue \"mail\": raftoral queue list shows them",
        "queue",
        "pause",
        "mail");
    assertFails(ExitCode.REFUSED, "there is no queue \"mail\"", "queue", "delete", "mail");
  }

  @Test
  void aChangeWithAStaleRevisionIsRejected() {
    assertThat(run("queue", "put", "shared", "--running", "1", "--revision", "none"))
        .contains("1 concurrent");
    assertFails(
        ExitCode.REFUSED,
        "it was modified after you read it",
        "queue",
        "put",
        "shared",
        "--running",
        "2",
        "--revision",
        "none");
    String revision = json("queue", "describe", "shared").path("revision").stringValue();
    assertThat(run("queue", "describe", "shared")).contains("revision  " + revision);
    assertThat(run("queue", "pause", "shared", "--revision", revision))
        .isEqualTo("shared is paused\n");
    assertFails(
        ExitCode.REFUSED,
        "it was modified after you read it",
        "queue",
        "purge",
        "shared",
        "--revision",
        revision);
    assertFails(
        ExitCode.REFUSED,
        "it was modified after you read it",
        "queue",
        "delete",
        "shared",
        "--revision",
        revision);
    assertThat(run("queue", "delete", "shared")).isEqualTo("shared is deleted\n");
  }

  @Test
  void queuedWorkflowsWaitForAPermit() {
    run("queue", "put", "calls", "--running", "1");
    String[] start = {
      "workflow", "start", "counter", "first", "--input", LONG_RUNNING_INPUT, "--queue", "calls"
    };
    run(start);
    start[3] = "second";
    run(with(start, "--key", "mia", "--priority", "1", "--deduplication-key", "d"));
    start[3] = "third";
    assertFails(
        ExitCode.REFUSED,
        "another run waits in the queue under the same deduplication key",
        with(start, "--deduplication-key", "d"));
    assertThat(run("workflow", "describe", "second")).contains("waits in queue calls");
    assertThat(run("queue", "describe", "calls"))
        .contains(
            "waiting   1 of at most 1000000, oldest for ",
            "first, since ",
            "second with key mia, since ");
    await()
        .until(() -> json("queue", "describe", "calls").path("begunPerSecond").doubleValue() > 0);
    assertThat(run("queue", "describe", "calls"))
        .containsPattern("started +1, \\d\\.\\d per second in the last 10s");
    assertFails(
        ExitCode.REFUSED,
        "because it still has queued runs: wait for them to start, or purge it first",
        "queue",
        "delete",
        "calls");
    run("workflow", "terminate", "first");
    await()
        .until(() ->
            json("queue", "describe", "calls")
                .path("places")
                .path(0)
                .path("key")
                .stringValue("")
                .equals("mia"));

    run(start);
    assertThat(run("queue", "purge", "calls")).isEqualTo("calls is purged\n");
    await()
        .until(() ->
            json("workflow", "describe", "third")
                .path("status")
                .stringValue("")
                .equals("TERMINATED"));
  }

  @Test
  void aLimitOfZeroIsRefusedAndUnlimitedRemovesALimit() {
    run("queue", "put", "zero", "--running=1", "--running-per-key=1", "--rate=1/1s");
    for (String zero : List.of("--running=0", "--running-per-key=00", "--rate=0/1s")) {
      assertFails(ExitCode.USAGE, "pause the queue", "queue", "put", "zero", zero);
    }
    assertFails(
        ExitCode.USAGE, "or unlimited", "workflow", "resume-type", "counter", "--rate=0/1s");
    run(
        "queue",
        "put",
        "zero",
        "--running=unlimited",
        "--running-per-key=unlimited",
        "--rate=unlimited");
    assertThat(node.client().queues().describe("zero").limits()).isEqualTo(QueueLimits.NONE);
  }

  @Test
  void aPreviewedPurgeKeepsLaterRunsAndDescribeShowsEveryPage() {
    run("queue", "put", "long");
    run("queue", "pause", "long");
    RaftoralClient queued =
        node.client().with(StartOptions.DEFAULT.withQueue(QueueEntry.in("long")));
    var input = new Purchase.Request("pen", 1, 1);
    for (int i = 0; i < 101; i++) {
      var _ = queued.start(Purchase.type(), "long-" + i, input);
    }
    String cursor = json("queue", "describe", "long").at("/waits/99/cursor").stringValue();
    assertThat(run("queue", "describe", "long"))
        .contains("100 of 101 are shown", "--after=" + cursor);
    assertThat(run("queue", "describe", "long", "--after=" + cursor))
        .contains("long-100, since")
        .doesNotContain("long-99", "are shown");

    JsonNode preview = json("queue", "purge", "long", "--dry-run");
    var _ = queued.start(Purchase.type(), "long-late", input);
    run("queue", "purge", "long", "--preview=" + preview.path("preview").stringValue());

    assertThat(preview.path("total").intValue()).isEqualTo(101);
    assertThat(node.client().queues().describe("long").waits())
        .map(QueueWait::workflowId)
        .containsExactly("long-late");
  }

  @Test
  void invalidArgumentsAreRejectedInOneActionableLine() {
    assertFails(
        ExitCode.USAGE,
        "a count and a period, for example 200/1s",
        "queue",
        "put",
        "bad",
        "--rate",
        "fast");
    assertFails(
        ExitCode.USAGE,
        "a count and a period, for example 200/1s",
        "queue",
        "put",
        "bad",
        "--rate",
        "200");
    assertFails(
        ExitCode.USAGE,
        "but is -1; to stop dispatching, pause the queue",
        "queue",
        "put",
        "bad",
        "--running",
        "-1");
    assertFails(
        ExitCode.USAGE,
        "a priority is 1 to 9, not 10",
        "workflow",
        "start",
        "counter",
        "x",
        "--input",
        LONG_RUNNING_INPUT,
        "--queue",
        "q",
        "--priority",
        "10");
    assertFails(
        ExitCode.USAGE,
        "require --queue",
        "workflow",
        "start",
        "counter",
        "x",
        "--input",
        LONG_RUNNING_INPUT,
        "--key",
        "mia");
    assertFails(
        ExitCode.USAGE,
        "both a start delay and a queue",
        "workflow",
        "start",
        "counter",
        "x",
        "--input",
        LONG_RUNNING_INPUT,
        "--queue",
        "q",
        "--delay",
        "1h");
    assertFails(
        ExitCode.REFUSED,
        "there is no queue named",
        "workflow",
        "start",
        "counter",
        "x",
        "--input",
        LONG_RUNNING_INPUT,
        "--queue",
        "nowhere");
  }

  @Test
  void aScheduleWhoseQueueDoesNotExistIsRefusedOrShownAsSuch() {
    String[] create = {
      "schedule",
      "create",
      "nightly",
      "--type",
      "counter",
      "--input",
      LONG_RUNNING_INPUT,
      "--every",
      "24h",
      "--queue",
      "reports"
    };
    assertFails(ExitCode.REFUSED, "there is no queue", create);
    run("queue", "put", "reports");
    run(create);
    assertThat(run("schedule", "describe", "nightly")).doesNotContain("does not exist");
    run("queue", "delete", "reports");
    assertThat(run("schedule", "describe", "nightly")).contains("reports (does not exist");
    assertThat(json("schedule", "describe", "nightly").path("queueMissing").booleanValue())
        .isTrue();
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
