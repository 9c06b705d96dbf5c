package com.example.client;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;

/** A purchase that needs approval. Nodes run it, and clients use the class for typed calls. */
@DistributedWorkflow
public class Approval {
  /** The requested purchase. */
  public record Wish(String what, int cents) {}

  @Replicated private String status = "WAITS";
  @Replicated private String remark = "";

  public String run(Wish wish) {
    if (!Workflow.await(() -> !status.equals("WAITS"), Duration.ofDays(30))) {
      status = "EXPIRED";
    }
    return wish.what() + ": " + status + remark;
  }

  /** Only the first approval counts. */
  @Signal
  public void approve(String who) {
    if (status.equals("WAITS")) {
      status = "APPROVED by " + who;
    }
  }

  @Update
  public int remark(String text) {
    remark = ", " + text;
    return remark.length();
  }

  @Query
  public String status() {
    return status;
  }
}
