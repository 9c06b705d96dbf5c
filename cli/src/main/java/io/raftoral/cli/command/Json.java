package io.raftoral.cli.command;

import io.raftoral.cli.text.JsonProblem;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Parses JSON arguments and formats JSON output. */
final class Json {
  /** The help text for options that {@link #argument} parses. */
  static final String SOURCES = "@FILE reads a file, and - reads standard input.";

  private static final int MAX_CHARS = 4 << 20;

  private Json() {}

  static ObjectNode object() {
    return JsonMapper.shared().createObjectNode();
  }

  /** Serializes {@code node} on one line. */
  static String text(JsonNode node) {
    return JsonMapper.shared().writeValueAsString(node);
  }

  /** Formats a payload for display, with a placeholder if it cannot be decrypted. */
  static String shown(String json) {
    return Envelopes.NONE.show(json);
  }

  /** Parses a payload for JSON output. Invalid JSON becomes a string. */
  static JsonNode payload(String json) {
    try (JsonParser parser = new ExactNumbers(JsonMapper.shared().createParser(json))) {
      JsonNode node = JsonMapper.shared().readTree(parser);
      return node == null ? JsonMapper.shared().missingNode() : node;
    } catch (JacksonException | NumberFormatException e) {
      return JsonMapper.shared().getNodeFactory().stringNode(json);
    }
  }

  /** Reads a number as a double, whose notation scripts expect, unless that changes its value. */
  private static final class ExactNumbers extends JsonParserDelegate {
    ExactNumbers(JsonParser parser) {
      super(parser);
    }

    @Override
    public NumberTypeFP getNumberTypeFP() {
      BigDecimal exact = new BigDecimal(getString());
      double rounded = exact.doubleValue();
      return Double.isFinite(rounded) && BigDecimal.valueOf(rounded).compareTo(exact) == 0
          ? NumberTypeFP.DOUBLE64
          : NumberTypeFP.BIG_DECIMAL;
    }
  }

  /** Returns {@code value} if it is valid JSON, and otherwise quotes it as a JSON string. */
  static String orText(String value) {
    JsonNode node = payload(value);
    return node.isMissingNode() || node.isString() && !value.strip().startsWith("\"")
        ? text(JsonMapper.shared().getNodeFactory().stringNode(value))
        : value;
  }

  /**
   * Reads an option's JSON value, given inline, as {@code @FILE}, or as {@code -} for standard
   * input.
   *
   * @throws UsageException if it cannot be read, or is not one JSON value
   */
  static String argument(String option, String text) {
    String json;
    try {
      json =
          text.equals("-")
              ? read(option, System.in)
              : text.startsWith("@") ? read(option, Path.of(text.substring(1))) : text;
    } catch (JacksonException e) {
      throw new UsageException(
          option
              + " is not valid JSON: "
              + (text.equals("-") ? "standard input" : text.substring(1))
              + (e.getLocation() == null ? "" : ", line " + e.getLocation().getLineNr())
              + ": "
              + JsonProblem.of(e));
    } catch (IOException | InvalidPathException e) {
      throw new UsageException(option + ": cannot read " + text + ": " + e);
    }
    check(option, json);
    return json;
  }

  private static String read(String option, Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return read(option, in);
    }
  }

  /** Returns the JSON in a stream without its whitespace, with its numbers as they are spelled. */
  private static String read(String option, InputStream source) throws IOException {
    byte[] bytes = source.readNBytes(JsonLines.MAX_BYTES + 1);
    if (bytes.length > JsonLines.MAX_BYTES) {
      throw tooLarge(option);
    }
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    try (JsonParser in = JsonMapper.shared().createParser(bytes);
        JsonGenerator out = JsonMapper.shared().createGenerator(json)) {
      while (in.nextToken() != null) {
        if (in.currentToken().isNumeric()) {
          out.writeNumber(in.getString());
        } else {
          out.copyCurrentEvent(in);
        }
      }
    }
    return json.toString(StandardCharsets.UTF_8);
  }

  private static UsageException tooLarge(String what) {
    return new UsageException(
        what
            + " exceeds the request limit of 4 MiB. Pass a reference to the data, or send it from a client with a payload store");
  }

  /**
   * Checks that {@code json} is one JSON value that fits into a request.
   *
   * @throws UsageException if it is not
   */
  static void check(String what, String json) {
    if (json.length() > MAX_CHARS) {
      throw tooLarge(what);
    }
    try {
      if (JsonMapper.shared().readTree(json).isMissingNode()) {
        throw new UsageException(what + " is empty; expected JSON");
      }
    } catch (JacksonException e) {
      throw new UsageException(what + " is not valid JSON: " + JsonProblem.of(e));
    }
  }
}
