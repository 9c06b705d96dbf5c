package io.raftoral.workflow.internal.base;

import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Remembers where a lambda was first passed to the library. Reflection does not reveal which method
 * implements a lambda, but the bytecode before that call does. Thread-safe.
 */
public final class LambdaSites {
  private static final String LAMBDA_SUFFIX = "$$Lambda";

  /** The number of stack frames that are searched for the class that contains the lambda. */
  private static final int MAX_FRAMES = 16;

  private static final ClassValue<AtomicReference<@Nullable List<Call>>> CALLS =
      new ClassValue<>() {
        @Override
        protected AtomicReference<@Nullable List<Call>> computeValue(Class<?> type) {
          return new AtomicReference<>();
        }
      };

  /** A call instruction in a method of the class that contains the lambda. */
  public record Call(String method, String descriptor, int bytecodeIndex, int line) {}

  private LambdaSites() {}

  /** Records the current call stack for a lambda, unless one is recorded. Ignores other objects. */
  public static void record(@Nullable Object code) {
    if (code == null || !code.getClass().isHidden() || CALLS.get(code.getClass()).get() != null) {
      return;
    }
    String host = hostName(code.getClass());
    List<Call> calls =
        StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
            .walk(frames ->
                frames
                    .limit(MAX_FRAMES)
                    .filter(frame -> frame.getClassName().equals(host))
                    .map(frame ->
                        new Call(
                            frame.getMethodName(),
                            frame.getDescriptor(),
                            frame.getByteCodeIndex(),
                            frame.getLineNumber()))
                    .toList());
    CALLS.get(code.getClass()).compareAndSet(null, calls);
  }

  /** Returns the recorded calls for a lambda's class, innermost first; empty if there are none. */
  public static List<Call> calls(Class<?> lambda) {
    List<Call> calls = CALLS.get(lambda).get();
    return calls == null ? List.of() : calls;
  }

  /** Returns the name of the class that contains a lambda, or the name of any other class. */
  public static String hostName(Class<?> type) {
    int suffix = type.getName().indexOf(LAMBDA_SUFFIX);
    return suffix < 0 ? type.getName() : type.getName().substring(0, suffix);
  }
}
