package io.raftoral.langchain4j;

import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Messages as a value: what a run takes as its input that goes on with a conversation. Made by {@link DurableServices#log}. Nothing is lost
 * that a provider wants to see again, such as signatures and images.
 *
 * <pre>{@code
 * public String run(MessageLog before) {
 *   memory.add(before.messages());
 *   …
 *   return Workflow.continueAsNew(durable.log(memory.messages()));
 * }
 * }</pre>
 *
 * @param entries to be read by {@link #messages()}
 */
public record MessageLog(List<Entry> entries) {
  /** No messages. */
  public static final MessageLog EMPTY = new MessageLog(List.of());

  /**
   * A message, in one of two forms.
   *
   * @param answer of a model, whose attributes the library's own JSON would not bring back as they were
   * @param other as the library writes it
   */
  public record Entry(ModelAnswer.@Nullable Message answer, @Nullable Object other) {}

  /** Copies the list. */
  public MessageLog {
    entries = List.copyOf(entries);
  }

  static MessageLog of(List<ChatMessage> messages) {
    return new MessageLog(
        messages.stream()
            .map(each -> each instanceof AiMessage said ? new Entry(RecordedModel.write(said, null), null) : new Entry(null, MessageMedia.plain(each)))
            .toList());
  }

  /** The messages as they were, with references in place of what is large. */
  @AllowNondeterminism(reason = "the class loader finds the same classes on every node", callees = true)
  public List<ChatMessage> messages() {
    return entries.stream().map(MessageLog::message).toList();
  }

  private static ChatMessage message(Entry entry) {
    ModelAnswer.Message answer = entry.answer();
    return answer == null ? MessageMedia.message(Objects.requireNonNull(entry.other())) : RecordedModel.read(answer);
  }
}
