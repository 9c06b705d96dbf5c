package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import java.io.OutputStream;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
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
          beans());
    } catch (JacksonException unreadable) {
      return false;
    }
  }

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
    Map<JsonPointer, Class<?>> beans = new HashMap<>();
    findBeans(JsonPointer.empty(), type, value, beans);
    return beans;
  }

  private static boolean isCompatible(
      JsonPointer path,
      Object current,
      Object recorded,
      @Nullable Object reencoded,
      Map<JsonPointer, Class<?>> beans) {
    if (current instanceof List<?> elements
        && recorded instanceof List<?> others
        && elements.size() == others.size()) {
      for (int i = 0; i < elements.size(); i++) {
        Object element = reencoded instanceof List<?> list && i < list.size() ? list.get(i) : null;
        if (!isCompatible(path.appendIndex(i), elements.get(i), others.get(i), element, beans)) {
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
      Set<String> derived = ExceptionValues.derivedProperties(beans.get(path), properties.keySet());
      properties.keySet().removeAll(derived);
      others.keySet().removeAll(derived);
    }
    Class<?> bean = beans.get(path);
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
              path.appendProperty(property.getKey()), property.getValue(), other, part, beans)) {
        return false;
      }
    }
    return true;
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

  /**
   * Beans and maps look the same in JSON, so the value is encoded again to see which objects are
   * beans.
   */
  private void findBeans(
      JsonPointer root, Type declared, @Nullable Object part, Map<JsonPointer, Class<?>> beans) {
    if (declared instanceof Payloads.Parts parts) {
      @Nullable Object[] values = (@Nullable Object[]) Objects.requireNonNull(part);
      for (int i = 0; i < values.length; i++) {
        findBeans(root.appendIndex(i), parts.types().get(i), values[i], beans);
      }
    } else if (part != null) {
      try (JsonGenerator finder = new BeanFinder(root, beans)) {
        payloads.writerFor(declared).writeValue(finder, part);
      }
    }
  }

  private static final class BeanFinder extends JsonGeneratorDelegate {
    private final JsonPointer root;
    private final Map<JsonPointer, Class<?>> beans;

    BeanFinder(JsonPointer root, Map<JsonPointer, Class<?>> beans) {
      super(Mappers.FORMAT_6.createGenerator(OutputStream.nullOutputStream()), false);
      this.root = root;
      this.beans = beans;
    }

    @Override
    public JsonGenerator writeStartObject(@Nullable Object source) {
      delegate.writeStartObject(source);
      if (source != null
          && !(source instanceof Map
              || source instanceof Map.Entry
              || source instanceof JsonNode)) {
        beans.put(root.append(streamWriteContext().getParent().pathAsPointer()), source.getClass());
      }
      return this;
    }

    @Override
    public JsonGenerator writeStartObject(@Nullable Object source, int size) {
      return writeStartObject(source);
    }
  }
}
