package io.raftoral.console;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.payload.SearchValues;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/**
 * The runs that need an operator although they have not failed, or not only failed.
 *
 * @param failing the failing steps; empty if they cannot be read
 * @param waiting the runs that wait for an operator, by step
 * @param unsettled the number of open or recently finished runs that have {@link
 *     RunSearch#ATTENTION}
 * @param latestUnsettled a few of those
 */
record AttentionView(
    List<FailingView> failing,
    List<Waiting> waiting,
    long unsettled,
    List<Unsettled> latestUnsettled) {
  private static final int MAX_NAMED_RUNS = 5;

  /** Covers a weekend, because nothing else reports a finished run. */
  private static final Duration RECENT = Duration.ofDays(3);

  record Waiting(String step, long runs) {}

  record Unsettled(String workflow, long run, List<RunWarning> warnings) {}

  static AttentionView of(RaftoralClient client) {
    RunSearch unsettled = having(RunSearch.ATTENTION);
    List<RunMatches> found =
        List.of(
            client.search(unsettled.withStatuses(Set.of(RunStatus.RUNNING))),
            client.search(
                unsettled
                    .withEnded(Instant.now().minus(RECENT), null)
                    .withOrder(RunSearch.Order.ENDED_LAST)));
    return new AttentionView(
        FailingView.ifRecorded(client::failingSteps),
        client.search(having(RunSearch.WAITING).withGroupBy(RunSearch.WAITING)).groups().stream()
            .map(group -> new Waiting(SearchValues.text(group.value()), group.runs()))
            .toList(),
        found.stream().mapToLong(page -> Math.max(0, page.total())).sum(),
        found.stream()
            .flatMap(page -> page.matches().stream())
            .limit(MAX_NAMED_RUNS)
            .map(RunMatches.Match::run)
            .map(run -> new Unsettled(run.workflowId(), run.run(), warnings(client, run)))
            .toList());
  }

  /** Returns the warnings of a listed run, which may have been deleted since. */
  static List<RunWarning> warnings(RaftoralClient client, RunSummary run) {
    try {
      return client.warnings(run.workflowId(), run.run());
    } catch (RefusedException unavailable) {
      return List.of();
    }
  }

  private static RunSearch having(String name) {
    return RunSearch.ALL.withFilter(
        RunFilter.ALL.withPageSize(MAX_NAMED_RUNS).where(name, Comparison.NOT_EQUAL, "\"\""));
  }
}
