package io.raftoral.console.web;

import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.transport.http.HttpRequest;
import io.raftoral.workflow.internal.access.Caller;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** A request to a route, with its caller. Parameters are validated as they are read. */
public final class Call {
  /** The size limit of request IDs. */
  private static final int MAX_KEY_BYTES = 256;

  private final HttpRequest request;
  private final Caller caller;
  private final Map<String, String> path;
  private final Map<String, List<String>> query;
  private @Nullable String key;
  private @Nullable String auditTarget;

  Call(
      HttpRequest request,
      Caller caller,
      Map<String, String> path,
      Map<String, List<String>> query) {
    this.request = request;
    this.caller = caller;
    this.path = path;
    this.query = query;
  }

  /** Returns the authenticated caller. */
  public Caller caller() {
    return caller;
  }

  /** Returns a path parameter. */
  public String path(String name) {
    String value = path.get(name);
    if (value == null) {
      throw new IllegalStateException("the route has no part " + name);
    }
    return value;
  }

  /** Returns a query parameter, or null if it is absent or empty. */
  public @Nullable String text(String name) {
    List<String> values = query.get(name);
    if (values == null) {
      return null;
    }
    if (values.size() > 1) {
      throw ProblemException.badRequest(
          name + " was given " + values.size() + " times; give it once");
    }
    return values.getFirst().isEmpty() ? null : values.getFirst();
  }

  /** Returns a parameter that makes an action conditional, and so must not be empty if given. */
  public @Nullable String condition(String name) {
    if (has(name) && text(name) == null) {
      throw ProblemException.badRequest(name + " is empty: send its value, or omit it");
    }
    return text(name);
  }

  /** Whether a parameter is given, even if it is empty. */
  public boolean has(String name) {
    return query.containsKey(name);
  }

  /** All values of a parameter that may be repeated. */
  public List<String> texts(String name, int most) {
    List<String> values = query.getOrDefault(name, List.of());
    if (values.size() > most) {
      throw ProblemException.badRequest(
          name + " was given " + values.size() + " times; at most " + most + " are allowed");
    }
    return values;
  }

  /**
   * Returns an integer parameter after checking its range, or {@code otherwise} if it is absent.
   */
  public int number(String name, int least, int most, int otherwise) {
    return Math.toIntExact(number(name, (long) least, most, otherwise));
  }

  /** Returns a long parameter after checking its range, or {@code otherwise} if it is absent. */
  public long number(String name, long least, long most, long otherwise) {
    String text = text(name);
    if (text == null) {
      return otherwise;
    }
    try {
      long value = Long.parseLong(text);
      if (value >= least && value <= most) {
        return value;
      }
    } catch (NumberFormatException none) {
      // Reported below.
    }
    throw ProblemException.badRequest(
        name
            + " must be a whole number from "
            + least
            + " to "
            + most
            + ", and is \""
            + text
            + "\"");
  }

  /** Returns a timestamp parameter, or null if it is absent. */
  public @Nullable Instant time(String name) {
    String text = text(name);
    try {
      return text == null ? null : Instant.parse(text);
    } catch (DateTimeParseException e) {
      throw ProblemException.badRequest(
          name + " must be a time such as 2027-01-31T05:00:00Z, and is \"" + text + "\"");
    }
  }

  /** Returns the enum constants that a parameter names. */
  public <E extends Enum<E>> List<E> constants(String name, Class<E> type) {
    return texts(name, type.getEnumConstants().length).stream()
        .map(text ->
            Arrays.stream(type.getEnumConstants())
                .filter(constant -> constant.name().equals(text))
                .findFirst()
                .orElseThrow(() ->
                    ProblemException.badRequest(
                        name
                            + " must be one of "
                            + Arrays.toString(type.getEnumConstants())
                            + ", and is \""
                            + text
                            + "\"")))
        .toList();
  }

  /** Returns a parameter that must be one of {@code words}. */
  public String word(String name, List<String> words, String otherwise) {
    String text = text(name);
    if (text != null && !words.contains(text)) {
      throw ProblemException.badRequest(
          name + " must be one of " + words + ", and is \"" + text + "\"");
    }
    return text == null ? otherwise : text;
  }

  /** Returns a boolean parameter, which defaults to false. */
  public boolean flag(String name) {
    return word(name, List.of("true", "false"), "false").equals("true");
  }

  /** Whether this is a HEAD request, for which a streamed body is never written. */
  public boolean isHead() {
    return request.method().equals("HEAD");
  }

  /** Whether this is a dry run. */
  public boolean dryRun() {
    return flag("dryRun");
  }

  /** Whether the client has sent an idempotency key. */
  public boolean hasIdempotencyKey() {
    return request.header("Idempotency-Key") != null;
  }

  /** Returns the client's idempotency key, or generates one. */
  public String idempotencyKey() {
    if (key == null) {
      String given = request.header("Idempotency-Key");
      if (given != null
          && (given.isBlank() || given.getBytes(StandardCharsets.UTF_8).length > MAX_KEY_BYTES)) {
        throw ProblemException.badRequest(
            "Idempotency-Key must have 1 to " + MAX_KEY_BYTES + " bytes");
      }
      key = given == null ? UUID.randomUUID().toString() : given;
    }
    return key;
  }

  /** Returns the idempotency key if the route has used one, or null. */
  @Nullable String usedKey() {
    return key;
  }

  /** Names a resource that the request may create even if it fails, for the audit log. */
  public void setAuditTarget(String location) {
    auditTarget = location;
  }

  @Nullable String auditTarget() {
    return auditTarget;
  }

  /** Whether the client prefers newline-delimited JSON to pages. */
  public boolean wantsLines() {
    return accepts("application/x-ndjson");
  }

  /** Returns whether the Accept header names this media type explicitly. */
  public boolean accepts(String type) {
    String accept = request.header("Accept");
    return accept != null && accept.toLowerCase(Locale.ROOT).contains(type);
  }

  /** The body, which is any JSON value; {@code null} if there is none. */
  public String json() {
    String text = bodyText();
    if (text.isBlank()) {
      return "null";
    }
    var _ = Json.tree(text);
    return text;
  }

  /** Parses the body into a record. An empty body counts as an empty object. */
  public <T> T body(Class<T> type) {
    String text = bodyText();
    return Json.record(text.isBlank() ? "{}" : text, type);
  }

  /** Returns a request header, or null. */
  public @Nullable String header(String name) {
    return request.header(name);
  }

  /** Returns whether values are objects that hold their JSON as a string. */
  public boolean hasTextValues() {
    return word("values", List.of("json", "text"), "json").equals("text");
  }

  /**
   * Returns the exact JSON of a workflow value in a body that {@link #body} has accepted; "null" if
   * it is absent.
   */
  public String value(String pointer) {
    String json = Json.extract(bodyText(), pointer);
    if (!hasTextValues() || json.equals("null")) {
      return json;
    }
    JsonNode wrapper = Json.tree(json);
    JsonNode text = wrapper.path("text");
    if (!text.isString()
        || !Json.isJson(text.asString())
        || wrapper.size() != (wrapper.has("length") ? 2 : 1)) {
      throw ProblemException.badRequest(
          "with values=text, " + pointer + " must be an object whose \"text\" is a string of JSON");
    }
    return text.asString().strip();
  }

  private String bodyText() {
    if (request.body().length == 0) {
      return "";
    }
    String type = request.header("Content-Type");
    if (type == null
        || !type.toLowerCase(Locale.ROOT).split(";", 2)[0].strip().equals("application/json")) {
      throw new ProblemException(
          415,
          "BAD_REQUEST",
          "the body has to be JSON, with the header Content-Type: application/json");
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(request.body())).toString();
    } catch (CharacterCodingException e) {
      throw ProblemException.badRequest("the body is not valid UTF-8");
    }
  }
}
