package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.internal.support.ClassSource;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.constant.ClassDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a method reference through a compiler-generated wrapper method. Kotlin generates one for
 * null checks, and javac for a lambda such as {@code (checkout, order) -> checkout.run(order)}.
 */
final class Wrappers {
  /** The package of Kotlin's null checks. */
  private static final String KOTLIN = "kotlin/jvm/internal/";

  /** The methods that convert between a Kotlin value class and its underlying value. */
  private static final String KOTLIN_BOX = "box-impl";

  static final String KOTLIN_UNBOX = "unbox-impl";

  /** Marks a stack value that is not a parameter. */
  private static final int NOT_A_PARAMETER = -1;

  private Wrappers() {}

  /** A call of a method. */
  record Call(String owner, String method, String descriptor) {
    private boolean isBoxing() {
      return method.equals(KOTLIN_BOX)
          || method.equals(KOTLIN_UNBOX)
          || owner.startsWith("java/lang/")
              && (method.equals("valueOf") || method.endsWith("Value"));
    }
  }

  /**
   * What a wrapper does.
   *
   * @param resultBox the internal name of the Kotlin value class in which it returns the result
   */
  record Forwarding(Call call, @Nullable String resultBox) {}

  /**
   * Returns the call to which a method forwards its parameters in order, or null if it does
   * anything else.
   *
   * @param className the internal name of the method's class
   */
  static @Nullable Forwarding wrapped(
      @Nullable ClassLoader loader, String className, String method, String descriptor) {
    byte[] bytes = ClassSource.of(loader).bytes(className);
    if (bytes == null) {
      return null;
    }
    return ClassFile.of().parse(bytes).methods().stream()
        .filter(each -> each.methodName().equalsString(method))
        .filter(each -> each.methodType().equalsString(descriptor))
        .findFirst()
        .flatMap(each -> each.code().map(code -> forwardingOf(code, parameterSlots(each))))
        .orElse(null);
  }

  private static @Nullable Forwarding forwardingOf(CodeModel code, List<Integer> parameters) {
    Call targetCall = null;
    String resultBox = null;
    List<Integer> loadedSlots = new ArrayList<>();
    for (CodeElement element : code) {
      switch (element) {
        case LoadInstruction load -> loadedSlots.add(load.slot());
        case ConstantInstruction _ -> loadedSlots.add(NOT_A_PARAMETER);
        case InvokeInstruction invoke -> {
          Call call =
              new Call(
                  invoke.owner().asInternalName(),
                  invoke.name().stringValue(),
                  invoke.type().stringValue());
          if (call.owner.startsWith(KOTLIN)) {
            loadedSlots.clear();
          } else if (!call.isBoxing()) {
            // A bridge method also passes its receiver.
            if (!parameters.contains(0)) {
              loadedSlots.removeIf(slot -> slot == 0);
            }
            if (targetCall != null || !loadedSlots.equals(parameters)) {
              return null;
            }
            targetCall = call;
          } else if (targetCall != null && call.method.equals(KOTLIN_BOX)) {
            resultBox = call.owner;
          }
        }
        case Instruction other when !passesThrough(other) -> {
          return null;
        }
        default -> {}
      }
    }
    return targetCall == null ? null : new Forwarding(targetCall, resultBox);
  }

  /** Whether it casts, drops or returns the value on the stack, or loads Kotlin's {@code Unit}. */
  private static boolean passesThrough(Instruction instruction) {
    return switch (instruction.opcode()) {
      case CHECKCAST, POP, POP2, GETSTATIC -> true;
      default -> instruction instanceof ReturnInstruction;
    };
  }

  private static List<Integer> parameterSlots(MethodModel method) {
    List<Integer> slots = new ArrayList<>();
    int slot = method.flags().has(AccessFlag.STATIC) ? 0 : 1;
    for (ClassDesc parameter : method.methodTypeSymbol().parameterList()) {
      slots.add(slot);
      slot += TypeKind.from(parameter).slotSize();
    }
    return slots;
  }
}
