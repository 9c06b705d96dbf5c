package io.raftoral.workflow.internal.payload;

import java.math.BigInteger;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.jdk.NumberDeserializers;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.ext.jdk8.OptionalIntDeserializer;
import tools.jackson.databind.ext.jdk8.OptionalLongDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.type.ArrayType;

/**
 * Reads every integer type through {@link ExactNumbers}. Wrapping the outermost parser is not
 * enough: Jackson buffers unwrapped properties and those before a type name, and reads them with
 * its own parser.
 */
final class ExactIntegers extends ValueDeserializerModifier {
  private static final long serialVersionUID = 1L;

  private static final Set<Class<?>> TYPES =
      Set.of(
          byte.class,
          short.class,
          int.class,
          long.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          byte[].class,
          short[].class,
          int[].class,
          long[].class,
          BigInteger.class,
          AtomicInteger.class,
          AtomicLong.class);

  private ExactIntegers() {}

  static JacksonModule module() {
    return new SimpleModule("raftoral-exact-integers")
        .setDeserializerModifier(new ExactIntegers())
        // Jackson applies no modifier to these two.
        .addDeserializer(OptionalInt.class, exact(new OptionalIntDeserializer()))
        .addDeserializer(OptionalLong.class, exact(new OptionalLongDeserializer()));
  }

  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> usual) {
    return wrap(bean.getBeanClass(), usual);
  }

  @Override
  public ValueDeserializer<?> modifyArrayDeserializer(
      DeserializationConfig config,
      ArrayType type,
      BeanDescription.Supplier bean,
      ValueDeserializer<?> usual) {
    return wrap(type.getRawClass(), usual);
  }

  @SuppressWarnings("unchecked") // Exact returns what its delegate returns
  private static <T> ValueDeserializer<T> exact(ValueDeserializer<T> usual) {
    return (ValueDeserializer<T>) new Exact(usual);
  }

  private static ValueDeserializer<?> wrap(Class<?> type, ValueDeserializer<?> usual) {
    return TYPES.contains(type) ? new Exact(usual) : usual;
  }

  private static final class Exact extends DelegatingDeserializer {
    Exact(ValueDeserializer<?> usual) {
      super(usual);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> usual) {
      return new Exact(usual);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      if (parser.hasToken(JsonToken.VALUE_NUMBER_INT)) {
        return super.deserialize(parser, context);
      }
      JsonParser exact = new ExactNumbers(parser, context);
      // This deserializer would ask the parser for a decimal, and truncate that.
      return getDelegatee() instanceof NumberDeserializers.BigIntegerDeserializer
              && parser.hasToken(JsonToken.VALUE_NUMBER_FLOAT)
          ? exact.getBigIntegerValue()
          : super.deserialize(exact, context);
    }
  }
}
