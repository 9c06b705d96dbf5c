package io.raftoral.examples.samples;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.util.ArrayList;
import java.util.List;

/**
 * Sends a letter to each of thousands of subscribers, each by a workflow of its own, and counts
 * those that arrived.
 */
@DistributedWorkflow(name = "newsletter")
public class Newsletter {
  /** What is sent, to {@code subscriber-0} and so on. */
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
      arrived += letter.result() ? 1 : 0;
    }
    return arrived;
  }
}
