package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.lint.scan.Value.Known;
import io.raftoral.workflow.lint.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks calls that violate a rule only with certain arguments, such as static state or format
 * strings.
 */
final class CallRules {
  private static final Pattern MUTATORS =
      Pattern.compile(
          "add|addAll|addFirst|addLast|put|putAll|putIfAbsent|remove|removeIf|removeFirst|removeLast|removeAll|retainAll"
              + "|clear|set|setValue|sort|offer|poll|push|pop|compute|computeIfAbsent|computeIfPresent|merge|replace"
              + "|replaceAll|append|insert|delete|deleteCharAt|setLength|next[A-Z].*|nextInt|getAnd.*|.*AndGet"
              + "|compareAnd.*|lazySet|increment|decrement|addTo|sum.*|reset|accumulate");

  private static final Pattern STATEFUL =
      Pattern.compile(
          "java/security/(MessageDigest|Signature)|javax/crypto/(Mac|Cipher)|java/util/(regex/Matcher|Scanner|Iterator)"
              + "|java/util/zip/(CRC32C?|Adler32|Checksum|Deflater|Inflater)|java/text/\\w*Format");

  private static final Pattern INSERTIONS =
      Pattern.compile(
          "add|addAll|addFirst|addLast|offer|offerFirst|offerLast|push|put|putAll|putIfAbsent|append|insert");
  private static final Pattern COUNTER_UPDATES =
      Pattern.compile("getAnd(Increment|Decrement|Add)|(increment|decrement|add)AndGet");
  private static final Pattern LOCALE_DEPENDENT_FORMAT =
      Pattern.compile(
          "%(?:\\d+\\$)?(?:[-#+ 0(]*,[-#+ 0,(]*\\d*(?:\\.\\d+)?d|[-#+ 0,(]*\\d*(?:\\.\\d+)?[eEfgGtT])");

  /**
   * Matches locale-independent date patterns: literals, numeric fields and separators, but not
   * weeks or day names.
   */
  private static final Pattern NUMERIC_DATE_PATTERN =
      Pattern.compile("(?:'[^']*'|[yuDdQqHhkKmsSAnNVXxZ]|M{1,2}(?!M)|[^A-Za-z'])*");

  private static final Pattern INSERTION_ORDERED =
      Pattern.compile(
          ".*(List|Deque|Queue|Vector|Stack|Collection|Linked.*|StringBu.*|StringJoiner)");
  private static final Pattern CONCURRENT_TYPES =
      Pattern.compile("java/util/concurrent/(atomic/.*|Concurrent(Hash|SkipList).*)");
  private static final Pattern AGENT_PARTS =
      Pattern.compile(
          ".*(ChatMemory(Provider|Store)?|(Chat|Moderation)Model|ContentRetriever|RetrievalAugmentor)");
  private static final Set<String> FORMATTERS =
      Set.of("java/util/Formatter", "java/io/PrintStream", "java/io/PrintWriter");
  private static final Set<String> STRING_CONVERSIONS =
      Set.of("valueOf", "join", "format", "formatted", "concat");

  private CallRules() {}

  /** The rule that a call breaks by its name, unless its arguments show that it does no harm. */
  static @Nullable Rule broken(Scan scan, MethodCall call) {
    Rule violation = scan.broken(call.owner(), call.name(), call.descriptor());
    boolean isPattern = call.isOf("java/time/format/DateTimeFormatter", "ofPattern");
    return violation != null
            && isPattern
            && call.argument(0).known() instanceof Known.Text(String text)
            && NUMERIC_DATE_PATTERN.matcher(text).matches()
        ? null
        : violation;
  }

  /**
   * Reports a call that changes shared state, runs in parallel, encrypts with random parameters or
   * formats with the default locale.
   */
  static void check(Visit visit, MethodCall call, int line) {
    Value receiver = call.receiver();
    String holder = receiver == null ? null : receiver.holder();
    boolean isAtomic = call.owner().startsWith("java/util/concurrent/atomic/");
    boolean isService = receiver != null && receiver.injectedType() != null;
    if (holder != null
        && !isService
        && (isAtomic || MUTATORS.matcher(call.name()).matches() || isStateful(call))) {
      visit.report(Rule.STATIC_STATE, call.shown() + " on " + holder, line);
    } else if (sharedAgentPart(call) != null) {
      visit.report(
          Rule.STATIC_STATE,
          call.shown() + " with " + Advice.INJECTED + sharedAgentPart(call),
          line);
    } else if (isParallel(call)) {
      visit.report(Rule.THREAD, call.shown() + " in parallel", line);
    } else if (call.isOf("javax/crypto/Cipher", "init") && isRandomEncryption(call)) {
      visit.report(Rule.RANDOM, call.shown() + " without parameters", line);
    } else {
      checkFormat(visit, call, line);
    }
  }

  /**
   * Whether a LangChain4j class keeps state or performs I/O, although its methods may be called.
   */
  static boolean isAgentPart(String type) {
    return type.startsWith("dev/langchain4j/") && AGENT_PARTS.matcher(type).matches();
  }

  /**
   * Returns the class of an injected object that a LangChain4j call would use as it is, or null.
   */
  private static @Nullable String sharedAgentPart(MethodCall call) {
    if (!call.owner().startsWith("dev/langchain4j/")) {
      return null;
    }
    List<Value> operands = new ArrayList<>(call.arguments());
    Value receiver = call.receiver();
    if (receiver != null) {
      operands.add(receiver);
    }
    for (Value operand : operands) {
      String type = operand.injectedType();
      if (type != null && AGENT_PARTS.matcher(type).matches()) {
        return type;
      }
    }
    return null;
  }

  /** Whether the call's arguments ask for several threads. */
  private static boolean isParallel(MethodCall call) {
    boolean isBulk =
        call.owner().equals("java/util/concurrent/ConcurrentHashMap")
            && call.descriptor().startsWith("(J");
    return call.isOf("java/util/stream/StreamSupport", "stream")
            && call.last().known() == Known.Constant.ONE
        || isBulk && call.argument(0).known() != Known.Constant.LONG_MAX;
  }

  /** Whether a cipher is initialized without an explicit initialization vector. */
  private static boolean isRandomEncryption(MethodCall call) {
    return call.argument(0).known() == Known.Constant.ONE
        && call.descriptor().startsWith("(ILjava/security/Key;)");
  }

  /** Whether a JDK class keeps hidden state between calls. */
  static boolean isStateful(String type) {
    return STATEFUL.matcher(type).matches();
  }

  private static boolean isStateful(MethodCall call) {
    return isStateful(call.owner())
        && !call.name().matches("(get|to|has|is)[A-Z].*|hashCode|equals");
  }

  private static void checkFormat(Visit visit, MethodCall call, int line) {
    boolean isFormat =
        call.owner().equals("java/lang/String")
                && (call.name().equals("formatted")
                    || call.name().equals("format")
                        && call.descriptor().startsWith("(Ljava/lang/String;"))
            || FORMATTERS.contains(call.owner())
                && (call.name().equals("format") || call.name().equals("printf"))
                && call.descriptor().startsWith("(Ljava/lang/String;");
    Value format =
        call.name().equals("formatted") && call.receiver() != null
            ? call.receiver()
            : call.argument(0);
    if (isFormat
        && format.known() instanceof Known.Text(String text)
        && LOCALE_DEPENDENT_FORMAT.matcher(text).find()) {
      visit.report(Rule.LOCALE, call.shown() + " with \"" + text + "\"", line);
    }
  }

  /** Returns the objects that a call converts to strings. */
  static List<Value> stringifiedValues(MethodCall call) {
    Value receiver = call.receiver();
    if (receiver != null && call.name().equals("toString") && call.descriptor().startsWith("()")) {
      return List.of(receiver.type().isEmpty() ? receiver.typed(call.owner()) : receiver);
    }
    boolean isText =
        call.isOf("java/util/Objects", "toString")
            || call.owner().equals("java/lang/String") && STRING_CONVERSIONS.contains(call.name());
    return isText && !call.descriptor().startsWith("([C") ? call.arguments() : List.of();
  }

  /** Whether the call mutates its receiver. */
  static boolean isChange(MethodCall call) {
    return MUTATORS.matcher(call.name()).matches()
        && (call.owner().startsWith("java/util/") || call.owner().startsWith("java/lang/StringBu"));
  }

  /** Whether the call returns the next value of a counter. */
  static boolean isCount(MethodCall call) {
    return call.owner().startsWith("java/util/concurrent/atomic/Atomic")
        && COUNTER_UPDATES.matcher(call.name()).matches();
  }

  /** Whether the call adds an element to its receiver. */
  static boolean isInsertion(MethodCall call) {
    return INSERTIONS.matcher(call.name()).matches()
        && (call.owner().startsWith("java/util/") || call.owner().startsWith("java/lang/StringBu"));
  }

  /** Whether the call appends to a string builder. */
  static boolean isText(MethodCall call) {
    return call.name().equals("append")
        || call.name().equals("insert")
        || call.owner().equals("java/util/StringJoiner");
  }

  /** Whether the collection preserves insertion order. */
  static boolean isInSequence(Value collection, MethodCall call) {
    String type = collection.type().isEmpty() ? call.owner() : collection.type();
    return INSERTION_ORDERED.matcher(type).matches();
  }

  /** Whether concurrent calls are safe and give the same final state in any order. */
  static boolean isSafeToShare(Value receiver, MethodCall call) {
    String type = receiver.type().isEmpty() ? call.owner() : receiver.type();
    return CONCURRENT_TYPES.matcher(type).matches();
  }
}
