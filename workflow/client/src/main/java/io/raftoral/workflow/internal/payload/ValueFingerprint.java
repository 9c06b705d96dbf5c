package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.ValueNode;

/**
 * Computes a short hash of the data that JSON would preserve. It is stable across JVMs and, as far
 * as possible, across builds: it ignores class names, and the null, zero and empty values that a
 * new field defaults to.
 *
 * <p>Only strings, numbers, times, enums, collections, JSON trees, protobuf messages and
 * {@linkplain ValueFields pure data objects} are hashed. Other objects, such as connections,
 * legitimately differ between nodes, so they count as null inside a value. The order of sets and
 * maps is ignored.
 *
 * <p>To bound the cost, long strings and lists are hashed only in part.
 */
final class ValueFingerprint {
  /** Stands for a value that cannot be compared. */
  static final int NONE = 0;

  /** The maximum number of values hashed, including nested ones. */
  static final int MAX_VALUES = 1_000;

  /** The maximum length of a string or array that is hashed completely. */
  static final int MAX_LENGTH = 16 << 10;

  /** Each combination of edits could match by chance, so only this many are tried. */
  private static final int MAX_COMBINATIONS = 2_000;

  private static final int MAX_DEPTH = 30;

  /** Numbers with fewer digits fit into a long. */
  private static final int LONG_DIGITS = 19;

  private static final int BITS = 24;
  private static final long ABSENT = 0;

  private int remainingValues = MAX_VALUES;
  private int depth;

  /** The number of unordered collections that enclose the current value. */
  private int unorderedDepth;

  /** The edits that are hashed as if they had not been made. */
  private final List<Edit> undone;

  /** Collects the edits that may have changed the hash, unless it is null. */
  private final @Nullable Set<Edit> possible;

  /**
   * A change of a class that leaves the meaning of its values unchanged.
   *
   * @param member a field or an enum constant
   * @param oldName null if the member was added
   */
  private record Edit(Object member, @Nullable String oldName) {}

  private ValueFingerprint(List<Edit> undone, @Nullable Set<Edit> possible) {
    this.undone = undone;
    this.possible = possible;
  }

  /** A value cannot be compared. */
  private static final class Incomparable extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private Incomparable() {
      super("no value that can be compared", null, false, false);
    }
  }

  /** The hash of a value, of 24 bits and never 0; {@link #NONE} if it cannot be compared. */
  static int of(@Nullable Object value) {
    return new ValueFingerprint(List.of(), null).fingerprint(value);
  }

  /**
   * Whether a value would have had this hash before its classes gained fields, or had members
   * renamed whose annotations keep the old names readable.
   */
  static boolean matchesBeforeEdits(@Nullable Object value, int recorded) {
    Set<Edit> possible = new LinkedHashSet<>();
    var _ = new ValueFingerprint(List.of(), possible).fingerprint(value);
    // New fields are usually the last ones, and few.
    List<Edit> edits = List.copyOf(possible).reversed();
    List<List<Edit>> tried = new ArrayList<>(List.of(List.of()));
    for (int i = 0; i < tried.size(); i++) {
      List<Edit> fewer = tried.get(i);
      int from = fewer.isEmpty() ? 0 : edits.indexOf(fewer.getLast()) + 1;
      for (int next = from; next < edits.size() && tried.size() < MAX_COMBINATIONS; next++) {
        List<Edit> more = new ArrayList<>(fewer);
        more.add(edits.get(next));
        if (new ValueFingerprint(more, null).fingerprint(value) == recorded) {
          return true;
        }
        tried.add(more);
      }
    }
    return false;
  }

  /** Returns a member's name without the undone edits, or null if one of them added it. */
  private @Nullable String nameOf(Object member, String name) {
    for (int i = 0; i < undone.size(); i++) {
      if (undone.get(i).member().equals(member)) {
        return undone.get(i).oldName();
      }
    }
    return name;
  }

  private static void addRenames(Set<Edit> edits, Object member, Field field) {
    JsonProperty property = field.getAnnotation(JsonProperty.class);
    JsonAlias alias = field.getAnnotation(JsonAlias.class);
    Stream.concat(
            Stream.ofNullable(property).map(JsonProperty::value),
            Stream.ofNullable(alias).map(JsonAlias::value).flatMap(Arrays::stream))
        .filter(name -> !name.isEmpty() && !name.equals(field.getName()))
        .forEach(name -> edits.add(new Edit(member, name)));
  }

  /** Adds the renames whose annotations are on an accessor or a constructor's parameter. */
  private static void addPropertyRenames(Set<Edit> edits, ValueFields.Field field, Class<?> type) {
    String name = field.field().getName();
    for (BeanPropertyDefinition property : BeanFields.of(type).written()) {
      if (property.getInternalName().equals(name)) {
        Stream.concat(
                Stream.of(property.getName()),
                BeanProperties.of(type).aliases().entrySet().stream()
                    .filter(alias -> alias.getValue().equals(property.getName()))
                    .map(Map.Entry::getKey))
            .filter(old -> !old.equals(name))
            .forEach(old -> edits.add(new Edit(field, old)));
      }
    }
  }

  private long constant(Enum<?> constant) {
    if (possible != null) {
      for (Field field : constant.getDeclaringClass().getFields()) {
        if (field.getName().equals(constant.name())) {
          addRenames(possible, constant, field);
        }
      }
    }
    return text(Objects.requireNonNull(nameOf(constant, constant.name())));
  }

  private int fingerprint(@Nullable Object value) {
    try {
      long hash = mixed(hash(value));
      int fingerprint = (int) (hash >>> Long.SIZE - BITS);
      return fingerprint == NONE ? 1 : fingerprint;
    } catch (RuntimeException | StackOverflowError | LinkageError incomparable) {
      // This includes a concurrent modification of a collection.
      return NONE;
    }
  }

  private static long mixed(long hash) {
    long mixed = (hash ^ hash >>> 32) * 0x9E37_79B9_7F4A_7C15L;
    return (mixed ^ mixed >>> 29) * 0xBF58_476D_1CE4_E5B9L;
  }

  @SuppressWarnings("JavaUtilDate") // applications may pass one
  private long hash(@Nullable Object value) {
    remainingValues--;
    return switch (value) {
      case null -> ABSENT;
      case String text -> text(text);
      case Integer ignored -> ((Number) value).longValue();
      case Long ignored -> ((Number) value).longValue();
      case Short ignored -> ((Number) value).longValue();
      case Byte ignored -> ((Number) value).longValue();
      case Record record -> object(record);
      case Boolean flag -> flag ? 1 : ABSENT;
      case Enum<?> constant -> constant(constant);
      case Double number -> number == 0 ? ABSENT : Double.doubleToLongBits(number);
      case Float number -> number == 0 ? ABSENT : Double.doubleToLongBits(number);
      case BigDecimal number -> decimal(number.stripTrailingZeros());
      case BigInteger number -> number.signum() == 0 ? ABSENT : text(number.toString());
      case Character letter -> letter;
      case UUID id -> mixed(id.getMostSignificantBits()) + id.getLeastSignificantBits();
      case Instant time -> mixed(time.getEpochSecond()) + time.getNano();
      case TemporalAccessor time when isPlatform(time) -> text(time.toString());
      case TemporalAmount time when isPlatform(time) -> text(time.toString());
      case URI address -> text(address.toString());
      case Locale locale -> text(locale.toLanguageTag());
      case Currency currency -> text(currency.getCurrencyCode());
      case ZoneId zone -> text(zone.getId());
      // The subclasses in java.sql depend on the node's time zone.
      case Date time when time.getClass() == Date.class -> time.getTime();
      case Message message -> message(message);
      case EnumValueDescriptor constant -> constant.getNumber();
      case ByteString bytes -> bytes.isEmpty() ? ABSENT : bytes.hashCode();
      case ObjectNode node -> unordered(node.properties());
      case ArrayNode node -> ordered(node, node.size());
      case ValueNode node -> node.isNull() ? ABSENT : text(node.toString());
      case Optional<?> optional -> optional.isPresent() ? hash(optional.get()) : ABSENT;
      case List<?> list when isPlatform(list) -> ordered(list, list.size());
      case Collection<?> collection when isPlatform(collection) -> unordered(collection);
      case Map<?, ?> map when isPlatform(map) && !(map instanceof WeakHashMap) ->
          unordered(map.entrySet());
      case Map.Entry<?, ?> entry when unorderedDepth > 0 || isPlatform(entry) ->
          mixed(hash(entry.getKey())) * 31 + hash(entry.getValue());
      default -> value.getClass().isArray() ? array(value) : object(value);
    };
  }

  private static long decimal(BigDecimal number) {
    return number.signum() == 0
        ? ABSENT
        : number.precision() < LONG_DIGITS
            ? mixed(number.unscaledValue().longValue()) + number.scale()
            : text(number.toString());
  }

  private static boolean isPlatform(Object value) {
    String type = value.getClass().getName();
    return type.startsWith("java.")
        || type.startsWith("kotlin.collections.")
        || (type.startsWith("com.google.common.collect.") && type.contains("Immutable"));
  }

  private static long text(String text) {
    int length = text.length();
    return length <= MAX_LENGTH
        ? text.hashCode()
        : mixed(text.substring(0, MAX_LENGTH / 2).hashCode())
            + mixed(text.substring(length - MAX_LENGTH / 2).hashCode()) * 31
            + length;
  }

  private long array(Object array) {
    if (array instanceof Object[] elements) {
      return ordered(Arrays.asList(elements), elements.length);
    }
    int length = Array.getLength(array);
    long hash = length;
    if (array instanceof byte[] bytes) {
      for (int i = 0; i < Math.min(length, MAX_LENGTH); i++) {
        hash = hash * 31 + bytes[i];
      }
      return hash;
    }
    for (int i = 0; i < length; i++) {
      if (remainingValues <= 0) {
        checkPartialHashAllowed();
        break;
      }
      hash = hash * 31 + hash(Array.get(array, i));
    }
    return hash;
  }

  private long ordered(Iterable<?> elements, int size) {
    long hash = size;
    enter();
    for (Object element : elements) {
      if (remainingValues <= 0) {
        checkPartialHashAllowed();
        break;
      }
      hash = mixed(hash * 31 + hash(element));
    }
    depth--;
    return hash;
  }

  /**
   * Called when {@link #MAX_VALUES} is reached. Throws inside an unordered collection, where a
   * partial hash would depend on the iteration order.
   */
  private void checkPartialHashAllowed() {
    if (unorderedDepth > 0) {
      throw new Incomparable();
    }
  }

  private long unordered(Collection<?> elements) {
    long hash = elements.size();
    if (elements.size() > remainingValues) {
      checkPartialHashAllowed();
      return hash;
    }
    enter();
    unorderedDepth++;
    for (Object element : elements) {
      hash += mixed(hash(element) + 1);
      if (remainingValues <= 0) {
        throw new Incomparable();
      }
    }
    unorderedDepth--;
    depth--;
    return hash;
  }

  private long object(Object value) {
    ValueFields fields = ValueFields.of(value.getClass());
    if (fields == null) {
      if (depth == 0) {
        throw new Incomparable();
      }
      return ABSENT;
    }
    enter();
    long hash = ABSENT;
    for (ValueFields.Field field : fields.all()) {
      String name = nameOf(field, field.field().getName());
      if (name == null) {
        continue;
      }
      long fieldHash = hash(field.of(value));
      if (fieldHash != ABSENT) {
        if (possible != null) {
          possible.add(new Edit(field, null));
          addRenames(possible, field, field.field());
          addPropertyRenames(possible, field, value.getClass());
        }
        hash += mixed(fieldHash + name.hashCode());
      }
    }
    depth--;
    return hash;
  }

  private long message(Message message) {
    enter();
    long hash = ABSENT;
    for (Map.Entry<FieldDescriptor, Object> each : message.getAllFields().entrySet()) {
      FieldDescriptor field = each.getKey();
      if (nameOf(field, field.getName()) != null) {
        if (possible != null) {
          possible.add(new Edit(field, null));
        }
        long value =
            each.getValue() instanceof List<?> list
                ? field.isMapField() ? unordered(list) : ordered(list, list.size())
                : hash(each.getValue());
        hash += value == ABSENT ? ABSENT : mixed(value + field.getNumber());
      }
    }
    depth--;
    return hash;
  }

  private void enter() {
    if (++depth > MAX_DEPTH) {
      throw new Incomparable();
    }
  }
}
