package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.RunMatches.Group;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Counts runs by the version of their type, or by a searchable value. */
final class RunGroups {
  private static final int MAX_GROUPS = 1_000;

  /** The maximum number of distinct values that are counted. Further values are ignored. */
  private static final int MAX_VALUES = 100_000;

  private static final int OPEN = 1 << RunTable.statusNumber(RunStatus.RUNNING);
  private static final int FAILED =
      1 << RunTable.statusNumber(RunStatus.FAILED)
          | 1 << RunTable.statusNumber(RunStatus.TIMED_OUT);
  private static final int COMPLETED = 1 << RunTable.statusNumber(RunStatus.COMPLETED);

  private static final class Totals {
    long runs;
    long open;
    long failed;
    long completed;
    long totalDurationMs;
  }

  private final RunTable table;
  private final boolean enabled;
  private final boolean byVersion;
  private final int[] values;
  private final Map<Long, Totals> sums = new HashMap<>();

  /**
   * Creates empty counts.
   *
   * @param groupBy a searchable name, {@link RunSearch#VERSION}, or empty to disable grouping
   */
  RunGroups(RunTable table, String groupBy) {
    this.table = table;
    enabled = !groupBy.isEmpty();
    values = table.valueColumn(groupBy);
    byVersion = groupBy.equals(RunSearch.VERSION) && values.length == 0;
  }

  void add(int row) {
    if (!enabled) {
      return;
    }
    long key =
        byVersion
            ? (long) table.type(row) << Integer.SIZE | table.version(row)
            : row < values.length ? values[row] : ValueDictionary.NONE;
    Totals sum = sums.get(key);
    if (sum == null) {
      if (sums.size() == MAX_VALUES) {
        return;
      }
      sum = new Totals();
      sums.put(key, sum);
    }
    sum.runs++;
    sum.open += table.hasStatus(row, OPEN) ? 1 : 0;
    sum.failed += table.hasStatus(row, FAILED) ? 1 : 0;
    if (table.hasStatus(row, COMPLETED)) {
      sum.completed++;
      sum.totalDurationMs += table.endedMs(row) - table.startedMs(row);
    }
  }

  /** Returns the largest groups, in descending order of size. */
  List<Group> largestGroups() {
    return sums.entrySet().stream()
        .sorted(
            Comparator.comparingLong((Map.Entry<Long, Totals> each) -> each.getValue().runs)
                .reversed()
                .thenComparing(Map.Entry::getKey))
        .limit(MAX_GROUPS)
        .map(each -> {
          Totals sum = each.getValue();
          long meanDurationMs = sum.completed == 0 ? -1 : sum.totalDurationMs / sum.completed;
          return new Group(name(each.getKey()), sum.runs, sum.open, sum.failed, meanDurationMs);
        })
        .toList();
  }

  private String name(long key) {
    return byVersion
        ? table.typeName((int) (key >> Integer.SIZE)) + " v" + (int) key
        : table.valueDictionary().isEncrypted((int) key)
            ? "\"(encrypted)\""
            : table.valueDictionary().text((int) key);
  }
}
