package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.WorkflowCancelledException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Unwinds cancelled code that keeps catching its cancellation, so that a retry loop cannot spin.
 */
public final class CancelledCodeAborted extends Error {
  private static final long serialVersionUID = 1L;

  CancelledCodeAborted(String reason) {
    super(reason, null, false, false);
  }

  /** Runs the code of a branch, and turns this error back into the cancellation. */
  public static <T extends @Nullable Object> T confine(Callable<? extends T> code)
      throws Exception {
    try {
      return code.call();
    } catch (CancelledCodeAborted aborted) {
      throw new WorkflowCancelledException(String.valueOf(aborted.getMessage()));
    }
  }
}
