package io.raftoral.examples.samples;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts one child workflow per subscriber, and counts the delivered letters. A run can have 25,000
 * children.
 */
@DistributedWorkflow(name = "newsletter")
public class Newsletter {
  /**
   * A newsletter issue. Its recipients are {@code subscriber-0}, {@code subscriber-1} and so on.
   */
  public record Issue(String title, int subscribers) {}

  /** The workflow; returns how many letters arrived. */
  public int run(Issue issue) {
    List<ChildWorkflow<Boolean>> letters = new ArrayList<>();
    for (int i = 0; i < issue.subscribers(); i++) {
      // The children run concurrently, and the parent does not wait here.
      letters.add(
          Workflow.startChild(
              Letter::run, Workflow.id() + "-" + i, issue.title() + " for subscriber-" + i));
    }
    int arrived = 0;
    for (ChildWorkflow<Boolean> letter : letters) {
      try {
        arrived += letter.result() ? 1 : 0;
      } catch (WorkflowFailedException e) {
        // If this exception ended the run, the remaining letters would be cancelled.
        Workflow.logger().warn("a letter was not delivered: {}", e.getMessage());
      }
    }
    return arrived;
  }
}
