package io.raftoral.console.web;

import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.internal.payload.AbsentPrimitives;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.filter.FilteringParserDelegate;
import tools.jackson.core.filter.JsonPointerBasedFilter;
import tools.jackson.core.filter.TokenFilter;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.json.JsonMapper;

/**
 * The API's JSON handling. Unknown fields are rejected, and workflow values are preserved exactly.
 * Error messages name JSON fields instead of Java classes.
 */
public final class Json {
  /** Reads and writes the API's records. */
  public static final JsonMapper MAPPER =
      JsonMapper.builder()
          .addModule(AbsentPrimitives.module())
          .enable(
              DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
              DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
              DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private static final String TYPE = "application/json";

  private static final Pattern LONE_SURROGATE = Pattern.compile("\\p{Cs}");

  private Json() {}

  /** Returns a JSON response with status 200. */
  public static HttpAnswer ok(Object view) {
    return answer(200, TYPE, view);
  }

  /** Returns a JSON response with the given status. */
  public static HttpAnswer answer(int status, Object view) {
    return answer(status, TYPE, view);
  }

  static HttpAnswer answer(int status, String type, Object view) {
    return new HttpAnswer(
        status, Map.of("Content-Type", type), new HttpAnswer.Whole(MAPPER.writeValueAsBytes(view)));
  }

  /** Serializes a view. */
  public static byte[] bytes(Object view) {
    return MAPPER.writeValueAsBytes(view);
  }

  /** Serializes a view as one line of newline-delimited JSON. */
  public static byte[] line(Object view) {
    return (oneLine(MAPPER.writeValueAsString(view)) + "\n").getBytes(StandardCharsets.UTF_8);
  }

  /** Removes the line breaks that workflow values bring along. In JSON they are only whitespace. */
  public static String oneLine(String json) {
    return json.replace('\n', ' ').replace('\r', ' ');
  }

  /** Returns whether a string is exactly one JSON value. */
  public static boolean isJson(String text) {
    try (JsonParser parser = MAPPER.createParser(text)) {
      if (parser.nextToken() == null) {
        return false;
      }
      parser.skipChildren();
      return parser.nextToken() == null;
    } catch (JacksonException malformed) {
      return false;
    }
  }

  /**
   * Returns the JSON at a pointer of a valid document, or "null" if there is none. A tree would
   * respell numbers such as {@code -0.0} and {@code 19.90e0}, and so change what the workflow
   * reads.
   */
  static String extract(String document, String pointer) {
    try (JsonParser parser =
        new FilteringParserDelegate(
            MAPPER.createParser(document),
            new JsonPointerBasedFilter(pointer),
            TokenFilter.Inclusion.ONLY_INCLUDE_ALL,
            false)) {
      return parser.nextToken() == null ? "null" : copy(parser);
    }
  }

  /** Returns the value that starts at the current token. */
  private static String copy(JsonParser parser) {
    StringWriter json = new StringWriter();
    try (JsonGenerator out = MAPPER.createGenerator(json)) {
      do {
        if (parser.currentToken().isNumeric()) {
          out.writeNumber(parser.getString());
        } else {
          out.copyCurrentEvent(parser);
        }
      } while (!out.streamWriteContext().inRoot() && parser.nextToken() != null);
    }
    // UTF-8 has no encoding for half of a surrogate pair.
    return LONE_SURROGATE
        .matcher(json.toString())
        .replaceAll(half -> "\\\\u" + Integer.toHexString(half.group().charAt(0)));
  }

  /** Parses a request body. */
  static JsonNode tree(String text) {
    try {
      return Json.MAPPER.readTree(text);
    } catch (StreamConstraintsException e) {
      throw ProblemException.badRequest(
          "the body exceeds the limits on JSON nesting depth, name length or number length");
    } catch (JacksonException e) {
      TokenStreamLocation at = e.getLocation();
      String where =
          at == null ? "" : ": see line " + at.getLineNr() + ", column " + at.getColumnNr();
      throw ProblemException.badRequest("the body is not valid JSON" + where);
    }
  }

  /** Parses a request body into a record. */
  static <T> T record(String text, Class<T> type) {
    JsonNode tree = tree(text);
    if (!tree.isObject()) {
      throw ProblemException.badRequest("the body must be a JSON object");
    }
    try {
      return Json.MAPPER.treeToValue(tree, type);
    } catch (UnrecognizedPropertyException e) {
      Collection<Object> validFields = e.getKnownPropertyIds();
      throw ProblemException.badRequest(
          "the body has an unknown field \""
              + path(e)
              + "\"; the valid fields are "
              + (validFields == null ? List.of() : validFields.stream().sorted().toList()));
    } catch (MismatchedInputException e) {
      throw ProblemException.badRequest(
          "\"" + path(e) + "\" must be " + describeType(e.getTargetType()));
    } catch (JacksonException e) {
      throw ProblemException.badRequest(
          "\"" + path(e) + "\" is invalid: " + e.getOriginalMessage());
    }
  }

  /** Returns the location of an error, such as {@code filter.status[0]}. */
  private static String path(JacksonException e) {
    StringBuilder path = new StringBuilder();
    for (JacksonException.Reference each : e.getPath()) {
      if (each.getPropertyName() == null) {
        path.append('[').append(each.getIndex()).append(']');
      } else {
        path.append(path.isEmpty() ? "" : ".").append(each.getPropertyName());
      }
    }
    return path.toString();
  }

  private static String describeType(Class<?> type) {
    if (type.isEnum()) {
      return "one of " + Arrays.toString(type.getEnumConstants());
    }
    if (type == String.class) {
      return "a string";
    }
    if (type == Instant.class) {
      return "a time such as 2027-01-31T05:00:00Z";
    }
    if (type == Boolean.class || type == boolean.class) {
      return "true or false";
    }
    if (Number.class.isAssignableFrom(type) || type.isPrimitive()) {
      return "a whole number";
    }
    return Collection.class.isAssignableFrom(type) ? "a list" : "an object";
  }
}
