package io.raftoral.cli.demo;

import io.raftoral.cli.text.Counted;
import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.ScreenTable;
import io.raftoral.cli.text.ScreenTable.Cell;
import io.raftoral.cli.text.ScreenTable.Column;
import io.raftoral.cli.text.ScreenTable.Fit;
import io.raftoral.cli.text.Tone;
import io.raftoral.examples.orders.OrderFulfilment;
import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.workflow.NodeStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Prints the demo's result tables and its verdict. */
final class Report {
  /** The number of orders listed without {@code --all}. Orders with problems come first. */
  static final int MAX_ROWS = 60;

  private static final int MAX_PROBLEMS = 20;

  /** Narrower screens get half of each digest. */
  private static final int WIDTH_OF_WHOLE_DIGESTS = 106;

  private final Screen screen;
  private final Evidence evidence;
  private final Verdict verdict;

  Report(Screen screen, Evidence evidence, Verdict verdict) {
    this.screen = screen;
    this.evidence = evidence;
    this.verdict = verdict;
  }

  void print(boolean allRows) {
    printOrders(allRows ? Integer.MAX_VALUE : MAX_ROWS);
    screen.line("");
    printEffects();
    screen.line("");
    printNodes();
    screen.line("");
    printSummary();
    printProblems();
    screen.line("");
    screen.line(verdict.ok() ? "demo: ok" : "demo: failed", verdict.ok() ? Tone.GOOD : Tone.BAD);
  }

  private void printOrders(int limit) {
    List<Column> columns = new ArrayList<>();
    columns.add(new Column("order", Fit.ELASTIC, false));
    columns.add(new Column("customer", Fit.OPTIONAL, false));
    columns.add(new Column("case", Fit.ELASTIC, false));
    columns.add(Column.text("outcome"));
    columns.add(Column.text("expected"));
    OrderFulfilment.EFFECTS.forEach(effect -> columns.add(Column.number(shortName(effect))));
    ScreenTable table = new ScreenTable(columns);
    List<Verdict.Row> rows = new ArrayList<>(verdict.rows());
    // A stable sort: problems first, otherwise as in the file.
    rows.sort(Comparator.comparing(row -> row.problems().isEmpty()));
    rows.stream().limit(limit).forEach(row -> table.row(cells(row)));
    screen.table(table);
    if (rows.size() > limit) {
      List<Verdict.Row> hidden = rows.subList(limit, rows.size());
      long problemCount = hidden.stream().filter(row -> !row.problems().isEmpty()).count();
      screen.line(
          "… and %s, %s (--all lists them)"
              .formatted(
                  Counted.of(hidden.size(), "more order"),
                  problemCount == 0
                      ? "all as expected"
                      : problemCount + " of them not as expected"),
          Tone.FAINT);
    }
  }

  private static List<Cell> cells(Verdict.Row row) {
    boolean good = row.problems().isEmpty();
    List<Cell> cells = new ArrayList<>();
    cells.add(Cell.of(row.order().id()));
    cells.add(Cell.of(row.order().customer()));
    cells.add(Cell.of(row.order().story()));
    cells.add(new Cell(row.outcome(), good ? Tone.GOOD : Tone.BAD));
    cells.add(Cell.of(row.expectation().status().label()));
    for (String effect : OrderFulfilment.EFFECTS) {
      Verdict.Calls calls = row.calls(effect);
      boolean expected = calls.effective() == row.expectation().calls(effect);
      cells.add(new Cell(count(calls), expected ? Tone.PLAIN : Tone.BAD));
    }
    return cells;
  }

  /** Formats the number of effective calls, and of executions if that differs. */
  private static String count(Verdict.Calls calls) {
    if (calls.executions() == 0) {
      return "-";
    }
    return calls.effective() == calls.executions()
        ? String.valueOf(calls.effective())
        : calls.effective() + " of " + calls.executions();
  }

  private static String shortName(String effect) {
    return effect.substring(0, effect.indexOf('-'));
  }

  private void printEffects() {
    ScreenTable table =
        new ScreenTable(
            List.of(
                Column.text("side effect"),
                Column.number("effective calls"),
                Column.number("expected"),
                Column.number("executions"),
                Column.number("repeated")));
    for (String effect : OrderFulfilment.EFFECTS) {
      Verdict.Calls calls = verdict.total(effect);
      int expected = verdict.rows().stream().mapToInt(row -> row.expectation().calls(effect)).sum();
      table.row(
          List.of(
              Cell.of(effect),
              new Cell(
                  String.valueOf(calls.effective()),
                  calls.effective() == expected ? Tone.GOOD : Tone.BAD),
              Cell.of(expected),
              Cell.of(calls.executions()),
              Cell.of(calls.executions() - calls.effective())));
    }
    screen.table(table);
    screen.line("Repeated calls have the same idempotency key, and take effect once.", Tone.FAINT);
  }

  /** Prints each node's work before, during and after the failover. */
  private void printNodes() {
    ScreenTable table =
        new ScreenTable(
            List.of(
                Column.text("node"),
                new Column("leader", Fit.ELASTIC, false),
                Column.number("orders"),
                Column.number("side effects"),
                Column.number("before"),
                Column.number("failover"),
                Column.number("after")));
    long takeoverNanos = evidence.kill().nanoTime() + evidence.failoverNanos().orElse(0L);
    for (String node : DemoCluster.NAMES) {
      List<MemoryLedger.Entry> calls =
          evidence.calls().stream().filter(entry -> entry.call().node().equals(node)).toList();
      boolean killed = node.equals(evidence.kill().node());
      // The killed node's in-flight calls may arrive after the kill.
      long end = killed ? takeoverNanos : evidence.kill().nanoTime();
      long before = calls.stream().filter(entry -> entry.nanoTime() - end <= 0).count();
      long after = calls.stream().filter(entry -> entry.nanoTime() - takeoverNanos > 0).count();
      table.row(
          List.of(
              killed ? new Cell(node + ", killed", Tone.BAD) : Cell.of(node),
              Cell.of(leaderPeriods(node)),
              Cell.of(calls.stream().map(entry -> entry.call().workflow()).distinct().count()),
              Cell.of(calls.size()),
              Cell.of(before),
              Cell.of(calls.size() - before - after),
              Cell.of(after)));
    }
    screen.table(table);
    screen.line("The last three columns count side effects by phase of the failover.", Tone.FAINT);
  }

  private String leaderPeriods(String node) {
    String leaderPeriods =
        evidence.periods().stream()
            .filter(period -> period.node().equals(node))
            .map(period ->
                seconds(period.from() - evidence.startedAt())
                    + " to "
                    + (period.open() ? "the end" : seconds(period.until() - evidence.startedAt())))
            .collect(Collectors.joining(", "));
    return leaderPeriods.isEmpty() ? "-" : leaderPeriods;
  }

  private void printSummary() {
    printSummaryLine(
        "failover",
        evidence.failoverNanos().map(nanos -> nanos / 1_000_000 + " ms").orElse("none")
            + " from the kill of "
            + evidence.kill().node()
            + " to the next checkpoint of its orders"
            + (evidence.probed() ? " (measured with an extra run)" : ""),
        evidence.failoverNanos().isPresent());
    evidence
        .restart()
        .ifPresent(restart -> {
          printSummaryLine(
              "restart",
              "%s recovered its log up to index %d and its state up to %d"
                  .formatted(evidence.kill().node(), restart.logIndex(), restart.stateIndex()),
              true);
          printSummaryLine(
              "",
              "replayed the rest of the log, and caught up to index %d in %d ms"
                  .formatted(restart.caughtUpIndex(), restart.catchUpNanos() / 1_000_000),
              true);
        });
    printSummaryLine(
        "checkpoints",
        "%d committed; %d of them before the kill, %s"
            .formatted(
                evidence.checkpoints(),
                evidence.kill().afterCheckpoints(),
                verdict.lost().isEmpty() ? "none lost" : verdict.lost().size() + " lost"),
        verdict.lost().isEmpty());
    printSummaryLine(
        "owners",
        verdict.stray().isEmpty()
            ? "no node executed an order after another had taken it over"
            : Counted.of(verdict.stray().size(), "side effect")
                + " ran on a node after another had taken over",
        verdict.stray().isEmpty());
    for (NodeStatus status : evidence.statuses()) {
      printSummaryLine(
          "state of " + status.node(),
          status.reachable()
              ? "index %d, digest %s".formatted(status.digestIndex(), digest(status.stateDigest()))
              : "did not respond",
          Verdict.converged(evidence.statuses()));
    }
  }

  private String digest(String whole) {
    return screen.width() < WIDTH_OF_WHOLE_DIGESTS && whole.length() > 32
        ? whole.substring(0, 32) + "…"
        : whole;
  }

  private void printSummaryLine(String name, String text, boolean good) {
    screen.line(
        String.format(Locale.ROOT, "%-14s  ", name)
            + (good ? text : Tone.BAD.paint(text, screen.colour())));
  }

  private void printProblems() {
    List<String> problems = new ArrayList<>(verdict.problems());
    for (Verdict.Row row : verdict.rows()) {
      if (!row.problems().isEmpty()) {
        problems.add("order " + row.order().id() + ": " + String.join("; ", row.problems()));
      }
    }
    if (problems.isEmpty()) {
      return;
    }
    screen.line("");
    screen.line("What went wrong:", Tone.BAD);
    screen.line(
        problems.stream()
            .limit(MAX_PROBLEMS)
            .map(problem -> "  - " + problem)
            .collect(Collectors.joining("\n")));
    if (problems.size() > MAX_PROBLEMS) {
      screen.line("  … and " + (problems.size() - MAX_PROBLEMS) + " more");
    }
  }

  private static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%.2f s", nanos / 1e9);
  }
}
