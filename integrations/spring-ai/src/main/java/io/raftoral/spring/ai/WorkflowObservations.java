package io.raftoral.spring.ai;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationPredicate;
import io.raftoral.agents.ModelCalls;

/**
 * Leaves out what Spring AI observes in workflow code, since every node runs that, and again whenever a run is built anew; a prompt may also
 * wait for a person for days. What the node that acts for the run really asks of models is observed as everywhere.
 */
final class WorkflowObservations implements ObservationPredicate {
  private static final String SPRING_AI = "spring.ai.";

  @Override
  public boolean test(String name, Observation.Context context) {
    return !name.startsWith(SPRING_AI) || !ModelCalls.areRecorded();
  }
}
