package io.raftoral.spring.ai.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.spring.ai.DurableChat;
import io.raftoral.spring.ai.manual.AgentsPage.Order;
import io.raftoral.spring.ai.manual.AgentsPage.SupportAgent;
import io.raftoral.spring.ai.manual.AgentsPage.SupportAgent.Refund;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.openai.OpenAiChatModel;
import org.springframework.ai.openai.OpenAiChatOptions;

/** Runs the support agent of docs/agents.md. */
class RefundApprovalTest {
  private static final Refund TEAPOT = new Refund("ada-1", 1_999);

  private static final class FakeShop implements AgentsPage.Shop {
    final Map<String, Refund> refundsByKey = new ConcurrentHashMap<>();

    @Override
    public List<Order> orders(String customer) {
      return List.of(
          new Order(customer + "-1", 1_999, false), new Order(customer + "-2", 500, true));
    }

    @Override
    public String refund(String order, int cents, String key) {
      SimulatedCall.taking(Duration.ofSeconds(2))
          .run(() -> refundsByKey.putIfAbsent(key, new Refund(order, cents)));
      return "refunded";
    }
  }

  private final FakeShop shop = new FakeShop();

  private static ScriptedProvider requesting(Refund refund) {
    String arguments =
        "{\"order\": \"%s\", \"cents\": %d}".formatted(refund.order(), refund.cents());
    return ScriptedProvider.start(
        ScriptedReply.tool("refund", arguments), ScriptedReply.text("Goodbye."));
  }

  private SimulatedCluster.Builder agent(ScriptedProvider provider) {
    var options =
        OpenAiChatOptions.builder()
            .baseUrl(provider.baseUrl())
            .apiKey("none")
            .model("scripted")
            .build();
    var chat = ChatClient.builder(OpenAiChatModel.builder().options(options).build());
    return VirtualCluster.of(3)
        .register(SupportAgent.class, DurableChat.DEFAULT.clients(chat), shop)
        .effectsMayBlock();
  }

  @ParameterizedTest
  @CsvSource({"ada-1, 199900", "ada-1, -1", "bob-1, 1999", "ada-2, 100"})
  void aRefundThatTheCustomerIsNotOwedReachesNoApprover(String order, int cents) {
    try (ScriptedProvider provider = requesting(new Refund(order, cents))) {
      agent(provider)
          .run(cluster -> cluster.start(SupportAgent::run, "q", "ada", "Pay me.").result());
      assertThat(provider.requests().getLast().lastMessage()).contains("not refundable");
    }
    assertThat(shop.refundsByKey).isEmpty();
  }

  @Test
  void anApprovalOfAnotherAmountPaysNothing() {
    try (ScriptedProvider provider = requesting(TEAPOT)) {
      agent(provider)
          .run(cluster -> {
            var run = cluster.start(SupportAgent::run, "q", "ada", "Pay me.");
            cluster.advance(Duration.ofDays(1));
            assertThatThrownBy(() -> run.update(SupportAgent::approve, new Refund("ada-1", 500)))
                .isInstanceOf(UpdateFailedException.class);
            run.result();
          });
    }
    assertThat(shop.refundsByKey).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "seed 1; fail at call 1.1",
        "seed 2; lose-reply at call 1.1",
        "seed 3; crash 1000ms at call 1.1"
      })
  void whatWasApprovedIsPaidOnceDespiteAFaultAndACancellation(String plan) {
    try (ScriptedProvider provider = requesting(TEAPOT)) {
      agent(provider)
          .faults(FaultPlan.parse(plan))
          .run(cluster -> {
            var run = cluster.start(SupportAgent::run, "q", "ada", "Pay me.");
            cluster.advance(Duration.ofDays(1));
            assertThat(run.query(SupportAgent::pending)).isEqualTo(TEAPOT);
            run.update(SupportAgent::approve, TEAPOT);
            run.cancel("the customer has left");
            assertThatThrownBy(run::result).isInstanceOf(WorkflowFailedException.class);
            assertThat(shop.refundsByKey.values()).containsExactly(TEAPOT);
          });
    }
  }
}
