package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JacksonAnnotation;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.AnnotatedElement;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleDeserializers;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.module.SimpleSerializers;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.bean.BeanSerializerBase;

/**
 * Serializes exceptions inside values, such as {@code record Err(Exception e)}, like thrown ones:
 * by class name and {@linkplain ExceptionFields fields}. The JSON also has every property that
 * Jackson writes for a bean, so that older releases read it as they read their own.
 */
final class ExceptionValues {
  /** The attribute of a {@linkplain Payloads#trusted trusted} reader. */
  static final String TRUSTED = "raftoral.trusted";

  /** The attribute of a writer whose JSON goes to a node or run of any release. */
  static final String REQUEST = "raftoral.request";

  /** The attribute of a reader that prefers an incomplete exception to an unreadable value. */
  static final String FALLBACKS = "raftoral.fallbacks";

  /** The attribute of a writer that uses {@link AnnotatedWriter}'s fallback. */
  static final String ANNOTATED = "raftoral.annotated";

  static final String CLASS = "@exception";
  static final String MESSAGE = "message";
  static final String STACK_TRACE = "stackTrace";
  private static final String LOCALIZED_MESSAGE = "localizedMessage";
  private static final String CAUSE = "cause";
  private static final String SUPPRESSED = "suppressed";

  /**
   * A field is written with a dot in front if it has one of these names, or differs from its
   * getter.
   */
  static final Set<String> RESERVED =
      Set.of(
          CLASS,
          MESSAGE,
          STACK_TRACE,
          LOCALIZED_MESSAGE,
          CAUSE,
          SUPPRESSED,
          ImpliedAnnotations.PROPERTY);

  private static final int MAX_FRAMES = 12;

  /** Bounds an exception together with its causes and suppressed exceptions. */
  private static final int MAX_EXCEPTIONS = 16;

  /** The bound for exceptions without a stack trace, which older releases write completely. */
  private static final int MAX_STACKLESS = 100_000;

  private static final OwnMappings OWN_MAPPINGS = new OwnMappings(true);
  private static final OwnMappings SEVENTH_OWN_MAPPINGS = new OwnMappings(false);

  /** Whether a class declares its own JSON. */
  private static final class OwnMappings extends ClassValue<Boolean> {
    /** Jackson 2's exceptions have an annotation only to hide their parser, which is transient. */
    private final boolean exemptsJackson;

    OwnMappings(boolean exemptsJackson) {
      this.exemptsJackson = exemptsJackson;
    }

    @Override
    protected Boolean computeValue(Class<?> type) {
      return type != Object.class
          && (get(type.getSuperclass())
              || Mappers.FORMAT_6.serializationConfig().findMixInClassFor(type) != null
              || !(exemptsJackson && type.getName().startsWith("com.fasterxml.jackson."))
                  && Stream.of(
                          new AnnotatedElement[] {type},
                          type.getInterfaces(),
                          type.getDeclaredFields(),
                          type.getDeclaredMethods(),
                          type.getDeclaredConstructors())
                      .flatMap(Stream::of)
                      .flatMap(each -> Stream.of(each.getAnnotations()))
                      .anyMatch(each ->
                          each.annotationType().isAnnotationPresent(JacksonAnnotation.class)));
    }
  }

  private ExceptionValues() {}

  /** Whether this is an exception class that does not declare its own JSON. */
  static boolean handles(Class<?> type, boolean isEighth) {
    return Throwable.class.isAssignableFrom(type)
        && !(isEighth ? OWN_MAPPINGS : SEVENTH_OWN_MAPPINGS).get(type);
  }

  /**
   * Returns the properties that replicas do not compare: line numbers change with every deployment,
   * and a getter may read transient state.
   */
  static Set<String> derivedProperties(@Nullable Class<?> type, Set<String> written) {
    Set<String> derived = new HashSet<>(Set.of(STACK_TRACE, LOCALIZED_MESSAGE));
    if (type != null) {
      ExceptionGetters.properties(type).stream()
          .map(each -> each.getName())
          .filter(name -> written.contains("." + name) || !ExceptionFields.hasField(type, name))
          .forEach(derived::add);
    }
    return derived;
  }

  /** A rebuilt exception's message may throw, because its transient fields are empty. */
  private static boolean hasReadableMessage(Throwable value) {
    try {
      var ignored = value.getMessage();
      return true;
    } catch (RuntimeException needsLostState) {
      return false;
    }
  }

  /** Returns the module for format 7, or for format 8 and later. */
  static JacksonModule module(boolean isEighth) {
    SimpleModule module = new SimpleModule("raftoral-exceptions");
    module.setSerializers(
        new SimpleSerializers() {
          private static final long serialVersionUID = 1L;

          @Override
          public @Nullable ValueSerializer<?> findSerializer(
              SerializationConfig config,
              JavaType type,
              BeanDescription.Supplier bean,
              JsonFormat.Value format) {
            return handles(type.getRawClass(), isEighth) ? new Writer(Set.of(), isEighth) : null;
          }
        });
    if (isEighth) {
      module.setSerializerModifier(
          new ValueSerializerModifier() {
            private static final long serialVersionUID = 1L;

            @Override
            public ValueSerializer<?> modifySerializer(
                SerializationConfig config,
                BeanDescription.Supplier bean,
                ValueSerializer<?> usual) {
              return bean.getType().isThrowable() && usual instanceof BeanSerializerBase
                  ? new AnnotatedWriter(usual, new Writer(Set.of(), true))
                  : usual;
            }
          });
    }
    module.setDeserializers(
        new SimpleDeserializers() {
          private static final long serialVersionUID = 1L;

          @Override
          public @Nullable ValueDeserializer<?> findBeanDeserializer(
              JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
            return handles(type.getRawClass(), isEighth) ? new Reader(type) : null;
          }
        });
    return module;
  }

  static boolean writesAnnotated(SerializationContext context) {
    return context.getAttribute(ANNOTATED) instanceof Boolean isSet && isSet;
  }

  /**
   * Writes an exception with Jackson annotations like any other, if the JSON that they define would
   * have stack frames. Jackson cannot write those so that they are read back.
   */
  private static final class AnnotatedWriter extends Elements.Prepared {
    private final Writer fallback;

    AnnotatedWriter(ValueSerializer<?> usual, Writer fallback) {
      super(usual, (value, context) -> value);
      this.fallback = fallback;
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, BeanProperty property) {
      return new AnnotatedWriter(
          usual.createContextual(context, property), fallback.createContextual(context, property));
    }

    private boolean needsFallback(Throwable value, SerializationContext context) {
      if (writesAnnotated(context) && value.getStackTrace().length > 0) {
        for (var each = usual.properties(); each.hasNext(); ) {
          if (each.next().getName().equals(STACK_TRACE)) {
            return true;
          }
        }
      }
      return false;
    }

    @Override
    public void serialize(Object value, JsonGenerator generator, SerializationContext context) {
      Throwable thrown = (Throwable) value;
      if (needsFallback(thrown, context)) {
        fallback.writeObject(thrown, generator, context, new Traversal(thrown, context));
      } else {
        usual.serialize(value, generator, context);
      }
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator generator, SerializationContext context, TypeSerializer types) {
      Throwable thrown = (Throwable) value;
      if (needsFallback(thrown, context)) {
        fallback.serializeWithType(thrown, generator, context, types);
      } else {
        usual.serializeWithType(value, generator, context, types);
      }
    }
  }

  /** Whether {@link AnnotatedWriter} stores an exception by its name and fields. */
  static boolean hasFallback(Throwable value) {
    return value.getStackTrace().length > 0
        && Mappers.writesProperties(value.getClass())
        && BeanFields.of(value.getClass()).written().stream()
            .anyMatch(property -> property.getName().equals(STACK_TRACE));
  }

  private record Frame(
      String className, @Nullable String fileName, int lineNumber, String methodName) {}

  /** Cuts cycles, and bounds the number of nested exceptions. */
  private static final class Traversal {
    private final Set<Throwable> path = Collections.newSetFromMap(new IdentityHashMap<>());
    private int count;

    /** Whether the class name and fields are omitted, because older strict checks reject them. */
    private final boolean asBeans;

    Traversal(Throwable root, SerializationContext context) {
      asBeans =
          context.getAttribute(REQUEST) instanceof Boolean isRequest
              && isRequest
              && survivesAsBean(root);
    }

    private static boolean survivesAsBean(Throwable root) {
      if (root.getStackTrace().length > 0) {
        return false;
      }
      try {
        Throwable copy = Mappers.FORMAT_6.readValue(Mappers.text(root), root.getClass());
        return Objects.equals(copy.getMessage(), root.getMessage())
            && ExceptionFields.of(copy).equals(ExceptionFields.of(root));
      } catch (RuntimeException notABean) {
        return false;
      }
    }

    boolean admits(Throwable nested) {
      return !path.contains(nested)
          && count < (nested.getStackTrace().length == 0 ? MAX_STACKLESS : MAX_EXCEPTIONS);
    }
  }

  static final class Writer extends ValueSerializer<Throwable> {
    /** The names in a {@code @JsonIgnoreProperties} on the property that holds the exception. */
    private final Set<String> ignored;

    private final boolean isEighth;

    Writer(Set<String> ignored, boolean isEighth) {
      this.isEighth = isEighth;
      this.ignored = ignored;
    }

    @Override
    public Writer createContextual(SerializationContext context, @Nullable BeanProperty property) {
      JsonIgnoreProperties annotation =
          property == null ? null : property.getAnnotation(JsonIgnoreProperties.class);
      return annotation == null
          ? this
          : new Writer(
              JsonIgnoreProperties.Value.from(annotation).findIgnoredForSerialization(), isEighth);
    }

    @Override
    public void serialize(Throwable value, JsonGenerator generator, SerializationContext context) {
      write(value, generator, context, new Traversal(value, context));
    }

    @Override
    public void serializeWithType(
        Throwable value,
        JsonGenerator generator,
        SerializationContext context,
        TypeSerializer types) {
      var id =
          types.writeTypePrefix(generator, context, types.typeId(value, JsonToken.START_OBJECT));
      writeProperties(value, generator, context, new Traversal(value, context));
      types.writeTypeSuffix(generator, context, id);
    }

    private void write(
        Throwable value, JsonGenerator generator, SerializationContext context, Traversal seen) {
      if (handles(value.getClass(), isEighth) || writesAnnotated(context) && hasFallback(value)) {
        writeObject(value, generator, context, seen);
      } else {
        context.writeValue(generator, value);
      }
    }

    private void writeObject(
        Throwable value, JsonGenerator generator, SerializationContext context, Traversal seen) {
      generator.writeStartObject(value);
      writeProperties(value, generator, context, seen);
      generator.writeEndObject();
    }

    private @Nullable String message(Supplier<@Nullable String> getter) {
      try {
        return getter.get();
      } catch (RuntimeException needsLostState) {
        if (!isEighth) {
          throw needsLostState;
        }
        return null;
      }
    }

    private void writeProperties(
        Throwable value, JsonGenerator generator, SerializationContext context, Traversal seen) {
      seen.path.add(value);
      seen.count++;
      // A RecordedException stays one, because a worker may have chosen the class that it names.
      if (!seen.asBeans) {
        generator.writeStringProperty(CLASS, value.getClass().getName());
      }
      // The JVM's own messages may name a twin, which a node with the weaving agent lacks.
      for (String name : List.of(MESSAGE, LOCALIZED_MESSAGE)) {
        String text =
            message(name.equals(MESSAGE) ? value::getMessage : value::getLocalizedMessage);
        if (!ignored.contains(name)) {
          context.defaultSerializeProperty(
              name, text == null ? null : ApplicationFrames.withOriginalNames(text), generator);
        }
      }
      boolean isStackless = ignored.contains(STACK_TRACE) || value.getStackTrace().length == 0;
      Map<String, String> properties = ExceptionGetters.of(value, isStackless, ignored);
      Set<String> hidden =
          handles(value.getClass(), isEighth)
              ? Set.of()
              : ExceptionFields.ignoredByAnnotations(value.getClass());
      ExceptionFields.of(value)
          .forEach((name, json) -> {
            boolean isTaken =
                RESERVED.contains(name) || !json.equals(properties.getOrDefault(name, json));
            if (!seen.asBeans && !ignored.contains(name) && !hidden.contains(name)) {
              properties.put(isTaken ? "." + name : name, json);
            }
          });
      properties.forEach((name, json) -> generator.writeName(name).writeRawValue(json));
      generator.writeName(CAUSE);
      Optional.ofNullable(value.getCause())
          .filter(each -> !ignored.contains(CAUSE) && seen.admits(each))
          .ifPresentOrElse(cause -> write(cause, generator, context, seen), generator::writeNull);
      generator.writeName(SUPPRESSED).writeStartArray();
      Stream.of(value.getSuppressed())
          .filter(each -> !ignored.contains(SUPPRESSED) && seen.admits(each))
          .forEach(each -> write(each, generator, context, seen));
      generator.writeEndArray();
      seen.path.remove(value);
      context.defaultSerializeProperty(
          STACK_TRACE,
          Stream.of(value.getStackTrace())
              .filter(ApplicationFrames::isApplicationLine)
              .limit(isStackless ? 0 : MAX_FRAMES)
              .map(each ->
                  new Frame(
                      ApplicationFrames.withOriginalNames(each.getClassName()),
                      each.getFileName(),
                      each.getLineNumber(),
                      each.getMethodName()))
              .toList(),
          generator);
    }
  }

  private static final class Reader extends ValueDeserializer<Throwable> {
    private final JavaType declared;

    /** The class loader of the value's class, which may see more exceptions than Raftoral's. */
    private final @Nullable ClassLoader loader;

    Reader(JavaType declared) {
      this(declared, declared.getRawClass().getClassLoader());
    }

    private Reader(JavaType declared, @Nullable ClassLoader loader) {
      this.declared = declared;
      this.loader = loader;
    }

    @Override
    public ValueDeserializer<?> createContextual(
        DeserializationContext context, @Nullable BeanProperty property) {
      return property == null || property.getMember() == null
          ? this
          : new Reader(declared, property.getMember().getDeclaringClass().getClassLoader());
    }

    @Override
    public Throwable deserialize(JsonParser parser, DeserializationContext context) {
      try {
        return read(declared.getRawClass(), remainingJson(parser), context);
      } catch (JacksonException invalid) {
        throw invalid;
      } catch (RuntimeException failed) {
        throw DatabindException.from(parser, "the exception cannot be rebuilt: " + failed, failed);
      }
    }

    private static Object remainingJson(JsonParser parser) {
      if (!parser.hasToken(JsonToken.PROPERTY_NAME) && !parser.hasToken(JsonToken.END_OBJECT)) {
        return JsonTrees.read(parser);
      }
      // Jackson has consumed the type name of a sealed class.
      Map<String, Object> rest = new TreeMap<>();
      for (; parser.hasToken(JsonToken.PROPERTY_NAME); parser.nextToken()) {
        String name = parser.currentName();
        parser.nextToken();
        rest.put(name, JsonTrees.read(parser));
      }
      return rest;
    }

    private static boolean has(DeserializationContext context, String attribute) {
      return context.getAttribute(attribute) instanceof Boolean isSet && isSet;
    }

    private Throwable read(Class<?> expected, Object json, DeserializationContext context) {
      Map<String, Object> properties = JsonTrees.properties(json);
      if (properties == null || !(properties.get(CLASS) instanceof String name)) {
        return (Throwable) readPlain(expected, json);
      }
      boolean isDeclared = name.equals(expected.getName());
      if (!has(context, TRUSTED) && !isDeclared) {
        String warning =
            "an exception in an input, message, progress or worker's result is read as a plain "
                + expected.getName()
                + ", because a sender must not choose the class. Declare its exact class, or a sealed type (docs/values.md#exceptions-in-values)";
        ValueWarnings.once(warning, warning);
        return readAsDeclared(expected, properties, context);
      }
      String message = properties.get(MESSAGE) instanceof String text ? text : null;
      Throwable cause =
          properties.get(CAUSE) instanceof Map<?, ?> nested
              ? read(Throwable.class, nested, context)
              : null;
      Map<String, String> fields = fields(properties);
      Class<? extends Exception> type = findSubclass(expected, name);
      Throwable created =
          type == null ? null : create(type, message, fields, cause, has(context, FALLBACKS));
      if (created != null && !hasReadableMessage(created)) {
        ValueWarnings.once(
            name,
            "exception "
                + name
                + " in a value is read as a plain "
                + expected.getName()
                + ", because its getMessage() fails without its transient fields. Pass the message to the superclass's constructor");
        return readAsDeclared(expected, properties, context);
      }
      if (created == null) {
        if (!isDeclared || type != null) {
          ValueWarnings.once(
              Texts.cut(name, 200),
              "exception "
                  + Texts.cut(name, 200)
                  + " in a value is read as a plain "
                  + expected.getName()
                  + ", because "
                  + (type == null
                      ? "its class is missing here, or is not an Exception of that type. Add it to the class path, or store your own exception instead"
                      : Texts.cut(ExceptionFields.explainFailure(fields), 1_000)));
        }
        return readAsDeclared(expected, properties, context);
      }
      Throwable result =
          isDeclared && !ExceptionGetters.match(created, properties)
              ? readAsBean(created, properties, fields)
              : created;
      if (message != null && !message.equals(result.getMessage())) {
        ValueWarnings.once(
            name,
            "exception "
                + name
                + " in a value is read with another message, because that depends on state that is not stored. Pass the message to the superclass's constructor");
      }
      return withSuppressedAndFrames(result, properties, context);
    }

    private static Map<String, String> fields(Map<String, Object> properties) {
      Map<String, String> fields = new TreeMap<>();
      properties.forEach((key, value) -> {
        if (!RESERVED.contains(key) && !properties.containsKey("." + key)) {
          fields.put(key.replaceFirst("^[.]", ""), Payloads.text(JsonTrees.write(value)));
        }
      });
      return fields;
    }

    /** Ignores the class that the JSON names. Jackson alone needs one of the usual constructors. */
    private Throwable readAsDeclared(
        Class<?> expected, Map<String, Object> properties, DeserializationContext context) {
      try {
        return (Throwable) readPlain(expected, properties);
      } catch (JacksonException notABean) {
        Throwable created =
            has(context, FALLBACKS) && Exception.class.isAssignableFrom(expected)
                ? createPartial(expected.asSubclass(Exception.class), properties, context)
                : null;
        if (created == null) {
          throw notABean;
        }
        return withSuppressedAndFrames(created, properties, context);
      }
    }

    private @Nullable Throwable createPartial(
        Class<? extends Exception> type,
        Map<String, Object> properties,
        DeserializationContext context) {
      String message = properties.get(MESSAGE) instanceof String text ? text : null;
      Object cause = JsonTrees.properties(properties.get(CAUSE));
      if (type == UncheckedIOException.class && cause != null) {
        return new UncheckedIOException(
            message, (IOException) read(IOException.class, cause, context));
      }
      Throwable created =
          ExceptionFields.makePartial(
              type, message, fields(properties), Payloads.of(Codec.FORMAT_7_REQUESTS));
      if (created != null && cause != null) {
        ExceptionFactory.tryInitCause(created, read(Throwable.class, cause, context));
      }
      return created;
    }

    private Throwable withSuppressedAndFrames(
        Throwable result, Map<String, Object> properties, DeserializationContext context) {
      if (properties.get(SUPPRESSED) instanceof List<?> suppressed) {
        suppressed.stream()
            .filter(Map.class::isInstance)
            .forEach(each -> result.addSuppressed(read(Throwable.class, each, context)));
      }
      Object frames = properties.get(STACK_TRACE) instanceof List<?> list ? list : List.of();
      result.setStackTrace(
          Stream.of(readPlain(StackTraceElement[].class, frames))
              .filter(Objects::nonNull)
              .toArray(StackTraceElement[]::new));
      return result;
    }

    /**
     * Setters may restore what the fields cannot, such as an {@code Object}. Returns {@code
     * created} if they do not.
     */
    private static Throwable readAsBean(
        Throwable created, Map<String, Object> properties, Map<String, String> fields) {
      Map<String, Object> own = new TreeMap<>(properties);
      own.keySet().removeAll(Set.of(CAUSE, SUPPRESSED));
      try {
        Throwable bean = readPlain(created.getClass(), own);
        ExceptionFields.restore(bean, fields, Payloads.of(Codec.FORMAT_7_REQUESTS));
        if (created.getCause() != null) {
          bean.initCause(created.getCause());
        }
        return ExceptionGetters.match(bean, properties)
                && Objects.equals(bean.getMessage(), created.getMessage())
            ? bean
            : created;
      } catch (JacksonException | IllegalStateException notABean) {
        return created;
      }
    }

    private static <T> T readPlain(Class<T> type, Object json) {
      return Mappers.FORMAT_6.readValue(JsonBytes.padded(JsonTrees.write(json)), type);
    }

    /** A class of another kind is not even initialized. */
    private @Nullable Class<? extends Exception> findSubclass(Class<?> expected, String name) {
      for (ClassLoader each :
          Arrays.asList(
              loader,
              expected.getClassLoader(),
              Thread.currentThread().getContextClassLoader(),
              Reader.class.getClassLoader())) {
        try {
          Class<?> type = Class.forName(name, false, each);
          return expected.isAssignableFrom(type) && Exception.class.isAssignableFrom(type)
              ? type.asSubclass(Exception.class)
              : null;
        } catch (ClassNotFoundException | LinkageError missing) {
          // The next loader may have it.
        }
      }
      return null;
    }

    private static @Nullable Throwable create(
        Class<? extends Exception> type,
        @Nullable String message,
        Map<String, String> fields,
        @Nullable Throwable cause,
        boolean hasFallbacks) {
      Throwable result =
          ExceptionFactory.create(
              type, message, fields, all -> all, cause, Payloads.of(Codec.FORMAT_7_REQUESTS));
      String shown =
          result == null || hasFallbacks && !hasReadableMessage(result)
              ? null
              : result.getMessage();
      if (message != null
          && shown != null
          && !shown.equals(message)
          && shown.contains(message)
          && shown.length() <= 2 * message.length()) {
        // The class decorates its message, which the recorded one already shows.
        int prefix = shown.indexOf(message);
        String plain = message.substring(prefix, prefix + 2 * message.length() - shown.length());
        return ExceptionFactory.create(
            type, plain, fields, all -> all, cause, Payloads.of(Codec.FORMAT_7_REQUESTS));
      }
      return result;
    }
  }
}
