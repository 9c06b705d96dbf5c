package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.Workflow;

/**
 * Makes woven code report an exception before a {@code finally} block or try-with-resources cleans
 * up after it. {@code suspendOn} can then block the run before the cleanup is recorded.
 */
public final class FinallyHook {
  private FinallyHook() {}

  /** Called at the start of a cleanup block, by code that {@link FinallyInserter} inserts. */
  public static void entered(Throwable thrown) {
    if (Workflow.isRunning()
        && !(thrown instanceof VirtualMachineError)
        && Workflow.context() instanceof RunOfFormat run) {
      run.onFinallyEntered(thrown);
    }
  }
}
