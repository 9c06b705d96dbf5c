package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.bytecode.PayloadScanner;
import io.raftoral.workflow.internal.weave.HandlerMethod;
import io.raftoral.workflow.internal.weave.RunOfFormat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the behaviour of code and runs from the releases that ignored <em>bridged</em> handlers:
 * the public handlers that a workflow inherits from a package-private class.
 */
final class BridgedHandlers {
  private static final Logger LOG = LoggerFactory.getLogger(Registration.class);

  private BridgedHandlers() {}

  /** Whether a run started in a format that ignores the handler. */
  static boolean isIgnoredIn(WorkflowContext context, TypedHandler handler) {
    return handler.isBridged()
        && context instanceof RunOfFormat run
        && !run.has(RecordedRule.BRIDGED_HANDLERS);
  }

  /** Whether the code takes a message itself, as it had to while bridged handlers were ignored. */
  static boolean isReplaced(Class<?> type, TypedHandler handler) {
    boolean replaced =
        handler.isBridged()
            && handler.kind() != HandlerMethod.Kind.QUERY
            && PayloadScanner.mayReceive(type, handler.name());
    if (replaced) {
      LintWarnings.warn(
          LOG,
          type.getName()
              + " ignores its inherited handler of \""
              + handler.name()
              + "\", because its code may receive that message itself. If it does not, make "
              + handler.method().getDeclaringClass().getSimpleName()
              + " public");
    }
    return replaced;
  }
}
