package io.raftoral.workflow;

import java.util.List;

/**
 * One page of a run's journal. A run with {@link Scheduling#COOPERATIVE} has one sequence of
 * entries. With {@link Scheduling#THREADS}, the main branch comes first, followed by the other
 * branches ordered by depth and path.
 *
 * @param nextPageToken the token of the next page; empty on the last page
 */
public record HistoryPage(List<HistoryEntry> entries, String nextPageToken) {
  /** The maximum number of entries per page. A page holds fewer if the entries are large. */
  public static final int MAX_PAGE_SIZE = 1000;

  /** Copies {@code entries}. */
  public HistoryPage {
    entries = List.copyOf(entries);
  }
}
