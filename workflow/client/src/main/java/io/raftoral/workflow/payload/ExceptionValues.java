package io.raftoral.workflow.payload;

import com.fasterxml.jackson.annotation.JacksonAnnotation;
import com.fasterxml.jackson.annotation.JsonFormat;
import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.base.ApplicationFrames;
import io.raftoral.workflow.base.Texts;
import java.lang.reflect.AnnotatedElement;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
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

/**
 * Serializes exceptions inside values, such as {@code record Err(Exception e)}, like thrown ones:
 * by class name and {@linkplain ExceptionFields fields}. The other properties have Jackson's names,
 * so that older releases read the JSON as they read their own.
 */
final class ExceptionValues {
  static final String CLASS = "@exception";
  static final String MESSAGE = "message";
  static final String STACK_TRACE = "stackTrace";
  private static final String LOCALIZED_MESSAGE = "localizedMessage";
  private static final String CAUSE = "cause";
  private static final String SUPPRESSED = "suppressed";

  /** A field with one of these names is written with a dot in front. */
  private static final Set<String> RESERVED =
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

  private static final ClassValue<Boolean> HAS_OWN_MAPPING =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return type != Object.class
              && (get(type.getSuperclass())
                  || Mappers.PRESENT.serializationConfig().findMixInClassFor(type) != null
                  || Stream.of(
                          new AnnotatedElement[] {type},
                          type.getInterfaces(),
                          type.getDeclaredFields(),
                          type.getDeclaredMethods(),
                          type.getDeclaredConstructors())
                      .flatMap(Stream::of)
                      .flatMap(each -> Stream.of(each.getAnnotations()))
                      .anyMatch(
                          each ->
                              each.annotationType().isAnnotationPresent(JacksonAnnotation.class)));
        }
      };

  private ExceptionValues() {}

  /** Whether this is an exception class that does not declare its own JSON. */
  static boolean handles(Class<?> type) {
    return Throwable.class.isAssignableFrom(type) && !HAS_OWN_MAPPING.get(type);
  }

  static JacksonModule module() {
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
            return handles(type.getRawClass()) ? new Writer() : null;
          }
        });
    module.setDeserializers(
        new SimpleDeserializers() {
          private static final long serialVersionUID = 1L;

          @Override
          public @Nullable ValueDeserializer<?> findBeanDeserializer(
              JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
            return handles(type.getRawClass()) ? new Reader(type) : null;
          }
        });
    return module;
  }

  private record Frame(
      String className, @Nullable String fileName, int lineNumber, String methodName) {}

  static final class Writer extends ValueSerializer<Throwable> {
    @Override
    public void serialize(Throwable value, JsonGenerator generator, SerializationContext context) {
      write(value, generator, context, Collections.newSetFromMap(new IdentityHashMap<>()));
    }

    @Override
    public void serializeWithType(
        Throwable value,
        JsonGenerator generator,
        SerializationContext context,
        TypeSerializer types) {
      var id =
          types.writeTypePrefix(generator, context, types.typeId(value, JsonToken.START_OBJECT));
      writeProperties(
          value, generator, context, Collections.newSetFromMap(new IdentityHashMap<>()));
      types.writeTypeSuffix(generator, context, id);
    }

    private static void write(
        Throwable value,
        JsonGenerator generator,
        SerializationContext context,
        Set<Throwable> seen) {
      if (handles(value.getClass())) {
        generator.writeStartObject(value);
        writeProperties(value, generator, context, seen);
        generator.writeEndObject();
      } else {
        context.writeValue(generator, value);
      }
    }

    private static void writeProperties(
        Throwable value,
        JsonGenerator generator,
        SerializationContext context,
        Set<Throwable> seen) {
      seen.add(value);
      Predicate<Throwable> fits = each -> seen.size() < MAX_EXCEPTIONS && !seen.contains(each);
      generator.writeStringProperty(
          CLASS,
          value instanceof RecordedException recorded
              ? recorded.type()
              : value.getClass().getName());
      // The JVM's own messages may name a twin, which a node with the weaving agent lacks.
      String message =
          Optional.ofNullable(value.getMessage())
              .map(ApplicationFrames::withOriginalNames)
              .orElse(null);
      context.defaultSerializeProperty(MESSAGE, message, generator);
      context.defaultSerializeProperty(LOCALIZED_MESSAGE, message, generator);
      (value instanceof RecordedException recorded ? recorded.fields() : ExceptionFields.of(value))
          .forEach(
              (name, json) ->
                  generator
                      .writeName(RESERVED.contains(name) ? "." + name : name)
                      .writeRawValue(json));
      generator.writeName(CAUSE);
      Optional.ofNullable(value.getCause())
          .filter(fits)
          .ifPresentOrElse(cause -> write(cause, generator, context, seen), generator::writeNull);
      generator.writeName(SUPPRESSED).writeStartArray();
      Stream.of(value.getSuppressed())
          .filter(fits)
          .forEach(each -> write(each, generator, context, seen));
      generator.writeEndArray();
      context.defaultSerializeProperty(
          STACK_TRACE,
          Stream.of(value.getStackTrace())
              .filter(ApplicationFrames::isApplicationLine)
              .limit(MAX_FRAMES)
              .map(
                  each ->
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
        return read(declared.getRawClass(), remainingJson(parser));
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

    private Throwable read(Class<?> expected, Object json) {
      Map<String, Object> properties = JsonTrees.properties(json);
      if (properties == null || !(properties.get(CLASS) instanceof String name)) {
        return (Throwable) readPlain(expected, json);
      }
      String message = properties.get(MESSAGE) instanceof String text ? text : null;
      Throwable cause =
          properties.get(CAUSE) instanceof Map<?, ?> nested ? read(Throwable.class, nested) : null;
      Map<String, String> fields = new TreeMap<>();
      properties.forEach(
          (key, value) -> {
            if (!RESERVED.contains(key)) {
              fields.put(key.replaceFirst("^[.]", ""), Payloads.text(JsonTrees.write(value)));
            }
          });
      Class<? extends Exception> type = findSubclass(expected, name);
      Throwable result = type == null ? null : create(type, message, fields, cause);
      if (result == null) {
        ValueWarnings.once(
            Texts.cut(name, 200),
            "exception "
                + Texts.cut(name, 200)
                + " in a value is read as a plain "
                + expected.getName()
                + ", because its class is missing or cannot be rebuilt. Store your own exception with serializable fields instead");
        return (Throwable) readPlain(expected, json);
      }
      if (properties.get(SUPPRESSED) instanceof List<?> suppressed) {
        suppressed.stream()
            .filter(Map.class::isInstance)
            .forEach(each -> result.addSuppressed(read(Throwable.class, each)));
      }
      Object frames = properties.get(STACK_TRACE) instanceof List<?> list ? list : List.of();
      result.setStackTrace(
          Stream.of(readPlain(StackTraceElement[].class, frames))
              .filter(Objects::nonNull)
              .toArray(StackTraceElement[]::new));
      return result;
    }

    private static <T> T readPlain(Class<T> type, Object json) {
      return Mappers.PRESENT.readValue(JsonBytes.padded(JsonTrees.write(json)), type);
    }

    /** The JSON may come from a client, so a class of another kind is not even initialized. */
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
        @Nullable Throwable cause) {
      Throwable result =
          ExceptionFactory.create(type, message, fields, all -> all, cause, Payloads.ofRequests());
      String shown = result == null ? null : result.getMessage();
      if (message != null
          && shown != null
          && !shown.equals(message)
          && shown.contains(message)
          && shown.length() <= 2 * message.length()) {
        // The class decorates its message, which the recorded one already shows.
        int prefix = shown.indexOf(message);
        String plain = message.substring(prefix, prefix + 2 * message.length() - shown.length());
        return ExceptionFactory.create(
            type, plain, fields, all -> all, cause, Payloads.ofRequests());
      }
      return result;
    }
  }
}
