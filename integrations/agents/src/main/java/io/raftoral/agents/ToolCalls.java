package io.raftoral.agents;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.internal.base.LibraryStep;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Runs tools that are not part of the workflow class as side effects, and records their results.
 * Such tools may not be idempotent, so by default they run at most once. If a node fails during a
 * call, the workflow gets an {@link io.raftoral.workflow.OutcomeUnknownException}. The error is not
 * passed to the model, which would call the tool again.
 *
 * @param repeatable the names of tools that may run again after a node failure, because they are
 *     read-only or idempotent
 */
public record ToolCalls(Set<String> repeatable) {
  /** Settings under which every tool runs at most once. */
  public static final ToolCalls AT_MOST_ONCE = new ToolCalls(Set.of());

  private static final int MAX_CAUSES = 16;

  /** Creates the settings with an immutable copy of the set. */
  public ToolCalls {
    repeatable = Set.copyOf(repeatable);
  }

  /**
   * Calls a tool, or returns its recorded result from the journal.
   *
   * @param arguments the tool's arguments as JSON, which are recorded for display to operators
   * @param media stores large content of the result
   * @param call runs the tool on the node that executes the workflow; it returns a string, or
   *     JSON-compatible lists and maps
   * @throws SideEffectFailedException if the tool threw an exception
   * @throws io.raftoral.workflow.OutcomeUnknownException if the node failed during the call and the
   *     tool is not repeatable
   * @throws MediaException if the result is too large to record
   */
  public Object call(String tool, String arguments, LargeMedia media, Callable<Object> call) {
    try {
      return Workflow.context()
          .<Object>sideEffect(
              "tool " + tool,
              Object.class,
              (EffectBody<Object> & LibraryStep)
                  attempt ->
                      media.fitToJournal(
                          "the result of tool " + tool + " of workflow " + attempt.workflowId(),
                          unwrapped(call),
                          LargeMedia::inPlain))
          .withDelivery(repeatable.contains(tool) ? Delivery.AT_LEAST_ONCE : Delivery.AT_MOST_ONCE)
          .withRecordedInput(arguments)
          .call();
    } catch (SideEffectFailedException | LimitExceededException failed) {
      MediaException.throwIfCauseOf(failed);
      throw failed;
    }
  }

  /**
   * Unwraps exceptions that need an operator from the library's wrapper, so that their own types
   * are recorded.
   */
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
   * Rethrows a tool failure that was caused by an exhausted budget or by large media. Such failures
   * are not passed to the model: the run fails at the tool call, so that restarting the run calls
   * the tool again.
   */
  public static void throwIfNotForModel(@Nullable Throwable failed) {
    MediaException.throwIfCauseOf(failed);
    // A @SideEffect method rethrows its original exception, without a SideEffectFailedException
    // around it.
    if (failed instanceof BudgetExceededException exceeded) {
      throw exceeded;
    }
    if (failed instanceof SideEffectFailedException effect
        && effect.is(BudgetExceededException.class)) {
      throw effect;
    }
  }
}
