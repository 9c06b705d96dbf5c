package io.raftoral.workflow.engine;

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
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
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
          (context, left) -> {
            var step = context.replicated("left", Integer.class, -1);
            for (int i = 0; i < 1_500 * left; i++) {
              step.set(i);
            }
            return left == 0
                ? context.receive("go", String.class)
                : context.continueAsNew(left - 1);
          });

  private static TestCluster counted(int from) {
    TestCluster three = TestCluster.of(3, COUNTDOWN);
    three.elect(1);
    three.settle();
    three.announceAll();
    three.submit("countdown", "other", "0");
    three.submit("countdown", "w", String.valueOf(from));
    three.settle();
    return three;
  }

  private static List<RunSummary> runs(TestCluster three, int pageSize) {
    List<RunSummary> all = new ArrayList<>();
    RunFilter filter = RunFilter.ALL.withWorkflowId("w").withPageSize(pageSize);
    RunPage page;
    do {
      page = three.engine(2).views().list(filter);
      all.addAll(page.runs());
      filter = filter.after(page);
    } while (!page.nextPageToken().isEmpty());
    return all;
  }

  @Test
  void allRunsOfAnIdAreListedTheOldestFirstAndEachNamesItsSuccessor() {
    TestCluster three = counted(2);
    for (int pageSize = 1; pageSize <= 3; pageSize++) {
      List<RunSummary> runs = runs(three, pageSize);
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
    TestCluster three = counted(0);
    long first = three.describe(1, "w").summary().run();
    var _ = three.engine(1).requests().execute(new Request.Restart("w", 0, 0, "again"));
    three.settle();

    RunDescription newest = three.describe(3, "w");
    assertThat(newest.previous()).isEqualTo(first);
    assertThat(runs(three, 10).getFirst().successor()).isEqualTo(newest.summary().run());
  }

  @Test
  void aListingCanBeLimitedToCurrentRuns() {
    TestCluster three = counted(1);
    RunFilter newest = RunFilter.ALL.withNewest();
    assertThat(search(three, newest)).containsExactlyInAnyOrder("other RUNNING", "w RUNNING");
    assertThat(listed(three, newest)).containsExactlyInAnyOrder("other RUNNING", "w RUNNING");
    assertThat(listed(three, RunFilter.ALL)).hasSize(3);

    var _ = three.engine(1).requests().execute(new Request.Cancel("w", "end", "", true));
    three.settle();
    var _ = three.engine(1).requests().execute(new Request.Restart("w", 0, 0, "again"));
    three.settle();
    assertThat(search(three, newest)).containsExactlyInAnyOrder("other RUNNING", "w RUNNING");
    assertThat(listed(three, newest)).containsExactlyInAnyOrder("other RUNNING", "w RUNNING");
    assertThat(
            ((Answer.Statistics) three.engine(2).views().answer(new Request.AskStatistics(1)))
                .statistics()
                .workflows())
        .containsExactly(new RunStatistics.Count("countdown", RunStatus.RUNNING, 2));
  }

  private static String shown(RunSummary run) {
    return run.workflowId() + " " + run.status();
  }

  private static List<String> listed(TestCluster three, RunFilter filter) {
    return three.engine(2).views().list(filter).runs().stream()
        .map(EarlierRunsTest::shown)
        .toList();
  }

  private static List<String> search(TestCluster three, RunFilter filter) {
    RunMatches page =
        ((Answer.Matches)
                three
                    .engine(2)
                    .views()
                    .answer(new Request.Search(RunSearch.ALL.withFilter(filter))))
            .page();
    assertThat(page.total()).isEqualTo(page.matches().size());
    return page.matches().stream().map(match -> shown(match.run())).toList();
  }

  @Test
  void anEarlierRunIsDescribedByItsNumberAndHasItsWholeJournal() {
    TestCluster three = counted(1);
    RunSummary earlier = runs(three, 10).getFirst();

    Answer answer = three.engine(3).views().answer(new Request.Describe("w", earlier.run()));
    RunDescription run = ((Answer.Described) answer).description();
    assertThat(run.summary()).isEqualTo(earlier);
    assertThat(run.variables()).containsEntry("left", "1499");
    List<HistoryEntry> journal = new ArrayList<>();
    String token = earlier.run() + ".";
    do {
      HistoryPage page = Objects.requireNonNull(three.engine(3).views().history("w", token));
      journal.addAll(page.entries());
      token = page.nextPageToken();
    } while (!token.isEmpty());
    assertThat(journal).hasSize(1_501);
    assertThat(journal.getLast().kind()).isEqualTo("continued-as-new");

    assertThat(three.engine(3).views().answer(new Request.Describe("other", earlier.run())))
        .isInstanceOfSatisfying(
            Answer.Refused.class,
            refused -> assertThat(refused.message()).contains("has no run " + earlier.run()));
    assertThat(three.engine(3).views().history("other", earlier.run() + ".")).isNull();
    assertThatThrownBy(() -> three.engine(3).views().history("w", "x"))
        .isInstanceOf(RefusedException.class);
  }

  @Test
  void journalPaginationStaysOnOneRun() {
    TestCluster three = counted(1);
    long first = runs(three, 10).getFirst().run();
    HistoryPage page = Objects.requireNonNull(three.engine(2).views().history("w", first + "."));
    assertThat(page.nextPageToken()).startsWith(first + ".");

    HistoryPage next =
        Objects.requireNonNull(three.engine(2).views().history("w", page.nextPageToken()));
    assertThat(next.entries().getFirst().position())
        .isEqualTo(page.entries().getLast().position() + 1);
  }
}
