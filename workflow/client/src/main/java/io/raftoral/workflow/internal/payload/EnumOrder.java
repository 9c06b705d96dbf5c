package io.raftoral.workflow.internal.payload;

import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;

/** Reads a declared {@code Set} or {@code Map} of enum constants in another build's order. */
@SuppressWarnings("serial") // mappers are never serialized
final class EnumOrder extends ValueDeserializerModifier {
  private final Map<String, List<String>> orders;

  EnumOrder(Map<String, List<String>> orders) {
    this.orders = orders;
  }

  @Override
  public ValueDeserializer<?> modifyCollectionDeserializer(
      DeserializationConfig config,
      CollectionType type,
      BeanDescription.Supplier bean,
      ValueDeserializer<?> usual) {
    return bean.getBeanClass() == Set.class ? wrap(type.getContentType(), usual) : usual;
  }

  @Override
  public ValueDeserializer<?> modifyMapDeserializer(
      DeserializationConfig config,
      MapType type,
      BeanDescription.Supplier bean,
      ValueDeserializer<?> usual) {
    return bean.getBeanClass() == Map.class ? wrap(type.getKeyType(), usual) : usual;
  }

  private ValueDeserializer<?> wrap(JavaType key, ValueDeserializer<?> usual) {
    List<String> names = orders.get(BeanProperties.nameOf(key.getRawClass()));
    return names == null
        ? usual
        : new Sorting(
            usual,
            Comparator.comparingInt(
                each -> key.getRawClass().isInstance(each) ? rank(names, (Enum<?>) each) : -1));
  }

  /** Constants stay distinct even if an obfuscator has renamed their fields. */
  @SuppressWarnings("EnumOrdinal") // the declared order is the fallback
  private static int rank(List<String> names, Enum<?> constant) {
    int index = names.indexOf(constant.name());
    return index >= 0 ? index : names.size() + constant.ordinal();
  }

  private static final class Sorting extends DelegatingDeserializer {
    private final Comparator<Object> order;

    Sorting(ValueDeserializer<?> usual, Comparator<Object> order) {
      super(usual);
      this.order = order;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> usual) {
      return new Sorting(usual, order);
    }

    /**
     * The wrappers hide the comparator, so the copy is encoded and checked like the original. An
     * empty collection keeps its class, which {@code EnumSet.copyOf} and {@code new EnumMap} need.
     */
    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      Object value = super.deserialize(parser, context);
      if (value instanceof EnumSet<?> set && !set.isEmpty()) {
        Set<Object> copy = Collections.synchronizedSet(new TreeSet<>(order));
        copy.addAll(set);
        return copy;
      }
      if (value instanceof EnumMap<?, ?> map && !map.isEmpty()) {
        Map<Object, Object> copy = Collections.synchronizedMap(new TreeMap<>(order));
        copy.putAll(map);
        return copy;
      }
      return value;
    }
  }
}
