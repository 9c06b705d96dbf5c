package io.raftoral.spring.ai;

import io.raftoral.agents.ModelCalls;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import java.lang.reflect.Field;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.memory.MessageWindowChatMemory;
import org.springframework.ai.chat.messages.Message;

/**
 * A chat memory that is scoped to a run. It is not recorded, because a replay rebuilds it from the
 * recorded responses. Outside workflows it delegates to the application's memory.
 */
final class RunChatMemory implements ChatMemory {
  private final ChatMemory outside;
  private final Supplier<? extends ChatMemory> fresh;
  private final ModelCalls calls;

  /** Keyed by the workflow context, which is distinct for each incarnation of a run. */
  private final Map<WorkflowContext, ChatMemory> runs =
      Collections.synchronizedMap(new WeakHashMap<>());

  /**
   * Wraps the application's memory.
   *
   * @param fresh makes an empty one for each run
   */
  RunChatMemory(ChatMemory outside, Supplier<? extends ChatMemory> fresh, ModelCalls calls) {
    this.outside = outside;
    this.fresh = fresh;
    this.calls = calls;
  }

  /**
   * Returns a factory of memories with the same window size.
   *
   * @throws ConfigurationException if that size cannot be determined
   */
  static Supplier<ChatMemory> like(ChatMemory memory) {
    if (!(memory instanceof MessageWindowChatMemory)) {
      throw new ConfigurationException(
          "the application's ChatMemory is a "
              + memory.getClass().getName()
              + ", which all runs would share: remove it from the workflow's"
              + " constructor, inject DurableChat, and create a memory per run with memory(() -> …)");
    }
    try {
      Field field = MessageWindowChatMemory.class.getDeclaredField("maxMessages");
      field.setAccessible(true);
      int messages = field.getInt(memory);
      return () -> MessageWindowChatMemory.builder().maxMessages(messages).build();
    } catch (ReflectiveOperationException | RuntimeException changed) {
      throw new ConfigurationException(
          "this release of Spring AI does not expose the window size of a ChatMemory: use a version listed in docs/agents.md",
          changed);
    }
  }

  private ChatMemory present() {
    return ModelCalls.areRecorded()
        ? runs.computeIfAbsent(Workflow.context(), any -> fresh.get())
        : outside;
  }

  @Override
  public void add(String conversation, List<Message> messages) {
    present()
        .add(
            conversation,
            ModelCalls.areRecorded() ? calls.keep(messages, RunChatMemory::besideTexts) : messages);
  }

  /**
   * Large media are remembered by reference, so that the messages fit into the input of the next
   * run.
   */
  private static List<Message> besideTexts(List<Message> messages, UnaryOperator<String> change) {
    return messages.stream()
        .map(
            each ->
                RecordedResponses.change(
                    each, text -> text.equals(each.getText()) ? text : change.apply(text)))
        .toList();
  }

  @Override
  public List<Message> get(String conversation) {
    return present().get(conversation);
  }

  @Override
  public void clear(String conversation) {
    present().clear(conversation);
  }
}
