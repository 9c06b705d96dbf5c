package io.raftoral.workflow.internal.engine.replica;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The versions that a run's code has received at its markers, so that later code gets the same.
 *
 * <p>Cooperative branches share one instance. The items of a bounded {@code all}, and branches with
 * their own journals, get a copy that their join merges back. Not thread-safe.
 */
public final class MarkerAnswers {
  /** By change ID. Allocated on first use, since few workflows have markers. */
  private Map<String, Range> answers = Map.of();

  /** The versions of one change. They differ only if independent branches have disagreed. */
  record Range(int oldest, int newest) {}

  void add(String change, Range range) {
    if (answers.isEmpty()) {
      answers = new HashMap<>();
    }
    answers.merge(
        change,
        range,
        (a, b) -> new Range(Math.min(a.oldest, b.oldest), Math.max(a.newest, b.newest)));
  }

  public void addAll(MarkerAnswers other) {
    other.answers.forEach(this::add);
  }

  @Nullable Range find(String change) {
    return answers.get(change);
  }

  /** Whether the code has taken the new path at any marker. */
  public boolean hasTakenChange() {
    return answers.values().stream().anyMatch(range -> range.newest > 0);
  }
}
