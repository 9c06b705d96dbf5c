package com.example.agent;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.tool.annotation.Tool;

/**
 * Answers a customer. A refund needs a person's approval within three days.
 *
 * <p>The customer's text steers the model, so the tools treat their arguments as untrusted input.
 */
@DistributedWorkflow
@SideEffectDefaults(timeout = "10s")
public class SupportAgent {
  /** What the approver sees and approves, and what is then paid. */
  public record Refund(String order, int cents) {}

  private static final String TASK =
      "You answer customers of a shop. Look at their orders before you promise anything. To give money back, call the tool refund, which"
          + " asks a person, and tell the customer what came of it.";

  private final ChatClient chat;
  private final Shop shop;
  @Replicated private String customer = "";
  @Replicated private @Nullable Refund pending;

  public SupportAgent(ChatClient.Builder chat, Shop shop) {
    this.chat = chat.defaultSystem(TASK).build();
    this.shop = shop;
  }

  public String run(String customer, String question) {
    this.customer = customer;
    return chat.prompt(question).tools(this).call().content();
  }

  /** Returns the refund that is awaiting approval, or null. */
  @Query
  public @Nullable Refund pending() {
    return pending;
  }

  @Update(validator = "checkPending")
  public void approve(Refund refund) {
    pending = null;
  }

  void checkPending(Refund refund) {
    if (!refund.equals(pending)) {
      throw new IllegalStateException(refund + " is not awaiting approval");
    }
  }

  /** Takes no customer from the model, which could then read anybody's orders. */
  @Tool(description = "The customer's orders, with what was paid in cents")
  @SideEffect(retry = @Retry(attempts = 3))
  List<Shop.Order> orders() {
    return shop.orders(customer);
  }

  @Tool(description = "Gives money back for an order, if a person agrees")
  String refund(String order, int cents) {
    Shop.Order bought =
        orders().stream().filter(each -> each.id().equals(order)).findAny().orElse(null);
    if (bought == null || bought.refunded()) {
      return "refused: the customer has no such order, or it was already refunded";
    }
    if (cents < 1 || cents > bought.cents()) {
      return "refused: the amount must be from 1 to " + bought.cents() + " cents";
    }
    if (!awaitApproval(new Refund(order, cents))) {
      return "refused: nobody agreed";
    }
    // A cancellation must not leave it open whether the refund was paid.
    return "refunded " + Workflow.shielded(() -> pay(order, cents)) + " cents";
  }

  private boolean awaitApproval(Refund refund) {
    pending = refund;
    try {
      return Workflow.await(() -> pending == null, Duration.ofDays(3));
    } finally {
      pending = null;
    }
  }

  /** Uses the order as the idempotency key, because two conversations may refund it at once. */
  @SideEffect
  int pay(String order, int cents) {
    return shop.refund(order, cents, "refund-" + order);
  }
}
