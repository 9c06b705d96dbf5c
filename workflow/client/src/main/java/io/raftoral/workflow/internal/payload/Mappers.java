package io.raftoral.workflow.internal.payload;

import java.io.File;
import java.net.InetAddress;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.impl.UnknownSerializer;
import tools.jackson.databind.ser.std.StdScalarSerializer;

/**
 * The JSON mappers for each {@linkplain io.raftoral.workflow.internal.wire.Format format version}.
 * Each is named after the first format that uses it, and can read the output of all others.
 */
final class Mappers {
  /** For runs that started on release 0.1.0. Its output must never change. */
  static final JsonMapper FORMAT_1 =
      builder(new ImpliedAnnotations(true, false), true)
          .enable(EnumFeature.WRITE_ENUMS_USING_TO_STRING, EnumFeature.READ_ENUMS_USING_TO_STRING)
          .build();

  /** For runs of formats 2 to 5, which skip the properties that have no setter or creator. */
  static final JsonMapper FORMAT_2 =
      currentFormatBuilder(new ImpliedAnnotations(false, false))
          .addModules(ApplicationModules.all())
          .build();

  /** From format 6 on, values survive a round trip unchanged. */
  static final JsonMapper FORMAT_6 = lossless(new ImpliedAnnotations(false, false));

  /** From format 7 on, exceptions in values also keep their classes. */
  static final JsonMapper FORMAT_7 =
      lossless(new ImpliedAnnotations(false, false), ExceptionValues.module(false));

  /**
   * From format 8 on, no number is rounded, sets have one order, and more exceptions can be stored.
   */
  static final JsonMapper FORMAT_8 =
      lossless(
          new ImpliedAnnotations(false, false),
          ExceptionValues.module(true),
          ExactIntegers.module(),
          ExactDecimals.module(),
          HashOrder.module());

  /** For clients, whose values any release may read. */
  static final JsonMapper FORMAT_8_REQUESTS =
      lossless(
          new ImpliedAnnotations(false, true),
          ExceptionValues.module(true),
          ExactIntegers.module(),
          ExactDecimals.module());

  /** For the signals that runs before format 8 send. */
  static final JsonMapper FORMAT_7_REQUESTS =
      lossless(new ImpliedAnnotations(false, true), ExceptionValues.module(false));

  /** Decodes for edition 3 runs, which write as format 8 does. Few clients ever need it. */
  static final class Edition3 {
    static final JsonMapper RUNS = withRanges(FORMAT_8);
    static final JsonMapper REQUESTS = withRanges(FORMAT_8_REQUESTS);

    private Edition3() {}

    private static JsonMapper withRanges(JsonMapper mapper) {
      return mapper.rebuild().addModule(NumberRanges.module()).build();
    }
  }

  /** From format 11 on, maps and sets keep their order. */
  static final class Format11 {
    static final JsonMapper RUNS = withOrder(FORMAT_8);
    static final JsonMapper REQUESTS =
        withOrder(FORMAT_8_REQUESTS, InsertionOrder.forOlderReaders());

    private Format11() {}

    private static JsonMapper withOrder(JsonMapper mapper, JacksonModule... additions) {
      return mapper
          .rebuild()
          .addModules(NumberRanges.module(), InsertionOrder.module())
          .addModules(additions)
          .build();
    }
  }

  /** Encodes the signals that release 0.6.0 sent, which few nodes ever replay. */
  static final class Release06 {
    static final JsonMapper SIGNALS = lossless(new ImpliedAnnotations(false, true));

    private Release06() {}
  }

  private static final Pattern STACK_TRACE =
      Pattern.compile("\"stackTrace\":\\[(\\{\"className\":[^]]*)?]");

  private Mappers() {}

  static JsonMapper lossless(ImpliedAnnotations implied, JacksonModule... additions) {
    return currentFormatBuilder(implied)
        .addModules(additions)
        .addModules(
            SetterlessProperties.module(), ImpliedCreators.module(), ProtobufMessages.module())
        .addModules(ApplicationModules.all())
        .build();
  }

  /** Returns a mapper's deserializer for a class, or null if it cannot create one. */
  static @Nullable ValueDeserializer<?> deserializer(JsonMapper mapper, Class<?> type) {
    try {
      return mapper
          ._deserializationContext()
          .findNonContextualValueDeserializer(mapper.constructType(type));
    } catch (JacksonException unreadable) {
      return null;
    }
  }

  /** Whether a class is written property by property, and not by a custom serializer. */
  static boolean writesProperties(Class<?> type) {
    try {
      ValueSerializer<?> serializer = FORMAT_6._serializationContext().findValueSerializer(type);
      serializer = serializer instanceof Elements.Prepared prepared ? prepared.usual : serializer;
      return serializer instanceof BeanSerializerBase || serializer instanceof UnknownSerializer;
    } catch (JacksonException unwritable) {
      return false;
    }
  }

  private static JsonMapper.Builder currentFormatBuilder(ImpliedAnnotations implied) {
    SimpleModule serializers = new SimpleModule("raftoral-texts");
    serializers.addSerializer(String.class, new SurrogateSafeSerializer());
    serializers.addSerializer(ExactNumbers.Decimal.class, new ExactNumbers.Writer());
    serializers.addSerializer(Path.class, new PathSerializer());
    serializers.addSerializer(File.class, new AsStringSerializer<>(File.class, File::getPath));
    // Write the IP address, because a host name may resolve differently on another machine.
    serializers.addSerializer(
        InetAddress.class,
        new AsStringSerializer<>(InetAddress.class, InetAddress::getHostAddress));
    return builder(implied, false)
        .addModules(KotlinTypes.MODULES)
        .addModule(serializers)
        .disable(EnumFeature.WRITE_ENUMS_USING_TO_STRING, EnumFeature.READ_ENUMS_USING_TO_STRING)
        .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
        .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
        .disable(
            DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE,
            DateTimeFeature.NORMALIZE_DESERIALIZED_ZONE_ID);
  }

  /**
   * Configures deterministic output. Properties, map keys and set elements are sorted, because
   * their order varies between JVMs.
   */
  private static JsonMapper.Builder builder(ImpliedAnnotations implied, boolean isFirstFormat) {
    // Only a value's total size is limited, so anything that was written must be readable.
    StreamReadConstraints constraints =
        StreamReadConstraints.builder()
            .maxNumberLength(Integer.MAX_VALUE)
            .maxNameLength(Integer.MAX_VALUE)
            .maxStringLength(Integer.MAX_VALUE)
            .build();
    return JsonMapper.builder(JsonFactory.builder().streamReadConstraints(constraints).build())
        .annotationIntrospector(implied)
        .addModule(
            new SimpleModule("raftoral-elements")
                .setSerializerModifier(new Elements(isFirstFormat)))
        .addModule(AbsentPrimitives.module())
        // Added after Elements, so that it runs first and sees Jackson's own serializers.
        .addModule(StableFormats.module())
        .addHandler(new EnumTexts())
        .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
        .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
        .disable(MapperFeature.SORT_CREATOR_PROPERTIES_FIRST)
        .disable(SerializationFeature.FAIL_ON_ORDER_MAP_BY_INCOMPARABLE_KEY)
        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        .enable(
            StreamReadFeature.STRICT_DUPLICATE_DETECTION,
            StreamReadFeature.USE_FAST_BIG_NUMBER_PARSER);
  }

  /** Returns the JSON of a value, for comparing or sorting it. */
  static String text(@Nullable Object element) {
    return FORMAT_6.writeValueAsString(element);
  }

  /** From format 8 on, the value may hold exceptions, whose line numbers differ between builds. */
  static String text(@Nullable Object element, boolean isEighth) {
    return isEighth ? textWithoutFrames(element, false) : text(element);
  }

  /** Like {@link #text(Object)}, but maps and sets keep their order. */
  static String orderedText(@Nullable Object element) {
    return Format11.RUNS
        .writer()
        .withAttribute(Elements.EIGHTH, true)
        .withAttribute(InsertionOrder.ENABLED, true)
        .writeValueAsString(element);
  }

  /** Returns the JSON by which a writer sorts an element of a set. */
  static String sortKey(Object element, SerializationContext context) {
    return context.getAttribute(Elements.EIGHTH) instanceof Boolean isSet && isSet
        ? textWithoutFrames(element, ExceptionValues.writesAnnotated(context))
        : text(element);
  }

  private static String textWithoutFrames(@Nullable Object element, boolean writesAnnotated) {
    String json =
        FORMAT_8
            .writer()
            .withAttribute(Elements.EIGHTH, true)
            .withAttribute(ExceptionValues.ANNOTATED, writesAnnotated)
            .writeValueAsString(element);
    return json.contains(ExceptionValues.CLASS)
        ? STACK_TRACE.matcher(json).replaceAll("\"stackTrace\":[]")
        : json;
  }

  /** Writes a path unchanged. Jackson would resolve it against this node's working directory. */
  private static final class PathSerializer extends StdScalarSerializer<Path> {
    PathSerializer() {
      super(Path.class);
    }

    @Override
    public void serialize(Path path, JsonGenerator generator, SerializationContext context) {
      // Jackson reads a string with a colon as a URI.
      boolean isPlain =
          path.getFileSystem().equals(FileSystems.getDefault()) && path.toString().indexOf(':') < 0;
      if (!isPlain && !path.isAbsolute()) {
        context.reportBadDefinition(
            Path.class, "a relative path with a colon cannot be told from a URI: " + path);
      }
      generator.writeString(isPlain ? path.toString() : path.toUri().toString());
    }
  }

  /** Serializes a value as a string. */
  private static final class AsStringSerializer<T> extends StdScalarSerializer<T> {
    private final Function<T, String> text;

    AsStringSerializer(Class<T> type, Function<T, String> text) {
      super(type);
      this.text = text;
    }

    @Override
    public void serialize(T value, JsonGenerator generator, SerializationContext context) {
      generator.writeString(text.apply(value));
    }
  }

  /** Preserves strings with unpaired surrogates. */
  private static final class SurrogateSafeSerializer extends StdScalarSerializer<String> {
    SurrogateSafeSerializer() {
      super(String.class);
    }

    @Override
    public void serialize(String text, JsonGenerator generator, SerializationContext context) {
      if (isValidUtf16(text)) {
        generator.writeString(text);
      } else {
        generator.writeRawValue(escaped(text));
      }
    }

    private static boolean isValidUtf16(String text) {
      for (int i = 0; i < text.length(); i++) {
        if (Character.isSurrogate(text.charAt(i))) {
          boolean pair =
              i + 1 < text.length()
                  && Character.isSurrogatePair(text.charAt(i), text.charAt(i + 1));
          if (!pair) {
            return false;
          }
          i++;
        }
      }
      return true;
    }

    private static String escaped(String text) {
      StringBuilder json = new StringBuilder("\"");
      for (int i = 0; i < text.length(); i++) {
        char each = text.charAt(i);
        if (each < ' ' || each == '"' || each == '\\' || Character.isSurrogate(each)) {
          json.append(String.format(java.util.Locale.ROOT, "\\u%04x", (int) each));
        } else {
          json.append(each);
        }
      }
      return json.append('"').toString();
    }
  }
}
