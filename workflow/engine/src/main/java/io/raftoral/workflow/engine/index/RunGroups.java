package io.raftoral.workflow.engine.index;

import io.raftoral.workflow.RunMatches.Group;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Counts runs by the version of their type, or by a searchable value. */
final class RunGroups {
  private static final int MAX_GROUPS = 50;

  /** The maximum number of distinct values that are counted. Further values are ignored. */
  private static final int MAX_VALUES = 100_000;

  private static final int OPEN = 1 << RunTable.number(RunStatus.RUNNING);
  private static final int FAILED = 1 << RunTable.number(RunStatus.FAILED) | 1 << RunTable.number(RunStatus.TIMED_OUT);
  private static final int COMPLETED = 1 << RunTable.number(RunStatus.COMPLETED);

  private static final class Sum {
    long runs;
    long open;
    long failed;
    long completed;
    long tookMs;
  }

  private final RunTable table;
  private final boolean wanted;
  private final boolean byVersion;
  private final int[] values;
  private final Map<Long, Sum> sums = new HashMap<>();

  /**
   * Creates empty counts.
   *
   * @param by a searchable name, {@link RunSearch#VERSION}, or empty to disable grouping
   */
  RunGroups(RunTable table, String by) {
    this.table = table;
    wanted = !by.isEmpty();
    values = table.values(by);
    byVersion = by.equals(RunSearch.VERSION) && values.length == 0;
  }

  void add(int row) {
    if (!wanted) {
      return;
    }
    long key = byVersion ? (long) table.type(row) << Integer.SIZE | table.version(row) : row < values.length ? values[row] : ValueTexts.NONE;
    Sum sum = sums.get(key);
    if (sum == null) {
      if (sums.size() == MAX_VALUES) {
        return;
      }
      sum = new Sum();
      sums.put(key, sum);
    }
    sum.runs++;
    sum.open += table.hasStatus(row, OPEN) ? 1 : 0;
    sum.failed += table.hasStatus(row, FAILED) ? 1 : 0;
    if (table.hasStatus(row, COMPLETED)) {
      sum.completed++;
      sum.tookMs += table.endedMs(row) - table.startedMs(row);
    }
  }

  /** Returns the largest groups, in descending order of size. */
  List<Group> counted() {
    return sums.entrySet().stream()
        .sorted(Comparator.comparingLong((Map.Entry<Long, Sum> each) -> each.getValue().runs).reversed().thenComparing(Map.Entry::getKey))
        .limit(MAX_GROUPS)
        .map(
            each -> {
              Sum sum = each.getValue();
              long took = sum.completed == 0 ? -1 : sum.tookMs / sum.completed;
              return new Group(name(each.getKey()), sum.runs, sum.open, sum.failed, took);
            })
        .toList();
  }

  private String name(long key) {
    return byVersion
        ? table.typeName((int) (key >> Integer.SIZE)) + " v" + (int) key
        : table.valueTexts().isEncrypted((int) key) ? "\"(encrypted)\"" : table.valueTexts().text((int) key);
  }
}
