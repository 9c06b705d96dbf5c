package io.raftoral.workflow.internal.payload;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.type.ArrayType;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;

/**
 * Customizes Jackson's serializers. Sets without a kept order are sorted, and decimals in untyped
 * collections as {@link ExactNumbers.Decimal}. Lossy serializers are replaced by ones that preserve
 * or reject the value.
 */
final class Elements extends ValueSerializerModifier {
  private static final long serialVersionUID = 1L;

  /**
   * The attribute of a writer whose output replicas compare. It rejects sets that cannot be
   * ordered.
   */
  static final Object STABLE = "raftoral.stable";

  /** The attribute that tells whether a writer is for format 8 or later. */
  static final Object EIGHTH = "raftoral.eighth";

  /** Whether to use the encoding of release 0.1.0. */
  private final boolean legacyFormat;

  Elements(boolean legacyFormat) {
    this.legacyFormat = legacyFormat;
  }

  @Override
  public ValueSerializer<?> modifyCollectionSerializer(
      SerializationConfig config,
      CollectionType type,
      BeanDescription.Supplier bean,
      ValueSerializer<?> serializer) {
    boolean mayBeSet =
        !List.class.isAssignableFrom(type.getRawClass())
            && !EnumSet.class.isAssignableFrom(type.getRawClass());
    boolean untyped = isUntyped(type.getContentType());
    return mayBeSet || untyped
        ? new Prepared(
            serializer, (value, context) -> prepared((Collection<?>) value, untyped, context))
        : serializer;
  }

  @Override
  public ValueSerializer<?> modifyMapSerializer(
      SerializationConfig config,
      MapType type,
      BeanDescription.Supplier bean,
      ValueSerializer<?> serializer) {
    boolean untyped = isUntyped(type.getContentType());
    Class<?> key = type.getKeyType().getRawClass();
    boolean lostKeys = !legacyFormat && RoundTripCheck.isLostAsKey(key);
    return untyped || lostKeys
        ? new Prepared(
            serializer,
            (value, context) -> {
              if (lostKeys && !((Map<?, ?>) value).isEmpty()) {
                context.reportBadDefinition(key, RoundTripCheck.lostKey(key));
              }
              return untyped ? prepared((Map<?, ?>) value, context) : value;
            })
        : serializer;
  }

  @Override
  public ValueSerializer<?> modifyArraySerializer(
      SerializationConfig config,
      ArrayType type,
      BeanDescription.Supplier bean,
      ValueSerializer<?> serializer) {
    return isUntyped(type.getContentType())
        ? new Prepared(serializer, (value, context) -> prepared((Object[]) value))
        : serializer;
  }

  @Override
  @SuppressWarnings("unchecked") // a serializer of decimals takes objects that are decimals
  public ValueSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> serializer) {
    if (legacyFormat) {
      return serializer;
    }
    Class<?> type = bean.getBeanClass();
    if (type == BigDecimal.class) {
      return new ExactNumbers.OfProperty((ValueSerializer<Object>) serializer);
    }
    if (ImpliedAnnotations.isNamedLeaf(type)) {
      return new SelfNaming(serializer, bean.getType(), null);
    }
    if (serializer instanceof ExceptionValues.Writer) {
      return serializer;
    }
    if (RoundTripCheck.isPartlyKept(type)) {
      return new Prepared(serializer, RoundTripCheck::whole);
    }
    String problem = RoundTripCheck.problem(type, serializer);
    return problem != null || RoundTripCheck.mayBeSliced(type)
        ? new RoundTripCheck.InPlace((ValueSerializer<Object>) serializer, type, problem)
        : serializer;
  }

  private boolean isUntyped(@Nullable JavaType type) {
    return !legacyFormat && type != null && ExactNumbers.isUntyped(type);
  }

  private static @Nullable Object markIfDecimal(@Nullable Object element) {
    return element instanceof BigDecimal decimal ? new ExactNumbers.Decimal(decimal) : element;
  }

  private static Object prepared(Object[] elements) {
    return Arrays.stream(elements).anyMatch(BigDecimal.class::isInstance)
        ? Arrays.stream(elements).map(Elements::markIfDecimal).toArray()
        : elements;
  }

  private static Map<?, ?> prepared(Map<?, ?> map, SerializationContext context) {
    if (map.values().stream().noneMatch(BigDecimal.class::isInstance)) {
      return map;
    }
    Map<@Nullable Object, @Nullable Object> changed =
        InsertionOrder.isEnabled(context) && !InsertionOrder.isDefinedFor(map.entrySet())
            ? new HashMap<>()
            : new LinkedHashMap<>();
    map.forEach((key, value) -> changed.put(key, markIfDecimal(value)));
    return changed;
  }

  private Collection<?> prepared(
      Collection<?> elements, boolean untyped, SerializationContext context) {
    boolean isOrdered =
        !(elements instanceof Set) || elements instanceof SortedSet || elements instanceof EnumSet;
    if (elements instanceof Set<?> set && InsertionOrder.isEnabled(context)) {
      isOrdered |= InsertionOrder.isDefinedFor(set);
      TypedValue.onSet(context.getGenerator());
    }
    Collection<?> ordered = isOrdered || elements.isEmpty() ? elements : ordered(elements, context);
    return untyped && ordered.stream().anyMatch(BigDecimal.class::isInstance)
        ? ordered.stream().map(Elements::markIfDecimal).toList()
        : ordered;
  }

  /** Sorts elements by their natural order, or else by their JSON. */
  @SuppressWarnings("unchecked") // incomparable elements are handled below
  private Collection<?> ordered(Collection<?> elements, SerializationContext context) {
    List<@Nullable Object> sorted = new ArrayList<>(elements);
    Object sample = sorted.getFirst();
    boolean isEighth = context.getAttribute(EIGHTH) instanceof Boolean isSet && isSet;
    Comparator<@Nullable Object> byJson =
        Comparator.comparing(each -> each == null ? "" : Mappers.sortKey(each, context));
    if (sample == null || sample instanceof Comparable) {
      try {
        var natural =
            (Comparator<@Nullable Object>)
                (Comparator<?>) Comparator.nullsLast(Comparator.naturalOrder());
        // Elements that compare as equal would otherwise keep their hash order.
        sorted.sort(
            isEighth && !(elements instanceof SequencedSet)
                ? natural.thenComparing(byJson)
                : natural);
        return sorted;
      } catch (RuntimeException incomparable) {
        if (!isEighth && !(incomparable instanceof ClassCastException)) {
          throw incomparable;
        }
      }
    }
    if (!legacyFormat) {
      sorted = new ArrayList<>(elements);
      sorted.sort(byJson);
      return sorted;
    }
    if (context.getAttribute(STABLE) != null) {
      context.reportBadDefinition(
          elements.getClass(),
          "a set of "
              + (sample == null ? "null" : sample.getClass().getName())
              + " has another order on every node, since they cannot be compared; use a list or a sorted set");
    }
    return elements;
  }

  /** Transforms or rejects a value before serializing it. */
  static class Prepared extends ValueSerializer<Object> {

    /** The serializer that Jackson would otherwise use, to which this one delegates. */
    final ValueSerializer<Object> usual;

    private final BiFunction<Object, SerializationContext, Object> preparation;

    @SuppressWarnings("unchecked") // the serializer only receives its own type
    Prepared(
        ValueSerializer<?> usual, BiFunction<Object, SerializationContext, Object> preparation) {
      this.usual = (ValueSerializer<Object>) usual;
      this.preparation = preparation;
    }

    @Override
    public void resolve(SerializationContext context) {
      usual.resolve(context);
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, BeanProperty property) {
      return new Prepared(usual.createContextual(context, property), preparation);
    }

    @Override
    public boolean isEmpty(SerializationContext context, Object value) {
      return usual.isEmpty(context, value);
    }

    @Override
    public void serialize(Object value, JsonGenerator generator, SerializationContext context) {
      usual.serialize(preparation.apply(value, context), generator, context);
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator generator, SerializationContext context, TypeSerializer types) {
      usual.serializeWithType(preparation.apply(value, context), generator, context, types);
    }
  }

  /**
   * Adds the type name to a sealed type's subclass where the declared type is erased, as in a raw
   * list or generic record.
   */
  private static final class SelfNaming extends Prepared {
    private final JavaType type;

    /** Set when Jackson initializes the serializer. */
    private final @Nullable TypeSerializer types;

    SelfNaming(ValueSerializer<?> usual, JavaType type, @Nullable TypeSerializer types) {
      super(usual, (value, context) -> value);
      this.type = type;
      this.types = types;
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, BeanProperty property) {
      return new SelfNaming(
          usual.createContextual(context, property), type, context.findTypeSerializer(type));
    }

    /** Jackson calls this if the declared type does not add a type name. */
    @Override
    public void serialize(Object value, JsonGenerator generator, SerializationContext context) {
      if (types == null) {
        usual.serialize(value, generator, context);
      } else {
        usual.serializeWithType(value, generator, context, types);
      }
    }

    @Override
    public void acceptJsonFormatVisitor(JsonFormatVisitorWrapper visitor, JavaType hint) {
      usual.acceptJsonFormatVisitor(visitor, hint);
    }
  }
}
