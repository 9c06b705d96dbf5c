package io.raftoral.spring.ai;

import io.raftoral.agents.ModelAnswer;
import java.util.List;
import org.springframework.ai.chat.messages.Message;

/**
 * Messages as a value: what a run takes as its input that goes on with a conversation, or returns. Nothing is lost that a provider wants to
 * see again, such as thinking blocks and signatures.
 *
 * <pre>{@code
 * public String run(Transcript before) {
 *   memory.add("case", before.messages());
 *   …
 *   return Workflow.continueAsNew(Transcript.of(memory.get("case")));
 * }
 * }</pre>
 *
 * @param entries to be read by {@link #messages()}
 */
public record Transcript(List<Entry> entries) {
  /** No messages. */
  public static final Transcript EMPTY = new Transcript(List.of());

  /**
   * A message.
   *
   * @param role {@code system}, {@code user}, {@code assistant} or {@code tool}
   * @param message what it says
   * @param results of tools, in a message of that role
   */
  public record Entry(String role, ModelAnswer.Message message, List<Result> results) {}

  /** What a tool has returned. */
  public record Result(String id, String tool, String said) {}

  /** Copies the list. */
  public Transcript {
    entries = List.copyOf(entries);
  }

  /** The messages of a conversation, such as {@code memory.get(id)}. */
  public static Transcript of(List<Message> messages) {
    return new Transcript(messages.stream().map(RecordedResponses::entry).toList());
  }

  /** The messages as they were. */
  public List<Message> messages() {
    return entries.stream().map(RecordedResponses::message).toList();
  }
}
