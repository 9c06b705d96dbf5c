package com.example.client;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;

/** Uses features that need a newer Java version on Java 21, and prints the errors. */
final class TooOld {
  private TooOld() {}

  public static void main(String[] args) {
    printError(() -> Raftoral.node("n1"));
    printError(() -> WorkflowType.of(Approval.class));
    printError(() -> SimulatedCluster.of(3));
    System.out.println("in a workflow: " + Workflow.isRunning());
  }

  private static void printError(Runnable attempt) {
    try {
      attempt.run();
      System.out.println("nothing was said");
    } catch (RuntimeException e) {
      System.out.println(e.getMessage());
    }
  }
}
