package io.raftoral.simulation.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the storage rules of {@link Invariant#I9_JOURNAL}: journals are equal on all nodes, have
 * no gaps, are never overwritten, and have only valid authors. An outcome's <i>author</i> is the
 * workflow thread that proposed it.
 *
 * <p>The Fence and Chain rules of decision 0006 are reimplemented here. Fence: an outcome is
 * committed in the term in which it was computed or, with an owner table, under its run's current
 * epoch. Chain: its author has either read all earlier outcomes from the journal, or written the
 * preceding one.
 *
 * <p>The checks decode the log and the state store. Each entry is checked once, on the first node
 * that applies it.
 */
final class JournalChecks {

  private record Proposed(Place place, WorkflowProto.By by) {}

  private record Place(long run, long position) {}

  private final Report report;
  private final LogOrder order;
  private final OwnerHistory owners;
  private final Map<StateKey, Long> records = new HashMap<>();
  private final Map<Long, Long> lastPositions = new HashMap<>();
  private final Map<Place, WorkflowProto.By> authors = new HashMap<>();

  /** All proposed outcomes, including rejected ones. */
  private final Set<Proposed> proposed = new HashSet<>();

  private final Map<Long, Set<Long>> zeroTimers = new HashMap<>();
  private final Map<Long, Map<Long, Long>> postponements = new HashMap<>();
  private long positions;

  /**
   * Creates the checks for an empty cluster.
   *
   * @param order receives the log indexes of requests and outcomes
   * @param owners the owner table as of the entry that is being checked
   */
  JournalChecks(Report report, LogOrder order, OwnerHistory owners) {
    this.report = report;
    this.order = order;
    this.owners = owners;
  }

  /** How many positions are filled in all journals. */
  long positions() {
    return positions;
  }

  /** The last position of a run's journal, 0 if there is none. */
  long lastPosition(long run) {
    return lastPositions.getOrDefault(run, 0L);
  }

  /** By run, where timers without a duration are stored. A history does not show durations. */
  Map<Long, Set<Long>> zeroTimers() {
    return zeroTimers;
  }

  /** By run and position, by how many ms a failed attempt has postponed its total timeout. */
  Map<Long, Map<Long, Long>> postponements() {
    return postponements;
  }

  /** Checks a written journal record, which holds one or more positions. The key names the last. */
  void written(int node, StateKey key, byte @Nullable [] before, byte[] value) {
    long run = key.run();
    long last = key.position();
    if (before != null) {
      report.violated(
          Invariant.I9_JOURNAL,
          node,
          "a position of a journal to be written once",
          "position " + last + " of run " + run + " is written again");
    }
    long hash = SimRandom.hash(last, value);
    Long earlierHash = records.putIfAbsent(key, hash);
    if (earlierHash != null) {
      if (earlierHash != hash) {
        report.violated(
            Invariant.I9_JOURNAL,
            node,
            "position " + last + " of run " + run + " as the first node has written it",
            "another outcome");
      }
      return;
    }
    WorkflowProto.JournalRecord journalRecord = parse(value);
    authors.put(new Place(run, last), journalRecord.getBy());
    long first = last - journalRecord.getOutcomeCount() + 1;
    positions += last - first + 1;
    for (int i = 0; i < journalRecord.getOutcomeCount(); i++) {
      if (isZeroTimer(journalRecord.getOutcome(i))) {
        zeroTimers.computeIfAbsent(run, _ -> new HashSet<>()).add(first + i);
      }
      long postponedMs = postponedMs(journalRecord.getOutcome(i));
      if (postponedMs > 0) {
        postponements.computeIfAbsent(run, _ -> new HashMap<>()).put(first + i, postponedMs);
      }
    }
    long previous = Objects.requireNonNullElse(lastPositions.put(run, last), 0L);
    if (previous != first - 1) {
      report.violated(
          Invariant.I9_JOURNAL,
          node,
          "position " + (previous + 1) + " of run " + run + " next",
          "position " + first);
    }
  }

  private static long postponedMs(ByteString encoded) {
    Outcome.FailureHandling handling =
        OutcomeCodec.decode(encoded) instanceof Outcome.EffectDone done ? done.handling() : null;
    if (handling == null || handling.deadlineMs() == Outcome.FailureHandling.NO_DEADLINE) {
      return 0;
    }
    WorkflowProto.FailedCall call = handling.call();
    return call == null || call.getDeadlineMs() == 0
        ? 0
        : handling.deadlineMs() - call.getDeadlineMs();
  }

  private static boolean isZeroTimer(ByteString encoded) {
    try {
      WorkflowProto.Outcome outcome = WorkflowProto.Outcome.parseFrom(encoded);
      return outcome.hasTimerSet() && outcome.getTimerSet().getDurationMs() == 0;
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException("an outcome of a journal cannot be read", malformed);
    }
  }

  private static WorkflowProto.JournalRecord parse(byte[] value) {
    try {
      return WorkflowProto.JournalRecord.parseFrom(value);
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException("a record of a journal cannot be read", malformed);
    }
  }

  /** Checks a command after its state changes have been written. */
  void read(int node, Committed entry, WorkflowProto.Command command) {
    order.advanceClock(command.getTimeMs());
    if (command.hasStart()) {
      order.started(command.getStart().getWorkflowId(), entry.index());
    } else if (command.hasSignal()) {
      order.requested(
          command.getSignal().getWorkflowId(), command.getSignal().getRequestId(), entry.index());
    } else if (command.hasCancel()) {
      order.requested(
          command.getCancel().getWorkflowId(), command.getCancel().getRequestId(), entry.index());
    }
    long expected =
        owners.inForce() ? owners.epoch(command.getCheckpoint().getRun().getRun()) : entry.term();
    WorkflowProto.Checkpoint outcomes = command.getCheckpoint();
    WorkflowProto.By by = outcomes.getBy();
    Place place = new Place(outcomes.getRun().getRun(), outcomes.getFirst());
    if (command.hasCheckpoint() && !proposed.add(new Proposed(place, by))) {
      // The duplicate would be rejected, which needlessly rebuilds its thread.
      report.violated(
          Invariant.PROPOSALS,
          node,
          "an outcome to be in the log once",
          "position " + place.position() + " of run " + place.run() + " is there again, by " + by);
    }
    if (!command.hasCheckpoint() || !Objects.equals(by, authors.get(place))) {
      // Not a checkpoint, or a rejected one.
      return;
    }
    order.filled(place.run(), place.position(), outcomes.getOutcomesCount(), entry.index());
    String what =
        "position "
            + place.position()
            + " of run "
            + place.run()
            + ", by term "
            + by.getTerm()
            + " and thread "
            + by.getIncarnation();
    if (by.getTerm() != expected) {
      report.violated(
          Invariant.I9_JOURNAL,
          node,
          "outcomes to be accepted only from the run's owner at that log index, here " + expected,
          what);
    }
    Place previous = new Place(place.run(), place.position() - 1);
    if (outcomes.getBase() != previous.position() && !Objects.equals(by, authors.get(previous))) {
      report.violated(
          Invariant.I9_JOURNAL,
          node,
          "outcomes to be accepted only from threads that have seen all earlier outcomes",
          what + ", which had read up to " + outcomes.getBase());
    }
  }
}
