package io.raftoral.langchain4j;

import static java.util.stream.Collectors.joining;

import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.Content;
import dev.langchain4j.data.message.SystemMessage;
import dev.langchain4j.data.message.TextContent;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.model.ModelProvider;
import dev.langchain4j.model.chat.Capability;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.request.ChatRequestParameters;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.output.FinishReason;
import dev.langchain4j.model.output.TokenUsage;
import io.raftoral.agents.LibraryRetries;
import io.raftoral.agents.LibraryValues;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ModelInput;
import io.raftoral.agents.UnusableAnswerException;
import io.raftoral.workflow.Workflow;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A model whose responses are recorded. The original model's listeners are called once, on the node
 * that makes the call.
 */
final class RecordedModel implements ChatModel {
  private static final LibraryValues VALUES =
      new LibraryValues(RecordedModel.class.getClassLoader());
  private static final String THINKING = "thinking";
  private static final int ANTHROPIC_DEFAULT_LIMIT = 1024;

  static final LibraryRetries RETRIES =
      new LibraryRetries(
          "dev.langchain4j.",
          List.of(ChatModel.class, StreamingChatModel.class),
          UnaryOperator.identity(),
          model ->
              model instanceof ChatModel chat ? CountedModel.plain(ChatModel.class, chat) : model,
          "build it with maxRetries(0)");

  private final ChatModel model;

  /** A copy of the model without built-in retries. */
  private final ChatModel modelWithoutRetries;

  private final ModelCalls calls;

  RecordedModel(ChatModel model, ChatModel modelWithoutRetries, ModelCalls calls) {
    this.model = model;
    this.modelWithoutRetries = modelWithoutRetries;
    this.calls = calls;
  }

  /** Returns the application's original model. */
  ChatModel plain() {
    return model;
  }

  @Override
  public ChatResponse doChat(ChatRequest request) {
    if (ModelCalls.areRecorded()) {
      ServiceTool.check(request.toolSpecifications());
      ChatResponse response =
          read(
              calls.askAloud(
                  newMessages(request),
                  chunkConsumer -> ask(resolveMedia(request), chunkConsumer)));
      UnknownOutcomes.rejectRepetition(request, response.aiMessage());
      return response;
    }
    if (Workflow.isEffect()) {
      ChatResponse response =
          CountedModel.of(ChatModel.class, model, calls).chat(resolveMedia(request));
      requireComplete(response, request, model);
      return response;
    }
    throw new ServiceTool.ElsewhereException("the model");
  }

  /** Resolves a request's media references before it is sent. */
  private ChatRequest resolveMedia(ChatRequest request) {
    return ChatRequest.builder()
        .messages(MessageMedia.change(request.messages(), calls.media()::restored))
        .parameters(request.parameters())
        .build();
  }

  private ModelAnswer ask(ChatRequest request, Consumer<String> chunkConsumer) throws Exception {
    ChatResponse response =
        modelWithoutRetries instanceof StreamingModelAdapter streamingModel
            ? streamingModel.chat(request, chunkConsumer)
            : ModelCalls.countedByCaller(() -> modelWithoutRetries.chat(request));
    return requireComplete(response, request, model);
  }

  private static ModelAnswer requireComplete(
      ChatResponse response, ChatRequest request, ChatModel model) {
    return UnusableAnswerException.requireComplete(
        write(response, request.modelName()),
        model instanceof StreamingModelAdapter,
        hasTokenLimit(request, model));
  }

  /** Anthropic's models have a limit by default, and OpenAI's parameters have a second one. */
  private static boolean hasTokenLimit(ChatRequest request, ChatModel model) {
    Integer limit = request.maxOutputTokens();
    if (limit != null) {
      return model.provider() != ModelProvider.ANTHROPIC || limit != ANTHROPIC_DEFAULT_LIMIT;
    }
    try {
      return request
              .parameters()
              .getClass()
              .getMethod("maxCompletionTokens")
              .invoke(request.parameters())
          != null;
    } catch (ReflectiveOperationException otherProvider) {
      return false;
    }
  }

  /** Returns the messages since the model's last response, for display. */
  private static List<ModelInput> newMessages(ChatRequest request) {
    List<ModelInput> newMessages = new ArrayList<>();
    for (ChatMessage each : request.messages()) {
      switch (each) {
        case AiMessage aiMessage -> newMessages.clear();
        case SystemMessage system -> newMessages.add(ModelInput.of("system", system.text()));
        case UserMessage user -> newMessages.add(ModelInput.of("user", text(user.contents())));
        case ToolExecutionResultMessage tool ->
            newMessages.add(
                ModelInput.ofTool(tool.toolName(), text(tool.id()), text(tool.contents())));
        default -> newMessages.add(ModelInput.of("user", each.toString()));
      }
    }
    return newMessages;
  }

  private static String text(List<Content> contents) {
    return contents.stream().map(RecordedModel::text).collect(joining("\n"));
  }

  private static String text(Content content) {
    return content instanceof TextContent text
        ? text.text()
        : "(" + content.type().name().toLowerCase(Locale.ROOT) + ")";
  }

  @Override
  public ChatRequestParameters defaultRequestParameters() {
    return model.defaultRequestParameters();
  }

  @Override
  public ModelProvider provider() {
    return model.provider();
  }

  @Override
  public Set<Capability> supportedCapabilities() {
    return model.supportedCapabilities();
  }

  static ModelAnswer.Message write(AiMessage aiMessage, @Nullable FinishReason finish) {
    return new ModelAnswer.Message(
        aiMessage.text(),
        aiMessage.toolExecutionRequests().stream()
            .map(each ->
                new ModelAnswer.ToolRequest(
                    text(each.id()), "function", each.name(), text(each.arguments())))
            .toList(),
        finish == null ? null : finish.name(),
        VALUES.writeAll(MessageMedia.withPlainImages(aiMessage.attributes())),
        aiMessage.thinking() == null ? Map.of() : Map.of(THINKING, aiMessage.thinking()));
  }

  /** Converts a response. If it does not name its model, the requested model is used. */
  static ModelAnswer write(ChatResponse response, @Nullable String requestedModel) {
    TokenUsage usage = response.tokenUsage();
    ModelAnswer.Message message = write(response.aiMessage(), response.finishReason());
    ModelAnswer.Tokens tokens =
        usage == null
            ? ModelAnswer.Tokens.NONE
            : CachedTokens.of(usage)
                .with(
                    number(usage.inputTokenCount()),
                    number(usage.outputTokenCount()),
                    number(usage.totalTokenCount()));
    String model =
        text(response.modelName()).isBlank() ? text(requestedModel) : response.modelName();
    return new ModelAnswer(model, text(response.id()), tokens, List.of(message), Map.of());
  }

  private static String text(@Nullable String text) {
    return text == null ? "" : text;
  }

  private static long number(@Nullable Integer count) {
    return count == null ? 0 : count;
  }

  static AiMessage read(ModelAnswer.Message message) {
    return AiMessage.builder()
        .text(message.text())
        .thinking(message.details().get(THINKING) instanceof String thinking ? thinking : null)
        .toolExecutionRequests(
            message.tools().stream()
                .map(each ->
                    ToolExecutionRequest.builder()
                        .id(each.id())
                        .name(each.name())
                        .arguments(each.arguments())
                        .build())
                .toList())
        .attributes(MessageMedia.withImages(VALUES.readAll(message.metadata())))
        .build();
  }

  static ChatResponse read(ModelAnswer answer) {
    ModelAnswer.Message message = answer.messages().getFirst();
    ModelAnswer.Tokens tokens = answer.tokens();
    return ChatResponse.builder()
        .aiMessage(read(message))
        .id(answer.id())
        .modelName(answer.model())
        .tokenUsage(
            new TokenUsage((int) tokens.said(), (int) tokens.output(), (int) tokens.total()))
        .finishReason(message.finish() == null ? null : FinishReason.valueOf(message.finish()))
        .build();
  }
}
