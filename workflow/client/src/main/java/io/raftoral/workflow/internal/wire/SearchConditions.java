package io.raftoral.workflow.internal.wire;

import io.raftoral.workflow.RunFilter;

/** Classifies the conditions of a {@link RunFilter}. */
public final class SearchConditions {
  private SearchConditions() {}

  /** Whether a filter tests a version marker. */
  public static boolean asksForChange(RunFilter filter) {
    return filter.changed() != null || filter.unchanged() != null;
  }

  /** Whether a filter has a condition that only open runs can meet. */
  public static boolean onlyOpen(RunFilter filter) {
    return filter.stuckFor() != null || asksForChange(filter);
  }
}
