package io.raftoral.workflow.engine;

import io.raftoral.workflow.Scheduling;
import io.raftoral.workflow.WorkflowType;
import java.util.stream.Stream;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Scenarios that run twice: in the first format with a thread per branch, and in the newest
 * cooperatively.
 */
@ParameterizedClass(name = "cooperative: {0}")
@ValueSource(booleans = {false, true})
abstract class SchedulerScenarios extends Scenarios {
  @Parameter boolean cooperative;

  @Override
  TestCluster three(WorkflowType<?, ?>... types) {
    if (!cooperative) {
      return super.three(types);
    }
    TestCluster three =
        super.three(
            Stream.of(types)
                .map(type -> type.withScheduling(Scheduling.COOPERATIVE))
                .toArray(WorkflowType<?, ?>[]::new));
    three.announceAll();
    three.settle();
    return three;
  }
}
