package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.internal.payload.IncomingJson;
import io.raftoral.workflow.internal.payload.RoundedIntegers;

/** Checks a worker's result before it is recorded. Replay never repeats these checks. */
final class TaskResults {
  private TaskResults() {}

  /**
   * Checks a decodable result.
   *
   * @throws PayloadException if the workflow would probably not receive what the worker meant
   */
  static void check(RunEnvironment context, TaskType<?, ?> type, byte[] input, byte[] result) {
    // A result that uses another build's property names blocks the run when it is read.
    if (!isRenamed(context, type, result)) {
      IncomingJson.checkResult("the result of " + type, type.resultType(), result);
    }
    if (RoundedIntegers.occurIn(result, input)) {
      throw new PayloadException(
          "the result of "
              + type
              + " has an integer of its input rounded to a double. If the worker parses JSON numbers as doubles, it must use values=text");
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
