package io.raftoral.langchain4j.manual;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.chat.ChatModel;
import io.raftoral.langchain4j.DurableServices;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.util.List;

/** The examples of docs/agents.md for LangChain4j. */
interface AgentsPage {
  interface Shop {
    List<String> orders(String customer);
  }

  @DistributedWorkflow
  class SupportAgent {
    private final Shop shop;
    private final Assistant assistant;

    interface Assistant {
      String answer(String question);
    }

    public SupportAgent(ChatModel model, Shop shop) {
      this.shop = shop;
      assistant =
          DurableServices.DEFAULT
              .builder(Assistant.class, model, this, shop)
              .chatMemory(MessageWindowChatMemory.withMaxMessages(20))
              .build();
    }

    public String run(String question) {
      return assistant.answer(question);
    }

    @Tool("The customer's orders")
    @SideEffect(timeout = "10s")
    List<String> orders(String customer) {
      return shop.orders(customer);
    }
  }
}
