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
 * Makes Spring AI's objects fit for workflows. Within workflow code each call of the model is recorded, and so is what tools do that are no
 * methods of the workflow class; everywhere else these objects do what they did before.
 *
 * <p>With Spring Boot this is done to all that workflow classes take in their constructors. Without it:
 *
 * <pre>{@code
 * node.register(SupportAgent.class, DurableChat.DEFAULT.clients(ChatClient.builder(model)), shop)
 * }</pre>
 *
 * @param models how models are asked
 * @param tools how tools are called that know nothing of workflows
 * @param aloud whether all answers of models can be heard while they are given, and not only those to {@code stream()}
 */
public record DurableChat(ModelCalls models, ToolCalls tools, boolean aloud) {
  /**
   * The order for advisors that ask others, such as a vector store: what they do is then a part of the recorded call of the model. Advisors
   * with lower orders are workflow code, which every node runs.
   */
  public static final int RECORDED = Ordered.LOWEST_PRECEDENCE - 1_000;

  /** With the usual retries, and without tools that may be repeated. */
  public static final DurableChat DEFAULT = new DurableChat(ModelCalls.DEFAULT, ToolCalls.AT_MOST_ONCE);

  /** Only answers to {@code stream()} can be heard while they are given. */
  public DurableChat(ModelCalls models, ToolCalls tools) {
    this(models, tools, false);
  }

  /**
   * What the constructor of a workflow class gets for a parameter of type {@link ChatClient.Builder}. Each object has a builder of its own,
   * so that it may add tools and advisors to it.
   */
  public PerRun<ChatClient.Builder> clients(ChatClient.Builder plain) {
    // Refuses now what the first run would.
    builder(plain);
    return new PerRun<>(ChatClient.Builder.class, () -> builder(plain));
  }

  /** A copy of a builder, whose clients belong into workflows: they refuse to ask from threads that left one. */
  ChatClient.Builder builder(ChatClient.Builder plain) {
    return ProviderModel.in(plain, models.timeout())
        .defaultAdvisors(new WorkflowBoundary(this), new ModelStep(models))
        .defaultAdvisors(advisors -> advisors.param(WorkflowBoundary.OWNED, true));
  }

  /** A model that may be asked in workflows; other beans may have it too, and what they ask within a side effect counts for the run. */
  public ChatModel model(ChatModel plain) {
    return plain instanceof DurableModel ? plain : new DurableModel(plain, models);
  }

  /**
   * A memory that belongs to the run, for advisors that keep conversations. It keeps as many messages as the application's own.
   *
   * @param outside what is used where no workflow runs
   * @throws ConfigurationException if {@code outside} is no {@link MessageWindowChatMemory}: see {@link #memory(Supplier)}
   */
  public ChatMemory memory(ChatMemory outside) {
    return outside instanceof RunChatMemory ? outside : new RunChatMemory(outside, RunChatMemory.like(outside), models);
  }

  /**
   * A memory that belongs to the run, of a kind of your own.
   *
   * @param fresh makes an empty one, which keeps its messages in this process alone
   */
  @AllowNondeterminism(reason = "each run has its own", callees = true)
  public ChatMemory memory(Supplier<? extends ChatMemory> fresh) {
    return new RunChatMemory(fresh.get(), fresh, models);
  }

  /** A memory that belongs to the run and keeps its last 20 messages. */
  public ChatMemory memory() {
    return memory(() -> MessageWindowChatMemory.builder().build());
  }

  /** Tools that may be those of another process, such as an MCP server: nodes go on with the last ones that they know. */
  public static ToolCallbackProvider tools(ToolCallbackProvider plain) {
    return plain instanceof KnownTools ? plain : new KnownTools(plain);
  }
}
