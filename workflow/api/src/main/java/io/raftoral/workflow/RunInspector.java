package io.raftoral.workflow;

import java.util.List;
import java.util.stream.Stream;

/**
 * Finds runs, and reads their status and history. This part of {@link RaftoralClient} changes
 * nothing.
 */
public interface RunInspector {

  /**
   * Returns a run's status and details, reflecting everything acknowledged before the call.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no run has this ID
   */
  RunDescription describe(String id);

  /**
   * Returns the status and details of a specific run of a workflow ID, such as one that has
   * continued as new. Use {@link RunFilter#withWorkflowId} to list the runs of an ID.
   *
   * @param run the run number; see {@link RunSummary#run}
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if the run does not exist or is no
   *     longer retained
   */
  RunDescription describe(String id, long run);

  /**
   * Returns the scheduler of a run: {@link Scheduling#COOPERATIVE} or {@link Scheduling#THREADS}.
   *
   * @param run the run number; see {@link RunSummary#run}
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if the run does not exist or is no
   *     longer retained
   */
  Scheduling scheduling(String id, long run);

  /**
   * Returns the edition that a run has recorded. It is 3, unless the run started before the upgrade
   * to 0.11.0 and keeps older rules.
   *
   * @param run the run number; see {@link RunSummary#run}
   */
  int edition(String id, long run);

  /**
   * Returns the problems that did not fail a run, such as unhandled messages, oldest first.
   *
   * @param run the run number; see {@link RunSummary#run}
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if the run does not exist or is no
   *     longer retained
   */
  List<RunWarning> warnings(String id, long run);

  /**
   * Returns a page of the runs that match a filter, reflecting everything acknowledged before the
   * call. Normally only the last page is partial. If few of very many runs match, the scan stops
   * after half the client's timeout and returns the matches so far; continue with {@link
   * RunPage#nextPageToken}.
   */
  RunPage list(RunFilter filter);

  /**
   * Streams all runs that match a filter, fetching pages lazily. A run that starts or ends during
   * iteration may be omitted.
   */
  default Stream<RunSummary> stream(RunFilter filter) {
    return Pages.contents(
        filter.pageToken(),
        token -> list(filter.withPageToken(token)),
        RunPage::runs,
        RunPage::nextPageToken);
  }

  /**
   * Searches the serving node's index and returns a page of runs with the total match count. The
   * index supports sorting and stays fast with millions of runs. The node builds it in the
   * background on first use, with about 80 bytes of memory per run. Conditions on variables or
   * stuck runs require a scan, which stops after one second and returns the matches so far.
   */
  RunMatches search(RunSearch search);

  /**
   * Returns the steps that are being retried or wait for an operator, grouped by workflow type,
   * step and exception class. The result has the 100 largest groups, largest first.
   *
   * @throws RefusedException until every member runs release 0.10.0 or later
   */
  List<FailingStepGroup> failingSteps();

  /** Like {@link #failingSteps()}, for the latest run of one workflow. */
  List<FailingStepGroup> failingSteps(String id);

  /**
   * Returns the workflow types registered on the serving node, sorted by name, with the messages
   * that their runs accept.
   */
  List<TypeDescription> types();

  /**
   * Returns run counts and recent activity from the serving node, using the same index as {@link
   * #search}.
   *
   * @param seconds the length of the period to report, at most {@value RunStatistics#MAX_SECONDS}
   */
  RunStatistics statistics(int seconds);

  /**
   * Returns a page of a run's journal, reflecting everything acknowledged before the call.
   *
   * @param pageToken the previous page's {@link HistoryPage#nextPageToken}, empty for the first
   *     page of the ID's current run, or a run number and a dot, such as {@code "17."}, for the
   *     first page of that run
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no run has this ID
   */
  HistoryPage history(String id, String pageToken);

  /**
   * Returns a page of a run's journal with at most {@code limit} entries, which is cheaper for the
   * node.
   *
   * @param limit 1 to {@value HistoryPage#MAX_PAGE_SIZE}
   */
  HistoryPage history(String id, String pageToken, int limit);

  /**
   * Streams a run's entire journal, fetching pages lazily.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no run has this ID; thrown when
   *     the stream is consumed
   */
  default Stream<HistoryEntry> history(String id) {
    return Pages.contents(
        "", token -> history(id, token), HistoryPage::entries, HistoryPage::nextPageToken);
  }

  /**
   * Streams the entire journal of a specific run of a workflow ID, such as one that has continued
   * as new.
   */
  default Stream<HistoryEntry> history(String id, long run) {
    return Pages.contents(
        run + ".", token -> history(id, token), HistoryPage::entries, HistoryPage::nextPageToken);
  }

  /**
   * Like {@link #history(String, String, int)}, and also returns which worker executed each task.
   */
  HistoryDetails historyDetails(String id, String pageToken, int limit);

  /**
   * Returns the state of a run's replica on every node, including what blocks it. Unresponsive
   * nodes are marked as such.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no responding node knows the run
   */
  List<RunReplica> replicas(String id);

  /**
   * Returns the stack traces of a run's threads on its owner, for example to diagnose a hanging
   * side effect. The list is empty if the run is only waiting.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no responding node knows the run
   */
  List<RunThread> threads(String id);
}
