package io.raftoral.spring.ai.process;

import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.advisor.MessageChatMemoryAdvisor;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.tool.annotation.Tool;

/** An agent that asks a series of questions about a customer's case, with chat memory. */
@DistributedWorkflow
@SuppressWarnings("removal") // ChatMemory
public class Clerk {
  static final int QUESTIONS = 9;

  private final ChatClient chat;
  private final Office office;
  private final Letters letters;
  private final ReplicatedList<String> approved = new ReplicatedList<>("approved");

  public Clerk(ChatClient.Builder chat, ChatMemory memory, Office office, Letters letters) {
    this.chat = chat.defaultAdvisors(MessageChatMemoryAdvisor.builder(memory).build()).build();
    this.office = office;
    this.letters = letters;
  }

  public String run(String customer) {
    List<String> answers = new ArrayList<>();
    for (int i = 1; i <= QUESTIONS; i++) {
      answers.add(
          chat.prompt("question " + i + " about " + customer)
              .advisors(advisors -> advisors.param(ChatMemory.CONVERSATION_ID, customer))
              .tools(this, letters)
              .call()
              .content());
    }
    return String.join(", ", answers);
  }

  @Signal
  public void approve(String order) {
    approved.add(order);
  }

  @Tool(description = "The customer's orders")
  @SideEffect(timeout = "1m")
  String orders(String customer) {
    return office.call("orders of " + customer);
  }

  @Tool(description = "Pays money back")
  String refund(String order) {
    return Workflow.await(() -> approved.contains(order), Duration.ofDays(3))
        ? pay(order)
        : "refused";
  }

  @SideEffect(timeout = "1m")
  String pay(String order) {
    return office.call("refund of " + order);
  }

  /** A tool class that does not depend on Raftoral. */
  static class Letters {
    private final Office office;

    Letters(Office office) {
      this.office = office;
    }

    @Tool(description = "Writes to the customer")
    String write(String customer) {
      return office.call("letter to " + customer);
    }
  }
}
