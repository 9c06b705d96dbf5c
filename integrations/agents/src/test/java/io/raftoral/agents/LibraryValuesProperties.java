package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.internal.payload.Payloads;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the libraries' untyped metadata maps survive a round trip through the journal's JSON.
 */
class LibraryValuesProperties {
  private static final LibraryValues VALUES =
      new LibraryValues(LibraryValuesProperties.class.getClassLoader());
  private static final Payloads JOURNAL = Payloads.ofRequests();

  /** Imitates the Anthropic library's reasoning: a private record with nullable components. */
  private record Thought(@Nullable String text, @Nullable String signature, List<Object> parts) {}

  private record Recorded(Map<String, @Nullable Object> values) {}

  private static Map<String, Object> throughTheJournal(Map<String, Object> values) {
    byte[] json =
        JOURNAL.encode("the test's values", Recorded.class, new Recorded(VALUES.writeAll(values)));
    Recorded recorded =
        (Recorded)
            Objects.requireNonNull(JOURNAL.decode("the test's values", Recorded.class, json));
    return VALUES.readAll(recorded.values);
  }

  @Property(tries = 300, seed = "37")
  void valuesSurviveARoundTrip(@ForAll("maps") Map<String, Object> values) {
    assertThat(format(throughTheJournal(values))).isEqualTo(format(values));
  }

  /** Formats a value with the classes of its elements and the contents of byte arrays. */
  private static String format(@Nullable Object value) {
    return switch (value) {
      case null -> "null";
      case byte[] bytes -> "bytes" + Arrays.toString(bytes);
      case List<?> list -> list.stream().map(LibraryValuesProperties::format).toList().toString();
      case Set<?> set ->
          "set" + set.stream().map(LibraryValuesProperties::format).sorted().toList();
      case Map<?, ?> map ->
          map.entrySet().stream()
              .map(each -> format(each.getKey()) + "=" + format(each.getValue()))
              .sorted()
              .collect(Collectors.joining(", ", "{", "}"));
      case Thought thought -> "thought " + thought.text + thought.signature + format(thought.parts);
      default -> value.getClass().getSimpleName() + " " + value;
    };
  }

  @Provide
  Arbitrary<Map<String, Object>> maps() {
    Arbitrary<String> texts =
        Arbitraries.strings().withCharRange(' ', '~').withChars('é', '☃', '\n').ofMaxLength(12);
    Arbitrary<Object> plain =
        Arbitraries.oneOf(
            texts,
            Arbitraries.of(true, false),
            Arbitraries.integers(),
            Arbitraries.longs(),
            Arbitraries.doubles(),
            Arbitraries.floats(),
            Arbitraries.shorts(),
            Arbitraries.bytes(),
            Arbitraries.of('a', '$', '"'),
            Arbitraries.bigDecimals().map(BigDecimal::stripTrailingZeros),
            Arbitraries.bigIntegers().map(BigInteger::negate),
            Arbitraries.bytes().array(byte[].class).ofMaxSize(20),
            Arbitraries.of(DayOfWeek.values()),
            Arbitraries.longs().map(seed -> new UUID(seed, ~seed)),
            Arbitraries.integers().map(seconds -> Duration.ofMillis(seconds)),
            Arbitraries.integers().map(seconds -> Instant.ofEpochSecond(seconds, 5)),
            Arbitraries.of(URI.create("https://example.com/a?b=c#d")),
            texts.map(Optional::of),
            texts.set().ofMaxSize(3));
    Arbitrary<Object> nested =
        Arbitraries.lazyOf(
            () -> plain,
            () -> plain,
            () -> plain.list().ofMaxSize(3).map(list -> list),
            () -> plain.list().ofMaxSize(2).map(list -> new Thought("why", null, list)),
            () ->
                Arbitraries.maps(plain.filter(key -> !(key instanceof byte[])), plain)
                    .ofMaxSize(3)
                    .map(map -> map));
    return Arbitraries.maps(texts, nested).ofMaxSize(5);
  }

  @Example
  void keysThatResembleReservedOnesArePreserved() {
    Map<String, Object> values =
        Map.of("nested", Map.of("$long", "no number"), "$record", List.of("no", "record"));
    assertThat(throughTheJournal(values)).isEqualTo(values);
  }

  @Example
  void anUnsupportedObjectIsStoredAsAString() {
    Object connection =
        new Object() {
          @Override
          public String toString() {
            return "a connection";
          }
        };
    Map<String, Object> values =
        Map.of("of", List.of(connection), "thought", new Thought("x", null, List.of()));
    assertThat(throughTheJournal(values))
        .isEqualTo(
            Map.of("of", List.of("a connection"), "thought", new Thought("x", null, List.of())));
  }

  @Example
  void encodingASelfReferencingObjectTerminates() {
    List<Object> one = new ArrayList<>();
    one.add(Map.of("other", new ArrayList<>(List.of("x", Optional.of(one)))));
    assertThat(throughTheJournal(Map.of("one", one))).containsOnlyKeys("one");
  }

  @Example
  void anUnknownRecordClassIsNamedInTheError() {
    assertThatThrownBy(() -> VALUES.read(Map.of("$record", List.of("com.acme.Gone", Map.of()))))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("com.acme.Gone")
        .hasMessageContaining("until the run has ended");
    assertThatThrownBy(
            () -> VALUES.read(Map.of("$record", List.of("java.lang.ProcessBuilder", Map.of()))))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("ProcessBuilder");
  }
}
