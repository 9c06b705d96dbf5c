package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.state.model.Outcome.EffectDone;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The input of a side effect, recorded in the journal for operators. The effect runs even if it
 * cannot be recorded.
 */
record RecordedInput(@Nullable Object value) {
  /** The maximum size of the recorded JSON. */
  static final int MAX_BYTES = 4 << 10;

  /**
   * The length to which an oversized value is truncated. A character takes up to three bytes, or
   * two if JSON escapes it with a backslash.
   */
  private static final int TRUNCATED_CHARS = MAX_BYTES / 3 - 50;

  /**
   * Encodes the input as JSON. An oversized input becomes a string with its prefix, and one that
   * cannot be encoded becomes a string with the reason.
   */
  byte[] json(RunEnvironment context, String effect) {

    return switch (context.encodeForDisplay("the input of effect " + effect, value)) {
      case Result.Value encoded when encoded.json().length <= MAX_BYTES -> encoded.json();
      case Result.Value encoded ->
          encodeString(
              context,
              Texts.start(Payloads.text(encoded.json()), TRUNCATED_CHARS)
                  + "… ("
                  + encoded.json().length
                  + " bytes in all)");
      case Result.Failure failure ->
          encodeString(context, Texts.start("not recorded: " + failure.message(), TRUNCATED_CHARS));
      case Result.Unknown _ -> EffectDone.NO_INPUT;
    };
  }

  private static byte[] encodeString(RunEnvironment context, String text) {
    byte[] json =
        context.payloads().encode("the input of an effect", String.class, Texts.storable(text));
    // Control characters take six bytes each in JSON, so the truncated string can still be too
    // long.
    return json.length <= MAX_BYTES
        ? json
        : "\"too long to be recorded\"".getBytes(StandardCharsets.UTF_8);
  }
}
