package io.raftoral.transactions;

import io.raftoral.workflow.internal.base.Texts;
import java.sql.SQLException;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a transaction fails because of a database error rather than an application exception.
 * The cause is the database's exception. A transactional step that failed this way can safely be
 * retried with the same operation key, as the side effect's next attempt does.
 *
 * <p>Do not list this class in a side effect's {@code notOn}: it also reports a commit in doubt,
 * which only the next attempt resolves. To fail at once on a constraint violation, catch the {@code
 * SQLException} inside the transaction's body, and throw an exception of your own.
 */
public final class TransactionFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private static final Pattern URL_WITH_PASSWORD =
      Pattern.compile(
          "(?i)jdbc:.{0,2000}?((password|passwd|pwd)\\s?=|[\\w/]:[^\\s/]{1,256}@|:\\w+/[^\\s/]{1,256}@)");

  /** Bounds a chain of causes that has a cycle. */
  private static final int MAX_CAUSES = 20;

  /**
   * Creates an exception with a message that identifies the failed transaction, and the database's
   * exception as its cause. A failed step records both, so the password of a JDBC URL is removed
   * from them. A cause that quotes one is replaced by a {@link SQLException} with its state, code
   * and standard JDBC subclass.
   */
  public TransactionFailedException(@Nullable String message, @Nullable Throwable cause) {
    super(message == null ? null : redact(message), redact(cause, MAX_CAUSES));
  }

  private static String redact(String message) {
    return URL_WITH_PASSWORD.matcher(message).find() ? Texts.withoutPasswords(message) : message;
  }

  private static @Nullable Throwable redact(@Nullable Throwable thrown, int depth) {
    if (thrown == null || depth == 0) {
      return thrown;
    }
    String description = thrown.toString();
    Throwable cause = redact(thrown.getCause(), depth - 1);
    if (Objects.equals(cause, thrown.getCause()) && redact(description).equals(description)) {
      return thrown;
    }
    SQLException copy =
        thrown instanceof SQLException failed
            ? copyOf(failed, redact(description), cause)
            : new SQLException(redact(description), cause);
    copy.setStackTrace(thrown.getStackTrace());
    return copy;
  }

  /** Keeps the nearest JDBC class, by which callers tell a transient failure from others. */
  private static SQLException copyOf(
      SQLException failed, String message, @Nullable Throwable cause) {
    Class<?> type = failed.getClass();
    while (!type.getPackageName().equals("java.sql")) {
      type = Objects.requireNonNull(type.getSuperclass());
    }
    try {
      return type.asSubclass(SQLException.class)
          .getConstructor(String.class, String.class, int.class, Throwable.class)
          .newInstance(message, failed.getSQLState(), failed.getErrorCode(), cause);
    } catch (ReflectiveOperationException otherConstructors) {
      return new SQLException(message, failed.getSQLState(), failed.getErrorCode(), cause);
    }
  }
}
