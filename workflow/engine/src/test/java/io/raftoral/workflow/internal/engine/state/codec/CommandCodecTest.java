package io.raftoral.workflow.internal.engine.state.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.ScheduleSkips;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CommandCodecTest {
  private static final byte[] INPUT = {'1'};

  private static void assertRoundTrips(Command command) {
    assertThat(decodeAmongOthers(CommandCodec.encode(command))).isEqualTo(command);
  }

  private static Schedule schedule(
      ScheduleTiming timing, OverlapPolicy overlap, Schedule.Progress progress) {
    return new Schedule(
        "nightly", "report", INPUT, timing, overlap, 60_000, Map.of("tenant", "blue"), 5, progress);
  }

  @Test
  void schedulesRoundTrip() {
    ScheduleTiming cron = ScheduleTiming.cron("0 3 * * *", ZoneId.of("Europe/Berlin"));
    ScheduleTiming every = ScheduleTiming.every(Duration.ofMinutes(5));
    Schedule.Progress laterProgress =
        new Schedule.Progress(
            true,
            7,
            2,
            6,
            "nightly@x",
            4,
            3,
            List.of(1L, 2L),
            5,
            List.of(new Schedule.End(6, 8, RunStatus.TIMED_OUT)),
            ScheduleSkips.NONE);
    for (OverlapPolicy overlap : OverlapPolicy.values()) {
      assertRoundTrips(
          new Command.CreateSchedule(1, schedule(cron, overlap, Schedule.Progress.NONE), "r"));
      assertRoundTrips(new Command.CreateSchedule(1, schedule(every, overlap, laterProgress), "r"));
      assertRoundTrips(
          new Command.CreateSchedule(
              1, schedule(every, overlap, laterProgress), "r", true, "3f-1"));
    }
  }

  @Test
  void scheduleChangesRoundTrip() {
    for (Command.ScheduleAction action : Command.ScheduleAction.values()) {
      assertRoundTrips(
          new Command.ChangeSchedule(1, "nightly", "r", action, Schedule.NEVER, List.of(), 0, ""));
      assertRoundTrips(
          new Command.ChangeSchedule(1, "nightly", "r", action, 9, List.of(3L, 4L), 2, "3f-1"));
    }
    assertRoundTrips(new Command.ScheduleDue(1, "nightly", 8, 9, 2, 8, 0, false));
    assertRoundTrips(new Command.ScheduleDue(1, "nightly", 8, Schedule.NEVER, 2, 8, 0, false));
    assertRoundTrips(new Command.ScheduleDue(1, "nightly", 8, 19, 2, 17, 3, false));
    assertRoundTrips(new Command.ScheduleDue(1, "nightly", 8, 19, 2, 17, 3, true));
    assertRoundTrips(new Command.RetimeSchedule(1, "nightly", 8, 9));
    assertRoundTrips(new Command.RetimeSchedule(1, "nightly", 8, Schedule.NEVER));
  }

  @Test
  void restartsRoundTrip() {
    ByteString outcome = ByteString.copyFromUtf8("outcome");
    List<Command.Restart.BranchPrefix> parts =
        List.of(
            new Command.Restart.BranchPrefix(BranchPath.MAIN, List.of(outcome), List.of()),
            new Command.Restart.BranchPrefix(BranchPath.MAIN.child(3, 1), List.of(), List.of()));
    InboxEntry signal = new InboxEntry(1, "r", "go", INPUT, true, false, false);
    Command.Restart restart = new Command.Restart(1, "w", 7, 2, parts, List.of(signal), 3, "f");
    assertThat(decodeAmongOthers(CommandCodec.encode(restart)))
        .usingRecursiveComparison()
        .isEqualTo(restart);
  }

  @Test
  void progressRoundTrips() {
    Command.Progress progress =
        new Command.Progress(1, 2, 3, BranchPath.MAIN.child(3, 1), Epoch.of(4), 5, 6, INPUT);
    assertThat(decodeAmongOthers(CommandCodec.encode(progress)))
        .usingRecursiveComparison()
        .isEqualTo(progress);
  }

  @Test
  void announcementsAndRemovalsRoundTrip() {
    assertRoundTrips(
        new Command.Announce(
            1,
            new Command.NodeTypes(
                3, "n3", List.of(new TypeVersion("a", 1), new TypeVersion("b", 7))),
            "r"));
    assertRoundTrips(new Command.ScheduleDue(1, "nightly", 8, 9, 2, 8, 0, false));
    assertRoundTrips(
        new Command.RemoveFinished(
            1, 2, true, List.of(new Command.RunRef(4, 5)), List.of(new Command.RunRef(6, 7))));
  }

  @Test
  void permitCommandsRoundTrip() {
    Holder holder = new Holder(3, 1L << 40);
    assertRoundTrips(
        new Command.RequestPermit(
            1,
            holder,
            7,
            QueueEntry.in("bank").withKey("k"),
            new Command.RunRef(4, 5),
            "charge",
            List.of(5L, 6L)));
    assertRoundTrips(new Command.ReleasePermits(1, holder, List.of(7L, 8L)));
    assertRoundTrips(
        new Command.TransferPermit(1, holder, 7, new Command.RunRef(5, 9), "charge", 12));
    assertRoundTrips(new Command.RenewPermits(1, holder));
    assertRoundTrips(new Command.RevokePermits(1, List.of(holder)));
    assertRoundTrips(new Command.QueueDue(1, List.of("bank", "mail")));
  }

  /** Decodes a command that is surrounded by other bytes, as in a log entry. */
  private static Command decodeAmongOthers(byte[] encoded) {
    byte[] entry = new byte[encoded.length + 5];
    Arrays.fill(entry, (byte) 0xff);
    System.arraycopy(encoded, 0, entry, 2, encoded.length);
    return CommandCodec.decode(entry, 2, encoded.length);
  }
}
