package io.raftoral.workflow.internal.payload;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Recreates one exception from its recorded message and fields, whether it was thrown or stored in
 * a value.
 */
public final class ExceptionFactory {
  private ExceptionFactory() {}

  /**
   * Returns the exception, or null if its class cannot be instantiated.
   *
   * @param fields null if none were recorded
   * @param usable selects the fields that may be assigned without calling a constructor
   */
  public static @Nullable Throwable create(
      Class<? extends Exception> type,
      @Nullable String message,
      @Nullable Map<String, String> fields,
      UnaryOperator<Map<String, String>> usable,
      @Nullable Throwable cause,
      Payloads payloads) {
    try {
      Throwable rebuilt =
          fields == null
              ? null
              : ExceptionFields.make(type, message, usable.apply(fields), payloads);
      boolean hasFields = rebuilt != null;
      if (rebuilt == null) {
        rebuilt = make(type, new Class<?>[] {String.class}, message);
      }
      if (rebuilt == null) {
        rebuilt = make(type, new Class<?>[] {String.class, Throwable.class}, message, cause);
      }
      if (rebuilt == null) {
        rebuilt = make(type, new Class<?>[0]);
      }
      if (rebuilt != null
          && !hasFields
          && fields != null
          && !ExceptionFields.restore(rebuilt, fields, payloads)) {
        ValueWarnings.once(
            type.getName(),
            type.getName()
                + " reaches workflow code without some of its field values: a field is not serializable, the fields exceed 64 KiB, or its module is not open."
                + " Do not read those fields there, or throw your own exception with serializable fields from the side effect");
      }
      if (rebuilt != null && rebuilt.getCause() == null && cause != null) {
        tryInitCause(rebuilt, cause);
      }
      return rebuilt;
    } catch (ReflectiveOperationException | LinkageError e) {
      return null;
    }
  }

  static void tryInitCause(Throwable rebuilt, Throwable cause) {
    try {
      rebuilt.initCause(cause);
    } catch (IllegalStateException sealed) {
      // The constructor has already initialized the cause.
    }
  }

  private static @Nullable Throwable make(
      Class<? extends Exception> type, Class<?>[] parameters, @Nullable Object... arguments)
      throws ReflectiveOperationException {
    try {
      Constructor<? extends Exception> constructor = type.getDeclaredConstructor(parameters);
      constructor.setAccessible(true);
      return constructor.newInstance(arguments);
    } catch (NoSuchMethodException | InvocationTargetException | RuntimeException otherwise) {
      return null;
    }
  }
}
