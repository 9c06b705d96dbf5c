package io.raftoral.spring.ai.translation;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.spring.ai.DurableChat;
import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.workflow.RaftoralClient;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.document.Document;
import org.springframework.ai.rag.advisor.RetrievalAugmentationAdvisor;
import org.springframework.ai.rag.preretrieval.query.transformation.RewriteQueryTransformer;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** Tests that model calls made by other beans count against the budget. */
@SpringBootTest
@AutoConfigureRaftoral
class OtherBeansModelCallsTest {
  private static final int MAX_CALLS = 3;
  private static final List<ModelAnswer> COUNTED_ANSWERS = new CopyOnWriteArrayList<>();
  private static final ScriptedProvider PROVIDER =
      ScriptedProvider.start(
          0,
          request ->
              request.turn() > 0 || !request.body().has("tools")
                  ? text("oui")
                  : tool("translate", "{\"way\": \"" + request.lastMessage() + "\"}"));

  @DynamicPropertySource
  static void provider(DynamicPropertyRegistry properties) {
    properties.add("spring.ai.openai.base-url", PROVIDER::baseUrl);
    properties.add("spring.ai.openai.api-key", () -> "none");
    properties.add("spring.ai.openai.chat.model", () -> "scripted");
    properties.add("raftoral.ai.budget.run.calls", () -> MAX_CALLS);
  }

  /** The application. */
  @SpringBootApplication
  static class Service {
    @Bean
    Consumer<ModelAnswer> answers() {
      return COUNTED_ANSWERS::add;
    }

    @Bean
    RetrievalAugmentationAdvisor documents(ChatClient.Builder chat) {
      return RetrievalAugmentationAdvisor.builder()
          .queryTransformers(RewriteQueryTransformer.builder().chatClientBuilder(chat).build())
          .documentRetriever(query -> List.of(new Document("a dictionary")))
          .order(DurableChat.RECORDED)
          .build();
    }
  }

  @Autowired private RaftoralClient client;
  @Autowired private Translator translator;

  @BeforeEach
  void resetRecordedCalls() {
    PROVIDER.reset();
    COUNTED_ANSWERS.clear();
  }

  @AfterAll
  static void close() {
    PROVIDER.close();
  }

  @ParameterizedTest
  @CsvSource({
    "client,3",
    "model,3",
    "own client,3",
    "stream,3",
    "stream with memory,3",
    "and fails,3",
    "aloud,3",
    "in an effect,3",
    "in an advisor,2"
  })
  void eachRequestCountsOnce(String way, int requests) {
    assertThat(client.start(Writer::run, way, way).result()).contains("oui");
    assertThat(PROVIDER.requests()).hasSize(requests);
    assertThat(COUNTED_ANSWERS)
        .hasSize(requests)
        .allSatisfy(answer -> assertThat(answer.tokens().total()).isPositive());
  }

  @Test
  void anAnswerCountsThoughItsObservationOutlivesTheSideEffect() {
    client.start(Writer::run, "late", "observed late").result();
    assertThat(COUNTED_ANSWERS).hasSize(3);
  }

  @Test
  void theBudgetStopsAToolThatKeepsCallingAModel() {
    assertThatThrownBy(client.start(Writer::run, "w", "on and on")::result)
        .hasMessageContaining("(3 of 3 calls)");
    assertThat(PROVIDER.requests()).hasSize(MAX_CALLS);
  }

  @Test
  void callsOutsideWorkflowsAreNotCounted() {
    assertThat(translator.translate("on and on")).isEqualTo("never");
    assertThat(COUNTED_ANSWERS).isEmpty();
  }

  @Test
  void anUnwrappedModelIsRefusedOutsideASideEffect() {
    assertThatThrownBy(client.start(Router::run, "outside", false)::result)
        .hasMessageContaining("is not durable");
    assertThat(PROVIDER.requests()).isEmpty();

    assertThat(client.start(Router::run, "inside", true).result()).isEqualTo("ouioui");
  }
}
