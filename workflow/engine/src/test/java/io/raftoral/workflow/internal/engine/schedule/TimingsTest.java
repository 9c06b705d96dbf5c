package io.raftoral.workflow.internal.engine.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.ScheduleWindow;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the fire times of interval and cron schedules, including daylight saving changes. */
class TimingsTest {
  private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

  private static Schedule schedule(ScheduleTiming timing) {
    return new Schedule(
        "s",
        "t",
        new byte[0],
        timing,
        OverlapPolicy.SKIP,
        1_000,
        Map.of(),
        0,
        Schedule.Progress.NONE);
  }

  private static long nextMs(ScheduleTiming timing, long afterMs) {
    return Timings.next(schedule(timing), afterMs);
  }

  private static List<Long> between(ScheduleTiming timing, long fromMs, long toMs, int max) {
    return Timings.between(schedule(timing), fromMs, toMs, max);
  }

  private static List<String> next(ScheduleTiming timing, String from, int times) {
    List<String> all = new ArrayList<>();
    long last = Instant.parse(from).toEpochMilli();
    for (int i = 0; i < times; i++) {
      last = nextMs(timing, last);
      all.add(Instant.ofEpochMilli(last).toString());
    }
    return all;
  }

  @Test
  void anIntervalIsDueAtMultiplesOfItself() {
    assertThat(next(ScheduleTiming.every(Duration.ofHours(1)), "2026-01-01T10:17:00Z", 2))
        .containsExactly("2026-01-01T11:00:00Z", "2026-01-01T12:00:00Z");
    assertThat(next(ScheduleTiming.every(Duration.ofHours(1)), "2026-01-01T11:00:00Z", 1))
        .as("the next fire time is strictly after the given time")
        .containsExactly("2026-01-01T12:00:00Z");
  }

  @Test
  void theMissedTimesOfAnIntervalAreThoseBetweenItsStartAndEnd() {
    Random random = new Random(1);
    for (int i = 0; i < 1_000; i++) {
      int period = random.nextInt(1, 9);
      int start = random.nextInt(30);
      int end = random.nextInt(60);
      int after = random.nextInt(30);
      int to = random.nextInt(60);
      Schedule schedule =
          schedule(ScheduleTiming.every(Duration.ofSeconds(period)))
              .withWindow(
                  new ScheduleWindow(Instant.ofEpochSecond(start), Instant.ofEpochSecond(end)));
      int[] missed =
          IntStream.iterate(start, time -> time < end && time <= to, time -> time + period)
              .filter(time -> time > after)
              .toArray();

      assertThat(Timings.countSkipped(schedule, after * 1_000L, to * 1_000L))
          .isEqualTo(
              new Timings.SkippedTimes(
                  missed.length, IntStream.of(missed).max().orElse(after) * 1_000L));
    }
  }

  @Test
  void theLocalTimeIsKeptAcrossDaylightSavingChanges() {
    ScheduleTiming morning = ScheduleTiming.cron("0 7 * * *", BERLIN);
    assertThat(next(morning, "2026-03-27T12:00:00Z", 3))
        .containsExactly("2026-03-28T06:00:00Z", "2026-03-29T05:00:00Z", "2026-03-30T05:00:00Z");
  }

  @Test
  void anHourThatIsRepeatedCountsOnceForADailyTimeAndTwiceForAnHourlyOne() {
    assertThat(next(ScheduleTiming.cron("30 2 * * *", BERLIN), "2026-10-24T12:00:00Z", 2))
        .containsExactly("2026-10-25T00:30:00Z", "2026-10-26T01:30:00Z");
    assertThat(next(ScheduleTiming.cron("0 * * * *", BERLIN), "2026-10-24T23:30:00Z", 4))
        .containsExactly(
            "2026-10-25T00:00:00Z",
            "2026-10-25T01:00:00Z",
            "2026-10-25T02:00:00Z",
            "2026-10-25T03:00:00Z");
  }

  @Test
  void timesInADaylightSavingGapFireOnceAtItsEnd() {
    assertThat(next(ScheduleTiming.cron("30 2 * * *", BERLIN), "2026-03-28T12:00:00Z", 2))
        .containsExactly("2026-03-29T01:00:00Z", "2026-03-30T00:30:00Z");
    assertThat(next(ScheduleTiming.cron("0,10,20 2,3 * * *", BERLIN), "2026-03-28T12:00:00Z", 3))
        .as("the end of the gap is also a regular fire time, and fires once")
        .containsExactly("2026-03-29T01:00:00Z", "2026-03-29T01:10:00Z", "2026-03-29T01:20:00Z");
  }

  @Test
  void aDailyScheduleFiresInZonesThatSkipMidnightOrAWholeDay() {
    assertThat(
            next(
                ScheduleTiming.cron("@daily", ZoneId.of("America/Santiago")),
                "2026-09-05T12:00:00Z",
                2))
        .containsExactly("2026-09-06T04:00:00Z", "2026-09-07T03:00:00Z");
    assertThat(
            next(
                ScheduleTiming.cron("30 23 * * SAT", ZoneId.of("America/Nuuk")),
                "2026-03-28T12:00:00Z",
                2))
        .as("the hour before midnight is missing, and the end of the gap is on a Sunday")
        .containsExactly("2026-03-29T01:00:00Z", "2026-04-05T00:30:00Z");
    assertThat(
            next(
                ScheduleTiming.cron("0 12 * * *", ZoneId.of("Pacific/Apia")),
                "2011-12-29T12:00:00Z",
                3))
        .as("30 December was left out")
        .containsExactly("2011-12-29T22:00:00Z", "2011-12-30T10:00:00Z", "2011-12-30T22:00:00Z");
  }

  @Test
  void frequentSchedulesSkipTimesInADaylightSavingGap() {
    assertThat(next(ScheduleTiming.cron("*/20 2 * * *", BERLIN), "2026-03-28T12:00:00Z", 1))
        .containsExactly("2026-03-30T00:00:00Z");
    assertThat(next(ScheduleTiming.cron("30 0-23/2 * * *", BERLIN), "2026-03-29T00:00:00Z", 1))
        .containsExactly("2026-03-29T02:30:00Z");
    assertThat(next(ScheduleTiming.cron("30 * * * *", BERLIN), "2026-03-29T00:00:00Z", 2))
        .containsExactly("2026-03-29T00:30:00Z", "2026-03-29T01:30:00Z");
  }

  @Test
  @Tag("long")
  void aDailyScheduleFiresOncePerDayInEveryZone() {
    Instant from = Instant.parse("2025-01-01T12:00:00Z");
    Instant to = Instant.parse("2026-01-01T12:00:00Z");
    Map<Object, ZoneId> zonesByTransition = new HashMap<>();
    for (String name : ZoneId.getAvailableZoneIds()) {
      ZoneRules rules = ZoneId.of(name).getRules();
      ZoneOffsetTransition first = rules.nextTransition(from);
      if (first != null && first.getInstant().isBefore(to)) {
        zonesByTransition.put(List.of(first, rules.getOffset(to)), ZoneId.of(name));
      }
    }
    assertThat(zonesByTransition).hasSizeGreaterThan(10);
    for (ZoneId zone : zonesByTransition.values()) {
      for (String expression : List.of("0 0 * * *", "30 1 * * *", "15 2 * * *", "59 23 * * *")) {
        ScheduleTiming daily = ScheduleTiming.cron(expression, zone);
        assertThat(between(daily, from.toEpochMilli(), to.toEpochMilli(), 1000).size())
            .as("%s in %s", expression, zone)
            .isEqualTo(365);
      }
    }
  }

  @Test
  void cronMacrosAndDayNamesAreParsed() {
    assertThat(next(ScheduleTiming.cron("@daily", BERLIN), "2026-01-01T12:00:00Z", 1))
        .containsExactly("2026-01-01T23:00:00Z");
    assertThat(
            next(
                ScheduleTiming.cron("0 9 * * MON-FRI", ZoneId.of("UTC")),
                "2026-03-06T12:00:00Z",
                1))
        .containsExactly("2026-03-09T09:00:00Z");
  }

  @Test
  void aScheduleThatNeverFiresIsReported() {
    assertThat(nextMs(ScheduleTiming.cron("0 0 31 2 *", BERLIN), 0)).isEqualTo(Schedule.NEVER);
  }

  @Test
  void invalidTimingsAreRejectedWithTheReason() {
    assertThatThrownBy(() -> nextMs(ScheduleTiming.cron("61 * * * *", BERLIN), 0))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("61");
    assertThatThrownBy(() -> nextMs(new ScheduleTiming.Cron("* * * * *", "Mars/Olympus"), 0))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("Mars/Olympus");
    assertThatThrownBy(() -> between(ScheduleTiming.every(Duration.ofSeconds(1)), 0, 10_000, 5))
        .hasMessageContaining("more than 5 due times");
    assertThatThrownBy(() -> between(ScheduleTiming.every(Duration.ofHours(1)), 1, 10_000, 5))
        .hasMessageContaining("no due time");
  }
}
