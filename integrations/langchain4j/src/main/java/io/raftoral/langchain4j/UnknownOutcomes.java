package io.raftoral.langchain4j;

import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.model.chat.request.ChatRequest;
import io.raftoral.agents.MediaException;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.weave.RunOfFormat;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Keeps a model from repeating an at-most-once tool. Agents that {@link DurableServices#builder}
 * has not created have the library's error handler, which passes every exception's message to the
 * model.
 */
@AllowNondeterminism(reason = "a run sees only its own recorded failures", callees = true)
final class UnknownOutcomes {
  /** The failures of each run. A replay has a new context, and finds them again. */
  private static final Map<WorkflowContext, List<Failure>> RUNS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private record Failure(ToolExecutionRequest call, String textForModel, RuntimeException thrown) {
    /** After a result that was too large, the model may ask for a smaller one. */
    boolean isRepeatedBy(ToolExecutionRequest next) {
      return next.name().equals(call.name())
          && (thrown instanceof OutcomeUnknownException
              || Objects.equals(next.arguments(), call.arguments()));
    }
  }

  private UnknownOutcomes() {}

  /** Remembers a tool's failure if its outcome is unknown or was too large to record. */
  static void remember(ToolExecutionRequest call, RuntimeException failed) {
    Throwable shown = failed.getCause() == null ? failed : failed.getCause();
    try {
      for (Throwable each : List.of(failed, shown)) {
        MediaException.throwIfCauseOf(each);
        if (each instanceof OutcomeUnknownException unknown) {
          throw unknown;
        }
      }
    } catch (MediaException | OutcomeUnknownException lost) {
      if (Workflow.context() instanceof RunOfFormat run
          && run.has(RecordedRule.REJECTED_TOOL_REPETITIONS)) {
        RUNS.computeIfAbsent(run, any -> new CopyOnWriteArrayList<>())
            .add(new Failure(call, String.valueOf(shown.getMessage()), lost));
      }
    }
  }

  /** Throws if the model repeats a call that has failed like that since the user's last message. */
  static void rejectRepetition(ChatRequest request, AiMessage response) {
    List<Failure> failures = RUNS.get(Workflow.context());
    for (ChatMessage message : request.messages().reversed()) {
      if (failures == null || message instanceof UserMessage) {
        return;
      }
      if (message instanceof ToolExecutionResultMessage result && result.hasSingleText()) {
        for (Failure failure : failures) {
          if (failure.textForModel().equals(result.text())
              && response.toolExecutionRequests().stream().anyMatch(failure::isRepeatedBy)) {
            throw failure.thrown();
          }
        }
      }
    }
  }
}
