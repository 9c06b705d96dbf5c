package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonFormat.Shape;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.OffsetTime;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.jackson.JsonValueSerializer;

/**
 * Applies {@code @JsonFormat} as Jackson 3.1 does, whichever version is on the class path. Replicas
 * compare the bytes of values, and later versions honor the annotation in more places.
 */
final class StableFormats extends ValueSerializerModifier {
  private static final long serialVersionUID = 1L;

  /** Types that later versions truncate to milliseconds for {@link Shape#NUMBER_INT}. */
  private static final Set<Class<?>> WITH_NANOS =
      Set.of(Duration.class, LocalDateTime.class, LocalTime.class, OffsetTime.class);

  static JacksonModule module() {
    return new SimpleModule("raftoral-stable-formats").setSerializerModifier(new StableFormats());
  }

  @Override
  public ValueSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> usual) {
    if (usual instanceof JsonValueSerializer byAccessor
        && config
                .getAnnotationIntrospector()
                .findSerializer(config, bean.get().findJsonValueAccessor())
            == null) {
      return new AccessorValue(byAccessor, null, null, null, true);
    }
    // The application's own serializers do not change with Jackson.
    if (!usual.getClass().getName().startsWith("tools.jackson.")) {
      return usual;
    }
    Class<?> type = bean.getBeanClass();
    if (type == Month.class) {
      return new Reshaped(usual, Shape.STRING, Shape.ANY);
    }
    return WITH_NANOS.contains(type) ? new Reshaped(usual, Shape.NUMBER_INT, Shape.NUMBER) : usual;
  }

  /**
   * Replaces a property's shape with one that all versions write as 3.1 writes the declared one.
   */
  private static final class Reshaped extends Elements.Prepared {
    private final Shape declared;
    private final Shape replacement;

    Reshaped(ValueSerializer<?> usual, Shape declared, Shape replacement) {
      super(usual, (value, context) -> value);
      this.declared = declared;
      this.replacement = replacement;
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, @Nullable BeanProperty property) {
      // The content of an Optional is contextualized twice.
      return new Reshaped(
          usual.createContextual(context, property == null ? null : reshaped(property)),
          declared,
          replacement);
    }

    @Override
    public void acceptJsonFormatVisitor(JsonFormatVisitorWrapper visitor, JavaType hint) {
      usual.acceptJsonFormatVisitor(visitor, hint);
    }

    private BeanProperty reshaped(BeanProperty property) {
      return new BeanProperty.Std(
          property.getFullName(),
          property.getType(),
          property.getWrapperName(),
          property.getMember(),
          property.getMetadata()) {
        @Override
        public JsonFormat.Value findPropertyFormat(MapperConfig<?> config, Class<?> type) {
          JsonFormat.Value format = property.findPropertyFormat(config, type);
          return format.getShape() == declared ? format.withShape(replacement) : format;
        }
      };
    }
  }

  /**
   * Writes a {@code @JsonValue} with the annotations and declared type of the enclosing property.
   * Later versions use those of the accessor.
   */
  private static final class AccessorValue extends JsonValueSerializer {
    AccessorValue(
        JsonValueSerializer usual,
        @Nullable BeanProperty property,
        @Nullable TypeSerializer types,
        @Nullable ValueSerializer<?> content,
        boolean forcesTypeId) {
      super(usual, property, types, content, forcesTypeId);
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, @Nullable BeanProperty property) {
      TypeSerializer types = context.findTypeSerializer(_valueType);
      types = types == null ? null : types.forProperty(context, property);
      if (!_valueType.isFinal()) {
        // The serializer is looked up for each value's class.
        return new AccessorValue(this, property, types, null, true);
      }
      ValueSerializer<?> content =
          _withIgnoreProperties(
              context.findPrimaryPropertySerializer(_valueType, property), _ignoredProperties);
      return new AccessorValue(
          this,
          property,
          types,
          content,
          isNaturalTypeWithStdHandling(_valueType.getRawClass(), content));
    }
  }
}
