package io.raftoral.examples.samples;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A purchase that needs approval. A signal decides it, an update changes the request until then,
 * and a timeout rejects it. It can wait for days without a thread on any node.
 */
public final class Purchase {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "purchase";

  private Purchase() {}

  /**
   * A purchase request.
   *
   * @param days how long to wait for a decision
   */
  public record Request(String item, int amountCents, int days) {}

  /**
   * The signal {@code decision}.
   *
   * @param amountCents the amount that the approver saw; the purchase is rejected if that has
   *     changed. Null approves the amount at the time when the signal arrives
   */
  public record Decision(boolean approved, String by, @Nullable Integer amountCents) {}

  /**
   * The workflow's result.
   *
   * @param by the approver; null after a timeout
   */
  public record Answer(boolean approved, int amountCents, @Nullable String by) {}

  /** Returns the workflow type. */
  public static WorkflowType<Request, Answer> type() {
    return WorkflowType.of(TYPE, 1, Request.class, Answer.class, Purchase::run)
        .withSearchable("item", "amountCents");
  }

  private static Answer run(WorkflowContext workflow, Request request) {
    ReplicatedVar<Integer> amount =
        workflow.replicated("amountCents", Integer.class, request.amountCents());
    AtomicBoolean decided = new AtomicBoolean();
    workflow.<Integer, Integer>onUpdate(
        "change-amount",
        Integer.class,
        Integer.class,
        cents -> {
          if (decided.get()) {
            throw new IllegalStateException("the purchase has already been decided");
          }
          if (cents <= 0) {
            throw new IllegalArgumentException(
                "an amount has to be positive, but this one is " + cents);
          }
        },
        cents -> {
          amount.set(cents);
          return cents;
        });
    Decision decision =
        workflow.receive("decision", Decision.class, Duration.ofDays(request.days())).orElse(null);
    decided.set(true);
    if (decision == null) return new Answer(false, amount.get(), null);
    Integer seen = decision.amountCents();
    boolean sameAmount = seen == null || seen.equals(amount.get());
    return new Answer(decision.approved() && sameAmount, amount.get(), decision.by());
  }
}
