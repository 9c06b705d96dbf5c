package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.math.BigDecimal;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.util.JsonGeneratorDelegate;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.type.MapType;
import tools.jackson.databind.util.NameTransformer;

/**
 * Preserves decimals in map keys, JSON trees and untyped optionals. Only values that would be lost
 * get other JSON.
 */
final class ExactDecimals extends ValueSerializerModifier {
  private static final long serialVersionUID = 1L;

  static JacksonModule module() {
    return new SimpleModule("raftoral-exact-decimals").setSerializerModifier(new ExactDecimals());
  }

  @Override
  public ValueSerializer<?> modifyMapSerializer(
      SerializationConfig config,
      MapType type,
      BeanDescription.Supplier bean,
      ValueSerializer<?> usual) {
    return type.getKeyType().isTypeOrSuperTypeOf(BigDecimal.class) ? new Keys(usual) : usual;
  }

  @Override
  public ValueSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> usual) {
    JavaType type = bean.getType();
    boolean isUntyped = type.isReferenceType() && ExactNumbers.isUntyped(type.getContentType());
    return isUntyped || type.isTypeOrSubTypeOf(JsonNode.class) ? new Tree(usual) : usual;
  }

  /** Jackson sorts a map by copying it into a {@code TreeMap}, which merges 0.2 and 0.20. */
  private static final class Keys extends Elements.Prepared {
    Keys(ValueSerializer<?> usual) {
      super(usual, (value, context) -> sorted((Map<?, ?>) value));
    }

    private static Map<?, ?> sorted(Map<?, ?> map) {
      if (map instanceof SortedMap
          || !map.keySet().stream().allMatch(BigDecimal.class::isInstance)) {
        return map;
      }
      Map<BigDecimal, @Nullable Object> sorted =
          new TreeMap<>(Comparator.<BigDecimal>naturalOrder().thenComparingInt(BigDecimal::scale));
      map.forEach((key, value) -> sorted.put((BigDecimal) key, value));
      return new TreeSet<>(sorted.keySet()).size() < map.size() ? sorted : map;
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, BeanProperty property) {
      // Jackson applies this annotation only to its own map serializer.
      return property != null && property.getAnnotation(JsonTypeInfo.class) != null
          ? usual.createContextual(context, property)
          : super.createContextual(context, property);
    }
  }

  /** Untyped JSON reads a fraction as a double, unless it is an {@link ExactNumbers.Decimal}. */
  private static final class Tree extends Elements.Prepared {
    Tree(ValueSerializer<?> usual) {
      super(usual, (value, context) -> value);
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, BeanProperty property) {
      return new Tree(usual.createContextual(context, property));
    }

    @Override
    public ValueSerializer<Object> unwrappingSerializer(NameTransformer names) {
      return usual.unwrappingSerializer(names);
    }

    @Override
    public void serialize(Object tree, JsonGenerator generator, SerializationContext context) {
      JsonGenerator marking =
          new JsonGeneratorDelegate(generator) {
            @Override
            public JsonGenerator writeNumber(BigDecimal number) {
              double rounded = number.doubleValue();
              boolean keepsValue =
                  number.scale() == 0
                      || Double.isFinite(rounded)
                          && BigDecimal.valueOf(rounded).compareTo(number) == 0;
              return keepsValue && (tree instanceof JsonNode || !InsertionOrder.isEnabled(context))
                  ? super.writeNumber(number)
                  : super.writeNumber(new ExactNumbers.Decimal(number).json());
            }
          };
      usual.serialize(tree, marking, context);
    }
  }
}
