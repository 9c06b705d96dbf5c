package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.bytecode.CatchFlow;
import io.raftoral.workflow.internal.support.ClassSource;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Set;

/**
 * Relates the workflow code on the current stack to its {@code catch} and {@code finally} blocks.
 */
public final class CatchBlocks {
  /**
   * A source line in a {@code try} block. Lines are used because weaving changes bytecode offsets.
   */
  private record GuardedLine(String method, int line, String exception) {}

  private record Line(String method, int number) {}

  private record Blocks(Set<GuardedLine> guarded, Set<Line> cleanup) {}

  private static final StackWalker WALKER =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  private static final ClassValue<Blocks> BLOCKS =
      new ClassValue<>() {
        @Override
        protected Blocks computeValue(Class<?> type) {
          return read(Twin.original(type));
        }
      };

  private CatchBlocks() {}

  /**
   * Whether a {@code catch} block in the innermost saga, branch, handler or entry method matches. A
   * handler of {@code Throwable} does not count, because try-with-resources compiles to one.
   */
  public static boolean willCatch(Throwable thrown) {
    return WALKER.walk(frames ->
        frames
            .dropWhile(frame -> frame.getDeclaringClass() != FinallyHook.class)
            .skip(1)
            .takeWhile(frame -> !callsWorkflowCode(frame.getDeclaringClass().getPackageName()))
            .anyMatch(frame -> catches(frame, thrown)));
  }

  /**
   * Whether the caller is in a {@code finally} block, or a {@code catch} that leaves its method.
   */
  public static boolean isCleaningUp() {
    return WALKER.walk(frames -> frames.anyMatch(CatchBlocks::cleansUp));
  }

  private static boolean cleansUp(StackWalker.StackFrame frame) {
    Class<?> type = frame.getDeclaringClass();
    Set<Line> lines =
        type.getClassLoader() == null || callsWorkflowCode(type.getPackageName())
            ? Set.of()
            : BLOCKS.get(type).cleanup;
    return !lines.isEmpty()
        && lines.contains(new Line(frame.getMethodName(), frame.getLineNumber()));
  }

  private static boolean callsWorkflowCode(String packageName) {
    return packageName.equals("io.raftoral.workflow.internal.annotated")
        || packageName.startsWith("io.raftoral.workflow.internal.engine.");
  }

  private static boolean catches(StackWalker.StackFrame frame, Throwable thrown) {
    Set<GuardedLine> guardedLines = BLOCKS.get(frame.getDeclaringClass()).guarded;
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

  private static Blocks read(Class<?> type) {
    Blocks blocks = new Blocks(new HashSet<>(), new HashSet<>());
    try {
      byte[] bytes = ClassSource.of(type.getClassLoader()).bytes(type.getName().replace('.', '/'));
      if (bytes != null) {
        for (MethodModel method : ClassFile.of().parse(bytes).methods()) {
          method.code().ifPresent(code -> collect(method.methodName().stringValue(), code, blocks));
        }
      }
    } catch (IllegalArgumentException | UncheckedIOException unreadable) {
      // Assume that the class catches nothing. At worst, the run is then suspended needlessly.
    }
    return blocks;
  }

  private static void collect(String method, CodeModel code, Blocks blocks) {
    CatchFlow flow = new CatchFlow(code);
    for (ExceptionCatch handler : flow.catches) {
      BitSet block = flow.block(handler);
      boolean leaves =
          block.equals(flow.reachable(flow.indexOf(handler.handler()), false, _ -> false));
      for (int at = 0; at < flow.code.size(); at++) {
        CodeElement element = flow.code.get(at);
        if (element instanceof LineNumber line && flow.covers(handler, at)) {
          handler
              .catchType()
              .ifPresent(type ->
                  blocks.guarded.add(new GuardedLine(method, line.line(), type.asInternalName())));
        } else if (element instanceof InvokeInstruction && leaves && block.get(at)) {
          // The copy of a finally block that runs without an exception has the same lines.
          blocks.cleanup.add(new Line(method, flow.line(at)));
        }
      }
    }
  }
}
