package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralException;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records an exception's fields as JSON, and rebuilds the exception from them. Like Java
 * deserialization, it bypasses the exception's constructors, which take arbitrary arguments and
 * often change the message.
 */
public final class ExceptionFields {
  /** The maximum total length of an exception's fields as JSON. */
  static final int MAX_CHARS = 64 << 10;

  private static final Payloads PAYLOADS = Payloads.of(2);
  private static final String SQL_STATE = "SQLState";
  private static final String SQL_CODE = "errorCode";

  /** Recorded instead of a value that is too large or not serializable. */
  private static final String OMITTED = "{\"raftoral.omitted\":true}";

  private static final Set<String> HOOKS =
      Set.of("readObject", "readResolve", "readExternal", "writeObject");

  private ExceptionFields() {}

  /** Returns the fields by name. Those that cannot be stored are marked as omitted. */
  public static SortedMap<String, String> of(Throwable thrown) {
    SortedMap<String, String> json = new TreeMap<>();
    try {
      fields(thrown.getClass()).forEach((name, field) -> json.put(name, encode(field, thrown)));
      int chars = json.values().stream().mapToInt(String::length).sum();
      if (isSql(thrown.getClass())) {
        json.put(SQL_STATE, toJson(String.class, get(thrown, "getSQLState")));
        json.put(SQL_CODE, toJson(int.class, get(thrown, "getErrorCode")));
      }
      return shrink(json, chars - MAX_CHARS);
    } catch (ReflectiveOperationException | RuntimeException | Error inaccessible) {
      return new TreeMap<>();
    }
  }

  private static String encode(Field field, Throwable thrown) {
    try {
      if (!isStorable(field)) {
        return OMITTED;
      }
      if (field.trySetAccessible()) {
        return toJson(field.getGenericType(), field.get(thrown));
      }
      // Only ExceptionStream can restore a field in a package that is not open.
      for (Class<?> each = thrown.getClass(); !isPlatform(each); each = each.getSuperclass()) {
        if (customizesSerialization(each)) {
          return OMITTED;
        }
      }
      return toJson(field.getGenericType(), ClosedFields.get(field, thrown));
    } catch (IOException | IllegalAccessException | RuntimeException | Error notSerializable) {
      return OMITTED;
    }
  }

  /**
   * Omits the largest values to save {@code excess} characters, or all fields if that is too
   * little.
   */
  public static SortedMap<String, String> shrink(SortedMap<String, String> json, int excess) {
    SortedMap<String, String> kept = new TreeMap<>(json);
    int saved = 0;
    while (saved < excess && !kept.isEmpty()) {
      Map.Entry<String, String> largest =
          Collections.max(
              kept.entrySet(), Comparator.comparingInt(each -> each.getValue().length()));
      if (largest.getValue().length() <= OMITTED.length()) {
        return new TreeMap<>();
      }
      saved += largest.setValue(OMITTED).length() - OMITTED.length();
    }
    return kept;
  }

  /** Marks the fields in packages that are not open as omitted, as releases before 0.6.0 did. */
  public static Map<String, String> omitClosed(Class<?> type, Map<String, String> json) {
    Map<String, String> kept = new TreeMap<>(json);
    try {
      fields(type)
          .forEach((name, field) -> {
            if (!field.trySetAccessible()) {
              kept.replace(name, OMITTED);
            }
          });
    } catch (RuntimeException | LinkageError notSerializable) {
      // Rebuilding fails for the same reason.
    }
    return kept;
  }

  /** Returns whether a field is marked as omitted. */
  public static boolean isPartial(Map<String, String> json) {
    return json.containsValue(OMITTED);
  }

  /** Returns whether {@link #of} records a field of this name. */
  static boolean hasField(Class<?> type, String name) {
    return fields(type).containsKey(name)
        || isSql(type) && (name.equals(SQL_STATE) || name.equals(SQL_CODE));
  }

  /** Explains why {@link ExceptionFactory} cannot create an exception, and gives the remedy. */
  static String explainFailure(Map<String, String> json) {
    List<String> omitted =
        json.keySet().stream().filter(name -> OMITTED.equals(json.get(name))).toList();
    return (omitted.isEmpty()
            ? "its fields cannot be restored"
            : "its fields " + omitted + " are too large or not serializable")
        + ", and it has no usable constructor (String), (String, Throwable) or (). Declare the fields with value types, such as String or a record, mark them transient, or add such a constructor. If the class belongs to a library, store your own exception instead";
  }

  /** This JVM forbids rebuilding an exception that another replica's JVM may rebuild. */
  public static final class RestrictedJvmException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    RestrictedJvmException(Class<?> type, String requirement, @Nullable Exception cause) {
      super("rebuilding " + type.getName() + " requires " + requirement, cause);
    }
  }

  /**
   * Returns an exception with this message and these fields, decoded with a run's codec, or null if
   * its class does not allow that.
   *
   * @throws RestrictedJvmException if the class allows it, but this JVM's options do not
   */
  public static @Nullable Exception make(
      Class<? extends Exception> type,
      @Nullable String message,
      Map<String, String> json,
      Payloads payloads) {
    return make(type, message, json, payloads, false);
  }

  /**
   * Like {@link #make(Class, String, Map, Payloads)}, but leaves the fields that were not stored
   * empty. The JSON may be that of a subclass.
   */
  static @Nullable Exception makePartial(
      Class<? extends Exception> type,
      @Nullable String message,
      Map<String, String> json,
      Payloads payloads) {
    Map<String, String> own = new TreeMap<>();
    fields(type)
        .forEach((name, field) -> {
          // A subclass may hide the field.
          String recorded =
              json.getOrDefault(
                  field.getDeclaringClass().getSimpleName() + "." + name,
                  json.getOrDefault(name, OMITTED));
          own.put(name, isStorable(field) ? recorded : OMITTED);
        });
    json.forEach(own::putIfAbsent);
    own.values().removeIf(OMITTED::equals);
    return make(type, message, own, payloads, true);
  }

  private static @Nullable Exception make(
      Class<? extends Exception> type,
      @Nullable String message,
      Map<String, String> json,
      Payloads payloads,
      boolean mayLoseFields) {
    try {
      Map<String, Field> fields = fields(type);
      Class<?> platform = type;
      while (!isPlatform(platform)) {
        platform = platform.getSuperclass();
      }
      boolean hasLostFields =
          json.isEmpty() && !fields.isEmpty() || isPartial(json) || !areStorable(fields);
      if (hasLostFields && !mayLoseFields || platform == type && !isSql(type)) {
        return null;
      }
      Map<Field, Object> values = new LinkedHashMap<>();
      fields.forEach((name, field) -> {
        String recorded = json.get(name);
        Object value =
            recorded == null ? null : fromJson(payloads, field.getGenericType(), recorded);
        if (value != null) {
          values.put(field, value);
        }
      });
      if (!isSql(type)) {
        return create(type, values, platform.getDeclaredConstructor(String.class), message);
      }
      return create(
          type,
          values,
          platform.getDeclaredConstructor(String.class, String.class, int.class),
          message,
          fromJson(String.class, json.getOrDefault(SQL_STATE, "null")),
          fromJson(int.class, json.getOrDefault(SQL_CODE, "0")));
    } catch (RestrictedJvmException restricted) {
      throw restricted;
    } catch (ReflectiveOperationException | RuntimeException | LinkageError notRebuildable) {
      return null;
    }
  }

  /**
   * Assigns the recorded fields to an exception that its own constructor created, because {@link
   * #make} could not.
   *
   * @return whether every field now has its recorded value
   * @throws RestrictedJvmException if this JVM forbids an assignment
   */
  public static boolean restore(Throwable made, Map<String, String> json, Payloads payloads) {
    if (made instanceof RaftoralException) {
      return true;
    }
    Map<String, Field> fields;
    try {
      fields = fields(made.getClass());
    } catch (RuntimeException | LinkageError notSerializable) {
      return false;
    }
    boolean complete = json.keySet().containsAll(fields.keySet());
    for (Map.Entry<String, String> recorded : json.entrySet()) {
      Field field = fields.get(recorded.getKey());
      try {
        if (recorded.getValue().equals(OMITTED)
            || field != null && !(isStorable(field) && field.trySetAccessible())) {
          complete = false;
        } else if (field != null) {
          assign(made, field, fromJson(payloads, field.getGenericType(), recorded.getValue()));
        }
      } catch (PayloadException unreadable) {
        complete = false;
      }
    }
    return complete;
  }

  /**
   * Returns whether a recorded field would be lost, because the class has changed since.
   *
   * @param strict whether every unreadable value counts as lost. That is valid only if the node
   *     that recorded the value checked that it was readable
   */
  public static boolean losesField(
      Class<? extends Exception> type, Map<String, String> json, boolean strict) {
    // The engine's exceptions are recorded with the fields of the failure that they wrap.
    if (json.isEmpty() || RaftoralException.class.isAssignableFrom(type)) {
      return false;
    }
    Map<String, Field> fields;
    try {
      fields = fields(type);
    } catch (RuntimeException | LinkageError noLongerSerializable) {
      return true;
    }
    if (!isPartial(json) && !areStorable(fields)) {
      return true;
    }
    boolean hasNewField = !json.keySet().containsAll(fields.keySet());
    for (Map.Entry<String, String> recorded : json.entrySet()) {
      String name = recorded.getKey();
      if (recorded.getValue().equals("null")
          || recorded.getValue().equals(OMITTED)
          || isSql(type) && (name.equals(SQL_STATE) || name.equals(SQL_CODE))) {
        continue;
      }
      Field field = fields.get(name);
      if (field == null
          ? hasNewField
          : !isStorable(field) || misreads(field, recorded.getValue(), strict)) {
        return true;
      }
    }
    return false;
  }

  private static boolean misreads(Field field, String json, boolean strict) {
    try {
      TypedValue decoded =
          new TypedValue(PAYLOADS, field.getGenericType(), fromJson(field.getGenericType(), json));
      return DecodingLoss.find(decoded, Payloads.bytes(json), DecodingLoss.ALL_DECLARED) != null;
    } catch (PayloadException unreadable) {
      // A value of another type may have been just as unreadable for the build that recorded it.
      Class<?> type = field.getType();
      return strict || type.isPrimitive() || type.isEnum() || type == String.class;
    }
  }

  private static Exception create(
      Class<?> type,
      Map<Field, Object> values,
      Constructor<?> jdkConstructor,
      @Nullable Object... arguments)
      throws ReflectiveOperationException {
    try {
      Exception base = (Exception) jdkConstructor.newInstance(arguments);
      return base.getClass() == type ? base : ExceptionStream.create(type, base, values);
    } catch (IOException
        | ReflectiveOperationException
        | RuntimeException
        | LinkageError notDeserializable) {
      Exception made =
          (Exception) serializationConstructor(type, jdkConstructor).newInstance(arguments);
      values.forEach((field, value) -> assign(made, field, value));
      return made;
    }
  }

  private static void assign(Throwable made, Field field, @Nullable Object value) {
    try {
      if (!field.trySetAccessible()) {
        throw new RestrictedJvmException(
            made.getClass(), "that its package is open (--add-opens)", null);
      }
      field.set(made, value);
    } catch (IllegalAccessException denied) {
      throw new RestrictedJvmException(
          made.getClass(), "the JVM option --enable-final-field-mutation", denied);
    }
  }

  /**
   * Returns a constructor that instantiates {@code type} but runs only a superclass's constructor,
   * as deserialization does.
   */
  private static Constructor<?> serializationConstructor(
      Class<?> type, Constructor<?> superConstructor) throws ReflectiveOperationException {
    if (superConstructor.getDeclaringClass() == type) {
      return superConstructor;
    }
    Class<?> factory;
    try {
      factory = Class.forName("sun.reflect.ReflectionFactory");
    } catch (ClassNotFoundException missing) {
      throw new RestrictedJvmException(
          type, "--add-modules jdk.unsupported, for jlink or java", missing);
    }
    Object instance = factory.getMethod("getReflectionFactory").invoke(null);
    return (Constructor<?>)
        factory
            .getMethod("newConstructorForSerialization", Class.class, Constructor.class)
            .invoke(instance, type, superConstructor);
  }

  /** Returns the serializable fields that application and library classes declare. */
  private static Map<String, Field> fields(Class<?> type) {
    Map<String, Field> fields = new LinkedHashMap<>();
    for (Class<?> each = type; each != null && !isPlatform(each); each = each.getSuperclass()) {
      for (Field field : each.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())
            && !Modifier.isTransient(field.getModifiers())
            && !field.isSynthetic()) {
          String name = field.getName();
          fields.put(fields.containsKey(name) ? each.getSimpleName() + "." + name : name, field);
        }
      }
    }
    return fields;
  }

  /** Returns the names of the fields that Jackson's annotations exclude from the JSON. */
  static Set<String> ignoredByAnnotations(Class<?> type) {
    Map<String, Field> ignored = fields(type);
    BeanFields.of(type).state().forEach(field -> ignored.values().remove(field.getAnnotated()));
    return ignored.keySet();
  }

  /** Whether a class itself declares how it is serialized. */
  static boolean customizesSerialization(Class<?> type) {
    return Arrays.stream(type.getDeclaredMethods())
            .anyMatch(method -> HOOKS.contains(method.getName()))
        || Arrays.stream(type.getDeclaredFields())
            .anyMatch(field -> field.getName().equals("serialPersistentFields"));
  }

  private static boolean areStorable(Map<String, Field> fields) {
    return fields.values().stream().allMatch(ExceptionFields::isStorable);
  }

  /** Returns whether the journal can store a field. */
  private static boolean isStorable(Field field) {
    try {
      return isValue(field.getType());
    } catch (RuntimeException | LinkageError notSerializable) {
      return false;
    }
  }

  /** Excludes types that hold system resources, such as threads and connections. */
  static boolean isValue(Class<?> type) {
    if (type.isArray()) {
      return isValue(type.getComponentType());
    }
    return type.isPrimitive()
        || (isPlatform(type)
            ? PlatformValues.contains(type.getName().replace('.', '/'))
            : type.isEnum()
                || type.isRecord()
                || type.isSealed()
                || PAYLOADS.roundTrip(type).isEmpty());
  }

  private static boolean isPlatform(Class<?> type) {
    return type.getName().startsWith("java.") || type.getName().startsWith("javax.");
  }

  /** Compares by name, because the {@code java.sql} module may be absent. */
  private static boolean isSql(Class<?> type) {
    for (Class<?> each = type; each != null; each = each.getSuperclass()) {
      if (each.getName().equals("java.sql.SQLException")) {
        return true;
      }
    }
    return false;
  }

  private static @Nullable Object get(Throwable thrown, String getter)
      throws ReflectiveOperationException {
    for (Class<?> each = thrown.getClass(); each != null; each = each.getSuperclass()) {
      if (each.getName().equals("java.sql.SQLException")) {
        Method method = each.getMethod(getter);
        try {
          return method.invoke(thrown);
        } catch (InvocationTargetException failed) {
          return null;
        }
      }
    }
    return null;
  }

  private static String toJson(java.lang.reflect.Type type, @Nullable Object value) {
    byte[] json = PAYLOADS.encode("a field of an exception", type, value);
    return Payloads.text(
        Payloads.ofRequests().checked("a field of an exception", type, value, json));
  }

  /**
   * A field's value.
   *
   * @throws PayloadException if the field's type has changed
   */
  private static @Nullable Object fromJson(java.lang.reflect.Type type, String json) {
    return fromJson(PAYLOADS, type, json);
  }

  private static @Nullable Object fromJson(
      Payloads payloads, java.lang.reflect.Type type, String json) {
    return payloads.decode("a field of an exception", type, json.getBytes(StandardCharsets.UTF_8));
  }
}
