package com.example.client;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;

/** A purchase that needs approval. Nodes run it, and clients use the class for typed calls. */
@DistributedWorkflow(edition = 2)
public class Approval {
  /** The requested purchase. */
  public record Wish(String what, int cents) {}

  @Replicated private String status = "WAITS";
  @Replicated private String remark = "";

  public String run(Wish wish) {
    Workflow.await(() -> !status.equals("WAITS"), Duration.ofDays(30));
    return wish.what() + ": " + status + remark;
  }

  @Signal
  public void approve(String who) {
    status = "APPROVED by " + who;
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
