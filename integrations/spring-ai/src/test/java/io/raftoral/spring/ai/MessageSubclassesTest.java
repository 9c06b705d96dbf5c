package io.raftoral.spring.ai;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.deepseek.DeepSeekAssistantMessage;
import reactor.core.publisher.Flux;

/**
 * Tests recording subclasses of {@link AssistantMessage}, such as the one in which DeepSeek keeps
 * its reasoning.
 */
class MessageSubclassesTest {
  private static final AssistantMessage.ToolCall TOOL =
      new AssistantMessage.ToolCall("t", "function", "orders", "{}");

  private static ChatResponse response(
      String text, String reasoning, AssistantMessage.ToolCall... tools) {
    return new ChatResponse(
        List.of(
            new Generation(
                new DeepSeekAssistantMessage.Builder()
                    .content(text)
                    .reasoningContent(reasoning)
                    .toolCalls(List.of(tools))
                    .build())));
  }

  private static AssistantMessage message(ChatResponse response) {
    return response.getResults().getFirst().getOutput();
  }

  @Test
  void reasoningSurvivesTheJournalAndATranscript() {
    ChatResponse response = response("ok", "two orders", TOOL);
    assertThat(RecordedResponsesTest.throughTheJournal(response).getResults())
        .isEqualTo(response.getResults());
    assertThat(Transcript.of(List.of(message(response))).messages())
        .containsExactly(message(response));
  }

  @Test
  void streamedReasoningIsJoined() {
    ChatResponse joined =
        ModelStep.awaitFullResponse(
            Flux.just(response("", "two "), response("", "orders"), response("ok", "", TOOL)),
            text -> {});
    assertThat(message(RecordedResponsesTest.throughTheJournal(joined)))
        .isEqualTo(message(response("ok", "two orders", TOOL)));
  }

  @Test
  void reasoningThatWentToTheMediaStoreIsRestored() {
    assertThat(
            RecordedResponses.change(
                message(response("ok", "reference")),
                text -> text.replace("reference", "two orders")))
        .isEqualTo(message(response("ok", "two orders")));
  }

  @Test
  void aTranscriptCannotInstantiateOtherClassesOrDropFields() {
    AssistantMessage base = new AssistantMessage("ok");
    assertThatThrownBy(() ->
            MessageSubclasses.read(
                base, Map.of("class", MockProvider.class.getName(), "fields", Map.of())))
        .hasMessageContaining("cannot restore");
    assertThatThrownBy(() ->
            MessageSubclasses.read(
                base,
                Map.of(
                    "class",
                    DeepSeekAssistantMessage.class.getName(),
                    "fields",
                    Map.of("removed", "x"))))
        .hasMessageContaining("cannot restore");
  }
}
