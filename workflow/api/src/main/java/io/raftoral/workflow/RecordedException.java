package io.raftoral.workflow;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The recorded form of an exception thrown on a node: its class name, message, application stack
 * frames, cause and suppressed exceptions. It prints like the original, and is the cause of the
 * exceptions that clients and workflows receive. Long stack traces and strings are truncated.
 */
public final class RecordedException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The class name of the original exception. */
  private final String type;

  /** The names of the original exception's superclasses. */
  private final ArrayList<String> supertypes;

  /** The original exception's fields as JSON, by field name. */
  private final TreeMap<String, String> fields;

  /**
   * Creates the recorded form of an exception.
   *
   * @param type the class name of the original exception
   * @param supertypes the names of its superclasses, nearest first
   * @param message its message, or empty if it had none
   * @param trace its stack frames, innermost first
   * @param fields its fields as JSON, by field name
   */
  public RecordedException(
      String type,
      List<String> supertypes,
      String message,
      List<StackTraceElement> trace,
      @Nullable RecordedException cause,
      Map<String, String> fields) {
    super(message, cause);
    this.type = type;
    this.supertypes = new ArrayList<>(supertypes);
    this.fields = new TreeMap<>(fields);
    setStackTrace(trace.toArray(StackTraceElement[]::new));
  }

  /** Returns the class name of the original exception. */
  public String type() {
    return type;
  }

  /** Returns the names of the original exception's superclasses, nearest first. */
  public List<String> supertypes() {
    return Collections.unmodifiableList(supertypes);
  }

  /**
   * Returns the original exception's fields as JSON, by field name. A field that is too large or
   * not serializable has the value {@code {"raftoral.omitted":true}}, or the map is empty.
   */
  public Map<String, String> fields() {
    return Collections.unmodifiableMap(fields);
  }

  /** Returns whether the original exception was of exactly the given class. */
  public boolean is(Class<? extends Throwable> thrown) {
    return type.equals(thrown.getName());
  }

  /** Returns whether the original exception was of the given class or a subclass. */
  public boolean isA(Class<? extends Throwable> thrown) {
    return is(thrown) || supertypes.contains(thrown.getName()) || thrown == Throwable.class;
  }

  @Override
  @SuppressWarnings(
      "OverrideThrowableToString") // it stands for an exception of another class, and prints like
  // that
  public String toString() {
    String message = getMessage();
    return message == null || message.isEmpty() ? type : type + ": " + message;
  }
}
