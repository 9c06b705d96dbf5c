package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.spring.ai.shop.Shop;
import io.raftoral.spring.ai.shop.SupportAgent;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.lint.LintPolicy;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.ChatClientRequest;
import org.springframework.ai.chat.client.ChatClientResponse;
import org.springframework.ai.chat.client.advisor.api.CallAdvisor;
import org.springframework.ai.chat.client.advisor.api.CallAdvisorChain;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.tool.annotation.Tool;

/** Divergence detection and the lint also cover workflows that call models through Spring AI. */
class ChangedLibraryTest {
  private final ScriptedProvider provider =
      ScriptedProvider.start(
          tool("orders", "{\"customer\": \"ada\"}"),
          tool("refund", "{\"order\": \"ada-1\", \"cents\": 1999}"),
          text("You have your money back."));
  private final ChatModel model = SupportAgentTest.model(provider);

  @AfterEach
  void close() {
    provider.close();
  }

  /** Simulates a library upgrade that sends every request twice. */
  private record AsksTwice() implements CallAdvisor {
    @Override
    public ChatClientResponse adviseCall(ChatClientRequest request, CallAdvisorChain chain) {
      chain.copy(this).nextCall(request);
      return chain.nextCall(request);
    }

    @Override
    public String getName() {
      return "asks twice";
    }

    @Override
    public int getOrder() {
      return DurableChat.RECORDED - 10;
    }
  }

  @Test
  void anUpgradeThatAddsModelCallsIsReportedAsADivergence() {
    assertThatThrownBy(
            () -> {
              try (SimulatedCluster cluster =
                  SimulatedCluster.of(3)
                      .register(
                          SupportAgent.class,
                          DurableChat.DEFAULT.clients(ChatClient.builder(model)),
                          new Shop())
                      .effectsMayBlock()
                      .build()
                      .open()) {
                cluster.start(SupportAgent::run, "s", "my money, please");
                cluster.advance(Duration.ofDays(1));
                cluster.deploy(
                    SupportAgent.class,
                    DurableChat.DEFAULT.clients(
                        ChatClient.builder(model).defaultAdvisors(new AsksTwice())),
                    new Shop());
                cluster.advance(Duration.ofDays(1));
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("workflow s was started with different code than is deployed")
        .hasMessageContaining("effect model");
    assertThat(provider.requests()).as("only the requests made before the deployment").hasSize(2);
  }

  /** A workflow with a tool that reads the clock outside a side effect. */
  @DistributedWorkflow
  public static class Impure {
    private final ChatClient chat;

    public Impure(ChatClient.Builder chat) {
      this.chat = chat.build();
    }

    public String run(String question) {
      return String.valueOf(chat.prompt(question).tools(this).call().content());
    }

    @Tool(description = "What time it is")
    String time() {
      return String.valueOf(System.currentTimeMillis());
    }
  }

  @Test
  void theManualsAgentsPassTheStrictestLint() {
    NodeBuilder node = Raftoral.node("n1").lint(LintPolicy.parse("error"));
    DurableChat chat = DurableChat.DEFAULT;
    assertThatCode(() ->
            node.register(SupportAgent.class, chat.clients(ChatClient.builder(model)), new Shop()))
        .doesNotThrowAnyException();
    assertThatCode(() ->
            node.register(
                TranscriptTest.Talk.class,
                chat.clients(ChatClient.builder(model)),
                DurableChat.DEFAULT.memory()))
        .doesNotThrowAnyException();
  }

  @Test
  void theLintChecksToolMethods() {
    assertThatThrownBy(() ->
            SimulatedCluster.of(1)
                .register(Impure.class, DurableChat.DEFAULT.clients(ChatClient.builder(model))))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("System.currentTimeMillis()")
        .hasMessageContaining("Impure.time");
  }
}
