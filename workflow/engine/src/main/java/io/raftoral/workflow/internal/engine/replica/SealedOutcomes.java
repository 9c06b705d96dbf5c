package io.raftoral.workflow.internal.engine.replica;

import com.google.protobuf.ByteString;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.ChildStart;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.SealedResults;
import java.util.function.UnaryOperator;

/**
 * Converts outcomes between their stored form, whose values are <em>sealed</em> (encrypted) by
 * {@link Envelopes}, and the plaintext form that a run's threads compare with their own outcomes.
 */
final class SealedOutcomes {
  private SealedOutcomes() {}

  /**
   * Returns the stored form. Signals and child results are re-encrypted, since the state may hold
   * them under an old key.
   */
  static Outcome seal(Envelopes envelopes, Outcome outcome) {
    return switch (outcome) {
      case Outcome.Received received ->
          new Outcome.Received(
              new Reencryption(envelopes).signal(received.entry()),
              envelopes.seal(received.decodeError()));
      case Outcome.ChildEnded child ->
          new Outcome.ChildEnded(
              child.workflowId(),
              new Reencryption(envelopes).result(child.result()),
              child.status());
      default ->
          mapValues(
              outcome,
              result -> SealedResults.seal(envelopes, result),
              envelopes::sealInput,
              envelopes::seal,
              envelopes::seal);
    };
  }

  /**
   * Returns the plaintext form, which is the same instance if nothing is sealed. Signals stay
   * sealed; they are opened where they are read. References to the payload store are not resolved
   * either; see {@link #mapLarge}.
   *
   * @throws PayloadException if this node cannot decrypt a value
   */
  static Outcome open(Envelopes envelopes, Outcome outcome) {
    if (isPlainStep(outcome)) {
      return outcome;
    }
    UnaryOperator<byte[]> value =
        stored ->
            ValueReference.is(stored)
                ? stored
                : envelopes.open(outcome.kind() + " " + outcome.name(), stored);
    return mapValues(
        outcome,
        result ->
            isReference(result)
                ? result
                : SealedResults.open(envelopes, outcome.kind() + " " + outcome.name(), result),
        value,
        value,
        value);
  }

  static boolean isReference(Result result) {
    return result instanceof Result.Value value && ValueReference.is(value.json());
  }

  /** Replaces the values that may be in the payload store, except for received signals. */
  static Outcome mapLarge(Outcome outcome, UnaryOperator<byte[]> change) {
    return mapValues(
        outcome, result -> mapLarge(result, change), change, change, UnaryOperator.identity());
  }

  @SuppressWarnings("ReferenceEquality") // what did not change is not copied
  static Result mapLarge(Result result, UnaryOperator<byte[]> change) {
    if (!(result instanceof Result.Value value)) {
      return result;
    }
    byte[] changed = change.apply(value.json());
    return changed == value.json() ? result : new Result.Value(changed);
  }

  /**
   * The fast path for most outcomes on every shadow: an assignment or effect with nothing to
   * decrypt.
   */
  static boolean isPlainStep(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Assigned a -> isPlain(a.result());
      case Outcome.EffectDone e ->
          isPlain(e.result()) && e.arguments().length + e.input().length == 0;
      default -> false;
    };
  }

  private static boolean isPlain(Result result) {
    return result instanceof Result.Value value && !Envelopes.isSealed(value.json());
  }

  @SuppressWarnings("ReferenceEquality") // what did not change is not copied
  private static Outcome mapValues(
      Outcome outcome,
      UnaryOperator<Result> results,
      UnaryOperator<byte[]> inputs,
      UnaryOperator<byte[]> messages,
      UnaryOperator<byte[]> otherValues) {
    return switch (outcome) {
      case Outcome.Assigned a -> {
        Result result = results.apply(a.result());
        yield result == a.result() ? a : new Outcome.Assigned(a.variable(), result, a.isChange());
      }
      case Outcome.EffectDone e -> {
        Result result = results.apply(e.result());
        byte[] arguments =
            e.arguments().length == 0
                ? ArgumentFingerprints.UNKNOWN
                : otherValues.apply(e.arguments());
        byte[] input =
            e.input().length == 0 ? Outcome.EffectDone.NO_INPUT : otherValues.apply(e.input());
        yield result == e.result() && arguments == e.arguments() && input == e.input()
            ? e
            : new Outcome.EffectDone(
                e.name(),
                e.attempt(),
                result,
                arguments,
                input,
                e.counts(),
                e.handling(),
                e.worker());
      }
      case Outcome.Computed c -> {
        Result result = results.apply(c.result());
        yield result == c.result() ? c : new Outcome.Computed(c.name(), result);
      }
      case Outcome.Ended e -> {
        Result result = results.apply(e.result());
        yield result == e.result()
            ? e
            : new Outcome.Ended(
                e.status(),
                result,
                e.nextVersion(),
                e.release(),
                e.transfersChildren(),
                e.counts(),
                e.reencrypted());
      }
      case Outcome.Answered a -> {
        Result result = results.apply(a.result());
        yield result == a.result() ? a : new Outcome.Answered(a.requestId(), result);
      }
      // The journal does not store the return value of a branch.
      case Outcome.BranchEnded b -> {
        Result result = b.result() instanceof Result.Value ? b.result() : results.apply(b.result());
        yield result == b.result() ? b : new Outcome.BranchEnded(result);
      }
      case Outcome.ChildEnded c -> {
        Result result = results.apply(c.result());
        yield result == c.result() ? c : new Outcome.ChildEnded(c.workflowId(), result, c.status());
      }
      // The reason for a cancellation is not encrypted, just as when a client cancels a run.
      case Outcome.MessageSent m -> {
        byte[] value = m.isCancel() ? m.value() : messages.apply(m.value());
        yield value == m.value()
            ? m
            : new Outcome.MessageSent(
                m.workflowId(), m.signal(), value, m.validated(), m.refusal());
      }
      case Outcome.TimerFired(var atMs, var action, var supplied) when supplied != null -> {
        byte[] stored = supplied.getValue().toByteArray();
        byte[] value = messages.apply(stored);
        yield value == stored
            ? outcome
            : new Outcome.TimerFired(
                atMs, action, supplied.toBuilder().setValue(ByteString.copyFrom(value)).build());
      }
      case Outcome.ChildStarted c -> {
        ChildStart s = c.start();
        byte[] input = inputs.apply(s.input());
        yield input == s.input()
            ? c
            : new Outcome.ChildStarted(
                new ChildStart(
                    s.workflowId(),
                    s.type(),
                    s.version(),
                    input,
                    s.timeoutMs(),
                    s.onParentClose(),
                    s.queue()));
      }
      case Outcome.Received _,
          Outcome.NothingReceived _,
          Outcome.EffectIntent _,
          Outcome.TimerSet _,
          Outcome.TimerFired _,
          Outcome.TimeRead _,
          Outcome.UuidDrawn _,
          Outcome.LimitReached _,
          Outcome.Cancelled _,
          Outcome.Forked _,
          Outcome.Joined _,
          Outcome.VersionMarked _ ->
          outcome;
    };
  }
}
