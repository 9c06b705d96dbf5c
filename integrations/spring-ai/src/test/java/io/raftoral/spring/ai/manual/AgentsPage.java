package io.raftoral.spring.ai.manual;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.spring.ai.DurableChat;
import io.raftoral.spring.ai.Transcript;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.advisor.MessageChatMemoryAdvisor;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.tool.annotation.Tool;

/** The examples of docs/agents.md for Spring AI. */
@SuppressWarnings("removal") // ChatMemory
interface AgentsPage {
  record Order(String id, int cents, boolean refunded) {}

  interface Shop {
    List<Order> orders(String customer);

    String refund(String order, int cents, String key);
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public class SupportAgent {
    public record Refund(String order, int cents) {}

    private final ChatClient chat;
    private final Shop shop;
    @Replicated private String customer = "";
    @Replicated private @Nullable Refund pending;

    public SupportAgent(ChatClient.Builder chat, Shop shop) {
      this.chat = chat.build();
      this.shop = shop;
    }

    public @Nullable String run(String customer, String question) {
      this.customer = customer;
      return chat.prompt(question).tools(this).call().content();
    }

    @Tool(description = "The customer's orders")
    @SideEffect
    List<Order> orders() {
      return shop.orders(customer);
    }

    @Tool(description = "Pays money back")
    String refund(String order, int cents) {
      if (cents < 1
          || orders().stream()
              .noneMatch(
                  each -> each.id().equals(order) && !each.refunded() && cents <= each.cents())) {
        return "refused: not refundable";
      }
      pending = new Refund(order, cents);
      boolean approved = Workflow.await(() -> pending == null, Duration.ofDays(3));
      pending = null;
      return approved ? Workflow.shielded(() -> pay(order, cents)) : "refused: not approved";
    }

    @SideEffect
    String pay(String order, int cents) {
      return shop.refund(order, cents, "refund-" + order);
    }

    @Query
    public @Nullable Refund pending() {
      return pending;
    }

    @Update(validator = "checkPending")
    public void approve(Refund refund) {
      pending = null;
    }

    void checkPending(Refund refund) {
      if (!refund.equals(pending)) throw new IllegalStateException(refund + " is not pending");
    }
  }

  default @Nullable String ask(RaftoralClient client, String question) {
    String answer = client.start(SupportAgent::run, "question-17", "ada", question).result();
    return answer;
  }

  @DistributedWorkflow
  public class Talk {
    private static final String ID = "talk";
    private final ChatClient chat;
    private final ChatMemory memory;
    private final ReplicatedList<String> questions = new ReplicatedList<>("questions");

    public Talk(ChatClient.Builder chat, ChatMemory memory) {
      this.chat = chat.defaultAdvisors(MessageChatMemoryAdvisor.builder(memory).build()).build();
      this.memory = memory;
    }

    public String run(Transcript before) {
      memory.add(ID, before.messages());
      if (!Workflow.await(() -> !questions.isEmpty(), Duration.ofDays(30))) return "over";
      while (!questions.isEmpty()) {
        chat.prompt(questions.removeFirst())
            .advisors(with -> with.param(ChatMemory.CONVERSATION_ID, ID))
            .call()
            .content();
      }
      return Workflow.continueAsNew(Transcript.of(memory.get(ID)));
    }

    @Signal
    public void ask(String question) {
      questions.add(question);
    }
  }

  default ScriptedProvider script() {
    ScriptedProvider provider =
        ScriptedProvider.start(
            ScriptedReply.tool("orders", "{}"),
            ScriptedReply.text("You have two orders.")
                .after(ScriptedReply.error(429).withRetryAfter(Duration.ofSeconds(20))));
    return provider;
  }

  /** Supplies the fields that the test's initializer reads. */
  abstract class Fixture {
    final ChatModel model;
    final Shop shop;

    Fixture(ChatModel model, Shop shop) {
      this.model = model;
      this.shop = shop;
    }
  }

  abstract class Simulation extends Fixture {
    Simulation(ChatModel model, Shop shop) {
      super(model, shop);
    }

    @RegisterExtension
    final SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .register(
                SupportAgent.class, DurableChat.DEFAULT.clients(ChatClient.builder(model)), shop)
            .effectsMayBlock()
            .build();

    @Test
    void survives() {
      cluster
          .everyStepOf(SupportAgent::run, "s-1", "ada", "I want my money back")
          .survives(Disaster.LEADER_CRASH);
    }
  }
}
