package incident;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.io.IOException;

/**
 * The type that the operator pauses. It declares no edition, so release 0.10.0 gives its runs
 * edition 1, whose retries must send the operation key.
 */
@DistributedWorkflow
@SideEffectDefaults(timeout = "5m", retry = @Retry(attempts = 10_000, maxBackoff = "3s"))
public class Payout {
  private final Services services;

  public Payout(Services services) {
    this.services = services;
  }

  public String run(String id) throws IOException {
    String debit = book(id + " debit");
    return debit + ", " + book(id + " credit");
  }

  @SideEffect
  String book(String entry) throws IOException {
    return services.book(entry, Workflow.operationKey());
  }
}
