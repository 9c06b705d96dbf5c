package shop;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** A value of each kind that programs keep in their workflows. */
public record Parcel(
    String id,
    Size size,
    Payment payment,
    Instant ordered,
    LocalDate due,
    LocalTime slot,
    LocalDateTime packed,
    OffsetDateTime sent,
    ZonedDateTime arrives,
    YearMonth season,
    Duration patience,
    Period returnable,
    BigDecimal price,
    BigInteger serial,
    double weight,
    float width,
    long grams,
    Integer floor,
    char shelf,
    boolean fragile,
    byte[] label,
    int[] rows,
    UUID customer,
    String nothing,
    Optional<String> note,
    Optional<String> gift,
    Map<Size, Integer> stock,
    Map<String, List<LocalDate>> calendar,
    Set<Size> fits,
    List<Payment> payments) {

  public enum Size {
    SMALL,
    LARGE {
      @Override
      public String toString() {
        return "large";
      }
    }
  }

  public sealed interface Payment {
    record Card(String number, YearMonth until) implements Payment {}

    record Invoice(LocalDate due) implements Payment {}

    record Cash() implements Payment {}
  }

  /** The same parcel each time. */
  public static Parcel sample() {
    return new Parcel(
        "p-1 \u017dofie \"quoted\" \\ \u20ac \ud83d\ude80 \u2028 </script>",
        Size.LARGE,
        new Payment.Card("4711", YearMonth.of(2031, 2)),
        Instant.parse("2026-12-01T10:20:30.123456789Z"),
        LocalDate.of(2027, 2, 28),
        LocalTime.of(9, 5),
        LocalDateTime.of(2026, 12, 1, 10, 0, 0),
        OffsetDateTime.parse("2026-12-01T10:20:30.5+02:00"),
        ZonedDateTime.parse("2026-12-24T18:00+01:00[Europe/Berlin]"),
        YearMonth.of(2026, 12),
        Duration.ofMillis(90_061_001),
        Period.of(1, 2, 3),
        new BigDecimal("1234567890.1200"),
        new BigInteger("123456789012345678901234567890"),
        0.1 + 0.2,
        1.0e-7f,
        Long.MAX_VALUE,
        -3,
        'x',
        true,
        new byte[] {0, 1, -1, 127},
        new int[] {3, 1, 2},
        new UUID(1, 2),
        null,
        Optional.of("ring twice"),
        Optional.empty(),
        Map.of(Size.LARGE, 2, Size.SMALL, 1),
        Map.of("b", List.of(LocalDate.of(2027, 1, 2)), "a", List.of()),
        Set.of(Size.SMALL, Size.LARGE),
        List.of(new Payment.Invoice(LocalDate.of(2027, 1, 31)), new Payment.Cash()));
  }
}
