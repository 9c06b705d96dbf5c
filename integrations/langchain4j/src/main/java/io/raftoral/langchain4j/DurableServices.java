package io.raftoral.langchain4j;

import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.service.AiServices;
import dev.langchain4j.service.tool.AiServiceTool;
import dev.langchain4j.service.tool.ToolArgumentsErrorHandler;
import dev.langchain4j.service.tool.ToolErrorHandlerResult;
import dev.langchain4j.service.tool.ToolExecutor;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.service.tool.ToolService;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ToolCalls;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Creates durable LangChain4j AI services, whose model responses and tool results are recorded in
 * the workflow's journal. Use it in the constructor of a workflow class:
 *
 * <pre>{@code
 * public SupportAgent(ChatModel model, Shop shop) {
 *   assistant = DurableServices.DEFAULT.builder(Assistant.class, model, this).build();
 * }
 * }</pre>
 *
 * <p>Tools that are not methods of the workflow class run as side effects. Raftoral's durable
 * retries replace the model's own retries.
 *
 * @param models the settings for model calls
 * @param tools the settings for tools outside the workflow class
 */
public record DurableServices(ModelCalls models, ToolCalls tools) {
  /**
   * The default settings: the retry policy of {@link ModelCalls#DEFAULT}, and at-most-once
   * execution for all tools outside the workflow class.
   */
  public static final DurableServices DEFAULT =
      new DurableServices(ModelCalls.DEFAULT, ToolCalls.AT_MOST_ONCE);

  /**
   * Returns a builder for an AI service that workflow code can call on the workflow's own thread.
   *
   * @param service the interface of the AI service
   * @param objects the objects whose {@code @Tool} methods the model may call, which may include
   *     the workflow instance
   */
  @AllowNondeterminism(reason = "what the service asks is recorded", callees = true)
  public <T> AiServices<T> builder(Class<T> service, ChatModel model, Object... objects) {
    AiServices<T> builder =
        AiServices.builder(service)
            .chatModel(model(model))
            .toolArgumentsErrorHandler(ToolArgumentsErrorHandler.sendExceptionMessageToLlm())
            .toolExecutionErrorHandler((error, context) -> {
              if (context.rawError() instanceof ServiceTool.ElsewhereException wrongThread) {
                throw wrongThread;
              }
              ToolCalls.throwIfNotForModel(context.rawError());
              ToolCalls.throwIfNotForModel(error);
              return switch (error) {
                case WorkflowCancelledException cancelled -> throw cancelled;
                case OutcomeUnknownException unknown -> throw unknown;
                default ->
                    ToolErrorHandlerResult.text(
                        error.getMessage() == null
                            ? error.getClass().getName()
                            : error.getMessage());
              };
            });
    List<AiServiceTool> all = adaptTools(objects);
    return all.isEmpty() ? builder : builder.tools(all);
  }

  /**
   * Returns tools that a model can call from workflow code, for agents that are not created with
   * {@link #builder}.
   *
   * @param objects the objects whose {@code @Tool} methods become tools, which may include the
   *     workflow instance
   */
  public Map<ToolSpecification, ToolExecutor> tools(Object... objects) {
    Map<ToolSpecification, ToolExecutor> all = new LinkedHashMap<>();
    adaptTools(objects).forEach(each -> all.put(each.toolSpecification(), each.toolExecutor()));
    return all;
  }

  private List<AiServiceTool> adaptTools(Object... objects) {
    List<AiServiceTool> all = new ArrayList<>();
    for (Object each : objects) {
      for (AiServiceTool tool : ToolService.findTools(each)) {
        all.add(
            tool.toBuilder()
                .toolSpecification(ServiceTool.marked(tool.toolSpecification()))
                .toolExecutor(new ServiceTool(tool.toolExecutor(), each, this))
                .build());
      }
    }
    return all;
  }

  /**
   * Wraps a tool provider, such as one for MCP servers, for use in workflow code. The list of tools
   * is recorded, and each tool call is a side effect.
   */
  public ToolProvider provider(ToolProvider plain) {
    return plain instanceof RecordedTools ? plain : new RecordedTools(plain, this);
  }

  /**
   * Wraps a streaming model for use in workflow code. The workflow receives the complete response,
   * while clients can {@linkplain io.raftoral.agents.AnswerStream follow} it as it is generated.
   */
  public ChatModel model(StreamingChatModel plain) {
    StreamingChatModel model = CountedModel.plain(StreamingChatModel.class, plain);
    return new RecordedModel(
        new StreamingModelAdapter(model),
        new StreamingModelAdapter(
            RecordedModel.RETRIES.off(StreamingChatModel.class, model, models.timeout())),
        models);
  }

  /**
   * Wraps a model so that workflow code can call it, on the workflow's own thread, and its
   * responses are recorded.
   *
   * @throws io.raftoral.workflow.ConfigurationException if the model is an application class that
   *     contains a model with its own retries
   */
  public ChatModel model(ChatModel plain) {
    if (plain instanceof RecordedModel) {
      return plain;
    }
    ChatModel model = CountedModel.plain(ChatModel.class, plain);
    return new RecordedModel(
        model, RecordedModel.RETRIES.off(ChatModel.class, model, models.timeout()), models);
  }

  /**
   * Converts messages to a {@link MessageLog} for use as the input of the next run. Call it in
   * workflow code. If a media store is configured, a side effect moves large content to it.
   */
  @AllowNondeterminism(reason = "the store is used by a side effect", callees = true)
  public MessageLog log(List<ChatMessage> messages) {
    return MessageLog.of(models.keep(messages, MessageMedia::change));
  }

  /**
   * Wraps a model so that its calls inside a side effect count towards the run's budgets and costs.
   * Use it for objects outside the workflow class, such as tools with their own model. Outside side
   * effects it behaves like the original model. It may also be passed to workflows.
   */
  public ChatModel counted(ChatModel plain) {
    return CountedModel.of(
        ChatModel.class,
        plain instanceof RecordedModel recorded ? recorded.plain() : plain,
        models);
  }

  /**
   * Wraps a streaming model so that its calls inside a side effect count towards the run's budgets
   * and costs. See {@link #counted(ChatModel)}.
   */
  public StreamingChatModel counted(StreamingChatModel plain) {
    return CountedModel.of(StreamingChatModel.class, plain, models);
  }
}
