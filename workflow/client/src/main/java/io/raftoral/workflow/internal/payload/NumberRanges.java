package io.raftoral.workflow.internal.payload;

import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.type.ArrayType;

/**
 * Rejects the numbers that Jackson accepts although they do not fit their type. It reads 128 to 255
 * as negative bytes, and a number that is too large for a float or double as infinity.
 */
final class NumberRanges extends ValueDeserializerModifier {
  private static final long serialVersionUID = 1L;

  private static final Set<Class<?>> BYTES = Set.of(byte.class, Byte.class, byte[].class);
  private static final Set<Class<?>> FLOATS = Set.of(float.class, Float.class, float[].class);
  private static final Set<Class<?>> DOUBLES = Set.of(double.class, Double.class, double[].class);

  private NumberRanges() {}

  static JacksonModule module() {
    return new SimpleModule("raftoral-number-ranges").setDeserializerModifier(new NumberRanges());
  }

  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> usual) {
    Class<?> type = bean.getBeanClass();
    return BYTES.contains(type) || FLOATS.contains(type) || DOUBLES.contains(type)
        ? new Checked(usual, type)
        : usual;
  }

  @Override
  public ValueDeserializer<?> modifyArrayDeserializer(
      DeserializationConfig config,
      ArrayType type,
      BeanDescription.Supplier bean,
      ValueDeserializer<?> usual) {
    return modifyDeserializer(config, bean, usual);
  }

  @Override
  public KeyDeserializer modifyKeyDeserializer(
      DeserializationConfig config, JavaType type, KeyDeserializer usual) {
    if (!type.hasRawClass(Byte.class)) {
      return usual;
    }
    return new KeyDeserializer() {
      @Override
      public Object deserializeKey(String key, DeserializationContext context) {
        check(Byte.class, key, context.getParser());
        return usual.deserializeKey(key, context);
      }
    };
  }

  private static void check(Class<?> type, String number, @Nullable JsonParser parser) {
    double value;
    try {
      value = Double.parseDouble(number);
    } catch (NumberFormatException reportedByJackson) {
      return;
    }
    String range = null;
    if (BYTES.contains(type)) {
      range = value > Byte.MAX_VALUE ? "byte, which holds -128 to 127" : null;
    } else if (FLOATS.contains(type)) {
      range = Float.isInfinite(Float.parseFloat(number)) ? "float" : null;
    } else if (Double.isInfinite(value)) {
      range = "double";
    }
    if (range != null && !number.contains("Infinity")) {
      throw new StreamReadException(parser, number + " does not fit a " + range);
    }
  }

  private static final class Checked extends DelegatingDeserializer {
    private final Class<?> type;

    Checked(ValueDeserializer<?> usual, Class<?> type) {
      super(usual);
      this.type = type;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> usual) {
      return new Checked(usual, type);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      if (!type.isArray()) {
        checkToken(parser);
      }
      // A string instead of an array is Base64.
      if (!parser.hasToken(JsonToken.START_ARRAY)) {
        return super.deserialize(parser, context);
      }
      JsonParser elements =
          new JsonParserDelegate(parser) {
            @Override
            public JsonToken nextToken() {
              JsonToken next = super.nextToken();
              checkToken(delegate);
              return next;
            }
          };
      return super.deserialize(elements, context);
    }

    private void checkToken(JsonParser parser) {
      JsonToken token = parser.currentToken();
      if (token != null && (token.isNumeric() || token == JsonToken.VALUE_STRING)) {
        check(type, parser.getString(), parser);
      }
    }
  }
}
