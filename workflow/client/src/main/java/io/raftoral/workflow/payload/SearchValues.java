package io.raftoral.workflow.payload;

import io.raftoral.workflow.base.Texts;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

/** Normalizes JSON strings, numbers and booleans for the search index, and limits their length. */
public final class SearchValues {
  private static final int MAX_CHARS = 200;
  private static final JsonMapper MAPPER = JsonMapper.builder().build();
  private static final ObjectReader READER = MAPPER.reader();

  private SearchValues() {}

  /** Returns a normalized scalar, or null for other JSON. */
  public static @Nullable String of(byte[] json) {
    try (JsonParser parser = READER.createParser(JsonBytes.padded(json))) {
      JsonToken first = parser.nextToken();
      return first == null ? null : scalar(parser, first);
    } catch (JacksonException malformed) {
      return null;
    }
  }

  /** Returns the normalized form of a string. */
  public static String ofText(String text) {
    return MAPPER.writeValueAsString(Texts.start(text, MAX_CHARS));
  }

  /** The text that {@link #ofText} has written. */
  public static String text(String json) {
    return MAPPER.readValue(json, String.class);
  }

  /** Returns the named scalar properties of an object. */
  public static Map<String, String> fields(byte[] json, Collection<String> names) {
    Map<String, String> found = new HashMap<>();
    try (JsonParser parser = READER.createParser(JsonBytes.padded(json))) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        return found;
      }
      while (found.size() < names.size() && parser.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = parser.currentName();
        JsonToken value = parser.nextToken();
        if (names.contains(name)) {
          String scalar = scalar(parser, value);
          if (scalar != null) {
            found.put(name, scalar);
          }
        }
        parser.skipChildren();
      }
    } catch (JacksonException malformed) {
      // For malformed JSON, keep the properties found so far.
    }
    return found;
  }

  private static @Nullable String scalar(JsonParser parser, JsonToken token) {
    return switch (token) {
      case VALUE_STRING -> ofText(parser.getString());
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> {
        String number = parser.getString();
        yield number.length() > MAX_CHARS ? null : number;
      }
      case VALUE_TRUE, VALUE_FALSE -> parser.getString();
      default -> null;
    };
  }
}
