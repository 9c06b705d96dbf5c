package io.raftoral.workflow.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs programs that were written for release 0.4.0 on a real node. */
class EarlierProgramsTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir private Path directory;

  @DistributedWorkflow(name = "cleanup")
  public static class Days {
    public String run(long age) {
      return age + " days";
    }
  }

  @DistributedWorkflow(name = "cleanup")
  public static class Age {
    public String run(Duration age) {
      return age.toString();
    }
  }

  @DistributedWorkflow(name = "cleanup", version = 2)
  public static class AgeInNewVersion {
    public String run(Duration age) {
      return age.toString();
    }
  }

  @DistributedWorkflow(name = "cleanup")
  public static class FromTo {
    public String run(String from, String to) {
      return from + " to " + to;
    }
  }

  @DistributedWorkflow(name = "cleanup", version = 2)
  public static class ToFrom {
    public String run(String to, String from) {
      return from + " to " + to;
    }
  }

  private NodeBuilder node() {
    return Raftoral.node("n1").listen("127.0.0.1:0").peers("n1=127.0.0.1:0").dataDir(directory);
  }

  private static void put(RaftoralNode node, String input, OverlapPolicy overlap) {
    node.client()
        .schedules()
        .put(
            "s",
            ScheduleTiming.every(Duration.ofDays(1)),
            "cleanup",
            input,
            ScheduleOptions.DEFAULT.withOverlap(overlap));
  }

  /**
   * Starts the schedule's run of a past day unless it exists, and returns its result or problem.
   */
  private static String outcome(RaftoralNode node, int day) {
    Instant due = Instant.EPOCH.plus(Duration.ofDays(day));
    node.client().schedules().backfill("s", due.minusSeconds(1), due.plusSeconds(1));
    var run =
        await()
            .atMost(PATIENCE)
            .until(
                () -> node.client().describe("s@" + due),
                each -> each.result() != null || each.problem() != null);
    return Objects.toString(run.result(), "blocked: " + run.problem());
  }

  @ParameterizedTest
  @ValueSource(classes = {Age.class, AgeInNewVersion.class})
  void aServicePutsItsScheduleAtStartupWithAnotherInputType(Class<?> changed) {
    try (RaftoralNode node = node().register(Days.class).start()) {
      put(node, "2", OverlapPolicy.ALLOW);
    }
    try (RaftoralNode node = node().register(changed).start()) {
      put(node, "\"PT48H\"", OverlapPolicy.ALLOW);
      assertThat(outcome(node, 1)).isEqualTo("\"PT48H\"");
    }
  }

  @Test
  void onlyScheduledRunsWithReorderedArgumentsContinue() {
    try (RaftoralNode node = node().register(FromTo.class).start()) {
      put(node, "[\"a\", \"b\"]", OverlapPolicy.SKIP);
    }
    try (RaftoralNode node = node().register(FromTo.class).register(ToFrom.class).start()) {
      // Only another setting changes, so the arguments keep the old order.
      put(node, "[\"a\", \"b\"]", OverlapPolicy.ALLOW);
      assertThat(outcome(node, 1)).contains("blocked", "put the schedule again");
      put(node, "[\"b\", \"a\"]", OverlapPolicy.ALLOW);
      assertThat(outcome(node, 2)).isEqualTo("\"a to b\"");
    }
    try (RaftoralNode node = node().register(FromTo.class).register(ToFrom.class).start()) {
      assertThat(outcome(node, 1)).startsWith("blocked");
    }
  }

  @Test
  void aFailureWithARetryDelayHasItsOwnTypeAndIsARetryLaterException() {
    var pay =
        TaskType.of("pay", String.class, String.class)
            .withRetry(
                RetryPolicy.exponential(2, Duration.ofMillis(1))
                    .notExecutedOn(List.of(RetryLaterException.class)));
    WorkflowType<String, String> type =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, input) -> {
              try {
                return context.task(pay, input).withDelivery(Delivery.AT_MOST_ONCE).call();
              } catch (SideEffectFailedException failed) {
                return failed.failureType() + " " + failed.is(RetryLaterException.class);
              }
            });
    try (RaftoralNode node = node().register(type).start()) {
      var run = node.client().start(type, "a", "");
      Tasks tasks = node.client().tasks();
      for (int attempt = 1; attempt <= 2; attempt++) {
        var taken =
            await()
                .atMost(PATIENCE)
                .until(
                    () ->
                        tasks.take(
                            "w", List.of("pay"), 1, PATIENCE, Duration.ofSeconds(5), () -> true),
                    found -> !found.isEmpty());
        tasks.fail(
            taken.getFirst().id(),
            new Tasks.TaskFailure("Busy", "", true, Duration.ofMillis(1), Map.of()));
      }
      assertThat(run.result(PATIENCE)).isEqualTo("Busy true");
    }
  }
}
