package io.raftoral.examples.samples;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Asks each approver in turn for a decision, with a timeout. The request is rejected if nobody
 * responds.
 */
@DistributedWorkflow(name = "approval")
public class Approval {
  /**
   * An approval request.
   *
   * @param approvers the approvers, in escalation order
   * @param hours the timeout per approver
   */
  public record Request(String what, List<String> approvers, int hours) {}

  /** An approver's decision. */
  public record Decision(String by, boolean approved) {}

  /** The mail service, which executes each idempotency key once. */
  public interface Mailer {
    void askForApproval(String approver, String what, String key);
  }

  private final Mailer mailer;
  @Replicated private @Nullable Decision decision;
  @Replicated private String waitsFor = "";

  Approval(Mailer mailer) {
    this.mailer = mailer;
  }

  public Decision run(Request request) {
    for (String approver : request.approvers()) {
      waitsFor = approver;
      mail(approver, request.what());
      if (Workflow.await(() -> decision != null, Duration.ofHours(request.hours()))) {
        break;
      }
    }
    waitsFor = "";
    return decision == null ? new Decision("nobody", false) : decision;
  }

  @SideEffect(timeout = "10s")
  private void mail(String approver, String what) {
    mailer.askForApproval(approver, what, Workflow.idempotencyKey());
  }

  /** Records the first decision, and ignores later ones. */
  @Signal
  public void decide(Decision made) {
    if (decision == null) {
      decision = made;
    }
  }

  /** Returns the current approver, or an empty string if there is none. */
  @Query
  public String waitsFor() {
    return waitsFor;
  }
}
