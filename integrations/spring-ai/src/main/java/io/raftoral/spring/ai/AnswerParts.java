package io.raftoral.spring.ai;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.part.MediaPart;
import org.springframework.ai.chat.messages.part.MessagePart;
import org.springframework.ai.chat.messages.part.StreamingParts;
import org.springframework.ai.chat.metadata.ChatGenerationMetadata;
import org.springframework.ai.chat.metadata.ChatResponseMetadata;
import org.springframework.ai.chat.metadata.Usage;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.model.MessageAggregator;
import org.springframework.util.StringUtils;
import reactor.core.publisher.Sinks;

/**
 * Joins the chunks of a streamed answer. Spring AI's {@link MessageAggregator} alone drops media
 * that has no part index, cached token counts and the fields of message subclasses, and it loses
 * the finish reason if another chunk follows.
 */
final class AnswerParts {
  /** The metadata key under which Ollama streams its reasoning, as deltas. */
  private static final String THINKING = "thinking";

  private final Sinks.Many<ChatResponse> parts = Sinks.many().unicast().onBackpressureBuffer();
  private final AtomicReference<@Nullable ChatResponse> joined = new AtomicReference<>();
  private final List<MessagePart> media = new ArrayList<>();

  /** The latest usage that has both input and output tokens. */
  private @Nullable Usage usage;

  private final List<AssistantMessage> subclassChunks = new ArrayList<>();
  private final StringBuilder thinking = new StringBuilder();

  /** The metadata of the last chunk in which the provider sent a finish reason. */
  private ChatGenerationMetadata finish = ChatGenerationMetadata.NULL;

  AnswerParts() {
    new MessageAggregator().aggregate(parts.asFlux(), joined::set).subscribe();
  }

  void add(@Nullable ChatResponse part) {
    if (part == null) {
      return;
    }
    parts.tryEmitNext(part).orThrow();
    if (part.getResult() != null) {
      collect(part.getResult());
    }
    // Spring AI drops Ollama's finish reason if the last chunk lacks a token count.
    if (Boolean.TRUE.equals(part.getMetadata().get("done")) && finish.getFinishReason() == null) {
      finish = ChatGenerationMetadata.builder().finishReason("stop").build();
    }
    Usage chunkUsage = part.getMetadata().getUsage();
    if (chunkUsage.getPromptTokens() > 0 && chunkUsage.getCompletionTokens() > 0) {
      usage = chunkUsage;
    }
  }

  private void collect(Generation chunk) {
    AssistantMessage message = chunk.getOutput();
    message.getParts().stream()
        .filter(each -> each instanceof MediaPart && StreamingParts.partIndex(each) == null)
        .forEach(media::add);
    if (message.getClass() != AssistantMessage.class) {
      subclassChunks.add(message);
    }
    if (message.getMetadata().get(THINKING) instanceof String delta) {
      thinking.append(delta);
    }
    if (StringUtils.hasText(chunk.getMetadata().getFinishReason())) {
      finish = chunk.getMetadata();
    }
  }

  /** Returns the complete response, after the last chunk. */
  ChatResponse whole() {
    parts.tryEmitComplete().orThrow();
    ChatResponse answer = Objects.requireNonNull(joined.get());
    AssistantMessage joinedMessage = answer.getResults().getFirst().getOutput();
    Map<String, Object> properties = new LinkedHashMap<>(joinedMessage.getMetadata());
    if (!thinking.isEmpty()) {
      properties.put(THINKING, thinking.toString());
    }
    AssistantMessage withMedia =
        AssistantMessage.builder()
            .parts(joinedMessage.getParts())
            .parts(media)
            .properties(properties)
            .build();
    ChatResponseMetadata metadata = answer.getMetadata();
    return new ChatResponse(
        List.of(new Generation(MessageSubclasses.join(withMedia, subclassChunks), finish)),
        ChatResponseMetadata.builder()
            .id(metadata.getId())
            .model(metadata.getModel())
            .usage(usage == null ? metadata.getUsage() : usage)
            .build());
  }
}
