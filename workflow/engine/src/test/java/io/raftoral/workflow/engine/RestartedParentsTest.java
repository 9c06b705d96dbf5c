package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Request;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Children of restarted runs, including inherited children. */
class RestartedParentsTest {
  private static final ContinueOptions WITH_CHILDREN = ContinueOptions.DEFAULT.withChildren();
  private static final long RETENTION_MS = 60_000;

  /** A child whose result identifies its run. The input "nap" makes it sleep. */
  private static final WorkflowType<String, String> CHILD =
      WorkflowType.of(
          "child",
          1,
          String.class,
          String.class,
          (context, input) -> {
            if (input.equals("nap")) {
              context.sleep(Duration.ofSeconds(1));
              return "rested";
            }
            return input.equals("wait")
                ? context.receive("go", String.class)
                : context.randomUuid().toString();
          });

  private static TestCluster started(WorkflowCode<String, String> code) {
    TestCluster three =
        TestCluster.of(
            3, config -> config.withRetentionMs(RETENTION_MS), Scenarios.type(code), CHILD);
    three.elect(1);
    three.settle();
    three.announceAll();
    return three;
  }

  private static void request(TestCluster three, Request.Command request) {
    CompletableFuture<?> answer = three.engine(three.leader()).requests().execute(request);
    three.settle();
    assertThat(answer).isCompletedWithValueMatching(value -> true);
  }

  private static void signal(TestCluster three, String id, String name) {
    request(three, new Request.Signal(id, name + id, name, Scenarios.json("\"!\""), false));
  }

  private static void submit(TestCluster three, String type, String id, String input) {
    three.submit(type, id, input);
    three.settle();
  }

  private static void restart(TestCluster three, long position, String requestId) {
    request(three, new Request.Restart("w", position, 0, requestId));
    three.settle();
  }

  private static String result(TestCluster three, String id) {
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
    assertThat(three.describe(2, id).summary().status())
        .as("%s", three.describe(2, id))
        .isEqualTo(RunStatus.COMPLETED);
    return Objects.requireNonNull(three.describe(2, id).result());
  }

  @Test
  void aRestartedParentDoesNotReplaceAnUnrelatedRunWithItsChildsId() {
    TestCluster three =
        started(
            (context, input) -> {
              context.receive("on", String.class);
              context.startChild(CHILD, "x", "x");
              return "";
            });
    submit(three, "child", "x", "\"y\"");
    String before = result(three, "x");
    submit(three, "w", "w", "\"in\"");
    restart(three, 0, "again");
    signal(three, "w", "on");
    assertThat(result(three, "x")).isEqualTo(before);
  }

  @Test
  void aRepeatedChildRunsOnceMoreWithANewResult() {
    TestCluster three =
        started(
            (context, input) -> {
              if (input.equals("in")) {
                return context.continueAsNew("1", WITH_CHILDREN);
              }
              String first = context.startChild(CHILD, "x", "x").result();
              String second = context.startChild(CHILD, "x", "x").result();
              context.receive("on", String.class);
              return first + second;
            });
    submit(three, "w", "w", "\"in\"");
    String before = result(three, "x");
    restart(three, 0, "again");
    String after = result(three, "x");
    signal(three, "w", "on");
    assertThat(after).isNotEqualTo(before);
    assertThat(result(three, "w")).isEqualTo((after + after).replace("\"\"", ""));
  }

  /** Starts a child, and waits for it as soon as it is told to. */
  private static final WorkflowCode<String, String> WAITING =
      (context, input) -> {
        ChildWorkflow<String> child = context.startChild(CHILD, "open", "wait");
        context.receive("on", String.class);
        return child.result();
      };

  private static void keepsItsChild(int restarts) {
    TestCluster three = started(WAITING);
    submit(three, "w", "w", "\"in\"");
    for (int i = 0; i < restarts; i++) {
      restart(three, 1, "again" + i);
    }
    three.advance(5 * RETENTION_MS);
    signal(three, "w", "on");
    signal(three, "open", "go");
    assertThat(result(three, "w")).isEqualTo("\"!\"");
  }

  @Test
  void childResultsArriveLongAfterARestart() {
    keepsItsChild(1);
  }

  @Test
  void childResultsArriveLongAfterSeveralRestarts() {
    keepsItsChild(3);
  }

  @Test
  void childrenAreClosedLongAfterARestart() {
    TestCluster three = started(WAITING);
    submit(three, "w", "w", "\"in\"");
    restart(three, 1, "again");
    restart(three, 1, "once more");
    three.advance(5 * RETENTION_MS);
    request(three, new Request.Cancel("w", "end", "enough", true));
    assertThat(three.describe(1, "open").summary().status()).isEqualTo(RunStatus.TERMINATED);
  }

  @Test
  void childResultsArriveAfterTheOriginalParentsRetentionExpires() {
    TestCluster three =
        started(
            (context, input) ->
                context.startChild(CHILD, context.randomUuid().toString(), "nap").result());
    submit(three, "w", "w", "\"in\"");
    three.advance(RETENTION_MS * 9 / 10);
    restart(three, 0, "again");
    three.advance(RETENTION_MS / 2);
    assertThat(result(three, "w")).isEqualTo("\"rested\"");
    restart(three, 0, "once more");
    three.advance(2_000);
    assertThat(result(three, "w")).isEqualTo("\"rested\"");
    three.advance(4 * RETENTION_MS);
    assertThat(three.engine(2).status().endedRuns()).as("nothing stays for ever").isZero();
  }
}
