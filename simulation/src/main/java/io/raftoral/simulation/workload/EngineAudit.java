package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.engine.EngineStatus;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Audits an engine after all workflows have ended. Its counters, run lists and digest must agree
 * with each other, with the other nodes, and with the clients' results.
 */
final class EngineAudit {
  private static final int PAGE_SIZE = 7;

  private final WorkflowCluster cluster;
  private final Map<String, RunStatus> finalStatuses;
  private final Map<Long, String> digests = new HashMap<>();

  /**
   * Creates an audit that compares nodes with the clients' results.
   *
   * @param finalStatuses how workflows ended, by id, as clients were told
   */
  EngineAudit(WorkflowCluster cluster, Map<String, RunStatus> finalStatuses) {
    this.cluster = cluster;
    this.finalStatuses = finalStatuses;
  }

  void look(int node, WorkflowEngine engine) {
    List<RunSummary> runs = list(engine, null);
    EngineStatus status = engine.status();
    long ended = runs.stream().filter(run -> run.status().ended()).count();
    expect(node, "open runs", runs.size() - ended, status.openRuns());
    expect(node, "ended runs", ended, status.endedRuns());
    expect(node, "runs that sleep", 0, status.openRuns() == 0 ? status.asleepRuns() : 0);
    expect(node, "runs that cannot go on", 0, status.blockedRuns() + status.stuckRuns());
    expect(node, "effects in flight", 0, status.openRuns() == 0 ? status.effectsInFlight() : 0);
    expect(node, "memory of runs", 0, status.openRuns() == 0 ? status.memory().usedBytes() : 0);
    Map<String, RunStatus> latestStatuses = new TreeMap<>();
    runs.forEach(run -> latestStatuses.put(run.workflowId(), run.status()));
    finalStatuses.forEach(
        (id, end) -> expect(node, "the end of " + id, end, latestStatuses.get(id)));
    List<RunSummary> failed = list(engine, RunStatus.FAILED);
    expect(
        node,
        "failed runs",
        runs.stream().filter(run -> run.status() == RunStatus.FAILED).toList(),
        failed);
    StateImage.Digest digest = engine.stateDigest();
    String earlierDigest = digests.putIfAbsent(digest.index(), digest.toString());
    expect(
        node,
        "the digest at " + digest.index(),
        earlierDigest == null ? digest.toString() : earlierDigest,
        digest.toString());
  }

  static List<RunSummary> list(WorkflowEngine engine, @Nullable RunStatus status) {
    List<RunSummary> runs = new ArrayList<>();
    String token = "";
    do {
      RunPage page =
          engine
              .views()
              .list(RunFilter.ALL.withStatus(status).withPageSize(PAGE_SIZE).withPageToken(token));
      runs.addAll(page.runs());
      token = page.nextPageToken();
    } while (!token.isEmpty());
    return runs;
  }

  private void expect(int node, String what, long expected, long actual) {
    expect(node, what, (Object) expected, (Object) actual);
  }

  private void expect(int node, String what, Object expected, @Nullable Object actual) {
    if (!expected.equals(actual)) {
      cluster.violated(Invariant.I5_SAME_STATE, node, what + " to be " + expected, "" + actual);
    }
  }
}
