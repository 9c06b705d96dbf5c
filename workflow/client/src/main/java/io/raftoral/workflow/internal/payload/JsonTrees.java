package io.raftoral.workflow.internal.payload;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.util.RawValue;

/**
 * Converts JSON to maps, lists, strings and literals, and back. Unlike Jackson's tree model, it
 * keeps the exact spelling of numbers, so that comparing or copying a value loses nothing.
 */
final class JsonTrees {
  static final RawValue NULL = new RawValue("null");

  private JsonTrees() {}

  /** Parses JSON that is known to be well-formed. Objects become mutable sorted maps. */
  static Object parse(byte[] json) {
    return parse(json, false);
  }

  /** Like {@link #parse(byte[])}, but objects may keep the order of their properties. */
  static Object parse(byte[] json, boolean keepsOrder) {
    try (JsonParser parser = Mappers.FORMAT_6.createParser(JsonBytes.padded(json))) {
      return parser.nextToken() == null ? NULL : read(parser, keepsOrder);
    }
  }

  /** Keeps the order of properties, and accepts duplicate names, as from the keys 1 and "1". */
  static Object parseLeniently(byte[] json) {
    try (JsonParser parser =
        Mappers.FORMAT_6
            .reader()
            .without(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .createParser(json)) {
      return parser.nextToken() == null ? NULL : read(parser, true);
    }
  }

  /** Whether a string is exactly one JSON value. */
  static boolean isJson(String text) {
    try (JsonParser parser = Mappers.FORMAT_6.createParser(text + " ")) {
      return parser.nextToken() != null && parser.skipChildren().nextToken() == null;
    } catch (JacksonException malformed) {
      return false;
    }
  }

  /** Reads the value that starts at the current token. */
  static Object read(JsonParser parser) {
    return read(parser, false);
  }

  private static Object read(JsonParser parser, boolean keepsOrder) {
    if (parser.currentToken() == JsonToken.START_OBJECT) {
      Map<String, Object> properties = keepsOrder ? new LinkedHashMap<>() : new TreeMap<>();
      while (parser.nextToken() != JsonToken.END_OBJECT) {
        String name = parser.currentName();
        parser.nextToken();
        properties.put(name, read(parser, keepsOrder));
      }
      return properties;
    }
    if (parser.currentToken() == JsonToken.START_ARRAY) {
      List<Object> elements = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        elements.add(read(parser, keepsOrder));
      }
      return elements;
    }
    return parser.currentToken() == JsonToken.VALUE_STRING
        ? parser.getString()
        : new RawValue(parser.getString());
  }

  static boolean isNumber(@Nullable Object node) {
    return node instanceof RawValue literal
        && !Character.isLetter(literal.rawValue().toString().charAt(0));
  }

  static byte[] write(Object tree) {
    return Mappers.Format11.RUNS.writeValueAsBytes(tree);
  }

  /** Returns the properties of a node, or null if it is not an object. */
  @SuppressWarnings("unchecked") // parse creates no other maps
  static @Nullable Map<String, Object> properties(@Nullable Object node) {
    return node instanceof Map<?, ?> map ? (Map<String, Object>) map : null;
  }
}
