package incident;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;

/** A scheduled workflow that books one invoice for its due time. */
@DistributedWorkflow(edition = 3)
public class Billing {
  private final Services services;

  public Billing(Services services) {
    this.services = services;
  }

  public void run(String account) throws IOException {
    invoice(account + " " + Workflow.dueTime().orElseThrow() + " invoice");
  }

  @SideEffect(timeout = "5m", retry = @Retry(attempts = 10_000, maxBackoff = "3s"))
  void invoice(String entry) throws IOException {
    services.book(entry, Workflow.idempotencyKey());
  }
}
