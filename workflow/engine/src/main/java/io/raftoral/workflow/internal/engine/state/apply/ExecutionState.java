package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.workflow.internal.engine.state.codec.ExecutionCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.ExecutionIndex;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.queue.ExecutionPermits;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;

/**
 * The part of the state machine that keeps an {@link ExecutionRecord} for tasks that are running on
 * workers, so that a run's next owner can adopt them.
 */
final class ExecutionState {
  /**
   * The maximum number of records, since every node keeps them all in memory. Further tasks run
   * without a record. Must be the same on every node.
   */
  private static final int MAX_RECORDS = 100_000;

  private final StateWriter writer;
  private final ExecutionPermits permits;
  private final ExecutionIndex records = new ExecutionIndex();

  ExecutionState(StateWriter writer, ExecutionPermits permits) {
    this.writer = writer;
    this.permits = permits;
  }

  void load() {
    records.replaceAll(writer.executions());
  }

  void record(Command.RecordExecution command) {
    ExecutionRecord proposed = command.record();
    if (!isOwner(command.epoch(), proposed)
        || records.find(proposed.id()) != null
        || records.size() >= MAX_RECORDS
        || writer.openRun(proposed.run().slot(), proposed.run().run()) == null) {
      return;
    }
    long permit = permits.takeOver(command.holder(), proposed);
    ExecutionRecord previousRecord = records.find(proposed.run().run(), proposed.branch());
    if (previousRecord != null) {
      if (permit == ExecutionRecord.NO_PERMIT && previousRecord.position() == proposed.position()) {
        // A worker has released the earlier execution, and the attempt continues under its permit.
        permit = previousRecord.permit();
        previousRecord = previousRecord.withPermit(ExecutionRecord.NO_PERMIT);
      }
      delete(previousRecord, Epoch.NONE);
    }
    put(proposed.withPermit(permit));
  }

  void end(Command.EndExecution command) {
    ExecutionRecord record = records.find(command.id());
    if (record == null || !isOwner(command.epoch(), record)) {
      return;
    }
    if (command.hasResult()) {
      permits.release(record);
      put(record.withPermit(ExecutionRecord.NO_PERMIT));
    } else {
      delete(record, Epoch.NONE);
    }
  }

  private boolean isOwner(Epoch epoch, ExecutionRecord record) {
    return epoch.equals(writer.owners.requiredEpoch(record.ownerSlot(), writer.entryTerm));
  }

  /**
   * Deletes the records of the attempts and runs that have ended in the events from index {@code
   * first} on.
   */
  void deleteEnded(int first) {
    for (int i = first; records.size() > 0 && i < writer.events.size(); i++) {
      switch (writer.events.get(i)) {
        case Applied.Advanced advanced ->
            advanced.entries().forEach(entry -> onEntry(advanced, entry));
        case Applied.Ended ended ->
            records.ofRun(ended.info().run()).forEach(record -> delete(record, Epoch.NONE));
        default -> {}
      }
    }
  }

  private void onEntry(Applied.Advanced advanced, JournalEntry entry) {
    Outcome outcome = entry.outcome();
    boolean done = outcome instanceof Outcome.EffectDone;
    if (done || outcome instanceof Outcome.Cancelled || outcome instanceof Outcome.LimitReached) {
      BranchPath branch = advanced.info().cooperative() ? entry.tag().branch() : advanced.branch();
      ExecutionRecord record = records.find(advanced.info().run(), branch);
      if (record != null) {
        delete(record, done ? entry.author().epoch() : Epoch.NONE);
      }
    }
  }

  private void put(ExecutionRecord record) {
    records.put(record);
    writer.put(writer.keys.execution(record.id()), ExecutionCodec.encode(record).toByteArray());
    writer.events.add(new Applied.ExecutionRecorded(record));
  }

  private void delete(ExecutionRecord record, Epoch outcomeEpoch) {
    permits.retain(record);
    records.remove(record.id());
    writer.delete(writer.keys.execution(record.id()));
    writer.events.add(new Applied.ExecutionDeleted(record.id(), outcomeEpoch));
  }
}
