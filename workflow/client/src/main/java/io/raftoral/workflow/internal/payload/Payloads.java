package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.payload.Codec.Capability;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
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
 * <p>The same value gives the same JSON on every replica, because replicas compare it. So a run
 * keeps the encoding of the format in which it began. {@link Codec} lists those encodings. An
 * instance applies one of them, in a variant that is {@linkplain #trusted trusted} or not, and that
 * {@linkplain #rejectingLoss rejects or logs} a value that would lose state.
 */
public final class Payloads {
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

  /**
   * The usual variant of each codec, which is created on its first use. A client that encodes no
   * value does not initialize Jackson.
   */
  private static final Map<Codec, Payloads> INSTANCES = new ConcurrentHashMap<>();

  private final Codec codec;

  /** Whether a value that would lose state is refused, instead of being logged. */
  private final boolean rejectsLoss;

  private final boolean isTrusted;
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

  private Payloads(Codec codec, JsonMapper decoder, boolean rejectsLoss, boolean isTrusted) {
    this.codec = codec;
    this.decoder = decoder;
    this.rejectsLoss = rejectsLoss;
    // A codec that is not lossless has no variants, because it neither checks values nor names
    // classes.
    boolean hasVariants = codec.has(Capability.LOSSLESS);
    this.isTrusted = isTrusted || !hasVariants;
    trusted = this.isTrusted ? this : new Payloads(codec, decoder, rejectsLoss, true);
    rejecting = rejectsLoss || !hasVariants ? this : new Payloads(codec, decoder, true, isTrusted);
    mapper = codec.encoder();
    writer =
        mapper
            .writer()
            .withAttribute(
                ExceptionValues.REQUEST, !isTrusted && codec.has(Capability.FOR_REQUESTS))
            .withAttribute(ExceptionValues.ANNOTATED, codec.has(Capability.ANNOTATED_EXCEPTIONS))
            .withAttribute(InsertionOrder.ENABLED, codec.has(Capability.INSERTION_ORDER))
            .withAttribute(Elements.EIGHTH, codec.has(Capability.STABLE_SETS));
    stableWriter =
        writer
            .with(SerializationFeature.FAIL_ON_ORDER_MAP_BY_INCOMPARABLE_KEY)
            .withAttribute(Elements.STABLE, true);
  }

  static Payloads of(Codec codec) {
    Payloads known = INSTANCES.get(codec);
    if (known != null) {
      return known;
    }
    INSTANCES.putIfAbsent(codec, new Payloads(codec, codec.decoder(), false, false));
    return of(codec);
  }

  /** Returns the codec of a run that started in a format, with an empty journal. */
  public static Payloads of(int format) {
    return of(format, format);
  }

  /** Returns the codec of a run whose journal may have started in an older format. */
  public static Payloads of(int runFormat, int journalFormat) {
    return of(Codec.ofRun(runFormat, journalFormat));
  }

  /**
   * Creates a copy of this codec, which must be of format 8 or later, that reads sets and maps of
   * these enums in the given orders.
   */
  public Payloads withEnumOrders(Map<String, List<String>> orders) {
    SimpleModule module =
        new SimpleModule("raftoral-enum-order").setDeserializerModifier(new EnumOrder(orders));
    return new Payloads(codec, decoder.rebuild().addModule(module).build(), false, false);
  }

  /**
   * Returns the codec that decodes numbers as a run of an edition does. Call it before any other
   * method that returns a variant of this codec.
   */
  public Payloads withNumbersOf(int edition) {
    Codec other =
        RecordedRule.EXACT_NUMBERS.isIn(edition) ? codec.inEdition3() : codec.beforeEdition3();
    return other == codec ? this : of(other);
  }

  /**
   * Returns a variant that rejects a value that would lose state, instead of logging a warning. Do
   * not use it for the result of work that is already done.
   */
  public Payloads rejectingLoss() {
    return rejecting;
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
    return of(codec.inRelease06());
  }

  /** Returns the codec with which a run that has this one encodes its signals to other runs. */
  public Payloads forSignals() {
    return of(codec.forSignals());
  }

  /**
   * Returns the codec that reads a schedule's stored input. Releases before 0.8.0 accepted some
   * fractions for integers, which must stop neither an upgrade nor the schedule.
   */
  public Payloads forScheduleInput(String schedule, Type type, byte[] json) {
    if (!has(Capability.EXACT_INTEGERS)
        || !ExactNumbers.mayMatter(json)
        || canDecode(type, json)
        || !of(Codec.FORMAT_7).canDecode(type, json)) {
      return this;
    }
    String warning =
        "the input of schedule \""
            + schedule
            + "\" has a fraction for an integer, which its runs truncate. Correct the input";
    ValueWarnings.once(warning, warning);
    return of(Codec.FORMAT_7);
  }

  private boolean canDecode(Type type, byte[] json) {
    try {
      decode("a value", type, json);
      return true;
    } catch (PayloadException unreadable) {
      return false;
    }
  }

  Codec codec() {
    return codec;
  }

  boolean has(Capability capability) {
    return codec.has(capability);
  }

  /** Returns the codec for clients, which is compatible with runs of every format. */
  public static Payloads ofRequests() {
    return of(Codec.FORMAT_11_REQUESTS);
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

  /** Like {@link #encodeStable}, for a value that has passed its checks before. */
  public byte[] encodeAgain(String what, Type type, @Nullable Object value) {
    return encode(stableWriter, stableWriters, what, type, value);
  }

  /** Encodes a value that was just decoded, and so has no state to lose. */
  byte[] encodeDecoded(Type type, @Nullable Object value) {
    return encode(writer, writers, "a value", type, value);
  }

  /** Encodes a value that is only shown to operators, so it need not be read back as its class. */
  public byte[] encodeForDisplay(String what, @Nullable Object value) {
    byte[] json = encode(writer, writers, what, Object.class, value);
    LossCheck.report(this, what, Object.class, value, json);
    return json;
  }

  /** Returns the JSON of a value, after reporting any state that it lacks. */
  byte[] checked(String what, Type type, @Nullable Object value, byte[] json) {
    if (has(Capability.LOSSLESS)) {
      UntypedValues.check(what, type, value);
    }
    LossCheck.report(this, what, type, value, json);
    return json;
  }

  boolean rejectsLoss() {
    return rejectsLoss;
  }

  /**
   * Names a field of a value that its JSON does not restore, and the remedy; null if there is none.
   */
  public @Nullable String findLoss(Type type, @Nullable Object value, byte[] json) {
    return LossCheck.find(this, type, value, json);
  }

  /** Whether this is an exception class that this codec stores by its name and fields. */
  boolean rebuildsClass(Class<?> type) {
    return ExceptionValues.handles(type, has(Capability.EXCEPTION_FALLBACKS))
        && has(Capability.EXCEPTION_CLASSES);
  }

  /** Whether this is an exception that this codec stores by its name and fields. */
  boolean rebuilds(Object value) {
    return rebuildsClass(value.getClass())
        || has(Capability.ANNOTATED_EXCEPTIONS)
            && value instanceof Throwable thrown
            && ExceptionValues.hasFallback(thrown);
  }

  private byte[] encode(
      ObjectWriter plain,
      Map<Type, ObjectWriter> byType,
      String what,
      Type type,
      @Nullable Object value) {
    if (value instanceof String text && type == String.class) {
      byte[] json = PlainStrings.encode(text);
      if (json != null) {
        return json;
      }
    }
    if (type instanceof Parts parts) {
      return encodeArray(
          plain, byType, what, parts.types(), (@Nullable Object[]) Objects.requireNonNull(value));
    }
    try {
      boolean isUntyped = has(Capability.EXACT_DECIMALS) && isGeneralType(type);
      if (value instanceof BigDecimal decimal && isUntyped) {
        return plain.writeValueAsBytes(new ExactNumbers.Decimal(decimal));
      }
      if (value == null || type == Void.class || isUntyped) {
        return plain.writeValueAsBytes(value);
      }
      String lost =
          !has(Capability.CHECKED_TYPES) || rebuilds(value)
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
          what + " cannot be written as JSON: " + JsonErrors.explain(codec, type, failed), failed);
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
    String plain = type == String.class ? PlainStrings.decode(json) : null;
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
      if (!has(Capability.EXACT_DECIMALS) || !ExactNumbers.mayMatter(json)) {
        return reader.readValue(JsonBytes.padded(json));
      }
      try (JsonParser parser = parser(json)) {
        return reader.readValue(parser);
      }
    } catch (JacksonException failed) {
      throw new PayloadException(
          what.get() + " cannot be read from its JSON: " + JsonErrors.explain(codec, type, failed),
          failed);
    }
  }

  ObjectWriter stableWriter() {
    return stableWriter;
  }

  ObjectReader reader(Type type) {
    return readers.computeIfAbsent(
        type,
        valueType ->
            decoder
                .readerFor(mapper.constructType(valueType))
                // A node must not accept a request that a run of an older format cannot read.
                .withAttribute(
                    ExceptionValues.FALLBACKS,
                    has(Capability.EXCEPTION_FALLBACKS)
                        && (isTrusted || !has(Capability.FOR_REQUESTS)))
                .withAttribute(ExactNumbers.KEEPS_DIGITS, has(Capability.EXACT_UNTYPED_NUMBERS))
                .withAttribute(InsertionOrder.ENABLED, has(Capability.INSERTION_ORDER))
                .withAttribute(ExceptionValues.TRUSTED, isTrusted));
  }

  private ObjectReader strictReader(Type type) {
    return strictReaders.computeIfAbsent(
        type,
        valueType -> reader(valueType).with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES));
  }

  private JsonParser parser(byte[] json) {
    JsonParser parser = mapper.createParser(JsonBytes.padded(json));
    return has(Capability.EXACT_DECIMALS)
        ? new ExactNumbers(parser, has(Capability.EXACT_UNTYPED_NUMBERS))
        : parser;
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
      if (has(Capability.CHECKED_TYPES)
          && valueType.isMapLikeType()
          && RoundTripCheck.isLostAsKey(valueType.getKeyType().getRawClass())) {
        return Optional.of(RoundTripCheck.lostKey(valueType.getKeyType().getRawClass()));
      }
      reader(type).readValue("null");
    } catch (InvalidDefinitionException unusable) {
      return Optional.of(JsonErrors.explain(codec, type, unusable));
    } catch (JacksonException primitive) {
      // The type rejects null, but may accept other values.
    }
    return Optional.ofNullable(rejectsLoss ? UnwrittenFields.find(type) : null);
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

  /**
   * Tests a JSON round trip with a sample value.
   *
   * @return the problem; empty if there is none, or if no sample can be created
   */
  public String roundTrip(Type type) {
    // A sample that only format 8 can read must not reject a type that was accepted before.
    boolean isNewRunCodec = has(Capability.EXCEPTION_FALLBACKS) && !has(Capability.FOR_REQUESTS);
    return new SampleCheck(isNewRunCodec ? of(Codec.FORMAT_7) : this, type).problem();
  }

  /**
   * Whether a result may be decoded as this class. Replay depends on the answer, so the codec that
   * decides it is fixed.
   */
  public static boolean keepsResultClass(Class<?> type) {
    return of(8).roundTrip(type).isEmpty();
  }

  /** Converts UTF-8 JSON to a string. */
  public static String text(byte[] json) {
    return new String(json, StandardCharsets.UTF_8);
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
