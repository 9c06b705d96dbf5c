package io.raftoral.benchmarks.cluster;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/** An order workflow with selectable problems, for populating the console. */
public final class Orders {
  private static final RetryPolicy PATIENT = RetryPolicy.exponential(1_000, Duration.ofSeconds(5));

  /** How an order behaves. */
  public enum Fate {
    /** It is paid and shipped. */
    FINE,
    /** The bank declines the first charge: the run fails, and succeeds after a restart. */
    DECLINED,
    /** The bank is unresponsive, so the run keeps retrying. */
    UNANSWERED,
    /** The run waits for an approval signal. */
    UNDECIDED,
    /** One follower diverges from the journal until it replays the run. */
    MISREAD
  }

  public record Order(int cents, Fate fate) {}

  /** The payload of the approval signal. */
  public record Decision(boolean approved, String by) {}

  /** The IDs of the orders that were already declined once. */
  private final Set<String> declined = ConcurrentHashMap.newKeySet();

  /** The IDs of the orders on which a follower has already diverged. */
  private final Set<String> misread = ConcurrentHashMap.newKeySet();

  /** Returns the workflow type for one node, given a check for whether it is the leader. */
  public WorkflowType<Order, String> type(BooleanSupplier active) {
    return WorkflowType.of(
        "order", 1, Order.class, String.class, (context, order) -> run(context, order, active));
  }

  private String run(WorkflowContext context, Order order, BooleanSupplier active) {
    String id = context.workflowId();
    ReplicatedVar<Integer> cents = context.replicated("cents", Integer.class, 0);
    cents.set(order.cents());
    if (order.fate() == Fate.UNDECIDED || order.fate() == Fate.MISREAD) {
      context.<Integer, Integer>onUpdate(
          "change-amount",
          Integer.class,
          Integer.class,
          changed -> {
            cents.set(changed);
            return changed;
          });
    }
    boolean odd = order.fate() == Fate.MISREAD && !active.getAsBoolean() && misread.add(id);
    context
        .sideEffect(odd ? "invoice" : "charge", String.class, _ -> charge(id, order.fate()))
        .withRetry(order.fate() == Fate.UNANSWERED ? PATIENT : RetryPolicy.NONE)
        .call();
    if (order.fate() == Fate.UNDECIDED || order.fate() == Fate.MISREAD) {
      Decision decision = context.receive("decision", Decision.class);
      return decision.approved() ? "shipped" : "refused by " + decision.by();
    }
    return "shipped";
  }

  private String charge(String id, Fate fate) {
    if (fate == Fate.UNANSWERED) {
      throw new IllegalStateException("the bank does not answer");
    }
    if (fate == Fate.DECLINED && declined.add(id)) {
      throw new IllegalArgumentException("the card of " + id + " was declined");
    }
    return "P-" + id;
  }
}
