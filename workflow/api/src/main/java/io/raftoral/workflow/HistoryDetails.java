package io.raftoral.workflow;

import java.util.Optional;

/**
 * A page of a run's journal with details about its entries; see {@link
 * RaftoralClient#historyDetails}.
 */
public interface HistoryDetails {
  /** Returns the entries and the token of the next page. */
  HistoryPage page();

  /**
   * Returns the {@linkplain Worker#name name} of the worker that executed an attempt of a task. It
   * is empty for other operations, and for attempts that were recorded without a worker's name.
   *
   * @param entry an entry of this page
   */
  Optional<String> worker(HistoryEntry entry);
}
