package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.console.Timeline.Bar;
import io.raftoral.console.Timeline.TimelineView;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how the timeline derives start times from a journal, which records only end times. */
class TimelineTest {
  private static final Instant START = Instant.parse("2027-01-31T05:00:00Z");

  private static Instant at(int second) {
    return START.plusSeconds(second);
  }

  private static HistoryEntry entry(
      String branch, long position, int second, String kind, String name, String value) {
    return new HistoryEntry(branch, position, at(second), kind, name, value, 1, "", "");
  }

  private static TimelineView timeline(
      @Nullable Instant endTime, int limit, HistoryEntry... journal) {
    return searchTimeline("", endTime, limit, journal);
  }

  private static TimelineView searchTimeline(
      String searchText, @Nullable Instant endTime, int limit, HistoryEntry... journal) {
    RunStatus status = endTime == null ? RunStatus.RUNNING : RunStatus.COMPLETED;
    RunSummary run =
        new RunSummary("w", 1, "type", 1, status, START, endTime, journal.length, null, 0);
    Timeline timeline =
        new Timeline(
            run, journal[0].time().isBefore(START) ? at(-100) : START, at(100), limit, searchText);
    List.of(journal).forEach(timeline::add);
    return timeline.view(List.of());
  }

  private static List<String> describe(TimelineView view) {
    return view.bars().stream().map(TimelineTest::describe).toList();
  }

  private static String describe(Bar bar) {
    Instant to = bar.to();
    String times =
        (bar.from().getEpochSecond() - START.getEpochSecond())
            + "-"
            + (to == null ? "" : to.getEpochSecond() - START.getEpochSecond());
    return (bar.kind().word() + " " + bar.name()).strip() + " " + times + " " + bar.state().word();
  }

  @Test
  void anEffectsBarStartsAtThePreviousEntryAndSpansAllAttempts() {
    TimelineView view =
        timeline(
            at(20),
            100,
            entry("", 1, 1, "assign", "state", "1"),
            entry(
                "",
                2,
                3,
                "effect",
                "charge",
                "java.io.IOException: busy\n\tat Bank.post(Bank.java:1)"),
            entry("", 3, 3, "timer-set", "", "2027-01-31T05:00:05Z"),
            entry("", 4, 5, "timer-fired", "", "2027-01-31T05:00:05Z"),
            entry("", 5, 9, "effect", "charge", "\"receipt\""),
            entry("", 6, 9, "timer-set", "", "2027-01-31T05:00:15Z"),
            entry("", 7, 15, "timer-fired", "", "2027-01-31T05:00:15Z"));
    assertThat(describe(view))
        .containsExactlyInAnyOrder(
            "effect charge 1-9 done",
            "attempt charge 1-3 failed",
            "attempt charge 5-9 done",
            "timer 9-15 done");
  }

  @Test
  void stepsKeptByARestartKeepTheirTimesAndTheNextStartsWithTheNewRun() {
    TimelineView view =
        timeline(
            at(20),
            100,
            entry("", 1, -95, "effect", "reserve", "1"),
            entry("", 2, -90, "effect", "charge", "1"),
            entry("", 3, 4, "effect", "ship", "1"));
    assertThat(describe(view))
        .containsExactly(
            "effect reserve -100--95 done", "effect charge -95--90 done", "effect ship 0-4 done");
    assertThat(view.from()).isEqualTo(at(-100));
  }

  @Test
  void anOwnerChangeIsTheEarliestEntryOfANewEpochInAnyBranch() {
    TimelineView view =
        timeline(
            null,
            100,
            inEpoch(2, "", 1),
            inEpoch(5, "", 9),
            inEpoch(2, "1.0.", 2),
            inEpoch(5, "1.0.", 7));
    assertThat(view.ownerChanges()).containsExactly(at(7));
  }

  @Test
  void restartingARunIsNotAnOwnerChange() {
    assertThat(timeline(null, 100, inEpoch(2, "", -5), inEpoch(5, "", 1)).ownerChanges()).isEmpty();
  }

  @Test
  void terminatingARunIsNotAnOwnerChange() {
    assertThat(
            timeline(at(2), 100, inEpoch(5, "", 1), entry("", 2, 2, "terminated", "", ""))
                .ownerChanges())
        .isEmpty();
  }

  @Test
  void onlyTheLatestOwnerChangesAreKept() {
    HistoryEntry[] journal =
        IntStream.rangeClosed(1, 50).mapToObj(i -> inEpoch(i, "", i)).toArray(HistoryEntry[]::new);
    assertThat(timeline(null, 100, journal).ownerChanges())
        .hasSize(20)
        .startsWith(at(31))
        .endsWith(at(50));
  }

  private static HistoryEntry inEpoch(long epoch, String branch, int second) {
    return new HistoryEntry(branch, 1, at(second), "assign", "state", "1", epoch, "", "");
  }

  @Test
  void branchesAndChildrenThatHaveNotEndedAreOpen() {
    TimelineView view =
        timeline(
            null,
            100,
            entry("", 1, 1, "child-start", "part-1", "1"),
            entry("", 2, 2, "fork-all", "", "2 branches"),
            entry("2.0.", 1, 4, "effect", "hotel", "1"),
            entry("2.0.", 2, 5, "branch-end", "", "1"),
            entry("2.1.", 1, 3, "timer-set", "", "2027-01-31T06:00:00Z"));
    assertThat(describe(view))
        .containsExactlyInAnyOrder(
            "child part-1 1- open",
            "branch 2-5 done",
            "branch 2- open",
            "effect hotel 2-4 done",
            "timer 3- open");
  }

  @Test
  void aTruncatedTimelineKeepsTheFailedAndLongestBars() {
    TimelineView view =
        timeline(
            at(90),
            2,
            entry("", 1, 1, "effect", "quick", "1"),
            entry("", 2, 60, "effect", "slow", "1"),
            entry("", 3, 61, "effect", "bad", "java.lang.IllegalStateException: no"),
            entry("", 4, 62, "signal", "go", "1"));
    assertThat(describe(view)).containsExactly("effect slow 1-60 done", "effect bad 60-61 failed");
    assertThat(view.total()).isEqualTo(4);
    TimelineView searchResult =
        searchTimeline(
            "QUI",
            at(90),
            1,
            entry("", 1, 1, "effect", "quick", "1"),
            entry("", 2, 60, "effect", "slow", "1"));
    assertThat(describe(searchResult)).containsExactly("effect quick 0-1 done");
  }

  @Test
  void handlerStartsAtItsMessageAndUnstartedItemsHaveNoBar() {
    TimelineView view =
        timeline(
            null,
            100,
            entry("", 1, 1, "fork-all", "", "3 branches"),
            entry("", 2, 4, "update", "upgrade", "null"),
            entry("2.0.", 3, 6, "effect", "charge", "1"),
            entry("1.0.", 4, 7, "branch-end", "", "java.lang.IllegalStateException"),
            entry("", 5, 7, "join", "", "branch 0"));
    assertThat(describe(view))
        .containsExactlyInAnyOrder(
            "signal upgrade 1-4 done", "effect charge 4-6 done", "branch 1-7 failed");
  }
}
