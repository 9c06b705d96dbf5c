package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import io.raftoral.storage.StateStore;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Applied.RequestStatus;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.queue.QueueState;
import io.raftoral.workflow.internal.engine.state.store.IdFilter;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/** Records a restore in the state, and applies the commands that end its hold (decision 0092). */
public final class Restores {
  /** More than a cluster sustains, and few enough for a completion token's 48 bits until 2148. */
  private static final long RUN_NUMBERS_PER_MS = 50;

  private Restores() {}

  /**
   * Durably marks a freshly restored state, in the same way on every node. Whatever the backup
   * holds stays held.
   *
   * @param clusterId the ID for a held cluster that has none yet
   */
  public static RecoveryState record(
      KeyLayout keys, StateStore store, boolean hold, String clusterId) {
    StateWriter writer = new StateWriter(keys, store, new IdFilter());
    writer.load();
    if (!OldLogRule.RECOVERY.isIn(writer.meta.format())) {
      if (!hold) {
        return writer.recovery;
      }
      if (!OldLogRule.SCHEMAS.isIn(writer.meta.format())) {
        // The new format would read these as builds without version markers or schemas.
        writer.nodes().forEach(node -> writer.delete(keys.node(node.node())));
      }
      // Older releases would ignore the hold, but refuse to open this format.
      writer.raiseFormat(OldLogRule.RECOVERY.since(), clusterId);
    }
    RecoveryState.Builder next = writer.recovery.toBuilder();
    // A cluster that holds everything has executed nothing, so its lost interval still applies.
    if (hold && !next.getAllHeld()) {
      next.setAllHeld(true).setStateTimeMs(writer.clockMs()).setFirstLostRun(writer.meta.nextRun());
    }
    if (!next.getRestoreId().isEmpty()) {
      next.addEarlierRestoreIds(next.getRestoreId());
    }
    store(writer, next.clearOriginalGone().clearRestoreId());
    writer.write();
    store.flush();
    return writer.recovery;
  }

  /**
   * Keeps new runs from reusing the operation keys of lost ones. With a fixed gap, a second restore
   * of the same backup would reuse the keys of the first.
   */
  static void skipLostRunNumbers(StateWriter writer) {
    if (writer.recovery.getAllHeld()) {
      writer.meta = writer.meta.withNextRunAtLeast(writer.clockMs() * RUN_NUMBERS_PER_MS);
    }
  }

  static void change(StateWriter writer, QueueState queues, Request.ChangeRecovery request) {
    if (writer.deferred.isEditingInbox()
        && request.kind() != Request.ChangeRecovery.Kind.ASSIGN_ID) {
      writer.events.add(
          new Applied.RequestHandled(
              request.workflowId(), request.requestId(), RequestStatus.BUSY));
      return;
    }
    RecoveryState.Builder next = writer.recovery.toBuilder();
    RequestStatus status = RequestStatus.ACCEPTED;
    switch (request.kind()) {
      case KEEP_HELD -> {
        for (String id : request.ids()) {
          if (!writer.isHeld(writer.recovery, id)) {
            status = RequestStatus.NOT_HELD;
          } else if (writer.get(writer.keys.held(id)) == null) {
            writer.put(writer.keys.held(id), new byte[0]);
            next.setHeldIds(next.getHeldIds() + 1);
          }
        }
      }
      case RESUME_OTHERS -> {
        next.clearAllHeld();
        queues.scheduleAll();
      }
      case RESUME -> {
        for (String id : request.ids()) {
          if (next.getAllHeld()) {
            status = RequestStatus.ALL_HELD;
          } else if (writer.isHeld(writer.recovery, id)) {
            writer.delete(writer.keys.held(id));
            next.setHeldIds(next.getHeldIds() - 1);
            writer.events.add(new Applied.Resumed(id));
          }
        }
      }
      case DISCARD_MESSAGES, REQUEUE_MESSAGES -> status = editInbox(writer, request);
      case CONFIRM_ORIGINAL_GONE -> next.setOriginalGone(true);
      case ASSIGN_ID ->
          next.setRestoreId(
              next.getRestoreId().isEmpty() ? request.requestId() : next.getRestoreId());
    }
    store(writer, next);
    writer.events.add(
        new Applied.RequestHandled(request.workflowId(), request.requestId(), status));
  }

  /** The request IDs stay known, so discarded messages cannot be delivered again. */
  private static RequestStatus editInbox(StateWriter writer, Request.ChangeRecovery request) {
    List<String> ids = request.ids();
    if (ids.isEmpty() || !writer.isHeld(writer.recovery, ids.getFirst())) {
      return RequestStatus.NOT_HELD;
    }
    RunInfo info = writer.info(ids.getFirst());
    OpenRun run = info == null ? null : writer.openRun(info);
    if (run != null && writer.deferred.awaitsInbox(run.info)) {
      return RequestStatus.BUSY;
    }
    if (run != null && writer.deferred.isLimited()) {
      InboxEdit.begin(writer, run, request);
    } else if (run != null) {
      Set<String> requestIds = Set.copyOf(ids.subList(1, ids.size()));
      Signals signals = new Signals(writer);
      writer.recordChange(run);
      boolean requeues = request.kind() == Request.ChangeRecovery.Kind.REQUEUE_MESSAGES;
      List<InboxEntry> named = new ArrayList<>();
      var _ =
          writer.findSignal(
              run.info,
              1,
              Long.MAX_VALUE,
              entry -> {
                if (requestIds.contains(entry.requestId())) {
                  writer.deferred.charge(requeues ? entry.value().length : 0);
                  named.add(requeues ? entry : entry.withValue(new byte[0]));
                }
                return false;
              });
      named.sort(Comparator.comparingInt(entry -> ids.lastIndexOf(entry.requestId())));
      named.forEach(entry -> signals.markReceived(run, entry.sequence()));
      if (requeues) {
        signals.redeliver(run, named);
      }
    }
    return RequestStatus.ACCEPTED;
  }

  private static void store(StateWriter writer, RecoveryState.Builder next) {
    writer.recovery = next.build();
    writer.put(writer.keys.recovery(), writer.recovery.toByteArray());
  }
}
