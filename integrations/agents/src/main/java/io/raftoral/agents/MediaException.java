package io.raftoral.agents;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.SideEffectFailedException;
import org.jspecify.annotations.Nullable;

/**
 * Something large could not be kept, or is not in the {@link MediaStore} any more. It is for a
 * person: no model and no tool is asked again because of it, and the model is not told.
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
   * Throws if workflow code has got an exception for the size of a side effect's outcome, or for
   * its store.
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
