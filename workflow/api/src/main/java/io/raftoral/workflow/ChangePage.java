package io.raftoral.workflow;

import java.util.List;

/**
 * The result of {@link RaftoralClient#changes}.
 *
 * @param changes the assignments in order, with their values as JSON; empty if none came in time
 * @param cursor the cursor for the next call, which may advance even without changes
 * @param ended whether the run has completed, and no changes follow
 */
public record ChangePage(List<Change<String>> changes, String cursor, boolean ended) {
  /** Copies the list. */
  public ChangePage {
    changes = List.copyOf(changes);
  }
}
