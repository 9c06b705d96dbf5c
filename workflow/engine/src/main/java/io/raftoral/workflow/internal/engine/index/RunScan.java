package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches.FailureCount;
import io.raftoral.workflow.RunMatches.Group;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunSearch.Order;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.payload.JsonMatch;
import io.raftoral.workflow.internal.payload.JsonMatch.Decision;
import io.raftoral.workflow.internal.wire.SearchConditions;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** Scans a {@link RunTable} for one page of search results. */
final class RunScan {
  /**
   * A pagination cursor: the sort key of a page's last run. It stays valid if that run is deleted
   * before the next page is requested.
   *
   * @param endedMs the end time, when sorting by end time
   * @param text the workflow ID or type name, when sorting by one of them
   */
  record Cursor(Order order, long run, long endedMs, String text) {
    /** Encodes the cursor as a page token. */
    String token() {
      String encoded =
          Base64.getUrlEncoder()
              .withoutPadding()
              .encodeToString(text.getBytes(StandardCharsets.UTF_8));
      return order + "." + run + "." + endedMs + "." + encoded;
    }

    /**
     * Decodes a page token. Returns null for an empty one.
     *
     * @throws RefusedException if the token is malformed, or belongs to a search with another sort
     *     order
     */
    static @Nullable Cursor parse(String token, Order order) {
      if (token.isEmpty()) {
        return null;
      }
      String[] parts = token.split("\\.", -1);
      try {
        if (parts.length == 4 && parts[0].equals(order.name())) {
          String text = new String(Base64.getUrlDecoder().decode(parts[3]), StandardCharsets.UTF_8);
          return new Cursor(order, Long.parseLong(parts[1]), Long.parseLong(parts[2]), text);
        }
      } catch (IllegalArgumentException malformed) {
        // Refused below, like any other invalid token.
      }
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "\"" + token + "\" is not a page token for this sort order");
    }
  }

  /** A run that meets all conditions that the table can evaluate. */
  record Candidate(int slot, long run, Cursor cursor) {}

  /**
   * The result of a scan.
   *
   * @param more whether further candidates follow
   * @param total the number of matches on all pages, if requested
   * @param failures the number of matches for each failure
   * @param groups the number of matches for each requested group
   */
  record Page(
      List<Candidate> candidates,
      boolean more,
      long total,
      List<FailureCount> failures,
      List<Group> groups) {}

  private final RunTable table;
  private final Collection<int[]> textColumns;
  private final RunSearch search;
  private final long parent;
  private final int type;
  private final int statusBits;
  private final byte[] prefix;
  private final TextQuery freeText;

  /** Matches the searchable values that contain {@link #freeText}. */
  private final ValueDictionary.CachingMatcher freeTextMatcher;

  private final List<ValueCondition> valueConditions;

  /** Whether each failure number matches; null if the search has no failure condition. */
  private final FailureQuery.Verdict @Nullable [] matchingFailures;

  /** Decides the failure condition for a run if the table cannot. */
  private LongPredicate undecidedFailure = _ -> true;

  /** Whether the failure text that is searched for could be part of an encrypted message. */
  private final boolean needsMessages;

  /**
   * Whether the free text was looked for in a run with encrypted values, and whether any run has
   * matched.
   */
  private boolean skippedEncryptedValues;

  private boolean anyMatch;
  private final Mismatches mismatches = new Mismatches();

  private final long startedFrom;
  private final long startedBefore;
  private final long endedFrom;
  private final long endedBefore;
  private final Order order;
  private final boolean descending;
  private final int[] typeRanks;

  /** A condition on a searchable value. */
  private record ValueCondition(
      String name, JsonMatch match, int[] column, ValueDictionary.CachingMatcher matcher) {
    Decision decide(int row) {
      return row < column.length ? matcher.test(column[row]) : Decision.NO;
    }
  }

  /**
   * Prepares a search.
   *
   * @param parent the number of the run whose children are wanted; 0 for no such condition
   * @param conditions the conditions on searchable values, by name
   */
  RunScan(
      RunTable table,
      RunSearch search,
      long parent,
      List<Map.Entry<String, JsonMatch>> conditions) {
    this.table = table;
    textColumns = table.valueColumns();
    this.search = search;
    this.parent = parent;
    RunFilter filter = search.filter();
    type = filter.type() == null ? -1 : table.typeNumber(filter.type());
    statusBits = statusBits(search);
    prefix = search.idPrefix().getBytes(StandardCharsets.UTF_8);
    freeText = new TextQuery(search.text());
    freeTextMatcher = table.valueDictionary().containing(freeText);
    valueConditions =
        conditions.stream()
            .map(each ->
                new ValueCondition(
                    each.getKey(),
                    each.getValue(),
                    table.valueColumn(each.getKey()),
                    table.valueDictionary().matching(each.getValue())))
            .toList();
    FailureQuery failure = search.failure().isEmpty() ? null : new FailureQuery(search.failure());
    FailureDictionary failures = table.failureDictionary();
    matchingFailures = failure == null ? null : failures.evaluate(failure);
    needsMessages =
        failure != null
            && !failures.isClassOrGroup(search.failure())
            && !failures.isEntry(failure.withoutPackage());
    startedFrom = epochMsOr(filter.startedFrom(), Long.MIN_VALUE);
    startedBefore = epochMsOr(filter.startedBefore(), Long.MAX_VALUE);
    endedFrom = epochMsOr(search.endedFrom(), Long.MIN_VALUE);
    endedBefore = epochMsOr(search.endedBefore(), Long.MAX_VALUE);
    order = search.order();
    descending =
        switch (order) {
          case NEWEST, ENDED_LAST, ID_DESCENDING, TYPE_DESCENDING -> true;
          case OLDEST, ENDED_FIRST, ID, TYPE -> false;
        };
    typeRanks =
        order == Order.TYPE || order == Order.TYPE_DESCENDING ? table.typeRanks() : new int[0];
  }

  private static long epochMsOr(@Nullable Instant time, long otherwise) {
    return time == null ? otherwise : time.toEpochMilli();
  }

  private static int statusBits(RunSearch search) {
    int bits = 0;
    for (RunStatus status : RunStatus.values()) {
      boolean wanted =
          (search.statuses().isEmpty() || search.statuses().contains(status))
              && (search.filter().status() == null || search.filter().status() == status)
              && (!SearchConditions.onlyOpen(search.filter()) || !status.ended());
      bits |= wanted ? 1 << RunTable.statusNumber(status) : 0;
    }
    return bits;
  }

  private boolean matches(int row) {
    return !table.isDeleted(row)
        && table.hasStatus(row, statusBits)
        && (!search.filter().newest() || table.isNewest(row))
        && (search.filter().type() == null || table.type(row) == type)
        && table.startedMs(row) >= startedFrom
        && table.startedMs(row) < startedBefore
        && (search.endedFrom() == null
            || table.endedMs(row) != 0 && table.endedMs(row) >= endedFrom)
        && (search.endedBefore() == null
            || table.endedMs(row) != 0 && table.endedMs(row) < endedBefore)
        && (parent == 0 || table.parent(row) == parent)
        && (prefix.length == 0 || table.idStartsWith(row, prefix))
        && contentMatches(row);
  }

  /**
   * Evaluates the conditions on the failure, the searchable values and the free text. Throws if
   * only encrypted data could decide whether the row matches.
   */
  private boolean contentMatches(int row) {
    boolean needsMessage =
        needsMessages && table.failureDictionary().hasEncryptedMessage(table.failure(row));
    if (!needsMessage && !failureMatches(row)) {
      return false;
    }
    String encryptedName = null;
    ValueCondition mismatched = null;
    for (ValueCondition value : valueConditions) {
      if (isEncrypted(value.column(), row)) {
        encryptedName = value.name();
      } else if (value.decide(row).mismatch() != null) {
        mismatched = mismatched == null || value.match().isEquality() ? value : mismatched;
      } else if (!value.decide(row).holds()) {
        return false;
      }
    }
    if (!search.text().isEmpty()
        && !table.idContains(row, freeText)
        && !anyValueContainsText(row)) {
      return false;
    }
    if (mismatched != null) {
      ValueCondition value = mismatched;
      mismatches.add(value.name(), value.match(), value.decide(row), () -> table.row(row).id());
      return false;
    }
    if (encryptedName != null) {
      throw EncryptedFields.condition(encryptedName);
    }
    if (needsMessage) {
      throw EncryptedFields.failureMessage();
    }
    anyMatch = true;
    return true;
  }

  private boolean failureMatches(int row) {
    return matchingFailures == null
        || switch (matchingFailures[table.failure(row)]) {
          case YES -> true;
          case NO -> false;
          case UNDECIDED -> undecidedFailure.test(table.run(row));
        };
  }

  /**
   * Returns up to {@code limit} runs that meet all other conditions, but whose failure must be read
   * from the store to evaluate the failure condition.
   */
  List<Candidate> undecidedFailures(int limit) {
    List<Candidate> found = new ArrayList<>();
    for (int row = 0;
        matchingFailures != null && row < table.size() && found.size() < limit;
        row++) {
      if (matchingFailures[table.failure(row)] == FailureQuery.Verdict.UNDECIDED && matches(row)) {
        found.add(candidate(row));
      }
    }
    return found;
  }

  /** Sets which of the {@link #undecidedFailures} match, by run number. By default all do. */
  RunScan decidingFailures(LongPredicate matches) {
    undecidedFailure = matches;
    return this;
  }

  private boolean isEncrypted(int[] column, int row) {
    return row < column.length && table.valueDictionary().isEncrypted(column[row]);
  }

  /**
   * Whether the table's counters give the total for this search, so that a page does not need a
   * full scan.
   */
  private boolean hasPrecomputedTotal() {
    return parent == 0
        && matchingFailures == null
        && prefix.length == 0
        && search.text().isEmpty()
        && valueConditions.isEmpty()
        && startedFrom == Long.MIN_VALUE
        && startedBefore == Long.MAX_VALUE
        && search.endedFrom() == null
        && search.endedBefore() == null
        && search.groupBy().isEmpty()
        && (search.filter().type() == null || type >= 0);
  }

  private boolean anyValueContainsText(int row) {
    for (int[] column : textColumns) {
      if (row < column.length && freeTextMatcher.test(column[row]).holds()) {
        return true;
      }
      skippedEncryptedValues |= isEncrypted(column, row);
    }
    return false;
  }

  /**
   * Returns the next candidates.
   *
   * @param after the end of the previous page; null for the first page
   * @param countAll whether to compute the total, which takes a full scan unless the table's
   *     counters provide it
   */
  Page nextPage(@Nullable Cursor after, int limit, boolean countAll) {
    Page found = find(after, limit, countAll);
    // Free text is also how runs are found by ID, so matches are returned even if encrypted values
    // were skipped.
    if (after == null && !anyMatch && skippedEncryptedValues) {
      throw EncryptedFields.freeText();
    }
    mismatches.explainEmptyResult(after == null && !anyMatch);
    return found;
  }

  private Page find(@Nullable Cursor after, int limit, boolean countAll) {
    if ((order == Order.NEWEST || order == Order.OLDEST) && (!countAll || hasPrecomputedTotal())) {
      return scanUntilFull(after, limit, countAll);
    }
    return order == Order.NEWEST || order == Order.OLDEST
        ? scanAllInRowOrder(after, limit)
        : scanAllSorted(after, limit);
  }

  /** Scans in row order and stops when the page is full. */
  private Page scanUntilFull(@Nullable Cursor after, int limit, boolean countAll) {
    boolean newest = search.filter().newest();
    long total =
        countAll || after == null && hasPrecomputedTotal()
            ? table.count(type, statusBits, newest)
            : Long.MAX_VALUE;
    List<Candidate> found = new ArrayList<>(limit);
    int step = descending ? -1 : 1;
    int row =
        descending
            ? (after == null ? table.size() : table.firstRowAfter(after.run() - 1)) - 1
            : after == null ? 0 : table.firstRowAfter(after.run());
    boolean more = false;
    for (; row >= 0 && row < table.size() && !more && found.size() < total; row += step) {
      if (matches(row)) {
        if (found.size() < limit) {
          found.add(candidate(row));
        } else {
          more = true;
        }
      }
    }
    List<FailureCount> failureCounts =
        countAll
            ? table.failureDictionary().mostFrequent(table.countFailures(type, statusBits, newest))
            : List.of();
    return new Page(found, more, countAll ? total : 0, failureCounts, List.of());
  }

  /** Scans all rows in row order, to count the matches. */
  private Page scanAllInRowOrder(@Nullable Cursor after, int limit) {
    List<Candidate> found = new ArrayList<>(limit);
    long[] failureCounts = new long[table.failureDictionary().size()];
    RunGroups groups = new RunGroups(table, search.groupBy());
    long total = 0;
    boolean more = false;
    int size = table.size();
    for (int i = 0; i < size; i++) {
      int row = descending ? size - 1 - i : i;
      if (matches(row)) {
        total++;
        failureCounts[table.failure(row)]++;
        groups.add(row);
        if (after == null
            || (descending ? table.run(row) < after.run() : table.run(row) > after.run())) {
          if (found.size() < limit) {
            found.add(candidate(row));
          } else {
            more = true;
          }
        }
      }
    }
    return new Page(
        found,
        more,
        total,
        table.failureDictionary().mostFrequent(failureCounts),
        groups.largestGroups());
  }

  /** Scans all rows, keeping the first {@code limit} in sort order in a heap. */
  private Page scanAllSorted(@Nullable Cursor after, int limit) {
    Comparator<Integer> sortOrder =
        descending ? (one, other) -> compare(other, one) : this::compare;
    PriorityQueue<Integer> pageRows = new PriorityQueue<>(limit + 1, sortOrder.reversed());
    int afterRank = after == null || typeRanks.length == 0 ? 0 : typeRank(after.text());
    byte[] afterId = after == null ? new byte[0] : after.text().getBytes(StandardCharsets.UTF_8);
    long[] failureCounts = new long[table.failureDictionary().size()];
    RunGroups groups = new RunGroups(table, search.groupBy());
    long total = 0;
    long matchesAfterCursor = 0;
    int size = table.size();
    for (int i = 0; i < size; i++) {
      // End order roughly follows start order, so scanning in this direction causes few heap
      // replacements.
      int row = descending ? size - 1 - i : i;
      if (!matches(row)) {
        continue;
      }
      total++;
      failureCounts[table.failure(row)]++;
      groups.add(row);
      if (after != null) {
        int compared = compare(row, after, afterRank, afterId);
        if (descending ? compared >= 0 : compared <= 0) {
          continue;
        }
      }
      matchesAfterCursor++;
      if (pageRows.size() < limit) {
        pageRows.add(row);
      } else if (descending
          ? compare(row, pageRows.element()) > 0
          : compare(row, pageRows.element()) < 0) {
        pageRows.remove();
        pageRows.add(row);
      }
    }
    List<Candidate> found = pageRows.stream().sorted(sortOrder).map(this::candidate).toList();
    return new Page(
        found,
        matchesAfterCursor > found.size(),
        total,
        table.failureDictionary().mostFrequent(failureCounts),
        groups.largestGroups());
  }

  private int typeRank(String typeName) {
    int number = table.typeNumber(typeName);
    return number < 0 ? -1 : typeRanks[number];
  }

  /** Returns the sort key for an end time. Open runs sort after all finished ones. */
  private static long endSortKey(long endedMs) {
    return endedMs == 0 ? Long.MAX_VALUE : endedMs;
  }

  private int compare(int row, int other) {
    int compared =
        switch (order) {
          case NEWEST, OLDEST -> 0;
          case ENDED_LAST, ENDED_FIRST ->
              Long.compare(endSortKey(table.endedMs(row)), endSortKey(table.endedMs(other)));
          case ID, ID_DESCENDING -> table.compareIds(row, other);
          case TYPE, TYPE_DESCENDING ->
              Integer.compare(typeRanks[table.type(row)], typeRanks[table.type(other)]);
        };
    return compared != 0 ? compared : Long.compare(table.run(row), table.run(other));
  }

  private int compare(int row, Cursor cursor, int cursorTypeRank, byte[] cursorId) {
    int compared =
        switch (order) {
          case NEWEST, OLDEST -> 0;
          case ENDED_LAST, ENDED_FIRST ->
              Long.compare(endSortKey(table.endedMs(row)), endSortKey(cursor.endedMs()));
          case ID, ID_DESCENDING -> table.compareId(row, cursorId);
          case TYPE, TYPE_DESCENDING -> Integer.compare(typeRanks[table.type(row)], cursorTypeRank);
        };
    return compared != 0 ? compared : Long.compare(table.run(row), cursor.run());
  }

  private Candidate candidate(int row) {
    RunTable.Row found = table.row(row);
    String text =
        switch (order) {
          case ID, ID_DESCENDING -> found.id();
          case TYPE, TYPE_DESCENDING -> found.type();
          case NEWEST, OLDEST, ENDED_LAST, ENDED_FIRST -> "";
        };
    return new Candidate(
        found.slot(), found.run(), new Cursor(order, found.run(), found.endedMs(), text));
  }
}
