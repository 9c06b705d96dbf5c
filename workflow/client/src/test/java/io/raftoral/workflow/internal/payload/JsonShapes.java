package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonFormat.Feature;
import com.fasterxml.jackson.annotation.JsonFormat.Shape;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalDate;
import java.time.Month;
import java.time.MonthDay;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.type.TypeFactory;

/** Values of many types, and the annotated positions in which a value can be written. */
@SuppressWarnings("JavaUtilDate") // applications store dates
final class JsonShapes {
  private static final TypeFactory TYPES = TypeFactory.createDefaultInstance();

  record Sample(JavaType type, Object value) {}

  enum Room {
    SINGLE,
    @JsonProperty("7")
    SUITE
  }

  record Point(int y, int x) {}

  record Money(@JsonValue BigDecimal amount) {}

  record Count(@JsonValue long count) {}

  record Day(@JsonValue LocalDate date) {}

  record Label(@JsonValue String text) {}

  record TextMoney(@JsonValue @JsonFormat(shape = Shape.STRING) BigDecimal amount) {}

  sealed interface Payment {}

  record Card(int cents) implements Payment {}

  record Paid(@JsonValue Payment payment) {}

  record Custom(@JsonValue @JsonSerialize(using = ToStringSerializer.class) int count) {}

  enum Level {
    LOW;

    @JsonValue
    @JsonFormat(shape = Shape.STRING)
    int code() {
      return 3;
    }
  }

  record Millis<T>(
      @JsonFormat(
              shape = Shape.NUMBER_INT,
              without = {
                Feature.WRITE_DATE_TIMESTAMPS_AS_NANOSECONDS,
                Feature.READ_DATE_TIMESTAMPS_AS_NANOSECONDS
              })
          T v) {}

  record Seconds<T>(@JsonFormat(shape = Shape.NUMBER_INT, pattern = "SECONDS") T v) {}

  record Plain<T>(T v) {}

  record AsString<T>(@JsonFormat(shape = Shape.STRING) T v) {}

  record AsNumber<T>(@JsonFormat(shape = Shape.NUMBER) T v) {}

  record AsInt<T>(@JsonFormat(shape = Shape.NUMBER_INT) T v) {}

  record AsFloat<T>(@JsonFormat(shape = Shape.NUMBER_FLOAT) T v) {}

  record AsArray<T>(@JsonFormat(shape = Shape.ARRAY) T v) {}

  record AsObject<T>(@JsonFormat(shape = Shape.OBJECT) T v) {}

  record AsBinary<T>(@JsonFormat(shape = Shape.BINARY) T v) {}

  record Patterned<T>(@JsonFormat(pattern = "MM") T v) {}

  record PatternedString<T>(@JsonFormat(shape = Shape.STRING, pattern = "MM") T v) {}

  record Zoned<T>(@JsonFormat(timezone = "Asia/Tokyo") T v) {}

  record Single<T>(@JsonFormat(with = Feature.WRITE_SINGLE_ELEM_ARRAYS_UNWRAPPED) T v) {}

  record NonEmpty<T>(@JsonInclude(Include.NON_EMPTY) T v) {}

  record NonDefault<T>(@JsonInclude(Include.NON_DEFAULT) T v) {}

  record NonEmptyContent<T>(@JsonInclude(content = Include.NON_EMPTY) T v) {}

  @JsonInclude(Include.NON_DEFAULT)
  record NonDefaultClass<T>(T v) {}

  record Unwrapped<T>(@JsonUnwrapped(prefix = "p") T v) {}

  record Typed<T>(@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME) T v) {}

  record Wrapped<T>(@JsonValue T v) {}

  record WrappedString<T>(@JsonValue @JsonFormat(shape = Shape.STRING) T v) {}

  record WrappedNumber<T>(@JsonValue @JsonFormat(shape = Shape.NUMBER) T v) {}

  @JsonFormat(shape = Shape.STRING)
  record StringWrapper<T>(@JsonValue T v) {}

  record Indexed(int a, @JsonProperty(index = 1) int z, @JsonProperty(index = 0) int m) {}

  @JsonPropertyOrder({"z", "a"})
  record Ordered(int a, int m, int z, @JsonProperty(index = 0) int n) {}

  @JsonFormat(shape = Shape.ARRAY)
  record Tuple(int z, int a) {}

  record Extras(int z, @JsonAnyGetter @JsonAnySetter Map<String, Integer> m, int a) {}

  record Computed(int a) {
    public int getTwice() {
      return 2 * a;
    }
  }

  @JsonIgnoreProperties("b")
  record Ignoring(int a, int b, @JsonIgnore int c) {}

  @JsonIncludeProperties({"z", "a"})
  record Including(int a, int b, int z) {}

  @JsonTypeInfo(
      use = JsonTypeInfo.Id.NAME,
      include = JsonTypeInfo.As.EXISTING_PROPERTY,
      property = "kind")
  record Kind(String kind, int a) {}

  @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
  static class Identified {
    public int a = 1;
  }

  @JsonInclude(Include.NON_DEFAULT)
  static class Defaults {
    public int a = 1;
    public int b;
    public String c = "";
  }

  private JsonShapes() {}

  static Map<String, Sample> values() {
    ZonedDateTime paris = ZonedDateTime.parse("2026-07-01T00:30:00.5+02:00[Europe/Paris]");
    Map<String, Sample> values = new LinkedHashMap<>();
    for (Object value :
        List.of(
            true,
            'c',
            (byte) 1,
            (short) 2,
            0,
            4L,
            0.1f,
            2e23,
            "",
            BigInteger.TEN,
            new BigDecimal("1.50E+3"),
            new byte[] {1},
            new char[] {'a'},
            new int[] {1},
            new long[0],
            new float[] {1},
            new double[] {1},
            new boolean[] {true},
            new String[] {""},
            new UUID(0, 1),
            URI.create("a:b"),
            Locale.ROOT,
            Currency.getInstance("EUR"),
            new AtomicLong(1),
            OptionalInt.empty(),
            OptionalDouble.of(1),
            new Date(1),
            paris,
            paris.toInstant(),
            paris.toOffsetDateTime(),
            paris.toOffsetDateTime().toOffsetTime(),
            paris.toLocalDateTime(),
            paris.toLocalDate(),
            paris.toLocalTime(),
            ZoneOffset.UTC,
            Duration.ofMillis(-1500),
            Period.ofDays(1),
            Year.of(26),
            YearMonth.of(12026, 5),
            MonthDay.of(5, 1),
            Month.MAY,
            DayOfWeek.FRIDAY,
            Room.SUITE,
            new Point(1, 2),
            new Money(new BigDecimal("19.90")),
            new Count(1),
            new Paid(new Card(1)),
            new Card(1),
            new Custom(1),
            Level.LOW,
            new Day(LocalDate.EPOCH),
            new Label(""),
            new TextMoney(new BigDecimal("19.90")),
            new Indexed(1, 2, 3),
            new Ordered(1, 2, 3, 4),
            new Tuple(1, 2),
            new Extras(1, Map.of("b", 2), 3),
            new Computed(1),
            new Ignoring(1, 0, 0),
            new Including(1, 0, 3),
            new Kind("Kind", 1),
            new Identified(),
            new Defaults())) {
      values.put(
          value.getClass().getSimpleName(),
          new Sample(TYPES.constructType(value.getClass()), value));
    }
    values.put(
        "ByteBuffer", new Sample(TYPES.constructType(ByteBuffer.class), ByteBuffer.allocate(1)));
    values.put("EnumSet", sample(EnumSet.class, EnumSet.of(Room.SINGLE), Room.class));
    values.put(
        "EnumMap",
        sample(EnumMap.class, new EnumMap<>(Map.of(Room.SUITE, "")), Room.class, String.class));
    values.put("Entry", sample(Map.Entry.class, Map.entry("a", ""), String.class, String.class));
    return values;
  }

  static Map<String, Function<Sample, Sample>> positions() {
    Map<String, Function<Sample, Sample>> positions = new LinkedHashMap<>();
    for (Function<Object, Object> holder :
        List.<Function<Object, Object>>of(
            Plain::new,
            AsString::new,
            AsNumber::new,
            AsInt::new,
            AsFloat::new,
            AsArray::new,
            AsObject::new,
            AsBinary::new,
            Patterned::new,
            PatternedString::new,
            Zoned::new,
            Millis::new,
            Seconds::new,
            Single::new,
            NonEmpty::new,
            NonDefault::new,
            NonEmptyContent::new,
            NonDefaultClass::new,
            Unwrapped::new,
            Typed::new,
            Wrapped::new,
            WrappedString::new,
            WrappedNumber::new,
            StringWrapper::new)) {
      Class<?> type = holder.apply("").getClass();
      positions.put(
          type.getSimpleName(), each -> sample(type, holder.apply(each.value), each.type));
    }
    return positions;
  }

  static Map<String, Function<Sample, Sample>> containers() {
    Map<String, Function<Sample, Sample>> containers = new LinkedHashMap<>();
    containers.put("itself", each -> each);
    containers.put("untyped", each -> new Sample(TYPES.constructType(Object.class), each.value));
    containers.put("list", each -> sample(List.class, List.of(each.value), each.type));
    containers.put("set", each -> sample(Set.class, Set.of(each.value), each.type));
    containers.put("optional", each -> sample(Optional.class, Optional.of(each.value), each.type));
    containers.put(
        "value", each -> sample(Map.class, Map.of("k", each.value), String.class, each.type));
    containers.put(
        "key", each -> sample(Map.class, Map.of(each.value, 1), each.type, Integer.class));
    containers.put("wrapped", each -> sample(Wrapped.class, new Wrapped<>(each.value), each.type));
    return containers;
  }

  private static Sample sample(Class<?> type, Object value, Type... arguments) {
    JavaType[] resolved =
        Arrays.stream(arguments).map(TYPES::constructType).toArray(JavaType[]::new);
    return new Sample(TYPES.constructParametricType(type, resolved), value);
  }
}
