package io.raftoral.workflow.internal.payload;

import java.io.StringWriter;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.PropertyMetadata;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanDeserializer;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.bean.BuilderBasedDeserializer;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.jsontype.TypeDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.util.NameTransformer;
import tools.jackson.databind.util.RawValue;

/**
 * Reads the properties that Jackson writes but would skip, such as a final list with a getter.
 *
 * <p>Jackson first reads the bean without them. A property is then restored only if its getter
 * disagrees with the JSON, which leaves constants, default elements and derived values alone.
 * Jackson's own features do not: {@code USE_GETTERS_AS_SETTERS} duplicates default elements, and
 * {@code ALLOW_FINAL_FIELDS_AS_MUTATORS} drops comparators and detaches views.
 */
final class SetterlessProperties extends DelegatingDeserializer {
  private final BeanFields fields;

  /** The properties to restore, by name and by alias. */
  private final Map<String, BeanPropertyDefinition> properties;

  private SetterlessProperties(
      ValueDeserializer<?> bean,
      BeanFields fields,
      Map<String, BeanPropertyDefinition> properties) {
    super(bean);
    this.fields = fields;
    this.properties = properties;
  }

  static JacksonModule module() {
    return new SimpleModule("raftoral-setterless").setDeserializerModifier(new Installer());
  }

  private static final class Installer extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public ValueDeserializer<?> modifyDeserializer(
        DeserializationConfig config,
        BeanDescription.Supplier description,
        ValueDeserializer<?> deserializer) {
      JavaType type = description.getType();
      if (!(deserializer instanceof BeanDeserializerBase bean)
          || type.isRecordType()
          || type.isThrowable()
          || bean.getValueInstantiator().canCreateUsingDelegate()) {
        return deserializer;
      }
      AnnotatedMethod build =
          bean instanceof BuilderBasedDeserializer
              ? description.get().findMethod("build", null)
              : null;
      BeanFields fields = BeanFields.of(build == null ? type : build.getType());
      AnnotationIntrospector annotations = config.getAnnotationIntrospector();
      Set<Object> handled = new HashSet<>(bean.getKnownPropertyNames());
      handled.addAll(description.get().getIgnoredPropertyNames());
      handled.addAll(
          annotations
              .findPropertyIgnoralByName(config, description.getClassInfo())
              .findIgnoredForDeserialization());
      Map<String, BeanPropertyDefinition> skipped = new HashMap<>();
      for (BeanPropertyDefinition property : fields.written()) {
        if (!handled.contains(property.getName())
            && !fields.candidatesFor(property).isEmpty()
            && (property.hasField() || description.get().findAnySetterAccessor() == null)) {
          skipped.put(property.getName(), property);
          List<PropertyName> aliases =
              annotations.findPropertyAliases(config, property.getAccessor());
          if (aliases != null) {
            aliases.forEach(alias -> skipped.putIfAbsent(alias.getSimpleName(), property));
          }
        }
      }
      // A setter or creator may read a property under an alias.
      bean.properties()
          .forEachRemaining(each ->
              each.findAliases(config).forEach(alias -> skipped.remove(alias.getSimpleName())));
      return skipped.isEmpty() ? bean : new SetterlessProperties(bean, fields, skipped);
    }
  }

  @Override
  protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> bean) {
    return new SetterlessProperties(bean, fields, properties);
  }

  @Override
  public ValueDeserializer<Object> unwrappingDeserializer(
      DeserializationContext context, NameTransformer names) {
    Map<String, BeanPropertyDefinition> renamed = new HashMap<>();
    properties.forEach((name, property) -> renamed.put(names.transform(name), property));
    return new SetterlessProperties(
        _delegatee.unwrappingDeserializer(context, names), fields, renamed);
  }

  @Override
  public Object deserialize(JsonParser parser, DeserializationContext context) {
    // After a type name, the parser is already inside the object.
    if (parser.hasToken(JsonToken.START_OBJECT)) {
      parser.nextToken();
    } else if (!parser.hasToken(JsonToken.PROPERTY_NAME)) {
      return super.deserialize(parser, context);
    }
    Map<String, RawValue> others = new LinkedHashMap<>();
    Map<BeanPropertyDefinition, String> skipped = new LinkedHashMap<>();
    for (; parser.hasToken(JsonToken.PROPERTY_NAME); parser.nextToken()) {
      String name = parser.currentName();
      BeanPropertyDefinition property = properties.get(name);
      if (property == null) {
        others.put(name, new RawValue(nextValue(parser)));
      } else {
        skipped.put(property, nextValue(parser));
      }
    }
    String rest =
        Mappers.FORMAT_6
            .writer()
            .without(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
            .writeValueAsString(others);
    Supplier<Object> constructor =
        () -> {
          try (JsonParser arguments = parse(rest, context)) {
            return super.deserialize(arguments, context);
          }
        };
    Object bean = constructor.get();
    // Getters without a field of their name come last, because they may be derived from the others.
    for (boolean hasField : new boolean[] {true, false}) {
      skipped.forEach((property, json) -> {
        try {
          if (property.hasField() == hasField && !returns(bean, property, json, context)) {
            restore(bean, constructor, knownArguments(others.keySet()), property, json, context);
          }
        } catch (JacksonException failed) {
          throw failed.prependPath(bean, property.getName());
        }
      });
    }
    return bean;
  }

  /** Copies the next value. Unlike a {@code TokenBuffer}, this keeps the spelling of numbers. */
  private static String nextValue(JsonParser parser) {
    StringWriter json = new StringWriter();
    try (JsonGenerator copy = Mappers.FORMAT_6.createGenerator(json)) {
      do {
        if (parser.nextToken().isNumeric()) {
          copy.writeNumber(parser.getString());
        } else {
          copy.copyCurrentEvent(parser);
        }
      } while (!copy.streamWriteContext().inRoot());
    }
    return json.toString();
  }

  private static JsonParser parse(String json, DeserializationContext context) {
    JsonParser parser = new ExactNumbers(context.createParser(json + " "), context);
    parser.nextToken();
    return parser;
  }

  private static boolean returns(
      Object bean, BeanPropertyDefinition property, String json, DeserializationContext context) {
    try {
      property.getAccessor().fixAccess(false);
      Object value = property.getAccessor().getValue(bean);
      return json.equals(
          InsertionOrder.isEnabled(context) ? Mappers.orderedText(value) : Mappers.text(value));
    } catch (RuntimeException needsItsField) {
      return false;
    }
  }

  /** A getter's copy, such as that of {@code Map.copyOf}, need not have the sender's order. */
  private static boolean returnsInAnyOrder(
      Object bean, BeanPropertyDefinition property, String json, DeserializationContext context) {
    if (!InsertionOrder.isEnabled(context)) {
      return returns(bean, property, json, context);
    }
    try {
      property.getAccessor().fixAccess(false);
      Object value = property.getAccessor().getValue(bean);
      return new TypedValue(Payloads.of(Codec.FORMAT_11), Object.class, value)
          .isSameAs(Payloads.bytes(Mappers.orderedText(value)), Payloads.bytes(json));
    } catch (RuntimeException needsItsField) {
      return false;
    }
  }

  private void restore(
      Object bean,
      Supplier<Object> constructor,
      int arguments,
      BeanPropertyDefinition property,
      String json,
      DeserializationContext context) {
    for (AnnotatedField field : fields.candidatesFor(property)) {
      // Otherwise the getter must confirm that the JSON was the value of this field.
      boolean isCertain =
          property.hasField()
              && BeanFields.hasTypeOf(field, property)
              && (!property.getAccessor().hasAnnotation(JsonSerialize.class)
                  || property.getAccessor().hasAnnotation(JsonDeserialize.class));
      Object value;
      try {
        value = read(property, field.getType(), json, context);
      } catch (JacksonException unreadable) {
        if (isCertain && !CreatorAdvice.isAboutTheClass(unreadable)) {
          throw unreadable;
        }
        // This must not fail a side effect that has run. LostState also reports it to the writer.
        if (isCertain) {
          String warning =
              UnwrittenFields.name(field)
                  + " is not restored, because a class in its value cannot be created"
                  + CreatorAdvice.of(unreadable);
          ValueWarnings.once(warning, warning);
        }
        continue;
      }
      Object initial = field.getAnnotated().trySetAccessible() ? field.getValue(bean) : value;
      boolean overrides = ComputedFields.overrides(value, initial, arguments > 0);
      Runnable undo = store(bean, property, field, value, context);
      if (isCertain || returnsInAnyOrder(bean, property, json, context)) {
        if (overrides
            && Modifier.isFinal(field.getModifiers())
            && ComputedFields.hasOneConstruction(bean.getClass(), arguments)) {
          ComputedFields.onOverride(field, initial, constructor, context);
        }
        return;
      }
      undo.run();
    }
  }

  /**
   * Counts the creator's arguments whose values at the sender's construction are known. The class
   * may have changed another one since, or not have written it. A builder can pass any number.
   */
  private int knownArguments(Set<String> passed) {
    Set<String> known = new HashSet<>(passed);
    for (BeanPropertyDefinition each : fields.written()) {
      if (each.hasField() && !Modifier.isFinal(each.getField().getModifiers())) {
        known.remove(each.getName());
      } else {
        known.add(each.getName());
      }
    }
    if (!(_delegatee instanceof BeanDeserializer bean)) {
      return known.containsAll(_delegatee.getKnownPropertyNames()) ? Integer.MAX_VALUE : 0;
    }
    Set<String> arguments = new HashSet<>();
    bean.creatorProperties().forEachRemaining(each -> arguments.add(each.getName()));
    arguments.retainAll(known);
    return arguments.size();
  }

  /** Reads a value as Jackson would for a setter, with the annotations of the property. */
  private static @Nullable Object read(
      BeanPropertyDefinition property,
      JavaType fieldType,
      String json,
      DeserializationContext context) {
    AnnotatedMember member = property.getAccessor();
    AnnotationIntrospector annotations = context.getAnnotationIntrospector();
    DeserializationConfig config = context.getConfig();
    JavaType type = annotations.refineDeserializationType(config, member, fieldType);
    if (type.hasContentType()) {
      type =
          type.withContentValueHandler(
                  context.deserializerInstance(
                      member, annotations.findContentDeserializer(config, member)))
              .withContentTypeHandler(context.findPropertyContentTypeDeserializer(type, member));
    }
    BeanProperty target =
        new BeanProperty.Std(
            property.getFullName(), type, null, member, PropertyMetadata.STD_OPTIONAL);
    ValueDeserializer<?> custom =
        context.deserializerInstance(member, annotations.findDeserializer(config, member));
    ValueDeserializer<?> reader =
        custom == null
            ? context.findContextualValueDeserializer(type, target)
            : context.handlePrimaryContextualization(custom, target, type);
    TypeDeserializer subtypes = context.findPropertyTypeDeserializer(type, member);
    try (JsonParser parser = parse(json, context)) {
      if (parser.hasToken(JsonToken.VALUE_NULL)) {
        return reader.getNullValue(context);
      }
      return subtypes == null
          ? reader.deserialize(parser, context)
          : reader.deserializeWithType(parser, context, subtypes);
    }
  }

  /** Gives a field a value, and returns the action that reverts this. */
  private Runnable store(
      Object bean,
      BeanPropertyDefinition property,
      AnnotatedField field,
      @Nullable Object value,
      DeserializationContext context) {
    // In a package that is not open, only the getter reaches a collection.
    boolean isOpen = field.getAnnotated().trySetAccessible();
    AnnotatedMember source = isOpen ? field : property.getAccessor();
    Object current = source.getValue(bean);
    Object elements =
        switch (current) {
          case Collection<?> collection -> new ArrayList<>(collection);
          case Map<?, ?> map -> new LinkedHashMap<>(map);
          case null, default -> null;
        };
    if (elements != null
        && value != null
        && !mayBeShared(source, current, context)
        && refill(current, value)) {
      return () -> refill(current, elements);
    }
    if (!isOpen) {
      return () -> {};
    }
    assign(bean, field, value, context);
    return () -> assign(bean, field, current, context);
  }

  /** Whether a collection may be a static default, which other instances also refer to. */
  @SuppressWarnings("ReferenceEquality")
  private boolean mayBeShared(
      AnnotatedMember source, Object current, DeserializationContext context) {
    if (_delegatee instanceof BeanDeserializer bean
        && bean.getValueInstantiator().canCreateUsingDefault()) {
      return source.getValue(bean.getValueInstantiator().createUsingDefault(context)) == current;
    }
    return !(current instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) current).isEmpty();
  }

  @SuppressWarnings("unchecked") // both have the type of the same field
  private static boolean refill(Object container, Object elements) {
    try {
      if (container instanceof Map<?, ?> map && elements instanceof Map<?, ?> entries) {
        map.clear();
        ((Map<Object, Object>) map).putAll(entries);
      } else {
        // Adding first rejects a view, such as a key set, before its source is cleared.
        Collection<Object> collection = (Collection<Object>) container;
        collection.addAll((Collection<?>) elements);
        collection.clear();
        collection.addAll((Collection<?>) elements);
      }
      return true;
    } catch (RuntimeException unmodifiable) {
      return false;
    }
  }

  private static void assign(
      Object bean, AnnotatedField field, @Nullable Object value, DeserializationContext context) {
    try {
      field.getAnnotated().set(bean, value);
    } catch (IllegalAccessException denied) {
      context.reportBadDefinition(
          bean.getClass(),
          "this JVM forbids assigning the final field "
              + field.getName()
              + "; add a @JsonCreator constructor, or the JVM option --enable-final-field-mutation");
    }
  }
}
