package io.raftoral.workflow.internal.payload;

import com.google.protobuf.Message;
import java.io.Serializable;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.temporal.ChronoField;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.BeanPropertyDefinition;

/**
 * Compares a value, field by field, with what is read back from its JSON. Values that consist of
 * JDK types, and of unannotated records that store their components unchanged, are not read back:
 * {@link RoundTripCheck} covers them.
 *
 * <p>Workflow code sees these findings, and replay repeats them. A change to what is found, or to
 * its wording, needs a {@code RecordedRule}.
 */
final class LostState {
  /** Hidden fields may lead into any object graph, so the recursion is bounded. */
  private static final int MAX_DEPTH = 200;

  private static final String CHANGED =
      " changes when it is read back from JSON; give it a setter or @JsonCreator parameter that restores it, remove any @JsonInclude or access setting that alters it, open its package if it is in a module, or mark it transient or @JsonIgnore if it may be lost"
          + UnwrittenFields.LIBRARY_ADVICE;

  static final String COMPARATOR_ADVICE =
      "add the elements to a new collection with the comparator, in the record's compact constructor or the bean's setter, or use a List. A bean may instead initialize a final field with the comparator";

  /** The declared types that promise an insertion order, which JSON replaces by a sorted one. */
  private static final Set<Class<?>> ORDERED =
      Set.of(LinkedHashSet.class, LinkedHashMap.class, SequencedSet.class, SequencedMap.class);

  /** The declared types other than {@code Object} whose class is guessed from the JSON. */
  private static final Set<Class<?>> GENERAL = Set.of(Number.class, Serializable.class);

  /** Whether a root type needs the comparison for any value. Bounded by the declared types. */
  private static final Map<Type, Boolean> ALWAYS_COMPARED = new ConcurrentHashMap<>();

  /** The components that may hold a bean; absent if the class itself needs the comparison. */
  private static final ClassValue<Optional<List<AnnotatedField>>> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected Optional<List<AnnotatedField>> computeValue(Class<?> type) {
          if (isTimestamp(type) || isSqlTime(type)) {
            return Optional.empty();
          }
          if (isBuiltIn(type)) {
            return Optional.of(List.of());
          }
          return isPlainRecord(type)
              ? Optional.of(
                  BeanFields.of(type).state().stream()
                      .filter(field ->
                          mayHoldBean(field.getType(), new HashSet<>())
                              && field.getAnnotated().trySetAccessible())
                      .toList())
              : Optional.empty();
        }
      };

  private static final ClassValue<Boolean> KEEPS_COMPONENTS =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> record) {
          return RecordCode.keepsComponents(record);
        }
      };

  private final Payloads payloads;
  private final IdentityHashMap<Object, Object> compared = new IdentityHashMap<>();
  private int depth;

  /** The depth of the value whose type is {@link #declared}. */
  private int declaredDepth;

  /** The declared type of the field or root value that is being compared. */
  private @Nullable Type declared;

  private LostState(Payloads payloads) {
    this.payloads = payloads;
  }

  /** Returns the first lost field and the remedy, or null. The description contains no values. */
  static @Nullable String find(Payloads payloads, Type type, @Nullable Object value, byte[] json) {
    return holdsBean(value)
            || ALWAYS_COMPARED.computeIfAbsent(
                type,
                root -> isOpenInterface(root) || mentions(root, ORDERED) || mentions(root, GENERAL))
        ? new LostState(payloads).readBack(type, value, json)
        : null;
  }

  /**
   * A root value is written with only the properties of its declared type, even if it is a record.
   */
  private static boolean isOpenInterface(Type type) {
    return switch (type) {
      case Class<?> plain -> plain.isInterface() && !isBuiltIn(plain) && !plain.isSealed();
      case ParameterizedType generic -> isOpenInterface(generic.getRawType());
      case Payloads.Parts parts -> parts.types().stream().anyMatch(LostState::isOpenInterface);
      default -> false;
    };
  }

  private @Nullable String readBack(Type type, @Nullable Object value, byte[] json) {
    Object copy;
    try {
      copy = payloads.decode("a value", type, json);
    } catch (RuntimeException | Error writeOnly) {
      // The reader may use another class. If it does not, it fails with this exception.
      return null;
    }
    if (type instanceof Payloads.Parts parts
        && value instanceof Object[] values
        && copy instanceof Object[] copies) {
      String found = null;
      for (int i = 0; found == null && i < values.length; i++) {
        String name = "argument " + (i + 1) + " of " + type.getTypeName();
        found = compareAs(parts.types().get(i), values[i], copies[i], () -> name + CHANGED);
      }
      return found;
    }
    return compareAs(type, value, copy, () -> "a " + type.getTypeName() + CHANGED);
  }

  private static boolean isBuiltIn(Class<?> type) {
    return type.isPrimitive()
        || type.isArray()
        || RoundTripCheck.isPlatform(type)
        || type.getClassLoader() == null
        || Enum.class.isAssignableFrom(type)
        || Throwable.class.isAssignableFrom(type)
        || JsonNode.class.isAssignableFrom(type);
  }

  private static boolean isPlainRecord(Class<?> type) {
    return type.isRecord()
        && !ValueFields.isCustomized(type)
        && ValueFields.of(type) != null
        && KEEPS_COMPONENTS.get(type)
        && BeanFields.of(type).unwritten().isEmpty()
        && BeanProperties.of(type).ignored().isEmpty()
        && BeanFields.of(type).written().stream().noneMatch(LostState::bypassesAccessor)
        && BeanFields.of(type).state().stream()
            .noneMatch(
                field -> mentions(field.getType(), ORDERED) || mentions(field.getType(), GENERAL));
  }

  /** Whether a record component is written through a getter, which may return another value. */
  private static boolean bypassesAccessor(BeanPropertyDefinition property) {
    return property.hasField()
        && property.hasGetter()
        && !property.getGetter().getName().equals(property.getField().getName());
  }

  private static boolean mayHoldBean(JavaType type, Set<Class<?>> seen) {
    Class<?> raw = type.getRawClass();
    if (isBuiltIn(raw)) {
      return type.hasContentType()
          ? raw != List.class && type.isContainerType() && !type.isArrayType()
              || mayHoldBean(type.getContentType(), seen)
          : Date.class.isAssignableFrom(raw) || type.isJavaLangObject() || type.isInterface();
    }
    return !isPlainRecord(raw)
        || seen.add(raw)
            && BeanFields.of(raw).state().stream()
                .anyMatch(field -> mayHoldBean(field.getType(), seen));
  }

  private static boolean holdsBean(@Nullable Object value) {
    if (value == null || value instanceof String) {
      return false;
    }
    List<AnnotatedField> components = COMPONENTS.get(value.getClass()).orElse(null);
    if (components == null) {
      return true;
    }
    for (int i = 0; i < components.size(); i++) {
      Object component = components.get(i).getValue(value);
      UntypedValues.check(components.get(i), component);
      if (holdsBean(component)) {
        return true;
      }
    }
    Collection<?> elements = value instanceof Record ? null : elements(value);
    if (elements != null) {
      if (comparator(value) != null || value instanceof PriorityQueue || hasCustomKeys(value)) {
        return true;
      }
      for (Object element : elements) {
        if (holdsBean(element)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Compares by name, because the {@code java.sql} module may be absent. */
  private static boolean isTimestamp(Class<?> type) {
    return type.getName().equals("java.sql.Timestamp");
  }

  private static boolean isSqlTime(Class<?> type) {
    return type.getName().equals("java.sql.Time");
  }

  /** Whether a value is a map with keys that application code converts to and from strings. */
  private static boolean hasCustomKeys(Object value) {
    if (value instanceof Map<?, ?> map) {
      for (Object key : map.keySet()) {
        if (key != null && !(key instanceof String) && !isBuiltIn(key.getClass())) {
          return true;
        }
      }
    }
    return false;
  }

  /** Whether a type is, or has elements of, one of some classes. */
  private static boolean mentions(@Nullable Type type, Set<Class<?>> classes) {
    return switch (type) {
      case Class<?> plain ->
          classes.contains(plain) || plain.isArray() && mentions(plain.getComponentType(), classes);
      case JavaType resolved ->
          classes.contains(resolved.getRawClass()) || mentions(resolved.getContentType(), classes);
      case ParameterizedType generic ->
          mentions(generic.getRawType(), classes)
              || Stream.of(generic.getActualTypeArguments())
                  .anyMatch(each -> mentions(each, classes));
      case Payloads.Parts parts -> parts.types().stream().anyMatch(each -> mentions(each, classes));
      case null, default -> false;
    };
  }

  /**
   * Whether the current container is ordered by its own declaration, and not by {@link HashOrder}.
   */
  private boolean isDeclaredOrdered() {
    JavaType type = Mappers.FORMAT_8.constructType(declared);
    for (int level = declaredDepth; level < depth && type != null; level++) {
      type = type.getContentType();
    }
    return type == null || ORDERED.contains(type.getRawClass());
  }

  private static List<String> keys(@Nullable Object container) {
    return (container instanceof Map<?, ?> map ? map.keySet() : container) instanceof Set<?> keys
        ? keys.stream().map(LostState::text).toList()
        : List.of();
  }

  private static @Nullable Comparator<?> comparator(Object container) {
    Comparator<?> order =
        switch (container) {
          case SortedSet<?> set -> set.comparator();
          case SortedMap<?, ?> map -> map.comparator();
          case PriorityQueue<?> queue -> queue.comparator();
          default -> null;
        };
    return Comparator.naturalOrder().equals(order) ? null : order;
  }

  /** Returns the contents of a container; null for any other value. */
  static @Nullable Collection<?> elements(Object value) {
    return switch (value) {
      case Collection<?> collection -> collection;
      case Map<?, ?> map -> map.values();
      case Object[] array -> Arrays.asList(array);
      case Optional<?> optional -> optional.stream().toList();
      case AtomicReference<?> reference -> Collections.singletonList(reference.get());
      case Map.Entry<?, ?> entry -> Collections.singletonList(entry.getValue());
      default -> null;
    };
  }

  private @Nullable String compareAs(
      Type type, @Nullable Object value, @Nullable Object copy, Supplier<String> problem) {
    Type enclosing = declared;
    int enclosingDepth = declaredDepth;
    declared = type;
    declaredDepth = depth + 1;
    String found = compare(value, copy, problem);
    declared = enclosing;
    declaredDepth = enclosingDepth;
    return found;
  }

  /** Returns a nested field's problem, or {@code problem} if the values themselves differ. */
  @SuppressWarnings("ReferenceEquality")
  private @Nullable String compare(
      @Nullable Object value, @Nullable Object copy, Supplier<String> problem) {
    if (value instanceof Optional<?> optional && !(copy instanceof Optional)) {
      // Where the declared type is Object, only the content is read back.
      return compare(optional.orElse(null), copy, problem);
    }
    if (value == null || copy == null) {
      return isNull(value) && isNull(copy) ? null : problem.get();
    }
    if (value == copy || depth > MAX_DEPTH || compared.put(value, copy) == copy) {
      return null;
    }
    depth++;
    try {
      Collection<?> elements = elements(value);
      Collection<?> copies = elements(copy);
      if (elements == null || copies == null) {
        return compareObjects(value, copy, problem);
      }
      if ((value instanceof SequencedSet || value instanceof SequencedMap)
          && mentions(declared, ORDERED)
          && (!payloads.has(Codec.Capability.STABLE_SETS) || isDeclaredOrdered())
          && !keys(value).equals(keys(copy))) {
        return problem
            .get()
            .replace(
                CHANGED,
                " loses its insertion order, because JSON is written sorted; use a List, or declare it as a Set or Map");
      }
      if (comparator(value) != null && comparator(copy) == null) {
        return problem
            .get()
            .replace(CHANGED, " loses its comparator in JSON; " + COMPARATOR_ADVICE);
      }
      if (value instanceof PriorityQueue
          && copy instanceof Queue
          && !(copy instanceof PriorityQueue)) {
        return problem
            .get()
            .replace(CHANGED, " is read back as a FIFO queue; declare it as a PriorityQueue");
      }
      if (value instanceof Map<?, ?> map
          && copy instanceof Map<?, ?> other
          && map.size() == other.size()
          && hasCustomKeys(other)
          && !other.keySet().containsAll(map.keySet())) {
        return problem
            .get()
            .replace(
                CHANGED,
                " has a key that is read back as an unequal key; make its @JsonKey or toString match its @JsonCreator and equals, or use a list of pairs");
      }
      String found =
          compareElements(ordered(value, value, elements), ordered(value, copy, copies), problem);
      // A subclass of ArrayList or HashMap is written without its own fields.
      Class<?> parent = value.getClass().getSuperclass();
      boolean hasFields =
          value.getClass() == copy.getClass()
              && !isBuiltIn(value.getClass())
              && parent != Object.class
              && isBuiltIn(parent)
              && !Modifier.isAbstract(parent.getModifiers());
      return found == null && hasFields ? compareFields(value, copy, problem) : found;
    } finally {
      depth--;
    }
  }

  /** Lists elements, or keys and values, in an order that is the same for a value and its copy. */
  private List<?> ordered(Object original, Object container, Collection<?> elements) {
    if (container instanceof Map<?, ?> map) {
      return map.entrySet().stream()
          .map(entry ->
              Map.entry(
                  text(Collections.singletonMap(entry.getKey(), 0)),
                  Optional.ofNullable(entry.getValue())))
          .sorted(Map.Entry.comparingByKey())
          .flatMap(entry -> Stream.of(entry.getKey(), entry.getValue().orElse(null)))
          .toList();
    }
    return original instanceof Set
        ? elements.stream()
            .map(element ->
                Map.entry(
                    text(element, payloads.has(Codec.Capability.STABLE_SETS)),
                    Optional.ofNullable(element)))
            .sorted(Map.Entry.comparingByKey())
            .map(Map.Entry::getValue)
            .toList()
        : new ArrayList<>(elements);
  }

  private @Nullable String compareElements(
      List<?> elements, List<?> copies, Supplier<String> problem) {
    String found = elements.size() == copies.size() ? null : problem.get();
    for (int i = 0; found == null && i < elements.size(); i++) {
      found = compare(elements.get(i), copies.get(i), problem);
    }
    return found;
  }

  private @Nullable String compareObjects(Object value, Object copy, Supplier<String> problem) {
    Class<?> type = value.getClass();
    if (payloads.rebuilds(value)) {
      // As for a thrown exception, what cannot be rebuilt is only a warning.
      return null;
    }
    if (type != copy.getClass() && mentions(declared, GENERAL)) {
      return problem
          .get()
          .replace(
              CHANGED,
              " holds a "
                  + type.getName()
                  + ", which is read back as a "
                  + copy.getClass().getName()
                  + "; declare its actual class");
    }
    if (isTimestamp(type)
        && !value.equals(copy)
        && ((Date) value).toInstant().get(ChronoField.NANO_OF_SECOND) % 1_000_000 != 0) {
      return problem.get().replace(CHANGED, " keeps only milliseconds in JSON; use Instant");
    }
    if (isSqlTime(type) && copy instanceof Date && !value.equals(copy)) {
      return problem
          .get()
          .replace(CHANGED, " keeps only hours, minutes and seconds in JSON; use LocalTime");
    }
    if (isBuiltIn(type)) {
      return value.equals(copy) || text(value).equals(text(copy)) ? null : problem.get();
    }
    if (isBuiltIn(copy.getClass())) {
      // Where the declared type is Object, a bean is read as a map. The reader may know its class.
      return readBack(
          type,
          value,
          Payloads.bytes(
              payloads.has(Codec.Capability.INSERTION_ORDER)
                  ? Mappers.orderedText(value)
                  : text(value)));
    }
    if (value instanceof Message message) {
      if (value.equals(copy)) {
        return null;
      }
      return payloads.has(Codec.Capability.FIRST_CHECKS)
          ? FirstLossMessages.ofProtobuf(type)
          : ProtobufMessages.findLoss(message);
    }
    // A class with a custom serializer decides which of its fields matter.
    if (!Mappers.writesProperties(type) && value.equals(copy)) {
      return null;
    }
    if (!copy.getClass().isInstance(value)) {
      return text(value).equals(text(copy)) ? null : problem.get();
    }
    // Proxies and mocks have a dollar sign in their simple names. An anonymous class without
    // methods only initializes its fields, whereas code can test for a named one.
    if (type != copy.getClass()
        && type.getSimpleName().indexOf('$') < 0
        && (!type.isAnonymousClass()
            || Stream.of(type.getDeclaredMethods()).anyMatch(method -> !method.isSynthetic()))) {
      return problem
          .get()
          .replace(
              CHANGED,
              " holds a "
                  + type.getName()
                  + ", which is read back as its superclass; make that sealed, or annotate it with @JsonTypeInfo");
    }
    return compareFields(value, copy, problem);
  }

  private @Nullable String compareFields(Object value, Object copy, Supplier<String> problem) {
    BeanFields fields = BeanFields.of(copy.getClass());
    for (AnnotatedField field : fields.state()) {
      if (!field.getAnnotated().trySetAccessible()) {
        return text(value).equals(text(copy)) ? null : problem.get();
      }
      if (!fields.unwritten().contains(field)) {
        UntypedValues.check(field, field.getValue(value));
      }
      String found =
          compareAs(
              field.getType(),
              field.getValue(value),
              field.getValue(copy),
              () -> UnwrittenFields.name(field) + CHANGED);
      if (found != null && elements(value) != null) {
        return UnwrittenFields.name(field)
            + " is not written as JSON, because the class is a collection; keep the elements in a field instead, or mark it transient";
      }
      if (found != null && fields.unwritten().contains(field)) {
        return UnwrittenFields.describe(field);
      }
      if (found != null) {
        String name = UnwrittenFields.name(field);
        boolean isOwnChange = found.equals(name + CHANGED) || field.getValue(value) instanceof Date;
        if (isOwnChange
            && !payloads.has(Codec.Capability.FIRST_CHECKS)
            && DeclaredChanges.explain(
                field, value, copy, payloads.has(Codec.Capability.STABLE_SETS))) {
          continue;
        }
        if (found.equals(name + CHANGED)
            && copy instanceof Record
            && !KEEPS_COMPONENTS.get(copy.getClass())) {
          return found
              + "; if the record's constructor or accessor changes it, move that code to another method";
        }
        if (found.equals(name + CHANGED)
            && !payloads.has(Codec.Capability.FIRST_CHECKS)
            && DeclaredChanges.isMasked(field, value)) {
          return name
              + " changes when it is read back from JSON, because its getter alters it; "
              + DeclaredChanges.MASK_ADVICE
              + UnwrittenFields.LIBRARY_ADVICE;
        }
        // A nested field also changes if the enclosing one keeps its default value.
        return found.endsWith(CHANGED) && !found.contains(name) ? name + " or its " + found : found;
      }
    }
    return null;
  }

  /** Whether a value is one of those that are written as null. */
  private static boolean isNull(@Nullable Object value) {
    return switch (value) {
      case null -> true;
      case Optional<?> optional -> optional.isEmpty();
      case OptionalInt optional -> optional.isEmpty();
      case OptionalLong optional -> optional.isEmpty();
      case OptionalDouble optional -> optional.isEmpty();
      case AtomicReference<?> reference -> reference.get() == null;
      default -> value instanceof JsonNode node && node.isNull();
    };
  }

  private static String text(@Nullable Object value) {
    return text(value, false);
  }

  private static String text(@Nullable Object value, boolean isEighth) {
    if (value instanceof Iterator || value instanceof AutoCloseable) {
      // Jackson would consume an iterator or stream, and call the getters of a connection.
      return "";
    }
    try {
      return value instanceof BitSet ? value.toString() : Mappers.text(value, isEighth);
    } catch (JacksonException notData) {
      // A lock or logger has no value to lose.
      return "";
    }
  }
}
