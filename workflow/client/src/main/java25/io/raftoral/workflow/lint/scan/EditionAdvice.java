package io.raftoral.workflow.lint.scan;

/** The message for a workflow that declares no edition, in javac and at registration. */
public final class EditionAdvice {
  private EditionAdvice() {}

  /** Returns the message for an annotated class, or for code of the plain API. */
  public static String of(String workflow, boolean isAnnotated) {
    return workflow
        + " declares no edition, so it uses edition 1. "
        + (isAnnotated
            ? "Write @DistributedWorkflow(edition = 3)"
            : "Call withEdition(3) on its WorkflowType")
        + " for the recommended semantics, or "
        + (isAnnotated ? "edition = 1" : "withEdition(1)")
        + " to keep its behavior. Open runs keep their edition (docs/annotations.md#editions)";
  }
}
