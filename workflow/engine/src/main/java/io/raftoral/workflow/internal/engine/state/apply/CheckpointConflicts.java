package io.raftoral.workflow.internal.engine.state.apply;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto.EndGuard;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Corrects a checkpoint whose owner decided on state that another command has changed since. Only
 * the applier sees both commands in log order.
 */
final class CheckpointConflicts {
  private CheckpointConflicts() {}

  /**
   * Returns the outcomes to append instead of the checkpoint's, or null if there is no conflict.
   */
  static @Nullable List<ByteString> resolve(
      StateWriter writer, OpenRun run, Command.Checkpoint checkpoint, Outcome last) {
    return switch (last) {
      case Outcome.Ended _ -> withoutLastTurn(run, checkpoint);
      // The sender waits for this outcome, so nothing follows it.
      case Outcome.MessageSent sent
          when run.info.has(RecordedRule.CONFIRMED_SENDS) && isUndeliverable(writer, sent) -> {
        List<ByteString> outcomes = new ArrayList<>(checkpoint.outcomes());
        Outcome.EntryTag tag = OutcomeCodec.decodeTag(outcomes.removeLast());
        outcomes.add(
            ByteString.copyFrom(
                OutcomeCodec.encode(
                    sent.refused(RefusedException.Code.RUN_ENDED, "it has ended"), tag)));
        yield outcomes;
      }
      default -> null;
    };
  }

  /** Moves cancellations that may end the run to the end: an ended run must not act any more. */
  static List<JournalEntry> inApplyOrder(
      StateWriter writer, OpenRun run, List<JournalEntry> entries) {
    List<JournalEntry> ordered = entries;
    for (JournalEntry entry : entries) {
      if (entry.outcome() instanceof Outcome.MessageSent sent
          && sent.isCancel()
          && OldLogRule.QUEUED_ANCESTOR_CANCELLATIONS.isIn(writer.meta.format())
          && reachesQueuedAncestor(writer, run, sent.workflowId())) {
        ordered = new ArrayList<>(ordered);
        ordered.remove(entry);
        ordered.add(entry);
      }
    }
    return ordered;
  }

  /**
   * A restart can queue a run that has open children. A cancellation ends it at once, and closes
   * them.
   */
  private static boolean reachesQueuedAncestor(StateWriter writer, OpenRun run, String targetId) {
    boolean isAnyQueued = false;
    OpenRun ancestor = writer.openParent(run.info);
    for (int depth = 0; ancestor != null && depth < DeferredWork.MAX_ANCESTORS; depth++) {
      isAnyQueued |= writer.isQueued(ancestor);
      if (ancestor.info.workflowId().equals(targetId)) {
        return isAnyQueued;
      }
      ancestor = writer.openParent(ancestor.info);
    }
    return false;
  }

  /** Drops the decision to end if the run has a message that the code did not consider. */
  private static @Nullable List<ByteString> withoutLastTurn(
      OpenRun run, Command.Checkpoint checkpoint) {
    EntryNotes notes = OutcomeCodec.decodeTag(checkpoint.outcomes().getLast()).notes();
    EndGuard guard = notes.getEndGuard();
    if (!notes.hasEndGuard() || run.asks().signals() <= guard.getLastMessage()) {
      return null;
    }
    int count =
        Math.clamp(
            guard.getKeepThrough() - checkpoint.first() + 1, 0, checkpoint.outcomes().size() - 1);
    List<ByteString> kept = new ArrayList<>(checkpoint.outcomes().subList(0, count));
    if (guard.getMessagesFirst() && count > 0) {
      kept.add(
          OutcomeCodec.addNotes(
              kept.removeLast(), EntryNotes.newBuilder().setMessagesFirst(true).build()));
    }
    return kept;
  }

  private static boolean isUndeliverable(StateWriter writer, Outcome.MessageSent sent) {
    if (sent.refusal() != null || sent.isCancel()) {
      return false;
    }
    RunInfo target = writer.info(sent.workflowId());
    return target == null || writer.openRun(target) == null;
  }
}
