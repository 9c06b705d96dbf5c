package io.raftoral.benchmarks.compare;

/** The type of operation that a comparison measures. */
public enum ComparedOperation {
  /** Values replicated to a map on every node, without a workflow engine. */
  ASSIGNMENTS("Raw log: assignments/s", "outstanding"),
  /** Workflow steps that each store a value. */
  STEPS("Workflow steps/s", "concurrent workflows"),
  /** Workflows put into a queue, where they wait. */
  PUTS("Workflows put into a queue/s", "clients"),
  /** Queued workflows, from enqueueing to completion. */
  QUEUED("Workflows that come from a queue and end/s", "workflows in it"),
  /** Steps of workflows, each of which commits with a row of the application in PostgreSQL. */
  ROWS("Workflow steps with a row in PostgreSQL/s", "concurrent workflows"),
  /** Complete workflows of five steps, from the client's start request to its result. */
  FIVE_STEPS("Five-step workflows/s", "concurrent workflows"),
  /** Complete workflows that pass an order through five steps, and publish their status. */
  ORDERS("Order workflows/s", "concurrent workflows");

  private final String title;
  private final String load;

  ComparedOperation(String title, String load) {
    this.title = title;
    this.load = load;
  }

  /** Returns the table heading, including the unit. */
  public String title() {
    return title;
  }

  /**
   * Returns the number of steps in each workflow, for the operations that run multi-step workflows.
   */
  int steps() {
    return this == FIVE_STEPS || this == ORDERS ? 5 : 100;
  }

  /**
   * Returns whether throughput and CPU time are reported per step instead of per complete
   * operation.
   */
  boolean countsSteps() {
    return this == STEPS || this == ROWS;
  }

  /** Whether both can be compared with one command, one after the other. */
  public boolean canRunWith(ComparedOperation other) {
    return this == other || isWorkflowOperation() && other.isWorkflowOperation();
  }

  private boolean isWorkflowOperation() {
    return this == STEPS || this == PUTS || this == QUEUED;
  }

  /** Returns the label for the concurrency, such as "clients". */
  public String load() {
    return load;
  }
}
