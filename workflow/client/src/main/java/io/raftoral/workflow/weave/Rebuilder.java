package io.raftoral.workflow.weave;

import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.payload.ExceptionFields;
import io.raftoral.workflow.payload.ExceptionFields.RestrictedJvmException;
import io.raftoral.workflow.wire.Format;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds a side effect's exception from the class names, messages, fields and stack frames in the
 * journal. Runs of format 1 record no fields, and use a constructor that takes the message or
 * nothing. The active replica also rebuilds the exception, so that all replicas see the same one.
 */
final class Rebuilder {
  private static final Logger LOG = LoggerFactory.getLogger(Rebuilder.class);

  /** The exception classes for which a warning has been logged. */
  private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

  private static final int MAX_SAID = 1_000;

  private final @Nullable ClassLoader loader;

  /** Finds classes by {@code loader}, null for the JDK's own. */
  Rebuilder(@Nullable ClassLoader loader) {
    this.loader = loader;
  }

  /**
   * Returns the rebuilt exception, or {@code failed} if it cannot be rebuilt.
   *
   * @param causes whether to restore its causes and stack frames; otherwise its cause is {@code
   *     failed}
   */
  Throwable rebuild(SideEffectFailedException failed, boolean causes) {
    RecordedException recorded =
        failed.getCause() instanceof RecordedException known ? known : null;
    Throwable made =
        causes && recorded != null
            ? whole(recorded)
            : made(
                failed.failureType(),
                failed.failureMessage(),
                recorded == null ? null : recorded.fields(),
                failed);
    if (made == null) {
      complain(failed.failureType());
      return failed;
    }
    if (causes) {
      // Append the workflow's frames to those of the side effect.
      made.setStackTrace(
          Stream.of(made.getStackTrace(), failed.getStackTrace())
              .flatMap(Stream::of)
              .toArray(StackTraceElement[]::new));
    }
    return made;
  }

  /** See {@link ExceptionRebuilder#canRebuild}. */
  boolean canRebuild(SideEffectFailedException failed, int format) {
    RecordedException recorded =
        failed.getCause() instanceof RecordedException known ? known : null;
    try {
      if (made(
              failed.failureType(),
              failed.failureMessage(),
              recorded == null ? null : recorded.fields(),
              failed)
          == null) {
        return false;
      }
    } catch (RestrictedJvmException restricted) {
      // The answer is recorded for all replicas. This one blocks: see jvmRestriction.
      LOG.debug("{} can be rebuilt only on other JVMs", failed.failureType(), restricted);
    }
    // Writers of older formats did not check causes and unreadable values, so readers must not.
    boolean strict = format >= Format.FIFTH;
    return recorded == null
        || !(losesField(recorded, strict) || strict && causeLosesField(recorded));
  }

  private boolean losesField(RecordedException recorded, boolean strict) {
    Class<? extends Exception> type = exceptionClass(recorded.type());
    return type != null && ExceptionFields.losesField(type, recorded.fields(), strict);
  }

  private boolean causeLosesField(RecordedException recorded) {
    return recorded.getCause() instanceof RecordedException cause
        && (losesField(cause, false) || causeLosesField(cause));
  }

  /** See {@link ExceptionRebuilder#jvmRestriction}. */
  @Nullable String jvmRestriction(SideEffectFailedException failed) {
    try {
      if (failed.getCause() instanceof RecordedException recorded) {
        whole(recorded);
      }
      return null;
    } catch (RestrictedJvmException restricted) {
      return restricted.getMessage();
    }
  }

  boolean hasClass(String name) {
    try {
      Class.forName(name, false, loader);
      return true;
    } catch (ClassNotFoundException | LinkageError missing) {
      return false;
    }
  }

  private static boolean isFirstWarning(String type) {
    return LOGGED.size() < MAX_SAID && LOGGED.add(type);
  }

  private void complain(String type) {
    if (exceptionClass(type) != null && isFirstWarning(type)) {
      LOG.warn(
          "{} cannot be rebuilt from the journal: where a side effect throws it, catch SideEffectFailedException and test"
              + " isA({}.class), or throw your own exception with serializable fields",
          type,
          type.substring(type.lastIndexOf('.') + 1));
    }
  }

  /**
   * Rebuilds an exception with its frames, causes and suppressed exceptions, or returns null.
   * Nested exceptions that cannot be rebuilt keep their recorded form.
   */
  private @Nullable Throwable whole(RecordedException recorded) {
    Throwable cause =
        recorded.getCause() instanceof RecordedException known ? wholeOrRecorded(known) : null;
    Throwable made = made(recorded.type(), recorded.getMessage(), recorded.fields(), cause);
    if (made != null) {
      made.setStackTrace(recorded.getStackTrace());
      for (Throwable each : recorded.getSuppressed()) {
        made.addSuppressed(each instanceof RecordedException known ? wholeOrRecorded(known) : each);
      }
    }
    return made;
  }

  private Throwable wholeOrRecorded(RecordedException recorded) {
    Throwable made = whole(recorded);
    return made == null ? recorded : made;
  }

  private @Nullable Class<? extends Exception> exceptionClass(String name) {
    try {
      Class<?> type = Class.forName(name, true, loader);
      return Exception.class.isAssignableFrom(type) && !Modifier.isAbstract(type.getModifiers())
          ? type.asSubclass(Exception.class)
          : null;
    } catch (ClassNotFoundException | LinkageError otherwise) {
      return null;
    }
  }

  private @Nullable Throwable made(
      String name,
      @Nullable String message,
      @Nullable Map<String, String> fields,
      @Nullable Throwable cause) {
    Class<? extends Exception> type = exceptionClass(name);
    if (type == null) {
      return null;
    }
    try {
      Throwable made =
          fields == null
              ? null
              : ExceptionFields.make(type, message == null ? "" : message, fields);
      boolean hasFields = made != null;
      if (made == null) {
        made = make(type, new Class<?>[] {String.class}, message);
      }
      if (made == null) {
        made = make(type, new Class<?>[] {String.class, Throwable.class}, message, cause);
      }
      if (made == null) {
        made = make(type, new Class<?>[0]);
      }
      if (made != null
          && !hasFields
          && fields != null
          && !ExceptionFields.restore(made, fields)
          && isFirstWarning(name)) {
        LOG.warn(
            "{} reaches workflow code without some of its field values: a field is not serializable, the fields exceed 64 KiB, or its module is not open."
                + " Do not read those fields there, or throw your own exception with serializable fields from the side effect",
            name);
      }
      if (made != null && made.getCause() == null && cause != null) {
        explain(made, cause);
      }
      return made;
    } catch (ReflectiveOperationException | LinkageError e) {
      return null;
    }
  }

  private static void explain(Throwable made, Throwable cause) {
    try {
      made.initCause(cause);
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
