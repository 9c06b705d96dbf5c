package io.raftoral.workflow.internal.payload;

import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsonFormatVisitors.JsonAnyFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonArrayFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonBooleanFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsonFormatVisitors.JsonIntegerFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonNullFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonNumberFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonObjectFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonStringFormatVisitor;
import tools.jackson.databind.jsonFormatVisitors.JsonValueFormat;
import tools.jackson.databind.jsonFormatVisitors.JsonValueFormatVisitor;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Derives a type's JSON Schema from its serializers, for the console's input forms. */
public final class Shapes {
  private static final JsonMapper MAPPER = Mappers.FORMAT_6;

  private final ObjectNode definitions = MAPPER.createObjectNode();

  /** Names of objects that are defined, or are being defined: types may contain themselves. */
  private final Map<JavaType, String> names = new HashMap<>();

  private Shapes() {}

  /** The schema of a type, as JSON; empty if it is not known. */
  public static String of(Type type) {
    Shapes shapes = new Shapes();
    try {
      ObjectNode schema =
          type instanceof Payloads.Parts parts
              ? shapes.parts(parts)
              : shapes.schema(MAPPER.constructType(type));
      if (!shapes.definitions.isEmpty()) {
        schema.set("$defs", shapes.definitions);
      }
      return schema.toString();
    } catch (JacksonException unknown) {
      // Values of such a type cannot be written either, and sending one fails with that reason.
      return "";
    }
  }

  /** Returns the schema of a parameter list, which is encoded as a JSON array. */
  private ObjectNode parts(Payloads.Parts parts) {
    ObjectNode schema = typed("array");
    ArrayNode items = schema.putArray("prefixItems");
    parts.types().forEach(part -> items.add(schema(MAPPER.constructType(part))));
    return schema.put("minItems", parts.types().size()).put("maxItems", parts.types().size());
  }

  private static ObjectNode typed(String type) {
    return MAPPER.createObjectNode().put("type", type);
  }

  private ObjectNode schema(JavaType type) {
    if (type.hasRawClass(Void.class)) {
      return typed("null");
    }
    if (type.hasRawClass(Optional.class)) {
      ObjectNode either = MAPPER.createObjectNode();
      either.putArray("oneOf").add(schema(type.containedTypeOrUnknown(0))).add(typed("null"));
      return either;
    }
    if (ImpliedAnnotations.isNamed(type.getRawClass())) {
      return variants(type);
    }
    if (type.isJavaLangObject()) {
      return MAPPER.createObjectNode();
    }
    if (type.hasRawClass(byte[].class)) {
      return typed("string").put("contentEncoding", "base64");
    }
    if (type.isMapLikeType()) {
      return typed("object").set("additionalProperties", schema(type.getContentType()));
    }
    if (type.isCollectionLikeType() || type.isArrayType()) {
      return typed("array").set("items", schema(type.getContentType()));
    }
    Visitor visitor = new Visitor();
    MAPPER.acceptJsonFormatVisitor(type, visitor);
    return visitor.schema;
  }

  /** Returns the schema of a sealed type, with one named variant per permitted class. */
  private ObjectNode variants(JavaType type) {
    String existingName = names.get(type);
    if (existingName != null) {
      return reference(existingName);
    }
    String name = name(type);
    ObjectNode definition = MAPPER.createObjectNode();
    definitions.set(name, definition);
    ArrayNode variants = definition.putArray("oneOf");
    for (Class<?> permitted : type.getRawClass().getPermittedSubclasses()) {
      ObjectNode variant = schema(MAPPER.constructType(permitted));
      String referencePath = variant.path("$ref").asString("");
      if (!referencePath.isEmpty() && !ImpliedAnnotations.isNamed(permitted)) {
        variant =
            (ObjectNode)
                definitions
                    .get(referencePath.substring(referencePath.lastIndexOf('/') + 1))
                    .deepCopy();
        variant
            .withObject("/properties")
            .putObject(ImpliedAnnotations.PROPERTY)
            .put("const", permitted.getSimpleName());
        variant.withArray("/required").add(ImpliedAnnotations.PROPERTY);
        variant.put("title", permitted.getSimpleName());
      }
      variants.add(variant);
    }
    return reference(name);
  }

  private String name(JavaType type) {
    String simple = type.getRawClass().getSimpleName();
    String name = simple;
    for (int i = 2; definitions.has(name); i++) {
      name = simple + i;
    }
    names.put(type, name);
    return name;
  }

  private static ObjectNode reference(String name) {
    return MAPPER.createObjectNode().put("$ref", "#/$defs/" + name);
  }

  /** Builds a schema from a serializer's description of its output. */
  private final class Visitor extends JsonFormatVisitorWrapper.Base {
    ObjectNode schema = MAPPER.createObjectNode();

    @Override
    public @Nullable JsonObjectFormatVisitor expectObjectFormat(JavaType type) {
      String existingName = names.get(type);
      if (existingName != null) {
        schema = reference(existingName);
        return null;
      }
      String name = name(type);
      schema = reference(name);
      ObjectNode definition = typed("object").put("additionalProperties", false);
      definitions.set(name, definition);
      ObjectNode properties = definition.putObject("properties");
      ArrayNode required = definition.putArray("required");
      return new JsonObjectFormatVisitor.Base(getContext()) {
        @Override
        public void property(BeanProperty property) {
          properties.set(property.getName(), Shapes.this.schema(property.getType()));
          // Other properties are optional, and default to null.
          if (property.getType().isPrimitive()) {
            required.add(property.getName());
          }
        }

        @Override
        public void optionalProperty(BeanProperty property) {
          property(property);
        }
      };
    }

    /** Handles types that are not collections but are written as arrays. */
    @Override
    public JsonArrayFormatVisitor expectArrayFormat(JavaType type) {
      schema = typed("array");
      return new JsonArrayFormatVisitor.Base(getContext());
    }

    @Override
    public JsonStringFormatVisitor expectStringFormat(JavaType type) {
      schema = typed("string");
      return new Strings(schema);
    }

    @Override
    public JsonNumberFormatVisitor expectNumberFormat(JavaType type) {
      schema = typed("number");
      return new JsonNumberFormatVisitor.Base();
    }

    @Override
    public JsonIntegerFormatVisitor expectIntegerFormat(JavaType type) {
      schema = typed("integer");
      return new JsonIntegerFormatVisitor.Base();
    }

    @Override
    public JsonBooleanFormatVisitor expectBooleanFormat(JavaType type) {
      schema = typed("boolean");
      return new JsonBooleanFormatVisitor.Base();
    }

    @Override
    public JsonNullFormatVisitor expectNullFormat(JavaType type) {
      schema = typed("null");
      return new JsonNullFormatVisitor.Base();
    }

    @Override
    public JsonAnyFormatVisitor expectAnyFormat(JavaType type) {
      return new JsonAnyFormatVisitor.Base();
    }
  }

  /** Records the format or enum values of a string. */
  private static final class Strings extends JsonValueFormatVisitor.Base
      implements JsonStringFormatVisitor {
    private final ObjectNode schema;

    Strings(ObjectNode schema) {
      this.schema = schema;
    }

    @Override
    public void format(JsonValueFormat format) {
      schema.put("format", format.toString());
    }

    @Override
    public void enumTypes(Set<String> constants) {
      ArrayNode allowedValues = schema.putArray("enum");
      constants.forEach(allowedValues::add);
    }
  }
}
