package com.example.agent;

import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.List;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.tool.annotation.Tool;

/** Answers a customer. A refund needs a person's approval within three days. */
@DistributedWorkflow(edition = 2)
public class SupportAgent {
  private static final String TASK =
      "You answer customers of a shop. Look at their orders before you promise anything. To give money back, call the tool refund, which"
          + " asks a person, and tell the customer what came of it.";

  private final ChatClient chat;
  private final Shop shop;
  private final ReplicatedList<String> approved = new ReplicatedList<>("approved");
  @Replicated private String waitsFor = "";

  public SupportAgent(ChatClient.Builder chat, Shop shop) {
    this.chat = chat.defaultSystem(TASK).build();
    this.shop = shop;
  }

  public String run(String customer, String question) {
    return chat.prompt("Customer " + customer + " writes: " + question)
        .tools(this)
        .call()
        .content();
  }

  /** Returns the order whose refund is awaiting approval. */
  @Query
  public String waitsFor() {
    return waitsFor;
  }

  @Signal
  public void approve(String order) {
    approved.add(order);
  }

  @Tool(description = "The customer's orders, with what was paid in cents")
  @SideEffect
  List<Shop.Order> orders(String customer) {
    return shop.orders(customer);
  }

  @Tool(description = "Gives money back for an order, if a person agrees")
  String refund(String order, int cents) {
    waitsFor = order;
    boolean agreed = Workflow.await(() -> approved.contains(order), Duration.ofDays(3));
    waitsFor = "";
    return agreed ? pay(order, cents) : "nobody agreed";
  }

  /** Uses the order as the idempotency key, because the model may request a refund twice. */
  @SideEffect
  String pay(String order, int cents) {
    return shop.refund(order, cents, "refund-" + order);
  }
}
