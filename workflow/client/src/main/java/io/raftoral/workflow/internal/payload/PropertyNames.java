package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.base.Texts;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.jsontype.TypeDeserializer;

/**
 * Rejects JSON from another program whose property names do not fit the declared type, and which
 * would therefore be decoded as zeros and nulls. Added and omitted properties are allowed. Classes
 * with a custom deserializer are not checked.
 */
final class PropertyNames {
  private static final int MAX_SHOWN_CHARS = 200;

  /** A cache, bounded by the number of declared result types. */
  private static final Map<JavaType, Optional<Declared>> DECLARED = new ConcurrentHashMap<>();

  /**
   * The JSON properties that a record or bean accepts.
   *
   * @param properties by name and by alias
   * @param open whether it reads data from names that it does not declare
   * @param lenient whether it is annotated to drop such names
   */
  private record Declared(
      Map<String, SettableBeanProperty> properties,
      Set<String> ignored,
      boolean open,
      boolean lenient) {}

  private final DeserializationContext context = Mappers.FORMAT_6._deserializationContext();
  private final Map<JavaType, Optional<TypeDeserializer>> subtypeReaders = new HashMap<>();
  private final String what;
  private final boolean checksOnlySpelling;

  private PropertyNames(String what, boolean checksOnlySpelling) {
    this.checksOnlySpelling = checksOnlySpelling;
    this.what = what;
  }

  /**
   * Checks JSON that has been decoded successfully.
   *
   * @return whether the value is allowed but suspicious, because it sets no declared property
   * @throws PayloadException if an unknown name {@linkplain Misspellings#resembles resembles} a
   *     missing one, or if an object has data but none of the declared properties
   */
  static boolean check(String what, Type type, byte[] json) {
    return type != Void.class
        && type != String.class
        && new PropertyNames(what, false)
            .visit(Mappers.FORMAT_6.constructType(type), JsonTrees.parse(json));
  }

  /** Like {@link #check}, but allows an object that has only unknown properties. */
  static void checkSpelling(String what, Type type, Object tree) {
    new PropertyNames(what, true).visit(Mappers.FORMAT_6.constructType(type), tree);
  }

  /** Returns whether the value consists only of objects without any declared property. */
  private boolean visit(JavaType type, Object json) {
    Map<String, Object> object = JsonTrees.properties(json);
    if (type.isReferenceType()) {
      return visit(type.getContentType(), json);
    } else if (type.isContainerType()) {
      Collection<?> elements =
          object != null ? object.values() : json instanceof List<?> list ? list : List.of();
      boolean blank = !elements.isEmpty();
      for (Object element : elements) {
        blank &= visit(type.getContentType(), element);
      }
      return blank;
    } else if (json instanceof String text && text.isBlank()) {
      checkBlank(type, text);
    } else if (NumericTimes.appliesTo(type)) {
      NumericTimes.check(what, type, json);
    } else if (object != null) {
      JavaType concrete = resolveSubtype(type, object);
      if (concrete != null) {
        return declared(concrete).map(bean -> checkObject(concrete, bean, object)).orElse(false);
      }
    }
    return false;
  }

  /** Jackson reads a blank string as null for a number, a time or a UUID. */
  private void checkBlank(JavaType type, String text) {
    Class<?> raw = type.getRawClass();
    if (raw != String.class
        && raw != Void.class
        && RoundTripCheck.isPlatform(raw)
        && isReadAsNull(raw, text)) {
      throw new PayloadException(
          what
              + " has an empty string for a value of type "
              + raw.getSimpleName()
              + ", which would be read as null. Send a value, or null");
    }
  }

  private static boolean isReadAsNull(Class<?> type, String text) {
    try {
      return Payloads.ofRequests().decode("a value", type, JsonTrees.write(text)) == null;
    } catch (PayloadException reportedByDecoding) {
      return false;
    }
  }

  /**
   * Returns the class of an object, or null if it is unknown. Removes the property that names it.
   */
  private @Nullable JavaType resolveSubtype(JavaType type, Map<String, Object> object) {
    try {
      TypeDeserializer reader =
          subtypeReaders
              .computeIfAbsent(type, key -> Optional.ofNullable(context.findTypeDeserializer(key)))
              .orElse(null);
      if (reader == null) {
        return type;
      }
      JavaType subtype =
          reader.getPropertyName() != null
                  && object.remove(reader.getPropertyName()) instanceof String id
              ? reader.getTypeIdResolver().typeFromId(context, id)
              : null;
      return subtype != null
          ? context.constructSpecializedType(type, subtype.getRawClass())
          : type.isFinal() && reader.getTypeInclusion() == JsonTypeInfo.As.PROPERTY ? type : null;
    } catch (JacksonException | IllegalArgumentException unresolved) {
      return null;
    }
  }

  private boolean checkObject(JavaType type, Declared bean, Map<String, Object> object) {
    Set<String> present = new TreeSet<>();
    Set<String> unknown = new TreeSet<>();
    object.forEach((name, value) -> {
      SettableBeanProperty property = bean.properties.get(name);
      if (property != null) {
        present.add(property.getName());
        if (!isCustomized(property)) {
          visit(property.getType(), value);
        }
      } else if (BeanProperties.of(type.getRawClass()).setterless().contains(name)) {
        present.add(name);
      } else if (!bean.ignored.contains(name) && !name.equals(ImpliedAnnotations.PROPERTY)) {
        unknown.add(name);
      }
    });
    boolean blank = present.isEmpty() && !bean.open;
    if (unknown.isEmpty()) {
      return blank;
    }
    Map<String, String> missing = new TreeMap<>();
    bean.properties.forEach((name, property) -> {
      if (!present.contains(property.getName())) {
        missing.put(name, property.getName());
      }
    });
    String className = type.getRawClass().getSimpleName();
    for (String name : unknown) {
      String expected =
          missing.entrySet().stream()
              .filter(each -> Misspellings.resembles(name, each.getKey()))
              .map(Map.Entry::getValue)
              .findFirst()
              .orElse(null);
      if (expected != null) {
        throw new PayloadException(
            String.format(
                Locale.ROOT,
                "%1$s has \"%2$s\", but %3$s declares \"%4$s\". Send \"%4$s\", or annotate it with @JsonAlias(\"%2$s\"). If it is another property, add @JsonIgnoreProperties(\"%2$s\") to the class",
                what,
                Texts.cut(name, MAX_SHOWN_CHARS),
                className,
                expected));
      }
    }
    if (blank && !bean.lenient && !checksOnlySpelling) {
      throw new PayloadException(
          String.format(
              Locale.ROOT,
              "%s has %s, but none of the properties of %s: %s. Send at least one of them",
              what,
              Texts.cut(unknown.toString(), MAX_SHOWN_CHARS),
              className,
              bean.properties.keySet()));
    }
    return blank;
  }

  private static boolean isCustomized(SettableBeanProperty property) {
    return property.getAnnotation(JsonDeserialize.class) != null
        || property.getAnnotation(JsonTypeInfo.class) != null
        || property.getAnnotation(JsonFormat.class) != null
        || property.getAnnotation(JsonIgnoreProperties.class) != null;
  }

  private Optional<Declared> declared(JavaType type) {
    try {
      return DECLARED.computeIfAbsent(type, this::introspect);
    } catch (JacksonException readByItsContainer) {
      return Optional.empty();
    }
  }

  private Optional<Declared> introspect(JavaType type) {
    ValueDeserializer<?> found = context.findContextualValueDeserializer(type, null);
    if (!((found instanceof SetterlessProperties ? found.getDelegatee() : found)
            instanceof BeanDeserializerBase reader)
        || reader.isCaseInsensitive()
        || reader.getValueInstantiator().canCreateUsingDelegate()) {
      return Optional.empty();
    }
    Map<String, SettableBeanProperty> properties = new TreeMap<>();
    reader
        .properties()
        .forEachRemaining(property -> {
          properties.put(property.getName(), property);
          property
              .findAliases(context.getConfig())
              .forEach(alias -> properties.putIfAbsent(alias.getSimpleName(), property));
        });
    BeanDescription bean = context.introspectBeanDescription(type);
    JsonIgnoreProperties ignore = bean.getClassInfo().getAnnotation(JsonIgnoreProperties.class);
    TypeDeserializer subtypes = context.findTypeDeserializer(type);
    boolean open =
        subtypes != null && properties.containsKey(String.valueOf(subtypes.getPropertyName()))
            || bean.findAnySetterAccessor() != null
            || bean.findProperties().stream()
                .map(BeanPropertyDefinition::getPrimaryMember)
                .anyMatch(member ->
                    member != null
                        && (member.hasAnnotation(JsonUnwrapped.class)
                            || member.hasAnnotation(JsonAnySetter.class)));
    Set<String> ignored = new TreeSet<>(BeanProperties.of(type.getRawClass()).ignored());
    // A Java worker also writes the properties that have only a getter.
    bean.findProperties().stream()
        .filter(property -> !property.couldDeserialize())
        .forEach(property -> ignored.add(property.getName()));
    return properties.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Declared(properties, ignored, open, ignore != null && ignore.ignoreUnknown()));
  }
}
