package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.payload.JsonMatch;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a search whose result depends on a value that cannot be compared with its bound. Such a
 * value is certainly not equal, so an equality is refused only if it finds nothing: one name may be
 * a number in some runs and a string in others.
 */
public final class Mismatches {
  private @Nullable RefusedException first;

  /** Reports a run that no other condition excludes. Throws unless the condition is an equality. */
  public void add(
      String name, JsonMatch match, JsonMatch.Decision decision, Supplier<String> workflowId) {
    if (first != null && match.isEquality()) {
      return;
    }
    first =
        new RefusedException(
            RefusedException.Code.BAD_REQUEST,
            String.format(
                Locale.ROOT,
                "the condition on %s does not fit its value in \"%s\": %s. Correct it, or narrow the search to other runs",
                name,
                workflowId.get(),
                decision.mismatch()));
    if (!match.isEquality()) {
      throw first;
    }
  }

  /** Throws if a value could not be compared, and the whole search has found nothing. */
  public void explainEmptyResult(boolean isEmpty) {
    if (isEmpty && first != null) {
      throw first;
    }
  }
}
