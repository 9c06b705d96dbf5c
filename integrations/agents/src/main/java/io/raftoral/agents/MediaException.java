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
   * Appears in the message of a {@link LimitExceededException} if a side effect's outcome was too
   * large to record, but not if the side effect's own code threw that exception.
   */
  private static final String OVERSIZED_OUTCOME_MARKER = "the effect was carried out";

  MediaException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /**
   * Throws a {@code MediaException} if the given failure means that a side effect's outcome was too
   * large or that the media store failed. Otherwise does nothing.
   */
  public static void throwIfCauseOf(@Nullable Throwable failed) {
    if (failed instanceof MediaException mediaFailure) {
      throw mediaFailure;
    }
    if (failed instanceof SideEffectFailedException effect && effect.is(MediaException.class)) {
      throw new MediaException(effect.failureMessage(), effect);
    }
    if (failed instanceof LimitExceededException
        && String.valueOf(failed.getMessage()).contains(OVERSIZED_OUTCOME_MARKER)) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new MediaException(
          failed.getMessage()
              + ". Give all nodes a MediaStore (a bean, raftoral.ai.media.directory, or ModelCalls.withMedia), which"
              + " takes what is large in answers and in results of other beans' tools; a @SideEffect method returns what LargeMedia.put gives"
              + " it, which for a tool is the StoredText of put(String). Then restart the run, which makes this call again",
          failed);
    }
  }
}
