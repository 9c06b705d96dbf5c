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
 * Makes AI services for workflow classes, in their constructors:
 *
 * <pre>{@code
 * public SupportAgent(ChatModel model, Shop shop) {
 *   assistant = DurableServices.DEFAULT.builder(Assistant.class, model, this).build();
 * }
 * }</pre>
 *
 * <p>Each answer of the model is recorded, and so is what tools return that are no methods of the workflow class. Raftoral's durable
 * retries take the place of the model's own.
 *
 * @param models how models are asked
 * @param tools how tools are called that know nothing of workflows
 */
public record DurableServices(ModelCalls models, ToolCalls tools) {
  /** With the usual retries, and without tools that may be repeated. */
  public static final DurableServices DEFAULT = new DurableServices(ModelCalls.DEFAULT, ToolCalls.AT_MOST_ONCE);

  /**
   * Begins a service that workflow code may call, on the workflow's own thread.
   *
   * @param service the interface
   * @param objects whose methods with {@code @Tool} the model may call: the workflow's own object, and others
   */
  @AllowNondeterminism(reason = "what the service asks is recorded", callees = true)
  public <T> AiServices<T> builder(Class<T> service, ChatModel model, Object... objects) {
    AiServices<T> builder =
        AiServices.builder(service)
            .chatModel(model(model))
            .toolArgumentsErrorHandler(ToolArgumentsErrorHandler.sendExceptionMessageToLlm())
            .toolExecutionErrorHandler(
                (error, context) -> {
                  if (context.rawError() instanceof ServiceTool.ElsewhereException left) {
                    throw left;
                  }
                  ToolCalls.throwIfNotForModel(context.rawError());
                  ToolCalls.throwIfNotForModel(error);
                  return switch (error) {
                    case WorkflowCancelledException cancelled -> throw cancelled;
                    case OutcomeUnknownException unknown -> throw unknown;
                    default -> ToolErrorHandlerResult.text(error.getMessage() == null ? error.getClass().getName() : error.getMessage());
                  };
                });
    List<AiServiceTool> all = found(objects);
    return all.isEmpty() ? builder : builder.tools(all);
  }

  /**
   * Tools that a model may call in workflow code, for agents that are built otherwise.
   *
   * @param objects whose methods with {@code @Tool} they are: the workflow's own object, and others
   */
  public Map<ToolSpecification, ToolExecutor> tools(Object... objects) {
    Map<ToolSpecification, ToolExecutor> all = new LinkedHashMap<>();
    found(objects).forEach(each -> all.put(each.toolSpecification(), each.toolExecutor()));
    return all;
  }

  private List<AiServiceTool> found(Object... objects) {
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

  /** Tools that a provider lists, such as that for MCP servers: their list is recorded, and each is a side effect. */
  public ToolProvider provider(ToolProvider plain) {
    return plain instanceof RecordedTools ? plain : new RecordedTools(plain, this);
  }

  /**
   * A model that answers bit by bit, for workflow code: others can {@linkplain io.raftoral.agents.AnswerStream hear} it while it speaks, and the
   * workflow gets the whole answer.
   */
  public ChatModel model(StreamingChatModel plain) {
    StreamingChatModel model = CountedModel.plain(StreamingChatModel.class, plain);
    return new RecordedModel(new SpokenModel(model), new SpokenModel(RecordedModel.RETRIES.off(StreamingChatModel.class, model, models.timeout())), models);
  }

  /**
   * A model that workflow code may ask, on the workflow's own thread.
   *
   * @throws io.raftoral.workflow.ConfigurationException if it is of a class of the application, and has a model with retries of its own
   */
  public ChatModel model(ChatModel plain) {
    if (plain instanceof RecordedModel) {
      return plain;
    }
    ChatModel model = CountedModel.plain(ChatModel.class, plain);
    return new RecordedModel(model, RecordedModel.RETRIES.off(ChatModel.class, model, models.timeout()), models);
  }

  /** Messages for the input of the next run, in workflow code. A side effect puts what is large into the store, if there is one. */
  @AllowNondeterminism(reason = "the store is used by a side effect", callees = true)
  public MessageLog log(List<ChatMessage> messages) {
    return MessageLog.of(models.keep(messages, MessageMedia::change));
  }

  /**
   * A model for other objects, such as tools that ask one of their own. What they ask within a side effect counts for the budgets and costs of
   * its run; everywhere else it is the plain one. Workflows may be given it too.
   */
  public ChatModel counted(ChatModel plain) {
    return CountedModel.of(ChatModel.class, plain instanceof RecordedModel recorded ? recorded.plain() : plain, models);
  }

  /** The same for a model that answers bit by bit. */
  public StreamingChatModel counted(StreamingChatModel plain) {
    return CountedModel.of(StreamingChatModel.class, plain, models);
  }
}
