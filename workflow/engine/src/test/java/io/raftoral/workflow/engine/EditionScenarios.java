package io.raftoral.workflow.engine;

import io.raftoral.workflow.WorkflowType;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Base class for scenarios that run in edition 1 and in {@link SingleAttempts}. */
@ParameterizedClass(name = "edition {0}")
@ValueSource(ints = 3)
abstract class EditionScenarios extends Scenarios {
  @Parameter int edition;

  @Override
  TestCluster three(WorkflowType<?, ?>... types) {
    return edition == 1 ? super.three(types) : threeAnnounced(SingleAttempts::of, types);
  }
}
