package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.payload.IncomingJson;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.UnknownProperties;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the result of one side effect, computation or child.
 *
 * <p>The run's owner decodes a value before it records it, and records a failure instead if it
 * cannot. A recorded value that a replica cannot decode was therefore written by different code,
 * and blocks the replica.
 */
final class ResultCodec<T extends @Nullable Object> {
  private final RunEnvironment context;
  private final String kind;
  private final String name;
  private final Type type;
  private final boolean fromWorker;
  private final BooleanSupplier allowsNull;

  /** The result that {@link #encode} has verified, and its decoded value. */
  private @Nullable Result verifiedResult;

  private @Nullable Object verifiedValue;

  /** Creates the codec; {@code kind} and {@code name} identify the operation in messages. */
  ResultCodec(RunEnvironment context, String kind, String name, Type type) {
    this(context, kind, name, type, false, () -> false);
  }

  ResultCodec(
      RunEnvironment context,
      String kind,
      String name,
      Type type,
      boolean fromWorker,
      BooleanSupplier allowsNull) {
    this.allowsNull = allowsNull;
    this.fromWorker = fromWorker;
    this.context = context;
    this.kind = kind;
    this.name = name;
    this.type = type;
  }

  /**
   * Returns the result to record: the value, or a failure if it is too large or cannot be written
   * and read back.
   */
  Result encode(String what, @Nullable T value) {
    // A side effect has already happened, so lost state must not turn it into a failure.
    Result result =
        context.encodeResult(
            kind.equals("effect") ? context.payloads() : context.checkedPayloads(),
            what,
            type,
            value);
    if (result instanceof Result.Value encoded) {
      try {
        setVerified(result, read(encoded));
      } catch (Throwable unreadable) {
        // Includes errors from the value's own code.
        return kind.equals("effect") && failsOnlyOnSetterlessProperty(encoded)
            ? result
            : context.toFailure(unreadable);
      }
    }
    return result;
  }

  /**
   * Returns the result to record for JSON that an operator has written. It must be what the type
   * would write: a forgotten amount would silently be read as zero, and a number as a time in 1970.
   *
   * @throws PayloadException if the JSON does not fit the type
   */
  Result.Value encodeSupplied(byte[] json) {
    String what = "the result of step " + name;
    boolean isNull = Payloads.ofRequests().decode(what, Object.class, json) == null;
    Object value = context.decoder().decode(what, type, json);
    if (type == Void.class ? !isNull : isNull && value == null && !allowsNull.getAsBoolean()) {
      throw new PayloadException(
          "step "
              + name
              + (isNull
                  ? " needs a result of type " + type.getTypeName()
                  : " returns nothing, so it takes no result"));
    }
    byte[] canonical = context.payloads().encode(what, type, value);
    List<String> unknown = UnknownProperties.pathsOnlyIn(json, canonical);
    List<String> missing = UnknownProperties.pathsOnlyIn(canonical, json);
    if (!unknown.isEmpty() || !missing.isEmpty()) {
      throw new PayloadException(
          what
              + " does not fit "
              + type.getTypeName()
              + (unknown.isEmpty() ? "" : "; unknown properties: " + unknown)
              + (missing.isEmpty() ? "" : "; missing properties: " + missing));
    }
    String conversion =
        IncomingJson.findConversion(
            json, canonical, !context.services().config().envelopes().areSecret());
    // Clients write some enums differently.
    if (conversion != null
        && IncomingJson.findConversion(json, Payloads.ofRequests().encode(what, type, value), false)
            != null) {
      throw new PayloadException(
          what + " is not what " + type.getTypeName() + " would write: " + conversion);
    }
    IncomingJson.check(what, type, json);
    Result.Value result = new Result.Value(canonical);
    var _ = read(result);
    return result;
  }

  /**
   * Like {@link #encodeSupplied}, but errors of the value's own class cannot reach the workflow.
   */
  void checkSupplied(byte[] json) {
    try {
      var _ = encodeSupplied(json);
    } catch (PayloadException | Incarnation.ThreadDiscarded expected) {
      throw expected;
    } catch (Throwable failed) {
      throw new PayloadException("reading the result threw " + failed.getClass().getName());
    }
  }

  /** Whether this build can decode a result without blocking. */
  boolean canRead(Result.Value value) {
    try {
      var _ = read(value);
      return true;
    } catch (PayloadException _) {
      return false;
    }
  }

  /** The result's type, as shown to an operator who supplies it. */
  String typeName() {
    return type == Void.class ? "void" : type.getTypeName();
  }

  /** Remembers the value that was decoded from a result that is about to be recorded. */
  void setVerified(Result result, @Nullable Object value) {
    verifiedValue = value;
    verifiedResult = result;
  }

  /**
   * Returns the value of a recorded result, or throws its failure. Behaves identically on every
   * replica.
   */
  @SuppressWarnings({
    "unchecked",
    "NullAway",
    "ReferenceEquality"
  }) // written as T; null only if T may be
  T decodeOrThrow(Result result) {
    return switch (result) {
      case Result.Value value -> {
        context.branch().incarnation().chargeJsonBytes(value.json().length);
        Object decoded = result == verifiedResult ? verifiedValue : readOrBlock(value);
        if (decoded == null && type != Void.class && kind.equals("effect")) {
          new StoredValues(context).checkNullResult(name);
        }
        String dataLoss =
            result == verifiedResult && !fromWorker
                ? null
                : new StoredValues(context)
                    .findLossInResult(type, decoded, value.json(), fromWorker);
        if (dataLoss != null) {
          throw new UnreadableHistory(context, "the result of " + kind + " " + name, dataLoss)
              .block();
        }
        yield (T) decoded;
      }
      case Result.Failure failure -> throw RunEnvironment.toException(kind + " " + name, failure);
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      case Result.Unknown _ ->
          throw new OutcomeUnknownException(
              kind
                  + " "
                  + name
                  + " was begun, and nobody can tell how it ended; it may run at most once, so it is not repeated");
    };
  }

  /**
   * Earlier formats skip such a property. Its effect must not become a failure, so the value is
   * recorded, and blocks the run until its class is fixed.
   */
  private boolean failsOnlyOnSetterlessProperty(Result.Value value) {
    if (!context.has(RecordedRule.LOSSLESS_VALUES)) {
      return false;
    }
    try {
      var _ =
          Payloads.of(RecordedRule.DECLARED_TYPES.since())
              .decodeResult(() -> name, type, value.json());
      return true;
    } catch (RuntimeException | Error _) {
      return false;
    }
  }

  private @Nullable Object read(Result.Value value) {
    return (fromWorker ? context.decoder() : context.decoder().trusted())
        .decodeResult(() -> "the outcome of " + kind + " " + name, type, value.json());
  }

  private @Nullable Object readOrBlock(Result.Value value) {
    try {
      return read(value);
    } catch (PayloadException unreadable) {
      String reason = String.valueOf(unreadable.getMessage());
      if (fromWorker && reason.contains("] instead of [")) {
        reason +=
            "; if the worker's properties are not needed, annotate the class with @JsonIgnoreProperties(ignoreUnknown = true)";
      }
      UnreadableHistory history =
          new UnreadableHistory(context, "the result of " + kind + " " + name, reason);
      if (context.has(RecordedRule.READABLE_RESULTS)) {
        throw history.block();
      }
      // Releases before 0.4.0 recorded values that they could not decode, and passed this exception
      // to the code.
      history.blockUnlessRecorded();
      throw unreadable;
    }
  }
}
