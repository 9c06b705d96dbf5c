package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonKey;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.internal.wire.Format;
import java.io.File;
import java.io.Serializable;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Calendar;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TimeZone;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that values survive a round trip in the current payload format. */
class CurrentPayloadFormatTest {
  private final Payloads runCodec = Payloads.of(Format.NEWEST);
  private final Payloads clientCodec = Payloads.ofRequests();

  sealed interface Event {
    record Card(int cents) implements Event {}

    enum Sign implements Event {
      STOP,
      GO {
        @Override
        public String toString() {
          return "go on";
        }
      }
    }
  }

  sealed interface Booked {}

  static final class CardBook {
    record Created(int cents) implements Booked {}
  }

  static final class BankBook {
    record Created(String account) implements Booked {}
  }

  enum Room {
    SINGLE("room"),
    DOUBLE("room"),
    SUITE("the suite");

    private final String text;

    Room(String text) {
      this.text = text;
    }

    @Override
    public String toString() {
      return text;
    }
  }

  record Trip(
      ZonedDateTime start,
      OffsetDateTime end,
      Room room,
      Map<Room, Set<Point>> points,
      Object anything) {}

  record Point(int x, int y) {}

  record Box<T>(T content, Optional<T> other) {}

  static final class PrivateFields {
    private String name = "";
    private int cents;

    PrivateFields() {}

    PrivateFields(String name, int cents) {
      this.name = name;
      this.cents = cents;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof PrivateFields that && name.equals(that.name) && cents == that.cents;
    }

    @Override
    public int hashCode() {
      return Objects.hash(name, cents);
    }
  }

  record Case(Type type, @Nullable Object value) {
    @Override
    public String toString() {
      return type.getTypeName() + " " + value;
    }
  }

  static Stream<Case> values() {
    ZonedDateTime paris = ZonedDateTime.parse("2026-07-01T00:30+02:00[Europe/Paris]");
    ZonedDateTime repeatedDstHour = ZonedDateTime.parse("2026-10-25T02:30+01:00[Europe/Paris]");
    Map<String, Object> anything = new LinkedHashMap<>();
    anything.put("exact", new BigDecimal("19.90"));
    anything.put("huge", new BigDecimal("1E+400"));
    anything.put("tiny", new BigDecimal("1E-400"));
    anything.put("double", 19.9);
    anything.put("whole", 5.0);
    anything.put("int", 7);
    anything.put("list", List.of(new BigDecimal("0.10"), 0.1, "x"));
    Trip trip =
        new Trip(
            paris,
            paris.toOffsetDateTime(),
            Room.DOUBLE,
            Map.of(Room.DOUBLE, Set.of(new Point(2, 1), new Point(1, 2)), Room.SUITE, Set.of()),
            new BigDecimal("1.50"));
    return Stream.of(
        new Case(Event.class, new Event.Card(5)),
        new Case(Event.Card.class, new Event.Card(5)),
        new Case(Event.class, Event.Sign.GO),
        new Case(Event.Sign.class, Event.Sign.GO),
        new Case(Booked.class, new CardBook.Created(5)),
        new Case(Booked.class, new BankBook.Created("a")),
        new Case(Room.class, Room.DOUBLE),
        new Case(ZonedDateTime.class, paris),
        new Case(ZonedDateTime.class, repeatedDstHour),
        new Case(ZonedDateTime.class, paris.withZoneSameInstant(ZoneOffset.UTC)),
        new Case(OffsetDateTime.class, paris.toOffsetDateTime()),
        new Case(Instant.class, Instant.parse("2026-11-24T10:00:00.123456789Z")),
        new Case(Trip.class, trip),
        new Case(PrivateFields.class, new PrivateFields("a", 5)),
        new Case(new TypeRef<Map<String, Object>>() {}.type(), anything),
        new Case(Object.class, new BigDecimal("1.00")),
        new Case(BigDecimal.class, new BigDecimal("19.90")),
        new Case(BigInteger.class, BigInteger.TEN.pow(1200)),
        new Case(new TypeRef<List<Event>>() {}.type(), List.of(new Event.Card(1), Event.Sign.STOP)),
        new Case(
            new TypeRef<Map<LocalDate, List<Room>>>() {}.type(),
            Map.of(LocalDate.EPOCH, List.of(Room.DOUBLE))),
        new Case(
            new TypeRef<Box<Event>>() {}.type(),
            new Box<Event>(new Event.Card(1), Optional.of(new Event.Card(2)))),
        new Case(String.class, "cut within an emoji \ud83d"),
        new Case(String.class, "\ude00 whole \ud83d\ude00 \"quoted\" \\ \u0000 ?"),
        new Case(new TypeRef<List<String>>() {}.type(), Arrays.asList("\ud83d", null, "")),
        new Case(String.class, null),
        new Case(new TypeRef<Map<String, Integer>>() {}.type(), Map.of("n".repeat(60_000), 1)),
        new Case(Double.class, Double.NaN),
        new Case(Path.class, Path.of("reports/2026 may.csv")),
        new Case(Path.class, Path.of("/var/reports")),
        new Case(File.class, new File("reports/may.csv")),
        new Case(Number.class, new BigDecimal("1.10")),
        new Case(Serializable.class, "text"),
        new Case(InetAddress.class, InetAddress.getLoopbackAddress()),
        new Case(new TypeRef<Map<Named, Integer>>() {}.type(), Map.of(new Named("a"), 1)),
        new Case(Animal.class, new Animal("cat")),
        new Case(new TypeRef<List<Animal>>() {}.type(), List.of(new Animal("cat"))),
        new Case(double[].class.componentType(), -0.0));
  }

  @ParameterizedTest
  @MethodSource("values")
  void valuesSurviveARoundTrip(Case each) {
    byte[] sent = clientCodec.encode("value", each.type(), each.value());
    Object received = runCodec.decode("value", each.type(), sent);
    assertThat(received).isEqualTo(each.value());

    byte[] recorded = runCodec.encodeStable("value", each.type(), received);
    assertThat(runCodec.decode("value", each.type(), recorded)).isEqualTo(each.value());
    assertThat(clientCodec.decode("value", each.type(), recorded)).isEqualTo(each.value());
  }

  @Test
  void aValueWrittenAsItsOwnClassIsReadAsItsSealedSupertype() {
    byte[] json = clientCodec.encode("signal", Event.Card.class, new Event.Card(5));
    assertThat(runCodec.decode("signal", Event.class, json)).isEqualTo(new Event.Card(5));
    assertThat(Payloads.of(Format.FIRST).decode("signal", Event.class, json))
        .isEqualTo(new Event.Card(5));
    assertThat(Payloads.of(Format.FIRST).decode("signal", Event.Card.class, json))
        .isEqualTo(new Event.Card(5));
  }

  @Test
  void enumsOfAnOlderReleaseAreReadByTheirStringForm() {
    Payloads old = Payloads.of(Format.FIRST);
    byte[] text = old.encode("room", Room.class, Room.SUITE);
    assertThat(Payloads.text(text)).isEqualTo("\"the suite\"");
    assertThat(runCodec.decode("room", Room.class, text)).isEqualTo(Room.SUITE);
    assertThat(Payloads.text(runCodec.encode("room", Room.class, Room.SUITE)))
        .isEqualTo("\"SUITE\"");
    assertThatThrownBy(
            () -> runCodec.decode("room", Room.class, old.encode("room", Room.class, Room.DOUBLE)))
        .isInstanceOf(PayloadException.class)
        .hasMessageContaining("room");
  }

  /** A client does not know whether a node of release 0.1.0 will read it. */
  @Test
  void requestsEncodeEnumsInAFormThatEveryReleaseReads() {
    byte[] json = clientCodec.encode("sign", Event.Sign.class, Event.Sign.GO);
    assertThat(Payloads.text(json)).isEqualTo("\"go on\"");
    assertThat(Payloads.of(Format.FIRST).decode("sign", Event.Sign.class, json))
        .isEqualTo(Event.Sign.GO);
  }

  record Stay(String guest, List<Event.Sign> signs) {}

  @Test
  void clientsReadTheEnumNamesThatARunWrites() {
    Stay stay = new Stay("Ann", List.of(Event.Sign.GO));
    byte[] json = runCodec.encode("stay", Stay.class, stay);
    assertThat(Payloads.text(json)).contains("GO");
    assertThat(clientCodec.decode("stay", Stay.class, json)).isEqualTo(stay);
  }

  record Price(int cents, long total) {}

  private static byte[] json(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void wholeNumbersAreExactOrRefused() {
    assertThat(runCodec.decode("price", Price.class, json("{\"cents\":5.0,\"total\":1e3}")))
        .isEqualTo(new Price(5, 1000));
    for (String wrong : List.of("19.99", "3000000000", "1e10", "1e999999999", "4294967297.0")) {
      assertThatThrownBy(
              () -> runCodec.decode("price", Price.class, json("{\"cents\":" + wrong + "}")))
          .as(wrong)
          .isInstanceOf(PayloadException.class)
          .hasMessageContaining("cents");
    }
  }

  @Test
  void severalValuesAreEncodedAsOneArray() {
    Payloads.Parts parts = new Payloads.Parts(List.of(Event.class, BigDecimal.class, String.class));
    @Nullable Object[] values = {new Event.Card(1), new BigDecimal("1.50"), null};
    byte[] json = clientCodec.encode("arguments", parts, values);
    assertThat((Object[]) runCodec.decode("arguments", parts, json)).isEqualTo(values);
    assertThatThrownBy(
            () -> runCodec.decode("the arguments", parts, json("[{\"@type\":\"Card\"},1]")))
        .hasMessageContaining("the arguments has 2 elements, but there are 3 parameters");
    assertThatThrownBy(() -> runCodec.decode("the arguments", parts, json("{}")))
        .hasMessageContaining("JSON array");
  }

  static non-sealed interface Open extends Wide {}

  sealed interface Wide {}

  record Found(int x) implements Open {}

  @Test
  void aClassThatCannotBeResolvedOnReadIsRejectedOnWrite() {
    assertThatThrownBy(() -> clientCodec.encode("the signal", Wide.class, new Found(1)))
        .isInstanceOf(PayloadException.class)
        .hasMessageContaining("would not be found again");
  }

  /** A map key with a custom JSON form. */
  record Named(@JsonKey String name) implements Comparable<Named> {
    @Override
    public int compareTo(Named other) {
      return name.compareTo(other.name);
    }
  }

  /** Not sealed: a reader cannot know which classes there are. */
  static class Animal {
    public String name = "";

    Animal() {}

    Animal(String name) {
      this.name = name;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Animal that && name.equals(that.name);
    }

    @Override
    public int hashCode() {
      return name.hashCode();
    }
  }

  static class Bird extends Animal {
    public int wings = 2;
  }

  record Cage(Animal animal) {}

  static Stream<Case> lost() {
    BitSet bits = new BitSet();
    bits.set(5);
    List<Object> cyclicList = new ArrayList<>();
    cyclicList.add(cyclicList);
    return Stream.of(
        new Case(BitSet.class, bits),
        new Case(CompletableFuture.class, CompletableFuture.completedFuture("done")),
        new Case(new TypeRef<Map<String, Object>>() {}.type(), Map.of("bits", bits)),
        new Case(new TypeRef<Map<Point, String>>() {}.type(), Map.of(new Point(1, 2), "a")),
        new Case(new TypeRef<Map<Id, String>>() {}.type(), Map.of(new Id("a"), "b")),
        new Case(Animal.class, new Bird()),
        new Case(Cage.class, new Cage(new Bird())),
        new Case(new TypeRef<List<Animal>>() {}.type(), List.of(new Bird())),
        new Case(new TypeRef<Map<String, Animal>>() {}.type(), Map.of("a", new Bird())),
        new Case(
            new TypeRef<Box<Animal>>() {}.type(), new Box<Animal>(new Bird(), Optional.empty())),
        new Case(Path.class, Path.of("a:b")),
        new Case(Object.class, cyclicList));
  }

  record Id(String value) {}

  @ParameterizedTest
  @MethodSource("lost")
  void aValueThatARoundTripWouldChangeIsRejected(Case each) {
    for (Payloads codec : List.of(runCodec, clientCodec)) {
      assertThatThrownBy(() -> codec.encode("the value", each.type(), each.value()))
          .isInstanceOf(PayloadException.class)
          .satisfies(refused ->
              assertThat(refused.getMessage())
                  .startsWith("the value cannot be written")
                  .hasSizeLessThan(600));
      assertThatThrownBy(() -> codec.encodeStable("the value", each.type(), each.value()))
          .isInstanceOf(PayloadException.class);
    }
  }

  @Test
  void typesThatCannotBeDeserializedAreReported() {
    assertThat(runCodec.unreadable(new TypeRef<Map<Point, String>>() {}.type()))
        .contains("Point")
        .contains("@JsonKey");
    assertThat(runCodec.unreadable(new TypeRef<List<Map<Point, String>>>() {}.type()))
        .contains("Point");
    for (Type fine :
        List.of(int.class, Point.class, Object.class, List.class, Void.class, Event.class)) {
      assertThat(runCodec.unreadable(fine)).isNull();
    }
  }

  record PartlySerializable(Pattern pattern, Calendar time, Optional<Optional<String>> note) {}

  private static PartlySerializable partlySerializable(
      int flags, String zone, Optional<String> note) {
    Calendar time = Calendar.getInstance(TimeZone.getTimeZone(zone), Locale.ROOT);
    time.setTimeInMillis(1_000);
    return new PartlySerializable(Pattern.compile("a+", flags), time, Optional.of(note));
  }

  @Test
  void partlySerializableTypesAreAcceptedOnlyIfNothingIsLost() {
    Payloads payloads = Payloads.of(Format.NEWEST);
    byte[] json =
        payloads.encode(
            "it", PartlySerializable.class, partlySerializable(0, "UTC", Optional.of("x")));
    PartlySerializable decoded =
        (PartlySerializable)
            Objects.requireNonNull(payloads.decode("it", PartlySerializable.class, json));
    assertThat(decoded.pattern().pattern()).isEqualTo("a+");
    assertThat(decoded.time().getTimeInMillis()).isEqualTo(1_000);
    assertThat(decoded.note()).contains(Optional.of("x"));

    for (PartlySerializable lossy :
        List.of(
            partlySerializable(Pattern.CASE_INSENSITIVE, "UTC", Optional.of("x")),
            partlySerializable(0, "Asia/Tokyo", Optional.of("x")),
            partlySerializable(0, "UTC", Optional.empty()))) {
      assertThatThrownBy(() -> payloads.encode("it", PartlySerializable.class, lossy))
          .isInstanceOf(PayloadException.class)
          .hasMessageContaining("comes back");
    }
  }
}
