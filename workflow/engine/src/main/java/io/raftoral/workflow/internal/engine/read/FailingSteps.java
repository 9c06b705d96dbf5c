package io.raftoral.workflow.internal.engine.read;

import io.raftoral.proto.v1.ClientProto.FailingGroups;
import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.index.RunIndex;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable.Group;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.util.Comparator;
import java.util.List;

/** Reads the groups of failing steps, and a sample of each from its journal. */
final class FailingSteps {
  /** Keeps the response within its size limit, even with encrypted messages. */
  private static final int MAX_GROUPS = 100;

  private FailingSteps() {}

  static Answer read(StateReader reader, RunIndex index, Request.AskFailingSteps request) {
    List<Group> groups;
    if (request.workflowId().isEmpty()) {
      groups = WaitingStepTable.groups(reader, index.runLookup());
    } else {
      RunInfo info = reader.info(request.workflowId());
      if (info == null) {
        return Answer.unknown(request.workflowId());
      }
      groups = WaitingStepTable.groups(reader, info);
    }
    FailingGroups.Builder response = FailingGroups.newBuilder().setRecorded(true);
    groups.stream()
        .sorted(Comparator.comparingLong(Group::count).reversed())
        .limit(MAX_GROUPS)
        .forEach(group -> response.addGroups(withSample(reader, group)));
    return new Answer.FailingSteps(response.build());
  }

  private static FailingGroups.Group.Builder withSample(StateReader reader, Group group) {
    FailingGroups.Group.Builder out =
        FailingGroups.Group.newBuilder()
            .setType(group.oldest().getType())
            .setStep(group.oldest().getEffect())
            .setFailureType(group.oldest().getFailureType())
            .setCount(group.count())
            .setWaiting(group.waiting())
            .setPolling(group.polling())
            .setSinceMs(group.oldest().getSinceMs());
    RunInfo info = reader.info(group.oldest().getSlot(), group.run());
    if (info == null) {
      return out;
    }
    JournalEntry last = reader.lastAttempt(info, group.branch(), out.getStep());
    // The step may have succeeded since the table was read.
    if (last != null
        && last.outcome() instanceof Outcome.EffectDone attempt
        && attempt.result() instanceof Result.Failure failure) {
      String message = WaitingStepTable.causeOf(failure).message();
      FailedCall call = attempt.handling() == null ? null : attempt.handling().call();
      int perRound = call == null ? 0 : call.getMaxAttempts();
      // A truncated envelope could not be decrypted.
      out.setMessage(
              Envelopes.isSealed(message) ? message : Texts.cut(message, RunActivity.MAX_ERROR))
          .setAttempt(attempt.attempt())
          .setMaxAttempts(perRound == 0 ? 0 : Math.ceilDiv(attempt.attempt(), perRound) * perRound);
    }
    return out.setWorkflowId(info.workflowId());
  }
}
