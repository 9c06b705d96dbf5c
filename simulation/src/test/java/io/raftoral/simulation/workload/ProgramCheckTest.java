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

class ProgramCheckTest {
  private static final Instant TIME = Instant.EPOCH;

  private static @Nullable String check(
      String program, RunStatus status, boolean stopped, HistoryEntry... journal) {
    RunSummary summary =
        new RunSummary("w1", 1, Program.TYPE, 1, status, TIME, TIME, journal.length);
    return ProgramCheck.check(
        new Finished(summary, program, List.of(journal)),
        program,
        new ExternalInputs(stopped, false, Map.of(), Origin.NONE, ProgramCheck.Sent.NOTHING),
        new EffectLedger.Seen(Set.of()));
  }

  private static HistoryEntry entry(long position, String kind, String value) {
    return new HistoryEntry("", position, TIME, kind, "", value, 1);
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
    HistoryEntry cancel = new HistoryEntry("1.0.", 1, TIME, "cancel", "", "", 1);
    assertThat(
            check(
                "m",
                RunStatus.TIMED_OUT,
                true,
                entry(1, "fork-all", "1 branches"),
                cancel,
                entry(2, "timed-out", "")))
        .isNull();
  }

  /** A run of {@code ta} whose positions were filled at indexes 10, 20 and so on. */
  private static @Nullable String sleeper(String requestId, long requestedAt) {
    LogOrder order = new LogOrder();
    order.started("w1", 5);
    order.filled(1, "", 1, 1, 10);
    order.filled(1, "", 2, 1, 20);
    order.requested("w1", requestId, requestedAt);
    HistoryEntry[] journal = {
      entry(1, "timer-set", "1970-01-01T00:00:01Z"),
          entry(2, "timer-fired", "1970-01-01T00:00:01Z"),
      entry(3, "assign", "0"), entry(4, "completed", "0")
    };
    RunSummary summary =
        new RunSummary("w1", 1, Program.TYPE, 1, RunStatus.COMPLETED, TIME, TIME, journal.length);
    ExternalInputs asked =
        new ExternalInputs(false, true, Map.of(), Origin.NONE, new ProgramCheck.Sent(order, "w1"));
    return ProgramCheck.check(
        new Finished(summary, "ta", List.of(journal)),
        "ta",
        asked,
        new EffectLedger.Seen(Set.of()));
  }

  @Test
  void aRequestAcceptedBeforeSuspensionMustBeDelivered() {
    assertThat(sleeper("end", 7))
        .contains("request end was accepted at index 7 but not delivered at position 2");
    assertThat(sleeper("u1", 7))
        .contains("request u1 was accepted at index 7 but not delivered at position 2");
    assertThat(sleeper("end", 15)).as("the request may have arrived after the wait").isNull();
    assertThat(sleeper("end", 3)).as("the request belongs to the previous run").isNull();
  }

  @Test
  void aMessageArrivingDuringAnEffectMayBeDeliveredAfterIt() {
    LogOrder order = new LogOrder();
    order.started("w1", 5);
    order.filled(1, "", 1, 2, 10);
    order.filled(1, "", 3, 1, 30);
    order.requested("w1", "n1", 7);
    order.requested("w1", "n2", 9);
    long noted = Program.see(0, "1");
    HistoryEntry[] journal = {
      new HistoryEntry("", 1, TIME, "signal", Program.NOTE, "1", 1),
      entry(2, "assign", "" + noted),
      entry(3, "effect", "java.util.concurrent.TimeoutException: no outcome"),
      entry(4, "completed", "" + Program.see(noted, Program.FAILED))
    };
    RunSummary summary =
        new RunSummary("w1", 1, Program.TYPE, 1, RunStatus.COMPLETED, TIME, TIME, journal.length);
    ExternalInputs asked =
        new ExternalInputs(false, false, Map.of(), Origin.NONE, new ProgramCheck.Sent(order, "w1"));
    assertThat(
            ProgramCheck.check(
                new Finished(summary, "x", List.of(journal)),
                "x",
                asked,
                new EffectLedger.Seen(Set.of())))
        .isNull();
  }

  /**
   * A run that receives the second request of a kind, and nothing in its next wait. The first
   * request went to a deleted run with the same ID.
   */
  private static @Nullable String secondAlone(
      String program, String requestId, HistoryEntry... received) {
    LogOrder order = new LogOrder();
    order.requested("w1", requestId + 1, 3);
    order.started("w1", 5);
    order.requested("w1", requestId + 2, 7);
    order.filled(1, "", 1, received.length, 10);
    order.filled(1, "", received.length + 1, 1, 20);
    List<HistoryEntry> journal = new ArrayList<>(List.of(received));
    long seen = Program.see(0, "2");
    if (program.startsWith("s")) {
      journal.add(entry(received.length + 1, "timer-set", "1970-01-01T00:00:10Z"));
      journal.add(entry(received.length + 2, "timer-fired", "1970-01-01T00:00:10Z"));
      seen = Program.see(seen, "" + Program.NOTHING);
      order.filled(1, "", received.length + 2, 1, 30);
    } else {
      journal.add(entry(received.length + 1, "timer-fired", "1970-01-01T00:00:01Z"));
    }
    journal.add(entry(journal.size() + 1, "completed", "" + seen));
    RunSummary summary =
        new RunSummary("w1", 1, Program.TYPE, 1, RunStatus.COMPLETED, TIME, TIME, journal.size());
    ExternalInputs asked =
        new ExternalInputs(false, false, Map.of(), Origin.NONE, new ProgramCheck.Sent(order, "w1"));
    return ProgramCheck.check(
        new Finished(summary, program, journal), program, asked, new EffectLedger.Seen(Set.of()));
  }

  @Test
  void aMessageDeliveredToAnEarlierRunIsNotReportedAsLost() {
    HistoryEntry timer = entry(1, "timer-set", "1970-01-01T00:00:01Z");
    String seen = "" + Program.see(0, "2");
    assertThat(
            secondAlone(
                "t",
                "u",
                timer,
                entry(2, "update", "2"),
                entry(3, "assign", seen),
                entry(4, "answer", seen)))
        .isNull();
    assertThat(
            secondAlone(
                "t",
                "n",
                timer,
                new HistoryEntry("", 2, TIME, "signal", Program.NOTE, "2", 1),
                entry(3, "assign", seen)))
        .isNull();
    assertThat(
            secondAlone(
                "ss",
                "s",
                entry(1, "timer-set", "1970-01-01T00:00:10Z"),
                new HistoryEntry("", 2, TIME, "signal", Program.SIGNAL, "2", 1)))
        .isNull();
  }
}
