package io.raftoral.langchain4j;

import dev.langchain4j.data.image.Image;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.ChatMessageDeserializer;
import dev.langchain4j.data.message.ChatMessageSerializer;
import dev.langchain4j.data.message.Content;
import dev.langchain4j.data.message.TextContent;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.data.message.UserMessage;
import io.raftoral.agents.LargeMedia;
import io.raftoral.agents.ModelAnswer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/** Locates media and other potentially large content in messages. */
final class MessageMedia {
  private static final JsonMapper JSON = JsonMapper.shared();

  private MessageMedia() {}

  /**
   * Returns the messages with a function applied to each string that may be large; see {@link
   * LargeMedia.Places}. User-written text is never treated as a reference.
   */
  static List<ChatMessage> change(List<ChatMessage> messages, UnaryOperator<String> change) {
    return messages.stream().map(each -> changeOne(each, change)).toList();
  }

  private static ChatMessage changeOne(ChatMessage message, UnaryOperator<String> change) {
    return switch (message) {
      case AiMessage aiMessage -> {
        ModelAnswer.Message before = RecordedModel.write(aiMessage, null);
        ModelAnswer.Message after = before.change(change);
        yield after.equals(before) ? message : RecordedModel.read(after);
      }
      case UserMessage user when !user.hasSingleText() -> {
        Set<String> userTexts = texts(user.contents());
        yield changeAsJson(message, text -> userTexts.contains(text) ? text : change.apply(text));
      }
      case ToolExecutionResultMessage result -> changeAsJson(result, change);
      default -> message;
    };
  }

  private static Set<String> texts(List<Content> contents) {
    return contents.stream()
        .filter(TextContent.class::isInstance)
        .map(each -> ((TextContent) each).text())
        .collect(Collectors.toSet());
  }

  private static ChatMessage changeAsJson(ChatMessage message, UnaryOperator<String> change) {
    Object before = plain(message);
    Object after = LargeMedia.inPlain(before, change);
    return after.equals(before) ? message : message(after);
  }

  /** Converts a message to lists and maps, in the library's JSON format. */
  static Object plain(ChatMessage message) {
    return JSON.readValue(ChatMessageSerializer.messageToJson(message), Object.class);
  }

  /** The opposite of {@link #plain}. */
  static ChatMessage message(Object plain) {
    return ChatMessageDeserializer.messageFromJson(JSON.writeValueAsString(plain));
  }

  /**
   * Replaces the images in a response's attributes with maps, because {@code Image} is not a record
   * and would be stored only as its string form.
   */
  static Map<String, Object> withPlainImages(Map<String, Object> attributes) {
    return changeImages(attributes, each -> each instanceof Image image ? parts(image) : each);
  }

  /** The opposite of {@link #withPlainImages}. */
  static Map<String, Object> withImages(Map<String, Object> attributes) {
    return changeImages(attributes, each -> each instanceof Map<?, ?> parts ? image(parts) : each);
  }

  private static Map<String, Object> changeImages(
      Map<String, Object> attributes, UnaryOperator<Object> change) {
    Map<String, Object> changed = new LinkedHashMap<>(attributes);
    if (attributes.get(AiMessage.GENERATED_IMAGES_KEY) instanceof List<?> images) {
      changed.put(AiMessage.GENERATED_IMAGES_KEY, images.stream().map(change).toList());
    }
    return changed;
  }

  private static Map<String, @Nullable Object> parts(Image image) {
    Map<String, @Nullable Object> parts = new LinkedHashMap<>();
    parts.put("url", image.url() == null ? null : image.url().toString());
    parts.put("base64Data", image.base64Data());
    parts.put("mimeType", image.mimeType());
    parts.put("revisedPrompt", image.revisedPrompt());
    return parts;
  }

  private static Image image(Map<?, ?> parts) {
    Image.Builder image =
        Image.builder()
            .base64Data((String) parts.get("base64Data"))
            .mimeType((String) parts.get("mimeType"))
            .revisedPrompt((String) parts.get("revisedPrompt"));
    return (parts.get("url") instanceof String url ? image.url(url) : image).build();
  }
}
