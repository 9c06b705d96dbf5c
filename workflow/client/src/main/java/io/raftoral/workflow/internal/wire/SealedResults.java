package io.raftoral.workflow.internal.wire;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Result.Failure;
import io.raftoral.workflow.internal.wire.Result.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Seals and opens results. To seal is to encode with the value codec, which usually encrypts; see
 * {@link Envelopes}. A failure's messages and fields are sealed. Its class names stay readable for
 * retry policies, and its stack frames for operators.
 */
public final class SealedResults {
  /** A pseudo-supertype that marks a sealed failure. No real exception has this class. */
  static final String SEALED = "io.raftoral.workflow.Sealed";

  private SealedResults() {}

  /** Seals a result for storage. */
  public static Result seal(Envelopes envelopes, Result result) {
    return switch (result) {
      case Result.Value value ->
          Envelopes.isSealed(value.json()) ? value : new Result.Value(envelopes.seal(value.json()));
      case Failure failure when envelopes.seal() && !failure.supertypes().contains(SEALED) -> {
        List<String> supertypes = new ArrayList<>(failure.supertypes());
        supertypes.add(SEALED);
        yield mapStrings(failure, supertypes, envelopes::seal);
      }
      case Failure failure -> failure;
      case Result.Unknown unknown -> unknown;
    };
  }

  /**
   * Opens a result, or returns it unchanged if it is not sealed.
   *
   * @param what names the result in errors
   * @throws PayloadException if it cannot be opened here
   */
  public static Result open(Envelopes envelopes, String what, Result result) {
    return switch (result) {
      case Result.Value value ->
          Envelopes.isSealed(value.json())
              ? new Result.Value(envelopes.open(what, value.json()))
              : value;
      case Failure failure -> open(envelopes, what, failure);
      case Result.Unknown unknown -> unknown;
    };
  }

  private static Failure open(Envelopes envelopes, String what, Failure failure) {
    return failure.supertypes().contains(SEALED)
        ? mapStrings(
            failure,
            failure.supertypes().stream().filter(name -> !name.equals(SEALED)).toList(),
            text -> envelopes.open(what, text))
        : failure;
  }

  /** Prepares a failure for display. Strings that cannot be opened are marked as encrypted. */
  public static Failure show(Envelopes envelopes, Failure failure) {
    try {
      return open(envelopes, "a failure", failure);
    } catch (PayloadException withoutKey) {
      return mapStrings(
          failure,
          failure.supertypes().stream().filter(name -> !name.equals(SEALED)).toList(),
          Envelopes.NONE::showText);
    }
  }

  /** Redacts a failure for logs, keeping only class names and stack frames. */
  public static Failure redacted(Failure failure) {
    return mapStrings(
        failure,
        failure.supertypes(),
        text -> text.isEmpty() ? text : "(its message is secret: see the workflow's description)");
  }

  private static Failure mapStrings(
      Failure failure, List<String> supertypes, UnaryOperator<String> change) {
    Origin origin = failure.origin();
    TreeMap<String, String> fields = new TreeMap<>();
    origin.fields().forEach((name, json) -> fields.put(name, change.apply(json)));
    Failure cause = origin.cause();
    return new Failure(
        failure.type(),
        change.apply(failure.message()),
        supertypes,
        new Origin(
            origin.lines(),
            cause == null ? null : mapStrings(cause, cause.supertypes(), change),
            origin.suppressed().stream()
                .map(each -> mapStrings(each, each.supertypes(), change))
                .toList(),
            fields));
  }
}
