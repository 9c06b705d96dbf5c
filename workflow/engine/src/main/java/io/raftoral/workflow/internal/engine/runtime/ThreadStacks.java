package io.raftoral.workflow.internal.engine.runtime;

import io.raftoral.workflow.internal.support.ApplicationFrames;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Interprets the stack traces of threads that run application code. */
public final class ThreadStacks {
  private static final List<String> JDK = List.of("java.", "jdk.", "sun.");

  /** The engine, and the libraries that it calls. */
  private static final List<String> ENGINE =
      List.of(
          "io.raftoral.workflow.internal.engine.cluster.",
          "io.raftoral.workflow.internal.engine.lifecycle.",
          "io.raftoral.workflow.internal.engine.limiter.",
          "io.raftoral.workflow.internal.engine.operation.",
          "io.raftoral.workflow.internal.engine.quarantine.",
          "io.raftoral.workflow.internal.engine.replica.",
          "io.raftoral.workflow.internal.engine.runtime.",
          "io.raftoral.workflow.internal.engine.state.",
          "io.raftoral.workflow.internal.engine.task.",
          "io.raftoral.workflow.internal.base.",
          "io.raftoral.workflow.internal.payload.",
          "io.raftoral.workflow.internal.support.",
          "io.raftoral.workflow.internal.wire.",
          "io.raftoral.proto.",
          "com.google.protobuf.",
          "tools.jackson.");

  private ThreadStacks() {}

  /** Whether a frame belongs to the engine or a library that it calls. */
  public static boolean isEngine(StackTraceElement frame) {
    return ENGINE.stream().anyMatch(frame.getClassName()::startsWith);
  }

  /** Whether the innermost frame outside the JDK is application code. */
  public static boolean isInApplicationCode(StackTraceElement[] stack) {
    return innermostOutsideJdk(stack).filter(frame -> !isEngine(frame)).isPresent();
  }

  /** Whether a virtual thread has not started, or gave up its carrier inside the engine. */
  public static boolean isSuspendedInEngine(StackTraceElement[] stack) {
    return stack.length == 0
        || stack[0].getClassName().equals("java.lang.VirtualThread") && !isInApplicationCode(stack);
  }

  /** Whether the engine is reading the replicated state, which can be slow in any workflow. */
  public static boolean isReadingState(StackTraceElement[] stack) {
    return Arrays.stream(stack)
        .anyMatch(frame ->
            frame.getClassName().startsWith("io.raftoral.workflow.internal.engine.state.store."));
  }

  /** The innermost frame of application code. */
  public static Optional<StackTraceElement> applicationFrame(StackTraceElement[] stack) {
    return Arrays.stream(fromApplicationFrame(stack)).findFirst();
  }

  /** The stack without the JDK and engine frames that application code has called. */
  public static StackTraceElement[] fromApplicationFrame(StackTraceElement[] stack) {
    return Arrays.stream(stack)
        .dropWhile(frame -> isJdk(frame) || isEngine(frame))
        .toArray(StackTraceElement[]::new);
  }

  /** The innermost frame of application code, formatted for a message. */
  public static String location(StackTraceElement[] stack) {
    return applicationFrame(stack).map(ApplicationFrames::shown).orElse("an unknown location");
  }

  private static Optional<StackTraceElement> innermostOutsideJdk(StackTraceElement[] stack) {
    return Arrays.stream(stack).filter(frame -> !isJdk(frame)).findFirst();
  }

  private static boolean isJdk(StackTraceElement frame) {
    return JDK.stream().anyMatch(frame.getClassName()::startsWith);
  }
}
