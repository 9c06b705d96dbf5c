package com.example.libraries;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import io.raftoral.workflow.TypeRef;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Currency;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;

/** Sample values of every type that workflows serialize. */
final class Values {
  private Values() {}

  record Value(String name, Type type, Object value) {}

  sealed interface Payment {
    record Card(String number, int cents) implements Payment {}

    record Voucher(String code) implements Payment {}

    enum Promise implements Payment {
      LATER,
      NEVER
    }
  }

  enum Room {
    SINGLE,
    SUITE {
      @Override
      public String toString() {
        return "the suite";
      }
    }
  }

  record Point(int y, int x) {}

  record Money(@JsonValue @JsonFormat(shape = JsonFormat.Shape.STRING) BigDecimal amount) {}

  /** Jackson 3.1 and 3.3 write each of these properties differently. */
  record Formatted(
      @JsonFormat(shape = JsonFormat.Shape.STRING) Month month,
      @JsonFormat(shape = JsonFormat.Shape.NUMBER_INT) Duration term,
      Money total) {}

  /** Property names that JavaBeans naming conventions could change. */
  record Names(
      String zebra,
      String aURL,
      String URLOf,
      boolean isOpen,
      String getName,
      int xIndex,
      String _private,
      String ähre) {}

  record Renamed(@JsonProperty("order-id") String id, @JsonProperty(index = 0) int first) {}

  record Box<T>(T content, Optional<T> other, List<? extends T> more) {}

  static class Bean {
    private String name = "bean";
    private boolean open = true;

    public String getName() {
      return name;
    }

    public void setName(String name) {
      this.name = name;
    }

    public boolean isOpen() {
      return open;
    }

    public void setOpen(boolean open) {
      this.open = open;
    }

    public String getURL() {
      return "http";
    }

    public void setURL(String ignored) {}
  }

  static class Derived extends Bean {
    public int count = 3;
  }

  static class Closed {
    private final int cents = 5;
    private final String text = "closed";
  }

  static List<Value> all() {
    ZonedDateTime paris = ZonedDateTime.parse("2026-07-01T00:30:00.5+02:00[Europe/Paris]");
    Map<String, Object> anything = new LinkedHashMap<>();
    anything.put("z", new BigDecimal("19.90"));
    anything.put("huge", new BigDecimal("1E+400"));
    anything.put("double", 19.9);
    anything.put("float", 0.1f);
    anything.put("whole", 5.0);
    anything.put("long", Long.MIN_VALUE);
    anything.put("null", null);
    anything.put(
        "list", Arrays.asList(new BigDecimal("0.10"), 0.1, "x", null, List.of(), Map.of()));
    anything.put("date", LocalDate.EPOCH);
    anything.put("set", new LinkedHashSet<>(List.of("y", "x")));
    Map<String, Integer> unsorted = new LinkedHashMap<>();
    List.of("b", "a", "ä", "Z").forEach(key -> unsorted.put(key, unsorted.size() + 1));
    return List.of(
        value(
            "text",
            String.class,
            "größe-☕ 😀 \"quoted\" \\ / \b\f\n\r\t\u0000\u001f\u007f\u2028<&>'"),
        value("half an emoji", String.class, "cut \ud83d"),
        value(
            "texts", new TypeRef<List<String>>() {}, Arrays.asList("a\u0001", "\ud83d", null, "")),
        value("character", Character.class, 'ß'),
        value("true", Boolean.class, true),
        value("byte", Byte.class, (byte) -128),
        value("short", Short.class, Short.MAX_VALUE),
        value("int", Integer.class, Integer.MIN_VALUE),
        value("long", Long.class, Long.MAX_VALUE),
        value(
            "floats",
            float[].class,
            new float[] {
              0.1f, 1e10f, Float.MIN_VALUE, Float.MAX_VALUE, Float.NaN, -0f, 16777216f, 3.4e-5f
            }),
        value(
            "doubles",
            double[].class,
            new double[] {
              0.1,
              1,
              1e7,
              1e-3,
              9.999e-4,
              1e21,
              1e22,
              2e23,
              4.9e-324,
              1.7976931348623157e308,
              Double.NEGATIVE_INFINITY,
              -0.0,
              100.0,
              1.0e23
            }),
        value(
            "integers",
            new TypeRef<List<BigInteger>>() {},
            List.of(BigInteger.ZERO, BigInteger.TEN.pow(60), BigInteger.TWO.pow(90).negate())),
        value(
            "decimals",
            new TypeRef<List<BigDecimal>>() {},
            List.of(
                new BigDecimal("19.90"),
                new BigDecimal("1E+3"),
                new BigDecimal("1E-30"),
                new BigDecimal("0E-9"),
                new BigDecimal("-1.50"),
                new BigDecimal("123456789012345678901234567890.123456789"))),
        value("decimal alone", BigDecimal.class, new BigDecimal("1E+400")),
        value("anything", new TypeRef<Map<String, Object>>() {}, anything),
        value("any decimal", Object.class, new BigDecimal("1.00")),
        value("bytes", byte[].class, new byte[] {0, 1, -1, 62, 63, 127}),
        value("matrix", int[][].class, new int[][] {{1, 2}, {}, {3}}),
        value("uuid", UUID.class, new UUID(1, -2)),
        value("uri", URI.class, URI.create("http://localhost/a%20b?c=d#e")),
        value("locale", Locale.class, Locale.forLanguageTag("de-AT")),
        value("currency", Currency.class, Currency.getInstance("EUR")),
        value("class", Class.class, String.class),
        value("instant", Instant.class, Instant.parse("2026-11-24T10:00:00.123456789Z")),
        value(
            "instants",
            new TypeRef<List<Instant>>() {},
            List.of(
                Instant.EPOCH, Instant.parse("-0001-01-01T00:00:00Z"), Instant.ofEpochMilli(-1))),
        value("date of old", Date.class, new Date(1234567890123L)),
        value("date", LocalDate.class, LocalDate.of(2026, 2, 3)),
        value("time", LocalTime.class, LocalTime.of(7, 0)),
        value("time with nanos", LocalTime.class, LocalTime.of(7, 0, 1, 1000)),
        value(
            "date and time", LocalDateTime.class, LocalDateTime.of(2026, 2, 3, 4, 5, 6, 7_000_000)),
        value("offset date and time", OffsetDateTime.class, paris.toOffsetDateTime()),
        value("offset time", OffsetTime.class, OffsetTime.of(1, 2, 3, 0, ZoneOffset.ofHours(-3))),
        value("zoned date and time", ZonedDateTime.class, paris),
        value("zoned at UTC", ZonedDateTime.class, paris.withZoneSameInstant(ZoneOffset.UTC)),
        value("duration", Duration.class, Duration.ofSeconds(90, 5)),
        value(
            "durations",
            new TypeRef<List<Duration>>() {},
            List.of(Duration.ZERO, Duration.ofMillis(-1500), Duration.ofDays(3))),
        value("period", Period.class, Period.of(1, 2, 3)),
        value("year", Year.class, Year.of(2026)),
        value("month", YearMonth.class, YearMonth.of(2026, 3)),
        value("birthday", MonthDay.class, MonthDay.of(2, 29)),
        value("weekday", DayOfWeek.class, DayOfWeek.FRIDAY),
        value("zone", ZoneId.class, ZoneId.of("Europe/Paris")),
        value("enum", Room.class, Room.SUITE),
        value(
            "enums",
            new TypeRef<Map<Room, List<Room>>>() {},
            Map.of(Room.SUITE, List.of(Room.SINGLE, Room.SUITE), Room.SINGLE, List.of())),
        value("optional", new TypeRef<Optional<Point>>() {}, Optional.of(new Point(1, 2))),
        value("empty optional", new TypeRef<Optional<Point>>() {}, Optional.empty()),
        value(
            "optional numbers",
            new TypeRef<Box<OptionalInt>>() {},
            new Box<>(OptionalInt.of(1), Optional.of(OptionalInt.empty()), List.of())),
        value("optional double", OptionalDouble.class, OptionalDouble.of(0.5)),
        value("record", Point.class, new Point(1, 2)),
        value("names", Names.class, new Names("1", "2", "3", true, "4", 5, "6", "7")),
        value("renamed", Renamed.class, new Renamed("a", 1)),
        value("bean", Bean.class, new Bean()),
        value("derived bean", Derived.class, new Derived()),
        value("closed class", Closed.class, new Closed()),
        value("sealed", Payment.class, new Payment.Card("4711", 100)),
        value("sealed by its own class", Payment.Card.class, new Payment.Card("4711", 100)),
        value("sealed enum", Payment.class, Payment.Promise.LATER),
        value(
            "generic",
            new TypeRef<Box<Payment>>() {},
            new Box<Payment>(
                new Payment.Card("1", 2),
                Optional.of(new Payment.Voucher("x")),
                List.of(new Payment.Voucher("y")))),
        value(
            "numbers in a set",
            new TypeRef<Set<Integer>>() {},
            new LinkedHashSet<>(List.of(3, 1, 2))),
        value(
            "records in a set",
            new TypeRef<Set<Point>>() {},
            new LinkedHashSet<>(List.of(new Point(2, 1), new Point(1, 2)))),
        value("map", new TypeRef<Map<String, Integer>>() {}, unsorted),
        value("map by number", new TypeRef<Map<Long, String>>() {}, Map.of(10L, "ten", 9L, "nine")),
        value(
            "map by date",
            new TypeRef<Map<LocalDate, UUID>>() {},
            Map.of(LocalDate.of(2026, 1, 2), new UUID(0, 0), LocalDate.EPOCH, new UUID(0, 1))),
        value(
            "map by instant",
            new TypeRef<Map<Instant, Integer>>() {},
            Map.of(Instant.ofEpochMilli(5), 1)),
        value("nothing", Point.class, null),
        value(
            "formatted",
            Formatted.class,
            new Formatted(Month.MAY, Duration.ofMillis(1500), new Money(new BigDecimal("19.90")))));
  }

  private static Value value(String name, Type type, Object value) {
    return new Value(name, type, value);
  }

  private static Value value(String name, TypeRef<?> type, Object value) {
    return new Value(name, type.type(), value);
  }
}
