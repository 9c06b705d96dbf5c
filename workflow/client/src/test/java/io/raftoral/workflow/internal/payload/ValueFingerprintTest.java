package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import com.google.protobuf.Int64Value;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Currency;
import java.util.Date;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.node.JsonNodeFactory;

/** Tests which values have a fingerprint, and when fingerprints are equal. */
class ValueFingerprintTest {
  record Money(BigDecimal amount, TimeUnit unit) {}

  record Order(String id, Money price, List<String> items) {}

  /** {@link Order} with the fields that a later release of the application adds. */
  record LaterOrder(
      String id, Money price, List<String> items, @Nullable String note, int priority) {}

  record Traced(String id, @JsonIgnore long createdNanos) {}

  @JsonIgnoreProperties("createdNanos")
  record Stamped(String id, long createdNanos) {}

  record Node(String name, List<Object> next) {}

  /** A bean. */
  public static class Address {
    private String city = "";

    public String getCity() {
      return city;
    }

    public void setCity(String city) {
      this.city = city;
    }
  }

  /** {@link Address} after a deployment has added a cache. */
  public static class CachingAddress extends Address {
    private @Nullable String label;

    String label() {
      label = label == null ? "in " + getCity() : label;
      return label;
    }
  }

  /** A service that counts calls of its getter. */
  public static class Service {
    private final AtomicInteger calls = new AtomicInteger();

    public int getCalls() {
      return calls.get();
    }
  }

  /** A service with visible state that is no value. */
  public static class Fake {
    private final AtomicInteger calls = new AtomicInteger();
    private String host = "";

    public String getHost() {
      return host;
    }

    public void setHost(String host) {
      calls.incrementAndGet();
      this.host = host;
    }
  }

  record Plain(long cents) {}

  record Aliased(@JsonAlias("amount") long cents) {}

  @JsonIgnoreProperties("coupon")
  record Trimmed(long cents) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Lenient(@JsonFormat(shape = JsonFormat.Shape.STRING) long cents) {}

  record Scalar(@JsonValue long cents) {}

  record WithPart(long cents, Object part) {}

  /** A bean with a cache. */
  public static class Price {
    @JsonIgnore final Object cache = new Object();
    private long cents;

    public long getCents() {
      return cents;
    }

    public void setCents(long cents) {
      this.cents = cents;
    }
  }

  /** A bean whose property is inherited. */
  public static class SalePrice extends Price {}

  /** A value class that caches its hash code. */
  public static final class Immutable {
    private final long cents;
    private int hash;

    Immutable(long cents) {
      this.cents = cents;
    }

    long cents() {
      return cents;
    }

    Immutable hashed() {
      hash = Long.hashCode(cents);
      return this;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Immutable that && cents == that.cents;
    }

    @Override
    public int hashCode() {
      return hashed().hash;
    }
  }

  /** A class with public fields. */
  public static class Open {
    public final List<String> tags = new ArrayList<>();
    public long cents;

    static Open of(long cents) {
      Open open = new Open();
      open.cents = cents;
      return open;
    }
  }

  /** An immutable class whose property was renamed. */
  public static class Created {
    private final long cents;

    @JsonCreator
    Created(@JsonProperty("cents") @JsonAlias("amount") long cents) {
      this.cents = cents;
    }

    public long getCents() {
      return cents;
    }
  }

  private static Struct struct(long cents, String... keys) {
    Struct.Builder struct = Struct.newBuilder();
    for (String key : keys) {
      struct.putFields(key, Value.newBuilder().setNumberValue((double) cents).build());
    }
    return struct.build();
  }

  private static Price priced(Price price, long cents) {
    price.setCents(cents);
    return price;
  }

  private static Address address(String city) {
    Address address = new Address();
    address.setCity(city);
    return address;
  }

  private static Address cached(String city) {
    CachingAddress address = new CachingAddress();
    address.setCity(city);
    var _ = address.label();
    return address;
  }

  private static Order order(String id, String amount, String... items) {
    return new Order(id, new Money(new BigDecimal(amount), TimeUnit.DAYS), List.of(items));
  }

  /** Equal values, made in several ways. */
  static Stream<List<Object>> equivalentValuesHaveTheSameFingerprint() {
    List<String> names = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
    List<String> backwards = new ArrayList<>(names);
    Collections.reverse(backwards);
    Map<String, Integer> map = new LinkedHashMap<>();
    map.put("b", 2);
    map.put("a", 1);
    return Stream.of(
        List.of(new String("text"), "text"),
        List.of(order("o", "1.50", "a"), order("o", "1.5", "a")),
        List.of(
            order("o", "1", "a"),
            new LaterOrder(
                "o",
                new Money(BigDecimal.ONE, TimeUnit.DAYS),
                new ArrayList<>(List.of("a")),
                null,
                0)),
        List.of(new LinkedHashSet<>(names), new LinkedHashSet<>(backwards)),
        List.of(new HashSet<>(names), Set.copyOf(names)),
        List.of(map, Map.of("a", 1, "b", 2)),
        List.of(address("Bonn"), address("Bonn")),
        List.of(Set.of(order("a", "1"), order("b", "1")), Set.of(order("b", "1"), order("a", "1"))),
        List.of(1, 1L),
        List.of(new WithPart(1, address("Bonn")), new WithPart(1, cached("Bonn"))),
        List.of(struct(1, "a", "b"), struct(1, "b", "a")),
        List.of(new Traced("a", 1), new Traced("a", 2)),
        List.of(new Stamped("a", 1), new Stamped("a", 2)),
        List.of(List.of("a", new Service()), List.of("a", new Fake())),
        List.of(new Immutable(5), new Immutable(5).hashed(), new Plain(5)),
        List.of(Optional.of("x"), Optional.of("x")));
  }

  @ParameterizedTest
  @MethodSource
  void equivalentValuesHaveTheSameFingerprint(List<Object> values) {
    assertThat(values.stream().map(ValueFingerprint::of).distinct())
        .singleElement()
        .isNotEqualTo(ValueFingerprint.NONE);
  }

  static Stream<List<Object>> differentValuesHaveDifferentFingerprints() {
    String text = "x".repeat(1 << 20);
    List<Integer> longList = IntStream.range(0, 100_000).boxed().toList();
    List<Integer> longerList = IntStream.range(0, 100_001).boxed().toList();
    return Stream.of(
        List.of("a", "b"),
        List.of(order("o", "1.50"), order("o", "1.51")),
        List.of(order("o", "1", "a", "b"), order("o", "1", "b", "a")),
        List.of(
            new Money(BigDecimal.ONE, TimeUnit.DAYS), new Money(BigDecimal.ONE, TimeUnit.HOURS)),
        List.of(Map.of("a", 1, "b", 2), Map.of("a", 2, "b", 1)),
        List.of(address("Bonn"), address("Rom")),
        List.of(new byte[] {1, 2}, new byte[] {2, 1}),
        List.of(new int[] {1, 2}, new int[] {2, 1}),
        List.of(text + "a", text + "b"),
        List.of(longList, longerList),
        List.of(
            UUID.fromString("00000000-0000-0001-0000-000000000000"),
            UUID.fromString("00000000-0000-0000-0000-000000000001")),
        List.of(Instant.ofEpochMilli(1), Instant.ofEpochMilli(2)),
        List.of(LocalDate.EPOCH, LocalDate.EPOCH.plusDays(1)),
        List.of(Duration.ofSeconds(1), Duration.ofSeconds(2)),
        List.of(Currency.getInstance("EUR"), Currency.getInstance("USD")),
        List.of(ZoneId.of("Europe/Rome"), ZoneId.of("Asia/Tokyo")),
        List.of(Date.from(Instant.ofEpochMilli(1)), Date.from(Instant.ofEpochMilli(2))),
        List.of(0.1, 0.2));
  }

  @ParameterizedTest
  @MethodSource
  void differentValuesHaveDifferentFingerprints(List<Object> values) {
    assertThat(values.stream().map(ValueFingerprint::of).distinct())
        .hasSize(2)
        .doesNotContain(ValueFingerprint.NONE);
  }

  @Test
  void aChangedPriceIsFoundInEveryShapeAndContainer() {
    List<LongFunction<Object>> shapes =
        List.of(
            Plain::new,
            Aliased::new,
            Trimmed::new,
            Lenient::new,
            Scalar::new,
            Immutable::new,
            Open::of,
            Created::new,
            Int64Value::of,
            cents -> struct(cents, "price"),
            cents -> JsonNodeFactory.instance.objectNode().put("cents", cents),
            cents -> Map.entry("price", cents),
            cents -> priced(new Price(), cents),
            cents -> priced(new SalePrice(), cents),
            cents -> new WithPart(cents, Currency.getInstance("EUR")),
            cents -> new WithPart(cents, new Service()));
    List<UnaryOperator<Object>> containers =
        List.of(
            value -> value,
            value -> List.of(new Object(), value),
            value -> Map.of("a", value),
            Optional::of,
            value -> new WithPart(1, value));

    for (LongFunction<Object> shape : shapes) {
      for (UnaryOperator<Object> container : containers) {
        Object charged = container.apply(shape.apply(1000));
        byte[] recorded = ArgumentFingerprints.ofValue(1, charged).prints();

        assertThat(LongStream.of(1000, 1500).mapToObj(shape).map(container))
            .as("%s", charged)
            .map(value -> ArgumentFingerprints.ofValue(2, value).isChangedSince(recorded))
            .containsExactly(false, true);
      }
    }
  }

  record Renamed(long amount) {}

  @Test
  void anAliasHidesARenameButNoOtherPrice() {
    byte[] recorded = ArgumentFingerprints.ofValue(1, new Renamed(1000)).prints();

    assertThat(List.of(new Aliased(1000), new Created(1000), new Aliased(1500), new Created(1500)))
        .map(value -> ArgumentFingerprints.ofValue(2, value).isChangedSince(recorded))
        .containsExactly(false, false, true, true);
  }

  static Stream<Object> incomparableValuesHaveNoFingerprint() {
    List<Object> cyclicList = new ArrayList<>();
    cyclicList.add(cyclicList);
    return Stream.of(
        new Object(),
        (Runnable) () -> {},
        new Service(),
        new Fake(),
        Timestamp.valueOf("2027-01-01 00:00:00"),
        Path.of("/tmp/n1"),
        new Node("a", cyclicList),
        // Only some elements would be hashed, depending on the iteration order.
        Set.of(Set.copyOf(IntStream.range(0, 2_000).boxed().toList()), Set.of(1)),
        Stream.of(1),
        new AtomicInteger(1),
        ValueFingerprintTest.class);
  }

  @ParameterizedTest
  @MethodSource
  void incomparableValuesHaveNoFingerprint(Object value) {
    assertThat(ValueFingerprint.of(value)).isEqualTo(ValueFingerprint.NONE);
  }

  @Test
  void nullHasItsOwnFingerprint() {
    assertThat(ValueFingerprint.of(null))
        .isNotEqualTo(ValueFingerprint.NONE)
        .isNotEqualTo(ValueFingerprint.of("a"));
  }

  enum OldSpeed {
    FAST,
    SLOW
  }

  enum NewSpeed {
    @JsonAlias({"EXPRESS", "FAST"})
    QUICK,
    @JsonProperty("SLOW")
    STANDARD
  }

  record OldParcel(String text, List<OldSpeed> legs) {}

  record NewParcel(@JsonProperty("text") String label, List<NewSpeed> legs, int added) {}

  @Test
  void annotatedRenamesAreNoChangeButOtherValuesAre() {
    int recorded = ValueFingerprint.of(new OldParcel("a", List.of(OldSpeed.FAST, OldSpeed.SLOW)));
    List<NewSpeed> legs = List.of(NewSpeed.QUICK, NewSpeed.STANDARD);

    assertThat(List.of(new NewParcel("a", legs, 0), new NewParcel("a", legs, 7)))
        .allMatch(parcel -> ValueFingerprint.matchesBeforeEdits(parcel, recorded));
    assertThat(List.of(new NewParcel("b", legs, 0), new NewParcel("a", legs.reversed(), 0)))
        .noneMatch(parcel -> ValueFingerprint.matchesBeforeEdits(parcel, recorded));
  }
}
