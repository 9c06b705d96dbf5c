package io.raftoral.workflow.internal.wire;

import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.payload.ExceptionFields;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts exceptions to bounded records of names and strings, which every replica interprets
 * identically. An exception's {@code getMessage} and {@code getCause} are application code, and may
 * throw.
 */
final class Thrown {
  /**
   * The maximum recorded length of a cause chain. The outermost exceptions and the root cause are
   * kept.
   */
  static final int MAX_CAUSES = 8;

  /** How many suppressed exceptions are kept. */
  static final int MAX_SUPPRESSED = 8;

  /** Longest message that is kept of a cause or a suppressed exception, in characters. */
  static final int MAX_CAUSE_MESSAGE = 1_000;

  /** The maximum number of stack frames per exception. */
  static final int MAX_LINES = 12;

  static final int MAX_LINE = 200;

  /** The character budget for everything except the outermost exception's message and fields. */
  private static final int MAX_CHARS = 32_000;

  /** The message length that a cause keeps even when the budget is exhausted. */
  private static final int MIN_CAUSE_MESSAGE = 200;

  /** Bounds the traversal of a cause chain, which can be endless. */
  private static final int MAX_DEPTH = 1_000;

  /** The packages of the engine that call application code or are called by it. */
  private static final List<String> ENGINE =
      Stream.of("cluster", "lifecycle", "limiter", "operation", "quarantine", "replica")
          .map(name -> "io.raftoral.workflow.internal.engine." + name + ".")
          .toList();

  /** The packages whose frames are omitted. */
  private static final List<String> OMITTED_PREFIXES =
      List.of(
          "java.",
          "javax.",
          "jdk.",
          "sun.",
          "com.sun.",
          "io.raftoral.workflow.Workflow.",
          "io.raftoral.workflow.internal.annotated.AnnotatedCode",
          "io.raftoral.workflow.internal.annotated.Invocation",
          "io.raftoral.workflow.internal.annotated.Registration",
          "io.raftoral.workflow.internal.base.",
          "io.raftoral.workflow.internal.support.",
          "io.raftoral.workflow.internal.payload.",
          "io.raftoral.workflow.internal.engine.runtime.",
          "io.raftoral.workflow.internal.weave.");

  /** Matches the start of the internal packages whose exceptions can reach workflow code. */
  private static final Pattern OWN_EXCEPTION =
      Pattern.compile(
          "^io\\.raftoral\\.workflow\\.internal\\.(?=(engine\\.(operation|replica)|payload|wire)\\.)");

  private static final Pattern MARKER =
      Pattern.compile("io\\.raftoral\\.workflow\\.\\w+(?<!Exception)");

  private int remainingChars = MAX_CHARS;

  private Thrown() {}

  /** Describes what was thrown, with its causes. */
  static Result.Failure describe(Throwable thrown) {
    return new Thrown().describe(thrown, true);
  }

  private Result.Failure describe(Throwable outermost, boolean isMainChain) {
    List<Throwable> chain = chain(outermost);
    Result.Failure result = null;
    // The root cause is the most useful, so it gets the budget first.
    for (int i = chain.size() - 1; i > 0; i--) {
      result = describeOne(chain.get(i), result, isMainChain, false);
    }
    return describeOne(outermost, result, isMainChain, isMainChain);
  }

  /**
   * Returns an exception and its causes. A long chain is reduced to its start and its root cause.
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
   * Returns the next cause. A side effect's exception is merged with its wrapper, so that it does
   * not appear twice.
   */
  private static @Nullable Throwable cause(Throwable thrown) {
    try {
      RecordedException wrapped = wrappedException(thrown);
      return wrapped == null ? thrown.getCause() : wrapped.getCause();
    } catch (RuntimeException | Error failed) {
      return null;
    }
  }

  /** Returns the recorded exception that an engine exception wraps, or null. */
  private static @Nullable RecordedException wrappedException(Throwable thrown) {
    return thrown instanceof RaftoralException
            && thrown.getCause() instanceof RecordedException recorded
        ? recorded
        : null;
  }

  private Result.Failure describeOne(
      Throwable thrown,
      Result.@Nullable Failure cause,
      boolean withSuppressed,
      boolean isOutermost) {
    List<String> supertypes = new ArrayList<>();
    if (thrown instanceof RecordedException recorded) {
      // The engine's markers describe the attempt that failed earlier, and not this one.
      recorded.supertypes().stream()
          .filter(name -> !MARKER.matcher(name).matches())
          .forEach(supertypes::add);
    } else {
      for (Class<?> type = thrown.getClass().getSuperclass();
          type != null && type != Throwable.class;
          type = type.getSuperclass()) {
        supertypes.add(storedName(type));
      }
    }
    RecordedException wrapped = wrappedException(thrown);
    List<String> lines = new ArrayList<>();
    if (wrapped != null) {
      addLines(lines, wrapped);
    }
    addLines(lines, thrown);
    List<Result.Failure> suppressed = new ArrayList<>();
    if (withSuppressed) {
      List<Throwable> all = new ArrayList<>(List.of(thrown.getSuppressed()));
      if (wrapped != null) {
        all.addAll(List.of(wrapped.getSuppressed()));
      }
      for (Throwable each : all) {
        if (suppressed.size() < MAX_SUPPRESSED && remainingChars > 0) {
          suppressed.add(describe(each, false));
        }
      }
    }
    String type =
        thrown instanceof RecordedException recorded
            ? recorded.type()
            : storedName(thrown.getClass());
    int maxMessage =
        isOutermost
            ? Result.Failure.MAX_MESSAGE
            : Math.clamp(remainingChars, MIN_CAUSE_MESSAGE, MAX_CAUSE_MESSAGE);
    String message = Texts.storable(Texts.cut(message(thrown), maxMessage));
    remainingChars -= isOutermost ? 0 : message.length();
    return new Result.Failure(
        type,
        message,
        supertypes,
        new Result.Origin(
            lines,
            cause,
            suppressed,
            isOutermost
                ? fields(thrown)
                : withSuppressed ? fitToBudget(fields(thrown)) : Collections.emptySortedMap()));
  }

  /** Journals name the library's own exceptions without the {@code internal} of their package. */
  private static String storedName(Class<?> type) {
    return OWN_EXCEPTION.matcher(type.getName()).replaceFirst("io.raftoral.workflow.");
  }

  /** Returns the fields of a cause that fit in the remaining space. */
  private SortedMap<String, String> fitToBudget(SortedMap<String, String> fields) {
    SortedMap<String, String> kept = ExceptionFields.shrink(fields, chars(fields) - remainingChars);
    remainingChars -= chars(kept);
    return kept;
  }

  private static int chars(SortedMap<String, String> fields) {
    return fields.entrySet().stream()
        .mapToInt(each -> each.getKey().length() + each.getValue().length())
        .sum();
  }

  private static SortedMap<String, String> fields(Throwable thrown) {
    RecordedException wrapped = wrappedException(thrown);
    if (wrapped != null) {
      return new TreeMap<>(wrapped.fields());
    }
    return thrown instanceof RecordedException recorded
        ? new TreeMap<>(recorded.fields())
        : thrown instanceof RaftoralException
            ? Collections.emptySortedMap()
            : ExceptionFields.of(thrown);
  }

  /**
   * Returns the index of the engine frame that called the application. Later frames depend on the
   * kind of thread.
   */
  private static int engineFrameIndex(StackTraceElement[] trace) {
    for (int i = trace.length - 1; i > 0; i--) {
      if (isEngine(trace[i].getClassName())) {
        return i;
      }
    }
    return trace.length;
  }

  private static boolean isEngine(String frame) {
    return ENGINE.stream().anyMatch(frame::startsWith)
        || frame.startsWith("io.raftoral.workflow.internal.worker.");
  }

  /** Adds the application's stack frames, or the top frame if there are none. */
  private void addLines(List<String> lines, Throwable thrown) {
    StackTraceElement[] trace;
    try {
      trace = thrown.getStackTrace();
    } catch (RuntimeException | Error failed) {
      return;
    }
    int callerStart = lines.size();
    for (StackTraceElement frame : Arrays.asList(trace).subList(0, engineFrameIndex(trace))) {
      String line = line(frame);
      if (callerStart == 0 && isEngine(line)) {
        callerStart = lines.size();
      }
      // The names of lambda classes differ between processes.
      boolean isOmitted =
          line.contains("$$Lambda")
              || isBridge(frame, lines)
              || isEngine(line)
              || OMITTED_PREFIXES.stream().anyMatch(line::startsWith);
      if (lines.size() < MAX_LINES && remainingChars > 0 && !isOmitted) {
        remainingChars -= line.length();
        lines.add(line);
      }
    }
    dropIfRepeated(lines.subList(0, callerStart), lines.subList(callerStart, lines.size()));
    if (lines.isEmpty()
        && trace.length > 0
        && !trace[0].getClassName().startsWith("io.raftoral.workflow.internal.engine.")) {
      lines.add(line(trace[0]));
    }
  }

  /**
   * A side effect's exception gets the frames of the workflow code that called it. It has them
   * already if the body ran on the workflow's thread.
   */
  private static void dropIfRepeated(List<String> body, List<String> caller) {
    // Woven wrappers have no line number, and the body's frames omit them.
    List<String> numbered = caller.stream().filter(line -> line.contains(":")).toList();
    if (!numbered.isEmpty() && Collections.indexOfSubList(body, numbered) >= 0) {
      caller.clear();
    }
  }

  /** Whether this frame is a woven wrapper, which repeats its method without a line number. */
  private static boolean isBridge(StackTraceElement frame, List<String> lines) {
    return frame.getLineNumber() < 0
        && !lines.isEmpty()
        && lines.getLast().startsWith(frame.getClassName() + "." + frame.getMethodName() + "(");
  }

  /** Formats a frame without its class loader and module: {@code class.method(File.java:12)}. */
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

  /** The failure as an exception that prints like the one that was thrown. */
  static RecordedException recorded(Result.Failure failure) {
    Result.Origin origin = failure.origin();
    Result.Failure cause = origin.cause();
    RecordedException result =
        new RecordedException(
            failure.type(),
            failure.supertypes(),
            failure.message(),
            origin.lines().stream().map(Thrown::frame).toList(),
            cause == null ? null : recorded(cause),
            origin.fields());
    origin.suppressed().forEach(each -> result.addSuppressed(recorded(each)));
    return result;
  }

  /** Parses the output of {@link #line}. */
  private static StackTraceElement frame(String line) {
    int open = line.indexOf('(');
    int dot = open < 0 ? -1 : line.lastIndexOf('.', open);
    if (dot < 0 || !line.endsWith(")")) {
      return new StackTraceElement(line, "", null, -1);
    }
    String location = line.substring(open + 1, line.length() - 1);
    int colon = location.lastIndexOf(':');
    int number = -1;
    if (colon >= 0) {
      try {
        number = Integer.parseInt(location.substring(colon + 1));
      } catch (NumberFormatException none) {
        colon = -1;
      }
    }
    return new StackTraceElement(
        line.substring(0, dot),
        line.substring(dot + 1, open),
        colon < 0 ? location : location.substring(0, colon),
        number);
  }
}
