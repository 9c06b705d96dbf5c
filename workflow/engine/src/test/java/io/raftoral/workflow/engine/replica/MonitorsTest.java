package io.raftoral.workflow.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * A workflow's thread that waits for a monitor gets its next carrier after all side effects that
 * compute just then, and the node's threads stand behind it. What they share with each step has no
 * lock, or a {@code ShortLock}.
 */
class MonitorsTest {
  private static final Path SOURCES = Path.of("src/main/java/io/raftoral/workflow/engine");
  private static final List<String> PACKAGES =
      List.of("cluster", "lifecycle", "limiter", "operation", "quarantine", "replica");

  /** The node's threads take these. Workflows' threads do not, or seldom, as when they diverge. */
  private static final List<String> OF_THE_NODE =
      List.of(
          "CrashGuard",
          "Probation",
          "QueryReplicas",
          "ShadowWakeups",
          "SleepingRuns",
          "SlotHandoff",
          "VersionProbe",
          "Watchdog");

  /** Only the threads of one run take these. */
  private static final List<String> OF_ONE_RUN = List.of("Children", "RunCounts");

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
            Stream.concat(OF_THE_NODE.stream(), OF_ONE_RUN.stream()).toList());
  }
}
