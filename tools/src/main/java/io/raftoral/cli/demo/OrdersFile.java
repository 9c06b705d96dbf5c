package io.raftoral.cli.demo;

import io.raftoral.cli.text.JsonProblem;
import io.raftoral.examples.orders.Order;
import io.raftoral.examples.orders.OrderStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads a file of orders: a JSON array of objects with the fields of {@link Order}, of which {@code
 * id}, {@code customer}, {@code item} and {@code amountCents} are required. It uses a streaming
 * parser, so that it can report the line and column of the first error.
 */
final class OrdersFile {
  /** The most orders that one file may hold. */
  public static final int MAX_ORDERS = 100_000;

  /** How much of a wrong value is quoted, in characters. */
  private static final int MAX_QUOTED = 40;

  private static final String FIELDS =
      "id, customer, item, quantity, amountCents, declines, refused, waitMs, expected";

  private final String name;
  private final JsonParser json;
  private final Map<String, Integer> lineOfId = new HashMap<>();

  private OrdersFile(String name, JsonParser json) {
    this.name = name;
    this.json = json;
  }

  /**
   * Returns the orders in file order.
   *
   * @throws OrdersFileException if the file is missing, is not JSON, has no orders, or one of them
   *     is invalid
   */
  public static List<Order> read(Path file) throws OrdersFileException {
    if (Files.isDirectory(file)) {
      throw new OrdersFileException(file + ": is a directory, not a file of orders");
    }
    try (JsonParser json = JsonMapper.shared().createParser(Files.readAllBytes(file))) {
      return new OrdersFile(file.toString(), json).orders();
    } catch (NoSuchFileException e) {
      throw new OrdersFileException(file + ": no such file");
    } catch (IOException | JacksonException e) {
      throw new OrdersFileException(file + ": cannot be read: " + e.getMessage());
    }
  }

  private List<Order> orders() throws OrdersFileException {
    try {
      JsonToken first = json.nextToken();
      if (first == null) {
        throw new OrdersFileException(name + ": is empty; expected a JSON array of orders");
      }
      if (first != JsonToken.START_ARRAY) {
        throw problem(
            json.currentTokenLocation(),
            "expected a JSON array of orders, but found " + describe(first));
      }
      List<Order> orders = new ArrayList<>();
      for (JsonToken next = json.nextToken();
          next != JsonToken.END_ARRAY;
          next = json.nextToken()) {
        if (orders.size() == MAX_ORDERS) {
          throw problem(json.currentTokenLocation(), "more than " + MAX_ORDERS + " orders");
        }
        orders.add(order(orders.size() + 1, next));
      }
      JsonToken trailingToken = json.nextToken();
      if (trailingToken != null) {
        throw problem(
            json.currentTokenLocation(),
            "expected the end of the file, but found " + describe(trailingToken));
      }
      if (orders.isEmpty()) {
        throw new OrdersFileException(name + ": contains no orders");
      }
      return orders;
    } catch (JacksonException e) {
      TokenStreamLocation location =
          e.getLocation() == null ? json.currentLocation() : e.getLocation();
      throw problem(location, "not valid JSON: " + JsonProblem.of(e));
    }
  }

  private Order order(int number, @Nullable JsonToken token) throws OrdersFileException {
    String orderLabel = "order " + number;
    TokenStreamLocation start = json.currentTokenLocation();
    if (token != JsonToken.START_OBJECT) {
      throw problem(start, orderLabel + ": expected an object, but found " + describe(token));
    }
    Fields fields = new Fields();
    Map<String, TokenStreamLocation> locations = new LinkedHashMap<>();
    for (JsonToken next = json.nextToken(); next != JsonToken.END_OBJECT; next = json.nextToken()) {
      if (next != JsonToken.PROPERTY_NAME) {
        throw problem(json.currentLocation(), orderLabel + ": unexpected end of file");
      }
      String field = json.currentName();
      TokenStreamLocation fieldLocation = json.currentTokenLocation();
      JsonToken value = json.nextToken();
      if (locations.put(field, json.currentTokenLocation()) != null) {
        throw problem(fieldLocation, orderLabel + ": field \"" + field + "\" occurs twice");
      }
      fields.read(orderLabel, field, fieldLocation, value);
    }
    return validate(orderLabel, start, locations, fields);
  }

  private Order validate(
      String orderLabel,
      TokenStreamLocation start,
      Map<String, TokenStreamLocation> locations,
      Fields fields)
      throws OrdersFileException {
    for (String required : List.of("id", "customer", "item", "amountCents")) {
      if (!locations.containsKey(required)) {
        throw problem(start, orderLabel + ": field \"" + required + "\" is missing");
      }
    }
    Order order;
    try {
      order = fields.toOrder();
    } catch (IllegalArgumentException e) {
      String message = firstLine(String.valueOf(e.getMessage()));
      String field = message.substring(0, Math.max(0, message.indexOf(' ')));
      throw problem(locations.getOrDefault(field, start), orderLabel + ": " + message);
    }
    TokenStreamLocation idLocation = locations.getOrDefault("id", start);
    Integer previousLine = lineOfId.putIfAbsent(order.id(), idLocation.getLineNr());
    if (previousLine != null) {
      throw problem(
          idLocation,
          orderLabel + ": id \"" + order.id() + "\" is already used in line " + previousLine);
    }
    return order;
  }

  /** The fields of the order that is being parsed. */
  private final class Fields {
    private String id = "";
    private String customer = "";
    private String item = "";
    private int quantity = 1;
    private long amountCents;
    private int declines;
    private boolean refused;
    private long waitMs;
    private @Nullable OrderStatus expected;

    void read(
        String orderLabel, String field, TokenStreamLocation location, @Nullable JsonToken value)
        throws OrdersFileException {
      switch (field) {
        case "id" -> id = text(orderLabel, field, value);
        case "customer" -> customer = text(orderLabel, field, value);
        case "item" -> item = text(orderLabel, field, value);
        case "quantity" -> quantity = (int) number(orderLabel, field, value, Integer.MAX_VALUE);
        case "amountCents" -> amountCents = number(orderLabel, field, value, Long.MAX_VALUE);
        case "declines" -> declines = (int) number(orderLabel, field, value, Integer.MAX_VALUE);
        case "waitMs" -> waitMs = number(orderLabel, field, value, Long.MAX_VALUE);
        case "refused" -> {
          if (value != JsonToken.VALUE_TRUE && value != JsonToken.VALUE_FALSE) {
            throw wrongType(orderLabel, field, "true or false", value);
          }
          refused = value == JsonToken.VALUE_TRUE;
        }
        case "expected" ->
            expected =
                switch (text(orderLabel, field, value)) {
                  case "shipped" -> OrderStatus.SHIPPED;
                  case "cancelled" -> OrderStatus.CANCELLED;
                  default ->
                      throw wrongType(orderLabel, field, "\"shipped\" or \"cancelled\"", value);
                };
        default ->
            throw problem(
                location,
                orderLabel + ": unknown field \"" + field + "\"; valid fields are " + FIELDS);
      }
    }

    Order toOrder() {
      return new Order(
          id, customer, item, quantity, amountCents, declines, refused, waitMs, expected);
    }
  }

  private String text(String orderLabel, String field, @Nullable JsonToken value)
      throws OrdersFileException {
    if (value != JsonToken.VALUE_STRING) {
      throw wrongType(orderLabel, field, "a string", value);
    }
    return json.getString();
  }

  private long number(String orderLabel, String field, @Nullable JsonToken value, long max)
      throws OrdersFileException {
    if (value != JsonToken.VALUE_NUMBER_INT) {
      throw wrongType(orderLabel, field, "a whole number", value);
    }
    boolean fits =
        switch (json.getNumberType()) {
          case INT -> true;
          case LONG -> Math.abs(json.getLongValue()) <= max;
          default -> false;
        };
    if (!fits) {
      throw problem(
          json.currentTokenLocation(),
          orderLabel + ": " + field + " is out of range: " + json.getString());
    }
    return json.getLongValue();
  }

  private OrdersFileException wrongType(
      String orderLabel, String field, String expectedType, @Nullable JsonToken value) {
    return problem(
        json.currentTokenLocation(),
        orderLabel + ": " + field + " must be " + expectedType + ", but is " + describe(value));
  }

  private String describe(@Nullable JsonToken token) {
    if (token == null) {
      return "the end of the file";
    }
    return switch (token) {
      case START_OBJECT -> "an object";
      case START_ARRAY -> "an array";
      case VALUE_STRING -> "the string \"" + shortened(json.getString()) + "\"";
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> "the number " + shortened(json.getString());
      case VALUE_TRUE, VALUE_FALSE, VALUE_NULL -> json.getString();
      default -> token.toString();
    };
  }

  private OrdersFileException problem(TokenStreamLocation location, String what) {
    return new OrdersFileException(
        name + ":" + location.getLineNr() + ":" + location.getColumnNr() + ": " + what);
  }

  private static String shortened(String text) {
    String line = text.replaceAll("\\p{Cntrl}", "·");
    return line.codePointCount(0, line.length()) <= MAX_QUOTED
        ? line
        : line.substring(0, line.offsetByCodePoints(0, MAX_QUOTED)) + "…";
  }

  private static String firstLine(String message) {
    int end = message.indexOf('\n');
    return end < 0 ? message : message.substring(0, end);
  }
}
