package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftoral.console.Batch.BatchView;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.VariableCondition.Comparison;
import java.util.List;
import java.util.Set;

/**
 * A batch of retries, with their effect. The batch itself only starts the attempts.
 *
 * @param stillFailing the retried runs that have a failing step now, or have failed since
 */
record RetryEffect(@JsonUnwrapped BatchView batch, int stillFailing) {

  static RetryEffect of(RaftoralClient client, Batch batch) {
    RunFilter latest = RunFilter.ALL.withPageSize(RunFilter.MAX_PAGE_SIZE).withNewest();
    RunSearch failing =
        RunSearch.ALL.withFilter(latest.where(RunSearch.FAILING, Comparison.NOT_EQUAL, "\"\""));
    RunSearch failed =
        RunSearch.ALL
            .withFilter(latest)
            .withStatuses(Set.of(RunStatus.FAILED, RunStatus.TIMED_OUT))
            .withEnded(batch.head().startedAt(), null);
    Set<String> recovered = batch.done();
    int retried = recovered.size();
    for (RunSearch search : List.of(failing, failed)) {
      for (RunMatches page = client.search(search); ; page = client.search(search.after(page))) {
        RunRoutes.requireComplete(search, page);
        page.matches().forEach(match -> recovered.remove(match.run().workflowId()));
        if (page.nextPageToken().isEmpty()) {
          break;
        }
      }
    }
    return new RetryEffect(batch.view(), retried - recovered.size());
  }
}
