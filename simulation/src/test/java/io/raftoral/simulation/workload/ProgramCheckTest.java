package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workload.ProgramCheck.ExternalInputs;
import io.raftoral.simulation.workload.ProgramCheck.Finished;
import io.raftoral.simulation.workload.ProgramCheck.Origin;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@link ProgramCheck} with fixed journals. {@link Program} explains the letters of the
 * programs.
 */
class ProgramCheckTest {
  private static final Instant TIME = Instant.EPOCH;

  private static @Nullable String check(
      String program, RunStatus status, boolean stopped, HistoryEntry... journal) {
    RunSummary summary = summary(status, journal.length);
    return ProgramCheck.check(
        new Finished(summary, program, List.of(journal)),
        program,
        new ExternalInputs(stopped, false, Map.of(), Origin.NONE, ProgramCheck.Sent.NOTHING),
        new EffectLedger.Seen(Map.of()));
  }

  private static RunSummary summary(RunStatus status, long checkpoints) {
    return new RunSummary("w1", 1, Program.TYPE, 1, status, TIME, TIME, checkpoints, null, 0);
  }

  private static HistoryEntry signal(long position, String name, String value) {
    return new HistoryEntry("", position, TIME, "signal", name, value, 1, "", "");
  }

  private static HistoryEntry entry(long position, String kind, String value) {
    return new HistoryEntry("", position, TIME, kind, "", value, 1, "", "");
  }

  @Test
  void aQueuedMessageMayBeHandledBeforeTheCodeResumesFromAReceive() {
    long handled = Program.see(0, "7");
    Finished run =
        new Finished(
            summary(RunStatus.COMPLETED, 5),
            "S",
            List.of(
                signal(1, Program.SIGNAL, "1"),
                signal(2, Program.NOTE, "7"),
                entry(3, "assign", "" + handled),
                entry(4, "timer-fired", TIME.toString()),
                entry(5, "completed", "" + Program.see(handled, "1"))));
    ExternalInputs inputs =
        new ExternalInputs(false, false, Map.of(), Origin.NONE, ProgramCheck.Sent.NOTHING);

    assertThat(ProgramCheck.check(run, "S", inputs, new EffectLedger.Seen(Map.of()))).isNull();
  }

  /** Each step of a journal starts with the number of its branch. */
  @ParameterizedTest
  @CsvSource({
    "race, <|[a]a>, 0end 1assign 1effect 1throw, true",
    "race, <|[a]a>, 0end 1assign 1assign 1end, false",
    "race, <|[]a>, 0end 1effect 1throw, true",
    "race, <|[]a>, 0end 1assign 1end, false",
    "race, <m[]a|>, 1end 0effect 0effect 0throw, true",
    "race, <m|[a]m>, 1assign 0effect 0end 1effect 1end, true",
    "race, <m|[]mm>, 0effect 0end 1effect 1cancel 1throw, true",
    "race, <S|[a]m>, 1assign 0signal 0end 1cancel 1throw, true",
    "race, <S|[a]m>, 0signal 0end 1assign 1cancel 1throw, false",
    "any, {|[a]a}, 0end 1assign 1effect 1throw, true",
    "any, {!|[a]a}, 0throw 1assign 1assign 1end, true",
    "all, (|[a]a), 0end 1assign 1assign 1end, true",
    "all, (!|[a]a), 0throw 1assign 1effect 1throw, true"
  })
  void aSagaThatEndsAfterItsBranchHasLostCompensates(
      String join, String program, String steps, boolean isValid) {
    List<HistoryEntry> journal = new ArrayList<>();
    journal.add(entry(1, "fork-" + join, "2 branches"));
    for (String step : steps.split(" ", -1)) {
      String kind = step.substring(1);
      String value =
          Map.of("end", "null", "assign", "0", "signal", "1", "effect", Program.UNKNOWN)
              .getOrDefault(kind, "cancelled");
      journal.add(
          new HistoryEntry(
              "1." + step.charAt(0) + ".",
              journal.size() + 1L,
              TIME,
              Set.of("end", "throw").contains(kind) ? "branch-end" : kind,
              kind.equals("signal") ? Program.SIGNAL : "",
              value,
              1,
              "",
              ""));
    }
    journal.add(entry(journal.size() + 1L, "terminated", ""));
    RunSummary summary = summary(RunStatus.TERMINATED, journal.size());

    String violation =
        ProgramCheck.check(
            new Finished(summary, program, journal),
            program,
            new ExternalInputs(true, false, Map.of(), Origin.NONE, ProgramCheck.Sent.NOTHING),
            new EffectLedger.Seen(Map.of()));

    if (isValid) {
      assertThat(violation).isNull();
    } else {
      assertThat(violation).containsPattern("^position 1.1.[345] holds");
    }
  }

  /** A branch {@code !} fails at once, and a branch {@code S} waits until it is cancelled. */
  @ParameterizedTest
  @CsvSource({"{!|S}, cancelled", "{S|!}, cancelled", "{!|S|!}, cancelled", "{!|!}, failed"})
  void aCancelledAnyThrowsTheCancellationEvenIfItsFirstBranchFailed(String program, String end) {
    String otherEnd = end.equals("failed") ? "cancelled" : "failed";

    assertThat(checkCancelledAny(program, end)).isNull();
    assertThat(checkCancelledAny(program, otherEnd))
        .contains("holds \"" + otherEnd + "\", not \"" + end + '"');
  }

  private static @Nullable String checkCancelledAny(String program, String end) {
    List<String> parts = Program.Block.at(program, 0).parts();
    List<HistoryEntry> journal = new ArrayList<>();
    journal.add(entry(1, "fork-any", parts.size() + " branches"));
    for (int i = 0; i < parts.size(); i++) {
      for (String kind :
          parts.get(i).equals("S") ? List.of("cancel", "branch-end") : List.of("branch-end")) {
        journal.add(
            new HistoryEntry("1." + i + ".", journal.size() + 1L, TIME, kind, "", "", 1, "", ""));
      }
    }
    journal.add(entry(journal.size() + 1L, "join", "all"));
    journal.add(entry(journal.size() + 1L, end, ""));
    RunStatus status = end.equals("failed") ? RunStatus.FAILED : RunStatus.CANCELLED;
    RunSummary summary = summary(status, journal.size());
    return ProgramCheck.check(
        new Finished(summary, program, journal),
        program,
        new ExternalInputs(false, true, Map.of(), Origin.NONE, ProgramCheck.Sent.NOTHING),
        new EffectLedger.Seen(Map.of()));
  }

  /** A handler runs during the sleep, before the branch reads the length, or after that. */
  @ParameterizedTest
  @CsvSource({
    "timer-set signal assign branch-end timer-fired fork-all now, 6",
    "timer-set timer-fired fork-all signal assign branch-end now, 6",
    "timer-set timer-fired fork-all now signal assign branch-end, 4"
  })
  void theJournalLengthInABranchOmitsEarlierEndsOfHandlers(String kinds, long length) {
    assertThat(checkLengthInBranch(kinds, length)).isNull();
    assertThat(checkLengthInBranch(kinds, length + 1)).contains("its observed hash is");
    assertThat(checkLengthInBranch(kinds, length - 1)).contains("its observed hash is");
  }

  private static @Nullable String checkLengthInBranch(String kinds, long length) {
    List<String> order = List.of(kinds.split(" ", -1));
    String branch = order.indexOf("fork-all") + 1 + ".0.";
    long handled = Program.see(0, "7");
    long atFork = order.indexOf("signal") < order.indexOf("fork-all") ? handled : 0;
    List<HistoryEntry> journal = new ArrayList<>();
    for (String kind : order) {
      String value =
          Map.of("signal", "7", "assign", "" + handled, "branch-end", "null")
              .getOrDefault(kind, TIME.plus(Program.LONG_SLEEP).toString());
      journal.add(
          new HistoryEntry(
              kind.equals("now") ? branch : "",
              journal.size() + 1L,
              TIME,
              kind,
              "",
              value,
              1,
              "",
              ""));
    }
    journal.add(new HistoryEntry(branch, 8, TIME, "branch-end", "", "null", 1, "", ""));
    journal.add(entry(9, "join", "all"));
    journal.add(
        entry(10, "completed", "" + Program.see(handled, "" + Program.see(atFork, "" + length))));
    RunSummary summary = summary(RunStatus.COMPLETED, journal.size());
    return ProgramCheck.check(
        new Finished(summary, "T(j)", journal),
        "T(j)",
        new ExternalInputs(false, false, Map.of(), Origin.NONE, ProgramCheck.Sent.NOTHING),
        new EffectLedger.Seen(Map.of()));
  }

  @Test
  void aRunMustReturnTheHashOfItsObservedValues() {
    assertThat(
            check(
                "a",
                RunStatus.COMPLETED,
                false,
                entry(1, "assign", "0"),
                entry(2, "completed", "0")))
        .isNull();
    assertThat(
            check(
                "a",
                RunStatus.COMPLETED,
                false,
                entry(1, "assign", "0"),
                entry(2, "completed", "1")))
        .contains("returns 1, but its observed hash is 0");
  }

  @Test
  void aRunMayBeTerminatedAfterItHasThrownAndBeforeThatIsCommitted() {
    assertThat(check("!", RunStatus.TERMINATED, true, entry(1, "terminated", ""))).isNull();
    assertThat(check("~a", RunStatus.TERMINATED, true, entry(1, "terminated", ""))).isNull();
    assertThat(check("!", RunStatus.TERMINATED, false, entry(1, "terminated", "")))
        .contains("without a request");
  }

  @Test
  void aRunMayTimeOutWhileACancelledBranchIsStillRunning() {
    HistoryEntry cancel = new HistoryEntry("1.0.", 2, TIME, "cancel", "", "", 1, "", "");
    assertThat(
            check(
                "(m)",
                RunStatus.TIMED_OUT,
                true,
                entry(1, "fork-all", "1 branches"),
                cancel,
                entry(3, "timed-out", "")))
        .isNull();
  }

  /**
   * Checks a run that sleeps and then assigns, and never observes the request at log index {@code
   * requestedAt}. Its timer is set at index 10 and fires at index 20.
   */
  private static @Nullable String checkSleepingRun(String requestId, long requestedAt) {
    return checkSleepingRun(requestId, requestedAt, 0);
  }

  private static @Nullable String checkSleepingRun(
      String requestId, long requestedAt, long arrivedMs) {
    LogOrder order = new LogOrder();
    order.advanceClock(arrivedMs);
    order.started("w1", 5);
    order.filled(1, 1, 1, 10);
    order.filled(1, 2, 1, 20);
    order.requested("w1", requestId, requestedAt);
    HistoryEntry[] journal = {
      entry(1, "timer-set", "1970-01-01T00:00:01Z"),
          entry(2, "timer-fired", "1970-01-01T00:00:01Z"),
      entry(3, "assign", "0"), entry(4, "completed", "0")
    };
    RunSummary summary = summary(RunStatus.COMPLETED, journal.length);
    ExternalInputs inputs =
        new ExternalInputs(false, true, Map.of(), Origin.NONE, new ProgramCheck.Sent(order, "w1"));
    return ProgramCheck.check(
        new Finished(summary, "ta", List.of(journal)),
        "ta",
        inputs,
        new EffectLedger.Seen(Map.of()));
  }

  @Test
  void aRequestAcceptedBeforeSuspensionMustBeDelivered() {
    assertThat(checkSleepingRun("end", 7))
        .contains("request end was accepted at index 7 but not delivered at position 2");
    assertThat(checkSleepingRun("u1", 7))
        .contains("request u1 was accepted at index 7 but not delivered at position 2");
    assertThat(checkSleepingRun("end", 15))
        .as("the request may have arrived after the wait")
        .isNull();
    assertThat(checkSleepingRun("end", 3)).as("the request belongs to the previous run").isNull();
  }

  @Test
  void aTimerPrecedesOnlyTheMessagesThatArriveAfterItsDeadline() {
    assertThat(checkSleepingRun("u1", 7, 1_000)).contains("request u1 was accepted at index 7");
    assertThat(checkSleepingRun("u1", 7, 1_001)).isNull();
    assertThat(checkSleepingRun("end", 7, 1_001)).contains("request end was accepted at index 7");
  }

  /** Checks a run that compensates a saga, and never observes a request that precedes that. */
  private static @Nullable String checkCompensatingRun(String requestId, boolean thenSleeps) {
    LogOrder order = new LogOrder();
    order.started("w1", 5);
    order.requested("w1", requestId, 7);
    order.filled(1, 1, 5, 10);
    String timeout = "java.util.concurrent.TimeoutException: no outcome";
    String due = TIME.plusSeconds(2).toString();
    List<HistoryEntry> journal = new ArrayList<>();
    journal.add(entry(1, "assign", "0"));
    journal.add(entry(2, "effect", timeout));
    if (thenSleeps) {
      journal.addAll(List.of(entry(3, "timer-set", due), entry(4, "timer-fired", due)));
    }
    journal.add(entry(journal.size() + 1, "failed", ""));
    String program = thenSleeps ? "[a!]T!" : "[a!]!";
    return ProgramCheck.check(
        new Finished(summary(RunStatus.FAILED, journal.size()), program, journal),
        program,
        new ExternalInputs(false, false, Map.of(), Origin.NONE, new ProgramCheck.Sent(order, "w1")),
        new EffectLedger.Seen(Map.of()));
  }

  @Test
  void onlyUpdatesWaitDuringACompensationAndOnlyUntilTheCodeCarriesOn() {
    assertThat(checkCompensatingRun("u1", false)).isNull();
    assertThat(checkCompensatingRun("u1", true)).contains("not delivered at position 4");
    assertThat(checkCompensatingRun("n1", false)).contains("not delivered at position 2");
  }

  @Test
  void aMessageArrivingDuringAnEffectMayBeDeliveredAfterIt() {
    LogOrder order = new LogOrder();
    order.started("w1", 5);
    order.filled(1, 1, 2, 10);
    order.filled(1, 3, 1, 30);
    order.requested("w1", "n1", 7);
    order.requested("w1", "n2", 9);
    long hashAfterSignal = Program.see(0, "1");
    HistoryEntry[] journal = {
      signal(1, Program.NOTE, "1"),
      entry(2, "assign", "" + hashAfterSignal),
      entry(3, "effect", "java.util.concurrent.TimeoutException: no outcome"),
      entry(4, "completed", "" + Program.see(hashAfterSignal, Program.FAILED))
    };
    RunSummary summary = summary(RunStatus.COMPLETED, journal.length);
    ExternalInputs inputs =
        new ExternalInputs(false, false, Map.of(), Origin.NONE, new ProgramCheck.Sent(order, "w1"));
    assertThat(
            ProgramCheck.check(
                new Finished(summary, "x", List.of(journal)),
                "x",
                inputs,
                new EffectLedger.Seen(Map.of())))
        .isNull();
  }

  /**
   * Checks a run that receives the second request of a kind, and nothing in its next wait. The
   * first request went to a deleted run with the same ID.
   */
  private static @Nullable String checkRunWithOnlySecondRequest(
      String program, String requestId, HistoryEntry... received) {
    LogOrder order = new LogOrder();
    order.requested("w1", requestId + 1, 3);
    order.started("w1", 5);
    order.requested("w1", requestId + 2, 7);
    order.filled(1, 1, received.length, 10);
    order.filled(1, received.length + 1, 1, 20);
    List<HistoryEntry> journal = new ArrayList<>(List.of(received));
    long hash = Program.see(0, "2");
    if (program.startsWith("s")) {
      journal.add(entry(received.length + 1, "timer-set", "1970-01-01T00:00:10Z"));
      journal.add(entry(received.length + 2, "timer-fired", "1970-01-01T00:00:10Z"));
      hash = Program.see(hash, "" + Program.NOTHING);
      order.filled(1, received.length + 2, 1, 30);
    } else {
      journal.add(entry(received.length + 1, "timer-fired", "1970-01-01T00:00:01Z"));
    }
    journal.add(entry(journal.size() + 1, "completed", "" + hash));
    RunSummary summary = summary(RunStatus.COMPLETED, journal.size());
    ExternalInputs inputs =
        new ExternalInputs(false, false, Map.of(), Origin.NONE, new ProgramCheck.Sent(order, "w1"));
    return ProgramCheck.check(
        new Finished(summary, program, journal), program, inputs, new EffectLedger.Seen(Map.of()));
  }

  @Test
  void aMessageDeliveredToAnEarlierRunIsNotReportedAsLost() {
    HistoryEntry timer = entry(1, "timer-set", "1970-01-01T00:00:01Z");
    String hash = "" + Program.see(0, "2");
    assertThat(
            checkRunWithOnlySecondRequest(
                "t",
                "u",
                timer,
                entry(2, "update", "2"),
                entry(3, "assign", hash),
                entry(4, "answer", hash)))
        .isNull();
    assertThat(
            checkRunWithOnlySecondRequest(
                "t", "n", timer, signal(2, Program.NOTE, "2"), entry(3, "assign", hash)))
        .isNull();
    assertThat(
            checkRunWithOnlySecondRequest(
                "ss",
                "s",
                entry(1, "timer-set", "1970-01-01T00:00:10Z"),
                signal(2, Program.SIGNAL, "2")))
        .isNull();
  }
}
