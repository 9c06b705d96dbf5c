package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.internal.base.Texts;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import tools.jackson.databind.node.ObjectNode;

/** Counts the outcomes of a load, and reports its progress to standard error. Thread-safe. */
final class LoadStatistics {
  private final Screen screen;
  private final Histogram micros = new Histogram(3);
  private final LatencyTrend trend = new LatencyTrend();
  private final Map<String, Long> errors = new TreeMap<>();
  private final long originNanos = System.nanoTime();
  private long attempted;
  private long succeeded;
  private long failed;
  private long delayed;
  private long missed;
  private long progressNanos;
  private long progressSucceeded;
  private boolean finished;

  /** Starts the clock. */
  LoadStatistics(Screen screen) {
    this.screen = screen;
  }

  long elapsedNanos() {
    return System.nanoTime() - originNanos;
  }

  synchronized void onAttempt(boolean wasDelayed) {
    attempted++;
    delayed += wasDelayed ? 1 : 0;
  }

  /** Records how many starts have been due in all. Those that were not attempted are missed. */
  synchronized void onScheduleEnd(long due) {
    missed = Math.max(0, due - attempted);
  }

  synchronized void onSuccess(long dueNanos) {
    succeeded++;
    recordLatency(dueNanos);
  }

  /** Counts an error, and prints the first of each kind. */
  synchronized void onError(long dueNanos, String run, RuntimeException error) {
    failed++;
    String kind =
        switch (error) {
          case WorkflowFailedException ended -> ended.status().name();
          case RefusedException refused -> refused.code().name();
          case StillRunningException _ -> "STILL_RUNNING";
          case RequestOutcomeUnknownException _ -> "OUTCOME_UNKNOWN";
          default -> "OTHER";
        };
    // Omitting timeouts would hide the slowest runs. A retryable refusal ends a series of retries.
    if (error instanceof RequestOutcomeUnknownException
        || (error instanceof RefusedException refused && refused.retryable())
        || kind.equals(RunStatus.TIMED_OUT.name())) {
      recordLatency(dueNanos);
    }
    if (errors.merge(kind, 1L, Long::sum) == 1) {
      String message = Texts.cut(CommandFailures.oneLine(error.getMessage()), 500);
      print("First " + kind + " error, for " + run + ": " + message);
    }
  }

  private void recordLatency(long dueNanos) {
    long nanos = elapsedNanos() - dueNanos;
    micros.recordValue(TimeUnit.NANOSECONDS.toMicros(nanos));
    trend.add(dueNanos / 1e9, nanos / 1e9);
  }

  /** Whether later runs have taken longer and longer. */
  synchronized boolean isLatencyGrowing() {
    return trend.isGrowing();
  }

  /** Prints the counts, and the throughput since the previous call. */
  synchronized void printProgress() {
    long now = elapsedNanos();
    double perSecond = (succeeded - progressSucceeded) * 1e9 / (now - progressNanos);
    print(
        String.format(
            Locale.ROOT,
            "%4.0f s  %,9.1f per second  %,9d succeeded  %,6d errors  %,6d outstanding",
            now / 1e9,
            perSecond,
            succeeded,
            failed,
            attempted - succeeded - failed));
    progressNanos = now;
    progressSucceeded = succeeded;
  }

  private void print(String line) {
    if (!finished) {
      screen.err().println(line);
      screen.err().flush();
    }
  }

  /** Adds the figures to a report, stops printing, and returns whether every start succeeded. */
  synchronized boolean finish(ObjectNode report) {
    finished = true;
    long nanos = elapsedNanos();
    report.put("attempted", attempted).put("succeeded", succeeded);
    errors.forEach(report.putObject("errors")::put);
    report
        .put("outstanding", attempted - succeeded - failed)
        .put("delayed", delayed)
        .put("missed", missed)
        .put("seconds", Math.round(nanos / 1e6) / 1e3)
        .put("perSecond", Math.round(succeeded * 1e12 / nanos) / 1e3);
    ObjectNode latency = report.putObject("latencyMs");
    if (micros.getTotalCount() > 0) {
      latency
          .put("p50", micros.getValueAtPercentile(50) / 1e3)
          .put("p90", micros.getValueAtPercentile(90) / 1e3)
          .put("p99", micros.getValueAtPercentile(99) / 1e3)
          .put("max", micros.getMaxValue() / 1e3);
    }
    return succeeded == attempted && missed == 0;
  }
}
