package io.raftoral.spring.ai;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationPredicate;
import io.raftoral.agents.ModelCalls;

/**
 * Suppresses Spring AI's observations in workflow code, which every node and every replay executes,
 * and which can wait for days. The owner's actual model calls are still observed.
 */
final class WorkflowObservations implements ObservationPredicate {
  private static final String SPRING_AI = "spring.ai.";

  @Override
  public boolean test(String name, Observation.Context context) {
    return !name.startsWith(SPRING_AI) || !ModelCalls.areRecorded();
  }
}
