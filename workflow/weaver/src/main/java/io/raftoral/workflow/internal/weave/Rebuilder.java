package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.payload.ExceptionFactory;
import io.raftoral.workflow.internal.payload.ExceptionFields;
import io.raftoral.workflow.internal.payload.ExceptionFields.RestrictedJvmException;
import io.raftoral.workflow.internal.payload.Payloads;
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

  private static final int MAX_LOGGED_TYPES = 1_000;

  private final @Nullable ClassLoader loader;
  private final Payloads payloads;

  /** A stored edition 1 run may have caught the wrapper that it received for a closed package. */
  private final boolean restoresClosedFields;

  /** Finds classes by {@code loader}, null for the JDK's own. */
  Rebuilder(@Nullable ClassLoader loader) {
    this(loader, Payloads.of(RecordedRule.DECLARED_TYPES.since()), false);
  }

  private Rebuilder(@Nullable ClassLoader loader, Payloads payloads, boolean restoresClosedFields) {
    this.restoresClosedFields = restoresClosedFields;
    this.loader = loader;
    this.payloads = payloads;
  }

  /** Returns a rebuilder that reads fields by the rules of a run. */
  Rebuilder forRun(boolean isLossless, boolean withClosedFields) {
    RecordedRule newest = isLossless ? RecordedRule.LOSSLESS_VALUES : RecordedRule.DECLARED_TYPES;
    return new Rebuilder(loader, Payloads.of(newest.since()), withClosedFields);
  }

  /**
   * Returns the rebuilt exception, or {@code failed} if it cannot be rebuilt.
   *
   * @param restoreCauses whether to restore its causes and stack frames; otherwise its cause is
   *     {@code failed}
   */
  Throwable rebuild(SideEffectFailedException failed, boolean restoreCauses) {
    RecordedException recorded =
        failed.getCause() instanceof RecordedException recordedCause ? recordedCause : null;
    Throwable rebuilt =
        restoreCauses && recorded != null
            ? rebuildWithCauses(recorded)
            : instantiate(
                failed.failureType(),
                failed.failureMessage(),
                recorded == null ? null : recorded.fields(),
                failed);
    if (rebuilt == null) {
      warnNotRebuildable(failed.failureType());
      return failed;
    }
    if (restoreCauses) {
      // Append the workflow's frames to those of the side effect.
      rebuilt.setStackTrace(
          Stream.of(rebuilt.getStackTrace(), failed.getStackTrace())
              .flatMap(Stream::of)
              .toArray(StackTraceElement[]::new));
    }
    return rebuilt;
  }

  /** See {@link ExceptionRebuilder#canRebuild}. */
  boolean canRebuild(SideEffectFailedException failed, int format) {
    RecordedException recorded =
        failed.getCause() instanceof RecordedException recordedCause ? recordedCause : null;
    try {
      if (instantiate(
              failed.failureType(),
              failed.failureMessage(),
              recorded == null ? null : recorded.fields(),
              failed)
          == null) {
        return false;
      }
    } catch (RestrictedJvmException restricted) {
      // This method's result is recorded for all replicas, so it must not depend on this JVM.
      // Only this replica blocks: see jvmRestriction.
      LOG.debug("{} can be rebuilt only on other JVMs", failed.failureType(), restricted);
    }
    // Writers of older formats did not check causes and unreadable values, so readers must not.
    boolean strict = RecordedRule.STRICT_REBUILDS.isIn(format);
    return recorded == null
        || !(losesField(recorded, strict) || strict && causeLosesField(recorded));
  }

  private boolean losesField(RecordedException recorded, boolean strict) {
    Class<? extends Exception> type = exceptionClass(recorded.type());
    return type != null
        && (!usable(type, recorded.fields()).equals(recorded.fields())
            || ExceptionFields.losesField(type, recorded.fields(), strict));
  }

  private Map<String, String> usable(Class<?> type, Map<String, String> fields) {
    return restoresClosedFields ? fields : ExceptionFields.omitClosed(type, fields);
  }

  private boolean causeLosesField(RecordedException recorded) {
    return recorded.getCause() instanceof RecordedException cause
        && (losesField(cause, false) || causeLosesField(cause));
  }

  /** See {@link ExceptionRebuilder#jvmRestriction}. */
  @Nullable String jvmRestriction(SideEffectFailedException failed) {
    try {
      if (failed.getCause() instanceof RecordedException recorded) {
        rebuildWithCauses(recorded);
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
    return LOGGED.size() < MAX_LOGGED_TYPES && LOGGED.add(type);
  }

  private void warnNotRebuildable(String type) {
    if (exceptionClass(type) != null && isFirstWarning(type)) {
      LOG.warn(
          "{} cannot be rebuilt from the journal: where a side effect throws it, catch SideEffectFailedException and test"
              + " isA({}.class), or throw your own exception with serializable fields. In a module, open the packages of its fields' classes",
          type,
          type.substring(type.lastIndexOf('.') + 1));
    }
  }

  /**
   * Rebuilds an exception with its frames, causes and suppressed exceptions, or returns null.
   * Nested exceptions that cannot be rebuilt keep their recorded form.
   */
  private @Nullable Throwable rebuildWithCauses(RecordedException recorded) {
    Throwable cause =
        recorded.getCause() instanceof RecordedException recordedCause
            ? rebuildOrKeepRecorded(recordedCause)
            : null;
    Throwable rebuilt =
        instantiate(recorded.type(), recorded.getMessage(), recorded.fields(), cause);
    if (rebuilt != null) {
      rebuilt.setStackTrace(recorded.getStackTrace());
      for (Throwable each : recorded.getSuppressed()) {
        rebuilt.addSuppressed(
            each instanceof RecordedException recordedCause
                ? rebuildOrKeepRecorded(recordedCause)
                : each);
      }
    }
    return rebuilt;
  }

  private Throwable rebuildOrKeepRecorded(RecordedException recorded) {
    Throwable rebuilt = rebuildWithCauses(recorded);
    return rebuilt == null ? recorded : rebuilt;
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

  private @Nullable Throwable instantiate(
      String name,
      @Nullable String message,
      @Nullable Map<String, String> fields,
      @Nullable Throwable cause) {
    Class<? extends Exception> type = exceptionClass(name);
    if (type == null) {
      return null;
    }
    return ExceptionFactory.create(
        type, message, fields, each -> usable(type, each), cause, payloads);
  }
}
