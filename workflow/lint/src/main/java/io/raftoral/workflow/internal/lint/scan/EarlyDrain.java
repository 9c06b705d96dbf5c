package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.analysis.StateEvent;
import io.raftoral.workflow.internal.analysis.StateTrace;
import io.raftoral.workflow.internal.bytecode.CatchFlow;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Recognizes an entry method that starts with {@code while (!work.isEmpty())} or the like, for a
 * collection that is still empty, and never returns to that test. The guarded code cannot run.
 */
final class EarlyDrain {
  /**
   * The jump that skips the guarded code if the collection is empty, by the method that tests it.
   */
  private static final Map<String, Opcode> SKIPS =
      Map.of(
          "isEmpty",
          Opcode.IFNE,
          "size",
          Opcode.IFLE,
          "poll",
          Opcode.IFNULL,
          "iterator",
          Opcode.IFEQ);

  private EarlyDrain() {}

  /** Whether the main code's first read of a field is such a test. */
  static boolean isAt(StateTrace exactTrace, StateEvent read) {
    String method = read.in().key();
    if (!exactTrace.entryMethods.contains(method) || !startsEmpty(read)) {
      return false;
    }
    CatchFlow flow = new CatchFlow(read.in().method().code().orElseThrow());
    List<CodeElement> code = flow.code;
    IntPredicate usesField = at -> uses(code.get(at), read);
    int load = IntStream.range(0, code.size()).filter(usesField).findFirst().orElse(-1);
    if (load < 0
        || !(code.get(load + 1) instanceof InvokeInstruction test)
        || exactTrace.steps.methods().stream()
            .filter(each -> each.method().key().equals(method))
            .flatMap(each -> each.calls().keySet().stream())
            .anyMatch(call -> call < load)) {
      return false;
    }
    // The jump follows directly, or after the element or the iterator has been stored.
    int distance = test.name().equalsString("poll") || test.name().equalsString("iterator") ? 8 : 1;
    return code.stream()
        .skip(load + 2L)
        .limit(distance)
        .filter(BranchInstruction.class::isInstance)
        .map(BranchInstruction.class::cast)
        .limit(1)
        .anyMatch(jump ->
            jump.opcode() == SKIPS.get(test.name().stringValue())
                && flow.reachable(flow.indexOf(jump.target()), true, _ -> false).stream()
                    .noneMatch(usesField));
  }

  private static boolean startsEmpty(StateEvent read) {
    List<CodeElement> code =
        read.in().owner().methods().stream()
            .filter(each -> each.methodName().equalsString("<init>"))
            .flatMap(each -> each.code().orElseThrow().elementStream())
            .toList();
    return IntStream.range(1, code.size())
        .anyMatch(at ->
            uses(code.get(at), read)
                && code.get(at - 1) instanceof InvokeInstruction created
                && (created.owner().asInternalName() + created.type())
                    .matches(
                        "java/util/.*[(]I?[)]V|.*/Replicated(List|Map)[(]Ljava/lang/String;[)]V"));
  }

  private static boolean uses(CodeElement element, StateEvent read) {
    return element instanceof FieldInstruction field
        && field.name().equalsString(read.target().name());
  }
}
