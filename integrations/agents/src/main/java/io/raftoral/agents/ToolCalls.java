package io.raftoral.agents;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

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

  private static final int MAX_CAUSES = 16;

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
              attempt -> media.fitted("the result of tool " + tool + " of workflow " + attempt.workflowId(), unwrapped(call), LargeMedia::inPlain))
          .withDelivery(repeatable.contains(tool) ? Delivery.AT_LEAST_ONCE : Delivery.AT_MOST_ONCE)
          .withRecordedInput(arguments)
          .call();
    } catch (SideEffectFailedException | LimitExceededException failed) {
      MediaException.throwIfCauseOf(failed);
      throw failed;
    }
  }

  /** Libraries wrap what a tool throws; what is for a person is recorded under its own name. */
  private static Object unwrapped(Callable<Object> call) throws Exception {
    try {
      return call.call();
    } catch (Exception failed) {
      Throwable each = failed;
      for (int i = 0; i < MAX_CAUSES && each != null; i++, each = each.getCause()) {
        if (each instanceof BudgetExceededException || each instanceof MediaException) {
          throw (RuntimeException) each;
        }
      }
      throw failed;
    }
  }

  /**
   * Throws if a tool has failed for a budget or for media. The model is not told of these: the run fails at the tool, so that a restart calls
   * it again.
   */
  public static void throwIfNotForModel(@Nullable Throwable failed) {
    MediaException.throwIfCauseOf(failed);
    // A @SideEffect method throws what its body has thrown.
    if (failed instanceof BudgetExceededException exceeded) {
      throw exceeded;
    }
    if (failed instanceof SideEffectFailedException effect && effect.is(BudgetExceededException.class)) {
      throw effect;
    }
  }
}
