package io.raftoral.workflow.wire;

import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.base.Texts;
import io.raftoral.workflow.payload.ExceptionFields;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes exceptions for the journal: bounded, and by names and texts alone, so that every
 * replica can make the same of them. An exception's own code says what its message and its cause
 * are, and may fail as well.
 */
final class Thrown {
  /** How many exceptions are kept of a chain of causes: the outermost and the root. */
  static final int MAX_CAUSES = 8;

  /** How many suppressed exceptions are kept. */
  static final int MAX_SUPPRESSED = 8;

  /** Longest message that is kept of a cause or a suppressed exception, in characters. */
  static final int MAX_CAUSE_MESSAGE = 1_000;

  /** How many lines are kept of one exception, and how long each may be. */
  static final int MAX_LINES = 12;

  static final int MAX_LINE = 200;

  /** How much is kept beside the outermost exception's message and fields, in characters. */
  private static final int MAX_CHARS = 32_000;

  /**
   * A cause is worth so much when there is no more room: its class, and the beginning of its
   * message.
   */
  private static final int LEAST_MESSAGE = 200;

  /** How far a chain of causes is followed: some have no end. */
  private static final int MAX_DEPTH = 1_000;

  /** The packages of the engine that call application code or are called by it. */
  private static final List<String> ENGINE =
      Stream.of("cluster", "lifecycle", "limiter", "operation", "quarantine", "replica")
          .map(name -> "io.raftoral.workflow.engine." + name + ".")
          .toList();

  /** Frames between the application's own that explain nothing. */
  private static final List<String> MACHINERY =
      List.of(
          "java.",
          "javax.",
          "jdk.",
          "sun.",
          "com.sun.",
          "io.raftoral.workflow.Workflow.",
          "io.raftoral.workflow.annotated.Invocation",
          "io.raftoral.workflow.annotated.Registration",
          "io.raftoral.workflow.base.",
          "io.raftoral.workflow.payload.",
          "io.raftoral.workflow.engine.runtime.",
          "io.raftoral.workflow.weave.");

  private int left = MAX_CHARS;

  private Thrown() {}

  /** Describes what was thrown, with its causes. */
  static Result.Failure describe(Throwable thrown) {
    return new Thrown().describe(thrown, true);
  }

  private Result.Failure describe(Throwable outermost, boolean first) {
    List<Throwable> chain = chain(outermost);
    Result.Failure made = null;
    // The root first: it is what people look for.
    for (int i = chain.size() - 1; i > 0; i--) {
      made = one(chain.get(i), made, first, false);
    }
    return one(outermost, made, first, first);
  }

  /**
   * It and its causes; of a long chain the first ones and the last, which is what people look for.
   */
  private static List<Throwable> chain(Throwable outermost) {
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    List<Throwable> chain = new ArrayList<>();
    for (Throwable each = outermost;
        each != null && seen.add(each) && seen.size() < MAX_DEPTH;
        each = cause(each)) {
      if (chain.size() == MAX_CAUSES) {
        chain.removeLast();
      }
      chain.add(each);
    }
    return chain;
  }

  /**
   * The next of the chain. What an effect threw is told with the exception that the workflow got
   * for it, not twice.
   */
  private static @Nullable Throwable cause(Throwable thrown) {
    try {
      RecordedException told = told(thrown);
      return told == null ? thrown.getCause() : told.getCause();
    } catch (RuntimeException | Error failed) {
      return null;
    }
  }

  /**
   * What was recorded of the exception for which the engine has thrown this one; null if there is
   * none.
   */
  private static @Nullable RecordedException told(Throwable thrown) {
    return thrown instanceof RaftoralException
            && thrown.getCause() instanceof RecordedException recorded
        ? recorded
        : null;
  }

  private Result.Failure one(
      Throwable thrown, Result.@Nullable Failure cause, boolean withSuppressed, boolean whole) {
    List<String> supertypes = new ArrayList<>();
    if (!(thrown instanceof RecordedException)) {
      for (Class<?> type = thrown.getClass().getSuperclass();
          type != null && type != Throwable.class;
          type = type.getSuperclass()) {
        supertypes.add(type.getName());
      }
    }
    RecordedException told = told(thrown);
    List<String> lines = new ArrayList<>();
    if (told != null) {
      addLines(lines, told);
    }
    addLines(lines, thrown);
    List<Result.Failure> suppressed = new ArrayList<>();
    if (withSuppressed) {
      List<Throwable> all = new ArrayList<>(List.of(thrown.getSuppressed()));
      if (told != null) {
        all.addAll(List.of(told.getSuppressed()));
      }
      for (Throwable each : all) {
        if (suppressed.size() < MAX_SUPPRESSED && left > 0) {
          suppressed.add(describe(each, false));
        }
      }
    }
    String type =
        thrown instanceof RecordedException recorded
            ? recorded.type()
            : thrown.getClass().getName();
    int maxMessage =
        whole ? Result.Failure.MAX_MESSAGE : Math.clamp(left, LEAST_MESSAGE, MAX_CAUSE_MESSAGE);
    String message = Texts.storable(Texts.cut(message(thrown), maxMessage));
    left -= whole ? 0 : message.length();
    return new Result.Failure(
        type,
        message,
        supertypes,
        new Result.Origin(
            lines,
            cause,
            suppressed,
            whole
                ? fields(thrown)
                : withSuppressed ? affordable(fields(thrown)) : Collections.emptySortedMap()));
  }

  /** The fields of a cause, if there is room for them. */
  private SortedMap<String, String> affordable(SortedMap<String, String> fields) {
    int chars =
        fields.entrySet().stream()
            .mapToInt(each -> each.getKey().length() + each.getValue().length())
            .sum();
    if (chars > left) {
      return Collections.emptySortedMap();
    }
    left -= chars;
    return fields;
  }

  private static SortedMap<String, String> fields(Throwable thrown) {
    RecordedException told = told(thrown);
    if (told != null) {
      return new TreeMap<>(told.fields());
    }
    return thrown instanceof RecordedException recorded
        ? new TreeMap<>(recorded.fields())
        : thrown instanceof RaftoralException
            ? Collections.emptySortedMap()
            : ExceptionFields.of(thrown);
  }

  /**
   * Where the engine begins that has called the application: what has called the engine is a thread
   * of whichever kind.
   */
  private static int end(StackTraceElement[] trace) {
    for (int i = trace.length - 1; i > 0; i--) {
      if (isEngine(trace[i].getClassName())) {
        return i;
      }
    }
    return trace.length;
  }

  private static boolean isEngine(String frame) {
    return ENGINE.stream().anyMatch(frame::startsWith)
        || frame.startsWith("io.raftoral.workflow.worker.");
  }

  /** Adds the application's lines, or the first one if there are none. */
  private void addLines(List<String> lines, Throwable thrown) {
    StackTraceElement[] trace;
    try {
      trace = thrown.getStackTrace();
    } catch (RuntimeException | Error failed) {
      return;
    }
    for (StackTraceElement frame : Arrays.asList(trace).subList(0, end(trace))) {
      String line = line(frame);
      // Lambdas have classes of their own, with numbers that differ from one process to the next.
      boolean machinery =
          line.contains("$$Lambda")
              || isBridge(frame, lines)
              || isEngine(line)
              || MACHINERY.stream().anyMatch(line::startsWith);
      if (lines.size() < MAX_LINES && left > 0 && !machinery) {
        left -= line.length();
        lines.add(line);
      }
    }
    if (lines.isEmpty()
        && trace.length > 0
        && !trace[0].getClassName().startsWith("io.raftoral.workflow.engine.")) {
      lines.add(line(trace[0]));
    }
  }

  /** Whether a method of a woven class stands there twice, once without a line of its own. */
  private static boolean isBridge(StackTraceElement frame, List<String> lines) {
    return frame.getLineNumber() < 0
        && !lines.isEmpty()
        && lines.getLast().startsWith(frame.getClassName() + "." + frame.getMethodName() + "(");
  }

  /** Without class loaders and modules: {@code class.method(File.java:12)}. */
  private static String line(StackTraceElement frame) {
    String plain =
        new StackTraceElement(
                frame.getClassName(),
                frame.getMethodName(),
                frame.getFileName(),
                frame.getLineNumber())
            .toString();
    return Texts.storable(Texts.cut(plain, MAX_LINE));
  }

  private static String message(Throwable thrown) {
    try {
      String message = thrown.getMessage();
      return message == null ? "" : message;
    } catch (RuntimeException | Error failed) {
      return "(its message cannot be had: " + failed.getClass().getName() + ")";
    }
  }

  // ------------------------------------------------------------------------------------------- and
  // back

  /** The failure as an exception that prints like the one that was thrown. */
  static RecordedException recorded(Result.Failure failure) {
    Result.Origin origin = failure.origin();
    Result.Failure cause = origin.cause();
    RecordedException made =
        new RecordedException(
            failure.type(),
            failure.supertypes(),
            failure.message(),
            origin.lines().stream().map(Thrown::frame).toList(),
            cause == null ? null : recorded(cause),
            origin.fields());
    origin.suppressed().forEach(each -> made.addSuppressed(recorded(each)));
    return made;
  }

  /** What {@link #line} was made of. */
  private static StackTraceElement frame(String line) {
    int open = line.indexOf('(');
    int dot = open < 0 ? -1 : line.lastIndexOf('.', open);
    if (dot < 0 || !line.endsWith(")")) {
      return new StackTraceElement(line, "", null, -1);
    }
    String place = line.substring(open + 1, line.length() - 1);
    int colon = place.lastIndexOf(':');
    int number = -1;
    if (colon >= 0) {
      try {
        number = Integer.parseInt(place.substring(colon + 1));
      } catch (NumberFormatException none) {
        colon = -1;
      }
    }
    return new StackTraceElement(
        line.substring(0, dot),
        line.substring(dot + 1, open),
        colon < 0 ? place : place.substring(0, colon),
        number);
  }
}
