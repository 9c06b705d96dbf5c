package io.raftoral.agents;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.SideEffectFailedException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when large content cannot be stored, or is missing from the {@link MediaStore}. It
 * requires an operator: the model or tool call is not retried, and the error is not passed to the
 * model.
 */
public final class MediaException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * How the engine tells an outcome that is too large from the same exception in an effect's body.
   */
  private static final String NOT_KEPT = "the effect was carried out";

  MediaException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /**
   * Throws a {@code MediaException} if the given failure means that a side effect's outcome was too
   * large or that the media store failed. Otherwise does nothing.
   */
  public static void throwIfCauseOf(@Nullable Throwable failed) {
    if (failed instanceof MediaException lost) {
      throw lost;
    }
    if (failed instanceof SideEffectFailedException effect && effect.is(MediaException.class)) {
      throw new MediaException(effect.failureMessage(), effect);
    }
    if (failed instanceof LimitExceededException
        && String.valueOf(failed.getMessage()).contains(NOT_KEPT)) {
      throw new MediaException(
          failed.getMessage()
              + ". Configure a MediaStore on all nodes (a bean, raftoral.ai.media.directory, or ModelCalls.withMedia). It"
              + " stores large content from model responses and from other beans' tools. A @SideEffect method must return the result of LargeMedia.put"
              + " (for a tool, the StoredText from put(String)). Then restart the run, which repeats this call",
          failed);
    }
  }
}
