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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Reads the groups of failing steps, and a sample of each from its journal. */
final class FailingSteps {
  /** Keeps the response within its size limit, even with encrypted messages. */
  private static final int MAX_GROUPS = 100;

  /** Bounds the journal reads of a request, which the console repeats while it is open. */
  private static final int MAX_MESSAGES_READ = 2_000;

  private FailingSteps() {}

  static Answer read(StateReader reader, RunIndex index, Request.AskFailingSteps request) {
    List<Group> groups;
    Consumer<Consumer<Group>> steps;
    if (request.workflowId().isEmpty()) {
      groups = WaitingStepTable.groups(reader, index.runLookup());
      steps = action -> WaitingStepTable.forEachStep(reader, index.runLookup(), action);
    } else {
      RunInfo info = reader.info(request.workflowId());
      if (info == null) {
        return Answer.unknown(request.workflowId());
      }
      groups = WaitingStepTable.groups(reader, info);
      steps = action -> WaitingStepTable.forEachStep(reader, info, action);
    }
    Map<List<String>, FailureMessages> largest = new LinkedHashMap<>();
    int readsPerGroup = MAX_MESSAGES_READ / Math.clamp(groups.size(), 1, MAX_GROUPS);
    groups.stream()
        .sorted(Comparator.comparingLong(Group::count).reversed())
        .limit(MAX_GROUPS)
        .forEach(group -> largest.put(group.key(), new FailureMessages(group, readsPerGroup)));
    steps.accept(step -> {
      FailureMessages messages = largest.get(step.key());
      if (messages != null) {
        messages.add(reader, step);
      }
    });
    FailingGroups.Builder response = FailingGroups.newBuilder().setRecorded(true);
    for (FailureMessages each : largest.values()) {
      response.addGroups(withSample(reader, each.group).addAllMessages(each.mostFrequent()));
    }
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
    if (group.oldest().hasBugMessage()) {
      return out.setMessage(group.oldest().getBugMessage()).setWorkflowId(info.workflowId());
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
