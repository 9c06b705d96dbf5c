package io.raftoral.examples.samples;

import io.raftoral.examples.service.Outside;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.util.Comparator;
import java.util.List;

/** Queries the sales of all regions in parallel, and combines the results (fan-out, fan-in). */
@DistributedWorkflow(name = "sales-report", edition = 2)
public class SalesReport {
  /** The sales of one region. */
  public record Region(String name, int sales) {}

  /**
   * The sales of all regions.
   *
   * @param regions sorted by sales, highest first
   */
  public record Report(int total, List<Region> regions) {}

  private final Outside outside;
  @Replicated private String state = "asking";

  SalesReport(Outside outside) {
    this.outside = outside;
  }

  public Report run(List<String> regions) {
    // Each region has its own branch, so its retries do not delay the others.
    List<Region> answers = Workflow.all(regions, this::ask);
    state = "printing";
    Report report =
        new Report(
            answers.stream().mapToInt(Region::sales).sum(),
            answers.stream().sorted(Comparator.comparingInt(Region::sales).reversed()).toList());
    print(report);
    state = "done";
    return report;
  }

  @SideEffect(retry = @Retry(attempts = 10, backoff = "1s"))
  private Region ask(String region) {
    outside.ask("sales of " + region);
    return new Region(region, region.length() * 100);
  }

  @SideEffect(retry = @Retry(attempts = 3, backoff = "10s"))
  private void print(Report report) {
    outside.ask("report of " + report.total());
  }

  /** Returns the current phase: asking or printing. */
  @Query
  public String state() {
    return state;
  }
}
