package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.support.ApplicationFrames;

/** Replaces the names of {@link Twin} classes in stack traces with the original names. */
final class Traces {
  private Traces() {}

  /** Restores the names in an exception and its causes, and returns the exception. */
  static <X extends Throwable> X cleaned(X thrown) {
    int depth = 0;
    for (Throwable each = thrown; each != null && depth < 20; each = each.getCause(), depth++) {
      clean(each);
    }
    return thrown;
  }

  private static void clean(Throwable thrown) {
    StackTraceElement[] trace = thrown.getStackTrace();
    boolean changed = false;
    for (int i = 0; i < trace.length; i++) {
      StackTraceElement frame = trace[i];
      if (ApplicationFrames.isTwin(frame.getClassName())) {
        String name = ApplicationFrames.withOriginalNames(frame.getClassName());
        trace[i] =
            new StackTraceElement(
                frame.getClassLoaderName(),
                frame.getModuleName(),
                frame.getModuleVersion(),
                name,
                frame.getMethodName(),
                frame.getFileName(),
                frame.getLineNumber());
        changed = true;
      }
    }
    if (changed) {
      thrown.setStackTrace(trace);
    }
  }
}
