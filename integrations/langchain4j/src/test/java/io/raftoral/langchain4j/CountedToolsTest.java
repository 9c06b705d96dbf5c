package io.raftoral.langchain4j;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.openai.OpenAiChatModel;
import dev.langchain4j.model.openai.OpenAiStreamingChatModel;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.TokenStream;
import io.raftoral.agents.Budget;
import io.raftoral.agents.BudgetExceededException;
import io.raftoral.agents.Budgets;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.Prices;
import io.raftoral.agents.ToolCalls;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.langchain4j.AiServiceTest.Assistant;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that model calls made by tools count against the budget. */
@Tag("quick")
class CountedToolsTest {
  private static final int MAX_CALLS = 3;
  private static final String QUESTION = "translate";

  /** A workflow whose agent calls a translation tool. */
  @DistributedWorkflow
  public static class Writer {
    private final Assistant assistant;

    public Writer(DurableServices durable, ChatModel model, Translator translator) {
      assistant = durable.builder(Assistant.class, model, translator).build();
    }

    public String run(String way) {
      return assistant.answer(way);
    }
  }

  interface Speaker {
    TokenStream answer(String question);
  }

  private record Listener(CompletableFuture<String> whole) implements Flow.Subscriber<String> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(String part) {}

    @Override
    public void onError(Throwable failed) {
      whole.completeExceptionally(failed);
    }

    @Override
    public void onComplete() {
      whole.complete("heard");
    }
  }

  /** A tool class that does not depend on Raftoral. */
  static class Translator {
    private final ChatModel model;
    private final StreamingChatModel streaming;

    Translator(ChatModel model, StreamingChatModel streaming) {
      this.model = model;
      this.streaming = streaming;
    }

    @Tool("Translates")
    String translate(String way) {
      return switch (way) {
        case "model" -> model.chat(QUESTION);
        case "service" -> AiServices.create(Assistant.class, model).answer(QUESTION);
        case "future" -> model.chatAsync(QUESTION).join();
        case "stream" -> {
          CompletableFuture<String> whole = new CompletableFuture<>();
          AiServices.create(Speaker.class, streaming)
              .answer(QUESTION)
              .onCompleteResponse(response -> whole.complete(response.aiMessage().text()))
              .onError(whole::completeExceptionally)
              .start();
          yield whole.join();
        }
        case "publisher" -> {
          CompletableFuture<String> whole = new CompletableFuture<>();
          streaming.chat(QUESTION).subscribe(new Listener(whole));
          yield whole.join();
        }
        case "and fails" -> throw new IllegalStateException(model.chat(QUESTION));
        default -> {
          for (int i = 0; i < 2 * MAX_CALLS; i++) {
            model.chat(QUESTION);
          }
          yield "never";
        }
      };
    }
  }

  private final ScriptedProvider provider =
      ScriptedProvider.start(
          0,
          request ->
              request.lastMessage().equals(QUESTION)
                  ? text("oui")
                  : request.turn() == 0
                      ? tool("translate", "{\"way\": \"" + request.lastMessage() + "\"}")
                      : text("done"));
  private final List<ModelAnswer> countedAnswers = new CopyOnWriteArrayList<>();
  private final DurableServices durable =
      new DurableServices(
          ModelCalls.DEFAULT
              .withBudgets(new Budgets(Prices.NONE, new Budget(MAX_CALLS, 0, null), null))
              .withListener(countedAnswers::add),
          ToolCalls.AT_MOST_ONCE);

  /** A model that the whole application shares. */
  private final ChatModel model =
      durable.counted(
          OpenAiChatModel.builder()
              .baseUrl(provider.baseUrl())
              .apiKey("none")
              .modelName("m")
              .build());

  private final Translator translator =
      new Translator(
          model,
          durable.counted(
              OpenAiStreamingChatModel.builder()
                  .baseUrl(provider.baseUrl())
                  .apiKey("none")
                  .modelName("m")
                  .build()));

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Writer.class, durable, model, translator)
          .effectsMayBlock()
          .build();

  @AfterEach
  void close() {
    provider.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"model", "service", "future", "stream", "publisher", "and fails"})
  void eachRequestCountsOnce(String way) {
    assertThat(cluster.start(Writer::run, "w", way).result()).isEqualTo("done");
    assertThat(provider.requests()).hasSize(3);
    assertThat(countedAnswers)
        .hasSize(3)
        .allSatisfy(answer -> assertThat(answer.tokens().total()).isPositive());
  }

  @Test
  void theBudgetStopsAToolThatKeepsCallingAModel() {
    assertThatThrownBy(cluster.start(Writer::run, "w", "on and on")::result)
        .hasMessageContaining("(3 of 3 calls)");
    assertThat(provider.requests()).hasSize(MAX_CALLS);
  }

  @Test
  void callsOutsideWorkflowsAreNotCounted() {
    assertThat(translator.translate("on and on")).isEqualTo("never");
    assertThat(countedAnswers).isEmpty();
  }

  @Test
  void aRestartRepeatsTheToolThatTheBudgetHasStopped() {
    assertThatThrownBy(cluster.start(Writer::run, "w", "on and on")::result)
        .hasMessageContaining("(3 of 3 calls)");
    assertThatThrownBy(() -> cluster.client().restartPoint("w"))
        .as("the tool may have changed something before its model call")
        .hasMessageContaining("pass a position");
    cluster.client().restart("w", cluster.client().restartPlan("w", 0).position());
    assertThatThrownBy(cluster.client().handle("w", String.class)::result)
        .hasMessageContaining("tool translate failed: " + BudgetExceededException.class.getName());
    assertThat(provider.requests())
        .as("one request by the agent, and two by each of the tool's two executions")
        .hasSize(5);
  }
}
