package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A deployment changes the parameters of a workflow that a schedule starts. */
class ScheduleInputChangeTest {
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
  @Tag("long")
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
}
