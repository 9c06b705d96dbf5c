package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.ZoneId;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CronSyntaxTest {
  private static final ZoneId UTC = ZoneId.of("UTC");
  private static final Instant NEW_YEAR = Instant.parse("2027-01-01T00:00:00Z");

  /** The last column says whether release 0.8.0 refuses the expression. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 10 L * *        | 2027-01-31 | 2027-02-28
          0 10 L-2 * ?      | 2027-01-29 | 2027-02-26
          0 10 LW * *       | 2027-01-29 | 2027-02-26
          0 10 1W 5,8 *     | 2027-05-03 | 2027-08-02
          0 10 10W 1,4 *    | 2027-01-11 | 2027-04-09
          0 10 15,L * *     | 2027-01-15 | 2027-01-31
          0 10 * * 1#1      | 2027-01-04 | 2027-02-01
          0 10 ? * MON      | 2027-01-04 | 2027-01-11
          0 10 * * fril     | 2027-01-29 | 2027-02-26
          0 10 * * SAT-SUN  | 2027-01-02 | 2027-01-03
          0 10 L * MON#1    | 2027-01-04 | 2027-01-31
          0 0 10 ? * MON#1  | 2027-01-04 | 2027-02-01
          0 0 10 * * SUN#5  | 2027-01-31 | 2027-05-30
          0 0 10 ? 2 MON#5  | 2044-02-29 | 2072-02-29
          0 10 * * Friday   | 2027-01-01 | 2027-01-08
          0 10 * * FRIDAYL  | 2027-01-29 | 2027-02-26
          0 10 1 MARCH-april * | 2027-03-01 | 2027-04-01
          */60 10 * * *     | 2027-01-01 | 2027-01-02
          0/60 0 10/24 * * * | 2027-01-01 | 2027-01-02
          0 10 1-2 * MON    | 2027-01-01 | 2027-01-02
          0 10 */2 * MON    | 2027-01-11 | 2027-01-25
          0 10 * * SUN-SUN  | 2027-01-03 | 2027-01-10
          0 10 * * SAT-7    | 2027-01-02 | 2027-01-03
          0 10 * JUL WED    | 2027-07-07 | 2027-07-14
          0 10 * * FRİ      | 2027-01-01 | 2027-01-08
          """)
  void anExpressionIsDueOnTheDaysThatItNames(String expression, String first, String second) {
    ScheduleTiming timing = ScheduleTiming.cron(expression, UTC);

    assertThat(timing.next(NEW_YEAR)).isEqualTo(first + "T10:00:00Z");
    assertThat(timing.next(Instant.parse(first + "T10:00:00Z"))).isEqualTo(second + "T10:00:00Z");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 0 10 ? * 2         | need names
          0 0 10 ? * 6L        | need names
          0 0 10 ? * MON-5     | need names
          0 0 10 ? * */2       | need names
          0 0 10 ? * SUN-SUN   | need names
          0 0 10 ? * Sunday-Sunday | need names
          0 30 9 1-7 * MON     | "0 30 9 ? * MON#1"
          0 0 10 ? * MON 2027  | a year is not supported
          0 10 * * ? 2027-2030 | a year is not supported
          0 10 * * ? *         | month "?"
          0 10 * * MON#6       | 1 to 5
          0 10 31W * *         | 1 to 27
          0 10 * * L           | day of week "L"
          0 10 * * FRI-MON     | two ranges
          0 10 * *             | not 5 or 6
          */90 * * * *         | use an interval
          0 10 * * FRIYAY      | SUN to SAT
          @every 5h            | ScheduleTiming.every
          @reboot              | @hourly
          CRON_TZ=America/New_York 0 6 * * * | "0 6 * * *" and the zone America/New_York
          TZ=UTC @daily        | "@daily" and the zone UTC
          """)
  void anAmbiguousOrInvalidExpressionIsRefusedWithTheRemedy(String expression, String message) {
    assertThatThrownBy(() -> ScheduleTiming.cron(expression, UTC).next(NEW_YEAR))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          15 30 2 ? * SUNL | 2027-03-01T00:00:00Z | 2027-03-28T01:00:00Z | 2027-04-25T00:30:15Z
          15 30 2 ? * SUNL | 2027-10-01T00:00:00Z | 2027-10-31T00:30:15Z | 2027-11-28T01:30:15Z
          30 2 L * *       | 2027-10-01T00:00:00Z | 2027-10-31T00:30:00Z | 2027-11-30T01:30:00Z
          15 30 * * * *    | 2027-10-31T00:00:00Z | 2027-10-31T00:30:15Z | 2027-10-31T01:30:15Z
          */20 * * * * *   | 2027-10-31T00:59:30Z | 2027-10-31T00:59:40Z | 2027-10-31T01:00:00Z
          */20 * * * * *   | 2027-03-28T00:59:30Z | 2027-03-28T00:59:40Z | 2027-03-28T01:00:00Z
          """)
  void secondsAndLastDaysFollowTheRulesForDaylightSavingTime(
      String expression, Instant after, Instant first, Instant second) {
    ScheduleTiming timing = ScheduleTiming.cron(expression, ZoneId.of("Europe/Berlin"));

    assertThat(timing.next(after)).isEqualTo(first);
    assertThat(timing.next(first)).isEqualTo(second);
  }

  @Test
  void aDamagedExpressionIsRefusedOrHasConsistentDueTimes() {
    String[] valid = {"0 10 L-2,15W * ?", "*/5 1-9/2 2 ? JAN-JUN MON#1,FRIL", "0 2 LW 3 SAT-SUN"};
    String[] pieces = "* ? L W # - / , 0 1 7 31 60 99999999999 SUN FEB @daily ß \0".split(" ", -1);
    ZoneId[] zones = {UTC, ZoneId.of("America/Santiago"), ZoneId.of("Australia/Lord_Howe")};
    Random random = new Random(1);
    int accepted = 0;
    for (int i = 0; i < 20_000; i++) {
      StringBuilder text = new StringBuilder(valid[random.nextInt(valid.length)]);
      for (int edits = random.nextInt(1, 4); edits > 0; edits--) {
        int at = random.nextInt(text.length());
        int piece = random.nextInt(pieces.length + 2) - 2;
        text.replace(at, at + random.nextInt(3), piece < 0 ? " ".repeat(piece + 2) : pieces[piece]);
      }
      ScheduleTiming timing = ScheduleTiming.cron(text.toString(), zones[i % zones.length]);
      Instant after = NEW_YEAR.plusSeconds(random.nextInt(100_000_000));
      try {
        Instant next = timing.next(after);
        if (next != null) {
          accepted++;
          assertThat(next)
              .as("%s", timing)
              .isAfter(after)
              .isEqualTo(timing.next(next.minusMillis(1)));
        }
      } catch (RefusedException refused) {
        assertThat(Objects.requireNonNull(refused.getMessage()))
            .containsPattern("not in the range|backwards|fields|a year|nicknames");
      }
    }
    assertThat(accepted).isGreaterThan(500);
  }
}
