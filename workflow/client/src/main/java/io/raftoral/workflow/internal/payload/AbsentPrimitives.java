package io.raftoral.workflow.internal.payload;

import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.module.SimpleModule;

/**
 * Reads an absent primitive component of a record as zero or false, as Jackson does since 3.2.
 * Jackson 3.1 rejects it, so adding a component would make stored values unreadable, but only on
 * nodes with that version. An explicit {@code null} is still rejected.
 */
public final class AbsentPrimitives extends ValueDeserializerModifier {
  private static final long serialVersionUID = 1L;

  private AbsentPrimitives() {}

  /** Returns the module for every mapper that reads records. */
  public static JacksonModule module() {
    return new SimpleModule("raftoral-absent-primitives")
        .setDeserializerModifier(new AbsentPrimitives());
  }

  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config,
      BeanDescription.Supplier description,
      ValueDeserializer<?> deserializer) {
    Class<?> type = description.getBeanClass();
    return type.isPrimitive() && type != void.class ? new ZeroIfAbsent(deserializer) : deserializer;
  }

  private static final class ZeroIfAbsent extends DelegatingDeserializer {
    ZeroIfAbsent(ValueDeserializer<?> primitive) {
      super(primitive);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> primitive) {
      return new ZeroIfAbsent(primitive);
    }

    @Override
    public Object getAbsentValue(DeserializationContext context) {
      return getEmptyValue(context);
    }
  }
}
