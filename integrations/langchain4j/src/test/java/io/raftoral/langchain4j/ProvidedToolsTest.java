package io.raftoral.langchain4j;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.langchain4j.agent.tool.ReturnBehavior;
import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.request.json.JsonObjectSchema;
import dev.langchain4j.model.openai.OpenAiChatModel;
import dev.langchain4j.service.Result;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.service.tool.ToolProviderRequest;
import dev.langchain4j.service.tool.ToolProviderResult;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ToolCalls;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests tools from a tool provider, such as MCP's, and tools whose result is returned directly. */
class ProvidedToolsTest {
  interface Helper {
    Result<String> answer(String question);
  }

  /** Calls the model, then stays open for a day. */
  @DistributedWorkflow
  public static class Agent {
    private final Helper helper;

    public Agent(ChatModel model, Server server) {
      DurableServices durable = DurableServices.DEFAULT;
      helper =
          durable
              .builder(Helper.class, model, new Clock())
              .toolProvider(durable.provider(server))
              .build();
    }

    public String run(String question) {
      String last = helper.answer(question).toolExecutions().getLast().result();
      Workflow.sleep(Duration.ofDays(1));
      return last;
    }
  }

  /** Uses a tool server that never responds. */
  @DistributedWorkflow
  public static class Waiter {
    private final Helper helper;

    public Waiter(DurableServices durable, ChatModel model, ToolProvider server) {
      helper = durable.builder(Helper.class, model).toolProvider(durable.provider(server)).build();
    }

    public String run(String question) {
      return helper.answer(question).content();
    }
  }

  /** A tool whose result is returned without another model call. */
  static class Clock {
    @Tool(value = "The time", returnBehavior = ReturnBehavior.IMMEDIATE)
    String time() {
      return "noon";
    }
  }

  /** Stands in for a remote tool server. */
  static class Server implements ToolProvider {
    final AtomicInteger failures = new AtomicInteger();
    final AtomicInteger letters = new AtomicInteger();

    @Override
    public ToolProviderResult provideTools(ToolProviderRequest request) {
      if (failures.getAndDecrement() > 0) {
        throw new IllegalStateException("the server is down");
      }
      JsonObjectSchema to =
          JsonObjectSchema.builder().addStringProperty("to", "who gets it").build();
      return ToolProviderResult.builder()
          .add(
              ToolSpecification.builder().name("write").parameters(to).build(),
              (call, memory) -> "letter " + letters.incrementAndGet())
          .build();
    }
  }

  private final Server server = new Server();
  private final ScriptedProvider provider =
      ScriptedProvider.start(
          0, request -> request.turn() == 0 ? tool(request.lastMessage(), "{}") : text("done"));

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(
              Agent.class,
              OpenAiChatModel.builder()
                  .baseUrl(provider.baseUrl())
                  .apiKey("none")
                  .modelName("m")
                  .build(),
              server)
          .effectsMayBlock()
          .build();

  @AfterEach
  void close() {
    provider.close();
  }

  @Test
  void aToolIsCalledOnceAndTheRunReplaysWhileItsServerIsDown() {
    server.failures.set(2);
    SimulatedRun<String> run = cluster.start(Agent::run, "a", "write");
    cluster.advance(Duration.ofHours(1));
    server.failures.set(Integer.MAX_VALUE);
    cluster.restartAll();
    assertThat(run.result()).isEqualTo("letter 1");
    assertThat(server.letters).hasValue(1);
    assertThat(provider.requests().getFirst().body().toString()).contains("who gets it");
  }

  @Test
  void aToolIsNotRepeatedAfterItsNodeCrashes() {
    cluster.killLeader(EffectMoment.DURING, "tool write");
    assertThatThrownBy(cluster.start(Agent::run, "a", "write")::result)
        .hasMessageContaining(OutcomeUnknownException.class.getName());
    assertThat(provider.requests()).hasSize(1);
  }

  @Test
  void theModelIsNotAskedAfterAToolThatReturnsImmediately() {
    assertThat(cluster.start(Agent::run, "a", "time").result()).isEqualTo("noon");
    assertThat(provider.requests()).hasSize(1);
  }

  @Test
  void aHangingToolListingTimesOut() {
    DurableServices withShortTimeout =
        new DurableServices(
            new ModelCalls(RetryPolicy.NONE, Duration.ofSeconds(1)), ToolCalls.AT_MOST_ONCE);
    ToolProvider hangingProvider =
        request -> {
          try {
            return new CompletableFuture<ToolProviderResult>().get();
          } catch (InterruptedException | ExecutionException interrupted) {
            throw new IllegalStateException(interrupted);
          }
        };
    try (VirtualCluster singleNode =
        SimulatedCluster.of(1)
            .register(Waiter.class, withShortTimeout, new ChatModel() {}, hangingProvider)
            .open()) {
      assertThatThrownBy(singleNode.start(Waiter::run, "w", "write")::result)
          .hasMessageContaining("effect tools failed: " + TimeoutException.class.getName());
    }
  }
}
