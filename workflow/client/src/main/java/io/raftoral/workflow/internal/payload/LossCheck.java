package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.payload.Codec.Capability;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/** Checks that the JSON of each encoded value restores all of its state. */
final class LossCheck {
  private LossCheck() {}

  /**
   * Refuses a value that would lose state, or logs a warning if the codec does not reject losses.
   */
  static void report(
      Payloads payloads, String what, Type type, @Nullable Object value, byte[] json) {
    String loss = find(payloads, type, value, json);
    if (loss == null) {
      return;
    }
    String message =
        what
            + " does not survive a JSON round trip: "
            + (payloads.has(Capability.FIRST_CHECKS) ? FirstLossMessages.reword(loss) : loss);
    if (payloads.rejectsLoss()) {
      throw new PayloadException(message);
    }
    ValueWarnings.once(loss, message);
  }

  /** Names a field that the JSON does not restore, and the remedy; null if there is none. */
  static @Nullable String find(Payloads payloads, Type type, @Nullable Object value, byte[] json) {
    try {
      return !payloads.has(Capability.LOSSLESS) || type == Void.class
          ? null
          : LostState.find(payloads.trusted(), type, value, json);
    } catch (RuntimeException | Error failed) {
      // For example, another thread has changed an unmarked cache.
      return "the fields of "
          + type.getTypeName()
          + " cannot be compared ("
          + failed.getClass().getName()
          + "); mark those that are not data as transient";
    }
  }
}
