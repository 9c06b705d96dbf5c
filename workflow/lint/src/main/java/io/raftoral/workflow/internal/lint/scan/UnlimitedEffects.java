package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.CatchFlow;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Finds plain API side effects without a time limit. Only a single expression from {@code
 * sideEffect(…)} to {@code call()} is checked, because other code may complete a stored effect.
 */
final class UnlimitedEffects {
  private static final int UNKNOWN = -1;

  private UnlimitedEffects() {}

  static List<CatchRules.Violation> in(Declared method) {
    CatchFlow flow = new CatchFlow(method.method().code().orElseThrow());
    return IntStream.range(0, flow.code.size())
        .filter(at ->
            flow.code.get(at) instanceof InvokeInstruction call
                && call.owner().name().equalsString("io/raftoral/workflow/WorkflowContext")
                && call.name().equalsString("sideEffect")
                && isCalledWithoutLimit(flow.code.subList(at + 1, flow.code.size())))
        .mapToObj(at ->
            new CatchRules.Violation(
                Rule.WAIT,
                flow.line(at),
                "a side effect has no time limit",
                "add .withTimeout(Duration.ofSeconds(10)) or withHeartbeatTimeout"))
        .toList();
  }

  /** Follows the effect that is on top of the operand stack when the code starts. */
  private static boolean isCalledWithoutLimit(List<CodeElement> code) {
    int valuesAbove = 0;
    for (CodeElement each : code) {
      if (each instanceof InvokeInstruction call
          && call.owner().name().equalsString("io/raftoral/workflow/Effect")
          && call.typeSymbol().parameterCount() == valuesAbove) {
        if (call.name().stringValue().matches("call|name|with.*Timeout")) {
          return call.name().equalsString("call");
        }
        valuesAbove = 0;
      } else if (each instanceof Instruction instruction) {
        valuesAbove = valuesAfter(instruction, valuesAbove);
        if (valuesAbove == UNKNOWN) {
          return false;
        }
      }
    }
    return false;
  }

  /** Handles the instructions of ordinary arguments, as long as they leave the effect alone. */
  private static int valuesAfter(Instruction instruction, int values) {
    return switch (instruction) {
      case InvokeInstruction call ->
          afterCall(call.typeSymbol(), call.opcode() == Opcode.INVOKESTATIC ? values : values - 1);
      case InvokeDynamicInstruction dynamic -> afterCall(dynamic.typeSymbol(), values);
      default ->
          switch (instruction.opcode().kind()) {
            case CONSTANT, LOAD, NEW_OBJECT -> values + 1;
            case TYPE_CHECK, CONVERT, NEW_REF_ARRAY -> values > 0 ? values : UNKNOWN;
            default ->
                switch (instruction.opcode()) {
                  case GETSTATIC -> values + 1;
                  case GETFIELD -> values > 0 ? values : UNKNOWN;
                  case DUP -> values > 0 ? values + 1 : UNKNOWN;
                  case AASTORE -> values >= 3 ? values - 3 : UNKNOWN;
                  default -> UNKNOWN;
                };
          };
    };
  }

  private static int afterCall(MethodTypeDesc type, int values) {
    int left = values - type.parameterCount();
    return left < 0 ? UNKNOWN : type.returnType().equals(ConstantDescs.CD_void) ? left : left + 1;
  }
}
