package io.raftoral.spring.ai.shop;

import static io.raftoral.agents.scripted.ScriptedReply.error;
import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.agents.AnswerPart;
import io.raftoral.agents.AnswerStream;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/**
 * Tests that adding the dependency is enough: the agent's class does not refer to Raftoral's chat
 * API.
 */
@ExtendWith(OutputCaptureExtension.class)
@SpringBootTest
@AutoConfigureRaftoral
class SpringServiceTest {
  private static final String SLOW_ANSWER = "You have two orders, and one of them is a teapot.";
  private static final List<ScriptedReply> SCRIPT =
      List.of(
          tool("orders", "{\"customer\": \"ada\"}"),
          tool("refund", "{\"order\": \"ada-1\", \"cents\": 1999}"),
          text("You have your money back.").after(error(503)));
  private static final ScriptedProvider PROVIDER =
      ScriptedProvider.start(
          0,
          request ->
              request.lastMessage().equals("say it slowly")
                  ? text(SLOW_ANSWER).withDelay(Duration.ofSeconds(3))
                  : SCRIPT.get(request.turn()));

  @DynamicPropertySource
  static void provider(DynamicPropertyRegistry properties) {
    properties.add("spring.ai.openai.base-url", PROVIDER::baseUrl);
    properties.add("spring.ai.openai.api-key", () -> "none");
    properties.add("spring.ai.openai.chat.model", () -> "scripted");
    properties.add("raftoral.ai.backoff", () -> "10ms");
    properties.add("raftoral.ai.stream", () -> "true");
    properties.add("raftoral.ai.prices[scripted].input", () -> "2.50");
    properties.add("raftoral.ai.prices[scripted].output", () -> "10");
    properties.add("raftoral.ai.budget.tenant.calls", () -> "4");
  }

  /** The application. */
  @SpringBootApplication
  static class Service {
    @Bean
    Shop shop() {
      return new Shop();
    }

    @Bean
    MeterRegistry meters() {
      return new SimpleMeterRegistry();
    }
  }

  @Autowired private RaftoralClient client;
  @Autowired private Shop shop;
  @Autowired private ChatClient.Builder applicationChatBuilder;
  @Autowired private MeterRegistry meters;

  @AfterAll
  static void close() {
    PROVIDER.close();
  }

  @Test
  void successiveAgentsUseTheApplicationsChatClientBuilder() {
    for (String id : new String[] {"s-1", "s-2"}) {
      PROVIDER.reset();
      var run = client.start(SupportAgent::run, id, "my money, please");
      run.signal(SupportAgent::approve, "ada-1");
      assertThat(run.result()).isEqualTo("You have your money back.");
      assertThat(PROVIDER.requests()).as("three answers and a fault").hasSize(4);
      assertThat(client.history(id).filter(each -> each.name().equals("model")))
          .as("the fault was not hidden by a retry of the library")
          .hasSize(4);
    }
    assertThat(shop.refunds()).isEqualTo(Map.of("refund-ada-1", 1_999));
    assertThat(
            meters
                .get("raftoral.ai.cost")
                .tag("gen_ai.response.model", "scripted")
                .tag("currency", "USD")
                .counter()
                .count())
        .isPositive();
  }

  @Test
  @Tag("long")
  void aSubscriberReceivesTheResponseWhileItStreams() {
    var run = client.start(SupportAgent::run, "l-1", "say it slowly");
    Flux<AnswerPart> answerStream =
        Flux.fromStream(() -> AnswerStream.of(client, "l-1"))
            .subscribeOn(Schedulers.boundedElastic());
    List<AnswerPart> parts = Objects.requireNonNull(answerStream.collectList().block());
    assertThat(parts).hasSizeGreaterThan(2).endsWith(new AnswerPart(AnswerPart.Kind.END, ""));
    assertThat(parts.stream().map(AnswerPart::text).collect(Collectors.joining()))
        .isEqualTo(SLOW_ANSWER)
        .isEqualTo(run.result());
  }

  @Test
  void tenantsHaveBudgetsForAllTheirRuns() {
    RaftoralClient acme = client.with(StartOptions.DEFAULT.withHeader("tenant", "acme"));
    var first = acme.start(SupportAgent::run, "t-1", "my money, please");
    first.signal(SupportAgent::approve, "ada-1");
    assertThat(first.result()).isEqualTo("You have your money back.");
    var second = acme.start(SupportAgent::run, "t-2", "my money, please");
    second.signal(SupportAgent::approve, "ada-1");
    assertThatThrownBy(second::result)
        .hasMessageContaining("tenant acme has exhausted its model budget (4 of 4 calls)")
        .hasMessageContaining("Raise raftoral.ai.budget.tenant");
    String account = "spending of acme since " + LocalDate.now(ZoneOffset.UTC).withDayOfMonth(1);
    assertThat(client.query(account, "spent", "null"))
        .contains("\"calls\":4", "\"unpriced\":\"\"")
        .doesNotContain("\"cost\":0,");
  }

  @Test
  void agentPropertiesAreRecognized(CapturedOutput output) {
    assertThat(output).contains("Node n1 of cluster");
    assertThat(output.getAll().lines().filter(line -> line.contains("is not a Raftoral property")))
        .noneMatch(line -> line.contains("raftoral.ai."));
  }

  @Test
  void chatsOutsideWorkflowsAreUnaffected() {
    AssistantMessage before = new AssistantMessage("hello");
    ChatClient.ChatClientRequestSpec question =
        applicationChatBuilder
            .build()
            .prompt("hi")
            .messages(before, before, new UserMessage("and?"));
    PROVIDER.reset();
    assertThat(question.call().content()).contains("money");
    assertThat(PROVIDER.requests()).as("a fault, and the library's own retry").hasSize(2);
  }
}
