package io.raftoral.console;

import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunSearch;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link FailingStepGroup}.
 *
 * @param where the condition that, with the type, selects the group's runs
 */
record FailingView(
    String type,
    String step,
    String failureType,
    long count,
    long waiting,
    long polling,
    Instant since,
    String where,
    String sampleWorkflow,
    String sampleMessage,
    int sampleAttempt,
    @Nullable Integer maxAttempts,
    List<MessageView> messages) {

  record MessageView(String text, long count, List<String> where) {
    static MessageView of(FailingStepGroup.Message message) {
      return new MessageView(
          message.text(),
          message.count(),
          message.filter().variables().stream()
              .map(each -> each.variable() + "=" + each.json())
              .toList());
    }
  }

  record Page(List<FailingView> groups, String command) {}

  static List<FailingView> of(List<FailingStepGroup> groups) {
    return groups.stream().map(FailingView::of).toList();
  }

  /** Reads groups that only supplement a response, so a refusal must not fail it. */
  static List<FailingView> ifRecorded(Supplier<List<FailingStepGroup>> groups) {
    try {
      return of(groups.get());
    } catch (RefusedException unavailable) {
      return List.of();
    }
  }

  private static FailingView of(FailingStepGroup group) {
    return new FailingView(
        group.workflowType(),
        group.step(),
        group.failureType(),
        group.count(),
        group.waiting(),
        group.polling(),
        group.since(),
        RunSearch.FAILING + "=" + group.step() + ": " + group.failureType(),
        group.sampleWorkflowId(),
        group.sampleMessage(),
        group.sampleAttempt(),
        group.maxAttempts() == 0 ? null : group.maxAttempts(),
        group.messages().stream().map(MessageView::of).toList());
  }
}
