package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.proto.v1.WorkflowProto.InboxTransfer;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.CompletionToken;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Copies the pending signals of a run to its continuation. If they exceed the command's budget, the
 * continuation reserves their sequence numbers, so that no new signal overtakes them, and sleeps
 * until later steps have copied them all.
 */
final class InboxTransfers {
  /** The charge for a signal's keys and request record. */
  private static final int SIGNAL_BYTES = 512;

  private final StateWriter writer;
  private final Signals signals;

  InboxTransfers(StateWriter writer, Signals signals) {
    this.writer = writer;
    this.signals = signals;
  }

  /** Begins a transfer. {@code reencrypted} replaces values, by their numbers in the old inbox. */
  void begin(OpenRun from, OpenRun to, Map<Long, byte[]> reencrypted) {
    Deque<InboxEntry> entries = readWithinBudget(from.info, 1);
    long remaining = from.asks().pending() - entries.size();
    long next = entries.isEmpty() ? 1 : entries.getLast().sequence() + 1;
    while (!entries.isEmpty()) {
      InboxEntry entry = entries.removeFirst();
      if (isCarried(entry)) {
        signals.deliver(
            to, entry.withValue(reencrypted.getOrDefault(entry.sequence(), entry.value())));
      }
    }
    if (remaining <= 0 || writer.deferred.hasBudget()) {
      return;
    }
    // Later steps lack this command, so they find the new values in the old inbox.
    reencrypted.forEach((sequence, value) -> replaceValue(from.info, sequence, value));
    writer.deferred.put(
        writer.keys.inboxTransfer(from.info.run()),
        InboxTransfer.newBuilder()
            .setSlot(to.info.slot())
            .setSourceRun(from.info.run())
            .setTargetRun(to.info.run())
            .setSourceSequence(next)
            .setTargetSequence(to.asks().signals() + 1)
            .setRemaining(remaining)
            .build()
            .toByteArray());
    to.asks(to.asks().withSignalsAdded(remaining));
    writer.putToSleep(to, RunHead.NEVER, List.of());
  }

  private void replaceValue(RunInfo run, long sequence, byte[] value) {
    InboxEntry entry = writer.findSignal(run, sequence, sequence, _ -> true);
    if (entry != null) {
      writer.put(
          writer.keys.inbox(run.slot(), run.run(), sequence),
          RecordCodec.encodeInbox(entry.withValue(value)));
    }
  }

  /** Continues the oldest transfer. A terminated target still gets its signals, for a restart. */
  void step() {
    byte[] stored = writer.deferred.first(writer.keys.inboxTransfers());
    if (stored == null) {
      return;
    }
    InboxTransfer.Builder transfer = RecordCodec.parse(InboxTransfer.parser(), stored).toBuilder();
    byte[] key = writer.keys.inboxTransfer(transfer.getSourceRun());
    RunInfo target = writer.info(transfer.getSlot(), transfer.getTargetRun());
    if (target == null) {
      writer.delete(key);
      return;
    }
    RunInfo source = Objects.requireNonNull(writer.info(target.slot(), transfer.getSourceRun()));
    OpenRun open = writer.openRun(target);
    for (InboxEntry entry : readWithinBudget(source, transfer.getSourceSequence())) {
      transfer.setSourceSequence(entry.sequence() + 1).setRemaining(transfer.getRemaining() - 1);
      if (isCarried(entry)) {
        signals.store(target, transfer.getTargetSequence(), entry);
        transfer.setTargetSequence(transfer.getTargetSequence() + 1);
      } else if (open != null) {
        open.asks(open.asks().withSignalReceived());
      }
    }
    if (transfer.getRemaining() <= 0 || writer.deferred.hasBudget()) {
      writer.delete(key);
    } else {
      writer.deferred.put(key, transfer.build().toByteArray());
    }
    if (open != null) {
      writer.recordChangeAndWake(open);
    }
  }

  private Deque<InboxEntry> readWithinBudget(RunInfo run, long fromSequence) {
    Deque<InboxEntry> entries = new ArrayDeque<>();
    var _ =
        writer.findSignal(
            run,
            fromSequence,
            Long.MAX_VALUE,
            entry -> {
              entries.add(entry);
              writer.deferred.charge((long) SIGNAL_BYTES + entry.value().length);
              return !writer.deferred.hasBudget();
            });
    return entries;
  }

  /** Completions end with their run, so nothing would ever receive their responses. */
  private boolean isCarried(InboxEntry entry) {
    return !CompletionToken.isResponse(entry.name())
        || !OldLogRule.COMPLETION_CLEANUP.isIn(writer.meta.format());
  }
}
