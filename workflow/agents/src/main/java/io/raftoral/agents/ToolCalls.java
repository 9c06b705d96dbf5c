package io.raftoral.agents;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * Calls tools that know nothing of workflows: as side effects, whose results are recorded. Nobody knows what they do, so they run at most
 * once. If a node dies while one runs, the workflow gets an {@link io.raftoral.workflow.OutcomeUnknownException}, and the model does not: it
 * would call the tool again.
 *
 * @param repeatable names of tools that may run again after such a death, since they only read, or can tell a repetition
 */
public record ToolCalls(Set<String> repeatable) {
  /** No tool may be repeated. */
  public static final ToolCalls AT_MOST_ONCE = new ToolCalls(Set.of());

  /** Copies the set. */
  public ToolCalls {
    repeatable = Set.copyOf(repeatable);
  }

  /**
   * Calls a tool, or takes its result from the journal.
   *
   * @param arguments as JSON, for people who look at the run
   * @param media takes what is large in the result
   * @param call runs on the node that acts for the workflow; returns a text, or lists and maps as JSON has them
   * @throws SideEffectFailedException if the tool threw an exception
   * @throws io.raftoral.workflow.OutcomeUnknownException if a node died meanwhile, and the tool may not be repeated
   * @throws MediaException if the result is too large to be kept
   */
  public Object call(String tool, String arguments, LargeMedia media, Callable<Object> call) {
    try {
      return Workflow.context()
          .<Object>sideEffect(
              "tool " + tool,
              Object.class,
              attempt -> media.fitted("the result of tool " + tool + " of workflow " + attempt.workflowId(), call.call(), LargeMedia::inPlain))
          .withDelivery(repeatable.contains(tool) ? Delivery.AT_LEAST_ONCE : Delivery.AT_MOST_ONCE)
          .withRecordedInput(arguments)
          .call();
    } catch (SideEffectFailedException | LimitExceededException failed) {
      MediaException.throwIfCauseOf(failed);
      throw failed;
    }
  }
}
