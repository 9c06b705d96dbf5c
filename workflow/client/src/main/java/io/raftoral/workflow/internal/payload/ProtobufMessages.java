package io.raftoral.workflow.internal.payload;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UninitializedMessageException;
import com.google.protobuf.util.JsonFormat;
import io.raftoral.workflow.internal.base.Texts;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DatabindContext;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.module.SimpleDeserializers;
import tools.jackson.databind.module.SimpleModule;

/** Serializes protobuf messages with protobuf's JSON mapping, which is an optional dependency. */
final class ProtobufMessages {
  /** The files of the well-known types whose JSON objects have arbitrary keys. */
  private static final Set<String> FREE_FORM =
      Set.of("google/protobuf/struct.proto", "google/protobuf/any.proto");

  private ProtobufMessages() {}

  static boolean isMessage(Class<?> type) {
    return Message.class.isAssignableFrom(type) && !Modifier.isAbstract(type.getModifiers());
  }

  /**
   * Returns what JSON loses of a message that differs from its copy, or null. Unknown fields do not
   * count: protobuf lets any sender add them.
   */
  static @Nullable String findLoss(Message message) {
    String name = "protobuf message " + message.getClass().getName();
    if (hasExtensions(message)) {
      return name
          + " has extensions, which JSON omits; copy the values that you need into a record";
    }
    ValueWarnings.once(
        name,
        name
            + " has unknown fields, which are not stored; update its generated class if workflows need them");
    return null;
  }

  private static boolean hasExtensions(Object value) {
    return value instanceof List<?> repeated
        ? repeated.stream().anyMatch(ProtobufMessages::hasExtensions)
        : value instanceof Message message
            && message.getAllFields().entrySet().stream()
                .anyMatch(each -> each.getKey().isExtension() || hasExtensions(each.getValue()));
  }

  static JacksonModule module() {
    SimpleModule module = new SimpleModule("raftoral-protobuf");
    module.setDeserializers(
        new SimpleDeserializers() {
          private static final long serialVersionUID = 1L;

          @Override
          public @Nullable ValueDeserializer<?> findBeanDeserializer(
              JavaType type, DeserializationConfig config, BeanDescription.Supplier description) {
            return isMessage(type.getRawClass())
                ? new MessageDeserializer(type.getRawClass().asSubclass(Message.class))
                : null;
          }
        });
    return module.addSerializer(Message.class, new MessageSerializer());
  }

  private static void requireJsonFormat(DatabindContext context, Class<?> type) {
    try {
      Class.forName("com.google.protobuf.util.JsonFormat");
    } catch (ClassNotFoundException missing) {
      context.reportBadDefinition(
          type,
          type.getName()
              + " is a protobuf message: add com.google.protobuf:protobuf-java-util, in the version of protobuf-java, to the dependencies of nodes, clients and workers");
    }
  }

  private static final class MessageSerializer extends ValueSerializer<Message> {
    @Override
    public void serialize(Message message, JsonGenerator generator, SerializationContext context) {
      requireJsonFormat(context, message.getClass());
      try {
        String json =
            JsonFormat.printer()
                .usingTypeRegistry(Registries.OF.get(message.getClass()))
                .print(message);
        // Parsing it sorts the keys, and removes differences between protobuf versions.
        context.writeValue(generator, JsonTrees.parse(Payloads.bytes(json)));
      } catch (InvalidProtocolBufferException unknownType) {
        context.reportBadDefinition(
            message.getClass(),
            unknownType.getMessage()
                + "; an Any may hold only types that the message's .proto file declares or imports");
      } catch (IllegalArgumentException outOfRange) {
        context.reportBadDefinition(message.getClass(), outOfRange.getMessage());
      }
    }
  }

  private static final class MessageDeserializer extends ValueDeserializer<Message> {
    private final Class<? extends Message> type;

    MessageDeserializer(Class<? extends Message> type) {
      this.type = type;
    }

    @Override
    public void resolve(DeserializationContext context) {
      requireJsonFormat(context, type);
    }

    @Override
    public Message deserialize(JsonParser parser, DeserializationContext context) {
      Object json = JsonTrees.read(parser);
      Message.Builder builder = Internal.getDefaultInstance(type).newBuilderForType();
      removeUnknownFields(builder.getDescriptorForType(), json, parser, context);
      try {
        JsonFormat.parser()
            .usingTypeRegistry(Registries.OF.get(type))
            .merge(Mappers.text(json), builder);
        return builder.build();
      } catch (InvalidProtocolBufferException | UninitializedMessageException invalid) {
        return context.reportInputMismatch(type, "%s", invalid.getMessage());
      }
    }

    /**
     * Protobuf's own option for this would also read an unknown enum value as the first constant.
     */
    private void removeUnknownFields(
        Descriptor message,
        @Nullable Object json,
        JsonParser parser,
        DeserializationContext context) {
      if (json instanceof Collection<?> repeated) {
        repeated.forEach(each -> removeUnknownFields(message, each, parser, context));
      }
      Map<String, Object> properties = JsonTrees.properties(json);
      if (properties == null || FREE_FORM.contains(message.getFile().getName())) {
        return;
      }
      boolean isMap = message.getOptions().getMapEntry();
      for (String name : List.copyOf(properties.keySet())) {
        FieldDescriptor field =
            message.getFields().stream()
                .filter(each ->
                    isMap
                        ? each.getName().equals("value")
                        : each.getJsonName().equals(name) || each.getName().equals(name))
                .findFirst()
                .orElse(null);
        if (field == null && context.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)) {
          throw UnrecognizedPropertyException.from(
              parser,
              type,
              name,
              message.getFields().stream().<Object>map(FieldDescriptor::getJsonName).toList());
        } else if (field == null) {
          properties.remove(name);
          String warning =
              "protobuf message "
                  + message.getFullName()
                  + " ignores the unknown field \""
                  + Texts.cut(name, 100)
                  + "\". If the field was renamed, keep its old name with the json_name option";
          ValueWarnings.once(warning, warning);
        } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
          removeUnknownFields(field.getMessageType(), properties.get(name), parser, context);
        }
      }
    }
  }

  /** The types that an {@code Any} may hold. Loaded only if the optional dependency is present. */
  private static final class Registries extends ClassValue<JsonFormat.TypeRegistry> {
    static final Registries OF = new Registries();

    @Override
    protected JsonFormat.TypeRegistry computeValue(Class<?> type) {
      return JsonFormat.TypeRegistry.newBuilder()
          .add(Internal.getDefaultInstance(type.asSubclass(Message.class)).getDescriptorForType())
          .build();
    }
  }
}
