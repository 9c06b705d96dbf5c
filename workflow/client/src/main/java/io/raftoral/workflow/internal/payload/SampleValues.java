package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Creates fully populated sample values, to test whether a type survives a JSON round trip. */
final class SampleValues {
  /** Limits the recursion, because a type may contain itself. */
  private static final int MAX_DEPTH = 6;

  private static final Map<Class<?>, Object> SCALAR_SAMPLES = new HashMap<>();

  static {
    List<Object> values =
        List.of(
            1,
            1L,
            (short) 1,
            (byte) 1,
            1.5,
            1.5f,
            true,
            'a',
            "a",
            BigDecimal.ONE,
            BigInteger.ONE,
            Instant.EPOCH,
            Duration.ofSeconds(1),
            LocalDate.EPOCH,
            LocalDate.EPOCH.atStartOfDay(),
            new UUID(1, 1));
    values.forEach(each -> SCALAR_SAMPLES.put(each.getClass(), each));
    SCALAR_SAMPLES.put(LocalDateTime.class, LocalDate.EPOCH.atStartOfDay());
    SCALAR_SAMPLES.put(int.class, 1);
    SCALAR_SAMPLES.put(long.class, 1L);
    SCALAR_SAMPLES.put(short.class, (short) 1);
    SCALAR_SAMPLES.put(byte.class, (byte) 1);
    SCALAR_SAMPLES.put(double.class, 1.5);
    SCALAR_SAMPLES.put(float.class, 1.5f);
    SCALAR_SAMPLES.put(boolean.class, true);
    SCALAR_SAMPLES.put(char.class, 'a');
  }

  private SampleValues() {}

  /**
   * Returns a sample, or null if none can be created, for example because a constructor rejects it.
   */
  static @Nullable Object of(Type type) {
    return of(type, Map.of(), 0);
  }

  private static @Nullable Object of(
      Type type, Map<TypeVariable<?>, Type> typeBindings, int depth) {
    if (depth > MAX_DEPTH) {
      return null;
    }
    return switch (type) {
      case Class<?> plain -> ofClass(plain, typeBindings, depth);
      case ParameterizedType generic -> ofGeneric(generic, typeBindings, depth);
      case TypeVariable<?> variable -> {
        Type known = typeBindings.get(variable);
        yield known == null ? null : of(known, typeBindings, depth + 1);
      }
      case WildcardType wildcard -> of(wildcard.getUpperBounds()[0], typeBindings, depth + 1);
      case GenericArrayType ignored -> null;
      default -> null;
    };
  }

  private static @Nullable Object ofGeneric(
      ParameterizedType type, Map<TypeVariable<?>, Type> typeBindings, int depth) {
    Class<?> raw = (Class<?>) type.getRawType();
    List<@Nullable Object> parts = new ArrayList<>();
    Map<TypeVariable<?>, Type> inner = new HashMap<>();
    for (int i = 0; i < type.getActualTypeArguments().length; i++) {
      Type argument = type.getActualTypeArguments()[i];
      Type known =
          argument instanceof TypeVariable<?> variable
              ? typeBindings.getOrDefault(variable, Object.class)
              : argument;
      inner.put(raw.getTypeParameters()[i], known);
      parts.add(of(known, typeBindings, depth + 1));
    }
    Object first = parts.getFirst();
    if (raw == Optional.class) {
      return Optional.ofNullable(first);
    }
    if (raw.isAssignableFrom(List.class) && Iterable.class.isAssignableFrom(raw)) {
      return first == null ? List.of() : List.of(first);
    }
    if (raw == Set.class) {
      return first == null ? Set.of() : Set.of(first);
    }
    if (raw == Map.class) {
      Object second = parts.getLast();
      return first == null || second == null ? Map.of() : Map.of(first, second);
    }
    return Collection.class.isAssignableFrom(raw) || Map.class.isAssignableFrom(raw)
        ? null
        : ofClass(raw, inner, depth);
  }

  private static @Nullable Object ofClass(
      Class<?> type, Map<TypeVariable<?>, Type> typeBindings, int depth) {
    Object known = SCALAR_SAMPLES.get(type);
    if (known != null) {
      return known;
    }
    if (type.isEnum()) {
      return type.getEnumConstants().length == 0 ? null : type.getEnumConstants()[0];
    }
    if (type.isArray()) {
      Object element = of(type.getComponentType(), typeBindings, depth + 1);
      Object array = Array.newInstance(type.getComponentType(), element == null ? 0 : 1);
      if (element != null) {
        Array.set(array, 0, element);
      }
      return array;
    }
    if (type.isSealed() && Modifier.isAbstract(type.getModifiers())) {
      for (Class<?> permitted : type.getPermittedSubclasses()) {
        Object value = of(permitted, typeBindings, depth + 1);
        if (value != null) {
          return value;
        }
      }
      return null;
    }
    if (type.getName().startsWith("java.")
        || Modifier.isAbstract(type.getModifiers())
        || ProtobufMessages.isMessage(type)
        || ApplicationModules.reads(type)) {
      return null;
    }
    try {
      return type.isRecord()
          ? ofRecord(type, typeBindings, depth)
          : ofBean(type, typeBindings, depth);
    } catch (ReflectiveOperationException | RuntimeException | LinkageError cannotBeMade) {
      return null;
    }
  }

  private static Object ofRecord(Class<?> type, Map<TypeVariable<?>, Type> typeBindings, int depth)
      throws ReflectiveOperationException {
    RecordComponent[] components = type.getRecordComponents();
    Class<?>[] types = new Class<?>[components.length];
    @Nullable Object[] values = new @Nullable Object[components.length];
    for (int i = 0; i < components.length; i++) {
      types[i] = components[i].getType();
      values[i] = of(components[i].getGenericType(), typeBindings, depth + 1);
    }
    Constructor<?> constructor = type.getDeclaredConstructor(types);
    constructor.setAccessible(true);
    return constructor.newInstance(values);
  }

  private static Object ofBean(Class<?> type, Map<TypeVariable<?>, Type> typeBindings, int depth)
      throws ReflectiveOperationException {
    Constructor<?> constructor =
        Arrays.stream(type.getDeclaredConstructors())
            .min(Comparator.comparingInt(Constructor::getParameterCount))
            .orElseThrow(NoSuchMethodException::new);
    constructor.setAccessible(true);
    Type[] parameters = constructor.getGenericParameterTypes();
    @Nullable Object[] arguments = new @Nullable Object[parameters.length];
    for (int i = 0; i < parameters.length; i++) {
      arguments[i] = of(parameters[i], typeBindings, depth + 1);
    }
    Object bean = constructor.newInstance(arguments);
    for (Field field : serializedFields(type)) {
      Object value =
          Modifier.isFinal(field.getModifiers())
              ? null
              : of(field.getGenericType(), typeBindings, depth + 1);
      if (value != null) {
        field.set(bean, value);
      }
    }
    return bean;
  }

  /** Returns the fields whose values are missing from the copy. */
  static List<String> lost(Object bean, @Nullable Object copy) {
    Class<?> type = bean.getClass();
    List<String> lost = new ArrayList<>();
    if (copy == null
        || copy.getClass() != type
        || type.isRecord()
        || type.isEnum()
        || type.getName().startsWith("java.")) {
      return lost;
    }
    try {
      for (Field field : serializedFields(type)) {
        Object before = field.get(bean);
        Object after = field.get(copy);
        // Samples are never zero, false or empty.
        boolean isEmpty =
            after == null || !after.equals(before) && SCALAR_SAMPLES.containsKey(after.getClass());
        if (before != null && isEmpty) {
          lost.add(field.getName());
        }
      }
      return lost;
    } catch (IllegalAccessException e) {
      return lost;
    }
  }

  private static List<Field> serializedFields(Class<?> type) {
    List<Field> fields = new ArrayList<>();
    for (Field field : type.getDeclaredFields()) {
      if (!Modifier.isStatic(field.getModifiers())
          && !Modifier.isTransient(field.getModifiers())
          && !field.isAnnotationPresent(JsonIgnore.class)
          && !field.isSynthetic()) {
        field.setAccessible(true);
        fields.add(field);
      }
    }
    return fields;
  }
}
