package io.raftoral.simulation.cli;

import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.run.RunResult;
import io.raftoral.simulation.workflow.EngineThreads;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;

/** Prints the progress of {@code simulate}, at most once per second, and the final statistics. */
final class SeedReport {
  private static final long PROGRESS_INTERVAL_NANOS = 1_000_000_000L;
  private static final double NANOS_PER_HOUR = 3_600e9;

  private final PrintStream out;
  private final long total;
  private final long startNanos = System.nanoTime();
  private long printedNanos = startNanos;
  private long printedRuns = -1;

  SeedReport(PrintStream out, long total) {
    this.out = out;
    this.total = total;
  }

  /** Prints a progress line if one is due. */
  void tick(RunResult.Counts counts) {
    long now = System.nanoTime();
    if (now - printedNanos >= PROGRESS_INTERVAL_NANOS) {
      printedNanos = now;
      printProgress(counts);
    }
  }

  /** Prints the final progress line, unless it would repeat the previous one. */
  void end(RunResult.Counts counts) {
    if (counts.runs() != printedRuns) {
      printProgress(counts);
    }
  }

  private void printProgress(RunResult.Counts counts) {
    printedRuns = counts.runs();
    out.println(line(counts));
  }

  private double seconds() {
    return Math.max(1e-9, (System.nanoTime() - startNanos) / 1e9);
  }

  String line(RunResult.Counts totals) {
    return String.format(
        Locale.ROOT,
        "%d/%d seeds  %.0f s  %.0fk events/s  %.1f simulated h  %d faults  %d elections  %d operations"
            + "  %d workflows  %d failovers mid-step",
        totals.runs(),
        total,
        seconds(),
        totals.events() / seconds() / 1000,
        totals.simulatedNanos() / NANOS_PER_HOUR,
        totals.faults(),
        totals.elections(),
        totals.operations(),
        totals.workflows(),
        totals.cutEffects());
  }

  /** The table of {@code --stats}. */
  String stats(RunResult.Counts totals, Marks marks) {
    StringBuilder text = new StringBuilder();
    double simulatedHours = totals.simulatedNanos() / NANOS_PER_HOUR;
    row(text, "seeds", totals.runs());
    row(text, "events", totals.events());
    row(text, "events/s", Math.round(totals.events() / seconds()));
    row(text, "seeds/s", String.format(Locale.ROOT, "%.1f", totals.runs() / seconds()));
    row(text, "simulated hours", String.format(Locale.ROOT, "%.2f", simulatedHours));
    row(text, "simulated hours per hour", Math.round(totals.simulatedNanos() / 1e9 / seconds()));
    row(text, "faults", totals.faults());
    row(text, "elections", totals.elections());
    row(text, "messages", totals.messages());
    row(text, "disk operations", totals.diskOperations());
    row(text, "entries committed", totals.committed());
    row(text, "operations answered", totals.operations());
    row(text, "operations unanswered", totals.unanswered());
    row(text, "histories undecided", totals.undecided());
    row(text, "workflows finished", totals.workflows());
    row(text, "workflow checkpoints", totals.checkpoints());
    row(text, "effects begun", totals.effects());
    row(text, "failovers mid-step (effects cut short)", totals.cutEffects());
    row(text, "workflow threads", EngineThreads.Kind.best());
    row(text, "heap after collection, MB", heapAfterCollectionMb());
    text.append("marks:\n");
    for (Mark mark : Mark.values()) {
      row(text, "  " + mark, marks.count(mark));
    }
    return text.toString();
  }

  /** Returns the retained heap, which should not grow with the number of seeds. */
  private static long heapAfterCollectionMb() {
    System.gc();
    Runtime runtime = Runtime.getRuntime();
    return (runtime.totalMemory() - runtime.freeMemory()) >> 20;
  }

  private static void row(StringBuilder text, String name, Object value) {
    text.append(String.format(Locale.ROOT, "%-40s %14s%n", name, value));
  }

  Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }
}
