package io.raftoral.workflow.base;

import org.jspecify.annotations.Nullable;

/**
 * A redacted exception for logs and traces, used if values are encrypted, because messages can
 * contain them. It keeps the class name, the stack trace and the redacted causes.
 */
public final class DiscreetException extends Exception {
  private static final long serialVersionUID = 1L;

  private static final int MAX_CAUSES = 8;

  private DiscreetException(Throwable thrown, @Nullable Throwable cause) {
    super(thrown.getClass().getName() + " (its message is secret)", cause, false, true);
    setStackTrace(thrown.getStackTrace());
  }

  /** Returns a redacted copy of an exception. */
  public static DiscreetException of(Throwable thrown) {
    return of(thrown, MAX_CAUSES);
  }

  private static DiscreetException of(Throwable thrown, int causes) {
    if (thrown instanceof DiscreetException already) {
      return already;
    }
    Throwable cause = causes == 0 ? null : thrown.getCause();
    return new DiscreetException(thrown, cause == null ? null : of(cause, causes - 1));
  }
}
