package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.agents.Budget;
import io.raftoral.agents.BudgetExceededException;
import io.raftoral.agents.Budgets;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.Prices;
import io.raftoral.agents.ToolCalls;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.tool.annotation.Tool;

/** Tests that an exhausted budget fails the run instead of becoming a tool result. */
class ToolBudgetTest {
  /** A workflow whose tools call a model. */
  @DistributedWorkflow
  public static class Writer {
    private final ChatClient chat;
    private final Translator translator;

    public Writer(ChatClient.Builder chat, Translator translator) {
      this.chat = chat.build();
      this.translator = translator;
    }

    public String run(String question) {
      return String.valueOf(chat.prompt(question).tools(translator, this).call().content());
    }

    @Tool(description = "Translates, by a method of the workflow")
    @SideEffect(timeout = "1m")
    String own() {
      return translator.translate();
    }
  }

  /** Tools that are declared outside the workflow class. */
  static class Translator {
    private final ChatModel model;

    Translator(ChatModel model) {
      this.model = model;
    }

    @Tool(description = "Translates")
    String translate() {
      return String.valueOf(model.call("yes"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"translate", "own"})
  void theRunFailsAtTheToolSoThatARestartRepeatsIt(String name) {
    DurableChat chat =
        new DurableChat(
            ModelCalls.DEFAULT.withBudgets(new Budgets(Prices.NONE, new Budget(1, 0, null), null)),
            ToolCalls.AT_MOST_ONCE);
    try (ScriptedProvider provider = ScriptedProvider.start(tool(name, "{}"))) {
      ChatModel model = SupportAgentTest.model(provider);
      try (VirtualCluster cluster =
          SimulatedCluster.of(1)
              .register(
                  Writer.class,
                  chat.clients(ChatClient.builder(model)),
                  new Translator(chat.model(model)))
              .effectsMayBlock()
              .open()) {
        assertThatThrownBy(cluster.start(Writer::run, "w", "go")::result)
            .hasMessageContaining(BudgetExceededException.class.getName())
            .hasMessageNotContaining("effect model failed");
      }
    }
  }
}
