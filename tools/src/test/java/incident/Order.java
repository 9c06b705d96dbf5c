package incident;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.io.IOException;

/**
 * A saga that awaits a signal before its charge and before its shipment. Charges and refunds keep
 * retrying, and a shipment soon waits for an operator.
 */
@DistributedWorkflow(edition = 3)
@SideEffectDefaults(timeout = "5m")
public class Order {
  private final Services services;

  public Order(Services services) {
    this.services = services;
  }

  public String run(String id) throws Exception {
    return Workflow.saga(saga -> {
      saga.compensateWith(() -> release(id));
      reserve(id);
      Workflow.receive("confirmed", String.class);
      saga.compensateWith(() -> refund(id));
      String charge = charge(id);
      Workflow.receive("packed", String.class);
      saga.compensateWith(() -> recall(id));
      return charge + ", " + ship(id);
    });
  }

  @SideEffect
  void reserve(String id) throws IOException {
    services.book(id + " reserve", Workflow.idempotencyKey());
  }

  @SideEffect
  void release(String id) throws IOException {
    services.book(id + " release", Workflow.idempotencyKey());
  }

  @SideEffect(retry = @Retry(attempts = 10_000, maxBackoff = "3s"))
  String charge(String id) throws IOException {
    return services.book(id + " charge", Workflow.idempotencyKey());
  }

  @SideEffect(retry = @Retry(attempts = 10_000, maxBackoff = "3s"))
  void refund(String id) throws IOException {
    services.book(id + " refund", Workflow.idempotencyKey());
  }

  @SideEffect(retry = @Retry(attempts = 2, thenWait = true))
  String ship(String id) throws IOException {
    return services.book(id + " ship", Workflow.idempotencyKey());
  }

  @SideEffect
  void recall(String id) throws IOException {
    services.book(id + " recall", Workflow.idempotencyKey());
  }
}
