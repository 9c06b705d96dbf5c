package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Value.Degree;
import io.raftoral.workflow.internal.lint.scan.Value.Known;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Models which JDK collection, stream and string operations lose, preserve or restore a
 * deterministic order. {@link Degree} defines how much of a value depends on the order.
 */
final class IterationOrder {
  private static final Set<String> HASHED =
      Set.of(
          "java/util/HashMap",
          "java/util/HashSet",
          "java/util/Hashtable",
          "java/util/Properties",
          "java/util/IdentityHashMap",
          "java/util/WeakHashMap",
          "java/util/concurrent/ConcurrentHashMap",
          "java/util/concurrent/ConcurrentHashMap$KeySetView");

  private static final Pattern SORTED =
      Pattern.compile(
          "java/util/(Tree|Enum|Priority|Bit).*|java/util/concurrent/(ConcurrentSkipList|Priority).*");
  private static final Pattern INSERTION_ORDERED =
      Pattern.compile(
          "java/util/(Linked|Array).*|java/util/(Vector|Stack)"
              + "|java/util/concurrent/(CopyOnWrite|Linked|Array|ConcurrentLinked).*");
  private static final Pattern STREAM_STEP =
      Pattern.compile(
          "map|mapTo.*|mapMulti.*|flatMap.*|filter|peek|distinct|boxed|as.*Stream|sequential|unordered|onClose");
  private static final Pattern VIEW =
      Pattern.compile(
          "keySet|.*[pP]ropertyNames|values|entrySet|clone|reversed|navigableKeySet|newKeySet|descending.*|subList|headSet|tailSet|headMap"
              + "|tailMap|sequenced.*");

  /** Matches methods whose results do not depend on the order. */
  private static final Pattern ORDER_INDEPENDENT =
      Pattern.compile(
          "size|length|isEmpty|isBlank|isPresent|count|contains|containsAll|containsKey|containsValue|getClass|close"
              + "|anyMatch|allMatch|noneMatch|sum|average|summaryStatistics|hasNext|hasMoreElements|sort|clear");

  private static final Pattern COMMUTES =
      Pattern.compile(
          "java/lang/(Integer|Long|Double|Math)\\.(sum|max|min|addExact)|java/math/BigDecimal\\.(add|max|min)"
              + "|java/math/BigInteger\\.(add|max|min)|java/lang/Boolean\\.logical.*|java/time/Duration\\.plus"
              + "|.*\\.(plus|add|sum|max|min|merge|union)\\(.*");

  /** Matches floating-point sums, whose rounding depends on the order. */
  private static final Pattern FLOATING_POINT_SUM =
      Pattern.compile("java/lang/(Double|Float)\\.sum.*");

  private static final Pattern COLLECTIONS =
      Pattern.compile(
          "java/util/(Collections|Arrays|List|Set|Map|Objects|Optional)|java/util/stream/.*");
  private static final Set<String> STRING_TYPES =
      Set.of(
          "java/lang/String",
          "java/lang/StringBuilder",
          "java/lang/StringBuffer",
          "java/util/StringJoiner");
  private static final Set<String> MUTATORS = Set.of("add", "put", "merge", "remove", "offer");
  private static final Set<String> ORDER_INDEPENDENT_UTILITIES =
      Set.of("max", "min", "frequency", "disjoint");

  private IterationOrder() {}

  /**
   * Returns a value's nondeterminism, as tracked or as implied by the class through which it is
   * used.
   */
  static @Nullable Nondeterminism nondeterminism(String owner, @Nullable Value value) {
    if (value == null || value.nondeterminism() != null) {
      return value == null ? null : value.nondeterminism();
    }
    return HASHED.contains(owner) && !value.ordered()
        ? new Nondeterminism(Degree.BAG, MethodCall.shown(owner))
        : null;
  }

  /** Whether a collection is sorted, so that insertion order does not matter. */
  static boolean isSorted(Value collection, String owner) {
    if (collection.known() == Known.Ties.TIES) {
      return false;
    }
    String type = collection.type().isEmpty() ? owner : collection.type();
    return SORTED.matcher(type).matches()
        || HASHED.contains(type)
        || SORTED.matcher(owner).matches();
  }

  /** What is known of a new object of the JDK. */
  static Value created(MethodCall call) {
    Value instance = Value.ANY.typed(call.owner());
    Nondeterminism copied = call.argument(0).nondeterminism();
    if (HASHED.contains(call.owner())) {
      return instance.nondeterminism(
          new Nondeterminism(Degree.BAG, MethodCall.shown(call.owner())));
    }
    if (SORTED.matcher(call.owner()).matches()) {
      boolean comparatorHasTies =
          call.descriptor().contains("Ljava/util/Comparator;")
              && call.arguments().stream().anyMatch(each -> each.known() == Known.Ties.TIES);
      Value known =
          copied != null && copied.degree() == Degree.CHOICE
              ? instance.nondeterminism(copied)
              : instance.ordered(true);
      return comparatorHasTies ? known.known(Known.Ties.TIES) : known;
    }
    if (INSERTION_ORDERED.matcher(call.owner()).matches()) {
      return copied == null
          ? instance.ordered(true)
          : instance.nondeterminism(atLeast(copied, Degree.SEQUENCE));
    }
    Nondeterminism zone = DefaultZone.ofNewFormat(call);
    if (zone != null) {
      return instance.nondeterminism(zone);
    }
    boolean isText = STRING_TYPES.contains(call.owner());
    return copied != null && (isText || copied.degree() == Degree.CHOICE)
        ? instance.nondeterminism(copied.as(Degree.CHOICE))
        : instance;
  }

  static Nondeterminism atLeast(Nondeterminism nondeterminism, Degree degree) {
    return nondeterminism.degree().compareTo(degree) < 0
        ? nondeterminism.as(degree)
        : nondeterminism;
  }

  /** Returns the nondeterminism of a call's result, or null. */
  static @Nullable Nondeterminism result(MethodCall call) {
    Nondeterminism nondeterminism = nondeterminism(call.owner(), call.receiver());
    if (call.owner().startsWith("java/util/stream/") && call.receiver() != null) {
      return stream(call, nondeterminism);
    }
    if (nondeterminism != null && !ORDER_INDEPENDENT.matcher(call.name()).matches()) {
      Nondeterminism ofReceiver = collection(call, nondeterminism);
      if (ofReceiver != null) {
        return ofReceiver;
      }
    }
    Nondeterminism ofNewObject =
        DefaultZone.ofNewFormat(call) == null ? ofFactory(call) : DefaultZone.ofNewFormat(call);
    return ofNewObject != null ? ofNewObject : arguments(call);
  }

  private static @Nullable Nondeterminism collection(
      MethodCall call, Nondeterminism nondeterminism) {
    if (nondeterminism.degree() == Degree.CHOICE) {
      return nondeterminism;
    }
    if (DefaultZone.isCauseOf(nondeterminism)) {
      return DefaultZone.ofResult(call, nondeterminism);
    }
    if (VIEW.matcher(call.name()).matches()) {
      return nondeterminism;
    }
    return switch (call.name()) {
      case "firstKey", "lastKey", "firstEntry", "lastEntry", "pollFirstEntry", "pollLastEntry" ->
          nondeterminism.as(Degree.CHOICE);
      case "stream",
          "parallelStream",
          "toArray",
          "iterator",
          "listIterator",
          "spliterator",
          "elements",
          "keys" ->
          nondeterminism.as(Degree.SEQUENCE);
      case "toString",
          "getFirst",
          "getLast",
          "removeFirst",
          "removeLast",
          "next",
          "nextElement",
          "element",
          "peek",
          "pop",
          "poll",
          "pollFirst",
          "pollLast",
          "first",
          "last",
          "findFirst" ->
          nondeterminism.as(Degree.CHOICE);
      case "get", "remove" ->
          nondeterminism.degree() == Degree.SEQUENCE && call.descriptor().startsWith("(I)")
              ? nondeterminism.as(Degree.CHOICE)
              : null;
      case "equals", "hashCode", "indexOf" ->
          nondeterminism.degree() == Degree.SEQUENCE ? nondeterminism.as(Degree.CHOICE) : null;
      default -> null;
    };
  }

  private static @Nullable Nondeterminism stream(
      MethodCall call, @Nullable Nondeterminism nondeterminism) {
    if (call.name().equals("collect")) {
      return call.last().known() instanceof Known.Collects collector
          ? collector.of(nondeterminism)
          : nondeterminism;
    }
    boolean isRounded =
        call.owner().equals("java/util/stream/DoubleStream") && call.name().matches("sum|average");
    if (nondeterminism == null || ORDER_INDEPENDENT.matcher(call.name()).matches()) {
      return nondeterminism != null && isRounded ? nondeterminism.as(Degree.CHOICE) : null;
    }
    if (nondeterminism.degree() == Degree.CHOICE || STREAM_STEP.matcher(call.name()).matches()) {
      return nondeterminism;
    }
    return switch (call.name()) {
      // Ties keep their original order. Only some comparators are known to produce ties.
      case "sorted" -> call.last().known() == Known.Ties.TIES ? nondeterminism : null;
      case "max", "min" ->
          call.last().known() == Known.Ties.TIES ? nondeterminism.as(Degree.CHOICE) : null;
      case "toList", "toArray", "iterator", "spliterator" -> nondeterminism;
      case "reduce" -> commutes(call) ? null : nondeterminism.as(Degree.CHOICE);
      default -> nondeterminism.as(Degree.CHOICE);
    };
  }

  private static boolean commutes(MethodCall call) {
    Known.Lambda reducer = call.last().lambda();
    String key = reducer == null ? "" : MethodScan.key(reducer.target());
    return call.owner().matches("java/util/stream/(Int|Long)Stream")
        || COMMUTES.matcher(key).lookingAt() && !FLOATING_POINT_SUM.matcher(key).matches();
  }

  private static @Nullable Nondeterminism ofFactory(MethodCall call) {
    String source = MethodCall.shown(call.owner()) + "." + call.name() + "()";
    Nondeterminism bag = new Nondeterminism(Degree.BAG, source);
    return switch (call.owner()) {
      case "java/util/Set" ->
          call.name().equals("of") && parameters(call) >= 2 || call.name().equals("copyOf")
              ? bag
              : null;
      case "java/util/Map" ->
          call.name().equals("of") && parameters(call) >= 4
                  || call.name().matches("copyOf|ofEntries")
              ? bag
              : null;
      case "java/util/concurrent/ConcurrentHashMap" -> call.name().equals("newKeySet") ? bag : null;
      // Library factories reveal the type: Guava's Maps.newHashMap(), Kotlin's hashMapOf().
      default -> isMadeByLibrary(call) ? bag : null;
    };
  }

  private static boolean isMadeByLibrary(MethodCall call) {
    String returned = call.returned();
    return returned.startsWith("L")
        && HASHED.contains(returned.substring(1, returned.length() - 1))
        && !ClassIndex.isPlatform(call.owner());
  }

  private static int parameters(MethodCall call) {
    return call.descriptor().startsWith("([") ? 2 : call.arguments().size();
  }

  /** Returns the nondeterminism that a result inherits from the arguments. */
  private static @Nullable Nondeterminism arguments(MethodCall call) {
    Nondeterminism nondeterminism = null;
    for (Value each : call.arguments()) {
      nondeterminism = Nondeterminism.join(nondeterminism, each.nondeterminism());
    }
    if (nondeterminism == null
        || call.returned().equals("V")
        || ORDER_INDEPENDENT.matcher(call.name()).matches()) {
      return null;
    }
    if (nondeterminism.degree() == Degree.CHOICE) {
      return MUTATORS.contains(call.name()) ? null : nondeterminism;
    }
    boolean isText = call.returned().equals("Ljava/lang/String;") || call.returned().equals("[B");
    if (call.owner().equals("java/util/Collections")
        && ORDER_INDEPENDENT_UTILITIES.contains(call.name())) {
      return call.last().known() == Known.Ties.TIES ? nondeterminism.as(Degree.CHOICE) : null;
    }
    if (COLLECTIONS.matcher(call.owner()).matches() && !isText && call.returned().length() > 1) {
      return nondeterminism.degree() == Degree.BAG && call.owner().equals("java/util/List")
          ? nondeterminism.as(Degree.SEQUENCE)
          : nondeterminism;
    }
    if (call.owner().startsWith("kotlin/collections/") && !isText) {
      return extension(call, nondeterminism);
    }
    if (CallRules.isText(call)) {
      return nondeterminism.as(Degree.CHOICE);
    }
    return isText ? nondeterminism.as(Degree.CHOICE) : null;
  }

  /** Models Kotlin's extension functions on collections. */
  private static @Nullable Nondeterminism extension(
      MethodCall call, Nondeterminism nondeterminism) {
    if (call.returned().equals("Ljava/util/List;")) {
      return call.name().startsWith("sorted") ? null : atLeast(nondeterminism, Degree.SEQUENCE);
    }
    return call.name().matches("(first|last|elementAt).*")
        ? nondeterminism.as(Degree.CHOICE)
        : null;
  }

  /** What a collector or comparator is known to do, or null. */
  static @Nullable Known known(MethodCall call) {
    if (call.owner().equals("java/util/stream/Collectors")) {
      return collector(call);
    }
    boolean byValue =
        call.owner().equals("java/util/Map$Entry") && call.name().equals("comparingByValue");
    boolean byGetter =
        call.isOf("java/util/Comparator", "comparing")
            || call.owner().equals("java/util/Comparator")
                && call.name().matches("comparing(Int|Long|Double)");
    Known.Lambda key = call.argument(0).lambda();
    boolean entryValue =
        byGetter && key != null && key.target().methodName().matches("getValue|length|size");
    if (byValue || entryValue) {
      return Known.Ties.TIES;
    }
    Value receiver = call.receiver();
    return call.isOf("java/util/Comparator", "reversed")
            || call.isOf("java/util/Collections", "reverseOrder")
        ? receiver == null ? call.argument(0).known() : receiver.known()
        : null;
  }

  private static Known collector(MethodCall call) {
    String source = "Collectors." + call.name() + "()";
    Nondeterminism bag = new Nondeterminism(Degree.BAG, source);
    Known.Collects list =
        new Known.Collects(new Nondeterminism(Degree.SEQUENCE, source), false, null);
    Known.Lambda last = call.last().lambda();
    Known.Collects inner =
        call.arguments().stream()
            .map(Value::known)
            .flatMap(each ->
                each instanceof Known.Collects collector ? Stream.of(collector) : Stream.empty())
            .findFirst()
            .orElse(null);
    boolean hasMapFactory = call.descriptor().contains("Ljava/util/function/Supplier;");
    return switch (call.name()) {
      case "toSet", "toUnmodifiableSet", "toUnmodifiableMap" -> new Known.Collects(bag, true, null);
      case "toMap", "toConcurrentMap" ->
          new Known.Collects(hasMapFactory ? null : bag, !hasMapFactory, null);
      case "groupingBy", "groupingByConcurrent" ->
          new Known.Collects(
              hasMapFactory ? null : bag,
              !hasMapFactory,
              call.arguments().size() == 1 ? list : inner);
      case "partitioningBy" ->
          new Known.Collects(null, false, call.arguments().size() == 1 ? list : inner);
      case "toCollection" -> {
        String resultType = last == null ? "" : ClassIndex.internal(last.target().owner());
        yield HASHED.contains(resultType)
            ? new Known.Collects(
                new Nondeterminism(Degree.BAG, MethodCall.shown(resultType)), true, null)
            : SORTED.matcher(resultType).matches() ? new Known.Collects(null, false, null) : list;
      }
      case "collectingAndThen" -> inner == null ? list : withFinisher(inner, last);
      case "mapping", "filtering", "flatMapping" -> inner == null ? list : inner;
      case "toList", "toUnmodifiableList" -> list;
      case "reducing" ->
          new Known.Collects(
              commutes(call) ? null : new Nondeterminism(Degree.CHOICE, source), false, null);
      case "joining", "teeing", "summingDouble", "averagingDouble" ->
          new Known.Collects(new Nondeterminism(Degree.CHOICE, source), false, null);
      default -> new Known.Collects(null, false, null);
    };
  }

  /** Models a collector with a known finisher, such as one that copies a set into a list. */
  private static Known withFinisher(Known.Collects collector, Known.@Nullable Lambda last) {
    Nondeterminism nondeterminism = collector.result();
    if (last == null
        || last.target().methodName().startsWith("lambda$")
        || nondeterminism == null
        || nondeterminism.degree() != Degree.BAG) {
      return collector;
    }
    String resultType =
        last.target().kind() == DirectMethodHandleDesc.Kind.CONSTRUCTOR
            ? ClassIndex.internal(last.target().owner())
            : last.target().lookupDescriptor().replaceAll(".*\\)L?|;$", "");
    return resultType.equals("java/util/List") || INSERTION_ORDERED.matcher(resultType).matches()
        ? new Known.Collects(nondeterminism.as(Degree.SEQUENCE), true, null)
        : collector;
  }
}
