package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import java.lang.reflect.Type;
import java.util.List;

/** Checks the results of steps that operators write by hand. */
public final class SuppliedValues {
  private SuppliedValues() {}

  /**
   * Returns the form to record. The JSON must have exactly the type's properties, because a
   * forgotten amount would silently be read as zero.
   *
   * @throws PayloadException if the JSON does not fit the type
   */
  public static byte[] canonical(
      Payloads encoder, Payloads decoder, String step, Type type, byte[] json) {
    String what = "the result of step " + step;
    boolean isNull = Payloads.ofRequests().decode(what, Object.class, json) == null;
    if (isNull != (type == Void.class)) {
      throw new PayloadException(
          "step "
              + step
              + (isNull
                  ? " needs a result of type " + type.getTypeName()
                  : " returns nothing, so it takes no result"));
    }
    byte[] canonical = encoder.encode(what, type, decoder.decode(what, type, json));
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
    return canonical;
  }
}
