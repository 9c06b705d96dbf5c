package io.raftoral.workflow.analysis;

import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.analysis.StateEvent.Kind;
import java.util.List;

/**
 * A {@code catch} clause whose {@code try} block waits, or contains a saga (decision 0095).
 *
 * @param exception the name of the caught class
 * @param guardsChildWait whether the block begins by waiting for children, and has no later wait.
 *     What it catches there cannot be the failure of that child or of another step
 */
record CaughtWait(String exception, boolean guardsChildWait) {
  static CaughtWait of(String exception, List<StateEvent> block) {
    List<StateEvent> steps =
        block.stream()
            .filter(each -> each.yields() && !each.what().endsWith(".startChild()"))
            .toList();
    List<StateEvent> otherSteps =
        steps.stream().dropWhile(each -> each.what().equals("ChildWorkflow.result()")).toList();
    return new CaughtWait(
        exception,
        otherSteps.size() < steps.size()
            && otherSteps.stream().noneMatch(each -> each.kind() == Kind.WAIT)
            && !isSubclass(WorkflowFailedException.class, exception));
  }

  boolean catches(Throwable thrown) {
    return isSubclass(thrown.getClass(), exception);
  }

  private static boolean isSubclass(Class<?> type, String name) {
    return type.getName().equals(name)
        || type.getSuperclass() != null && isSubclass(type.getSuperclass(), name);
  }
}
