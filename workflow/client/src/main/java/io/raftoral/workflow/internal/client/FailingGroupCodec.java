package io.raftoral.workflow.internal.client;

import io.raftoral.proto.v1.ClientProto.FailingGroups;
import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.payload.SearchValues;
import io.raftoral.workflow.internal.wire.Answer;
import java.time.Instant;
import java.util.List;

/** Decodes the groups of failing steps. */
final class FailingGroupCodec {
  private FailingGroupCodec() {}

  static List<FailingStepGroup> decode(Answer.FailingSteps response) {
    return response.page().getGroupsList().stream().map(FailingGroupCodec::decode).toList();
  }

  private static FailingStepGroup decode(FailingGroups.Group group) {
    String value = SearchValues.ofFailingStep(group.getStep(), group.getFailureType());
    RunFilter filter =
        RunFilter.ALL.withType(group.getType()).where(RunSearch.FAILING, Comparison.EQUAL, value);
    return new FailingStepGroup(
        group.getType(),
        group.getStep(),
        group.getFailureType(),
        group.getCount(),
        group.getWaiting(),
        group.getPolling(),
        Instant.ofEpochMilli(group.getSinceMs()),
        group.getWorkflowId(),
        group.getMessage(),
        group.getAttempt(),
        group.getMaxAttempts(),
        filter,
        group.getMessagesList().stream().map(each -> decode(group, filter, each)).toList());
  }

  private static FailingStepGroup.Message decode(
      FailingGroups.Group group, RunFilter filter, FailingGroups.MessageCount message) {
    String value =
        SearchValues.ofFailingStep(
            group.getStep(), group.getFailureType() + ": " + message.getText());
    return new FailingStepGroup.Message(
        message.getText(),
        message.getCount(),
        filter.where(RunSearch.FAILING_MESSAGE, Comparison.EQUAL, value));
  }
}
