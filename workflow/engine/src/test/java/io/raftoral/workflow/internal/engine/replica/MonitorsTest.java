package io.raftoral.workflow.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Workflow steps must not share monitors with node threads. A virtual thread that waits for a
 * monitor is rescheduled behind all CPU-bound side effects, which would stall the node threads
 * waiting after it. Shared state must be lock-free or use a {@code ShortLock}.
 */
class MonitorsTest {
  private static final Path SOURCES = Path.of("src/main/java/io/raftoral/workflow/internal/engine");
  private static final List<String> PACKAGES =
      List.of("cluster", "lifecycle", "limiter", "operation", "quarantine", "replica");

  /** Monitors of node threads, which workflow threads acquire only rarely, as on a divergence. */
  private static final List<String> NODE_MONITORS =
      List.of(
          "CrashGuard",
          "Probation",
          "QueryReplicas",
          "RetryMoves",
          "ShadowWakeups",
          "SleepingRuns",
          "SlotHandoff",
          "VersionProbe",
          "Watchdog");

  /** Monitors that only the threads of a single run acquire. */
  private static final List<String> PER_RUN_MONITORS = List.of("Children", "RunCounts");

  @Test
  void stepsOfWorkflowsShareNoMonitorWithTheThreadsOfTheNode() throws IOException {
    List<String> withMonitors = new ArrayList<>();
    try (Stream<Path> files = Files.walk(SOURCES)) {
      for (Path file : files.toList()) {
        if (PACKAGES.contains(file.getName(file.getNameCount() - 2).toString())
            && Files.readString(file).contains("synchronized ")) {
          withMonitors.add(file.getFileName().toString().replace(".java", ""));
        }
      }
    }
    assertThat(withMonitors)
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(NODE_MONITORS.stream(), PER_RUN_MONITORS.stream()).toList());
  }
}
