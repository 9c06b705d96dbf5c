package io.raftoral.workflow.base;

import java.lang.StackWalker.StackFrame;
import java.util.List;
import java.util.regex.Pattern;

/** Where the application's own code is on a thread's stack: what people look for in a report. */
public final class ApplicationFrames {
  /** What the names of woven classes end with that stand beside their originals. */
  public static final String TWIN = "$$Woven";

  /**
   * Replaces {@link #TWIN}, whose length it has, for classes with OpenTelemetry's annotations: its
   * agent ignores names with two dollar signs. Other classes keep their suffix, because journals
   * may contain it.
   */
  public static final String TRACED_TWIN = "$_Woven";

  /** Raftoral between the application and the journal, or the simulated cluster, and the JDK. */
  private static final Pattern LIBRARY =
      Pattern.compile(
          "io\\.raftoral\\.workflow\\.([A-Z]|(engine\\.[a-z]+|annotated|weave|base|payload|wire|client)\\.).*"
              + "|io\\.raftoral\\.simulation\\.junit\\.\\w+(?<!Test)(\\$.*)?|(java|jdk|sun)\\..*");

  private ApplicationFrames() {}

  /**
   * The innermost line of the application on the calling thread, under the name that its author
   * knows; empty if there is none.
   */
  public static String line() {
    List<StackFrame> own =
        StackWalker.getInstance()
            .walk(
                frames ->
                    frames
                        .filter(frame -> !LIBRARY.matcher(frame.getClassName()).matches())
                        .toList());
    // What a compiler or the weaver has added has no line.
    return own.stream()
        .filter(frame -> frame.getLineNumber() > 0)
        .findFirst()
        .or(() -> own.stream().findFirst())
        .map(frame -> shown(frame.toStackTraceElement()))
        .orElse("");
  }

  /** A line of a stack, with the name of the class that its author knows. */
  public static String shown(StackTraceElement frame) {
    return withOriginalNames(frame.toString());
  }

  /** Returns whether this is the name of a woven copy. */
  public static boolean isTwin(String className) {
    return className.endsWith(TWIN) || className.endsWith(TRACED_TWIN);
  }

  /** Replaces the names of woven copies by those of their originals. */
  public static String withOriginalNames(String text) {
    return text.replace(TWIN, "").replace(TRACED_TWIN, "");
  }
}
