package io.raftoral.workflow.internal.engine.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunSearch.Order;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.payload.JsonMatch;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Index lookups return the same results as filtering and sorting a plain list. */
class LookupTest {
  private static final List<RunStatus> FINAL_STATUSES =
      Arrays.stream(RunStatus.values()).filter(RunStatus::ended).toList();
  private static final Comparator<RunTable.Row> BY_NUMBER =
      Comparator.comparingLong(RunTable.Row::run);

  /** The rows that {@link #table} should contain. Many share an end time, an ID or a type. */
  private final List<RunTable.Row> rows = new ArrayList<>();

  /** The newest run of each id, also if it was removed. */
  private final Map<String, Long> newest = new HashMap<>();

  private final RunTable table = randomTable(new Random(7));

  private RunTable randomTable(Random random) {
    RunTable table = new RunTable();
    for (int run = 1; run <= 500; run++) {
      boolean open = random.nextInt(3) == 0;
      RunTable.Row row =
          new RunTable.Row(
              run,
              random.nextInt(4096),
              (random.nextBoolean() ? "order-é" : "order-") + random.nextInt(60),
              "type" + random.nextInt(4),
              1_000 + run / 5,
              random.nextInt(10) == 0 ? 3 : 0,
              RunStatus.RUNNING,
              0,
              "",
              random.nextBoolean()
                  ? Map.of()
                  : Map.of("customer", "\"Zoé " + random.nextInt(5) + '"', "cents", "" + run % 40),
              1 + run / 300,
              "");
      table.append(row);
      newest.put(row.id(), row.run());
      if (!open) {
        RunStatus status = FINAL_STATUSES.get(random.nextInt(FINAL_STATUSES.size()));
        long endedMs = 2_000L + random.nextInt(50);
        String failure =
            status == RunStatus.COMPLETED ? "" : "Declined" + random.nextInt(3) + ": card";
        String release = random.nextInt(4) == 0 ? "" : "1." + run / 200;
        table.recordEnd(run, status, endedMs, failure, release);
        row =
            new RunTable.Row(
                run,
                row.slot(),
                row.id(),
                row.type(),
                row.startedMs(),
                row.parent(),
                status,
                endedMs,
                failure,
                row.values(),
                row.version(),
                release);
      }
      if (random.nextInt(8) == 0) {
        table.remove(run);
      } else {
        rows.add(row);
      }
    }
    return table;
  }

  private List<Long> expected(Order order, Predicate<RunTable.Row> condition) {
    Comparator<RunTable.Row> byEnd =
        Comparator.comparingLong(row -> row.endedMs() == 0 ? Long.MAX_VALUE : row.endedMs());
    Comparator<RunTable.Row> sorting =
        switch (order) {
          case OLDEST -> BY_NUMBER;
          case NEWEST -> BY_NUMBER.reversed();
          case ENDED_FIRST -> byEnd.thenComparing(BY_NUMBER);
          case ENDED_LAST -> byEnd.thenComparing(BY_NUMBER).reversed();
          case ID -> Comparator.comparing(RunTable.Row::id).thenComparing(BY_NUMBER);
          case ID_DESCENDING ->
              Comparator.comparing(RunTable.Row::id).thenComparing(BY_NUMBER).reversed();
          case TYPE -> Comparator.comparing(RunTable.Row::type).thenComparing(BY_NUMBER);
          case TYPE_DESCENDING ->
              Comparator.comparing(RunTable.Row::type).thenComparing(BY_NUMBER).reversed();
        };
    return rows.stream().filter(condition).sorted(sorting).map(RunTable.Row::run).toList();
  }

  private static List<Long> findRuns(RunTable table, RunSearch search, int pageSize) {
    return findRuns(table, search, pageSize, List.of());
  }

  private static List<Long> findRuns(
      RunTable table, RunSearch search, int pageSize, List<Map.Entry<String, JsonMatch>> values) {
    List<Long> runs = new ArrayList<>();
    RunScan.@Nullable Cursor cursor = null;
    RunScan.Page page;
    do {
      page =
          new RunScan(table, search, search.parent().isEmpty() ? 0 : 3, values)
              .nextPage(cursor, pageSize, true);
      page.candidates().forEach(candidate -> runs.add(candidate.run()));
      cursor =
          page.candidates().isEmpty()
              ? null
              : RunScan.Cursor.parse(page.candidates().getLast().cursor().token(), search.order());
    } while (page.more());
    assertThat(page.total()).isEqualTo(runs.size());
    return runs;
  }

  @ParameterizedTest
  @EnumSource(Order.class)
  void paginationWorksInEverySortOrder(Order order) {
    RunSearch all = RunSearch.ALL.withOrder(order);
    assertThat(findRuns(table, all, 7)).isEqualTo(expected(order, row -> true));
    assertThat(findRuns(table, all.withIdPrefix("order-é1"), 3))
        .isEqualTo(expected(order, row -> row.id().startsWith("order-é1")));
  }

  @Test
  void aSearchReturnsOnlyRunsThatMatchAllConditions() {
    RunSearch all = RunSearch.ALL.withOrder(Order.OLDEST);
    RunFilter filter = RunFilter.ALL;
    assertThat(findRuns(table, all.withStatuses(Set.of(RunStatus.FAILED, RunStatus.RUNNING)), 50))
        .isEqualTo(
            expected(
                Order.OLDEST,
                row -> row.status() == RunStatus.FAILED || row.status() == RunStatus.RUNNING));
    assertThat(
            findRuns(
                table,
                all.withFilter(
                    RunFilter.ALL
                        .withType("type2")
                        .withStatus(RunStatus.COMPLETED)
                        .withPageSize(10)),
                50))
        .isEqualTo(
            expected(
                Order.OLDEST,
                row -> row.type().equals("type2") && row.status() == RunStatus.COMPLETED));
    assertThat(findRuns(table, all.withFilter(RunFilter.ALL.withType("none").withPageSize(10)), 50))
        .isEmpty();
    assertThat(
            findRuns(
                table,
                all.withFilter(
                    filter.withStarted(Instant.ofEpochMilli(1_010), Instant.ofEpochMilli(1_020))),
                50))
        .isEqualTo(
            expected(Order.OLDEST, row -> row.startedMs() >= 1_010 && row.startedMs() < 1_020));
    assertThat(
            findRuns(
                table, all.withEnded(Instant.ofEpochMilli(2_010), Instant.ofEpochMilli(2_020)), 50))
        .isEqualTo(expected(Order.OLDEST, row -> row.endedMs() >= 2_010 && row.endedMs() < 2_020));
    assertThat(findRuns(table, all.withParent("parent"), 50))
        .isEqualTo(expected(Order.OLDEST, row -> row.parent() == 3));
  }

  private boolean isNewest(RunTable.Row row) {
    return Objects.requireNonNull(newest.get(row.id())) == row.run();
  }

  @ParameterizedTest
  @EnumSource(Order.class)
  void workflowsAreFoundAndCountedByTheirCurrentRun(Order order) {
    RunSearch search = RunSearch.ALL.withOrder(order).withFilter(RunFilter.ALL.withNewest());
    List<Long> expected = expected(order, this::isNewest);
    assertThat(expected).hasSizeBetween(80, 120);
    for (RunTable each : List.of(table, table.sorted(), table.sorted().sorted())) {
      assertThat(findRuns(each, search, 7)).isEqualTo(expected);
      assertThat(each.newestCounts().stream().mapToLong(RunStatistics.Count::runs).sum())
          .isEqualTo(expected.size());
      assertThat(each.newestCounts())
          .allSatisfy(count ->
              assertThat(count.runs())
                  .isEqualTo(
                      rows.stream()
                          .filter(row ->
                              isNewest(row)
                                  && row.type().equals(count.type())
                                  && row.status() == count.status())
                          .count()));
    }
  }

  @ParameterizedTest
  @EnumSource(Order.class)
  void substringSearchOfIdsAndErrorsIgnoresCase(Order order) {
    RunSearch all = RunSearch.ALL.withOrder(order);
    assertThat(findRuns(table, all.withText("R-é1"), 7))
        .isEqualTo(expected(order, row -> row.id().contains("r-é1")));
    assertThat(findRuns(table, all.withText("7"), 7))
        .isEqualTo(
            expected(
                order,
                row ->
                    row.id().contains("7") || row.values().getOrDefault("cents", "").contains("7")))
        .isNotEmpty();
    assertThat(findRuns(table, all.withText("order-é1234567890"), 7)).isEmpty();
    assertThat(findRuns(table, all.withFailure("declined"), 7))
        .isEqualTo(expected(order, row -> row.failure().startsWith("Declined")))
        .isNotEmpty();
    RunScan.Page page = new RunScan(table, all, 0, List.of()).nextPage(null, 5, true);
    assertThat(page.failures().stream().mapToLong(RunMatches.FailureCount::runs).sum())
        .isEqualTo(rows.stream().filter(row -> !row.failure().isEmpty()).count());
  }

  /**
   * Counts for the newest-first order are maintained incrementally. Other orders scan every run.
   */
  @Test
  void errorCountsAreTheSameWithAndWithoutAFullScan() {
    RunSearch all = RunSearch.ALL;
    for (RunTable each : List.of(table, table.sorted())) {
      for (RunFilter filter :
          List.of(
              RunFilter.ALL,
              RunFilter.ALL.withNewest(),
              RunFilter.ALL.withType("type2").withPageSize(10).withNewest())) {
        for (Set<RunStatus> statuses :
            List.of(
                Set.<RunStatus>of(),
                Set.of(RunStatus.FAILED, RunStatus.TIMED_OUT),
                Set.of(RunStatus.COMPLETED))) {
          RunSearch search = all.withFilter(filter).withStatuses(statuses);
          RunScan.Page countedPage =
              new RunScan(each, search, 0, List.of()).nextPage(null, 5, true);
          RunScan.Page scannedPage =
              new RunScan(each, search.withOrder(Order.ID), 0, List.of()).nextPage(null, 5, true);
          assertThat(countedPage.failures()).isEqualTo(scannedPage.failures());
          assertThat(countedPage.total()).isEqualTo(scannedPage.total()).isPositive();
        }
      }
    }
  }

  @Test
  void releasesAreCountedAndFound() {
    RunSearch search = RunSearch.ALL.withOrder(Order.OLDEST).withGroupBy(RunSearch.RELEASE);
    for (RunTable each : List.of(table, table.sorted())) {
      List<RunMatches.Group> groups =
          new RunScan(each, search, 0, List.of()).nextPage(null, 1, true).groups();
      assertThat(groups)
          .extracting(RunMatches.Group::value)
          .containsExactlyInAnyOrder("\"1.0\"", "\"1.1\"", "\"1.2\"", "");
      for (RunMatches.Group group : groups) {
        String release = group.value().replace("\"", "");
        List<RunTable.Row> rowsOfRelease =
            rows.stream().filter(row -> row.release().equals(release)).toList();
        assertThat(group.runs()).isEqualTo(rowsOfRelease.size());
        assertThat(group.failed())
            .isEqualTo(
                rowsOfRelease.stream()
                    .filter(row ->
                        row.status() == RunStatus.FAILED || row.status() == RunStatus.TIMED_OUT)
                    .count());
      }
      assertThat(
              findRuns(
                  each,
                  search,
                  7,
                  List.of(Map.entry(RunSearch.RELEASE, JsonMatch.of(Comparison.EQUAL, "\"1.1\"")))))
          .isEqualTo(expected(Order.OLDEST, row -> row.release().equals("1.1")));
      assertThat(findRuns(each, search.withText("1.1"), 7)).isEmpty();
    }
  }

  @Test
  void valuesAreFoundAlsoAfterTheyHaveChanged() {
    RunSearch all = RunSearch.ALL.withOrder(Order.OLDEST);
    Map.Entry<String, JsonMatch> costly =
        Map.entry("cents", JsonMatch.of(Comparison.AT_LEAST, "30"));
    Map.Entry<String, JsonMatch> zoe =
        Map.entry("customer", JsonMatch.of(Comparison.EQUAL, "\"Zoé 3\""));
    for (RunTable each : List.of(table, table.sorted())) {
      assertThat(findRuns(each, all.withText("zoé 3"), 7))
          .isEqualTo(
              expected(
                  Order.OLDEST,
                  row -> row.values().getOrDefault("customer", "").equals("\"Zoé 3\"")))
          .isNotEmpty();
      assertThat(findRuns(each, all, 7, List.of(costly, zoe)))
          .isEqualTo(
              expected(
                  Order.OLDEST,
                  row ->
                      Integer.parseInt(row.values().getOrDefault("cents", "0")) >= 30
                          && row.values().getOrDefault("customer", "").equals("\"Zoé 3\"")))
          .isNotEmpty();
      assertThat(
              findRuns(
                  each,
                  all,
                  7,
                  List.of(Map.entry("unknown", JsonMatch.of(Comparison.NOT_EQUAL, "1")))))
          .isEmpty();
    }
    long run = rows.getFirst().run();
    table.updateValue(run, "customer", "\"Ada\"");
    assertThat(findRuns(table, all.withText("ADA"), 7)).containsExactly(run);
    table.updateValue(run, "customer", "");
    assertThat(findRuns(table.sorted(), all.withText("ada"), 7)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(Order.class)
  void runsAreCountedByVersionAndByValue(Order order) {
    RunSearch search = RunSearch.ALL.withOrder(order).withGroupBy(RunSearch.VERSION);
    List<RunMatches.Group> versions =
        new RunScan(table, search, 0, List.of()).nextPage(null, 5, true).groups();
    assertThat(versions)
        .hasSize(8)
        .contains(group("type2 v1", row -> row.type().equals("type2") && row.version() == 1))
        .contains(group("type3 v2", row -> row.type().equals("type3") && row.version() == 2));
    assertThat(
            new RunScan(table, search.withGroupBy("customer"), 0, List.of())
                .nextPage(null, 5, true)
                .groups())
        .hasSize(6)
        .contains(
            group(
                "\"Zoé 1\"", row -> row.values().getOrDefault("customer", "").equals("\"Zoé 1\"")))
        .contains(group("", row -> row.values().isEmpty()));
  }

  private RunMatches.Group group(String value, Predicate<RunTable.Row> condition) {
    List<RunTable.Row> found = rows.stream().filter(condition).toList();
    return new RunMatches.Group(
        value,
        found.size(),
        found.stream().filter(row -> row.status() == RunStatus.RUNNING).count(),
        found.stream()
            .filter(row -> row.status() == RunStatus.FAILED || row.status() == RunStatus.TIMED_OUT)
            .count(),
        (long)
            found.stream()
                .filter(row -> row.status() == RunStatus.COMPLETED)
                .mapToLong(row -> row.endedMs() - row.startedMs())
                .average()
                .orElse(-1));
  }

  @Test
  void aTableThatWasFilledInAnyOrderIsTheSameOnceItIsSorted() {
    RunTable mixed = new RunTable();
    List<RunTable.Row> shuffled = new ArrayList<>(rows);
    Collections.shuffle(shuffled, new Random(3));
    shuffled.subList(0, 300).forEach(mixed::append);
    RunTable sorted = mixed.sortedWith(shuffled.subList(300, shuffled.size()));
    assertThat(findRuns(sorted, RunSearch.ALL, 50)).isEqualTo(expected(Order.NEWEST, row -> true));
    assertThat(sorted.counts()).containsExactlyInAnyOrderElementsOf(table.counts());
    assertThat(table.counts().stream().collect(Collectors.summingLong(count -> count.runs())))
        .isEqualTo(rows.size());
  }
}
