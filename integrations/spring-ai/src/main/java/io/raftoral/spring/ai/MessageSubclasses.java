package io.raftoral.spring.ai;

import io.raftoral.agents.LibraryValues;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Records and restores the fields that a subclass adds to {@link AssistantMessage}. Providers such
 * as DeepSeek and Bedrock keep the model's reasoning there and require it in the next request.
 *
 * <p>A field may hold anything that {@link LibraryValues} records exactly, an object of a class in
 * the subclass's own package, or a list of such objects. The class of a nested object comes from
 * the field's declaration, never from the recorded data, because a {@link Transcript} may be
 * supplied by a client. The recorded form has no new value kinds, so nodes of release 0.3.0 can
 * still read the answer.
 */
@AllowNondeterminism(
    reason = "the class loader finds the same classes on every node",
    callees = true)
final class MessageSubclasses {
  private static final String CLASS = "class";
  private static final String FIELDS = "fields";
  private static final int MAX_DEPTH = 8;

  private static final ClassLoader LOADER = MessageSubclasses.class.getClassLoader();
  private static final LibraryValues VALUES = new LibraryValues(LOADER);
  private static final SpringObjenesis INSTANCES = new SpringObjenesis();

  private MessageSubclasses() {}

  /**
   * Returns the class and the added fields of a message; null if it adds none, or if they
   * {@linkplain #problem cannot be recorded}.
   */
  static @Nullable Map<String, Object> write(AssistantMessage message) {
    if (fields(message.getClass()).isEmpty()) {
      return null;
    }
    try {
      Map<String, Object> state = new LinkedHashMap<>();
      state.put(CLASS, message.getClass().getName());
      state.put(FIELDS, writeFields(message, 0));
      return state;
    } catch (IllegalArgumentException unsupported) {
      return null;
    }
  }

  /** Returns why the added fields of a message cannot be recorded, or null if they can. */
  static @Nullable String problem(AssistantMessage message) {
    try {
      if (!fields(message.getClass()).isEmpty()) {
        // A field may be declared with a type that the restored value does not have, such as
        // LinkedList.
        readFields(messageClass(message.getClass().getName()), writeFields(message, 0));
      }
      return null;
    } catch (IllegalArgumentException | IllegalStateException unsupported) {
      return String.valueOf(unsupported.getMessage());
    }
  }

  private static Map<String, @Nullable Object> writeFields(Object object, int depth) {
    Class<?> type = object.getClass();
    if (depth > MAX_DEPTH
        || type.isAnonymousClass()
        || type.isLocalClass()
        || ClassUtils.isInnerClass(type)) {
      throw new IllegalArgumentException(
          type.getName() + " is an inner class or is nested too deeply");
    }
    Map<String, @Nullable Object> written = new LinkedHashMap<>();
    for (Field field : fields(type)) {
      written.put(
          field.getName(), writeValue(field, field.getGenericType(), get(field, object), depth));
    }
    return written;
  }

  private static @Nullable Object writeValue(
      Field field, Type declared, @Nullable Object value, int depth) {
    if (value == null) {
      return null;
    }
    Class<?> element = elementClass(field, declared);
    if (element != null) {
      return ((List<?>) value)
          .stream().<@Nullable Object>map(each -> writeValue(field, element, each, depth)).toList();
    }
    if (isNested(field, declared) && value.getClass().equals(declared)) {
      return writeFields(value, depth + 1);
    }
    if (isNested(field, declared) || !VALUES.isExact(value)) {
      throw new IllegalArgumentException(
          "field " + field.getName() + " holds a " + value.getClass().getName());
    }
    return VALUES.write(value);
  }

  /**
   * Restores the result of {@link #write}.
   *
   * @param base supplies the text, metadata, tool calls and media
   * @throws IllegalStateException if the class no longer exists or has other fields
   */
  static AssistantMessage read(AssistantMessage base, Map<?, ?> state) {
    return withBase(
        base, readFields(messageClass(String.valueOf(state.get(CLASS))), state.get(FIELDS)));
  }

  private static Class<?> messageClass(String name) {
    try {
      return Class.forName(name, false, LOADER).asSubclass(AssistantMessage.class);
    } catch (ClassNotFoundException | ClassCastException missing) {
      throw incompatible(name, missing);
    }
  }

  private static Object readFields(Class<?> type, @Nullable Object written) {
    List<Field> fields = fields(type);
    Set<String> names = fields.stream().map(Field::getName).collect(Collectors.toSet());
    if (!(written instanceof Map<?, ?> values) || !names.containsAll(values.keySet())) {
      throw incompatible(type.getName(), null);
    }
    Object object = INSTANCES.newInstance(type);
    for (Field field : fields) {
      Object value = readValue(field, field.getGenericType(), values.get(field.getName()));
      if (value != null) {
        if (!ClassUtils.isAssignableValue(field.getType(), value)) {
          throw incompatible(type.getName() + "." + field.getName(), null);
        }
        set(field, object, value);
      }
    }
    return object;
  }

  private static @Nullable Object readValue(Field field, Type declared, @Nullable Object written) {
    if (written == null) {
      return null;
    }
    Class<?> element = elementClass(field, declared);
    if (element != null && written instanceof List<?> list) {
      return list.stream().<@Nullable Object>map(each -> readValue(field, element, each)).toList();
    }
    return isNested(field, declared)
        ? readFields((Class<?>) declared, written)
        : VALUES.read(written);
  }

  private static IllegalStateException incompatible(String what, @Nullable Throwable cause) {
    return new IllegalStateException(
        "cannot restore "
            + what
            + " from a recorded message: it is missing or declared differently. If the library was upgraded, keep the"
            + " previous version until the run has ended",
        cause);
  }

  /**
   * Combines the added fields of a stream's chunks. Strings and lists are deltas and are
   * concatenated, unless every chunk repeats the same value. For other types the last value wins.
   *
   * @param base the aggregated text, metadata, tool calls and media
   */
  static AssistantMessage join(AssistantMessage base, List<AssistantMessage> chunks) {
    Class<?> type = chunks.isEmpty() ? AssistantMessage.class : chunks.getLast().getClass();
    if (fields(type).isEmpty()) {
      return base;
    }
    Object joined = INSTANCES.newInstance(type);
    for (Field field : fields(type)) {
      List<Object> values =
          chunks.stream()
              .filter(type::isInstance)
              .map(each -> get(field, each))
              .filter(Objects::nonNull)
              .toList();
      if (!values.isEmpty()) {
        set(field, joined, joinValues(field, values));
      }
    }
    return withBase(base, joined);
  }

  private static Object joinValues(Field field, List<Object> values) {
    if (values.stream().distinct().count() > 1) {
      if (field.getType() == String.class) {
        return values.stream().map(String::valueOf).collect(Collectors.joining());
      }
      if (field.getType() == List.class) {
        return values.stream().flatMap(each -> ((List<?>) each).stream()).toList();
      }
    }
    return values.getLast();
  }

  private static AssistantMessage withBase(AssistantMessage base, Object message) {
    ReflectionUtils.doWithFields(
        AssistantMessage.class,
        field -> set(field, message, get(field, base)),
        field -> !Modifier.isStatic(field.getModifiers()));
    return (AssistantMessage) message;
  }

  /** Returns the persistent fields of a class, without those of {@link AssistantMessage} itself. */
  private static List<Field> fields(Class<?> of) {
    List<Field> fields = new ArrayList<>();
    for (Class<?> type = of;
        type != null && type != AssistantMessage.class;
        type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())
            && !Modifier.isTransient(field.getModifiers())
            && !field.isSynthetic()) {
          fields.add(field);
        }
      }
    }
    return fields;
  }

  /**
   * Whether a type is recorded field by field: a concrete class in the package of the class that
   * declares the field.
   */
  private static boolean isNested(Field field, Type declared) {
    return declared instanceof Class<?> type
        && !type.isRecord()
        && !type.isEnum()
        && !Modifier.isAbstract(type.getModifiers())
        && !AssistantMessage.class.isAssignableFrom(type)
        && type.getPackageName().equals(field.getDeclaringClass().getPackageName());
  }

  /** Returns the element class of a list of nested objects, or null for any other type. */
  private static @Nullable Class<?> elementClass(Field field, Type declared) {
    return declared instanceof ParameterizedType list
            && list.getRawType().equals(List.class)
            && isNested(field, list.getActualTypeArguments()[0])
        ? (Class<?>) list.getActualTypeArguments()[0]
        : null;
  }

  private static @Nullable Object get(Field field, Object object) {
    return ReflectionUtils.getField(open(field), object);
  }

  private static void set(Field field, Object object, @Nullable Object value) {
    ReflectionUtils.setField(open(field), object, value);
  }

  private static Field open(Field field) {
    if (!field.trySetAccessible()) {
      throw new IllegalArgumentException(
          "field " + field.getName() + " is in a module that is not open");
    }
    return field;
  }
}
