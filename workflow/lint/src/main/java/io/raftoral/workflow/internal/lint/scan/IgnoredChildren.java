package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.analysis.StateEvent;
import io.raftoral.workflow.internal.analysis.StateEvent.Kind;
import io.raftoral.workflow.internal.analysis.StateEvent.Role;
import io.raftoral.workflow.internal.analysis.StateTrace;
import io.raftoral.workflow.internal.bytecode.CatchFlow;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds children that the main code starts without a policy, and whose handle it drops, after its
 * last wait. The parent's return would cancel them at once.
 */
final class IgnoredChildren {
  private IgnoredChildren() {}

  static Stream<StateEvent> in(StateTrace trace) {
    List<StateEvent> main =
        trace.events.stream().filter(each -> each.context().role() == Role.MAIN).toList();
    return main.stream()
        .map(each -> each.context().entry())
        .distinct()
        .flatMap(entry ->
            main.reversed().stream()
                .filter(each -> each.context().entry().equals(entry))
                .takeWhile(each -> !mayOutlastChild(each)))
        .filter(each -> each.kind() == Kind.EFFECT && dropsChild(each));
  }

  /** Other code may find the child by its ID, and so may the next run. */
  private static boolean mayOutlastChild(StateEvent event) {
    return event.kind() == Kind.WAIT
        || event.kind() == Kind.FORK
        || event.kind() == Kind.CONTINUE_AS_NEW;
  }

  private static boolean dropsChild(StateEvent event) {
    CatchFlow flow = new CatchFlow(event.in().method().code().orElseThrow());
    // An event has only a line, so every start on that line has to match.
    List<Integer> starts =
        IntStream.range(0, flow.code.size())
            .filter(at ->
                flow.code.get(at) instanceof InvokeInstruction call
                    && call.name().equalsString("startChild")
                    && call.type().stringValue().endsWith("/ChildWorkflow;")
                    && flow.line(at) == event.line())
            .boxed()
            .toList();
    return !starts.isEmpty() && starts.stream().allMatch(at -> isIgnored(flow, at));
  }

  private static boolean isIgnored(CatchFlow flow, int start) {
    InvokeInstruction call = (InvokeInstruction) flow.code.get(start);
    return !call.type().stringValue().contains("/ParentClosePolicy;")
        && isDropped(flow, start + 1)
        && flow.reachable(start, false, _ -> false).stream()
            .anyMatch(each -> flow.code.get(each) instanceof ReturnInstruction);
  }

  /** Whether the next instruction pops the handle, or stores it where nothing reads it. */
  private static boolean isDropped(CatchFlow flow, int from) {
    int next = from;
    while (!(flow.code.get(next) instanceof Instruction instruction)) {
      next++;
    }
    if (!(instruction instanceof StoreInstruction store)) {
      return instruction.opcode() == Opcode.POP;
    }
    return flow
        .reachable(
            next + 1,
            true,
            each -> flow.code.get(each) instanceof StoreInstruction s && s.slot() == store.slot())
        .stream()
        .noneMatch(each ->
            flow.code.get(each) instanceof LoadInstruction load && load.slot() == store.slot());
  }
}
