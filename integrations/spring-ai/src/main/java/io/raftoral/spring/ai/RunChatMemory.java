package io.raftoral.spring.ai;

import io.raftoral.agents.ModelCalls;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.lang.reflect.Field;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.LoggerFactory;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.memory.MessageWindowChatMemory;
import org.springframework.ai.chat.messages.Message;

/**
 * A chat memory that is scoped to a run. It is not recorded, because a replay rebuilds it from the
 * recorded responses. Outside workflows it delegates to the application's memory.
 */
@AllowNondeterminism(reason = "workflow code sees only the memory of its run")
final class RunChatMemory implements ChatMemory {
  private static final AtomicBoolean WARNED = new AtomicBoolean();

  private final ChatMemory applicationMemory;
  private final Supplier<? extends ChatMemory> memoryFactory;
  private final ModelCalls calls;

  /**
   * The memory of each run. The key is the workflow context, which is new for every replay, so a
   * replay starts with an empty memory.
   */
  private final Map<WorkflowContext, Run> runs = Collections.synchronizedMap(new WeakHashMap<>());

  private final Map<EffectContext, Map<String, Copy>> copies =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** A run's memory, and the conversations that also have the prompts of its side effects. */
  private record Run(ChatMemory memory, Set<String> conversations, Map<String, Copy> copies) {}

  /**
   * The side effects' copy of a conversation. It is found by the identity of its ID, because
   * streams call the memory on other threads, and other advisors must see the application's ID.
   */
  private record Copy(String id, ChatMemory memory) {}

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

  /**
   * Returns the conversation ID for a prompt in a side effect. If workflow code uses the
   * conversation, the result selects a copy of it. Other workflows may use the same ID, unless it
   * is the workflow ID, and a replay would not repeat a change to the run's own memory.
   */
  String isolate(String conversation) {
    Run run = Workflow.isRunning() ? runs.get(Workflow.context()) : null;
    if (run == null
        || !run.conversations().contains(conversation)
        || conversation.equals(Workflow.id())) {
      warnOfSharing();
      return conversation;
    }
    copies.put(Workflow.effect(), run.copies());
    return run.copies()
        .computeIfAbsent(
            conversation,
            any -> {
              ChatMemory memory = memoryFactory.get();
              memory.add(conversation, run.memory().get(conversation));
              return new Copy(new String(conversation), memory);
            })
        .id();
  }

  @SuppressWarnings("ReferenceEquality") // see Copy
  private ChatMemory memoryOf(String conversation) {
    if (ModelCalls.areRecorded()) {
      Run run =
          runs.computeIfAbsent(
              Workflow.context(),
              any ->
                  new Run(
                      memoryFactory.get(),
                      ConcurrentHashMap.newKeySet(),
                      new ConcurrentHashMap<>()));
      run.conversations().add(conversation);
      return run.memory();
    }
    synchronized (copies) {
      for (Map<String, Copy> ofEffect : copies.values()) {
        Copy copy = ofEffect.get(conversation);
        if (copy != null && copy.id() == conversation) {
          return copy.memory();
        }
      }
    }
    warnOfSharing();
    return applicationMemory;
  }

  private static void warnOfSharing() {
    if (Workflow.isEffect() && !WARNED.getAndSet(true)) {
      LoggerFactory.getLogger(RunChatMemory.class)
          .warn(
              "Side effect {} uses the application's ChatMemory, not that of its run. Use a conversation ID that is unique to the user, or pass the run's messages as an argument",
              Workflow.effect().effect());
    }
  }

  @Override
  public void add(String conversation, List<Message> messages) {
    memoryOf(conversation)
        .add(
            conversation,
            ModelCalls.areRecorded()
                ? calls.keep(messages, RunChatMemory::changeAllExceptText)
                : messages);
    updateCopy(conversation, copy -> copy.add(conversation, messages));
  }

  /** Shows later side effects a change that workflow code has made. */
  private void updateCopy(String conversation, Consumer<ChatMemory> change) {
    Run run = ModelCalls.areRecorded() ? runs.get(Workflow.context()) : null;
    Copy copy = run == null ? null : run.copies().get(conversation);
    if (copy != null) {
      change.accept(copy.memory());
    }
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
    return memoryOf(conversation).get(conversation);
  }

  @Override
  public void clear(String conversation) {
    memoryOf(conversation).clear(conversation);
    updateCopy(conversation, copy -> copy.clear(conversation));
  }
}
