package io.raftoral.spring.ai;

import io.raftoral.agents.ModelAnswer;
import java.util.List;
import org.springframework.ai.chat.messages.Message;

/**
 * A serializable list of Spring AI messages, used to pass a conversation to the next run or to
 * return it as a result. It preserves everything that the provider needs in later requests, such as
 * thinking blocks and signatures.
 *
 * <pre>{@code
 * public String run(Transcript before) {
 *   memory.add("case", before.messages());
 *   …
 *   return Workflow.continueAsNew(Transcript.of(memory.get("case")));
 * }
 * }</pre>
 *
 * @param entries the serialized messages; read them with {@link #messages()}
 */
public record Transcript(List<Entry> entries) {
  /** An empty transcript. */
  public static final Transcript EMPTY = new Transcript(List.of());

  /**
   * A serialized message in a transcript.
   *
   * @param role {@code system}, {@code user}, {@code assistant} or {@code tool}
   * @param message the content of the message
   * @param results the tool results, if the role is {@code tool}
   */
  public record Entry(String role, ModelAnswer.Message message, List<Result> results) {}

  /**
   * The result of one tool call.
   *
   * @param id the ID of the tool call
   * @param tool the name of the tool
   * @param said the tool's output
   */
  public record Result(String id, String tool, String said) {}

  /** Creates a transcript with an immutable copy of the entries. */
  public Transcript {
    entries = List.copyOf(entries);
  }

  /** Creates a transcript from the messages of a conversation, such as {@code memory.get(id)}. */
  public static Transcript of(List<Message> messages) {
    return new Transcript(messages.stream().map(RecordedResponses::entry).toList());
  }

  /** Returns the transcript as Spring AI messages. */
  public List<Message> messages() {
    return entries.stream().map(RecordedResponses::message).toList();
  }
}
