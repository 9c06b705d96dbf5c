package io.raftoral.benchmarks.cluster;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/** An order workflow with selectable problems, for populating the console. */
public final class Orders {
  private static final RetryPolicy MANY_RETRIES =
      RetryPolicy.exponential(1_000, Duration.ofSeconds(5));

  /** How an order behaves. */
  public enum Scenario {
    /** It is paid and shipped. */
    FINE,
    /** The bank declines the first charge: the run fails, and succeeds after a restart. */
    DECLINED,
    /** The bank is unresponsive, so the run keeps retrying. */
    RETRYING,
    /** The run waits for an approval signal. */
    AWAITING_APPROVAL,
    /** One follower diverges from the journal until it replays the run. */
    DIVERGED
  }

  public record Order(int cents, Scenario fate) {}

  /** The payload of the approval signal. */
  public record Decision(boolean approved, String by) {}

  /** The IDs of the orders that were already declined once. */
  private final Set<String> declined = ConcurrentHashMap.newKeySet();

  /** The IDs of the orders on which a follower has already diverged. */
  private final Set<String> diverged = ConcurrentHashMap.newKeySet();

  /** Returns the workflow type for one node, given a check for whether it is the leader. */
  public WorkflowType<Order, String> type(BooleanSupplier active) {
    return WorkflowType.of(
        "order", 1, Order.class, String.class, (context, order) -> run(context, order, active));
  }

  @AllowNondeterminism(reason = "A follower diverges on purpose, so that the console shows it")
  private String run(WorkflowContext context, Order order, BooleanSupplier active) {
    String id = context.workflowId();
    ReplicatedVar<Integer> cents = context.replicated("cents", Integer.class, 0);
    cents.set(order.cents());
    if (order.fate() == Scenario.AWAITING_APPROVAL || order.fate() == Scenario.DIVERGED) {
      context.<Integer, Integer>onUpdate(
          "change-amount",
          Integer.class,
          Integer.class,
          changed -> {
            cents.set(changed);
            return changed;
          });
    }
    boolean diverges =
        order.fate() == Scenario.DIVERGED && !active.getAsBoolean() && diverged.add(id);
    context
        .sideEffect(diverges ? "invoice" : "charge", String.class, _ -> charge(id, order.fate()))
        .withTimeout(Duration.ofMinutes(1))
        .withRetry(order.fate() == Scenario.RETRYING ? MANY_RETRIES : RetryPolicy.NONE)
        .call();
    if (order.fate() == Scenario.AWAITING_APPROVAL || order.fate() == Scenario.DIVERGED) {
      Decision decision = context.receive("decision", Decision.class);
      return decision.approved() ? "shipped" : "refused by " + decision.by();
    }
    return "shipped";
  }

  private String charge(String id, Scenario fate) {
    if (fate == Scenario.RETRYING) {
      throw new IllegalStateException("the bank does not answer");
    }
    if (fate == Scenario.DECLINED && declined.add(id)) {
      throw new IllegalArgumentException("the card of " + id + " was declined");
    }
    return "P-" + id;
  }
}
