package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.Spliterator;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.type.WritableTypeId;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DatabindContext;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.jdk.MapSerializer;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;

/**
 * Keeps the order of maps and sets that have one. They are written in that order, and read in the
 * order of their JSON. Other maps and sets are still sorted, so that what a run sees does not
 * depend on a JVM's hash order.
 */
final class InsertionOrder {
  /** The attribute that tells whether a writer or reader has this module. */
  static final Object ENABLED = "raftoral.order";

  private InsertionOrder() {}

  static JacksonModule module() {
    return new SimpleModule("raftoral-insertion-order")
        .setSerializerModifier(new Writers())
        .setDeserializerModifier(new Readers());
  }

  /**
   * For requests, which an older node or run may read. It would drop a property that has no setter
   * and no field of its name, unless its JSON is sorted.
   */
  static JacksonModule forOlderReaders() {
    return new SimpleModule("raftoral-older-readers").setSerializerModifier(new SortedGetters());
  }

  static boolean isEnabled(DatabindContext context) {
    return context.getAttribute(ENABLED) instanceof Boolean isSet && isSet;
  }

  /** Unlike {@code SequencedSet}, this also recognizes unmodifiable views and other libraries. */
  static boolean isDefinedFor(Set<?> elements) {
    return elements.spliterator().hasCharacteristics(Spliterator.ORDERED);
  }

  private static final class Writers extends ValueSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public ValueSerializer<?> modifyMapSerializer(
        SerializationConfig config,
        MapType type,
        BeanDescription.Supplier bean,
        ValueSerializer<?> usual) {
      return usual instanceof MapSerializer map ? new MapWriter(map) : usual;
    }
  }

  private static final class SortedGetters extends ValueSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public List<BeanPropertyWriter> changeProperties(
        SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> usual) {
      BeanFields fields = BeanFields.of(bean.getType());
      Set<String> names = new HashSet<>();
      for (BeanPropertyDefinition property : fields.written()) {
        if (!property.hasField()
            && !fields.candidatesFor(property).isEmpty()
            && !BeanProperties.of(bean.getBeanClass()).types().containsKey(property.getName())) {
          names.add(property.getName());
        }
      }
      usual.replaceAll(each ->
          each.getClass() == BeanPropertyWriter.class && names.contains(each.getName())
              ? new SortedGetter(each, each.getFullName())
              : each);
      return usual;
    }
  }

  private static final class SortedGetter extends BeanPropertyWriter {
    SortedGetter(BeanPropertyWriter usual, PropertyName name) {
      super(usual, name);
    }

    @Override
    protected BeanPropertyWriter _new(PropertyName name) {
      return new SortedGetter(this, name);
    }

    @Override
    public void serializeAsProperty(
        Object bean, JsonGenerator generator, SerializationContext context) throws Exception {
      boolean wasEnabled = isEnabled(context);
      context.setAttribute(ENABLED, false);
      try {
        super.serializeAsProperty(bean, generator, context);
      } finally {
        context.setAttribute(ENABLED, wasEnabled);
      }
    }
  }

  private static final class MapWriter extends Elements.Prepared {
    private final MapSerializer entries;

    MapWriter(MapSerializer entries) {
      super(entries, (map, context) -> inOwnOrder((Map<?, ?>) map, context));
      this.entries = entries;
    }

    /** Jackson sorts every map except a {@code SortedMap}. */
    private static Map<?, ?> inOwnOrder(Map<?, ?> map, SerializationContext context) {
      if (map.size() < 2
          || map instanceof SortedMap
          || !isDefinedFor(map.entrySet())
          || Boolean.FALSE.equals(context.getAttribute(ENABLED))) {
        return map;
      }
      IdentityHashMap<@Nullable Object, Integer> ranks = new IdentityHashMap<>();
      Comparator<@Nullable Object> byRank =
          (one, other) -> Integer.compare(ranks.getOrDefault(one, 0), ranks.getOrDefault(other, 0));
      Map<@Nullable Object, @Nullable Object> ranked = new TreeMap<>(byRank);
      map.forEach((key, value) -> {
        ranks.put(key, ranks.size());
        ranked.put(key, value);
      });
      return ranked;
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, @Nullable BeanProperty property) {
      MapSerializer contextual = (MapSerializer) entries.createContextual(context, property);
      // Jackson applies this annotation only to its own map serializer.
      if (property != null
          && property.getAnnotation(JsonTypeInfo.class) != null
          && entries.getContentType().equals(property.getType().getContentType())) {
        TypeSerializer types =
            context.findPropertyTypeSerializer(entries.getContentType(), property.getMember());
        contextual = (MapSerializer) contextual.withValueTypeSerializer(types);
      }
      return new MapWriter(contextual);
    }

    @Override
    public void serializeWithType(
        Object map, JsonGenerator generator, SerializationContext context, TypeSerializer types) {
      WritableTypeId id =
          types.writeTypePrefix(generator, context, types.typeId(map, JsonToken.START_OBJECT));
      entries.serializeWithoutTypeInfo(inOwnOrder((Map<?, ?>) map, context), generator, context);
      types.writeTypeSuffix(generator, context, id);
    }
  }

  /** Jackson would read a {@code HashSet}, an {@code EnumSet} or an {@code EnumMap}. */
  private static final class Readers extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public ValueDeserializer<?> modifyCollectionDeserializer(
        DeserializationConfig config,
        CollectionType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> usual) {
      return bean.getBeanClass() == Set.class || bean.getBeanClass() == HashSet.class
          ? new Linked(
              usual,
              config
                  .getTypeFactory()
                  .constructCollectionType(LinkedHashSet.class, type.getContentType()),
              bean.getBeanClass().isInterface())
          : usual;
    }

    @Override
    public ValueDeserializer<?> modifyMapDeserializer(
        DeserializationConfig config,
        MapType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> usual) {
      return bean.getBeanClass() == Map.class && type.getKeyType().isEnumType()
              || bean.getBeanClass() == HashMap.class
          ? new Linked(
              usual,
              config
                  .getTypeFactory()
                  .constructMapType(LinkedHashMap.class, type.getKeyType(), type.getContentType()),
              bean.getBeanClass().isInterface())
          : usual;
    }
  }

  /** Reads a collection as a linked one. */
  private static final class Linked extends DelegatingDeserializer {
    private final JavaType linked;
    private final boolean isDeclaredAsInterface;

    Linked(ValueDeserializer<?> reader, JavaType linked, boolean isDeclaredAsInterface) {
      super(reader);
      this.isDeclaredAsInterface = isDeclaredAsInterface;
      this.linked = linked;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> reader) {
      return new Linked(reader, linked, isDeclaredAsInterface);
    }

    @Override
    public ValueDeserializer<?> createContextual(
        DeserializationContext context, @Nullable BeanProperty property) {
      return newDelegatingInstance(context.findContextualValueDeserializer(linked, property));
    }

    /** {@code EnumSet.copyOf} and {@code new EnumMap} reject other empty collections. */
    @Override
    @SuppressWarnings({"unchecked", "rawtypes"}) // the key class is an enum
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      Object value = super.deserialize(parser, context);
      Class key =
          (linked.isMapLikeType() ? linked.getKeyType() : linked.getContentType()).getRawClass();
      if (!isDeclaredAsInterface || !key.isEnum()) {
        return value;
      }
      return switch (value) {
        case Set<?> set when set.isEmpty() -> EnumSet.noneOf(key);
        case Map<?, ?> map when map.isEmpty() -> new EnumMap(key);
        case null, default -> value;
      };
    }
  }
}
