package io.raftoral.simulation.junit;

import static java.time.temporal.ChronoUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.ScheduledRun;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which times start runs, and how a schedule reports the requested times that do not. */
class ScheduleTimesTest {
  private static final ScheduleTiming MINUTELY = ScheduleTiming.every(Duration.ofMinutes(1));
  private static final ScheduleTiming DAILY = ScheduleTiming.every(Duration.ofDays(1));
  private static final ScheduleOptions QUEUED =
      ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.SKIP).withQueue(QueueEntry.in("q"));

  /** Runs for the number of seconds in its input. */
  private static final WorkflowType<Integer, Integer> JOB =
      WorkflowType.of(
          "job",
          1,
          Integer.class,
          Integer.class,
          (run, seconds) -> {
            run.sleep(Duration.ofSeconds(seconds));
            return seconds;
          });

  private final VirtualCluster cluster = VirtualCluster.of(1).register(JOB).open();
  private final Schedules schedules = cluster.client().schedules();
  private final Instant today = cluster.now().truncatedTo(DAYS);

  @AfterEach
  void close() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aScheduleThatStartsNowRunsUntilItsEndAndCanStillBeSaved(boolean replaces) {
    if (replaces) {
      schedules.put("s", DAILY, JOB, 1, ScheduleOptions.DEFAULT);
    }
    cluster.advance(Duration.ofSeconds(7));
    Instant start = cluster.now().truncatedTo(ChronoUnit.MILLIS);
    ScheduleOptions options =
        ScheduleOptions.DEFAULT.withStart(start).withEnd(start.plus(Duration.ofMinutes(5)));
    cluster.advance(Duration.ofSeconds(1));

    schedules.put("s", MINUTELY, JOB, 1, options);
    cluster.advance(Duration.ofMinutes(10));
    String revision = described().revision();
    schedules.put("s", MINUTELY, JOB, 1, options);

    assertThat(described().ended())
        .extracting(run -> Duration.between(start, run.due()).toSeconds())
        .containsExactly(240L, 180L, 120L, 60L, 0L);
    assertThat(described().next()).isNull();
    assertThat(described().options()).isEqualTo(options);
    assertThat(described().revision()).isEqualTo(revision);

    schedules.put("s", MINUTELY, JOB, 1, options.withEnd(start.plus(Duration.ofMinutes(13))));
    assertThat(described().upcoming(9))
        .containsExactly(start.plusSeconds(11 * 60), start.plusSeconds(12 * 60));
  }

  @Test
  void anIntervalCountsFromItsStartAlsoAfterAPauseAndInABackfill() {
    Instant start = today.minus(20, DAYS).plusSeconds(9 * 3_600);
    schedules.put(
        "s",
        ScheduleTiming.every(Duration.ofDays(7)),
        JOB,
        1,
        ScheduleOptions.DEFAULT.withStart(start));
    schedules.pause("s");
    schedules.resume("s");
    assertThat(described().started()).isZero();
    assertThat(described().upcoming(2)).containsExactly(start.plus(21, DAYS), start.plus(28, DAYS));

    schedules.backfill("s", start.minus(70, DAYS), today);
    cluster.advance(Duration.ofMinutes(1));

    assertThat(described().ended())
        .extracting(ScheduledRun::due)
        .containsExactly(start.plus(14, DAYS), start.plus(7, DAYS), start);
    assertThatThrownBy(() -> schedules.backfill("s", start.minus(70, DAYS), start))
        .hasMessageContaining("it runs from " + start);
  }

  @Test
  void aScheduleThatHasEndedIsCreatedAndBackfilledUpToItsEnd() {
    schedules.put(
        "s",
        ScheduleTiming.cron("30 0 18 L * ?", ZoneId.of("Europe/Paris")),
        JOB,
        1,
        ScheduleOptions.DEFAULT.withEnd(Instant.parse("2020-04-15T00:00:00Z")));

    schedules.backfill("s", Instant.parse("2020-02-01T00:00:00Z"), today);
    cluster.advance(Duration.ofMinutes(1));

    assertThat(described().ended())
        .extracting(ScheduledRun::workflowId)
        .containsExactly("s@2020-03-31T16:00:30Z", "s@2020-02-29T17:00:30Z");
  }

  @Test
  void sixFieldsStartRunsBetweenFullMinutesOnceTheScheduleHasStarted() {
    Instant start = today.plus(2, DAYS);
    schedules.put(
        "s",
        ScheduleTiming.cron("*/20 * * * * *", ZoneId.of("UTC")),
        JOB,
        1,
        ScheduleOptions.DEFAULT.withStart(start));

    cluster.advance(Duration.between(cluster.now(), start).plusSeconds(50));

    assertThat(described().ended())
        .extracting(ScheduledRun::due)
        .containsExactly(start.plusSeconds(40), start.plusSeconds(20), start);
  }

  @Test
  void aStartAndAnEndWithoutADueTimeAreRefused() {
    ScheduleOptions backwards = ScheduleOptions.DEFAULT.withStart(today).withEnd(today);

    assertThatThrownBy(() -> schedules.put("s", DAILY, JOB, 1, backwards))
        .hasMessageContaining("never due")
        .hasMessageContaining("until " + today);
    assertThatThrownBy(() -> backwards.withEnd(Instant.MAX))
        .isInstanceOf(ConfigurationException.class);
    assertThat(
            backwards
                .withHeader("a", "b")
                .withRunTimeout(Duration.ofHours(1))
                .withCatchUp(Duration.ofHours(2)))
        .extracting(ScheduleOptions::start, ScheduleOptions::end)
        .containsExactly(today, today);
  }

  @Test
  void aBackfillThatOverflowsItsQueueWarnsUntilEveryTimeHasARun() {
    cluster.client().queues().put("q", QueueLimits.NONE.withRunning(1).withWaiting(10));
    schedules.put("s", DAILY, JOB, 1, QUEUED.withOverlap(OverlapPolicy.ALLOW));
    Instant from = today.minus(30, DAYS);

    for (int left = 20; left >= 0; left -= 10) {
      schedules.backfill("s", from, today);
      cluster.advance(Duration.ofMinutes(1));
      cluster.restartAll();
      assertThat(described().started()).isEqualTo(30 - left);
      if (left > 0) {
        assertWarns(
            "skipped %d due times from %s to %s, because queue \"q\""
                .formatted(left, today.minus(left, DAYS), today.minus(1, DAYS)));
      }
    }
    assertThat(schedules.warnings()).isEmpty();
  }

  @Test
  void bufferedTimesThatTheQueueRejectsLaterAreReported() {
    cluster.client().queues().put("q", QueueLimits.NONE);
    schedules.put("s", DAILY, JOB, 10, QUEUED);
    schedules.backfill("s", today.minus(5, DAYS), today);
    assertThat(schedules.warnings()).isEmpty();

    cluster.client().queues().drain("q");
    cluster.advance(Duration.ofMinutes(1));

    assertWarns("skipped 4 due times");
  }

  @Test
  void aRejectedTriggerIsReportedUntilARunStartsADayLater() {
    cluster.client().queues().put("q", QueueLimits.NONE);
    cluster.client().queues().drain("q");
    schedules.put("s", DAILY, JOB, 1, QUEUED);

    schedules.trigger("s");

    assertWarns("skipped 1 due time at");
    schedules.put("s", DAILY, JOB, 1, ScheduleOptions.DEFAULT);
    cluster.advance(Duration.ofDays(3));
    assertThat(schedules.warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"ALLOW, 1", "ALLOW, 10", "BUFFER_ALL, 10"})
  void aDeduplicatedTriggerIsNotReportedButABackfillIs(OverlapPolicy overlap, int capacity) {
    QueueEntry entry = QueueEntry.in("q").withDeduplicationKey("refresh");
    cluster.client().queues().put("q", QueueLimits.NONE.withWaiting(capacity));
    cluster.client().queues().pause("q");
    var _ = cluster.client().with(StartOptions.DEFAULT.withQueue(entry)).start(JOB, "holder", 1);
    schedules.put("s", DAILY, JOB, 1, QUEUED.withQueue(entry).withOverlap(overlap));

    schedules.trigger("s");
    assertThat(described().skipped()).isOne();
    assertThat(schedules.warnings()).isEmpty();

    schedules.backfill("s", today.minus(2, DAYS), today);
    assertWarns("skipped 2 due times");
  }

  @Test
  void aBufferedTriggerThatIsDeduplicatedLaterIsNotReported() {
    QueueEntry entry = QueueEntry.in("q").withDeduplicationKey("refresh");
    cluster.client().queues().put("q", QueueLimits.NONE);
    schedules.put("s", DAILY, JOB, 60, ScheduleOptions.DEFAULT);
    schedules.trigger("s");
    schedules.put("s", DAILY, JOB, 60, QUEUED.withQueue(entry));
    schedules.trigger("s");
    schedules.backfill("s", today.minus(2, DAYS), today);
    cluster.client().queues().pause("q");
    var _ = cluster.client().with(StartOptions.DEFAULT.withQueue(entry)).start(JOB, "holder", 1);

    cluster.advance(Duration.ofMinutes(2));

    assertThat(described().skipped()).isEqualTo(3);
    assertWarns("skipped 2 due times");
  }

  @Test
  void fullNamesAndAStepOfTheWholeFieldStartRuns() {
    ScheduleTiming timing = ScheduleTiming.cron("0/60 0 */24 ? * Friday", ZoneId.of("UTC"));
    schedules.put("s", timing, JOB, 1, ScheduleOptions.DEFAULT);
    Instant friday = Instant.parse("2026-01-02T00:00:00Z");

    assertThat(described().timing()).isEqualTo(timing);
    assertThat(described().upcoming(2)).containsExactly(friday, friday.plus(7, DAYS));
    cluster.advance(Duration.ofDays(2));
    assertThat(described().ended()).extracting(ScheduledRun::due).containsExactly(friday);
  }

  @Test
  void backfilledTimesThatCancelOtherReplacesAreReported() {
    schedules.put(
        "s", MINUTELY, JOB, 600, ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.CANCEL_OTHER));
    cluster.advance(Duration.ofMinutes(3));
    assertThat(schedules.warnings()).isEmpty();
    Instant from = today.minus(1, DAYS);

    schedules.backfill("s", from, from.plus(Duration.ofMinutes(5)));
    cluster.advance(Duration.ofMinutes(2));

    assertWarns("skipped 5 due times from " + from);
  }

  private ScheduleDescription described() {
    return schedules.describe("s");
  }

  private void assertWarns(String text) {
    assertThat(Objects.requireNonNull(schedules.warnings().get("s")))
        .singleElement()
        .asString()
        .contains(text);
  }
}
