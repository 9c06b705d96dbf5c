package io.raftoral.spring.ai;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.metadata.ChatResponseMetadata;
import org.springframework.ai.chat.metadata.Usage;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.model.MessageAggregator;
import org.springframework.ai.content.Media;
import reactor.core.publisher.Sinks;

/**
 * Joins the parts of a streamed answer, which come one after the other. Spring AI's {@link MessageAggregator} alone drops their media, and the
 * tokens of caches, which are most of what Anthropic charges for.
 */
final class AnswerParts {
  private final Sinks.Many<ChatResponse> parts = Sinks.many().unicast().onBackpressureBuffer();
  private final AtomicReference<@Nullable ChatResponse> joined = new AtomicReference<>();
  private final List<Media> media = new ArrayList<>();

  /** The last one that has counted both the request and the answer. */
  private @Nullable Usage usage;

  AnswerParts() {
    new MessageAggregator().aggregate(parts.asFlux(), joined::set).subscribe();
  }

  void add(@Nullable ChatResponse part) {
    if (part == null) {
      return;
    }
    parts.tryEmitNext(part).orThrow();
    if (part.getResult() != null) {
      media.addAll(part.getResult().getOutput().getMedia());
    }
    Usage counted = part.getMetadata().getUsage();
    if (counted.getPromptTokens() > 0 && counted.getCompletionTokens() > 0) {
      usage = counted;
    }
  }

  /** The answer, after its last part. */
  ChatResponse whole() {
    parts.tryEmitComplete().orThrow();
    ChatResponse answer = Objects.requireNonNull(joined.get());
    Generation only = answer.getResults().getFirst();
    AssistantMessage said = only.getOutput();
    AssistantMessage withMedia =
        AssistantMessage.builder().content(said.getText()).properties(said.getMetadata()).toolCalls(said.getToolCalls()).media(media).build();
    ChatResponseMetadata known = answer.getMetadata();
    return new ChatResponse(
        List.of(new Generation(withMedia, only.getMetadata())),
        ChatResponseMetadata.builder().id(known.getId()).model(known.getModel()).usage(usage == null ? known.getUsage() : usage).build());
  }
}
