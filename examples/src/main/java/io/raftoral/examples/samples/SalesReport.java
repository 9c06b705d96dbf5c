package io.raftoral.examples.samples;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.util.Comparator;
import java.util.List;

/** Queries the sales of all regions in parallel, and combines the results (fan-out, fan-in). */
@DistributedWorkflow(name = "sales-report")
@SideEffectDefaults(timeout = "10s")
public class SalesReport {
  /** The sales of one region. */
  public record Region(String name, int sales) {}

  /**
   * The sales of all regions.
   *
   * @param regions sorted by sales, highest first
   */
  public record Report(int total, List<Region> regions) {}

  /** The sales database and the printer. A read needs no idempotency key. */
  public interface Office {
    int salesOf(String region);

    void print(Report report, String key);
  }

  private final Office office;
  @Replicated private String state = "asking";

  SalesReport(Office office) {
    this.office = office;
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

  @SideEffect
  private Region ask(String region) {
    return new Region(region, office.salesOf(region));
  }

  @SideEffect
  private void print(Report report) {
    office.print(report, Workflow.idempotencyKey());
  }

  /** Returns the current phase: asking or printing. */
  @Query
  public String state() {
    return state;
  }
}
