package io.raftoral.langchain4j;

import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.model.chat.request.ChatRequest;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.weave.RunOfFormat;
import io.raftoral.workflow.wire.RunFeature;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a model from repeating an at-most-once tool. Agents that {@link DurableServices#builder}
 * has not created have the library's error handler, which passes every exception's message to the
 * model.
 */
@AllowNondeterminism(reason = "a run sees only its own recorded failures", callees = true)
final class UnknownOutcomes {
  /** The exceptions of each run by message. A replay has a new context, and finds them again. */
  private static final Map<WorkflowContext, Map<String, OutcomeUnknownException>> RUNS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private UnknownOutcomes() {}

  /** Remembers a tool's failure if its outcome is unknown. */
  static void remember(RuntimeException failed) {
    Throwable shown = failed.getCause() == null ? failed : failed.getCause();
    if ((failed instanceof OutcomeUnknownException ? failed : shown)
            instanceof OutcomeUnknownException unknown
        && Workflow.context() instanceof RunOfFormat run
        && run.has(RunFeature.REJECTED_TOOL_REPETITIONS)) {
      RUNS.computeIfAbsent(run, any -> new ConcurrentHashMap<>())
          .put(String.valueOf(shown.getMessage()), unknown);
    }
  }

  /**
   * Throws if the model requests a tool that had an unknown outcome since the user's last message.
   */
  static void rejectRepetition(ChatRequest request, AiMessage response) {
    Map<String, OutcomeUnknownException> failures = RUNS.get(Workflow.context());
    for (ChatMessage message : request.messages().reversed()) {
      if (failures == null || message instanceof UserMessage) {
        return;
      }
      if (message instanceof ToolExecutionResultMessage result && result.hasSingleText()) {
        OutcomeUnknownException unknown = failures.get(result.text());
        if (unknown != null
            && response.toolExecutionRequests().stream()
                .anyMatch(call -> call.name().equals(result.toolName()))) {
          throw unknown;
        }
      }
    }
  }
}
