package io.raftoral.spring.ai;

import io.raftoral.agents.ModelCalls;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.weave.RunOfFormat;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.memory.MessageWindowChatMemory;
import org.springframework.ai.chat.messages.Message;

/**
 * A chat memory that is scoped to a run. It is not recorded, because a replay rebuilds it from the
 * recorded responses. Outside workflows it delegates to the application's memory.
 *
 * <p>Side effects use a copy of a conversation, because a replay would not repeat their changes. In
 * a stored run without {@link RecordedRule#PRIVATE_CHAT_MEMORY}, only their prompts do, and only if
 * workflow code has used the conversation.
 */
@AllowNondeterminism(reason = "workflow code sees only the memory of its run")
@SuppressWarnings("removal") // ChatMemory
final class RunChatMemory implements ChatMemory {
  private static final AtomicBoolean WARNED = new AtomicBoolean();
  private static final AtomicBoolean WARNED_OF_COPY = new AtomicBoolean();

  private final ChatMemory applicationMemory;
  private final Supplier<? extends ChatMemory> memoryFactory;
  private final ModelCalls calls;

  /** The run that created this memory, if its side effects' other threads must use it too. */
  private final @Nullable WorkflowContext creator;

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
    creator = isolatedRun(null);
  }

  /** Returns a memory for the current run alone, which knows that run on any thread. */
  RunChatMemory forCurrentRun() {
    return isolatedRun(null) == null
        ? this
        : new RunChatMemory(applicationMemory, memoryFactory, calls);
  }

  /** Returns the current run, unless its side effects may reach the application's memory. */
  private static @Nullable WorkflowContext isolatedRun(@Nullable WorkflowContext onOtherThreads) {
    if (!Workflow.isRunning()) {
      return onOtherThreads;
    }
    return Workflow.context() instanceof RunOfFormat run
            && run.has(RecordedRule.PRIVATE_CHAT_MEMORY)
        ? run
        : null;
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
   * Returns the conversation ID for a prompt in a side effect, which may select the run's copy of
   * the conversation. Other workflows may use the same ID, unless it is the workflow ID.
   */
  String isolate(String conversation) {
    Run run = Workflow.isRunning() ? runs.get(Workflow.context()) : null;
    boolean isKnown = run != null && run.conversations().contains(conversation);
    if (isolatedRun(null) == null && (!isKnown || conversation.equals(Workflow.id()))) {
      warnOfSharing();
      return conversation;
    }
    if (!isKnown) {
      warnOfTemporaryCopy();
    }
    Run current = runOf(Workflow.context());
    copies.put(Workflow.effect(), current.copies());
    return copyOf(current, conversation).id();
  }

  private Run runOf(WorkflowContext context) {
    return runs.computeIfAbsent(
        context,
        any ->
            new Run(memoryFactory.get(), ConcurrentHashMap.newKeySet(), new ConcurrentHashMap<>()));
  }

  private Copy copyOf(Run run, String conversation) {
    return run.copies()
        .computeIfAbsent(
            conversation,
            any -> {
              ChatMemory memory = memoryFactory.get();
              memory.add(conversation, run.memory().get(conversation));
              return new Copy(new String(conversation), memory);
            });
  }

  @SuppressWarnings("ReferenceEquality") // see Copy
  private ChatMemory memoryOf(String conversation, boolean changes) {
    if (ModelCalls.areRecorded()) {
      Run run = runOf(Workflow.context());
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
    WorkflowContext isolated = isolatedRun(creator);
    if (isolated == null) {
      warnOfSharing();
      return applicationMemory;
    }
    if (changes) {
      warnOfTemporaryCopy();
    }
    return copyOf(runOf(isolated), conversation).memory();
  }

  private static void warnOfTemporaryCopy() {
    if (Workflow.isEffect() && !WARNED_OF_COPY.getAndSet(true)) {
      LoggerFactory.getLogger(RunChatMemory.class)
          .warn(
              "Side effect {} changes a temporary copy of its run's ChatMemory, which workflow code does not see and a replay discards."
                  + " Return the messages and add them in workflow code, or store them through a bean that has the application's ChatMemory",
              Workflow.effect().effect());
    }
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
    memoryOf(conversation, true)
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
        .map(each ->
            RecordedResponses.change(
                each, text -> text.equals(each.getText()) ? text : change.apply(text)))
        .toList();
  }

  @Override
  public List<Message> get(String conversation) {
    return memoryOf(conversation, false).get(conversation);
  }

  @Override
  public void clear(String conversation) {
    memoryOf(conversation, true).clear(conversation);
    updateCopy(conversation, copy -> copy.clear(conversation));
  }
}
