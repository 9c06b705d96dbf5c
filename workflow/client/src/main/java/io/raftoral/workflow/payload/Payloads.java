package io.raftoral.workflow.payload;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.base.EditionFeature;
import java.io.ByteArrayOutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Encodes and decodes values as JSON with Jackson. Supports records, sealed types, {@code
 * java.time}, {@code Optional}, collections.
 *
 * <p>The same value gives the same bytes on every replica, because replicas compare them. So a run
 * keeps the encoding of the format in which it began.
 */
public final class Payloads {
  /** The format of release 0.1.0. */
  private static final int FIRST_FORMAT = 1;

  /** The first format whose runs read back everything that the JSON contains. */
  private static final int LOSSLESS_FORMAT = 6;

  /** The first format whose runs use {@link ExceptionValues}. */
  private static final int EXCEPTIONS_FORMAT = 7;

  /** The first format whose runs use {@link ExactIntegers}. */
  private static final int EXACT_FORMAT = 8;

  /** The first format whose runs store every exception with Jackson annotations. */
  private static final int ANNOTATED_EXCEPTIONS_FORMAT = 9;

  /** The maximum length of a property path in an error. A cyclic value has an endless path. */
  private static final int MAX_PATH = 12;

  /**
   * The type of several values that travel together, such as a method's arguments: {@code Object[]}
   * here, an array in JSON.
   */
  public record Parts(List<Type> types) implements Type {
    /** Copies the list. */
    public Parts {
      types = List.copyOf(types);
    }

    @Override
    public String getTypeName() {
      return types.stream().map(Type::getTypeName).collect(Collectors.joining(", ", "(", ")"));
    }
  }

  private static final Payloads FORMAT_1 = new Payloads(Mappers.FORMAT_1, OnLoss.IGNORE);
  private static final Payloads FORMAT_2 = new Payloads(Mappers.FORMAT_2, OnLoss.IGNORE);
  private static final Payloads FORMAT_6 = new Payloads(Mappers.FORMAT_6, OnLoss.WARN);
  private static final Payloads FORMAT_7 = new Payloads(Mappers.FORMAT_7, OnLoss.WARN);
  private static final Payloads FORMAT_8 = new Payloads(Mappers.FORMAT_8, OnLoss.WARN);
  static final Payloads FORMAT_7_REQUESTS = new Payloads(Mappers.FORMAT_7_REQUESTS, OnLoss.WARN);
  private static final Payloads FORMAT_8_REQUESTS =
      new Payloads(Mappers.FORMAT_8_REQUESTS, OnLoss.WARN);

  private static final Payloads FORMAT_9 =
      new Payloads(Mappers.FORMAT_8, Mappers.FORMAT_8, Rules.FORMAT_9);
  private static final Payloads FORMAT_9_REQUESTS =
      new Payloads(Mappers.FORMAT_8_REQUESTS, Mappers.FORMAT_8_REQUESTS, Rules.FORMAT_9);

  /** The codecs of release 0.6.0, which few nodes ever need. */
  private static final class FirstChecks {
    static final Payloads RUNS =
        new Payloads(Mappers.FORMAT_6, Mappers.FORMAT_6, Rules.FIRST_CHECKS);
    private static final JsonMapper MAPPER = Mappers.lossless(new ImpliedAnnotations(false, true));
    static final Payloads REQUESTS = new Payloads(MAPPER, MAPPER, Rules.FIRST_CHECKS);
  }

  private static final class Edition3 {
    static final Payloads RUNS =
        new Payloads(Mappers.FORMAT_8, Mappers.Edition3.RUNS, Rules.EDITION_3);
    static final Payloads REQUESTS =
        new Payloads(Mappers.FORMAT_8_REQUESTS, Mappers.Edition3.REQUESTS, Rules.EDITION_3);
  }

  /** The differences between codecs that write with the same mapper. */
  private enum Rules {
    /** Values are refused as in release 0.6.0. */
    FIRST_CHECKS,
    USUAL,
    /** Exceptions with Jackson annotations can be stored with their stack traces. */
    FORMAT_9,
    /** In addition, untyped numbers keep their digits. */
    EDITION_3
  }

  /** What encoding does with a value that would not be read back as it is. */
  private enum OnLoss {
    IGNORE,
    WARN,
    REJECT
  }

  private final OnLoss onLoss;
  private final Rules rules;
  private final Payloads rejecting;
  private final Payloads trusted;

  private final JsonMapper mapper;
  private final JsonMapper decoder;
  private final ObjectWriter writer;
  private final ObjectWriter stableWriter;

  // Cached, because they are expensive to create. Bounded by the number of declared types.
  private final Map<Type, ObjectWriter> writers = new ConcurrentHashMap<>();
  private final Map<Type, ObjectWriter> stableWriters = new ConcurrentHashMap<>();
  private final Map<Type, ObjectReader> readers = new ConcurrentHashMap<>();
  private final Map<Type, ObjectReader> strictReaders = new ConcurrentHashMap<>();
  private final Map<Type, Optional<String>> unreadable = new ConcurrentHashMap<>();

  private Payloads(JsonMapper mapper, OnLoss onLoss) {
    this(mapper, mapper, Rules.USUAL, onLoss, false);
  }

  private Payloads(JsonMapper mapper, JsonMapper decoder, Rules rules) {
    this(mapper, decoder, rules, OnLoss.WARN, false);
  }

  private Payloads(
      JsonMapper mapper, JsonMapper decoder, Rules rules, OnLoss onLoss, boolean isTrusted) {
    this.decoder = decoder;
    this.rules = rules;
    trusted =
        isTrusted || onLoss == OnLoss.IGNORE
            ? this
            : new Payloads(mapper, decoder, rules, onLoss, true);
    this.onLoss = onLoss;
    rejecting =
        onLoss == OnLoss.WARN
            ? new Payloads(mapper, decoder, rules, OnLoss.REJECT, isTrusted)
            : this;
    this.mapper = mapper;
    writer =
        mapper
            .writer()
            .withAttribute(ExceptionValues.REQUEST, !isTrusted && isForRequests())
            .withAttribute(ExceptionValues.ANNOTATED, isNinth())
            .withAttribute(Elements.EIGHTH, isEighth());
    stableWriter =
        writer
            .with(SerializationFeature.FAIL_ON_ORDER_MAP_BY_INCOMPARABLE_KEY)
            .withAttribute(Elements.STABLE, true);
  }

  /** Returns the codec for runs of a format. */
  public static Payloads of(int format) {
    return format >= ANNOTATED_EXCEPTIONS_FORMAT
        ? FORMAT_9
        : of(format, format >= LOSSLESS_FORMAT, format >= EXACT_FORMAT);
  }

  /**
   * Returns the codec of a run whose journal started before format 9.
   *
   * @param isLossless whether it has {@code RunFeature.LOSSLESS_VALUES}
   * @param isEighth whether it has {@code RunFeature.EIGHTH_CODEC}
   */
  public static Payloads of(int format, boolean isLossless, boolean isEighth) {
    return isEighth ? FORMAT_8 : of(format, isLossless);
  }

  /**
   * Creates a copy of this codec, which must be of format 8 or later, that reads sets and maps of
   * these enums in the given orders.
   */
  public Payloads withEnumOrders(Map<String, List<String>> orders) {
    SimpleModule module =
        new SimpleModule("raftoral-enum-order").setDeserializerModifier(new EnumOrder(orders));
    return new Payloads(mapper, decoder.rebuild().addModule(module).build(), rules);
  }

  /** Returns the codec of a run whose journal started before format 8. */
  public static Payloads of(int format, boolean isLossless) {
    if (isLossless && format >= EXCEPTIONS_FORMAT) {
      return FORMAT_7;
    }
    return format == FIRST_FORMAT ? FORMAT_1 : isLossless ? FORMAT_6 : FORMAT_2;
  }

  /**
   * Returns the codec that decodes numbers as a run of an edition does. Call it before any other
   * method that returns a variant of this codec.
   */
  public Payloads withNumbersOf(int edition) {
    if (!EditionFeature.EXACT_NUMBERS.isIn(edition) || !isNinth()) {
      return this;
    }
    return isForRequests() ? Edition3.REQUESTS : Edition3.RUNS;
  }

  /**
   * Returns this codec for an edition. Edition 2 rejects a value that would lose state, where
   * edition 1 logs a warning. Do not use it for the result of work that is already done.
   */
  public Payloads inEdition(int edition) {
    return EditionFeature.REJECTED_VALUE_LOSS.isIn(edition) ? rejecting : this;
  }

  /**
   * Returns this codec for JSON that a node encodes from its own objects. Only such JSON may choose
   * the class of an exception, so never use it for what a client or worker sent.
   */
  public Payloads trusted() {
    return trusted;
  }

  /** Returns the codec that encodes and refuses values as this one did in release 0.6.0. */
  public Payloads withFirstChecks() {
    return isForRequests() ? FirstChecks.REQUESTS : FirstChecks.RUNS;
  }

  /** Returns the codec with which a run that has this one encodes its signals to other runs. */
  public Payloads forSignals() {
    return isNinth() ? FORMAT_9_REQUESTS : isEighth() ? FORMAT_8_REQUESTS : FORMAT_7_REQUESTS;
  }

  /**
   * Returns the codec that reads a schedule's stored input. Releases before 0.8.0 accepted some
   * fractions for integers, which must stop neither an upgrade nor the schedule.
   */
  public Payloads forScheduleInput(String schedule, Type type, byte[] json) {
    if (!isEighth()
        || !ExactNumbers.mayMatter(json)
        || canDecode(type, json)
        || !FORMAT_7.canDecode(type, json)) {
      return this;
    }
    String warning =
        "the input of schedule \""
            + schedule
            + "\" has a fraction for an integer, which its runs truncate. Correct the input";
    ValueWarnings.once(warning, warning);
    return FORMAT_7;
  }

  private boolean canDecode(Type type, byte[] json) {
    try {
      decode("a value", type, json);
      return true;
    } catch (PayloadException unreadable) {
      return false;
    }
  }

  private boolean isForRequests() {
    return mapper.equals(Mappers.FORMAT_8_REQUESTS) || mapper.equals(Mappers.FORMAT_7_REQUESTS);
  }

  boolean isEighth() {
    return mapper.equals(Mappers.FORMAT_8) || mapper.equals(Mappers.FORMAT_8_REQUESTS);
  }

  boolean hasFirstChecks() {
    return rules == Rules.FIRST_CHECKS;
  }

  private boolean isNinth() {
    return rules == Rules.FORMAT_9 || rules == Rules.EDITION_3;
  }

  /** Returns the codec for clients, which is compatible with runs of every format. */
  public static Payloads ofRequests() {
    return FORMAT_9_REQUESTS;
  }

  /**
   * Encodes a value as JSON.
   *
   * @param what names the value in errors
   * @throws PayloadException naming the type and, if it is known, the field
   */
  public byte[] encode(String what, Type type, @Nullable Object value) {
    return checked(what, type, value, encode(writer, writers, what, type, value));
  }

  /**
   * Encodes a value deterministically, so that replicas can compare the bytes.
   *
   * @throws PayloadException also if it holds a set or map whose order cannot be made the same
   *     everywhere
   */
  public byte[] encodeStable(String what, Type type, @Nullable Object value) {
    return checked(what, type, value, encode(stableWriter, stableWriters, what, type, value));
  }

  /** Encodes a value that was just decoded, and so has no state to lose. */
  byte[] encodeDecoded(Type type, @Nullable Object value) {
    return encode(writer, writers, "a value", type, value);
  }

  /** Returns the JSON of a value, after reporting any state that it lacks. */
  byte[] checked(String what, Type type, @Nullable Object value, byte[] json) {
    // An effect's recorded input is only shown to operators, and never read back.
    if (isLossless() && !(type == Object.class && what.startsWith("the input of effect "))) {
      UntypedValues.check(what, type, value);
    }
    String loss = findLoss(type, value, json);
    if (loss != null) {
      String message =
          what
              + " does not survive a JSON round trip: "
              + (hasFirstChecks() ? FirstLossMessages.reword(loss) : loss);
      if (onLoss == OnLoss.REJECT) {
        throw new PayloadException(message);
      }
      ValueWarnings.once(loss, message);
    }
    return json;
  }

  /**
   * Names a field of a value that its JSON does not restore, and the remedy; null if there is none.
   */
  public @Nullable String findLoss(Type type, @Nullable Object value, byte[] json) {
    try {
      return onLoss == OnLoss.IGNORE || type == Void.class
          ? null
          : LostState.find(trusted, type, value, json);
    } catch (RuntimeException | Error failed) {
      // For example, another thread has changed an unmarked cache.
      return "the fields of "
          + type.getTypeName()
          + " cannot be compared ("
          + failed.getClass().getName()
          + "); mark those that are not data as transient";
    }
  }

  /** Whether this is an exception class that this codec stores by its name and fields. */
  private boolean rebuildsClass(Class<?> type) {
    return ExceptionValues.handles(type, isEighth())
        && isLossless()
        && !hasFirstChecks()
        && !mapper.equals(Mappers.FORMAT_6);
  }

  /** Whether this is an exception that this codec stores by its name and fields. */
  boolean rebuilds(Object value) {
    return rebuildsClass(value.getClass())
        || isNinth() && value instanceof Throwable thrown && ExceptionValues.hasFallback(thrown);
  }

  /** Whether this codec reads the properties that have no setter or creator parameter. */
  boolean isLossless() {
    return onLoss != OnLoss.IGNORE;
  }

  private byte[] encode(
      ObjectWriter plain,
      Map<Type, ObjectWriter> byType,
      String what,
      Type type,
      @Nullable Object value) {
    if (value instanceof String text && type == String.class) {
      byte[] json = plainJson(text);
      if (json != null) {
        return json;
      }
    }
    if (type instanceof Parts parts) {
      return encodeArray(
          plain, byType, what, parts.types(), (@Nullable Object[]) Objects.requireNonNull(value));
    }
    try {
      if (value instanceof BigDecimal decimal && this != FORMAT_1 && isGeneralType(type)) {
        return plain.writeValueAsBytes(new ExactNumbers.Decimal(decimal));
      }
      if (value == null || type == Void.class || this != FORMAT_1 && isGeneralType(type)) {
        return plain.writeValueAsBytes(value);
      }
      String lost =
          this == FORMAT_1 || rebuilds(value)
              ? null
              : RoundTripCheck.sliced(type, value.getClass());
      if (lost != null) {
        throw new PayloadException(what + " cannot be written as JSON: " + lost);
      }
      // The root's declared type decides whether a sealed type is named in the JSON, as it does
      // when reading.
      return byType
          .computeIfAbsent(type, valueType -> typedWriter(plain, valueType))
          .writeValueAsBytes(value);
    } catch (JacksonException failed) {
      throw new PayloadException(
          what + " cannot be written as JSON: " + explain(type, failed), failed);
    }
  }

  private ObjectWriter typedWriter(ObjectWriter plain, Type type) {
    JavaType valueType = mapper.constructType(type);
    // A module maps this type to a class, whose properties the declared type may lack.
    if (valueType.isAbstract()
        && !valueType.isContainerType()
        && !mapper.deserializationConfig().mapAbstractType(valueType).equals(valueType)) {
      return plain;
    }
    return plain.forType(valueType).withAttribute(RoundTripCheck.ROOT, valueType);
  }

  /**
   * Whether the declared type is so general, like {@code Number}, that the runtime class determines
   * the encoding.
   */
  private static boolean isGeneralType(Type type) {
    return type instanceof Class<?> plain
        && plain != BigDecimal.class
        && plain.isAssignableFrom(BigDecimal.class);
  }

  private byte[] encodeArray(
      ObjectWriter plain,
      Map<Type, ObjectWriter> byType,
      String what,
      List<Type> types,
      @Nullable Object[] values) {
    ByteArrayOutputStream array = new ByteArrayOutputStream();
    for (int i = 0; i < types.size(); i++) {
      array.write(i == 0 ? '[' : ',');
      array.writeBytes(encode(plain, byType, what, types.get(i), values[i]));
    }
    array.write(']');
    return array.toByteArray();
  }

  /**
   * Decodes a value.
   *
   * @throws PayloadException naming the type and, if it is known, the field
   */
  public @Nullable Object decode(String what, Type type, byte[] json) {
    return decode(() -> what, type, json);
  }

  /**
   * Like {@link #decode(String, Type, byte[])}, for hot paths: the description is built only if it
   * is needed.
   */
  public @Nullable Object decode(Supplier<String> what, Type type, byte[] json) {
    return decode(what, type, json, false);
  }

  /**
   * Decodes a recorded result. Properties may have been added to its classes or removed from them,
   * but not both: a renamed property, or an unrelated class, would silently be read as empty.
   *
   * @throws PayloadException if the value cannot be decoded, or has a renamed property
   */
  public @Nullable Object decodeResult(Supplier<String> what, Type type, byte[] json) {
    try {
      return decode(what, type, json, true);
    } catch (PayloadException failed) {
      if (!(failed.getCause() instanceof UnrecognizedPropertyException)) {
        throw failed;
      }
    }
    Object value = decode(what, type, json, false);
    String rename = UnknownProperties.findRename(json, encode(what.get(), type, value));
    if (rename != null) {
      throw new PayloadException(
          what.get() + " cannot be read from its JSON: " + type.getTypeName() + ": " + rename);
    }
    return value;
  }

  /** Returns what remains of a JSON value when this build decodes and encodes it. */
  byte[] reencode(Type type, byte[] json) {
    return encodeDecoded(type, decode("a value", type, json));
  }

  /** Returns a writer that visits the same objects as {@link #encode}. */
  ObjectWriter writerFor(Type type) {
    return isGeneralType(type)
        ? writer
        : writers.computeIfAbsent(type, valueType -> typedWriter(writer, valueType));
  }

  private @Nullable Object decode(Supplier<String> what, Type type, byte[] json, boolean strict) {
    if (type == Void.class) {
      return null;
    }
    String plain = type == String.class ? plainText(json) : null;
    if (plain != null) {
      return plain;
    }
    if (Envelopes.isSealed(json)) {
      throw Envelopes.unreadable(what.get(), json);
    }
    try {
      if (type instanceof Parts parts) {
        return decodeArray(what.get(), parts.types(), json);
      }
      ObjectReader reader = strict ? strictReader(type) : reader(type);
      if (this == FORMAT_1 || !ExactNumbers.mayMatter(json)) {
        return reader.readValue(JsonBytes.padded(json));
      }
      try (JsonParser parser = parser(json)) {
        return reader.readValue(parser);
      }
    } catch (JacksonException failed) {
      throw new PayloadException(
          what.get() + " cannot be read from its JSON: " + explain(type, failed), failed);
    }
  }

  private ObjectReader reader(Type type) {
    return readers.computeIfAbsent(
        type,
        valueType ->
            decoder
                .readerFor(mapper.constructType(valueType))
                // A node must not accept a request that a run of an older format cannot read.
                .withAttribute(
                    ExceptionValues.FALLBACKS, isEighth() && (equals(trusted) || !isForRequests()))
                .withAttribute(ExactNumbers.KEEPS_DIGITS, rules == Rules.EDITION_3)
                .withAttribute(ExceptionValues.TRUSTED, equals(trusted)));
  }

  private ObjectReader strictReader(Type type) {
    return strictReaders.computeIfAbsent(
        type,
        valueType -> reader(valueType).with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES));
  }

  private JsonParser parser(byte[] json) {
    JsonParser parser = mapper.createParser(JsonBytes.padded(json));
    return this == FORMAT_1 ? parser : new ExactNumbers(parser, rules == Rules.EDITION_3);
  }

  private @Nullable Object[] decodeArray(String what, List<Type> types, byte[] json) {
    @Nullable Object[] values = new @Nullable Object[types.size()];
    try (JsonParser parser = parser(json)) {
      if (parser.nextToken() != JsonToken.START_ARRAY) {
        throw new PayloadException(
            what + " must be a JSON array with one element for each parameter");
      }
      int count = 0;
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        if (count < values.length) {
          ObjectReader reader =
              reader(types.get(count)).without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
          values[count] = reader.readValue(parser);
        } else {
          parser.skipChildren();
        }
        count++;
      }
      if (count != values.length || parser.nextToken() != null) {
        throw new PayloadException(
            what + " has " + count + " elements, but there are " + values.length + " parameters");
      }
    }
    return values;
  }

  /** Returns why no value of a type can be decoded, or null if no reason is known. */
  public @Nullable String unreadable(Type type) {
    return type == Void.class || type == String.class
        ? null
        : unreadable.computeIfAbsent(type, this::whyUnreadable).orElse(null);
  }

  private Optional<String> whyUnreadable(Type type) {
    String nonDataProblem = NonDataTypes.problem(type);
    if (nonDataProblem != null) {
      return Optional.of(nonDataProblem);
    }
    try {
      JavaType valueType = mapper.constructType(type);
      if (this != FORMAT_1
          && valueType.isMapLikeType()
          && RoundTripCheck.isLostAsKey(valueType.getKeyType().getRawClass())) {
        return Optional.of(RoundTripCheck.lostKey(valueType.getKeyType().getRawClass()));
      }
      reader(type).readValue("null");
    } catch (InvalidDefinitionException unusable) {
      return Optional.of(explain(type, unusable));
    } catch (JacksonException primitive) {
      // The type rejects null, but may accept other values.
    }
    return Optional.ofNullable(onLoss == OnLoss.REJECT ? UnwrittenFields.find(type) : null);
  }

  /**
   * Checks only for properties that {@code type} does not declare.
   *
   * @throws PayloadException naming the first unknown property and the valid ones
   */
  public void checkFields(String what, Type type, byte[] json) {
    if (type == Void.class || type == String.class) {
      return;
    }
    try {
      if (type instanceof Parts parts) {
        JsonNode values = mapper.readTree(JsonBytes.padded(json));
        for (int i = 0; i < Math.min(parts.types().size(), values.size()); i++) {
          checkFields(what, parts.types().get(i), mapper.writeValueAsBytes(values.get(i)));
        }
      } else {
        strictReader(type).readValue(JsonBytes.padded(json));
      }
    } catch (UnrecognizedPropertyException unknown) {
      throw new PayloadException(
          what
              + " has a field \""
              + unknown.getPropertyName()
              + "\" that "
              + unknown.getReferringClass().getTypeName()
              + " does not have; it has "
              + unknown.getKnownPropertyIds(),
          unknown);
    } catch (JacksonException other) {
      // Decoding reports other errors.
    }
  }

  /** Whether clients of release 0.1.0 may not be able to read what a run writes for this type. */
  public static boolean differsForClients(Type type) {
    return EnumTexts.mayOccurIn(type);
  }

  /**
   * Converts a run's JSON to a form that clients of every release can read. Returns the same bytes
   * unless the type {@linkplain #differsForClients differs}.
   */
  public static byte[] forClients(String what, Type type, byte[] json) {
    if (!differsForClients(type)) {
      return json;
    }
    // A value that another build wrote is passed on unchanged, unless this build understands all of
    // it.
    try {
      Object value = FORMAT_6.decode(what, type, json);
      return UnknownProperties.of(json, FORMAT_6.encode(what, type, value)).isEmpty()
          ? FORMAT_8_REQUESTS.encode(what, type, value)
          : json;
    } catch (PayloadException otherBuild) {
      return json;
    }
  }

  /**
   * Tests a JSON round trip with a sample value.
   *
   * @return the problem; empty if there is none, or if no sample can be created
   */
  public String roundTrip(Type type) {
    if (mapper.equals(Mappers.FORMAT_8)) {
      // A sample that only format 8 can read must not reject a type that was accepted before.
      return FORMAT_7.roundTrip(type);
    }
    JavaType valueType = mapper.constructType(type);
    Object sample = SampleValues.of(type);
    if (rebuildsClass(valueType.getRawClass())) {
      return "";
    }
    try {
      if (sample == null) {
        // Any JSON object reveals whether the type can be decoded at all.
        if (type instanceof Class<?> plain
            && !plain.getName().startsWith("java.")
            && !ApplicationModules.reads(plain)) {
          mapper.readerFor(valueType).readValue("{}");
        }
        return "";
      }
      byte[] written = stableWriter.forType(valueType).writeValueAsBytes(sample);
      Object copy = trusted.reader(type).readValue(written);
      byte[] again = stableWriter.forType(valueType).writeValueAsBytes(copy);
      List<String> lost = SampleValues.lost(sample, copy);
      if (isLossless()) {
        lost.removeIf(
            name ->
                BeanFields.of(sample.getClass()).state().stream()
                    .anyMatch(
                        field ->
                            field.getName().equals(name)
                                && field.getAnnotated().trySetAccessible()
                                && DeclaredChanges.explain(field, sample, copy, isEighth())));
      }
      return !lost.isEmpty()
          ? "JSON serialization loses "
              + String.join(", ", lost)
              + "; make it a record, or add the accessors or annotations that Jackson needs"
              + (isLossless()
                      && BeanFields.of(sample.getClass()).state().stream()
                          .anyMatch(
                              field ->
                                  lost.contains(field.getName())
                                      && DeclaredChanges.isMasked(field, sample))
                  ? ". For a getter that alters its field, " + DeclaredChanges.MASK_ADVICE
                  : "")
              + UnwrittenFields.LIBRARY_ADVICE
          : Arrays.equals(written, again)
                  || text(written).contains(ExceptionValues.CLASS)
                      && new TypedValue(this, type, sample).differsOnlyInProperties(written, again)
              ? ""
              : text(written)
                  + " is read back as "
                  + text(again)
                  + (sample instanceof Record
                      ? "; remove the annotation or code that changes it"
                      : "; make it a record");
    } catch (InvalidDefinitionException unusable) {
      return reason(unusable) + advice(unusable);
    } catch (JacksonException unclear) {
      // The class rejected the sample, which says nothing about real values.
      return "";
    }
  }

  /** Converts UTF-8 JSON to a string. */
  public static String text(byte[] json) {
    return new String(json, StandardCharsets.UTF_8);
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Matches Jackson's messages for a type mismatch. */
  private static final Pattern TYPE_MISMATCH =
      Pattern.compile(
          "Cannot (?:construct instance|deserialize value) of (?:type )?`(?:[\\w.]+[.])?([^`]+)`.* from (\\w+) value.*",
          Pattern.DOTALL);

  private static final Map<String, String> KINDS =
      Map.of(
          "String",
          "a string",
          "Number",
          "a number",
          "Boolean",
          "a boolean",
          "Array",
          "a list",
          "Object",
          "an object");

  private String advice(JacksonException failed) {
    String kotlin =
        failed instanceof InvalidDefinitionException unusable ? KotlinTypes.advice(unusable) : "";
    // Older runs may have stored a message, and their replays must reproduce it.
    return kotlin.isEmpty() && isLossless() ? CreatorAdvice.of(failed) : kotlin;
  }

  /** Returns Jackson's message without advice about settings that the user cannot change. */
  private static String reason(JacksonException failed) {
    return String.valueOf(failed.getOriginalMessage())
        .replaceFirst(
            "(incomparable type .*?), consider disabling .*", "$1; let it implement Comparable")
        .replaceFirst(" \\((?:to avoid exception, disable|use a converting) .*", "");
  }

  private String explain(Type type, JacksonException failed) {
    List<JacksonException.Reference> path = failed.getPath();
    String field =
        path.stream().limit(MAX_PATH).map(Payloads::step).collect(Collectors.joining("."));
    String rest =
        path.size() > MAX_PATH ? " and " + (path.size() - MAX_PATH) + " more below it" : "";
    String reason = reason(failed);
    Matcher other = TYPE_MISMATCH.matcher(reason);
    if (other.matches()) {
      // Detect double-encoded JSON.
      String doubleEncodingHint =
          reason.matches("(?s).*value \\('\\s*[{\\[].*")
              ? ": it is JSON inside a string, so remove the outer quotes"
              : "";
      reason =
          "expected "
              + other.group(1)
              + ", but found "
              + KINDS.getOrDefault(other.group(2), other.group(2))
              + doubleEncodingHint;
    }

    return type.getTypeName()
        + (field.isEmpty() ? "" : ", field " + field + rest)
        + ": "
        + reason
        + advice(failed);
  }

  private static String step(JacksonException.Reference step) {
    return step.getPropertyName() == null ? "[" + step.getIndex() + "]" : step.getPropertyName();
  }

  // A fast path for printable ASCII strings, whose JSON is their bytes in quotes. Every replica
  // encodes each assigned value and decodes each outcome, and Jackson is ten times slower for such
  // strings.

  /** The lowest bit of each of eight bytes. */
  private static final long ONES = 0x0101_0101_0101_0101L;

  private static final long HIGH_BITS = ONES << 7;

  private static final VarHandle EIGHT_BYTES =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

  /** Encodes a string as Jackson would; null if it is not ASCII or may need escaping. */
  static byte @Nullable [] plainJson(String text) {
    byte[] latin = text.getBytes(StandardCharsets.ISO_8859_1);
    if (!isPlain(latin, 0, latin.length)) {
      return null;
    }
    byte[] json = new byte[latin.length + 2];
    json[0] = '"';
    System.arraycopy(latin, 0, json, 1, latin.length);
    json[latin.length + 1] = '"';
    return json;
  }

  /** Decodes a string that {@link #plainJson} could have written; null for any other JSON. */
  static @Nullable String plainText(byte[] json) {
    int last = json.length - 1;
    return last > 0 && json[0] == '"' && json[last] == '"' && isPlain(json, 1, last)
        ? new String(json, 1, last - 1, StandardCharsets.ISO_8859_1)
        : null;
  }

  private static boolean isPlain(byte[] latin, int from, int to) {
    int at = from;
    long specialByteMask = 0;
    for (; at <= to - Long.BYTES; at += Long.BYTES) {
      specialByteMask |= specialByteMask((long) EIGHT_BYTES.get(latin, at));
    }
    for (; at < to; at++) {
      specialByteMask |= specialByteMask(ONES * (latin[at] & 0xff));
    }
    return specialByteMask == 0;
  }

  /**
   * Not zero if one of eight bytes is not ASCII, or a control character, a quote, a backslash or a
   * question mark. Encoding replaces characters outside Latin-1 with question marks.
   */
  private static long specialByteMask(long eightBytes) {
    return (eightBytes
            | below(eightBytes, ' ')
            | below(eightBytes ^ ONES * '"', 1)
            | below(eightBytes ^ ONES * '\\', 1)
            | below(eightBytes ^ ONES * '?', 1))
        & HIGH_BITS;
  }

  /**
   * Has the highest bit of a byte set if one of the eight is less than {@code limit}, up to 128.
   */
  private static long below(long eightBytes, int limit) {
    return eightBytes - ONES * limit & ~eightBytes;
  }
}
