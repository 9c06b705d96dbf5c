package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.bytecode.CodeRelease;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The search index stays consistent with the state. */
class RunIndexTest {
  private static final long RETENTION_MS = 10_000;

  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  private final TestCluster cluster =
      program.on(TestCluster.of(3, config -> config.withRetentionMs(RETENTION_MS), program.type));

  private RunMatches search(int node, RunSearch search) {
    return ((Answer.Matches) cluster.engine(node).views().answer(new Request.Search(search)))
        .page();
  }

  private List<String> ids(int node) {
    RunMatches page = search(node, RunSearch.ALL.withOrder(RunSearch.Order.OLDEST));
    assertThat(page.index().complete()).isTrue();
    assertThat(page.total()).isEqualTo(page.matches().size());
    return page.matches().stream().map(match -> match.run().workflowId()).toList();
  }

  /** Lists the stored runs without using the index. */
  private List<String> stored(int node) {
    return cluster.engine(node).views().list(RunFilter.ALL).runs().stream()
        .map(RunSummary::workflowId)
        .toList();
  }

  @Test
  void runsStartedBeforeAndAfterIndexCreationAreFoundUntilRemoved() {
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "a", "\"a\"");
    cluster.submit("program", "open", "\"" + "t".repeat(60) + "\"");
    cluster.settle();
    for (int node = 1; node <= 3; node++) {
      assertThat(ids(node)).containsExactly("a", "open");
    }
    cluster.submit("program", "b", "\"a\"");
    cluster.settle();
    for (int node = 1; node <= 3; node++) {
      assertThat(ids(node)).containsExactly("a", "open", "b");
      assertThat(search(node, RunSearch.ALL.withStatuses(Set.of(RunStatus.COMPLETED))).total())
          .isEqualTo(2);
    }
    cluster.advance(3 * RETENTION_MS);
    for (int node = 1; node <= 3; node++) {
      assertThat(ids(node)).containsExactly("open").isEqualTo(stored(node));
    }
  }

  @Test
  void runCountsAreAvailableOnEveryNode() {
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "a", "\"a\"");
    cluster.settle();
    cluster.advance(1_000);
    for (int node = 1; node <= 3; node++) {
      RunStatistics statistics =
          ((Answer.Statistics) cluster.engine(node).views().answer(new Request.AskStatistics(60)))
              .statistics();
      assertThat(statistics.seconds().stream().mapToInt(RunStatistics.Second::starts).sum())
          .isEqualTo(1);
      assertThat(statistics.seconds().stream().mapToInt(RunStatistics.Second::ends).sum())
          .isEqualTo(1);
      assertThat(statistics.counts())
          .containsExactly(new RunStatistics.Count("program", RunStatus.COMPLETED, 1));
    }
  }

  private List<String> releases(int node) {
    return search(node, RunSearch.ALL.withGroupBy(RunSearch.RELEASE)).groups().stream()
        .map(group -> group.value() + " " + group.runs())
        .toList();
  }

  @Test
  void runsRecordTheReleaseThatFinishedThem() {
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(3_000);
    cluster.submit("program", "a", "\"a\"");
    cluster.submit("program", "open", "\"" + "t".repeat(60) + "\"");
    cluster.settle();
    String release = '"' + CodeRelease.of(program.type.code()) + '"';
    // Check both runs that were loaded from the state and one that is indexed later.
    assertThat(releases(2)).containsExactlyInAnyOrder(release + " 1", " 1");
    cluster.submit("program", "b", "\"a\"");
    cluster.settle();
    assertThat(releases(2)).containsExactly(release + " 2", " 1");
    RunFilter ofRelease = RunFilter.ALL.where(RunSearch.RELEASE, Comparison.EQUAL, release);
    assertThat(search(2, RunSearch.ALL.withFilter(ofRelease)).total()).isEqualTo(2);
    assertThat(
            search(3, RunSearch.ALL.withFilter(ofRelease.where("nothing", Comparison.EQUAL, "1")))
                .matches())
        .isEmpty();
  }

  @Test
  void variableConditionsAreEvaluatedAgainstStoredState() {
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "a", "\"a\"");
    cluster.settle();
    RunMatches page =
        search(1, RunSearch.ALL.withFilter(RunFilter.ALL.where("nothing", Comparison.EQUAL, "1")));
    assertThat(page.matches()).isEmpty();
    assertThat(page.total()).isEqualTo(RunMatches.UNKNOWN);
    assertThat(page.examined()).isEqualTo(1);
  }
}
