package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatistics.Count;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.payload.SearchValues;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A columnar table of the searchable attributes of runs. A row takes about 85 bytes, and a million
 * rows can be scanned in a few milliseconds. Rows are ordered by run number, which is also their
 * start order.
 *
 * <p>Not thread-safe.
 */
final class RunTable {
  /** The status value of a deleted row. */
  private static final byte DELETED = -1;

  private static final RunStatus[] STATUSES = RunStatus.values();
  private static final int[] NO_VALUES = {};

  /** The heap size of a failure text of the maximum length, with its entries in the maps. */
  private static final int FAILURE_BYTES = 400;

  /** The total size of the columns that every row has. */
  private static final int ROW_BYTES = 4 * Long.BYTES + 4 * Integer.BYTES + 2 * Short.BYTES + 2;

  /** The indexed attributes of one run. */
  record Row(
      long run,
      int slot,
      String id,
      String type,
      long startedMs,
      long parent,
      RunStatus status,
      long endedMs,
      String failure,
      Map<String, String> values,
      int version,
      String release) {}

  private long[] runs = new long[64];
  private long[] startedMs = new long[64];
  private long[] endedMs = new long[64];
  private long[] parents = new long[64];
  private short[] slots = new short[64];
  private short[] types = new short[64];
  private int[] versions = new int[64];
  private byte[] statuses = new byte[64];

  /** The application release whose code ended each run, as a number in {@link #valueDictionary}. */
  private int[] releases = new int[64];

  /** For each row, whether a later run with the same workflow ID has superseded it. */
  private boolean[] superseded = new boolean[64];

  /** The newest row of each workflow ID. */
  private final NewestRowById newest = new NewestRowById();

  private int[] failures = new int[64];
  private final FailureDictionary failureDictionary = new FailureDictionary();

  /**
   * One column of value numbers per searchable name. A column may be shorter than the table if the
   * last rows have no value.
   */
  private final Map<String, int[]> values = new LinkedHashMap<>();

  private final ValueDictionary valueDictionary = new ValueDictionary();

  /** How many values have been overwritten. Their dictionary entries may now be unused. */
  private int replacedValues;

  /**
   * The end offset of each row's workflow ID in {@link #ids}; an ID starts where the previous one
   * ends.
   */
  private int[] idEnds = new int[64];

  private byte[] ids = new byte[1024];
  private int size;
  private int deletedRows;

  private final Map<String, Short> typeNumbers = new HashMap<>();
  private final List<String> typeNames = new ArrayList<>();

  /** Run counts by type and status. */
  private long[][] counts = new long[0][];

  /** Like {@link #counts}, but only for the newest run of each workflow ID. */
  private long[][] newestCounts = new long[0][];

  /** Counts of the runs that ended with a failure. */
  private final Map<FailureKey, FailureTally> failureCounts = new HashMap<>();

  /** The key by which failed runs are counted. */
  private record FailureKey(int type, int status, int failure) {}

  private static final class FailureTally {
    long runs;
    long newest;
  }

  /** The number of rows, including deleted ones. */
  int size() {
    return size;
  }

  /** The number of rows that are not deleted. */
  int liveRows() {
    return size - deletedRows;
  }

  /** The heap that the table takes, approximately. */
  long heapBytes() {
    long columns =
        values.values().stream().mapToLong(column -> (long) Integer.BYTES * column.length).sum();
    return (long) ROW_BYTES * runs.length
        + (long) Integer.BYTES * newest.rows.length
        + ids.length
        + columns
        + valueDictionary.heapBytes()
        + (long) FAILURE_BYTES * failureDictionary.size();
  }

  /** Whether enough rows are deleted, or values overwritten, to make compaction worthwhile. */
  boolean needsCompaction() {
    return deletedRows > 10_000 && deletedRows > size / 2
        || replacedValues > 1_000_000 && replacedValues > size;
  }

  /**
   * Whether a run's number is greater than all others, so that appending it keeps the table sorted.
   */
  boolean canAppendInOrder(long run) {
    return size == 0 || run > runs[size - 1];
  }

  /** Returns a run's slot, or -1 if the table lacks the run. */
  int slotOfRun(long run) {
    int row = Arrays.binarySearch(runs, 0, size, run);
    return row < 0 ? -1 : slot(row);
  }

  /** Whether the table has a row for the run, even a deleted one. */
  boolean containsRun(long run) {
    return Arrays.binarySearch(runs, 0, size, run) >= 0;
  }

  /**
   * Appends a run. Unless {@link #canAppendInOrder} holds for it, the table must be {@link #sorted}
   * before it is used.
   */
  void append(Row row) {
    byte[] id = row.id().getBytes(StandardCharsets.UTF_8);
    ensureCapacity(id.length);
    runs[size] = row.run();
    startedMs[size] = row.startedMs();
    endedMs[size] = row.endedMs();
    parents[size] = row.parent();
    slots[size] = (short) row.slot();
    types[size] = type(row.type());
    versions[size] = row.version();
    statuses[size] = (byte) statusNumber(row.status());
    failures[size] = failureDictionary.intern(row.failure());
    releases[size] = internRelease(row.release());
    int at = idStart(size);
    System.arraycopy(id, 0, ids, at, id.length);
    idEnds[size] = at + id.length;
    superseded[size] = false;
    row.values().forEach((name, json) -> put(size, name, json));
    adjustCounts(size, 1);
    int before = newest.put(size);
    if (before >= 0) {
      markSuperseded(before);
    }
    size++;
  }

  private int internRelease(String release) {
    return release.isEmpty()
        ? ValueDictionary.NONE
        : valueDictionary.intern(SearchValues.ofText(release));
  }

  private void put(int row, String name, String json) {
    int[] column = values.get(name);
    if (column == null || column.length <= row) {
      column = column == null ? new int[runs.length] : Arrays.copyOf(column, runs.length);
      values.put(name, column);
    }
    replacedValues += column[row] == ValueDictionary.NONE ? 0 : 1;
    column[row] = valueDictionary.intern(json);
  }

  /** Updates a searchable value of a run. An empty string clears it. */
  void updateValue(long run, String name, String json) {
    int row = Arrays.binarySearch(runs, 0, size, run);
    if (row >= 0 && !isDeleted(row) && !(json.isEmpty() && row >= valueColumn(name).length)) {
      put(row, name, json);
    }
  }

  /**
   * Returns the column of value numbers for a name, or for {@link RunSearch#RELEASE}. It may be
   * shorter than the table.
   */
  int[] valueColumn(String name) {
    return name.equals(RunSearch.RELEASE) ? releases : values.getOrDefault(name, NO_VALUES);
  }

  /** Returns the columns of all declared names. */
  Collection<int[]> valueColumns() {
    return values.entrySet().stream()
        .filter(each -> !SearchableFields.OPERATOR_NAMES.contains(each.getKey()))
        .map(Map.Entry::getValue)
        .toList();
  }

  ValueDictionary valueDictionary() {
    return valueDictionary;
  }

  /** Adds a row to the counts (1) or subtracts it (-1). */
  private void adjustCounts(int row, int delta) {
    if (!isDeleted(row)) {
      counts[types[row]][statuses[row]] += delta;
      if (!superseded[row]) {
        newestCounts[types[row]][statuses[row]] += delta;
      }
      if (failures[row] != FailureDictionary.NONE) {
        FailureTally tally =
            failureCounts.computeIfAbsent(
                new FailureKey(types[row], statuses[row], failures[row]), _ -> new FailureTally());
        tally.runs += delta;
        tally.newest += superseded[row] ? 0 : delta;
      }
    }
  }

  /** Marks a row as superseded by a later run with the same workflow ID. */
  void markSuperseded(int row) {
    adjustCounts(row, -1);
    superseded[row] = true;
    adjustCounts(row, 1);
  }

  private void ensureCapacity(int idBytes) {
    if (size == runs.length) {
      int capacity = size + (size >> 1);
      runs = Arrays.copyOf(runs, capacity);
      startedMs = Arrays.copyOf(startedMs, capacity);
      endedMs = Arrays.copyOf(endedMs, capacity);
      parents = Arrays.copyOf(parents, capacity);
      slots = Arrays.copyOf(slots, capacity);
      types = Arrays.copyOf(types, capacity);
      versions = Arrays.copyOf(versions, capacity);
      statuses = Arrays.copyOf(statuses, capacity);
      superseded = Arrays.copyOf(superseded, capacity);
      failures = Arrays.copyOf(failures, capacity);
      releases = Arrays.copyOf(releases, capacity);
      idEnds = Arrays.copyOf(idEnds, capacity);
    }
    int needed = Math.addExact(idStart(size), idBytes);
    if (needed > ids.length) {
      ids =
          Arrays.copyOf(
              ids, (int) Math.min(Integer.MAX_VALUE - 8L, Math.max(needed, ids.length * 3L / 2)));
    }
  }

  private short type(String name) {
    Short number = typeNumbers.get(name);
    if (number == null) {
      // If the numbers run out, further types share the last one and must be distinguished by
      // reading the state.
      number = (short) Math.min(typeNames.size(), Short.MAX_VALUE);
      typeNumbers.put(name, number);
      if (typeNames.size() < Short.MAX_VALUE) {
        typeNames.add(name);
        counts = Arrays.copyOf(counts, typeNames.size());
        counts[number] = new long[STATUSES.length];
        newestCounts = Arrays.copyOf(newestCounts, typeNames.size());
        newestCounts[number] = new long[STATUSES.length];
      }
    }
    return number;
  }

  /**
   * Records the end of a run. {@code failure} is empty if it has none, and {@code release} is empty
   * if it is unknown.
   */
  void recordEnd(long run, RunStatus status, long atMs, String failure, String release) {
    int row = Arrays.binarySearch(runs, 0, size, run);
    if (row >= 0 && !isDeleted(row)) {
      adjustCounts(row, -1);
      statuses[row] = (byte) statusNumber(status);
      failures[row] = failureDictionary.intern(failure);
      adjustCounts(row, 1);
      endedMs[row] = atMs;
      releases[row] = internRelease(release);
    }
  }

  /** Marks a run's row as deleted. */
  void remove(long run) {
    removeRow(Arrays.binarySearch(runs, 0, size, run));
  }

  /**
   * Removes a row, also from a table that is not sorted yet. Does nothing for a negative number.
   */
  void removeRow(int row) {
    if (row >= 0 && !isDeleted(row)) {
      adjustCounts(row, -1);
      statuses[row] = DELETED;
      deletedRows++;
    }
  }

  /** Returns a copy that is sorted by run number, without deleted rows. */
  RunTable sorted() {
    return sortedWith(List.of());
  }

  /** Like {@link #sorted}, but adds rows that are not in the table yet. */
  RunTable sortedWith(List<Row> more) {
    long[] numbers = new long[liveRows() + more.size()];
    int count = 0;
    for (int row = 0; row < size; row++) {
      if (!isDeleted(row)) {
        numbers[count++] = runs[row];
      }
    }
    for (Row row : more) {
      numbers[count++] = row.run();
    }
    Arrays.sort(numbers);
    // The additional rows are numbered after the table's own.
    int[] rows = new int[count];
    for (int row = 0; row < size; row++) {
      if (!isDeleted(row)) {
        rows[Arrays.binarySearch(numbers, runs[row])] = row;
      }
    }
    for (int i = 0; i < more.size(); i++) {
      rows[Arrays.binarySearch(numbers, more.get(i).run())] = size + i;
    }
    RunTable sorted = new RunTable();
    for (int row : rows) {
      sorted.append(row < size ? row(row) : more.get(row - size));
      if (row < size && superseded[row]) {
        // The row stays superseded even if its successor has been deleted.
        sorted.markSuperseded(sorted.size - 1);
      }
    }
    return sorted;
  }

  /** Returns all attributes of a row. */
  Row row(int row) {
    Map<String, String> rowValues = new LinkedHashMap<>();
    values.forEach((name, column) -> {
      if (row < column.length && column[row] != ValueDictionary.NONE) {
        rowValues.put(name, valueDictionary.text(column[row]));
      }
    });
    return new Row(
        runs[row],
        slot(row),
        new String(ids, idStart(row), idEnds[row] - idStart(row), StandardCharsets.UTF_8),
        typeNames.get(types[row]),
        startedMs[row],
        parents[row],
        STATUSES[statuses[row]],
        endedMs[row],
        failureDictionary.text(failures[row]),
        rowValues,
        versions[row],
        releases[row] == ValueDictionary.NONE
            ? ""
            : SearchValues.text(valueDictionary.text(releases[row])));
  }

  /** Whether the row is the newest run of its workflow ID. */
  boolean isNewest(int row) {
    return !superseded[row];
  }

  boolean isDeleted(int row) {
    return statuses[row] == DELETED;
  }

  long run(int row) {
    return runs[row];
  }

  int slot(int row) {
    return Short.toUnsignedInt(slots[row]);
  }

  long startedMs(int row) {
    return startedMs[row];
  }

  /** When the run ended; 0 if it has not. */
  long endedMs(int row) {
    return endedMs[row];
  }

  long parent(int row) {
    return parents[row];
  }

  /** Returns the number of a status. It is local to this process and never stored. */
  @SuppressWarnings("EnumOrdinal")
  static int statusNumber(RunStatus status) {
    return status.ordinal();
  }

  /** Whether the run's status is in the bit mask. */
  boolean hasStatus(int row, int bits) {
    return (1 << statuses[row] & bits) != 0;
  }

  int type(int row) {
    return types[row];
  }

  String typeName(int type) {
    return typeNames.get(type);
  }

  /** The version of the run's type. */
  int version(int row) {
    return versions[row];
  }

  /** The number of a type, -1 if no run has it. */
  int typeNumber(String name) {
    Short number = typeNumbers.get(name);
    return number == null ? -1 : number;
  }

  /** Returns each type's rank in name order, indexed by type number. */
  int[] typeRanks() {
    List<String> sorted = typeNames.stream().sorted().toList();
    return typeNames.stream().mapToInt(sorted::indexOf).toArray();
  }

  private int idStart(int row) {
    return row == 0 ? 0 : idEnds[row - 1];
  }

  boolean idStartsWith(int row, byte[] prefix) {
    int from = idStart(row);
    return idEnds[row] - from >= prefix.length
        && Arrays.equals(ids, from, from + prefix.length, prefix, 0, prefix.length);
  }

  boolean idContains(int row, TextQuery part) {
    return part.matches(ids, idStart(row), idEnds[row]);
  }

  /** The number of the run's failure in {@link #failureDictionary}. */
  int failure(int row) {
    return failures[row];
  }

  FailureDictionary failureDictionary() {
    return failureDictionary;
  }

  /** Compares the workflow IDs of two rows as unsigned bytes. */
  int compareIds(int row, int other) {
    return Arrays.compareUnsigned(
        ids, idStart(row), idEnds[row], ids, idStart(other), idEnds[other]);
  }

  /** Compares a row's workflow ID with {@code id} as unsigned bytes. */
  int compareId(int row, byte[] id) {
    return Arrays.compareUnsigned(ids, idStart(row), idEnds[row], id, 0, id.length);
  }

  /** How many runs there are of each type and status. */
  List<Count> counts() {
    return counts(counts);
  }

  /** Like {@link #counts()}, but only for the newest run of each workflow ID. */
  List<Count> newestCounts() {
    return counts(newestCounts);
  }

  /**
   * Returns the number of runs with the given statuses, without scanning the rows.
   *
   * @param type -1 for all types
   * @param onlyNewest whether only the newest run of each workflow ID counts
   */
  long count(int type, int statusBits, boolean onlyNewest) {
    long[][] countsByType = onlyNewest ? newestCounts : counts;
    long sum = 0;
    for (int each = type < 0 ? 0 : type;
        each < (type < 0 ? countsByType.length : type + 1);
        each++) {
      for (int status = 0; status < STATUSES.length; status++) {
        sum += (1 << status & statusBits) != 0 ? countsByType[each][status] : 0;
      }
    }
    return sum;
  }

  /**
   * Returns the number of runs for each entry of {@link #failureDictionary}, filtered as in {@link
   * #count(int, int, boolean)}.
   */
  long[] countFailures(int type, int statusBits, boolean onlyNewest) {
    long[] sums = new long[failureDictionary.size()];
    failureCounts.forEach((key, tally) -> {
      if ((type < 0 || type == key.type()) && (1 << key.status() & statusBits) != 0) {
        sums[key.failure()] += onlyNewest ? tally.newest : tally.runs;
      }
    });
    return sums;
  }

  /** The first row whose run has a greater number, in a sorted table. */
  int firstRowAfter(long run) {
    int row = Arrays.binarySearch(runs, 0, size, run);
    return row < 0 ? -row - 1 : row + 1;
  }

  private List<Count> counts(long[][] countsByType) {
    List<Count> found = new ArrayList<>();
    for (int type = 0; type < countsByType.length; type++) {
      for (RunStatus status : STATUSES) {
        if (countsByType[type][statusNumber(status)] > 0) {
          found.add(
              new Count(typeNames.get(type), status, countsByType[type][statusNumber(status)]));
        }
      }
    }
    return found;
  }

  /** An open-addressing hash table from each workflow ID to its newest row. */
  private final class NewestRowById {
    private static final int NONE = 0;

    /** Row numbers plus one. At most two thirds full. */
    private int[] rows = new int[64];

    private int filled;

    /**
     * Makes a row the newest for its workflow ID. Returns the previous row; negative if there was
     * none.
     */
    int put(int row) {
      if (filled * 3L > rows.length * 2L) {
        int[] before = rows;
        rows = new int[Math.toIntExact(before.length * 2L)];
        for (int entry : before) {
          if (entry != NONE) {
            rows[findBucket(entry - 1)] = entry;
          }
        }
      }
      int bucket = findBucket(row);
      int before = rows[bucket] - 1;
      rows[bucket] = row + 1;
      filled += before < 0 ? 1 : 0;
      return before;
    }

    /** Returns the bucket that holds a row's workflow ID, or the empty bucket where it belongs. */
    private int findBucket(int row) {
      int bucket = hash(row) & rows.length - 1;
      while (rows[bucket] != NONE && compareIds(rows[bucket] - 1, row) != 0) {
        bucket = bucket + 1 & rows.length - 1;
      }
      return bucket;
    }

    private int hash(int row) {
      int hash = 0;
      for (int i = idStart(row); i < idEnds[row]; i++) {
        hash = 31 * hash + ids[i];
      }
      // Mix the bits; otherwise sequentially numbered IDs would cluster.
      hash *= 0x9E3779B9;
      return hash ^ hash >>> 15;
    }
  }
}
