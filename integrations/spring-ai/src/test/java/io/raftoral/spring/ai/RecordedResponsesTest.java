package io.raftoral.spring.ai;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.sun.net.httpserver.HttpServer;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.workflow.internal.payload.Payloads;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.ai.anthropic.AnthropicChatModel;
import org.springframework.ai.anthropic.AnthropicChatOptions;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.ToolResponseMessage;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.metadata.ChatGenerationMetadata;
import org.springframework.ai.chat.metadata.ChatResponseMetadata;
import org.springframework.ai.chat.metadata.DefaultUsage;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.prompt.Prompt;
import org.springframework.ai.content.Media;
import org.springframework.util.MimeTypeUtils;
import reactor.core.publisher.Flux;

/** Tests that recorded responses keep everything that the provider needs in later requests. */
@Tag("quick")
class RecordedResponsesTest {
  private static final Payloads JOURNAL = Payloads.ofRequests();

  static ChatResponse throughTheJournal(ChatResponse response) {
    byte[] json =
        JOURNAL.encode(
            "the test's answer",
            ModelAnswer.class,
            RecordedResponses.write(response, new Prompt("")));
    return RecordedResponses.read(
        (ModelAnswer)
            Objects.requireNonNull(JOURNAL.decode("the test's answer", ModelAnswer.class, json)));
  }

  @Test
  void aStreamedResponseKeepsItsCachedTokenCount() {
    ChatResponse first = new ChatResponse(List.of(new Generation(new AssistantMessage("two"))));
    ChatResponse last =
        new ChatResponse(
            List.of(),
            ChatResponseMetadata.builder()
                .usage(new DefaultUsage(150, 5, 155, null, 100L, null))
                .build());
    assertThat(
            RecordedResponses.write(
                    ModelStep.awaitFullResponse(Flux.just(first, last), chunk -> {}),
                    new Prompt(""))
                .tokens())
        .isEqualTo(new ModelAnswer.Tokens(150, 5, 155, 100, 0));
  }

  @Test
  void responsesOfAllKindsSurviveARoundTrip() {
    Random random = new Random(37);
    for (int i = 0; i < 300; i++) {
      ChatResponse response = randomResponse(random);
      ChatResponse restored = throughTheJournal(response);
      assertThat(restored.getResults()).isEqualTo(response.getResults());
      assertThat(restored.getMetadata().getId()).isEqualTo(response.getMetadata().getId());
      assertThat(restored.getMetadata().getModel()).isEqualTo(response.getMetadata().getModel());
      assertThat(restored.getMetadata().getUsage()).isEqualTo(response.getMetadata().getUsage());
      assertThat(restored.getMetadata().entrySet())
          .containsExactlyInAnyOrderElementsOf(response.getMetadata().entrySet());
    }
  }

  private static ChatResponse randomResponse(Random random) {
    List<Generation> generations = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      AssistantMessage message =
          AssistantMessage.builder()
              .content(random.nextInt(4) == 0 ? null : "said " + random.nextInt() + " ☃\n")
              .properties(
                  Map.of(
                      "index",
                      random.nextLong(),
                      "refusal",
                      "",
                      "annotations",
                      List.of(Map.of("at", random.nextDouble()))))
              .toolCalls(
                  random.nextBoolean()
                      ? List.of()
                      : List.of(
                          new AssistantMessage.ToolCall("c1", "function", "orders", "{\"a\": 1}")))
              .build();
      ChatGenerationMetadata metadata =
          random.nextBoolean()
              ? ChatGenerationMetadata.NULL
              : ChatGenerationMetadata.builder()
                  .finishReason("STOP")
                  .metadata("audio", random.nextInt())
                  .contentFilter("mild")
                  .build();
      generations.add(new Generation(message, metadata));
    }
    ChatResponseMetadata metadata =
        ChatResponseMetadata.builder()
            .id("a" + random.nextInt())
            .model("m")
            .usage(
                new DefaultUsage(
                    random.nextInt(1_000),
                    random.nextInt(1_000),
                    2_000,
                    null,
                    random.nextBoolean() ? null : 7L,
                    null))
            .keyValue("created", random.nextLong())
            .build();
    return new ChatResponse(generations, metadata);
  }

  @Test
  void mediaAndBytesSurviveARoundTrip() {
    Media image =
        Media.builder()
            .mimeType(MimeTypeUtils.IMAGE_PNG)
            .data(new byte[] {1, -2})
            .id("i")
            .name("cat")
            .build();
    AssistantMessage message =
        AssistantMessage.builder()
            .media(List.of(image))
            .properties(Map.of("thoughtSignatures", List.of(new byte[] {3, 4})))
            .build();
    AssistantMessage restored =
        throughTheJournal(new ChatResponse(List.of(new Generation(message))))
            .getResults()
            .getFirst()
            .getOutput();
    assertThat(restored.getMedia())
        .singleElement()
        .satisfies(media -> assertThat(media.getDataAsByteArray()).containsExactly(1, -2));
    assertThat(restored.getMedia())
        .extracting(Media::getMimeType, Media::getId, Media::getName)
        .containsExactly(tuple(MimeTypeUtils.IMAGE_PNG, "i", "cat"));
    // Gemini's library requires byte arrays.
    assertThat((List<?>) restored.getMetadata().get("thoughtSignatures"))
        .satisfiesExactly(signature -> assertThat((byte[]) signature).containsExactly(3, 4));
  }

  /**
   * Anthropic's library includes reasoning in the next request only if it is restored to the
   * library's own types.
   */
  @Test
  void anthropicReasoningIsSentBack() throws Exception {
    String answer =
        """
        {"id": "m1", "type": "message", "role": "assistant", "model": "claude", "stop_reason": "tool_use", "stop_sequence": null,
         "usage": {"input_tokens": 5, "output_tokens": 7},
         "content": [{"type": "thinking", "thinking": "she has two orders", "signature": "c2lnbmVk"},
                     {"type": "redacted_thinking", "data": "c2VjcmV0"},
                     {"type": "tool_use", "id": "t1", "name": "orders", "input": {"customer": "ada"}}]}
        """;
    List<String> requests = new ArrayList<>();
    HttpServer provider =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    provider.createContext(
        "/",
        exchange -> {
          requests.add(
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          exchange.getResponseHeaders().add("Content-Type", "application/json");
          byte[] bytes = answer.getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(200, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
    provider.start();
    try {
      AnthropicChatOptions options =
          AnthropicChatOptions.builder()
              .baseUrl("http://127.0.0.1:" + provider.getAddress().getPort())
              .apiKey("none")
              .model("claude")
              .maxTokens(100)
              .maxRetries(0)
              .build();
      AnthropicChatModel model = AnthropicChatModel.builder().options(options).build();
      UserMessage question = new UserMessage("my orders?");
      ChatResponse restored = throughTheJournal(model.call(new Prompt(List.of(question), options)));
      AssistantMessage assistantMessage = restored.getResults().getFirst().getOutput();
      assertThat(assistantMessage.getToolCalls())
          .extracting(AssistantMessage.ToolCall::name)
          .containsExactly("orders");
      Message tools =
          ToolResponseMessage.builder()
              .responses(Arrays.asList(new ToolResponseMessage.ToolResponse("t1", "orders", "[]")))
              .build();
      model.call(new Prompt(List.of(question, assistantMessage, tools), options));
      assertThat(requests.getLast())
          .contains("she has two orders", "c2lnbmVk", "redacted_thinking", "c2VjcmV0");
    } finally {
      provider.stop(0);
    }
  }
}
