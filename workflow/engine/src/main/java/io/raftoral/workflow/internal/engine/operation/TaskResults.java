package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.internal.payload.PropertyNames;
import io.raftoral.workflow.internal.payload.RoundedIntegers;
import org.slf4j.Logger;

/** Checks a worker's result before it is recorded. Replay never repeats these checks. */
final class TaskResults {
  private static final Logger LOG = QueuedLog.of(TaskResults.class);

  private TaskResults() {}

  /**
   * Rejects a decodable result whose data would not reach the workflow, and logs a suspicious one
   * that may be correct.
   *
   * @param canonical whether this build would write the same JSON, whose names therefore fit
   */
  static void check(
      RunEnvironment context, TaskType<?, ?> type, byte[] input, byte[] result, boolean canonical) {
    // A result that uses another build's property names is not rejected. It is recorded, and blocks
    // the run until the code is fixed.
    if (!canonical
        && !isRenamed(context, type, result)
        && PropertyNames.check("the result of " + type, type.resultType(), result)) {
      LOG.warn(
          "The result of {} of {} has none of the properties of {}, so the workflow receives only zeros and nulls",
          type,
          context.workflowId(),
          type.resultType().getTypeName());
    }
    if (RoundedIntegers.occurIn(result, input)) {
      LOG.warn(
          "The result of {} of {} has an integer of its input rounded to a double. If the worker parses JSON numbers as doubles, it must use values=text",
          type,
          context.workflowId());
    }
  }

  /** Returns whether a result has a property under the name that another build gives it. */
  static boolean isRenamed(RunEnvironment context, TaskType<?, ?> type, byte[] result) {
    return context
            .services()
            .capabilities()
            .deployments()
            .schemas()
            .changes(context.info())
            .checkJson(type.resultType(), result)
        != null;
  }
}
