package io.raftoral.workflow.internal.support;

import org.jspecify.annotations.Nullable;

/**
 * A redacted exception for logs and traces, used if values are encrypted, because messages can
 * contain those values in plaintext. It keeps the class name, the stack trace and the redacted
 * causes.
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

  private static DiscreetException of(Throwable thrown, int maxCauses) {
    if (thrown instanceof DiscreetException redacted) {
      return redacted;
    }
    Throwable cause = maxCauses == 0 ? null : thrown.getCause();
    return new DiscreetException(thrown, cause == null ? null : of(cause, maxCauses - 1));
  }
}
