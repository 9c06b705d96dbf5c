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
  private final ChatMemory applicationMemory;
  private final Supplier<? extends ChatMemory> memoryFactory;
  private final ModelCalls calls;

  /**
   * The memory of each run. The key is the workflow context, which is new for every replay, so a
   * replay starts with an empty memory.
   */
  private final Map<WorkflowContext, ChatMemory> runs =
      Collections.synchronizedMap(new WeakHashMap<>());

  /**
   * Wraps the application's memory.
   *
   * @param memoryFactory creates an empty memory for each run
   */
  RunChatMemory(
      ChatMemory applicationMemory,
      Supplier<? extends ChatMemory> memoryFactory,
      ModelCalls calls) {
    this.applicationMemory = applicationMemory;
    this.memoryFactory = memoryFactory;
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

  private ChatMemory currentMemory() {
    return ModelCalls.areRecorded()
        ? runs.computeIfAbsent(Workflow.context(), any -> memoryFactory.get())
        : applicationMemory;
  }

  @Override
  public void add(String conversation, List<Message> messages) {
    currentMemory()
        .add(
            conversation,
            ModelCalls.areRecorded()
                ? calls.keep(messages, RunChatMemory::changeAllExceptText)
                : messages);
  }

  /**
   * Applies a function to the potentially large content of messages, except their text. The caller
   * uses it to replace large media with references, so that the messages fit into the input of the
   * next run.
   */
  private static List<Message> changeAllExceptText(
      List<Message> messages, UnaryOperator<String> change) {
    return messages.stream()
        .map(
            each ->
                RecordedResponses.change(
                    each, text -> text.equals(each.getText()) ? text : change.apply(text)))
        .toList();
  }

  @Override
  public List<Message> get(String conversation) {
    return currentMemory().get(conversation);
  }

  @Override
  public void clear(String conversation) {
    currentMemory().clear(conversation);
  }
}
