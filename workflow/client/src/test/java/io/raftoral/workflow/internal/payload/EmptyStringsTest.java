package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class EmptyStringsTest {
  record Payment(Long cents, List<Optional<Instant>> times, String note) {}

  private static byte[] json(String text) {
    return Payloads.bytes(text.replace('\'', '"'));
  }

  private static void assertRefused(Class<?> type, String text) {
    assertThatThrownBy(() -> IncomingJson.check("it", type, json(text)), "%s", type)
        .hasMessageContaining("empty string");
    assertThatThrownBy(() -> IncomingJson.checkResult("it", type, json(text)))
        .hasMessageContaining("empty string");
  }

  @Test
  void anEmptyStringThatWouldBecomeNullIsRefused() {
    for (Class<?> type :
        List.<Class<?>>of(
            Long.class,
            Boolean.class,
            BigDecimal.class,
            Instant.class,
            LocalDate.class,
            Duration.class,
            UUID.class)) {
      assertRefused(type, "''");
    }
    assertRefused(Long.class, "' '");
    assertRefused(Long[].class, "[1,'']");
    assertRefused(Payment.class, "{'cents':''}");
    assertRefused(Payment.class, "{'cents':1,'times':['']}");
  }

  @Test
  void nullAndEmptyTextAreAccepted() {
    for (Class<?> type :
        List.<Class<?>>of(String.class, Object.class, Void.class, Locale.class, byte[].class)) {
      assertThatCode(() -> IncomingJson.check("it", type, json("''"))).doesNotThrowAnyException();
    }
    byte[] payment = json("{'cents':null,'note':'','other':''}");
    assertThatCode(() -> IncomingJson.checkResult("it", Payment.class, payment))
        .doesNotThrowAnyException();
  }
}
