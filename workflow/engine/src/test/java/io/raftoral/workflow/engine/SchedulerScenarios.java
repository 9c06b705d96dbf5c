package io.raftoral.workflow.engine;

import io.raftoral.workflow.Scheduling;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.base.OldRules;
import java.time.Duration;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Base class for scenarios that run with each branch scheduler. One pass uses the first storage
 * format, where branches run concurrently. The others use the newest format and {@link
 * Scheduling#COOPERATIVE}, where one branch runs at a time, in edition 1 and in {@link
 * SingleAttempts}.
 */
@ParameterizedClass(name = "cooperative: {0}, edition {1}")
@CsvSource("true, 3")
abstract class SchedulerScenarios extends Scenarios {
  @Parameter(0)
  boolean cooperative;

  @Parameter(1)
  int edition;

  /** Sleeps in cancelled code, which later editions allow only in a shield. */
  final void sleepAsCleanup(WorkflowContext context, Duration time) {
    if (edition == 1) {
      context.sleep(time);
    } else {
      context.shielded(() -> context.sleep(time));
    }
  }

  @Override
  TestCluster three(WorkflowType<?, ?>... types) {
    if (!cooperative) {
      return super.three(types);
    }
    return threeAnnounced(
        type -> edition == 1 ? type.withOldRules(OldRules.EDITION_1) : SingleAttempts.of(type),
        types);
  }
}
