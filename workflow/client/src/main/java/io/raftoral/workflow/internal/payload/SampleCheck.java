package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.internal.payload.Codec.Capability;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.exc.InvalidDefinitionException;

/** Finds out before any run whether a type survives a JSON round trip, by trying a sample of it. */
final class SampleCheck {
  private final Payloads payloads;
  private final Type type;

  SampleCheck(Payloads payloads, Type type) {
    this.payloads = payloads;
    this.type = type;
  }

  /** Returns the problem; empty if there is none, or if no sample can be created. */
  String problem() {
    JavaType valueType = payloads.codec().encoder().constructType(type);
    Object sample = SampleValues.of(type);
    if (payloads.rebuildsClass(valueType.getRawClass())) {
      return "";
    }
    try {
      if (sample != null) {
        return roundTrip(sample, payloads.stableWriter().forType(valueType));
      }
      // Any JSON object reveals whether the type can be decoded at all.
      if (type instanceof Class<?> plain
          && !plain.getName().startsWith("java.")
          && !ApplicationModules.reads(plain)) {
        payloads.codec().encoder().readerFor(valueType).readValue("{}");
      }
      return "";
    } catch (InvalidDefinitionException unusable) {
      return JsonErrors.reason(unusable) + JsonErrors.advice(payloads.codec(), unusable);
    } catch (JacksonException unclear) {
      // The class rejected the sample, which says nothing about real values.
      return "";
    }
  }

  private String roundTrip(Object sample, ObjectWriter writer) {
    byte[] written = writer.writeValueAsBytes(sample);
    Object copy = payloads.trusted().reader(type).readValue(written);
    byte[] again = writer.writeValueAsBytes(copy);
    List<String> lost = SampleValues.lost(sample, copy);
    lost.removeIf(name -> isChangeDeclared(name, sample, copy));
    if (!lost.isEmpty()) {
      return "JSON serialization loses "
          + String.join(", ", lost)
          + "; make it a record, or add the accessors or annotations that Jackson needs"
          + (isAnyMasked(lost, sample)
              ? ". For a getter that alters its field, " + DeclaredChanges.MASK_ADVICE
              : "")
          + UnwrittenFields.LIBRARY_ADVICE;
    }
    if (Arrays.equals(written, again)
        || Payloads.text(written).contains(ExceptionValues.CLASS)
            && new TypedValue(payloads, type, sample).differsOnlyInProperties(written, again)) {
      return "";
    }
    return Payloads.text(written)
        + " is read back as "
        + Payloads.text(again)
        + (sample instanceof Record
            ? "; remove the annotation or code that changes it"
            : "; make it a record");
  }

  private boolean isChangeDeclared(String name, Object sample, Object copy) {
    return payloads.has(Capability.LOSSLESS)
        && BeanFields.of(sample.getClass()).state().stream()
            .anyMatch(field ->
                field.getName().equals(name)
                    && field.getAnnotated().trySetAccessible()
                    && DeclaredChanges.explain(
                        field, sample, copy, payloads.has(Capability.STABLE_SETS)));
  }

  private boolean isAnyMasked(List<String> names, Object sample) {
    return payloads.has(Capability.LOSSLESS)
        && BeanFields.of(sample.getClass()).state().stream()
            .anyMatch(field ->
                names.contains(field.getName()) && DeclaredChanges.isMasked(field, sample));
  }
}
