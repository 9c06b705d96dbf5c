package io.raftoral.workflow.engine;

import io.raftoral.workflow.Scheduling;
import io.raftoral.workflow.WorkflowType;
import java.util.stream.Stream;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Base class for scenarios that run once with each branch scheduler. One pass uses the first
 * storage format, where branches run concurrently. The other uses the newest format and {@link
 * Scheduling#COOPERATIVE}, where one branch runs at a time.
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
    TestCluster testCluster =
        super.three(
            Stream.of(types)
                .map(type -> type.withScheduling(Scheduling.COOPERATIVE))
                .toArray(WorkflowType<?, ?>[]::new));
    testCluster.announceAll();
    testCluster.settle();
    return testCluster;
  }
}
