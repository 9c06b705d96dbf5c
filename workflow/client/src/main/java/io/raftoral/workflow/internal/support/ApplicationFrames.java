package io.raftoral.workflow.internal.support;

import java.lang.StackWalker.StackFrame;
import java.util.List;
import java.util.regex.Pattern;

/** Finds the application's frames in a stack trace, for error messages. */
public final class ApplicationFrames {
  /**
   * The name suffix of a <em>twin</em>: the copy of a workflow class whose bytecode is woven
   * (rewritten) at registration.
   */
  public static final String TWIN = "$$Woven";

  /**
   * The suffix for classes with OpenTelemetry's annotations, which is as long as {@link #TWIN}. The
   * OpenTelemetry agent ignores names with two dollar signs. Other classes keep their suffix,
   * because journals may contain it.
   */
  public static final String TRACED_TWIN = "$_Woven";

  /** Matches either suffix, after the number that a class's further twins have. */
  private static final Pattern SUFFIXES = Pattern.compile("(\\$_\\d+)?\\$[$_]Woven");

  /** Matches the classes of Raftoral, its simulator and the JDK. */
  private static final Pattern LIBRARY =
      Pattern.compile(
          "io\\.raftoral\\.workflow\\.([A-Z]|internal\\.(engine\\.[a-z]+|annotated|weave|base|spi|support|payload|wire|client)\\.).*"
              + "|io\\.raftoral\\.simulation\\.junit\\.\\w+(?<!Test)(\\$.*)?|(java|jdk|sun)\\..*");

  private ApplicationFrames() {}

  /**
   * Returns the calling thread's innermost application frame, with its original class name; empty
   * if there is none.
   */
  public static String line() {
    List<StackFrame> applicationFrames =
        StackWalker.getInstance()
            .walk(frames ->
                frames.filter(frame -> !LIBRARY.matcher(frame.getClassName()).matches()).toList());
    // Generated methods have no line numbers.
    return applicationFrames.stream()
        .filter(frame -> frame.getLineNumber() > 0)
        .findFirst()
        .or(() -> applicationFrames.stream().findFirst())
        .map(frame -> shown(frame.toStackTraceElement()))
        .orElse("");
  }

  /** Whether a frame is a line of the application's or its libraries' source code. */
  public static boolean isApplicationLine(StackTraceElement frame) {
    return frame.getLineNumber() > 0 && !LIBRARY.matcher(frame.getClassName()).matches();
  }

  /** Formats a stack frame with its original class name. */
  public static String shown(StackTraceElement frame) {
    return withOriginalNames(frame.toString());
  }

  /** Returns whether this is the name of a woven copy. */
  public static boolean isTwin(String className) {
    return className.endsWith(TWIN) || className.endsWith(TRACED_TWIN);
  }

  /** Replaces the names of woven copies by those of their originals. */
  public static String withOriginalNames(String text) {
    return text.contains("Woven") ? SUFFIXES.matcher(text).replaceAll("") : text;
  }
}
