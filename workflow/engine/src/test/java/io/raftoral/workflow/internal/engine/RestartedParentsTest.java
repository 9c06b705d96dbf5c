package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Request;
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
    return started(OldRules.NONE, code);
  }

  private static TestCluster started(OldRules rules, WorkflowCode<String, String> code) {
    TestCluster cluster =
        TestCluster.of(
            3,
            config -> config.withRetentionMs(RETENTION_MS),
            Scenarios.type(code).withOldRules(rules),
            CHILD);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    return cluster;
  }

  private static void request(TestCluster cluster, Request.Command request) {
    CompletableFuture<?> answer = cluster.engine(cluster.leader()).requests().execute(request);
    cluster.settle();
    assertThat(answer).isCompletedWithValueMatching(value -> true);
  }

  private static void signal(TestCluster cluster, String id, String name) {
    request(cluster, new Request.Signal(id, name + id, name, Scenarios.json("\"!\""), false));
  }

  private static void submit(TestCluster cluster, String type, String id, String input) {
    cluster.submit(type, id, input);
    cluster.settle();
  }

  private static void restart(TestCluster cluster, long position, String requestId) {
    request(cluster, new Request.Restart("w", position, 0, requestId));
    cluster.settle();
  }

  private static String result(TestCluster cluster, String id) {
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
    assertThat(cluster.describe(2, id).summary().status())
        .as("%s", cluster.describe(2, id))
        .isEqualTo(RunStatus.COMPLETED);
    return Objects.requireNonNull(cluster.describe(2, id).result());
  }

  @Test
  void aRestartedParentDoesNotReplaceAnUnrelatedRunWithItsChildsId() {
    TestCluster cluster =
        started((context, input) -> {
          context.receive("on", String.class);
          context.startChild(CHILD, "x", "x");
          return "";
        });
    submit(cluster, "child", "x", "\"y\"");
    String before = result(cluster, "x");
    submit(cluster, "w", "w", "\"in\"");
    restart(cluster, 0, "again");
    signal(cluster, "w", "on");
    assertThat(result(cluster, "x")).isEqualTo(before);
  }

  @Test
  void aRepeatedChildOfAStoredEdition1RunRunsOnceMoreWithANewResult() {
    TestCluster cluster =
        started(
            OldRules.EDITION_1,
            (context, input) -> {
              if (input.equals("in")) {
                return context.continueAsNew("1", WITH_CHILDREN);
              }
              String first = context.startChild(CHILD, "x", "x").result();
              String second = context.startChild(CHILD, "x", "x").result();
              context.receive("on", String.class);
              return first + second;
            });
    submit(cluster, "w", "w", "\"in\"");
    String before = result(cluster, "x");
    restart(cluster, 0, "again");
    String after = result(cluster, "x");
    signal(cluster, "w", "on");
    assertThat(after).isNotEqualTo(before);
    assertThat(result(cluster, "w")).isEqualTo((after + after).replace("\"\"", ""));
  }

  /** Starts a child, and awaits its result after receiving the signal "on". */
  private static final WorkflowCode<String, String> WAITING =
      (context, input) -> {
        ChildWorkflow<String> child = context.startChild(CHILD, "open", "wait");
        context.receive("on", String.class);
        return child.result();
      };

  private static void assertChildResultArrives(int restarts) {
    TestCluster cluster = started(WAITING);
    submit(cluster, "w", "w", "\"in\"");
    for (int i = 0; i < restarts; i++) {
      restart(cluster, 1, "again" + i);
    }
    cluster.advance(5 * RETENTION_MS);
    signal(cluster, "w", "on");
    signal(cluster, "open", "go");
    assertThat(result(cluster, "w")).isEqualTo("\"!\"");
  }

  @Test
  void childResultsArriveLongAfterARestart() {
    assertChildResultArrives(1);
  }

  @Test
  void childResultsArriveLongAfterSeveralRestarts() {
    assertChildResultArrives(3);
  }

  @Test
  void childrenAreClosedLongAfterARestart() {
    TestCluster cluster = started(WAITING);
    submit(cluster, "w", "w", "\"in\"");
    restart(cluster, 1, "again");
    restart(cluster, 1, "once more");
    cluster.advance(5 * RETENTION_MS);
    request(cluster, new Request.Cancel("w", "end", "enough", true));
    assertThat(cluster.describe(1, "open").summary().status()).isEqualTo(RunStatus.TERMINATED);
  }

  @Test
  void childResultsArriveAfterTheOriginalParentsRetentionExpires() {
    TestCluster cluster =
        started((context, input) ->
            context.startChild(CHILD, context.randomUuid().toString(), "nap").result());
    submit(cluster, "w", "w", "\"in\"");
    cluster.advance(RETENTION_MS * 9 / 10);
    restart(cluster, 0, "again");
    cluster.advance(RETENTION_MS / 2);
    assertThat(result(cluster, "w")).isEqualTo("\"rested\"");
    restart(cluster, 0, "once more");
    cluster.advance(2_000);
    assertThat(result(cluster, "w")).isEqualTo("\"rested\"");
    cluster.advance(4 * RETENTION_MS);
    assertThat(cluster.engine(2).status().endedRuns())
        .as("finished runs after the retention period")
        .isZero();
  }
}
