package io.raftoral.spring.ai;

import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ToolCalls;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.PerRun;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.util.function.Supplier;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.memory.MessageWindowChatMemory;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.tool.ToolCallbackProvider;
import org.springframework.core.Ordered;

/**
 * Wraps Spring AI's chat clients, models and memories for use in workflows. In workflow code, every
 * model response is recorded, as is the result of every tool that is not a method of the workflow
 * class. Outside workflow code, the wrappers behave like the original objects.
 *
 * <p>With Spring Boot, the constructor arguments of workflow classes are wrapped automatically.
 * Without Spring Boot, wrap them yourself:
 *
 * <pre>{@code
 * node.register(SupportAgent.class, DurableChat.DEFAULT.clients(ChatClient.builder(model)), shop)
 * }</pre>
 *
 * @param models the settings for model calls
 * @param tools the settings for tools outside the workflow class
 * @param aloud whether all model responses are streamed to clients as they are generated, rather
 *     than only those requested with {@code stream()}
 */
@SuppressWarnings("removal") // ChatMemory
public record DurableChat(ModelCalls models, ToolCalls tools, boolean aloud) {
  /**
   * The advisor order at which an advisor runs inside the recorded model call. Use it for advisors
   * that call external systems, such as a vector store. Advisors with a lower order run as workflow
   * code on every node.
   */
  public static final int RECORDED = Ordered.LOWEST_PRECEDENCE - 1_000;

  /**
   * The default settings: the retry policy of {@link ModelCalls#DEFAULT}, and at-most-once
   * execution for all tools outside the workflow class.
   */
  public static final DurableChat DEFAULT =
      new DurableChat(ModelCalls.DEFAULT, ToolCalls.AT_MOST_ONCE);

  /**
   * Creates an instance that streams to clients only the responses requested with {@code stream()}.
   */
  public DurableChat(ModelCalls models, ToolCalls tools) {
    this(models, tools, false);
  }

  /**
   * Returns the dependency to register for a workflow constructor's {@link ChatClient.Builder}
   * parameter. Each workflow instance gets its own builder, so it can add tools and advisors.
   */
  public PerRun<ChatClient.Builder> clients(ChatClient.Builder plain) {
    // Fail now instead of in the first run.
    builder(plain);
    return new PerRun<>(ChatClient.Builder.class, () -> builder(plain));
  }

  /** Copies a builder for use in workflows. Its clients reject calls from other threads. */
  ChatClient.Builder builder(ChatClient.Builder plain) {
    return ProviderModel.in(plain, models.timeout())
        .defaultAdvisors(new WorkflowBoundary(this), new ModelStep(models))
        .defaultAdvisors(advisors -> advisors.param(WorkflowBoundary.OWNED, true));
  }

  /**
   * Wraps a model so that workflow code can call it and its responses are recorded. Other beans may
   * use the wrapper too: their calls inside a side effect count towards the run's budgets and
   * costs.
   */
  public ChatModel model(ChatModel plain) {
    return plain instanceof DurableModel ? plain : new DurableModel(plain, models);
  }

  /**
   * Returns a chat memory that is scoped to the current run, for advisors that keep conversation
   * history. It keeps as many messages as the given memory.
   *
   * @param outside the memory to use outside workflows
   * @throws ConfigurationException if {@code outside} is not a {@link MessageWindowChatMemory}; use
   *     {@link #memory(Supplier)} for other classes
   */
  public ChatMemory memory(ChatMemory outside) {
    return outside instanceof RunChatMemory
        ? outside
        : new RunChatMemory(outside, RunChatMemory.like(outside), models);
  }

  /**
   * Returns a custom chat memory that is scoped to the current run.
   *
   * @param fresh creates an empty memory, which must keep its messages only in this process
   */
  @AllowNondeterminism(reason = "each run has its own", callees = true)
  public ChatMemory memory(Supplier<? extends ChatMemory> fresh) {
    return new RunChatMemory(fresh.get(), fresh, models);
  }

  /** Returns a chat memory that is scoped to the current run and keeps its last 20 messages. */
  public ChatMemory memory() {
    return memory(() -> MessageWindowChatMemory.builder().build());
  }

  /**
   * Wraps a remote tool provider, such as one for an MCP server, so that it returns the last known
   * tools while the server is unavailable.
   */
  public static ToolCallbackProvider tools(ToolCallbackProvider plain) {
    return plain instanceof KnownTools ? plain : new KnownTools(plain);
  }
}
