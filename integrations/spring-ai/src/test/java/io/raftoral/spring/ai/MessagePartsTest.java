package io.raftoral.spring.ai;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.payload.Payloads;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.ToolResponseMessage;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.messages.part.MediaPart;
import org.springframework.ai.chat.messages.part.MessagePart;
import org.springframework.ai.chat.messages.part.OpaquePayload;
import org.springframework.ai.chat.messages.part.ReasoningPart;
import org.springframework.ai.chat.messages.part.StreamingParts;
import org.springframework.ai.chat.messages.part.TextPart;
import org.springframework.ai.chat.messages.part.ToolCallPart;
import org.springframework.ai.chat.messages.part.ToolResultPart;
import org.springframework.ai.chat.messages.part.UnknownPart;
import org.springframework.ai.chat.metadata.ChatGenerationMetadata;
import org.springframework.ai.chat.metadata.FinishReasonCategory;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.content.Media;
import org.springframework.util.MimeType;
import org.springframework.util.MimeTypeUtils;
import reactor.core.publisher.Flux;

/** Tests that the parts of messages survive recording, in their order. */
@Tag("quick")
class MessagePartsTest {
  private static final Payloads JOURNAL = Payloads.ofRequests();
  private static final OpaquePayload SIGNED = new OpaquePayload("acme", "signature", "c2lnbmVk");
  private static final Map<String, String> ITEM = Map.of("itemId", "i1", "status", "completed");
  private static final AssistantMessage.ToolCall CALL =
      new AssistantMessage.ToolCall("c1", "function", "orders", "{}");
  private static final MediaPart IMAGE =
      MediaPart.of(
          Media.builder().mimeType(MimeTypeUtils.IMAGE_PNG).data(new byte[] {1, -2}).build());

  private static final AssistantMessage ANSWER =
      answer(
          new ReasoningPart("two orders", "counting", SIGNED, ITEM),
          new TextPart("Let me ", SIGNED, ITEM),
          new UnknownPart("acme", "web_search", "{\"q\":1}", null, Map.of()),
          new MediaPart(IMAGE.media(), SIGNED, Map.of()),
          new ToolCallPart(CALL, SIGNED, ITEM),
          new ReasoningPart(null, null, SIGNED, Map.of()),
          TextPart.of("look"));

  private static final List<Message> CONVERSATION =
      List.of(
          UserMessage.builder()
              .part(TextPart.of("Is "))
              .part(IMAGE)
              .part(TextPart.of("a cat?"))
              .build(),
          ANSWER,
          answer(ToolCallPart.of(CALL)),
          ToolResponseMessage.builder()
              .result(
                  new ToolResultPart(
                      "c1", "orders", List.of(IMAGE, TextPart.of("failed")), true, SIGNED, ITEM))
              .result(new ToolResultPart("c2", "photo", List.of(IMAGE), false, null, Map.of()))
              .build());

  private static AssistantMessage answer(MessagePart... parts) {
    return AssistantMessage.builder().parts(List.of(parts)).build();
  }

  private static String encode(List<Message> messages) {
    return new String(
        JOURNAL.encode("a transcript", Transcript.class, Transcript.of(messages)),
        StandardCharsets.UTF_8);
  }

  private static List<Message> decode(String json) {
    Object read =
        JOURNAL.decode("a transcript", Transcript.class, json.getBytes(StandardCharsets.UTF_8));
    return ((Transcript) Objects.requireNonNull(read)).messages();
  }

  private static void assertSameContent(Object actual, Object expected) {
    assertThat(actual)
        .usingRecursiveComparison()
        .withEqualsForType(MimeType::equals, MimeType.class)
        .isEqualTo(expected);
  }

  @Test
  void thePartsOfEveryRoleSurviveATranscript() {
    String json = encode(CONVERSATION);
    assertSameContent(decode(json), CONVERSATION);
    assertThat(encode(decode(json))).isEqualTo(json);
  }

  @Test
  void recordedPartsNameNoClassThatAnotherNodeMayLack() {
    assertThat(encode(CONVERSATION)).doesNotContain("org.springframework");
  }

  @Test
  void aMessageWithoutOtherPartsIsRecordedWithoutALayout() {
    assertThat(
            encode(
                List.of(
                    new UserMessage("Hello"),
                    answer(TextPart.of("ok"), ToolCallPart.of(CALL), IMAGE))))
        .doesNotContain("raftoral.parts");
  }

  @Test
  void partsAreRestoredAfterReferencesReplacedTheirContent() {
    List<String> large = List.of("Let me look", "two orders", "failed");
    for (Message message : CONVERSATION) {
      Message stored =
          RecordedResponses.change(
              message, text -> large.contains(text) ? "#" + large.indexOf(text) : text);
      String json = encode(List.of(stored));
      assertThat(json).doesNotContain(large);
      assertSameContent(
          RecordedResponses.change(
              decode(json).getFirst(),
              text -> text.startsWith("#") ? large.get(Integer.parseInt(text.substring(1))) : text),
          message);
    }
  }

  @Test
  void aStreamedResponseKeepsItsPartsAndFinishReasonCategory() {
    ChatGenerationMetadata finish =
        ChatGenerationMetadata.builder()
            .finishReason("STOP")
            .finishReasonCategory(FinishReasonCategory.TOOL_CALL)
            .build();
    Flux<ChatResponse> chunks =
        Flux.just(
                StreamingParts.partial(ReasoningPart.of("two "), 0),
                StreamingParts.partial(new ReasoningPart("orders", null, SIGNED, Map.of()), 0),
                StreamingParts.complete(IMAGE, 1),
                StreamingParts.complete(new ToolCallPart(CALL, SIGNED, ITEM), 2))
            .map(part -> new ChatResponse(List.of(new Generation(answer(part), finish))));
    Generation restored =
        RecordedResponsesTest.throughTheJournal(ModelStep.awaitFullResponse(chunks, text -> {}))
            .getResults()
            .getFirst();
    assertSameContent(
        restored.getOutput(),
        answer(
            new ReasoningPart("two orders", null, SIGNED, Map.of()),
            IMAGE,
            new ToolCallPart(CALL, SIGNED, ITEM)));
    assertThat(restored.getMetadata()).isEqualTo(finish);
  }

  /** The file is what release 0.10.0 wrote with Spring AI 2.0.3. */
  @Test
  void messagesOfSpringAi20KeepTheirReasoningAndTheirRecordedForm() throws IOException {
    String json =
        Files.readString(Path.of("src/test/resources/transcript-spring-ai-2.0.json")).strip();
    List<Message> messages = decode(json);
    assertThat(((AssistantMessage) messages.getFirst()).getParts())
        .containsExactly(
            new ReasoningPart(
                "two orders",
                null,
                new OpaquePayload("anthropic", "signature", "c2lnbmVk"),
                Map.of()),
            new ReasoningPart(
                null,
                null,
                new OpaquePayload("anthropic", "redacted_thinking", "c2VjcmV0"),
                Map.of()),
            TextPart.of("ok"),
            ToolCallPart.of(CALL));
    assertThat(messages.getLast().getText()).isNull();
    assertThat(encode(messages)).isEqualTo(json);
  }
}
