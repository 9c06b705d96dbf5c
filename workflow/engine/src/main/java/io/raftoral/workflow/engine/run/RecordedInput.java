package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.base.Texts;
import io.raftoral.workflow.engine.state.Outcome.EffectDone;
import io.raftoral.workflow.payload.Payloads;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** With what a side effect is called, as the journal keeps it for people. Whatever is wrong with it, the effect runs all the same. */
record RecordedInput(@Nullable Object value) {
  /** How many bytes of it are kept. */
  static final int MAX_BYTES = 4 << 10;

  /** How many characters of a value are kept that is too long: each takes up to three bytes, or two where JSON needs a backslash. */
  private static final int CUT_CHARS = MAX_BYTES / 3 - 50;

  /** JSON of it; a text with its beginning if it is too long, and one that says why if it cannot be written. */
  byte[] json(RunContext context, String effect) {
    if (context.services().capabilities().format() < Format.THIRD) {
      return EffectDone.NO_INPUT;
    }
    return switch (context.payload("the input of effect " + effect, Object.class, value)) {
      case Result.Value written when written.json().length <= MAX_BYTES -> written.json();
      case Result.Value written ->
          text(context, Texts.start(Payloads.text(written.json()), CUT_CHARS) + "… (" + written.json().length + " bytes in all)");
      case Result.Failure unwritten -> text(context, Texts.start("not recorded: " + unwritten.message(), CUT_CHARS));
      case Result.Unknown _ -> EffectDone.NO_INPUT;
    };
  }

  private static byte[] text(RunContext context, String text) {
    byte[] json = context.payloads().encode("the input of an effect", String.class, Texts.storable(text));
    // Characters that JSON writes with six.
    return json.length <= MAX_BYTES ? json : "\"too long to be recorded\"".getBytes(StandardCharsets.UTF_8);
  }
}
