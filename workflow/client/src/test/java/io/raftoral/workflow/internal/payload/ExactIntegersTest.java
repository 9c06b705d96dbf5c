package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftoral.workflow.PayloadException;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An integer is read exactly or refused, wherever its property is. */
class ExactIntegersTest {
  sealed interface Payment {}

  @SuppressWarnings("ArrayRecordComponent")
  record Card(
      long cents,
      int count,
      short small,
      byte tiny,
      Long boxed,
      BigInteger big,
      long[] array,
      List<Integer> list,
      Map<String, Long> map,
      Optional<Long> optional,
      OptionalInt optionalInt,
      OptionalLong optionalLong,
      AtomicInteger atomicInt,
      AtomicLong atomicLong,
      double rate)
      implements Payment {}

  record Flat(@JsonUnwrapped Nested nested) {}

  record Nested(Payment payment) {}

  private static final Map<String, Class<?>> POSITIONS =
      Map.of(
          "{'@type':'Card',P}",
          Payment.class,
          "{P,'@type':'Card'}",
          Payment.class,
          "{P}",
          Card.class,
          "[{P,'@type':'Card'}]",
          Payment[].class,
          "{'payment':{'@type':'Card',P}}",
          Flat.class);

  private static String read(Payloads codec, Class<?> type, String json) {
    return Mappers.text(codec.decode("it", type, Payloads.bytes(json.replace('\'', '"'))));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'cents':#",
        "'count':#",
        "'small':#",
        "'tiny':#",
        "'boxed':#",
        "'big':#",
        "'array':[1,#]",
        "'list':[#]",
        "'map':{'a':#}",
        "'optional':#",
        "'optionalInt':#",
        "'optionalLong':#",
        "'atomicInt':#",
        "'atomicLong':#"
      })
  void aFractionIsRefusedAndAWholeNumberAccepted(String property) {
    for (Payloads codec : List.of(Payloads.of(8), Payloads.ofRequests())) {
      POSITIONS.forEach((position, type) -> {
        String json = position.replace("P", property + ",'rate':0.5");
        for (String fraction : List.of("19.99", "-0.5", "1999e-2", "19.00000000000000000001")) {
          assertThatThrownBy(
                  () -> read(codec, type, json.replace("#", fraction)),
                  "%s with %s",
                  json,
                  fraction)
              .isInstanceOf(PayloadException.class)
              .hasMessageContaining("is not an integer");
        }
        for (String whole : List.of("19", "19.0", "1.9e1")) {
          assertThat(read(codec, type, json.replace("#", whole)))
              .isEqualTo(read(Payloads.of(7), type, json.replace("#", whole)));
        }
      });
    }
  }

  @Test
  void nullAndAbsentNumbersAreReadAsBefore() {
    for (String json :
        List.of(
            "{}",
            "{'boxed':null,'big':null,'array':null,'optional':null,'optionalInt':null,'optionalLong':null,'atomicInt':null}")) {
      assertThat(Payloads.of(8).decode("it", Card.class, Payloads.bytes(json.replace('\'', '"'))))
          .isEqualTo(
              Payloads.of(7).decode("it", Card.class, Payloads.bytes(json.replace('\'', '"'))));
    }
  }

  @Test
  void olderJournalsStillTruncate() {
    for (Payloads codec : List.of(Payloads.of(6), Payloads.of(7), Payloads.of(8, 7))) {
      assertThat(read(codec, Payment.class, "{'cents':19.99,'big':19.99,'@type':'Card'}"))
          .contains("\"cents\":19,", "\"big\":19,");
    }
  }
}
