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
        RunFilter.ALL.withType(group.getType()).where(RunSearch.FAILING, Comparison.EQUAL, value));
  }
}
