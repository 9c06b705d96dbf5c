package io.raftoral.workflow.analysis;

import io.raftoral.workflow.analysis.StateEvent.Kind;
import io.raftoral.workflow.analysis.StateEvent.Role;
import io.raftoral.workflow.analysis.StateEvent.Target;
import io.raftoral.workflow.base.ApplicationFrames;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the lines of the main code after which a piece of state no longer changes. {@link
 * StateTrace} numbers calls and events in source order, and a change in a loop counts at the loop's
 * end. Immutable once the trace has ended.
 */
final class CodeOrder {
  private record Line(String className, int number) {}

  private final Map<Line, Integer> firstVisits = new HashMap<>();
  private final Map<Target, Integer> lastChanges = new HashMap<>();
  private int position;

  int position() {
    return position;
  }

  /** Records an instruction of the main code that may be a durable operation, or lead to one. */
  void onInstruction(String owner, int line) {
    firstVisits.putIfAbsent(new Line(owner.replace('/', '.'), line), ++position);
  }

  /** Not every mutation can be seen, so reading a mutable object counts as a change. */
  void onEvent(StateEvent event, boolean isMutable) {
    Role role = event.context().role();
    if ((role == Role.MAIN || role == Role.BRANCH)
        && (event.changes() || isMutable && event.kind() == Kind.READ)) {
      lastChanges.put(event.target(), ++position);
    }
  }

  /** Records that the code since {@code start} may run again: a loop, callback or recursion. */
  void onRepeated(int start) {
    if (start < position) {
      lastChanges.replaceAll((_, last) -> last > start ? position : last);
    }
  }

  /** Whether main code with this stack is past every change of {@code state}. */
  boolean isPastChanges(Set<Target> state, List<StackTraceElement> stack) {
    int reached = 0;
    for (StackTraceElement frame : stack) {
      String className = ApplicationFrames.withOriginalNames(frame.getClassName());
      reached =
          Math.max(
              reached, firstVisits.getOrDefault(new Line(className, frame.getLineNumber()), 0));
    }
    return reached
        > state.stream().mapToInt(each -> lastChanges.getOrDefault(each, 0)).max().orElse(0);
  }
}
