package io.raftoral.simulation.trace;

import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.simulation.plan.Fault;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats messages and faults for traces. */
public final class Describe {
  private Describe() {}

  /** Formats the subject of a trace line. */
  public static String subject(@Nullable Object subject) {
    return switch (subject) {
      case Message message -> message(message);
      case Fault fault -> fault(fault);
      case null, default -> String.valueOf(subject);
    };
  }

  /** Whether this is a heartbeat or its response, which failure reports omit. */
  public static boolean isRoutine(@Nullable Object subject) {
    return subject instanceof Message.Heartbeat || subject instanceof Message.HeartbeatResponse;
  }

  /** A fault, without the time at which it begins. */
  public static String fault(Fault fault) {
    String durationText = fault.durationMs() > 0 ? " for " + fault.durationMs() + " ms" : "";
    String downtimeText =
        durationText.isEmpty() ? ", and is back at once" : ", down" + durationText;
    return switch (fault) {
      case Fault.Replay _,
          Fault.Load _,
          Fault.Filter _,
          Fault.Trigger _,
          Fault.Refusals _,
          Fault.Shutdown _ ->
          fault.toString();
      case Fault.Crash f -> f.target() + (f.power() ? " loses power" : " is killed") + downtimeText;
      case Fault.CrashAtDisk f ->
          f.target()
              + " is to die at its disk operation number "
              + f.countdown()
              + ", "
              + words(f.point());
      case Fault.PowerCut f ->
          "all nodes lose power, each comes back within " + f.durationMs() + " ms";
      case Fault.Partition f ->
          "partition: "
              + cut(f)
              + durationText
              + (f.flapMs() > 0 ? ", on and off every " + f.flapMs() + " ms" : "");
      case Fault.Links f ->
          String.format(
              Locale.ROOT,
              "all links%s: %.0f%% lost, %.0f%% twice, %.0f%% out of order, %.1f%% very late, %.1f times as slow",
              durationText,
              100 * f.loss(),
              100 * f.duplicate(),
              100 * f.reorder(),
              100 * f.late(),
              f.slowdown());
      case Fault.Congestion f -> f.target() + " takes less than it is sent" + durationText;
      case Fault.Suspend f -> f.target() + " is suspended" + durationText;
      case Fault.Pause f -> f.target() + " stands still" + durationText;
      case Fault.ClockRate f ->
          String.format(
              Locale.ROOT, "the clock of %s runs at %.3f%s", f.target(), f.rate(), durationText);
      case Fault.ClockJump f ->
          "the wall clock of " + f.target() + " jumps by " + f.jumpMs() + " ms";
      case Fault.DiskSlow f ->
          "each sync of " + f.target() + " takes " + f.syncMs() + " ms longer" + durationText;
      case Fault.DiskStall f -> "the disk of " + f.target() + " stalls" + durationText;
      case Fault.Bandwidth f ->
          "the links to " + f.target() + " carry " + f.bytesPerSecond() + " bytes/s" + durationText;
      case Fault.DiskError f ->
          "the next " + (f.sync() ? "sync" : "write") + " of " + f.target() + " fails";
      case Fault.SlowApply f ->
          f.target() + " applies each batch " + f.stepMs() + " ms later" + durationText;
      case Fault.LinksSlow f ->
          "the links of " + f.target() + " take " + f.delayMs() + " ms longer" + durationText;
      case Fault.EffectsFail f ->
          "effects fail on " + f.target() + " after " + f.afterMs() + " ms" + durationText;
      case Fault.NewDisks f ->
          f.lost()
              + " nodes after "
              + f.spared()
              + " come back with empty disks within "
              + f.durationMs()
              + " ms";
      case Fault.NewDisk f ->
          f.target() + " comes back with empty disks after " + f.durationMs() + " ms";
      case Fault.Wipe f -> f.target() + " loses its disks for good and is replaced";
      case Fault.Reconfigure f ->
          f.target()
              + " restarts with pre-vote "
              + onOff(f.preVote())
              + ", check-quorum "
              + onOff(f.checkQuorum())
              + ", "
              + f.maxInFlightMessages()
              + " appends in flight"
              + downtimeText;
      case Fault.BitFlip f -> "a bit in the log of " + f.target() + " flips";
      case Fault.Transfer f -> "leadership is to go to " + f.target();
      case Fault.Membership f ->
          f.changes().isEmpty()
              ? "the joint configuration is to be left"
              : "members are to change (" + words(f.passage()) + "): " + changes(f.changes());
      case Fault.Rush f -> f.writes() + " writes at once through " + f.target();
    };
  }

  private static String cut(Fault.Partition f) {
    return switch (f.cut()) {
      case HALVES -> f.target() + " and some others are cut off from the rest";
      case ISOLATE -> f.target() + " is cut off from everybody";
      case DEAF -> "nothing reaches " + f.target();
      case MUTE -> "nothing that " + f.target() + " sends arrives";
      case BRIDGE -> "two halves that only " + f.target() + " can talk to";
      case RANDOM -> "every second link is cut";
    };
  }

  private static String changes(List<Fault.MemberChange> changes) {
    return changes.stream()
        .map(change -> words(change.change()) + " node-" + change.node())
        .collect(Collectors.joining(", "));
  }

  private static String onOff(boolean on) {
    return on ? "on" : "off";
  }

  private static String words(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  public static String message(Message message) {
    return switch (message) {
      case Message.AppendRequest m ->
          "append t"
              + m.term()
              + " after "
              + m.prevIndex()
              + "/"
              + m.prevTerm()
              + " "
              + entries(m.entries())
              + " commit "
              + m.commit();
      case Message.AppendAccepted m -> "accepted t" + m.term() + " match " + m.matchIndex();
      case Message.AppendRejected m ->
          "rejected t"
              + m.term()
              + " at "
              + m.rejectedIndex()
              + " hint "
              + m.hintIndex()
              + "/"
              + m.hintTerm();
      case Message.Heartbeat m ->
          "heartbeat t" + m.term() + " #" + m.round() + " commit " + m.commit();
      case Message.HeartbeatResponse m -> "alive t" + m.term() + " #" + m.round();
      case Message.VoteRequest m ->
          "vote? t"
              + m.term()
              + " last "
              + m.lastIndex()
              + "/"
              + m.lastTerm()
              + (m.transfer() ? " transfer" : "");
      case Message.VoteResponse m -> (m.granted() ? "vote! t" : "no vote t") + m.term();
      case Message.PreVoteRequest m ->
          "prevote? t" + m.term() + " last " + m.lastIndex() + "/" + m.lastTerm();
      case Message.PreVoteResponse m -> (m.granted() ? "prevote! t" : "no prevote t") + m.term();
      case Message.InstallSnapshot m ->
          "snapshot t"
              + m.term()
              + " at "
              + m.snapshot().metadata().index()
              + "/"
              + m.snapshot().metadata().term();
      case Message.TimeoutNow m -> "timeout-now t" + m.term();
      case Message.SnapshotRequest m when carriesChecksums(m) -> "checksums";
      case Message.SnapshotRequest m -> "snapshot " + m.index() + " part?";
      case Message.SnapshotPart m ->
          "snapshot " + m.index() + " part" + (m.next().length == 0 ? ", last" : "");
      case Message.ForwardedProposal m -> "forwarded proposal";
      case Message.ForwardedConfChange m -> "forwarded change " + m.change();
      case Message.ReadIndexRequest m -> (m.withoutData() ? "forget me? " : "read? ") + m.context();
      case Message.ReadIndexResponse m ->
          (m.forgotten() ? "forgotten! " : "read! ") + m.context() + " at " + m.index();
      case Message.ForwardedTransfer m -> "transfer to " + m.transferee() + "?";
    };
  }

  private static String entries(List<Entry> entries) {
    return switch (entries.size()) {
      case 0 -> "[]";
      case 1 -> "[" + entries.getFirst() + "]";
      default -> "[" + entries.getFirst() + " .. " + entries.getLast() + "]";
    };
  }

  /** Whether the message has log checksums, which travel as a request for a reserved snapshot. */
  public static boolean carriesChecksums(Message message) {
    return message instanceof Message.SnapshotRequest request && request.index() == (1L << 56) - 1;
  }
}
