package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.lang.reflect.Type;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class NumericTimesTest {
  record Delivery(
      List<Optional<Instant>> times,
      @JsonFormat(without = JsonFormat.Feature.READ_DATE_TIMESTAMPS_AS_NANOSECONDS)
          Instant millis) {}

  private static void check(Type type, String json) {
    IncomingJson.check("it", type, Payloads.bytes(json));
  }

  @Test
  void millisecondsAndCompactDatesAreRefused() {
    for (String json : List.of("1799523000000", "20270108")) {
      for (Type type : List.of(Instant.class, OffsetDateTime.class, ZonedDateTime.class)) {
        assertThatThrownBy(() -> check(type, json)).hasMessageContaining("ISO 8601");
      }
      assertThatThrownBy(() -> check(Delivery.class, "{\"times\":[\"" + json + "\"]}"))
          .hasMessageContaining("ISO 8601");
    }
    assertThatThrownBy(() -> check(LocalDate.class, "20270108")).hasMessageContaining("ISO 8601");
  }

  @Test
  void secondsTextAndDeclaredFormatsAreAccepted() {
    String times = "[0,1799523000,1799523000.25,253402300799,null,\"+10000-06-01T00:00:00Z\"]";
    assertThatCode(
            () -> check(Delivery.class, "{\"times\":" + times + ",\"millis\":1799523000000}"))
        .doesNotThrowAnyException();
  }
}
