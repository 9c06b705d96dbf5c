package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Validates responses against {@code openapi.yaml}, and rejects undocumented fields. */
final class Document {
  private static final Set<String> METHODS = Set.of("get", "post", "put", "delete");

  private final JsonNode root;
  private final SchemaRegistry schemas =
      SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12);

  private Document(JsonNode root) {
    this.root = root;
  }

  static Document read() {
    try (InputStream in = Document.class.getResourceAsStream("openapi.yaml")) {
      return new Document(new YAMLMapper().readTree(in));
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /** All operations, such as {@code GET /runs}, with the parameters of their queries. */
  Map<String, Set<String>> operations() {
    Map<String, Set<String>> found = new TreeMap<>();
    root.get("paths")
        .forEachEntry((path, item) ->
            item.forEachEntry((method, operation) -> {
              if (METHODS.contains(method)) {
                found.put(method.toUpperCase(Locale.ROOT) + " " + path, query(operation));
              }
            }));
    return found;
  }

  private Set<String> query(JsonNode operation) {
    Set<String> names = new TreeSet<>();
    for (JsonNode each : operation.path("parameters")) {
      JsonNode parameter = resolved(each);
      if (parameter.get("in").asString().equals("query")) {
        names.add(parameter.get("name").asString());
      }
    }
    return names;
  }

  /** Asserts that a response matches the OpenAPI document. */
  void check(String method, String path, int status, @Nullable String type, String body) {
    JsonNode operation = operation(method, path);
    if (operation == null) {
      // An unknown path must return the standard error response.
      operation = root.at("/paths/~1session/get");
    }
    JsonNode responses = operation.get("responses");
    JsonNode response =
        resolved(
            responses.has(String.valueOf(status))
                ? responses.get(String.valueOf(status))
                : responses.get("default"));
    String media = String.valueOf(type).split(";", 2)[0];
    JsonNode content = response.path("content").get(media);
    assertThat(content)
        .as("%s %s: %s with status %s and type %s", method, path, body, status, type)
        .isNotNull();
    if (media.contains("json")) {
      for (String each : media.contains("ndjson") ? body.lines().toList() : List.of(body)) {
        List<String> errors = new ArrayList<>();
        schema(content.get("schema"))
            .validate(JsonMapper.shared().readTree(each))
            .forEach(error -> errors.add(error.toString()));
        assertThat(errors).as("%s %s: %s", method, path, each).isEmpty();
      }
    }
  }

  private @Nullable JsonNode operation(String method, String path) {
    String[] segments = path.split("/", -1);
    JsonNode[] found = {null};
    root.get("paths")
        .forEachEntry((template, item) -> {
          String[] templateSegments = template.split("/", -1);
          boolean same = templateSegments.length == segments.length;
          for (int i = 0; same && i < templateSegments.length; i++) {
            same = templateSegments[i].startsWith("{") || templateSegments[i].equals(segments[i]);
          }
          if (same) {
            found[0] = item.get(method.toLowerCase(Locale.ROOT));
          }
        });
    return found[0];
  }

  private Schema schema(JsonNode schema) {
    ObjectNode schemaDocument = JsonMapper.shared().createObjectNode();
    schemaDocument.set("components", root.get("components").deepCopy());
    schemaDocument
        .get("components")
        .get("schemas")
        .forEach(each -> forbidUndeclaredProperties(each, true));
    JsonNode strictSchema = schema.deepCopy();
    forbidUndeclaredProperties(strictSchema, false);
    schemaDocument.setAll((ObjectNode) strictSchema);
    return schemas.getSchema(schemaDocument);
  }

  /** Makes a schema reject undeclared properties where it is used. */
  private void forbidUndeclaredProperties(JsonNode schema, boolean isDefinition) {
    schema.path("properties").forEach(each -> forbidUndeclaredProperties(each, false));
    schema.path("oneOf").forEach(each -> forbidUndeclaredProperties(each, false));
    schema.path("allOf").forEach(each -> forbidUndeclaredProperties(each, true));
    if (schema.has("items")) {
      forbidUndeclaredProperties(schema.get("items"), false);
    }
    JsonNode target = resolved(schema);
    if (!isDefinition && (target.has("properties") || target.has("allOf"))) {
      ((ObjectNode) schema).put("unevaluatedProperties", false);
    }
  }

  private JsonNode resolved(JsonNode node) {
    return node.has("$ref") ? root.at(node.get("$ref").asString().substring(1)) : node;
  }
}
