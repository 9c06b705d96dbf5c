package io.raftoral.spring.ai.shop;

import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.List;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.tool.annotation.Tool;

/** Answers customers, and pays refunds after human approval. */
@DistributedWorkflow
public class SupportAgent {
  private final ChatClient chat;
  private final Shop shop;
  private final ReplicatedList<String> approved = new ReplicatedList<>("approved");

  public SupportAgent(ChatClient.Builder chat, Shop shop) {
    this.chat = chat.defaultSystem("You work for a shop.").build();
    this.shop = shop;
  }

  public String run(String question) {
    return String.valueOf(chat.prompt(question).tools(this).call().content());
  }

  @Signal
  public void approve(String order) {
    approved.add(order);
  }

  @Tool(description = "The customer's orders")
  @SideEffect(timeout = "1m")
  List<Shop.Order> orders(String customer) {
    return shop.orders(customer);
  }

  /** Waits up to three days for approval, without holding a thread. */
  @Tool(description = "Pays money back")
  String refund(String order, int cents) {
    return Workflow.await(() -> approved.contains(order), Duration.ofDays(3))
        ? pay(order, cents)
        : "refused";
  }

  @SideEffect(timeout = "1m")
  String pay(String order, int cents) {
    return shop.refund(order, cents, "refund-" + order);
  }
}
