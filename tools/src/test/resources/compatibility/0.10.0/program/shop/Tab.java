package shop;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;

/** Starts with a message, which is handled after the initial assignment and before the first step. */
@DistributedWorkflow(name = "tab")
public class Tab {
  @Replicated private int total;
  @Replicated private boolean closed;
  private String notes = "";

  public String run(int deposit) {
    total = deposit;
    String opened = book(total);
    Workflow.await(() -> closed);
    Workflow.await(Workflow::handlersFinished);
    return opened + ", " + book(total) + notes;
  }

  @SideEffect
  private String book(int amount) {
    return "booked " + amount;
  }

  @Signal
  public void add(int amount) {
    total += amount;
  }

  @Update
  public int order(int amount) {
    String booking = book(amount);
    notes += ", " + booking;
    total += amount;
    return total;
  }

  /** A handler that is still waiting when the data is archived. */
  @Signal
  public void tip(int amount) {
    Workflow.await(() -> closed);
    String booking = book(amount);
    notes += ", tip " + booking;
  }

  @Signal
  public void finish(String word) {
    closed = true;
  }
}
