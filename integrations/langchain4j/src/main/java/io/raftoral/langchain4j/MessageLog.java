package io.raftoral.langchain4j;

import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A serializable list of LangChain4j chat messages, used to pass a conversation to the next run.
 * Create one with {@link DurableServices#log}. It preserves everything that the provider needs in
 * later requests, such as signatures and images.
 *
 * <pre>{@code
 * public String run(MessageLog before) {
 *   memory.add(before.messages());
 *   …
 *   return Workflow.continueAsNew(durable.log(memory.messages()));
 * }
 * }</pre>
 *
 * @param entries the serialized messages; read them with {@link #messages()}
 */
public record MessageLog(List<Entry> entries) {
  /** An empty message log. */
  public static final MessageLog EMPTY = new MessageLog(List.of());

  /**
   * A serialized message, in which exactly one of the two components is set.
   *
   * @param answer a model's message, whose attributes LangChain4j's own JSON format would not
   *     preserve
   * @param other any other message, in LangChain4j's JSON format
   */
  public record Entry(ModelAnswer.@Nullable Message answer, @Nullable Object other) {}

  /** Creates a message log with an immutable copy of the entries. */
  public MessageLog {
    entries = List.copyOf(entries);
  }

  static MessageLog of(List<ChatMessage> messages) {
    return new MessageLog(
        messages.stream()
            .map(each ->
                each instanceof AiMessage aiMessage
                    ? new Entry(RecordedModel.write(aiMessage, null), null)
                    : new Entry(null, MessageMedia.plain(each)))
            .toList());
  }

  /**
   * Returns the original messages, with references in place of content that was moved to the media
   * store.
   */
  @AllowNondeterminism(
      reason = "the class loader finds the same classes on every node",
      callees = true)
  public List<ChatMessage> messages() {
    return entries.stream().map(MessageLog::message).toList();
  }

  private static ChatMessage message(Entry entry) {
    ModelAnswer.Message answer = entry.answer();
    return answer == null
        ? MessageMedia.message(Objects.requireNonNull(entry.other()))
        : RecordedModel.read(answer);
  }
}
