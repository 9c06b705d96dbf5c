package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.support.ClassSource;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LineNumber;
import java.util.HashSet;
import java.util.Set;

/**
 * Predicts whether workflow code on the current stack will catch an exception that is propagating.
 */
public final class CatchBlocks {
  /**
   * A source line in a {@code try} block. Lines are used because weaving changes bytecode offsets.
   */
  private record GuardedLine(String method, int line, String exception) {}

  private static final ClassValue<Set<GuardedLine>> GUARDED_LINES =
      new ClassValue<>() {
        @Override
        protected Set<GuardedLine> computeValue(Class<?> type) {
          return read(type);
        }
      };

  private CatchBlocks() {}

  /**
   * Whether a {@code catch} block in the innermost saga, branch, handler or entry method matches. A
   * handler of {@code Throwable} does not count, because try-with-resources compiles to one.
   */
  public static boolean willCatch(Throwable thrown) {
    return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
        .walk(frames ->
            frames
                .dropWhile(frame -> frame.getDeclaringClass() != FinallyHook.class)
                .skip(1)
                .takeWhile(frame -> !callsWorkflowCode(frame.getDeclaringClass().getPackageName()))
                .anyMatch(frame -> catches(frame, thrown)));
  }

  private static boolean callsWorkflowCode(String packageName) {
    return packageName.equals("io.raftoral.workflow.internal.annotated")
        || packageName.startsWith("io.raftoral.workflow.internal.engine.");
  }

  private static boolean catches(StackWalker.StackFrame frame, Throwable thrown) {
    Set<GuardedLine> guardedLines = GUARDED_LINES.get(Twin.original(frame.getDeclaringClass()));
    for (Class<?> type = thrown.getClass();
        type != null && type != Throwable.class;
        type = type.getSuperclass()) {
      String name = Twin.original(type).getName().replace('.', '/');
      if (guardedLines.contains(
          new GuardedLine(frame.getMethodName(), frame.getLineNumber(), name))) {
        return true;
      }
    }
    return false;
  }

  private static Set<GuardedLine> read(Class<?> type) {
    Set<GuardedLine> guardedLines = new HashSet<>();
    try {
      byte[] bytes = ClassSource.of(type.getClassLoader()).bytes(type.getName().replace('.', '/'));
      if (bytes != null) {
        for (MethodModel method : ClassFile.of().parse(bytes).methods()) {
          method
              .code()
              .ifPresent(code -> collect(method.methodName().stringValue(), code, guardedLines));
        }
      }
    } catch (IllegalArgumentException | UncheckedIOException unreadable) {
      // Assume that the class catches nothing. At worst, the run is then suspended needlessly.
    }
    return guardedLines;
  }

  private static void collect(String method, CodeModel code, Set<GuardedLine> guardedLines) {
    for (ExceptionCatch handler : code.exceptionHandlers()) {
      boolean inside = false;
      for (CodeElement element : code) {
        if (element instanceof LabelTarget target) {
          inside =
              target.label().equals(handler.tryStart())
                  || inside && !target.label().equals(handler.tryEnd());
        } else if (inside && element instanceof LineNumber line) {
          handler
              .catchType()
              .ifPresent(type ->
                  guardedLines.add(new GuardedLine(method, line.line(), type.asInternalName())));
        }
      }
    }
  }
}
