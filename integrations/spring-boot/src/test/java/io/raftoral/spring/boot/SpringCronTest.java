package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleTiming;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.springframework.scheduling.support.CronExpression;

/** An expression that is copied from {@code @Scheduled} keeps its due times, or is refused. */
class SpringCronTest {
  private static final List<String> DAYS =
      List.of("SUN", "MON", "TUE", "WED", "thu", "FRI", "SAT", "SUN");
  private static final List<String> MONTHS =
      List.of("JAN", "FEB", "MAR", "APR", "MAY", "JUN", "jul", "AUG", "SEP", "OCT", "NOV", "DEC");

  private final Random random = new Random(1);

  @Test
  void generatedExpressionsHaveTheSameDueTimesAsInSpring() {
    List<String> differences = new ArrayList<>();
    int compared = 0;
    for (int i = 0; i < 10_000; i++) {
      String expression = expression();
      ScheduleTiming ours = ScheduleTiming.cron(expression, ZoneOffset.UTC);
      if (!isAccepted(ours)) {
        continue;
      }
      compared++;
      CronExpression springs = CronExpression.parse(expression);
      Instant after =
          Instant.parse("2020-01-01T00:00:00Z")
              .plusMillis(random.nextLong(Duration.ofDays(20 * 365).toMillis()));
      for (int step = 0; step < 4; step++) {
        ZonedDateTime expected = springs.next(after.atZone(ZoneOffset.UTC));
        Instant next = ours.next(after);
        if (expected == null || next == null || !expected.toInstant().equals(next)) {
          if (expected != null || next != null) {
            differences.add(expression + " after " + after + ": " + next + ", not " + expected);
          }
          break;
        }
        after = step % 2 == 0 ? next : next.plusSeconds(random.nextInt(3_000_000));
      }
    }
    assertThat(differences).isEmpty();
    assertThat(compared).isGreaterThan(7_000);
  }

  private static boolean isAccepted(ScheduleTiming timing) {
    try {
      var _ = timing.next(Instant.EPOCH);
      return true;
    } catch (RefusedException refused) {
      assertThat(refused).hasMessageFindingMatch("six fields|the range 1 to 27");
      return false;
    }
  }

  private String expression() {
    boolean byWeekday = random.nextBoolean();
    String any = random.nextBoolean() ? "?" : "*";
    return String.join(
        " ",
        list(() -> range(0, 59, String::valueOf)),
        list(() -> range(0, 59, String::valueOf)),
        list(() -> range(0, 23, String::valueOf)),
        byWeekday && random.nextInt(20) > 0 ? any : list(this::dayOfMonth),
        list(() -> range(1, 12, n -> random.nextBoolean() ? MONTHS.get(n - 1) : "" + n)),
        byWeekday ? list(this::dayOfWeek) : any);
  }

  private String dayOfMonth() {
    return switch (random.nextInt(8)) {
      case 0 -> "L";
      case 1 -> "L-" + random.nextInt(1, 31);
      case 2 -> "LW";
      case 3 -> random.nextInt(1, 32) + "W";
      default -> range(1, 31, String::valueOf);
    };
  }

  private String dayOfWeek() {
    IntFunction<String> day = n -> random.nextInt(20) == 0 ? "" + n : DAYS.get(n);
    return switch (random.nextInt(4)) {
      case 0 -> day.apply(random.nextInt(7)) + "#" + random.nextInt(1, 6);
      case 1 -> day.apply(random.nextInt(7)) + "L";
      default -> range(0, 7, day);
    };
  }

  private String list(Supplier<String> item) {
    return random.nextInt(4) == 0 ? item.get() + "," + item.get() : item.get();
  }

  private String range(int min, int max, IntFunction<String> name) {
    int from = random.nextInt(min, max + 1);
    String range = name.apply(from) + "-" + name.apply(random.nextInt(from, max + 1));
    String step = "/" + random.nextInt(1, max + 1);
    return switch (random.nextInt(9)) {
      case 0, 1 -> "*";
      case 2 -> (random.nextBoolean() ? "*" : name.apply(from)) + step;
      case 3 -> range + step;
      case 4, 5 -> range;
      default -> name.apply(from);
    };
  }
}
