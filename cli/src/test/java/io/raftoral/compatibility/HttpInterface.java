package io.raftoral.compatibility;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Lists the console's HTTP API, one element per line: {@code GET /runs answers 200 runs[].id
 * string}, {@code POST /runs/{id} takes body.type string}, {@code … needs body.type}. Later
 * releases may add elements, but no new requirements.
 */
final class HttpInterface {
  /** The class path resource with the console's OpenAPI document. */
  static final String FILE = "io/raftoral/console/openapi.yaml";

  private static final Set<String> METHODS = Set.of("get", "put", "post", "delete", "patch");

  private final JsonNode document;
  private final Set<String> lines = new TreeSet<>();

  private HttpInterface(JsonNode document) {
    this.document = document;
  }

  /** Lists the elements of an OpenAPI document in YAML. */
  static Collection<String> lines(byte[] openApi) {
    HttpInterface api = new HttpInterface(new YAMLMapper().readTree(openApi));
    for (Map.Entry<String, JsonNode> path : api.document.path("paths").properties()) {
      for (Map.Entry<String, JsonNode> method : path.getValue().properties()) {
        if (METHODS.contains(method.getKey())) {
          String operation = method.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey();
          api.addOperation(operation, path.getValue().path("parameters"), method.getValue());
        }
      }
    }
    return api.lines;
  }

  /** Returns the breaking changes: removed elements and new requirements. */
  static List<String> breakingChanges(Collection<String> before, Collection<String> now) {
    List<String> breakingChanges = new ArrayList<>();
    before.stream()
        .filter(line -> !line.contains(" needs ") && !now.contains(line))
        .forEach(line -> breakingChanges.add("gone: " + line));
    Set<String> operations =
        before.stream().map(HttpInterface::operation).collect(Collectors.toSet());
    now.stream()
        .filter(
            line ->
                line.contains(" needs ")
                    && operations.contains(operation(line))
                    && !before.contains(line))
        .filter(line -> before.stream().anyMatch(known -> known.startsWith(parentPrefix(line))))
        .forEach(line -> breakingChanges.add("new: " + line));
    return breakingChanges;
  }

  private static String operation(String line) {
    String[] words = line.split(" ", 3);
    return words[0] + " " + words[1];
  }

  /**
   * Returns the line prefix of a required element's parent. A requirement inside a new, optional
   * parent breaks no client.
   */
  private static String parentPrefix(String requirement) {
    String part = requirement.substring(requirement.lastIndexOf(' ') + 1);
    int dot = part.lastIndexOf('.');
    return operation(requirement)
        + (part.startsWith("body.") ? " takes " + part.substring(0, dot) + " " : " ");
  }

  private void addOperation(String operation, JsonNode pathParameters, JsonNode definition) {
    List<JsonNode> parameters = new ArrayList<>();
    pathParameters.forEach(parameters::add);
    definition.path("parameters").forEach(parameters::add);
    for (JsonNode each : parameters) {
      JsonNode parameter = resolved(each);
      String name = parameter.path("in").asString() + "." + parameter.path("name").asString();
      addRequestElement(
          operation,
          name,
          parameter.path("required").asBoolean(false),
          parameter.path("schema"),
          new HashSet<>());
    }
    JsonNode body = resolved(definition.path("requestBody"));
    for (Map.Entry<String, JsonNode> content : body.path("content").properties()) {
      addRequestElement(
          operation,
          "body",
          body.path("required").asBoolean(false),
          content.getValue().path("schema"),
          new HashSet<>());
    }
    for (Map.Entry<String, JsonNode> response : definition.path("responses").properties()) {
      for (Map.Entry<String, JsonNode> content :
          resolved(response.getValue()).path("content").properties()) {
        String prefix = operation + " answers " + response.getKey() + " " + content.getKey();
        addResponseElement(prefix, "", content.getValue().path("schema"), new HashSet<>());
      }
    }
  }

  private void addRequestElement(
      String operation,
      String name,
      boolean required,
      JsonNode schemaOrReference,
      Set<String> enclosingSchemas) {
    if (required) {
      lines.add(operation + " needs " + name);
    }
    String reference = schemaOrReference.path("$ref").asString("");
    JsonNode schema = resolved(schemaOrReference);
    lines.add(operation + " takes " + name + " " + type(schema));
    for (JsonNode value : schema.path("enum")) {
      lines.add(operation + " takes " + name + " = " + value.asString());
    }
    if (!reference.isEmpty() && !enclosingSchemas.add(reference)) {
      return; // a recursive schema
    }
    for (Map.Entry<String, JsonNode> property : schema.path("properties").properties()) {
      boolean isRequired =
          schema
              .path("required")
              .valueStream()
              .anyMatch(each -> each.asString().equals(property.getKey()));
      addRequestElement(
          operation,
          name + "." + property.getKey(),
          isRequired,
          property.getValue(),
          enclosingSchemas);
    }
    if (schema.has("items")) {
      addRequestElement(operation, name + "[]", false, schema.path("items"), enclosingSchemas);
    }
    enclosingSchemas.remove(reference);
  }

  private void addResponseElement(
      String prefix, String name, JsonNode schemaOrReference, Set<String> enclosingSchemas) {
    String reference = schemaOrReference.path("$ref").asString("");
    JsonNode schema = resolved(schemaOrReference);
    lines.add((prefix + " " + name + " " + type(schema)).replace("  ", " "));
    if (!reference.isEmpty() && !enclosingSchemas.add(reference)) {
      return; // a recursive schema
    }
    for (Map.Entry<String, JsonNode> property : schema.path("properties").properties()) {
      addResponseElement(
          prefix,
          (name.isEmpty() ? "" : name + ".") + property.getKey(),
          property.getValue(),
          enclosingSchemas);
    }
    if (schema.has("items")) {
      addResponseElement(prefix, name + "[]", schema.path("items"), enclosingSchemas);
    }
    for (String choice : List.of("oneOf", "allOf", "anyOf")) {
      for (JsonNode part : schema.path(choice)) {
        addResponseElement(prefix, name, part, enclosingSchemas);
      }
    }
    enclosingSchemas.remove(reference);
  }

  private static String type(JsonNode schema) {
    JsonNode type = schema.path("type");
    return type.isArray()
        ? type.valueStream().map(JsonNode::asString).sorted().collect(Collectors.joining("|"))
        : type.asString("any");
  }

  private JsonNode resolved(@Nullable JsonNode schemaOrReference) {
    JsonNode node = schemaOrReference == null ? document.path("nothing") : schemaOrReference;
    while (node.has("$ref")) {
      node = document.at(node.path("$ref").asString().substring(1));
    }
    return node;
  }
}
