package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.internal.support.ApplicationFrames;
import java.lang.reflect.Field;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.ClassIntrospector;
import tools.jackson.databind.jsontype.NamedType;

/**
 * The JSON properties that a record or bean reads.
 *
 * @param types the type of each property, by name
 * @param aliases the property that each alias stands for
 * @param ignored the names that the class discards explicitly
 * @param setterless the properties without a setter or creator, which runs read from format 6 on
 */
public record BeanProperties(
    Map<String, JavaType> types,
    Map<String, String> aliases,
    Set<String> ignored,
    Set<String> setterless,
    List<Class<?>> subtypes) {
  private static final int MAX_TYPES = 1_000;
  private static final BeanProperties NONE =
      new BeanProperties(Map.of(), Map.of(), Set.of(), Set.of(), List.of());

  private static final ClassValue<BeanProperties> CACHE =
      new ClassValue<>() {
        @Override
        protected BeanProperties computeValue(Class<?> type) {
          try {
            return type.isEnum()
                    || type.isPrimitive()
                    || type.isArray()
                    || ProtobufMessages.isMessage(type)
                    || type.getName().startsWith("java.")
                ? NONE
                : introspect(type);
          } catch (JacksonException
              | IllegalArgumentException
              | TypeNotPresentException
              | LinkageError notABean) {
            // It has a custom deserializer, or reading a value fails with the same reason.
            return NONE;
          }
        }
      };

  static BeanProperties of(Class<?> type) {
    return CACHE.get(type);
  }

  /**
   * Returns the property names of all classes that values of these types may contain, by {@link
   * #nameOf}.
   */
  public static SortedMap<String, Set<String>> reachableFrom(Collection<Type> roots) {
    return reachableFrom(roots, type -> true);
  }

  /** Like {@link #reachableFrom(Collection)}, for the properties whose type matches a filter. */
  public static SortedMap<String, Set<String>> reachableFrom(
      Collection<Type> roots, Predicate<Type> filter) {
    SortedMap<String, Set<String>> classes = new TreeMap<>();
    for (JavaType type : typesIn(roots)) {
      BeanProperties bean = of(type.getRawClass());
      Set<String> names = new TreeSet<>(bean.types.keySet());
      names.removeIf(name -> !filter.test(bean.types.get(name)));
      if (!names.isEmpty()) {
        classes.put(nameOf(type.getRawClass()), names);
      }
    }
    return classes;
  }

  /** Returns the constants of each enum that such values may have as set elements or map keys. */
  public static Map<String, List<String>> enumKeysIn(Collection<Type> roots) {
    Map<String, List<String>> enums = new TreeMap<>();
    for (Type root : new LinkedHashSet<>(roots)) {
      try {
        for (JavaType type : typesIn(List.of(root))) {
          JavaType key =
              type.isTypeOrSubTypeOf(Set.class) ? type.getContentType() : type.getKeyType();
          if (key != null && key.getRawClass().isEnum()) {
            enums.put(nameOf(key.getRawClass()), constantsOf(key.getRawClass()));
          }
        }
      } catch (IllegalArgumentException | TypeNotPresentException | LinkageError unreadable) {
        // The code may never read this type, for example if it needs an optional library.
      }
    }
    return enums;
  }

  /** Reads the fields, because an enum's initializer may need an application that has started. */
  private static List<String> constantsOf(Class<?> type) {
    return Stream.of(type.getDeclaredFields())
        .filter(Field::isEnumConstant)
        .map(Field::getName)
        .toList();
  }

  static Set<JavaType> typesIn(Collection<Type> roots) {
    Deque<JavaType> pending = new ArrayDeque<>();
    roots.stream()
        .flatMap(
            root -> root instanceof Payloads.Parts parts ? parts.types().stream() : Stream.of(root))
        .forEach(root -> pending.add(Mappers.FORMAT_6.constructType(root)));
    Set<JavaType> seen = new LinkedHashSet<>();
    while (!pending.isEmpty() && seen.size() < MAX_TYPES) {
      JavaType type = pending.remove();
      if (seen.add(type)) {
        BeanProperties bean = of(type.getRawClass());
        pending.addAll(bean.types.values());
        pending.addAll(type.getBindings().getTypeParameters());
        Optional.ofNullable(type.getContentType()).ifPresent(pending::add);
        bean.subtypes.forEach(subtype -> pending.add(Mappers.FORMAT_6.constructType(subtype)));
      }
    }
    return seen;
  }

  /** The name of a class as it was compiled. */
  static String nameOf(Class<?> type) {
    return ApplicationFrames.withOriginalNames(type.getName());
  }

  /** Returns the properties of a JSON object with aliases resolved, and without ignored names. */
  Map<String, Object> resolve(Map<String, Object> stored) {
    Map<String, Object> resolved = new TreeMap<>();
    stored.forEach((name, value) -> {
      if (!ignored.contains(name)) {
        resolved.put(aliases.getOrDefault(name, name), value);
      }
    });
    return resolved;
  }

  private static BeanProperties introspect(Class<?> raw) {
    DeserializationConfig config = Mappers.FORMAT_6.deserializationConfig();
    JavaType type = config.constructType(raw);
    ClassIntrospector introspector = config.classIntrospectorInstance();
    BeanDescription bean =
        introspector.introspectForDeserialization(
            type, introspector.introspectClassAnnotations(type));
    AnnotationIntrospector annotations = config.getAnnotationIntrospector();
    Map<String, JavaType> types = new TreeMap<>();
    Map<String, String> aliases = new TreeMap<>();
    List<BeanPropertyDefinition> properties = new ArrayList<>(bean.findProperties());
    properties.removeIf(property -> !property.couldDeserialize());
    Set<String> setterless = new TreeSet<>();
    BeanFields fields = BeanFields.of(raw);
    for (BeanPropertyDefinition written : fields.written()) {
      if (written.hasField()
          && fields.state().contains(written.getField())
          && properties.stream().noneMatch(each -> each.getName().equals(written.getName()))) {
        properties.add(written);
        setterless.add(written.getName());
      }
    }
    for (BeanPropertyDefinition property : properties) {
      types.put(property.getName(), property.getPrimaryType());
      for (PropertyName alias :
          orEmpty(annotations.findPropertyAliases(config, property.getPrimaryMember()))) {
        aliases.put(alias.getSimpleName(), property.getName());
      }
    }
    aliases.keySet().removeAll(types.keySet());
    Set<String> ignored = new TreeSet<>(bean.getIgnoredPropertyNames());
    ignored.addAll(
        annotations
            .findPropertyIgnoralByName(config, bean.getClassInfo())
            .findIgnoredForDeserialization());
    types.keySet().removeAll(ignored);
    List<Class<?>> subtypes =
        orEmpty(annotations.findSubtypes(config, bean.getClassInfo())).stream()
            .<Class<?>>map(NamedType::getType)
            .toList();
    return new BeanProperties(types, aliases, ignored, setterless, subtypes);
  }

  private static <T> List<T> orEmpty(@Nullable List<T> list) {
    return list == null ? List.of() : list;
  }
}
