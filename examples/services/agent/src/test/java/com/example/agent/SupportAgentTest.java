package com.example.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.agent.SupportAgent.Refund;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.spring.ai.DurableChat;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.constraints.IntRange;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.openai.OpenAiChatModel;
import org.springframework.ai.openai.OpenAiChatOptions;

/** Checks what is paid, whatever the model requests, under faults and cancellations. */
class SupportAgentTest {
  private static final Refund TEAPOT = new Refund("ada-1", 1_999);

  /** Lets the fault plan delay a refund, or lose its reply. */
  static final class RemoteShop extends Shop {
    @Override
    public int refund(String order, int cents, String key) {
      return SimulatedCall.taking(Duration.ofSeconds(2))
          .call(() -> super.refund(order, cents, key));
    }
  }

  /** Returns a model that requests these refunds in turn. */
  private static ScriptedProvider requesting(Refund... refunds) {
    List<ScriptedReply> replies = new ArrayList<>();
    for (Refund refund : refunds) {
      String arguments =
          "{\"order\": \"%s\", \"cents\": %d}".formatted(refund.order(), refund.cents());
      replies.add(ScriptedReply.tool("refund", arguments));
    }
    replies.add(ScriptedReply.text("Goodbye."));
    return ScriptedProvider.start(replies.toArray(ScriptedReply[]::new));
  }

  private static SimulatedCluster.Builder agent(ScriptedProvider provider, Shop shop) {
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

  /** The approver agrees to whatever is pending. */
  @Example
  void onlyTheCustomersOwnOrderIsRefundedOnceAndUpToItsPrice() {
    Shop shop = new RemoteShop();
    List<Refund> approved = new ArrayList<>();
    try (ScriptedProvider provider =
        requesting(
            new Refund("ada-1", 199_900),
            new Refund("ada-1", -1),
            new Refund("bob-1", 1_999),
            TEAPOT,
            new Refund("ada-1", 500))) {
      agent(provider, shop)
          .run(cluster -> {
            var run = cluster.start(SupportAgent::run, "q-1", "ada", "I want money.");
            for (cluster.advance(Duration.ofHours(1));
                !run.isDone();
                cluster.advance(Duration.ofHours(1))) {
              approved.add(run.query(SupportAgent::pending));
              run.update(SupportAgent::approve, approved.getLast());
            }
          });
    }
    assertThat(approved).containsExactly(TEAPOT);
    assertThat(shop.refunds()).isEqualTo(Map.of("refund-ada-1", 1_999));
  }

  /** Nobody approves the first request, so that a second one for the same order replaces it. */
  @Property(tries = 30, seed = "1", shrinking = ShrinkingMode.FULL)
  void whatWasApprovedIsWhatIsPaid(
      @ForAll FaultPlan faults, @ForAll @IntRange(max = 5) int cancelAfterSeconds) {
    Shop shop = new RemoteShop();
    Refund half = new Refund("ada-1", 1_000);
    try (ScriptedProvider provider = requesting(TEAPOT, half)) {
      agent(provider, shop)
          .faults(faults)
          .run(cluster -> {
            var run = cluster.start(SupportAgent::run, "q-1", "ada", "My teapot is broken.");
            cluster.advance(Duration.ofDays(1));
            assertThat(run.query(SupportAgent::pending)).isEqualTo(TEAPOT);
            cluster.advance(Duration.ofDays(3));
            assertThatThrownBy(() -> run.update(SupportAgent::approve, TEAPOT))
                .isInstanceOf(UpdateFailedException.class);

            boolean approves = cancelAfterSeconds > 0;
            if (approves) {
              run.update(SupportAgent::approve, half);
              cluster.advance(Duration.ofSeconds(cancelAfterSeconds));
            }
            try {
              run.cancel("the customer has left");
              run.result();
            } catch (RefusedException tooLate) {
              assertThat(tooLate.code()).isEqualTo(RefusedException.Code.RUN_ENDED);
            } catch (WorkflowFailedException ended) {
              assertThat(ended.status()).isEqualTo(RunStatus.CANCELLED);
            }
            assertThat(shop.refunds())
                .isEqualTo(approves ? Map.of("refund-ada-1", 1_000) : Map.of());
          });
    }
  }

  @Example
  void aCancellationDuringAnOutageDoesNotDropAnApprovedRefund() {
    whatWasApprovedIsWhatIsPaid(FaultPlan.parse("seed 1; fail at call 1.1; fail at call 1.2"), 1);
  }
}
