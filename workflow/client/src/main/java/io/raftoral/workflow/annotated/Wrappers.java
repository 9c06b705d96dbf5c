package io.raftoral.workflow.annotated;

import io.raftoral.workflow.bytecode.ClassSource;
import java.lang.invoke.MethodType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a method reference through a compiler-generated wrapper method. Kotlin generates one for
 * null checks, and javac for a lambda such as {@code (checkout, order) -> checkout.run(order)}. The
 * bytecode is parsed by hand, because clients may run on Java 21, which has no class file API.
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
    ClassBytes file = new ClassBytes(bytes);
    ClassBytes.Code code = file.code(method, descriptor);
    return code == null
        ? null
        : call(
            file,
            code.instructions(),
            parameters(code.isStatic(), MethodType.fromMethodDescriptorString(descriptor, loader)));
  }

  private static @Nullable Forwarding call(
      ClassBytes file, ByteBuffer code, List<Integer> parameters) {
    Call targetCall = null;
    String resultBox = null;
    List<Integer> loadedSlots = new ArrayList<>();
    while (code.hasRemaining()) {
      int opcode = code.get() & 0xFF;
      switch (Instruction.of(opcode)) {
        case LOAD -> loadedSlots.add(code.get() & 0xFF);
        case SHORT_LOAD -> loadedSlots.add((opcode - Instruction.FIRST_SHORT_LOAD) % 4);
        case CONSTANT -> {
          loadedSlots.add(NOT_A_PARAMETER);
          code.position(code.position() + Instruction.operands(opcode));
        }
        case CALL -> {
          Call call = file.call(code.getShort() & 0xFFFF);
          code.position(code.position() + Instruction.operands(opcode) - Short.BYTES);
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
        case PASS_THROUGH -> code.position(code.position() + Instruction.operands(opcode));
        case UNSUPPORTED -> {
          return null;
        }
      }
    }
    return targetCall == null ? null : new Forwarding(targetCall, resultBox);
  }

  /** The slots of a method's parameters. */
  private static List<Integer> parameters(boolean isStatic, MethodType type) {
    List<Integer> slots = new ArrayList<>();
    int slot = isStatic ? 0 : 1;
    for (Class<?> parameter : type.parameterList()) {
      slots.add(slot);
      slot += parameter == long.class || parameter == double.class ? 2 : 1;
    }
    return slots;
  }

  /** The categories of JVM instructions that matter in a forwarding method. */
  private enum Instruction {
    LOAD,
    SHORT_LOAD,
    CONSTANT,
    CALL,
    /** Casts, drops or returns the value on the stack, or returns Kotlin's {@code Unit}. */
    PASS_THROUGH,
    UNSUPPORTED;

    /** The opcode of {@code iload_0}, the first load with an implicit slot. */
    static final int FIRST_SHORT_LOAD = 0x1A;

    static Instruction of(int opcode) {
      if (opcode <= 0x14) {
        return CONSTANT;
      }
      if (opcode < FIRST_SHORT_LOAD) {
        return LOAD;
      }
      if (opcode <= 0x2D) {
        return SHORT_LOAD;
      }
      return switch (opcode) {
        case 0xB6, 0xB7, 0xB8, 0xB9 -> CALL;
        case 0x57, 0x58, 0xAC, 0xAD, 0xAE, 0xAF, 0xB0, 0xB1, 0xB2, 0xC0 -> PASS_THROUGH;
        default -> UNSUPPORTED;
      };
    }

    /** How many bytes follow a constant, a call or a pass-through instruction. */
    static int operands(int opcode) {
      return switch (opcode) {
        case 0x10, 0x12 -> 1;
        case 0x11, 0x13, 0x14, 0xB2, 0xB6, 0xB7, 0xB8, 0xC0 -> 2;
        case 0xB9 -> 4;
        default -> 0;
      };
    }
  }
}
