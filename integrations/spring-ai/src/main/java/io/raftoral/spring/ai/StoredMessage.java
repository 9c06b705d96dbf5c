package io.raftoral.spring.ai;

import io.raftoral.agents.LibraryValues;
import io.raftoral.agents.ModelAnswer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.part.MessagePart;
import org.springframework.ai.chat.messages.part.OpaquePayload;
import org.springframework.ai.chat.messages.part.ReasoningPart;

/**
 * A message in a form that only Spring AI 2.0 recorded: with Anthropic's reasoning in classes that
 * no longer exist, or with tool calls or media but a null text. It is written back in that form,
 * because a replay must compute the same {@link Transcript}s as the original execution.
 */
final class StoredMessage extends AssistantMessage {
  private static final String THINKING = "anthropicThinkingContents";

  // Transient, so that MessageSubclasses does not record these fields.
  private final transient boolean hasText;
  private final transient @Nullable Object thinking;
  private final transient @Nullable Object subclass;

  private StoredMessage(
      List<MessagePart> parts, Map<String, Object> metadata, ModelAnswer.Message recorded) {
    super(parts, metadata);
    hasText = recorded.text() != null;
    thinking = recorded.metadata().get(THINKING);
    subclass = recorded.details().get(RecordedResponses.SUBCLASS);
  }

  /**
   * Restores a recorded message with the given flat parts, or returns null if it has another form.
   */
  static @Nullable StoredMessage read(
      ModelAnswer.Message recorded, List<MessagePart> flat, LibraryValues values) {
    Map<String, @Nullable Object> metadata = new LinkedHashMap<>(recorded.metadata());
    List<MessagePart> parts = new ArrayList<>();
    if (metadata.remove(THINKING) instanceof List<?> blocks) {
      blocks.forEach(each -> parts.add(reasoning(each)));
    } else if (recorded.text() != null
        || flat.isEmpty()
        || recorded.details().containsKey(RecordedResponses.SUBCLASS)) {
      return null;
    }
    parts.addAll(flat);
    return new StoredMessage(parts, values.readAll(metadata), recorded);
  }

  private static ReasoningPart reasoning(Object block) {
    if (block instanceof Map<?, ?> tagged
        && tagged.get("$record") instanceof List<?> record
        && record.getLast() instanceof Map<?, ?> fields) {
      if (fields.get("redactedData") instanceof String data) {
        return new ReasoningPart(
            null, null, new OpaquePayload("anthropic", "redacted_thinking", data), Map.of());
      }
      if (fields.get("thinking") instanceof String text
          && fields.get("signature") instanceof String signature) {
        return new ReasoningPart(
            text, null, new OpaquePayload("anthropic", "signature", signature), Map.of());
      }
    }
    throw new IllegalStateException(
        "the metadata " + THINKING + " of a recorded message is not a list of thinking blocks");
  }

  /** Adds the entries that {@link #read} converted to the journal form of this message. */
  void writeTo(Map<String, @Nullable Object> metadata, Map<String, @Nullable Object> details) {
    if (thinking != null) {
      metadata.put(THINKING, thinking);
    }
    if (subclass != null) {
      details.put(RecordedResponses.SUBCLASS, subclass);
    }
  }

  @Override
  public @Nullable String getText() {
    return hasText ? super.getText() : null;
  }
}
