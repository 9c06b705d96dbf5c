package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import java.io.OutputStream;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonPointer;
import tools.jackson.core.util.JsonGeneratorDelegate;
import tools.jackson.databind.JsonNode;

/** A value that workflow code has computed, with the type and codec with which it was encoded. */
public record TypedValue(Payloads payloads, Type type, @Nullable Object value) {
  /**
   * Returns whether two encodings differ only in properties that were added to a record or bean, or
   * removed from one. Shared properties, map keys and list lengths must be equal. An object that
   * has both gained and lost properties counts as different, because that cannot be distinguished
   * from a rename. A scalar may have another spelling, as after an upgrade of Jackson, if this
   * build reads it as the same value.
   *
   * @param json the encoding of this value
   * @param recorded the encoding that a possibly different build has written
   */
  public boolean differsOnlyInProperties(byte[] json, byte[] recorded) {
    try {
      return isCompatible(
          JsonPointer.empty(),
          JsonTrees.parse(json),
          JsonTrees.parse(recorded),
          reencodeRecorded(recorded),
          layout());
    } catch (JacksonException unreadable) {
      return false;
    }
  }

  /**
   * Returns whether two encodings are equal, apart from the order of maps and sets. A copy of
   * {@code Map.of} has another order in each JVM.
   *
   * @param json the encoding of this value
   */
  public boolean isSameAs(byte[] json, byte[] recorded) {
    try {
      return Arrays.equals(json, recorded)
          || json.length == recorded.length
              && isCompatible(
                  JsonPointer.empty(),
                  JsonTrees.parse(json),
                  JsonTrees.parse(recorded),
                  null,
                  new Layout(Map.of(), layout().sets));
    } catch (JacksonException unreadable) {
      return false;
    }
  }

  /** What JSON does not show: which objects are records or beans, and which arrays are sets. */
  private record Layout(Map<JsonPointer, Class<?>> beans, Set<JsonPointer> sets) {}

  /**
   * Returns the recorded value as this build would encode it, which resolves the aliases of enum
   * constants and other spellings; null if it is unreadable.
   */
  private @Nullable Object reencodeRecorded(byte[] recorded) {
    try {
      return JsonTrees.parse(payloads.trusted().reencode(type, recorded));
    } catch (PayloadException unreadable) {
      return null;
    }
  }

  /** Returns the class of each JSON object that is a record or bean. */
  Map<JsonPointer, Class<?>> beans() {
    return layout().beans;
  }

  private Layout layout() {
    Layout layout = new Layout(new HashMap<>(), new HashSet<>());
    findLayout(JsonPointer.empty(), type, value, layout);
    return layout;
  }

  private static boolean isCompatible(
      JsonPointer path,
      Object current,
      Object recorded,
      @Nullable Object reencoded,
      Layout layout) {
    if (current instanceof List<?> elements
        && recorded instanceof List<?> others
        && elements.size() == others.size()) {
      if (layout.sets.contains(path)) {
        return isCompatibleSet(path, elements, others, reencoded, layout);
      }
      for (int i = 0; i < elements.size(); i++) {
        Object element = reencoded instanceof List<?> list && i < list.size() ? list.get(i) : null;
        if (!isCompatible(path.appendIndex(i), elements.get(i), others.get(i), element, layout)) {
          return false;
        }
      }
      return true;
    }
    Map<String, Object> properties = JsonTrees.properties(current);
    Map<String, Object> others = JsonTrees.properties(recorded);
    if (properties == null || others == null) {
      // Decoding can drop elements and properties, so it must not explain a missing one.
      boolean isScalar = isScalar(current) || isScalar(recorded);
      return current.equals(recorded) || isScalar && current.equals(reencoded);
    }
    if (properties.containsKey(ExceptionValues.CLASS)) {
      if (!others.containsKey(ExceptionValues.CLASS)) {
        // A restart has copied the entry from a run of an older format.
        return Objects.equals(
            properties.get(ExceptionValues.MESSAGE), others.get(ExceptionValues.MESSAGE));
      }
      Set<String> derived =
          ExceptionValues.derivedProperties(layout.beans.get(path), properties.keySet());
      properties.keySet().removeAll(derived);
      others.keySet().removeAll(derived);
    }
    Class<?> bean = layout.beans.get(path);
    if (bean != null && !properties.keySet().equals(others.keySet())) {
      others = BeanProperties.of(bean).resolve(others);
    }
    if (!properties.keySet().equals(others.keySet())
        && !isEvolved(bean, properties.keySet(), others.keySet())
        && !(bean != null && isOmitted(properties.keySet(), others.keySet(), reencoded))) {
      return false;
    }
    for (Map.Entry<String, Object> property : properties.entrySet()) {
      Object other = others.get(property.getKey());
      Object part = reencoded instanceof Map<?, ?> map ? map.get(property.getKey()) : null;
      if (other != null
          && !isCompatible(
              path.appendProperty(property.getKey()), property.getValue(), other, part, layout)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isCompatibleSet(
      JsonPointer path,
      List<?> elements,
      List<?> others,
      @Nullable Object reencoded,
      Layout layout) {
    // Trying the likely counterparts first keeps the search linear.
    Map<Long, Deque<Integer>> byContent = new HashMap<>();
    Set<Integer> unmatched = new LinkedHashSet<>();
    for (int i = 0; i < others.size(); i++) {
      byContent.computeIfAbsent(contentHash(others.get(i)), _ -> new ArrayDeque<>()).add(i);
      unmatched.add(i);
    }
    for (int i = 0; i < elements.size(); i++) {
      Object element = elements.get(i);
      JsonPointer at = path.appendIndex(i);
      Predicate<Integer> takes =
          other ->
              unmatched.contains(other)
                  && isCompatible(
                      at,
                      element,
                      others.get(other),
                      reencoded instanceof List<?> list && other < list.size()
                          ? list.get(other)
                          : null,
                      layout)
                  && unmatched.remove(other);
      Deque<Integer> likely = byContent.getOrDefault(contentHash(element), new ArrayDeque<>());
      if (likely.stream().noneMatch(takes) && !anyTaken(unmatched, takes)) {
        return false;
      }
    }
    return true;
  }

  /** Stops at the first match, which has left the set. */
  private static boolean anyTaken(Set<Integer> candidates, Predicate<Integer> takes) {
    for (Integer candidate : candidates) {
      if (takes.test(candidate)) {
        return true;
      }
    }
    return false;
  }

  private static long contentHash(Object tree) {
    return MessageHash.ofJson(JsonTrees.write(tree)).content();
  }

  /** Whether this build would also omit the missing properties if they had the recorded values. */
  private static boolean isOmitted(
      Set<String> current, Set<String> recorded, @Nullable Object reencoded) {
    return recorded.containsAll(current)
        && reencoded instanceof Map<?, ?> written
        && written.keySet().equals(current);
  }

  private static boolean isScalar(Object node) {
    return !(node instanceof List || node instanceof Map || node.equals(JsonTrees.NULL));
  }

  private static boolean isEvolved(
      @Nullable Class<?> bean, Set<String> current, Set<String> recorded) {
    if (bean == null) {
      return false;
    }
    Set<String> missing = new TreeSet<>(recorded);
    missing.removeAll(current);
    // A field that still exists was omitted because of its value, which therefore differs from the
    // recorded one.
    return missing.isEmpty() || recorded.containsAll(current) && !declaresAny(bean, missing);
  }

  private static boolean declaresAny(@Nullable Class<?> bean, Set<String> names) {
    return bean != null
        && (Arrays.stream(bean.getDeclaredFields())
                .anyMatch(field -> names.contains(field.getName()))
            || declaresAny(bean.getSuperclass(), names));
  }

  /** Encodes the value again, and watches which objects are written. */
  private void findLayout(JsonPointer root, Type declared, @Nullable Object part, Layout layout) {
    if (declared instanceof Payloads.Parts parts) {
      @Nullable Object[] values = (@Nullable Object[]) Objects.requireNonNull(part);
      for (int i = 0; i < values.length; i++) {
        findLayout(root.appendIndex(i), parts.types().get(i), values[i], layout);
      }
    } else if (part != null) {
      try (JsonGenerator finder = new LayoutFinder(root, layout)) {
        payloads.writerFor(declared).writeValue(finder, part);
      }
    }
  }

  /** Called before a set is written as an array. */
  static void onSet(JsonGenerator generator) {
    if (generator instanceof LayoutFinder finder) {
      finder.expectsSet = true;
    }
  }

  private static final class LayoutFinder extends JsonGeneratorDelegate {
    private final JsonPointer root;
    private final Layout layout;
    private boolean expectsSet;

    LayoutFinder(JsonPointer root, Layout layout) {
      super(Mappers.FORMAT_6.createGenerator(OutputStream.nullOutputStream()), false);
      this.root = root;
      this.layout = layout;
    }

    private JsonPointer pathOfStartedValue() {
      return root.append(streamWriteContext().getParent().pathAsPointer());
    }

    @Override
    public JsonGenerator writeStartArray(@Nullable Object source, int size) {
      delegate.writeStartArray(source, size);
      if (expectsSet) {
        layout.sets.add(pathOfStartedValue());
      }
      expectsSet = false;
      return this;
    }

    @Override
    public JsonGenerator writeStartObject(@Nullable Object source) {
      delegate.writeStartObject(source);
      if (source != null
          && !(source instanceof Map
              || source instanceof Map.Entry
              || source instanceof JsonNode)) {
        layout.beans.put(pathOfStartedValue(), source.getClass());
      }
      return this;
    }

    @Override
    public JsonGenerator writeStartObject(@Nullable Object source, int size) {
      return writeStartObject(source);
    }
  }
}
