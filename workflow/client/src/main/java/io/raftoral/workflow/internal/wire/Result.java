package io.raftoral.workflow.internal.wire;

import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.proto.v1.WorkflowProto;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The result of an operation: a value, a failure or an unknown outcome. */
public sealed interface Result {

  /** The outcome of an effect that may have happened or not. */
  Unknown UNKNOWN = new Unknown();

  /**
   * A returned value.
   *
   * @param json owned by the record
   */
  record Value(byte[] json) implements Result {
    @Override
    public boolean equals(Object other) {
      return other instanceof Value that && Arrays.equals(json, that.json);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(json);
    }
  }

  /**
   * A thrown exception. Types are kept by name, so that every replica sees the same.
   *
   * @param message empty if there was none
   * @param supertypes names of superclasses, nearest first
   * @param origin the stack frames, causes and fields; unknown in runs of the first format
   */
  record Failure(String type, String message, List<String> supertypes, Origin origin)
      implements Result {
    /** Longest message that is kept, in characters. */
    public static final int MAX_MESSAGE = 4_000;

    /** Copies the list. */
    public Failure {
      supertypes = List.copyOf(supertypes);
    }

    /** Creates a failure without stack frames, such as one from the engine itself. */
    public Failure(String type, String message, List<String> supertypes) {
      this(type, message, supertypes, Origin.UNKNOWN);
    }

    /** Describes what was thrown, with its causes and the lines where it happened. */
    public static Failure of(Throwable thrown) {
      return Thrown.describe(thrown);
    }

    /** Returns the type and message. */
    public String text() {
      return message.isEmpty() ? type : type + ": " + message;
    }

    /** Type and message, and those of its causes, in one sentence. */
    public String causes() {
      String text = text();
      if (origin.cause == null) {
        return text;
      }
      // Many exceptions have their cause as their message.
      String cause = origin.cause.text();
      return text.endsWith(cause)
          ? text.substring(0, text.length() - cause.length()) + origin.cause.causes()
          : text + "; caused by " + origin.cause.causes();
    }

    /** Returns this failure, its causes and all their suppressed exceptions. */
    public Stream<Failure> withCauses() {
      return Stream.concat(
          Stream.of(this),
          Stream.concat(Stream.ofNullable(origin.cause), origin.suppressed.stream())
              .flatMap(Failure::withCauses));
    }

    /** Formats this failure and its causes as a stack trace. */
    public String trace() {
      return trace(Set.of());
    }

    /** Like {@link #trace()}, but omits the frames and causes of the given exception classes. */
    public String trace(Set<String> brief) {
      return print(brief, "");
    }

    private String print(Set<String> brief, String indent) {
      StringBuilder out = new StringBuilder(text());
      if (brief.contains(type)) {
        return out.toString();
      }
      origin.lines.forEach(line -> out.append('\n').append(indent).append("\tat ").append(line));
      for (Failure each : origin.suppressed) {
        out.append('\n')
            .append(indent)
            .append("\tSuppressed: ")
            .append(each.print(brief, indent + "\t"));
      }
      if (origin.cause != null) {
        out.append('\n')
            .append(indent)
            .append("Caused by: ")
            .append(origin.cause.print(brief, indent));
      }
      return out.toString();
    }

    /** Attaches this failure to an exception as its cause, if more than a message was recorded. */
    public <X extends Throwable> X explain(X exception) {
      if (!origin.equals(Origin.UNKNOWN)) {
        exception.initCause(Thrown.recorded(this));
      }
      return exception;
    }

    /** Whether it is an exception of the class of this name or of a subclass. */
    public boolean isA(String className) {
      return type.equals(className) || supertypes.contains(className);
    }

    /** Converts this failure to protobuf. */
    public WorkflowProto.Failure encodeFailure() {
      WorkflowProto.Failure.Builder builder =
          WorkflowProto.Failure.newBuilder()
              .setType(type)
              .setMessage(message)
              .addAllSupertypes(supertypes)
              .addAllLines(origin.lines);
      if (origin.cause != null) {
        builder.setCause(origin.cause.encodeFailure());
      }
      origin.suppressed.forEach(each -> builder.addSuppressed(each.encodeFailure()));
      origin.fields.forEach((name, json) ->
          builder.addFields(WorkflowProto.Failure.Field.newBuilder().setName(name).setValue(json)));
      return builder.build();
    }

    /** Converts a failure from protobuf. */
    public static Failure decode(WorkflowProto.Failure failure) {
      TreeMap<String, String> fields = new TreeMap<>();
      failure.getFieldsList().forEach(each -> fields.put(each.getName(), each.getValue()));
      return new Failure(
          failure.getType(),
          failure.getMessage(),
          failure.getSupertypesList(),
          new Origin(
              failure.getLinesList(),
              failure.hasCause() ? decode(failure.getCause()) : null,
              failure.getSuppressedList().stream().map(Failure::decode).toList(),
              fields));
    }
  }

  /**
   * A failure's details, whose total size is bounded.
   *
   * @param lines the application's stack frames, innermost first
   * @param suppressed suppressed exceptions, such as failed compensations
   * @param fields the exception's fields as JSON, by name
   */
  record Origin(
      List<String> lines,
      @Nullable Failure cause,
      List<Failure> suppressed,
      SortedMap<String, String> fields) {
    /** The origin of a failure without recorded details. */
    public static final Origin UNKNOWN = new Origin(List.of(), null, List.of());

    /** Copies lists and map. */
    public Origin {
      lines = List.copyOf(lines);
      suppressed = List.copyOf(suppressed);
      fields = Collections.unmodifiableSortedMap(new TreeMap<>(fields));
    }

    /** Creates the details of an exception without fields. */
    public Origin(List<String> lines, @Nullable Failure cause, List<Failure> suppressed) {
      this(lines, cause, suppressed, Collections.emptySortedMap());
    }
  }

  /** The operation was started, but its outcome is unknown. */
  record Unknown() implements Result {}

  /** Converts a result to protobuf. */
  static WorkflowProto.Result encode(Result result) {
    WorkflowProto.Result.Builder builder = WorkflowProto.Result.newBuilder();
    return switch (result) {
      case Result.Value v -> builder.setValue(UnsafeByteOperations.unsafeWrap(v.json())).build();
      case Result.Failure f -> builder.setFailure(f.encodeFailure()).build();
      case Result.Unknown u ->
          builder.setUnknown(WorkflowProto.Unknown.getDefaultInstance()).build();
    };
  }

  /** Converts a result from protobuf. */
  static Result decode(WorkflowProto.Result result) {
    return switch (result.getKindCase()) {
      case VALUE -> new Result.Value(result.getValue().toByteArray());
      case FAILURE -> Failure.decode(result.getFailure());
      case UNKNOWN -> Result.UNKNOWN;
      case KIND_NOT_SET -> throw new UnknownCommandException("a kind of result");
    };
  }
}
