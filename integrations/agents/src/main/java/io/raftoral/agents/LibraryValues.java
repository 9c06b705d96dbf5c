package io.raftoral.agents;

import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts an AI library's untyped metadata to JSON-compatible values and back, preserving the Java
 * types. Libraries keep objects in maps with string keys and expect the same types back:
 * Anthropic's thinking blocks are records, and Gemini's signatures are byte arrays. Jackson alone
 * would deserialize them as maps and strings, which the library would silently omit from the next
 * request.
 *
 * <p>Strings, booleans, {@code int}s, lists and maps use their usual JSON form. Any other value
 * becomes a map with a single key that names its type, such as {@code {"$long": "5"}} or {@code
 * {"$record": ["com.acme.Thought", {…}]}}. An object that is neither a supported value nor a record
 * is read back as its string form.
 */
public final class LibraryValues {
  private static final String TYPE_TAG_PREFIX = "$";

  /**
   * The nesting limit, which ends the recursion on cyclic objects. No provider nests this deeply.
   */
  private static final int MAX_DEPTH = 16;

  private static final int MAX_REFERENCE_BYTES = 128;

  private final ClassLoader loader;

  /**
   * Creates a converter for the objects of one library.
   *
   * @param loader the class loader for the library's records and enums
   */
  public LibraryValues(ClassLoader loader) {
    this.loader = loader;
  }

  /** Thrown for an unsupported object, which is then recorded as its string form. */
  private static final class UnsupportedValueException extends Exception {
    private static final long serialVersionUID = 1L;

    UnsupportedValueException(Object value) {
      super(value.getClass().getName(), null, false, false);
    }
  }

  /** Converts every value in a map to its JSON-compatible form. */
  public Map<String, @Nullable Object> writeAll(Map<String, ? extends @Nullable Object> values) {
    Map<String, @Nullable Object> plain = new LinkedHashMap<>();
    values.forEach((key, value) -> plain.put(key, write(value)));
    return plain;
  }

  /** Converts an object to its JSON-compatible form. */
  public @Nullable Object write(@Nullable Object value) {
    return encodeOrStringify(value, 0);
  }

  /**
   * Returns whether {@link #write} records the whole value, without replacing any part of it by its
   * string form.
   */
  public boolean isExact(@Nullable Object value) {
    return isExact(value, 0);
  }

  private boolean isExact(@Nullable Object value, int depth) {
    try {
      encode(value, depth);
      Collection<?> parts =
          switch (value) {
            case Optional<?> optional -> optional.stream().toList();
            case Collection<?> all -> all;
            case Map<?, ?> map ->
                Stream.concat(map.keySet().stream(), map.values().stream()).toList();
            case Record source -> components(source).values();
            case null, default -> List.of();
          };
      return parts.stream().allMatch(each -> isExact(each, depth + 1));
    } catch (UnsupportedValueException inexact) {
      return false;
    }
  }

  private @Nullable Object encodeOrStringify(@Nullable Object value, int depth) {
    try {
      return encode(value, depth);
    } catch (UnsupportedValueException unsupported) {
      return depth > MAX_DEPTH ? unsupported.getMessage() : String.valueOf(value);
    }
  }

  private @Nullable Object encode(@Nullable Object value, int depth)
      throws UnsupportedValueException {
    if (depth > MAX_DEPTH && value != null) {
      throw new UnsupportedValueException(value);
    }
    return switch (value) {
      case null -> null;
      case String text -> text;
      case Boolean flag -> flag;
      case Integer number -> number;
      case Long number -> withTypeTag("long", number.toString());
      case Double number -> withTypeTag("double", number.toString());
      case Float number -> withTypeTag("float", number.toString());
      case Short number -> withTypeTag("short", number.toString());
      case Byte number -> withTypeTag("byte", number.toString());
      case Character character -> withTypeTag("char", character.toString());
      case BigDecimal number -> withTypeTag("decimal", number.toString());
      case BigInteger number -> withTypeTag("integer", number.toString());
      case byte[] bytes ->
          withTypeTag(
              "bytes",
              Objects.requireNonNullElseGet(
                  reference(bytes), () -> Base64.getEncoder().encodeToString(bytes)));
      case Instant time -> withTypeTag("instant", time.toString());
      case Duration time -> withTypeTag("duration", time.toString());
      case URI uri -> withTypeTag("uri", uri.toString());
      case UUID uuid -> withTypeTag("uuid", uuid.toString());
      case Optional<?> optional ->
          withTypeTag("optional", encodeElements(optional.stream().toList(), depth));
      case Set<?> set -> withTypeTag("set", encodeElements(set, depth));
      case Collection<?> list -> encodeElements(list, depth);
      case Map<?, ?> map -> map(map, depth);
      case Enum<?> constant ->
          withTypeTag("enum", List.of(constant.getDeclaringClass().getName(), constant.name()));
      case Record source -> record(source, depth);
      default -> throw new UnsupportedValueException(value);
    };
  }

  /**
   * Returns the {@linkplain LargeMedia media reference} that a byte array contains as ASCII, or
   * null if it contains other data. References take this form where a library expects bytes.
   */
  public static @Nullable String reference(byte[] bytes) {
    String ascii =
        bytes.length < MAX_REFERENCE_BYTES ? new String(bytes, StandardCharsets.US_ASCII) : "";
    return LargeMedia.isReferenceToBytes(ascii) ? ascii : null;
  }

  private static Map<String, @Nullable Object> withTypeTag(String kind, Object value) {
    Map<String, @Nullable Object> taggedValue = new LinkedHashMap<>();
    taggedValue.put(TYPE_TAG_PREFIX + kind, value);
    return taggedValue;
  }

  private List<@Nullable Object> encodeElements(Collection<?> values, int depth) {
    List<@Nullable Object> plain = new ArrayList<>();
    values.forEach(each -> plain.add(encodeOrStringify(each, depth + 1)));
    return plain;
  }

  private Map<String, @Nullable Object> map(Map<?, ?> map, int depth) {
    if (map.keySet().stream()
        .allMatch(key -> key instanceof String text && !text.startsWith(TYPE_TAG_PREFIX))) {
      Map<String, @Nullable Object> plain = new LinkedHashMap<>();
      map.forEach(
          (key, value) -> plain.put(String.valueOf(key), encodeOrStringify(value, depth + 1)));
      return plain;
    }
    List<List<@Nullable Object>> entries = new ArrayList<>();
    map.forEach((key, value) ->
        entries.add(
            Arrays.asList(encodeOrStringify(key, depth + 1), encodeOrStringify(value, depth + 1))));
    return withTypeTag("map", entries);
  }

  /**
   * Converts a record only if all components are supported, because it cannot be rebuilt from their
   * string forms.
   */
  private Map<String, @Nullable Object> record(Record value, int depth)
      throws UnsupportedValueException {
    Map<String, @Nullable Object> components = components(value);
    for (Map.Entry<String, @Nullable Object> each : components.entrySet()) {
      each.setValue(encode(each.getValue(), depth + 1));
    }
    return withTypeTag("record", List.of(value.getClass().getName(), components));
  }

  private static Map<String, @Nullable Object> components(Record value)
      throws UnsupportedValueException {
    Map<String, @Nullable Object> components = new LinkedHashMap<>();
    try {
      for (RecordComponent each : value.getClass().getRecordComponents()) {
        each.getAccessor().setAccessible(true);
        components.put(each.getName(), each.getAccessor().invoke(value));
      }
    } catch (ReflectiveOperationException | RuntimeException inaccessible) {
      throw new UnsupportedValueException(value);
    }
    return components;
  }

  /** Restores a map that {@link #writeAll} converted, omitting null values. */
  public Map<String, Object> readAll(Map<String, ? extends @Nullable Object> plain) {
    Map<String, Object> values = new LinkedHashMap<>();
    plain.forEach((key, each) -> {
      Object value = read(each);
      if (value != null) {
        values.put(key, value);
      }
    });
    return values;
  }

  /**
   * Restores an object that {@link #write} converted.
   *
   * @throws IllegalStateException if the library no longer has the recorded record or enum type
   */
  public @Nullable Object read(@Nullable Object plain) {
    return switch (plain) {
      case List<?> list -> decodeElements(list);
      case Map<?, ?> map when hasTypeTag(map) -> {
        Map.Entry<?, ?> only = map.entrySet().iterator().next();
        yield decodeTagged(
            String.valueOf(only.getKey()).substring(TYPE_TAG_PREFIX.length()), only.getValue());
      }
      case Map<?, ?> map -> {
        Map<Object, @Nullable Object> values = new LinkedHashMap<>();
        map.forEach((key, value) -> values.put(key, read(value)));
        yield values;
      }
      case null, default -> plain;
    };
  }

  private static boolean hasTypeTag(Map<?, ?> map) {
    return map.size() == 1
        && String.valueOf(map.keySet().iterator().next()).startsWith(TYPE_TAG_PREFIX);
  }

  private List<@Nullable Object> decodeElements(Object list) {
    List<@Nullable Object> values = new ArrayList<>();
    ((List<?>) list).forEach(each -> values.add(read(each)));
    return values;
  }

  private Object decodeTagged(String kind, Object value) {
    String text = String.valueOf(value);
    return switch (kind) {
      case "long" -> Long.valueOf(text);
      case "double" -> Double.valueOf(text);
      case "float" -> Float.valueOf(text);
      case "short" -> Short.valueOf(text);
      case "byte" -> Byte.valueOf(text);
      case "char" -> text.charAt(0);
      case "decimal" -> new BigDecimal(text);
      case "integer" -> new BigInteger(text);
      // A reference, escaped or not, has colons, and Base64 has none.
      case "bytes" ->
          text.contains(":")
              ? text.getBytes(StandardCharsets.US_ASCII)
              : Base64.getDecoder().decode(text);
      case "instant" -> Instant.parse(text);
      case "duration" -> Duration.parse(text);
      case "uri" -> URI.create(text);
      case "uuid" -> UUID.fromString(text);
      case "optional" -> decodeElements(value).stream().findFirst();
      case "set" -> new LinkedHashSet<>(decodeElements(value));
      case "map" -> {
        Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
        ((List<?>) value)
            .forEach(entry ->
                map.put(read(((List<?>) entry).getFirst()), read(((List<?>) entry).getLast())));
        yield map;
      }
      case "enum" -> constant((List<?>) value);
      case "record" -> record((List<?>) value);
      default ->
          throw new IllegalStateException(
              "a recorded response contains a value of an unknown kind, " + kind);
    };
  }

  private Object constant(List<?> source) {
    String type = String.valueOf(source.getFirst());
    Object[] constants = loadRecordOrEnum(type).getEnumConstants();
    for (Object each : constants == null ? new Object[0] : constants) {
      if (each instanceof Enum<?> constant && constant.name().equals(source.getLast())) {
        return constant;
      }
    }
    throw incompatibleType(type + "." + source.getLast(), null);
  }

  private Object record(List<?> source) {
    String type = String.valueOf(source.getFirst());
    Map<?, ?> components = (Map<?, ?>) source.getLast();
    RecordComponent[] declared = loadRecordOrEnum(type).getRecordComponents();
    if (declared == null || declared.length != components.size()) {
      throw incompatibleType(type, null);
    }
    try {
      Constructor<?> constructor =
          loadRecordOrEnum(type)
              .getDeclaredConstructor(
                  Arrays.stream(declared).map(RecordComponent::getType).toArray(Class<?>[]::new));
      constructor.setAccessible(true);
      return constructor.newInstance(
          Arrays.stream(declared).map(each -> read(components.get(each.getName()))).toArray());
    } catch (ReflectiveOperationException | IllegalArgumentException changed) {
      throw incompatibleType(type, changed);
    }
  }

  private Class<?> loadRecordOrEnum(String type) {
    try {
      Class<?> loadedClass = Class.forName(type, false, loader);
      if (loadedClass.isRecord() || loadedClass.isEnum()) {
        return loadedClass;
      }
      throw incompatibleType(type, null);
    } catch (ClassNotFoundException notFound) {
      throw incompatibleType(type, notFound);
    }
  }

  private static IllegalStateException incompatibleType(String what, @Nullable Throwable cause) {
    return new IllegalStateException(
        "a recorded response contains a "
            + what
            + ", which is missing or different in this version of the library: run the nodes with"
            + " the version that wrote it until the run has ended",
        cause);
  }
}
