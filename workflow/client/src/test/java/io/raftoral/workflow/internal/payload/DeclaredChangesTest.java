package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.google.protobuf.Api;
import com.google.protobuf.Option;
import com.google.protobuf.UnknownFieldSet;
import io.raftoral.workflow.internal.wire.Format;
import java.lang.reflect.Type;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalTime;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A change that a class or its format declares is accepted, and real loss is still reported. */
@SuppressWarnings("unused") // Jackson uses the members
@Isolated // replaces System.err
class DeclaredChangesTest {
  private static final Payloads STRICT = Payloads.of(Format.NEWEST).rejectingLoss();
  private static final Instant NOW = Instant.parse("2020-02-03T04:05:06.789123Z");

  static class DefaultInGetter {
    @Nullable List<String> tags;
    @Nullable String currency;

    public List<String> getTags() {
      return tags == null ? List.of() : tags;
    }

    public String getCurrency() {
      return currency == null ? "EUR" : currency;
    }
  }

  record DefaultInAccessor(@Nullable List<String> tags) {
    @Override
    public List<String> tags() {
      return tags == null ? List.of() : tags;
    }
  }

  static class EmptyOnReading {
    @JsonSetter(nulls = Nulls.AS_EMPTY)
    public @Nullable Map<String, String> labels;
  }

  static class Normalizing {
    private String country = " de";

    public String getCountry() {
      return country.strip().toUpperCase(Locale.ROOT);
    }
  }

  record Seconds(
      @JsonFormat(pattern = "yyyy-MM-dd HH:mm:ss", timezone = "UTC") Instant at,
      @JsonFormat(pattern = "HH:mm") List<LocalTime> slots,
      @JsonFormat(pattern = "yyyy-MM-dd") Timestamp day) {}

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  record Sparse(String note, List<String> tags) {}

  record Holder<T>(T value) {}

  static Stream<Object> declared() {
    Option newer =
        Option.newBuilder()
            .setName("a")
            .setUnknownFields(
                UnknownFieldSet.newBuilder()
                    .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                    .build())
            .build();
    return Stream.of(
        new DefaultInGetter(),
        new DefaultInAccessor(null),
        new EmptyOnReading(),
        new Normalizing(),
        new Seconds(NOW, List.of(LocalTime.of(1, 2, 3)), Timestamp.from(NOW)),
        new Sparse("", List.of()),
        newer,
        Api.newBuilder().addOptions(newer).build());
  }

  @ParameterizedTest
  @MethodSource("declared")
  void aDeclaredChangeIsAcceptedAtRegistrationAndWhereverItIsNested(Object value) {
    assertThat(STRICT.roundTrip(value.getClass())).isEmpty();
    nestings(value)
        .forEach((type, nested) -> assertThat(STRICT.encode("it", type, nested)).isNotEmpty());
  }

  static class Masking {
    private String data = "4111111111111111";

    public String getData() {
      return "****";
    }

    String number() {
      return data;
    }
  }

  @JsonInclude(JsonInclude.Include.NON_NULL)
  static class Revived {
    public @Nullable String data = "default";
  }

  record FormatAndLoss(
      @JsonFormat(pattern = "HH:mm") LocalTime at,
      @JsonFormat(shape = JsonFormat.Shape.OBJECT) Masking card) {}

  static Stream<Object> lossy() {
    Revived cleared = new Revived();
    cleared.data = null;
    return Stream.of(
        new Masking(), cleared, new FormatAndLoss(LocalTime.of(1, 2, 3), new Masking()));
  }

  @ParameterizedTest
  @MethodSource("lossy")
  void realLossIsReportedWithAdviceThatAlsoSuitsALibrarysClass(Object value) {
    nestings(value)
        .forEach((type, nested) ->
            assertThatThrownBy(() -> STRICT.encode("it", type, nested))
                .hasMessageContainingAll("\"data\"", "your own record"));
  }

  @Test
  void aGetterThatHidesStateIsReportedAtRegistration() {
    assertThat(STRICT.roundTrip(Masking.class)).contains("loses data", "your own record");
  }

  private static Map<Type, Object> nestings(Object value) {
    List<Type> element = List.of(value.getClass());
    return Map.of(
        value.getClass(),
        value,
        Object.class,
        value,
        new Generics.Parameterized(List.class, element, null),
        List.of(value),
        new Generics.Parameterized(Optional.class, element, null),
        Optional.of(value),
        new Generics.Parameterized(Holder.class, element, null),
        new Holder<>(value));
  }

  static class Profile {
    private @Nullable String name;
    private @Nullable List<String> tags;
    private @Nullable String city;

    public String getName() {
      return name == null ? "anon" : name;
    }

    public List<String> getTags() {
      return tags == null ? List.of() : tags;
    }

    public String getCity() {
      return city == null ? "" : city;
    }

    boolean hasName() {
      return name != null;
    }

    boolean hasTags() {
      return tags != null;
    }
  }

  @Test
  void aDefaultIsLoggedOnlyIfOtherCodeReadsTheField() {
    assertThat(ComputedFieldsTest.logOf(() -> STRICT.encode("it", Profile.class, new Profile())))
        .contains("\"name\"", "hasName()", "hasTags()")
        .doesNotContain("city");
  }

  static class Unmasked {
    @JsonProperty private String data = "";

    public String maskedData() {
      return "****";
    }
  }

  @Test
  void theAdviceForAMaskingGetterWorks() {
    assertThat(STRICT.roundTrip(Masking.class)).contains("rename the getter");
    assertThatThrownBy(() -> STRICT.encode("it", Masking.class, new Masking()))
        .hasMessageContainingAll("@JsonProperty", "rename the getter");
    Unmasked fixed = new Unmasked();
    fixed.data = "4111";

    assertThat(STRICT.roundTrip(Unmasked.class)).isEmpty();
    assertThat(STRICT.decode("it", Unmasked.class, STRICT.encode("it", Unmasked.class, fixed)))
        .hasFieldOrPropertyWithValue("data", "4111");
  }

  record Scores(SortedSet<Integer> values) {}

  record Ranked(SortedSet<Integer> values) {
    Ranked {
      SortedSet<Integer> sorted = new TreeSet<>(Comparator.reverseOrder());
      sorted.addAll(values);
      values = sorted;
    }
  }

  @Test
  void theAdviceForARecordsComparatorWorks() {
    Ranked fixed = new Ranked(new TreeSet<>(List.of(1, 2)));

    assertThatThrownBy(() -> STRICT.encode("it", Scores.class, new Scores(fixed.values())))
        .hasMessageContainingAll("compact constructor", "with the comparator");
    assertThat(STRICT.roundTrip(Ranked.class)).isEmpty();
    assertThat(STRICT.decode("it", Ranked.class, STRICT.encode("it", Ranked.class, fixed)))
        .hasToString("Ranked[values=[2, 1]]");
  }
}
