package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A read includes everything that the test has already observed. */
class OwnerReadsTest {
  /** Enough IDs for every node to own some. */
  private static final List<String> IDS = IntStream.range(0, 12).mapToObj(i -> "w" + i).toList();

  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of(
          "echo",
          1,
          String.class,
          String.class,
          (context, text) ->
              context
                  .sideEffect("echo", String.class, _ -> text)
                  .withTimeout(Duration.ofHours(1))
                  .call());

  private static final WorkflowType<String, String> STATUS =
      WorkflowType.of(
          "status",
          1,
          String.class,
          String.class,
          (context, text) -> {
            context.replicated("status", String.class, "").set(text);
            return text;
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).owners(Owners.EVERY_NODE).register(ECHO, STATUS).build();

  @Test
  void aRunCanBeDeletedRightAfterItsResult() {
    for (String id : IDS) {
      cluster.start(ECHO, id, "a").result();

      assertThat(cluster.client().delete(id)).isTrue();
    }
  }

  @Test
  void aDeletedRunIsGoneAtOnce() {
    for (String id : IDS) {
      cluster.start(ECHO, id, "a").result();
      cluster.advance(Duration.ofSeconds(1));
      cluster.client().delete(id);

      assertThat(cluster.client().delete(id)).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "another input"})
  void aStartRightAfterADeletionCreatesARun(String input) {
    for (String id : IDS) {
      cluster.start(ECHO, id, "a").result();
      long deleted = cluster.client().describe(id).summary().run();
      cluster.client().delete(id);

      WorkflowHandle<String> run = cluster.client().start(ECHO, id, input);

      assertThat(run.startedRun()).as(id).isGreaterThan(deleted);
      assertThat(run.result()).isEqualTo(input);
    }
  }

  @Test
  void aWatchFindsARunRightAfterItsStart() {
    cluster.advance(Duration.ofSeconds(5));
    // The owner only rarely applies a start before the leader does.
    for (int i = 0; i < 100; i++) {
      cluster.advance(Duration.ofMillis(100));
      WorkflowHandle<String> run = cluster.client().start(STATUS, "w" + i, "a");

      assertThat(run.awaitValue("status", String.class, _ -> true, Duration.ofSeconds(5)))
          .isEqualTo("a");
    }
  }

  @Test
  void aListingIncludesARunRightAfterItsStart() {
    cluster.advance(Duration.ofSeconds(5));
    for (int i = 0; i < 100; i++) {
      cluster.advance(Duration.ofMillis(100));
      cluster.client().start(STATUS, "w" + i, "a");

      assertThat(cluster.client().stream(RunFilter.ALL)).as("w" + i).hasSize(i + 1);
    }
  }

  @Test
  void aRunCanBeRestartedRightAfterItsResult() {
    for (String id : IDS) {
      WorkflowHandle<String> run = cluster.client().start(ECHO, id, "a");
      run.result();

      cluster.client().restart(id, 0);

      assertThat(cluster.client().describe(id).summary().run()).isGreaterThan(run.startedRun());
    }
  }

  @Test
  void aSimulatedRunIsCompletedRightAfterItsResult() {
    for (String id : IDS) {
      SimulatedRun<String> run = cluster.start(ECHO, id, "a");
      run.result();

      assertThat(run.describe().summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
  }

  @Test
  void aClientSeesARunCompletedRightAfterItsResult() {
    for (String id : IDS) {
      cluster.client().start(ECHO, id, "a").result();

      assertThat(cluster.client().describe(id).summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
  }

  @Test
  void theHistoryIsCompleteRightAfterTheResult() {
    for (String id : IDS) {
      cluster.start(ECHO, id, "a").result();
      List<HistoryEntry> immediateHistory = cluster.client().history(id).toList();
      cluster.advance(Duration.ofSeconds(1));

      assertThat(immediateHistory)
          .isNotEmpty()
          .hasSameSizeAs(cluster.client().history(id).toList());
    }
  }
}
