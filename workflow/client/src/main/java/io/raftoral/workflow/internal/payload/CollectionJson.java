package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.internal.base.CollectionChange;
import java.util.List;
import java.util.Map;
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
    Object contents = JsonTrees.parse(parts.getFirst(), true);
    for (byte[] json : parts.subList(1, parts.size())) {
      List<?> change = (List<?>) JsonTrees.parse(json, true);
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

  private static int number(Object node) {
    return Integer.parseInt(((RawValue) node).rawValue().toString());
  }
}
