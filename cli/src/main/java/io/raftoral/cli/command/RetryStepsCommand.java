package io.raftoral.cli.command;

import io.raftoral.cli.command.PutQueueCommand.Rate;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.Code;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.base.Durations;
import io.raftoral.workflow.internal.client.RunTargets;
import io.raftoral.workflow.internal.payload.SearchValues;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code workflow retry-steps} and {@code fail-steps}. */
@Command(
    name = "retry-steps",
    description = {
      "Retry a group of failing steps at a rate, oldest run first, with their operation keys.",
      "It restarts no run that has ended meanwhile. If you interrupt it, run it again for the rest."
    })
sealed class RetryStepsCommand extends ClientCommand {
  private static final int MAX_RUNS = 100_000;
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(5);

  /** The refusals which mean that a run has left its backoff. */
  private static final Set<Code> MOVED_ON =
      Set.of(Code.BAD_REQUEST, Code.RUN_ENDED, Code.UNKNOWN_WORKFLOW);

  @Option(
      names = "--type",
      required = true,
      paramLabel = "TYPE",
      description = "The workflow type.")
  private String type = "";

  @Option(
      names = "--failing",
      required = true,
      paramLabel = "'STEP: CLASS'",
      description = "The step and its exception class, as workflow failing shows them.")
  private String group = "";

  @Option(
      names = "--message",
      paramLabel = "TEXT",
      description = "Only the steps with this message, as workflow failing shows it.")
  private @Nullable String message;

  @Option(
      names = "--rate",
      paramLabel = "N/TIME",
      converter = PutQueueCommand.RateArgument.class,
      description = "Runs per period, evenly spaced (default: 1/1s), or unlimited.")
  private Rate rate = new Rate(1, Duration.ofSeconds(1));

  @Option(names = "--dry-run", description = "Only count the runs, and show the duration.")
  private boolean dryRun;

  @Option(
      names = "--by",
      paramLabel = "NAME",
      description = "The requester to record with the runs (default: the operating system user).")
  private String by = System.getProperty("user.name", "");

  private int decided;
  private int skipped;

  @Command(
      name = "fail-steps",
      description = {
        "Give up on a group of failing steps at a rate, oldest run first, or let a bug's exception through.",
        "Sagas compensate, and a signal whose handler has the bug is dropped."
      })
  static final class FailSteps extends RetryStepsCommand {
    @Override
    String verb() {
      return "Failed";
    }

    @Override
    void checkType(RaftoralClient cluster, String name) {
      // A step can be failed during a pause.
    }

    @Override
    void decide(RaftoralClient run, String id, String step) {
      run.failStep(id, step);
    }
  }

  String verb() {
    return "Retried";
  }

  void checkType(RaftoralClient cluster, String name) {
    RunTargets.requireUnpaused(cluster, () -> name);
  }

  void decide(RaftoralClient run, String id, String step) {
    RunTargets.retryOpenStep(run, id, step, UUID.randomUUID().toString());
  }

  @Override
  public Integer call() throws InterruptedException {
    int colon = group.lastIndexOf(": ");
    if (colon < 1) {
      throw new UsageException(
          "expected for example --failing 'charge: java.io.IOException' --rate 2/1s");
    }
    Duration interval = rate.count() == 0 ? Duration.ZERO : rate.period().dividedBy(rate.count());
    try (RaftoralClient cluster = client.connect()) {
      Map<String, Long> runs = select(cluster);
      if (runs.isEmpty()) {
        screen
            .err()
            .println("raftoral: no run matches; raftoral workflow failing lists the groups");
      }
      long startNanos = System.nanoTime();
      long reportedNanos = startNanos - PROGRESS_INTERVAL.toNanos();
      for (Map.Entry<String, Long> run : runs.entrySet()) {
        int left = runs.size() - decided - skipped;
        if (System.nanoTime() - reportedNanos >= PROGRESS_INTERVAL.toNanos()) {
          reportedNanos = System.nanoTime();
          screen
              .err()
              .println(
                  progress(runs.size())
                      + "; about "
                      + Durations.text(Duration.ofSeconds(interval.multipliedBy(left).toSeconds()))
                      + " left");
          screen.err().flush();
        }
        checkType(cluster, type);
        if (dryRun) {
          break;
        }
        startNanos = System.nanoTime();
        apply(
            cluster.actingFor(by).forRun(run.getValue()), run.getKey(), group.substring(0, colon));
        if (left > 1) {
          Thread.sleep(interval.minusNanos(System.nanoTime() - startNanos));
        }
      }
      screen.line(
          client.json()
              ? Json.text(
                  Json.object()
                      .put("runs", runs.size())
                      .put(verb().toLowerCase(Locale.ROOT), decided)
                      .put("skipped", skipped))
              : dryRun
                  ? "Nothing was " + verb().toLowerCase(Locale.ROOT) + " (dry run)."
                  : progress(runs.size())
                      + ". raftoral workflow failing shows the steps that still fail.");
    }
    return ExitCode.OK;
  }

  /** Returns the run numbers by workflow ID. */
  private Map<String, Long> select(RaftoralClient cluster) {
    RunFilter filter =
        RunFilter.ALL
            .withType(type)
            .where(RunSearch.FAILING, Comparison.EQUAL, SearchValues.ofText(group))
            .withPageSize(RunFilter.MAX_PAGE_SIZE);
    if (message != null) {
      String value = SearchValues.ofText(group + ": " + message);
      filter = filter.where(RunSearch.FAILING_MESSAGE, Comparison.EQUAL, value);
    }
    RunSearch search = RunSearch.ALL.withOrder(RunSearch.Order.OLDEST).withFilter(filter);
    Map<String, Long> runs = new LinkedHashMap<>();
    for (RunMatches page = cluster.search(search); ; page = cluster.search(search.after(page))) {
      page.matches().forEach(match -> runs.put(match.run().workflowId(), match.run().run()));
      if (page.nextPageToken().isEmpty() || runs.size() >= MAX_RUNS) {
        if (!page.nextPageToken().isEmpty() || !page.index().complete()) {
          screen
              .err()
              .println(
                  "raftoral: warning: the search is incomplete; run this again later for the rest");
        }
        return runs;
      }
    }
  }

  private void apply(RaftoralClient run, String id, String step) {
    try {
      decide(run, id, step);
      decided++;
    } catch (RefusedException refused) {
      if (!MOVED_ON.contains(refused.code()) || RefusalDetail.of(refused) != RefusalDetail.NONE) {
        throw refused;
      }
      skipped++;
    }
  }

  private String progress(int total) {
    return verb()
        + " "
        + decided
        + " of "
        + total
        + (total == 1 ? " run" : " runs")
        + (skipped == 0
            ? ""
            : ", and skipped " + skipped + " whose step has moved on, or is paused or queued");
  }
}
