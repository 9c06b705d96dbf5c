package io.raftoral.workflow.internal.bytecode;

import java.lang.classfile.Instruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.HashSet;
import java.util.Set;

/** Finds calls of the workflow API by name, in the methods that {@link MarkerScanner} covers. */
public final class CallScanner {
  /** What a workflow's code calls. Both are true if its class file cannot be read. */
  public record Found(boolean dueTime, boolean saga) {}

  private static final ClassValue<Found> CACHE =
      new ClassValue<>() {
        @Override
        protected Found computeValue(Class<?> type) {
          Set<String> names = new HashSet<>();
          // One visit skips superclasses that are workflows themselves, or belong to a library.
          for (Class<?> each = type;
              each != null && each != Object.class;
              each = each.getSuperclass()) {
            MarkerScanner.visitCode(each, (_, code) -> code.forEach(next -> add(next, names)));
          }
          return new Found(
              names.isEmpty() || names.contains("dueTime"),
              names.isEmpty() || names.contains("saga"));
        }
      };

  private CallScanner() {}

  /** Reads the class files on the first call. */
  public static Found calls(Object code) {
    return CACHE.get(
        code instanceof CodeFingerprint.Written written ? written.type() : code.getClass());
  }

  private static void add(Instruction instruction, Set<String> names) {
    switch (instruction) {
      case InvokeInstruction call -> names.add(call.name().stringValue());
      case InvokeDynamicInstruction site ->
          site.bootstrapArgs().stream()
              .filter(DirectMethodHandleDesc.class::isInstance)
              .forEach(target -> names.add(((DirectMethodHandleDesc) target).methodName()));
      // Tells code without calls from code that is not visible.
      default -> names.add("");
    }
  }
}
