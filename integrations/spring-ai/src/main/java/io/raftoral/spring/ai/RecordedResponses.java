package io.raftoral.spring.ai;

import io.raftoral.agents.LargeMedia;
import io.raftoral.agents.LibraryValues;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.UnusableAnswerException;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.messages.AbstractMessage;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.MessageType;
import org.springframework.ai.chat.messages.SystemMessage;
import org.springframework.ai.chat.messages.ToolResponseMessage;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.messages.part.MessagePart;
import org.springframework.ai.chat.metadata.ChatGenerationMetadata;
import org.springframework.ai.chat.metadata.ChatResponseMetadata;
import org.springframework.ai.chat.metadata.DefaultUsage;
import org.springframework.ai.chat.metadata.FinishReasonCategory;
import org.springframework.ai.chat.metadata.Usage;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.prompt.ChatOptions;
import org.springframework.ai.chat.prompt.Prompt;
import org.springframework.ai.content.Media;
import org.springframework.ai.content.MediaContent;
import org.springframework.util.ClassUtils;
import org.springframework.util.MimeType;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Converts Spring AI responses to and from their journal form. It preserves everything that the
 * provider needs in the next request, and omits rate limits and the provider's native usage object.
 */
@AllowNondeterminism(reason = "the class loader finds the same classes on every node")
final class RecordedResponses {
  /** A metadata key that messages add automatically. */
  private static final String MESSAGE_TYPE_KEY = AbstractMessage.MESSAGE_TYPE;

  private static final String MEDIA = "media";
  private static final String FILTERS = "contentFilters";
  private static final String FINISH_CATEGORY = "raftoral.finishReasonCategory";
  static final String SUBCLASS = "raftoral.messageSubclass";

  private static final LibraryValues VALUES =
      new LibraryValues(RecordedResponses.class.getClassLoader());

  private RecordedResponses() {}

  /** See {@link UnusableAnswerException#requireComplete(ModelAnswer, boolean, boolean)}. */
  static ModelAnswer requireComplete(ModelAnswer answer, Prompt prompt, boolean streamed) {
    ChatOptions options = prompt.getOptions();
    return UnusableAnswerException.requireComplete(
        answer, streamed, options != null && hasTokenLimit(options));
  }

  /** Anthropic's options have a limit by default, and OpenAI's have a second one. */
  private static boolean hasTokenLimit(ChatOptions options) {
    Field fallback = ReflectionUtils.findField(options.getClass(), "DEFAULT_MAX_TOKENS");
    Method second = ClassUtils.getMethodIfAvailable(options.getClass(), "getMaxCompletionTokens");
    Integer limit = options.getMaxTokens();
    return limit != null
            && !(fallback != null
                && fallback.trySetAccessible()
                && limit.equals(ReflectionUtils.getField(fallback, null)))
        || second != null
            && second.trySetAccessible()
            && ReflectionUtils.invokeMethod(second, options) != null;
  }

  /**
   * Converts a response that is about to be recorded.
   *
   * @throws UnusableAnswerException if it is incomplete, or if recording it would lose data
   */
  static ModelAnswer writeComplete(ChatResponse response, Prompt prompt, boolean streamed) {
    ModelAnswer answer = requireComplete(write(response, prompt), prompt, streamed);
    for (Generation each : response.getResults()) {
      String problem = MessageSubclasses.problem(each.getOutput());
      if (problem != null) {
        throw UnusableAnswerException.nonRetryable(
            answer,
            "contains a "
                + each.getOutput().getClass().getName()
                + " that cannot be recorded: "
                + problem
                + ". Hold this conversation inside a"
                + " @SideEffect method, or use another model");
      }
    }
    return answer;
  }

  /**
   * Converts a response. If it does not name its model, as with Bedrock, the requested model is
   * used.
   */
  static ModelAnswer write(ChatResponse response, Prompt prompt) {
    String requestedModel = prompt.getOptions() == null ? null : prompt.getOptions().getModel();
    ChatResponseMetadata metadata = response.getMetadata();
    Map<String, @Nullable Object> extraMetadata = new LinkedHashMap<>();
    metadata
        .entrySet()
        .forEach(each -> extraMetadata.put(each.getKey(), VALUES.write(each.getValue())));
    return new ModelAnswer(
        StringUtils.hasText(metadata.getModel())
            ? metadata.getModel()
            : Objects.requireNonNullElse(requestedModel, ""),
        metadata.getId(),
        tokens(metadata.getUsage()),
        response.getResults().stream().map(RecordedResponses::message).toList(),
        extraMetadata);
  }

  /**
   * Converts token usage so that the input count includes cached tokens. Anthropic and Bedrock do
   * not include cache reads and writes in the prompt tokens.
   */
  private static ModelAnswer.Tokens tokens(Usage usage) {
    Object nativeUsage = usage.getNativeUsage();
    String usageClass = nativeUsage == null ? "" : nativeUsage.getClass().getName();
    boolean excludesCachedTokens =
        usageClass.startsWith("com.anthropic.") || usageClass.startsWith("software.amazon.awssdk.");
    long cached =
        number(usage.getCacheReadInputTokens()) + number(usage.getCacheWriteInputTokens());
    return new ModelAnswer.Tokens(
        number(usage.getPromptTokens()) + (excludesCachedTokens ? cached : 0),
        number(usage.getCompletionTokens()),
        number(usage.getTotalTokens()),
        number(usage.getCacheReadInputTokens()),
        number(usage.getCacheWriteInputTokens()));
  }

  private static long number(@Nullable Number tokens) {
    return tokens == null ? 0 : tokens.longValue();
  }

  private static Map<String, @Nullable Object> metadata(Message message) {
    Map<String, Object> metadata = new LinkedHashMap<>(message.getMetadata());
    metadata.remove(MESSAGE_TYPE_KEY);
    if (!(message instanceof StoredMessage)) {
      MessageParts.addLayout(message, metadata);
    }
    return VALUES.writeAll(metadata);
  }

  private static ModelAnswer.Message message(Generation generation) {
    AssistantMessage assistantMessage = generation.getOutput();
    ChatGenerationMetadata generationMetadata = generation.getMetadata();
    Map<String, @Nullable Object> details = new LinkedHashMap<>();
    generationMetadata
        .entrySet()
        .forEach(each -> details.put(each.getKey(), VALUES.write(each.getValue())));
    if (!generationMetadata.getContentFilters().isEmpty()) {
      details.put(FILTERS, VALUES.write(List.copyOf(generationMetadata.getContentFilters())));
    }
    FinishReasonCategory category = generationMetadata.getFinishReasonCategory();
    if (category != FinishReasonCategory.categorize(generationMetadata.getFinishReason())) {
      details.put(FINISH_CATEGORY, category.name());
    }
    if (!assistantMessage.getMedia().isEmpty()) {
      details.put(
          MEDIA,
          VALUES.write(
              assistantMessage.getMedia().stream().map(RecordedResponses::media).toList()));
    }
    Map<String, Object> subclass = MessageSubclasses.write(assistantMessage);
    if (subclass != null) {
      details.put(SUBCLASS, subclass);
    }
    Map<String, @Nullable Object> metadata = metadata(assistantMessage);
    if (assistantMessage instanceof StoredMessage stored) {
      stored.writeTo(metadata, details);
    }
    return new ModelAnswer.Message(
        assistantMessage.getText(),
        assistantMessage.getToolCalls().stream()
            .map(each ->
                new ModelAnswer.ToolRequest(each.id(), each.type(), each.name(), each.arguments()))
            .toList(),
        generationMetadata.getFinishReason(),
        metadata,
        details);
  }

  /** Converts a message of any role to a {@link Transcript} entry. */
  static Transcript.Entry entry(Message message) {
    String role = message.getMessageType().getValue();
    return switch (message) {
      case AssistantMessage assistantMessage ->
          new Transcript.Entry(role, message(new Generation(assistantMessage)), List.of());
      case ToolResponseMessage tools ->
          new Transcript.Entry(
              role,
              new ModelAnswer.Message(null, List.of(), null, metadata(message), Map.of()),
              tools.getResponses().stream()
                  .map(each -> new Transcript.Result(each.id(), each.name(), each.responseData()))
                  .toList());
      default -> {
        List<Media> media =
            message instanceof MediaContent mediaContent
                ? List.copyOf(mediaContent.getMedia())
                : List.of();
        Map<String, @Nullable Object> details =
            media.isEmpty()
                ? Map.of()
                : Map.of(
                    MEDIA, VALUES.write(media.stream().map(RecordedResponses::media).toList()));
        yield new Transcript.Entry(
            role,
            new ModelAnswer.Message(message.getText(), List.of(), null, metadata(message), details),
            List.of());
      }
    };
  }

  static Map<String, @Nullable Object> media(Media media) {
    Map<String, @Nullable Object> parts = new LinkedHashMap<>();
    parts.put("type", media.getMimeType().toString());
    parts.put(
        "data", media.getData() instanceof byte[] bytes ? bytes : data(media.getData().toString()));
    parts.put("id", media.getId());
    parts.put("name", media.getName());
    return parts;
  }

  /** Writes a reference to binary content as bytes, so that the content is restored as bytes. */
  private static Object data(String text) {
    return LargeMedia.isReferenceToBytes(text) ? text.getBytes(StandardCharsets.US_ASCII) : text;
  }

  /**
   * Returns the message with a function applied to each string that may be large; see {@link
   * LargeMedia.Places}. User-written text is never treated as a reference.
   */
  static Message change(Message message, UnaryOperator<String> change) {
    Transcript.Entry before = entry(message);
    boolean isAnswer = message instanceof AssistantMessage;
    Transcript.Entry after =
        new Transcript.Entry(
            before.role(),
            before
                .message()
                .change(text ->
                    isAnswer || !text.equals(message.getText()) ? change.apply(text) : text),
            before.results().stream()
                .map(each ->
                    // A result that has only media has no text.
                    each.said() == null
                        ? each
                        : new Transcript.Result(each.id(), each.tool(), change.apply(each.said())))
                .toList());
    return after.equals(before) ? message : message(after);
  }

  /** Resolves a prompt's media references before it is sent. */
  static Prompt restored(Prompt prompt, LargeMedia media) {
    return new Prompt(
        prompt.getInstructions().stream().map(each -> change(each, media::restored)).toList(),
        prompt.getOptions());
  }

  static ChatResponse read(ModelAnswer answer) {
    ChatResponseMetadata.Builder metadata =
        ChatResponseMetadata.builder()
            .model(answer.model())
            .id(answer.id())
            .usage(usage(answer.tokens()));
    VALUES.readAll(answer.metadata()).forEach(metadata::keyValue);
    return new ChatResponse(
        answer.messages().stream().map(RecordedResponses::generation).toList(), metadata.build());
  }

  private static Usage usage(ModelAnswer.Tokens tokens) {
    return new DefaultUsage(
        (int) tokens.said(),
        (int) tokens.output(),
        (int) tokens.total(),
        null,
        tokens.cacheRead() == 0 ? null : tokens.cacheRead(),
        tokens.cacheWritten() == 0 ? null : tokens.cacheWritten());
  }

  private static Generation generation(ModelAnswer.Message message) {
    Map<String, @Nullable Object> recorded = new LinkedHashMap<>(message.details());
    recorded.remove(SUBCLASS);
    Map<String, Object> details = VALUES.readAll(recorded);
    List<Media> media = new ArrayList<>();
    if (details.remove(MEDIA) instanceof List<?> all) {
      all.forEach(each -> media.add(media((Map<?, ?>) each)));
    }
    ChatGenerationMetadata.Builder generationMetadata =
        ChatGenerationMetadata.builder().finishReason(message.finish());
    if (details.remove(FILTERS) instanceof List<?> filters) {
      filters.forEach(each -> generationMetadata.contentFilter(String.valueOf(each)));
    }
    if (details.remove(FINISH_CATEGORY) instanceof String category) {
      generationMetadata.finishReasonCategory(FinishReasonCategory.valueOf(category));
    }
    return new Generation(
        assistantMessage(message, media), generationMetadata.metadata(details).build());
  }

  private static AssistantMessage assistantMessage(ModelAnswer.Message message, List<Media> media) {
    List<MessagePart> flat =
        AssistantMessage.builder()
            .content(message.text())
            .toolCalls(
                message.tools().stream()
                    .map(each ->
                        new AssistantMessage.ToolCall(
                            each.id(), each.type(), each.name(), each.arguments()))
                    .toList())
            .media(media)
            .build()
            .getParts();
    StoredMessage stored = StoredMessage.read(message, flat, VALUES);
    if (stored != null) {
      return stored;
    }
    Map<String, Object> metadata = VALUES.readAll(message.metadata());
    List<MessagePart> parts = MessageParts.applyLayout(flat, metadata);
    AssistantMessage base = AssistantMessage.builder().parts(parts).properties(metadata).build();
    return message.details().get(SUBCLASS) instanceof Map<?, ?> state
        ? MessageSubclasses.read(base, state)
        : base;
  }

  /** The opposite of {@link #entry}. */
  static Message message(Transcript.Entry entry) {
    ModelAnswer.Message message = entry.message();
    String text = Objects.requireNonNullElse(message.text(), "");
    return switch (MessageType.valueOf(entry.role().toUpperCase(Locale.ROOT))) {
      case ASSISTANT -> generation(message).getOutput();
      case TOOL -> {
        List<MessagePart> flat =
            ToolResponseMessage.builder()
                .responses(
                    entry.results().stream()
                        .map(each ->
                            new ToolResponseMessage.ToolResponse(
                                each.id(), each.tool(), each.said()))
                        .toList())
                .build()
                .getParts();
        Map<String, Object> metadata = VALUES.readAll(message.metadata());
        List<MessagePart> parts = MessageParts.applyLayout(flat, metadata);
        yield ToolResponseMessage.builder().parts(parts).metadata(metadata).build();
      }
      case SYSTEM ->
          SystemMessage.builder().text(text).metadata(VALUES.readAll(message.metadata())).build();
      case USER -> {
        List<Media> media = new ArrayList<>();
        if (VALUES.readAll(message.details()).get(MEDIA) instanceof List<?> all) {
          all.forEach(each -> media.add(media((Map<?, ?>) each)));
        }
        List<MessagePart> flat = UserMessage.builder().text(text).media(media).build().getParts();
        Map<String, Object> metadata = VALUES.readAll(message.metadata());
        List<MessagePart> parts = MessageParts.applyLayout(flat, metadata);
        yield UserMessage.builder().parts(parts).metadata(metadata).build();
      }
    };
  }

  static Media media(Map<?, ?> parts) {
    Media.Builder media =
        Media.builder().mimeType(MimeType.valueOf(String.valueOf(parts.get("type"))));
    if (parts.get("id") instanceof String id) {
      media.id(id);
    }
    media.name(String.valueOf(parts.get("name")));
    if (parts.get("data") instanceof byte[] bytes) {
      // Workflow code sees a reference as a string, like a URL.
      String reference = LibraryValues.reference(bytes);
      return (reference == null ? media.data(bytes) : media.data(reference)).build();
    }
    return media.data(String.valueOf(parts.get("data"))).build();
  }
}
