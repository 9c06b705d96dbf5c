package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.VariableCondition;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.support.Sha256;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

/** Normalizes JSON strings, numbers and booleans for the search index, and limits their length. */
public final class SearchValues {
  private static final int MAX_CHARS = 200;
  private static final int DIGEST_CHARS = 32;
  private static final Pattern SHORTENED =
      Pattern.compile("(?s).{" + MAX_CHARS + "}…[0-9a-f]{" + DIGEST_CHARS + "}");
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

  /**
   * Returns a string as JSON. A long one is shortened to its start and a digest, so that different
   * strings stay different. Shortening it again changes nothing.
   */
  public static String ofText(String text) {
    if (!isLong(text) || SHORTENED.matcher(text).matches()) {
      return MAPPER.writeValueAsString(text);
    }
    String digest = Sha256.hex(Payloads.bytes(text)).substring(0, DIGEST_CHARS);
    return MAPPER.writeValueAsString(prefix(text) + "…" + digest);
  }

  /** Returns a step's value of {@link RunSearch#FAILING} as JSON. */
  public static String ofFailingStep(String step, String failureType) {
    return ofText(step + ": " + failureType);
  }

  /** Whether JSON is a string that {@link #ofText} has shortened. */
  public static boolean isShortened(String json) {
    return json.startsWith("\"") && SHORTENED.matcher(text(json)).matches();
  }

  private static boolean isLong(String text) {
    return text.codePointCount(0, text.length()) > MAX_CHARS;
  }

  private static String prefix(String text) {
    return isLong(text) ? text.substring(0, text.offsetByCodePoints(0, MAX_CHARS)) : text;
  }

  /** Returns what a text search sees of a value: no quotes, escapes or digest. */
  public static String plainText(String json) {
    return json.startsWith("\"") ? prefix(text(json)) : json;
  }

  /**
   * Returns a condition that applies to shortened strings too.
   *
   * @throws IllegalArgumentException if it is malformed, or orders by more than the start of a
   *     string
   */
  public static JsonMatch matching(VariableCondition condition) {
    JsonMatch match = matchingScalar(condition);
    boolean isMessage = condition.variable().equals(RunSearch.FAILING_MESSAGE);
    if (isMessage && !match.isEquality()) {
      throw new IllegalArgumentException("a message can only be selected with =");
    }
    return isMessage || condition.variable().equals(RunSearch.FAILING)
        ? match.orAnyElement()
        : match;
  }

  private static JsonMatch matchingScalar(VariableCondition condition) {
    Comparison comparison = condition.comparison();
    JsonMatch match = JsonMatch.of(comparison, condition.json());
    JsonNode operand = READER.readTree(condition.json());
    if (!operand.isString() || !isLong(operand.asString())) {
      return match;
    }
    if (comparison != Comparison.EQUAL && comparison != Comparison.NOT_EQUAL) {
      throw new IllegalArgumentException(
          "searchable strings are ordered by their first "
              + MAX_CHARS
              + " characters; use a shorter bound");
    }
    return JsonMatch.of(comparison, ofText(operand.asString()));
  }

  /** Decodes a JSON string that {@link #ofText} has written. */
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
