package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Earlier runs of a workflow ID can still be inspected. */
class EarlierRunsTest {
  /**
   * Counts its input down by continuing as new. The input also sets each run's number of
   * assignments.
   */
  private static final WorkflowType<Integer, String> COUNTDOWN =
      WorkflowType.of(
          "countdown",
          1,
          Integer.class,
          String.class,
          (context, remaining) -> {
            var step = context.replicated("left", Integer.class, -1);
            for (int i = 0; i < 1_500 * remaining; i++) {
              step.set(i);
            }
            return remaining == 0
                ? context.receive("go", String.class)
                : context.continueAsNew(remaining - 1);
          });

  private static TestCluster runCountdown(int from) {
    TestCluster cluster = TestCluster.of(3, COUNTDOWN);
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("countdown", "other", "0");
    cluster.submit("countdown", "w", String.valueOf(from));
    cluster.settle();
    return cluster;
  }

  private static List<RunSummary> runs(TestCluster cluster, int pageSize) {
    List<RunSummary> all = new ArrayList<>();
    RunFilter filter = RunFilter.ALL.withWorkflowId("w").withPageSize(pageSize);
    RunPage page;
    do {
      page = cluster.engine(2).views().list(filter);
      all.addAll(page.runs());
      filter = filter.after(page);
    } while (!page.nextPageToken().isEmpty());
    return all;
  }

  @Test
  void allRunsOfAnIdAreListedTheOldestFirstAndEachNamesItsSuccessor() {
    TestCluster cluster = runCountdown(2);
    for (int pageSize = 1; pageSize <= 3; pageSize++) {
      List<RunSummary> runs = runs(cluster, pageSize);
      assertThat(runs)
          .extracting(RunSummary::status)
          .containsExactly(
              RunStatus.CONTINUED_AS_NEW, RunStatus.CONTINUED_AS_NEW, RunStatus.RUNNING);
      assertThat(runs)
          .extracting(RunSummary::successor)
          .containsExactly(runs.get(1).run(), runs.get(2).run(), 0L);
    }
  }

  @Test
  void aRestartIsASuccessorToo() {
    TestCluster cluster = runCountdown(0);
    long first = cluster.describe(1, "w").summary().run();
    var _ = cluster.engine(1).requests().execute(new Request.Restart("w", 0, 0, "again"));
    cluster.settle();

    RunDescription newest = cluster.describe(3, "w");
    assertThat(newest.previous()).isEqualTo(first);
    assertThat(runs(cluster, 10).getFirst().successor()).isEqualTo(newest.summary().run());
  }

  @Test
  void aListingCanBeLimitedToCurrentRuns() {
    TestCluster cluster = runCountdown(1);
    RunFilter newest = RunFilter.ALL.withNewest();
    assertThat(search(cluster, newest)).containsExactlyInAnyOrder("other RUNNING", "w RUNNING");
    assertThat(list(cluster, newest)).containsExactlyInAnyOrder("other RUNNING", "w RUNNING");
    assertThat(list(cluster, RunFilter.ALL)).hasSize(3);

    var _ = cluster.engine(1).requests().execute(new Request.Cancel("w", "end", "", true));
    cluster.settle();
    var _ = cluster.engine(1).requests().execute(new Request.Restart("w", 0, 0, "again"));
    cluster.settle();
    assertThat(search(cluster, newest)).containsExactlyInAnyOrder("other RUNNING", "w RUNNING");
    assertThat(list(cluster, newest)).containsExactlyInAnyOrder("other RUNNING", "w RUNNING");
    assertThat(
            ((Answer.Statistics) cluster.engine(2).views().answer(new Request.AskStatistics(1)))
                .statistics()
                .workflows())
        .containsExactly(new RunStatistics.Count("countdown", RunStatus.RUNNING, 2));
  }

  private static String describe(RunSummary run) {
    return run.workflowId() + " " + run.status();
  }

  private static List<String> list(TestCluster cluster, RunFilter filter) {
    return cluster.engine(2).views().list(filter).runs().stream()
        .map(EarlierRunsTest::describe)
        .toList();
  }

  private static List<String> search(TestCluster cluster, RunFilter filter) {
    RunMatches page =
        ((Answer.Matches)
                cluster
                    .engine(2)
                    .views()
                    .answer(new Request.Search(RunSearch.ALL.withFilter(filter))))
            .page();
    assertThat(page.total()).isEqualTo(page.matches().size());
    return page.matches().stream().map(match -> describe(match.run())).toList();
  }

  @Test
  void anEarlierRunIsDescribedByItsNumberAndHasItsWholeJournal() {
    TestCluster cluster = runCountdown(1);
    RunSummary earlier = runs(cluster, 10).getFirst();

    Answer answer = cluster.engine(3).views().answer(new Request.Describe("w", earlier.run()));
    RunDescription run = ((Answer.Described) answer).description();
    assertThat(run.summary()).isEqualTo(earlier);
    assertThat(run.variables()).containsEntry("left", "1499");
    List<HistoryEntry> journal = new ArrayList<>();
    String token = earlier.run() + ".";
    do {
      HistoryPage page = Objects.requireNonNull(cluster.engine(3).views().history("w", token));
      journal.addAll(page.entries());
      token = page.nextPageToken();
    } while (!token.isEmpty());
    assertThat(journal).hasSize(1_501);
    assertThat(journal.getLast().kind()).isEqualTo("continued-as-new");

    assertThat(cluster.engine(3).views().answer(new Request.Describe("other", earlier.run())))
        .isInstanceOfSatisfying(
            Answer.Refused.class,
            refused -> assertThat(refused.message()).contains("has no run " + earlier.run()));
    assertThat(cluster.engine(3).views().history("other", earlier.run() + ".")).isNull();
    assertThatThrownBy(() -> cluster.engine(3).views().history("w", "x"))
        .isInstanceOf(RefusedException.class);
  }

  @Test
  void journalPaginationStaysOnOneRun() {
    TestCluster cluster = runCountdown(1);
    long first = runs(cluster, 10).getFirst().run();
    HistoryPage page = Objects.requireNonNull(cluster.engine(2).views().history("w", first + "."));
    assertThat(page.nextPageToken()).startsWith(first + ".");

    HistoryPage next =
        Objects.requireNonNull(cluster.engine(2).views().history("w", page.nextPageToken()));
    assertThat(next.entries().getFirst().position())
        .isEqualTo(page.entries().getLast().position() + 1);
  }
}
