package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Reencrypted;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.SealedResults;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Encrypts stored values with the current key before they are copied to another run. The applier
 * has no keys, so the proposer does this.
 *
 * <p>A value that cannot be decrypted is returned unchanged: the new run may never need it. A
 * failure to encrypt throws {@link PayloadException}, and the caller retries. If new values are not
 * encrypted, nothing changes.
 */
public final class Reencryption {
  /** The most bytes of values in the outcome that continues a run; a command may have 4 MiB. */
  private static final int MAX_CONTINUATION_BYTES = 3 << 20;

  /** An upper bound for the encoding of one signal, without its value. */
  private static final int SIGNAL_OVERHEAD_BYTES = 32;

  private final Envelopes envelopes;

  /** Uses the current key of these envelopes. */
  public Reencryption(Envelopes envelopes) {
    this.envelopes = envelopes;
  }

  /** Returns the re-encrypted input of a run, or {@link Reencrypted#UNCHANGED}. */
  public byte[] replacementOfInput(byte[] stored) {
    byte[] current = value(stored, envelopes::resealInput);
    return Arrays.equals(current, stored) ? Reencrypted.UNCHANGED : current;
  }

  /** Returns a signal whose value uses the current key. */
  public InboxEntry signal(InboxEntry entry) {
    return entry.withValue(value(entry.value(), envelopes::reseal));
  }

  /** Returns an outcome of a journal whose values use the current key. */
  public Outcome outcome(Outcome stored) {
    return envelopes.seal()
        ? orElse(() -> SealedOutcomes.seal(envelopes, decrypted(stored)), stored)
        : stored;
  }

  private Outcome decrypted(Outcome stored) {
    return stored instanceof Outcome.Received received
        ? new Outcome.Received(
            received.entry(), envelopes.open("why a signal was ignored", received.decodeError()))
        : SealedOutcomes.mapLarge(SealedOutcomes.open(envelopes, stored), this::reference);
  }

  private byte[] reference(byte[] stored) {
    return ValueReference.is(stored) ? value(stored, envelopes::reseal) : stored;
  }

  /** Returns the result of a child workflow, encrypted with the current key. */
  Result result(Result stored) {
    if (SealedOutcomes.isReference(stored)) {
      return SealedOutcomes.mapLarge(stored, this::reference);
    }
    return envelopes.seal()
        ? SealedResults.seal(
            envelopes, orElse(() -> SealedResults.open(envelopes, "a result", stored), stored))
        : stored;
  }

  /**
   * Re-encrypts the original start input and the pending signals, which a run passes to its
   * successor when it continues as new. Values that do not fit in the command keep their old key
   * until the next continuation.
   *
   * @param nextInputBytes the size of the continuation's input before encryption
   */
  public Reencrypted forContinuation(StateReader reader, RunInfo run, int nextInputBytes) {
    RunInfo stored = envelopes.seal() ? reader.info(run.slot(), run.run()) : null;
    RunHead head = stored == null ? null : reader.headOrNull(run.slot(), run.run());
    if (stored == null || head == null) {
      return Reencrypted.NONE;
    }
    long[] freeBytes = {MAX_CONTINUATION_BYTES - nextInputBytes * 4L / 3};
    byte[] startInput = replacementOfInput(stored.startInput());
    if (startInput.length > freeBytes[0]) {
      startInput = Reencrypted.UNCHANGED;
    }
    freeBytes[0] -= startInput.length;
    TreeMap<Long, byte[]> signals = new TreeMap<>();
    if (head.requests().pending() > 0) {
      var _ =
          reader.findSignal(
              stored,
              1,
              head.requests().signals(),
              entry -> {
                byte[] current = signal(entry).value();
                if (!Arrays.equals(current, entry.value())
                    && current.length + SIGNAL_OVERHEAD_BYTES <= freeBytes[0]) {
                  freeBytes[0] -= current.length + SIGNAL_OVERHEAD_BYTES;
                  signals.put(entry.sequence(), current);
                }
                return false;
              });
    }
    return Reencrypted.of(startInput, signals);
  }

  private static byte[] value(byte[] stored, UnaryOperator<byte[]> resealing) {
    return orElse(() -> resealing.apply(stored), stored);
  }

  /** Returns the result of {@code work}, or {@code fallback} if a value cannot be decrypted. */
  private static <T> T orElse(Supplier<T> work, T fallback) {
    try {
      return work.get();
    } catch (PayloadException failure) {
      if (Envelopes.isEncryptionFailure(failure) || LargeValues.isOutage(failure)) {
        throw failure;
      }
      return fallback;
    }
  }
}
