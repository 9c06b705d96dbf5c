package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.WireCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Discards or requeues messages of a held run, in steps if its inbox exceeds the command's budget.
 * A requeue reserves a sequence number for each message, so that no new signal overtakes it.
 *
 * @param next the sequence number at which the scan continues
 * @param last the last sequence number before the reserved ones
 * @param request its first ID is the workflow's, and the others are request IDs
 */
record InboxEdit(long run, long next, long last, Request.ChangeRecovery request) {
  private static final int HEADER_BYTES = 3 * Long.BYTES;

  static void begin(StateWriter writer, OpenRun run, Request.ChangeRecovery request) {
    InboxEdit edit = new InboxEdit(run.info.run(), 1, run.asks().signals(), request);
    for (int i = 1; edit.requeues() && i < request.ids().size(); i++) {
      run.asks(run.asks().withSignalAdded().withSignalReceived());
    }
    edit.apply(writer);
  }

  /** Continues the stored edit, of which there is at most one. */
  static void step(StateWriter writer) {
    byte[] stored = writer.deferred.get(writer.keys.inboxEdit());
    if (stored != null) {
      writer.delete(writer.keys.inboxEdit());
      ByteBuffer header = ByteBuffer.wrap(stored);
      byte[] request = Arrays.copyOfRange(stored, HEADER_BYTES, stored.length);
      new InboxEdit(
              header.getLong(),
              header.getLong(),
              header.getLong(),
              WireCodec.decode(RecordCodec.parse(WorkflowProto.ChangeRecovery.parser(), request)))
          .apply(writer);
    }
  }

  private boolean requeues() {
    return request.kind() == Request.ChangeRecovery.Kind.REQUEUE_MESSAGES;
  }

  private void apply(StateWriter writer) {
    RunInfo info = writer.info(KeyLayout.slot(request.ids().getFirst()), run);
    if (info == null) {
      return;
    }
    OpenRun open = writer.openRun(info);
    if (open != null) {
      writer.recordChange(open);
    }
    List<InboxEntry> named = new ArrayList<>();
    InboxEntry stoppedAt =
        writer.findSignal(
            info,
            next,
            last,
            entry -> {
              writer.deferred.chargeRead(entry.value().length);
              if (rank(entry) > 0) {
                writer.deferred.charge(entry.value().length);
                named.add(entry);
              }
              return !writer.deferred.hasBudget();
            });
    Signals signals = new Signals(writer);
    for (InboxEntry entry : named) {
      if (requeues()) {
        if (writer.get(writer.keys.inbox(info.slot(), run, last + rank(entry))) != null) {
          // Another message has the same request ID, and must not be overwritten.
          continue;
        }
        signals.store(info, last + rank(entry), entry);
      } else if (open != null) {
        open.asks(open.asks().withSignalReceived());
      }
      writer.delete(writer.keys.inbox(info.slot(), run, entry.sequence()));
    }
    if (stoppedAt != null) {
      byte[] encoded = WireCodec.encode(request).toByteArray();
      writer.deferred.put(
          writer.keys.inboxEdit(),
          ByteBuffer.allocate(HEADER_BYTES + encoded.length)
              .putLong(run)
              .putLong(stoppedAt.sequence() + 1)
              .putLong(last)
              .put(encoded)
              .array());
    }
  }

  /** The position of a message in the request; positive only if the request names it. */
  private int rank(InboxEntry entry) {
    return request.ids().lastIndexOf(entry.requestId());
  }
}
