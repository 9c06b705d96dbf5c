package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.tool.annotation.Tool;

/** The default retries do not keep a tool's failure from the model. */
class FailingToolTest {
  static class Shop {
    final AtomicInteger calls = new AtomicInteger();

    @Tool(description = "Is also called as a step")
    @SideEffect(timeout = "10s")
    String find() {
      if (calls.incrementAndGet() <= 3) {
        throw new IllegalArgumentException("no such order");
      }
      return "found";
    }
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Agent {
    private final ChatClient chat;
    private final Shop shop;

    Agent(ChatClient.Builder chat, Shop shop) {
      this.chat = chat.build();
      this.shop = shop;
    }

    public String run() {
      return String.valueOf(chat.prompt("where is it?").tools(this).call().content());
    }

    @Tool(description = "Has no policy")
    @SideEffect
    String byDefault() {
      return shop.find();
    }

    @Tool(description = "Has a policy")
    @SideEffect(retry = @Retry(attempts = 2))
    String twice() {
      return shop.find();
    }

    @Tool(description = "Calls a step")
    String viaStep() {
      return shop.find();
    }
  }

  @ParameterizedTest
  @CsvSource({"byDefault, 1, no such order", "twice, 2, no such order", "viaStep, 4, found"})
  void aToolThatIsASideEffectMakesOnlyTheAttemptsThatItStates(
      String name, int calls, String answer) {
    Shop shop = new Shop();
    try (ScriptedProvider provider =
            ScriptedProvider.start(
                0,
                request -> request.turn() == 0 ? tool(name, "{}") : text(request.lastMessage()));
        VirtualCluster cluster =
            VirtualCluster.of(1)
                .register(
                    Agent.class,
                    DurableChat.DEFAULT.clients(
                        ChatClient.builder(SupportAgentTest.model(provider))),
                    shop)
                .effectsMayBlock()
                .open()) {
      assertThat(cluster.start(Agent::run, "a").result()).contains(answer);
      assertThat(shop.calls).hasValue(calls);
    }
  }
}
