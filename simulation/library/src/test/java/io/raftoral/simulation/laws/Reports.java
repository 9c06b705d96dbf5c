package io.raftoral.simulation.laws;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunWarning;
import java.util.Map;
import java.util.TreeMap;

/** The number of a run's warnings, by kind. */
record Reports(Map<String, Long> counts) {

  static Reports of(RaftoralClient client, RunSummary run) {
    Map<String, Long> counts = new TreeMap<>();
    for (RunWarning warning : client.warnings(run.workflowId(), run.run())) {
      counts.merge(warning.kind(), warning.count(), Long::sum);
    }
    return new Reports(counts);
  }

  long count(String kind) {
    return counts.getOrDefault(kind, 0L);
  }
}
