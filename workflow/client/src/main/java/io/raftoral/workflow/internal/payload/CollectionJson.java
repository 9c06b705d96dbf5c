package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.internal.base.CollectionChange;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.util.JsonGeneratorDelegate;
import tools.jackson.databind.util.RawValue;

/** Applies the recorded changes of a replicated collection to its JSON, without its classes. */
public final class CollectionJson {
  private CollectionJson() {}

  /**
   * Returns the whole collection.
   *
   * @param parts an earlier whole value, followed by changes. Each change is an array of its
   *     {@linkplain CollectionChange#operation operation} and its operand
   */
  @SuppressWarnings("unchecked") // JsonTrees creates no other lists and maps
  public static byte[] assemble(List<byte[]> parts) {
    Object contents = JsonTrees.parseLeniently(parts.getFirst());
    for (byte[] json : parts.subList(1, parts.size())) {
      List<?> change = (List<?>) JsonTrees.parseLeniently(json);
      if (change.getFirst().equals(CollectionChange.SPLICE)) {
        int index = number(change.get(1));
        var range = ((List<Object>) contents).subList(index, index + number(change.get(2)));
        range.clear();
        range.addAll((List<?>) change.getLast());
      } else if (change.getFirst().equals(CollectionChange.PUT)) {
        ((Map<Object, Object>) contents).putAll((Map<?, ?>) change.getLast());
      } else {
        ((Map<?, ?>) change.getLast()).keySet().forEach(((Map<?, ?>) contents)::remove);
      }
    }
    return JsonTrees.write(contents);
  }

  /**
   * Whether a collection with these elements cannot be assembled. IDs from
   * {@code @JsonIdentityInfo} are valid only within one document, and Jackson writes, but does not
   * parse, a name with an unpaired surrogate.
   */
  public static boolean needsWholeValues(TypedValue value) {
    boolean[] found = {false};
    try (JsonGenerator finder =
        new JsonGeneratorDelegate(
            Mappers.FORMAT_6.createGenerator(OutputStream.nullOutputStream()), false) {
          @Override
          public boolean canWriteObjectId() {
            // Jackson asks this before it writes an ID or a reference to one.
            found[0] = true;
            return false;
          }

          @Override
          public JsonGenerator writeName(String name) {
            found[0] |=
                name.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE);
            return super.writeName(name);
          }
        }) {
      value.payloads().writerFor(value.type()).writeValue(finder, value.value());
    } catch (JacksonException _) {
      // The caller then encodes the whole collection, which reports the problem.
      return true;
    }
    return found[0];
  }

  private static int number(Object node) {
    return Integer.parseInt(((RawValue) node).rawValue().toString());
  }
}
