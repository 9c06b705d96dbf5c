package io.raftoral.spring.ai;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.ToolResponseMessage;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.messages.part.MediaPart;
import org.springframework.ai.chat.messages.part.MessagePart;
import org.springframework.ai.chat.messages.part.OpaquePayload;
import org.springframework.ai.chat.messages.part.ReasoningPart;
import org.springframework.ai.chat.messages.part.StreamingParts;
import org.springframework.ai.chat.messages.part.TextPart;
import org.springframework.ai.chat.messages.part.ToolCallPart;
import org.springframework.ai.chat.messages.part.ToolResultPart;
import org.springframework.ai.chat.messages.part.UnknownPart;

/**
 * Records and restores the parts of a message. The journal holds a <i>flat</i> message: its joined
 * text, tool calls, media and tool results. A <i>layout</i> adds the rest: the order of the parts,
 * reasoning, signatures and provider-specific blocks. It refers to the flat content instead of
 * repeating it, and is omitted if it adds nothing.
 *
 * <p>The layout is a metadata entry that names no class. A node of release 0.10.0 therefore reads
 * it with any version of Spring AI, and passes it on in the {@link Transcript}s that it computes.
 *
 * <p>While a media reference replaces the text, the layout does not fit. The message then stays
 * flat and keeps the entry, until the reference is resolved for a request.
 */
final class MessageParts {
  private static final String LAYOUT = "raftoral.parts";

  private MessageParts() {}

  /** Adds the layout of a message to a copy of its metadata. */
  static void addLayout(Message message, Map<String, Object> metadata) {
    List<MessagePart> flat = new ArrayList<>();
    List<MessagePart> parts;
    switch (message) {
      case AssistantMessage answer -> {
        parts = answer.getParts();
        flat.addAll(
            AssistantMessage.builder()
                .content(answer.getText())
                .toolCalls(answer.getToolCalls())
                .media(answer.getMedia())
                .build()
                .getParts());
      }
      case UserMessage user -> {
        parts = user.getParts();
        flat.add(TextPart.of(Objects.requireNonNullElse(user.getText(), "")));
        user.getMedia().forEach(each -> flat.add(MediaPart.of(each)));
      }
      case ToolResponseMessage tools -> {
        parts = tools.getParts();
        tools.getResponses().forEach(each -> flat.add(ToolResultPart.of(each)));
      }
      default -> parts = flat;
    }
    if (!parts.equals(flat)) {
      metadata.put(LAYOUT, layout(parts, flat));
    }
  }

  private static List<Map<String, Object>> layout(List<MessagePart> parts, List<MessagePart> flat) {
    return parts.stream().map(each -> write(each, flat)).toList();
  }

  /** Describes a part. Its content is included only if the flat message lacks that kind of part. */
  private static Map<String, Object> write(MessagePart part, List<MessagePart> flat) {
    boolean isInFlat = flat.stream().anyMatch(each -> each.getClass() == part.getClass());
    Map<String, Object> fields = new TreeMap<>();
    String type =
        switch (part) {
          case TextPart text -> {
            fields.put(isInFlat ? "length" : "text", isInFlat ? text.text().length() : text.text());
            yield "text";
          }
          case MediaPart media -> {
            put(fields, "media", isInFlat ? null : RecordedResponses.media(media.media()));
            yield "media";
          }
          case ToolCallPart call -> {
            if (!isInFlat || StreamingParts.isPartial(call)) {
              put(fields, "id", call.toolCall().id());
              put(fields, "callType", call.toolCall().type());
              put(fields, "name", call.toolCall().name());
              fields.put("arguments", call.toolCall().arguments());
            }
            yield "toolCall";
          }
          case ToolResultPart result -> {
            put(fields, "id", result.id());
            put(fields, "name", result.name());
            fields.put("error", result.isError());
            fields.put(
                "content",
                layout(
                    result.content(),
                    isInFlat ? ToolResultPart.of(result.toToolResponse()).content() : List.of()));
            yield "toolResult";
          }
          case ReasoningPart reasoning -> {
            put(fields, "text", reasoning.text());
            put(fields, "summary", reasoning.summary());
            yield "reasoning";
          }
          case UnknownPart unknown -> {
            fields.put("provider", unknown.provider());
            fields.put("kind", unknown.kind());
            fields.put("json", unknown.rawJson());
            yield "unknown";
          }
        };
    fields.put("type", type);
    OpaquePayload payload = part.payload();
    if (payload != null) {
      fields.put("payload", List.of(payload.provider(), payload.kind(), payload.data()));
    }
    put(
        fields,
        "attributes",
        part.attributes().isEmpty() ? null : new TreeMap<>(part.attributes()));
    return fields;
  }

  private static void put(Map<String, Object> fields, String name, @Nullable Object value) {
    if (value != null) {
      fields.put(name, value);
    }
  }

  /**
   * Returns the parts of a recorded message, and removes the layout from its metadata if it fits.
   */
  static List<MessagePart> applyLayout(List<MessagePart> flat, Map<String, Object> metadata) {
    List<MessagePart> parts =
        metadata.get(LAYOUT) instanceof List<?> layout ? new Reader(flat).readAll(layout) : null;
    if (parts == null) {
      return flat;
    }
    metadata.remove(LAYOUT);
    return parts;
  }

  /** Distributes the content of a flat message over the parts of its layout. */
  private static final class Reader {
    private final Deque<MessagePart> remaining;
    private final String text;
    private int offset;

    Reader(List<MessagePart> flat) {
      remaining = new ArrayDeque<>(flat);
      TextPart joined = take(TextPart.class);
      text = joined == null ? "" : joined.text();
    }

    /** Returns null unless the layout uses exactly the flat content. */
    @Nullable List<MessagePart> readAll(List<?> layout) {
      List<MessagePart> parts = new ArrayList<>();
      for (Object each : layout) {
        MessagePart part = each instanceof Map<?, ?> fields ? read(fields) : null;
        if (part == null) {
          return null;
        }
        parts.add(part);
      }
      return remaining.isEmpty() && offset == text.length() ? parts : null;
    }

    private @Nullable MessagePart read(Map<?, ?> fields) {
      OpaquePayload payload =
          fields.get("payload") instanceof List<?> list
              ? new OpaquePayload((String) list.get(0), (String) list.get(1), (String) list.get(2))
              : null;
      Map<String, String> attributes = new LinkedHashMap<>();
      if (fields.get("attributes") instanceof Map<?, ?> all) {
        all.forEach((key, value) -> attributes.put((String) key, (String) value));
      }
      return switch (string(fields, "type")) {
        case "text" -> {
          String content =
              fields.get("length") instanceof Integer length
                  ? takeText(length)
                  : string(fields, "text");
          yield content == null ? null : new TextPart(content, payload, attributes);
        }
        case "media" -> {
          MediaPart flat =
              fields.get("media") instanceof Map<?, ?> media
                  ? MediaPart.of(RecordedResponses.media(media))
                  : take(MediaPart.class);
          yield flat == null ? null : new MediaPart(flat.media(), payload, attributes);
        }
        case "toolCall" -> {
          ToolCallPart flat =
              fields.get("arguments") instanceof String arguments
                  ? ToolCallPart.of(
                      new AssistantMessage.ToolCall(
                          string(fields, "id"),
                          string(fields, "callType"),
                          string(fields, "name"),
                          arguments))
                  : take(ToolCallPart.class);
          yield flat == null ? null : new ToolCallPart(flat.toolCall(), payload, attributes);
        }
        case "toolResult" -> {
          ToolResultPart flat = take(ToolResultPart.class);
          List<MessagePart> content =
              fields.get("content") instanceof List<?> layout
                  ? new Reader(flat == null ? List.of() : flat.content()).readAll(layout)
                  : null;
          yield content == null
              ? null
              : new ToolResultPart(
                  (String) fields.get("id"),
                  (String) fields.get("name"),
                  content,
                  Boolean.TRUE.equals(fields.get("error")),
                  payload,
                  attributes);
        }
        case "reasoning" ->
            new ReasoningPart(
                (String) fields.get("text"), (String) fields.get("summary"), payload, attributes);
        case "unknown" ->
            new UnknownPart(
                string(fields, "provider"),
                string(fields, "kind"),
                string(fields, "json"),
                payload,
                attributes);
        default -> null;
      };
    }

    private static String string(Map<?, ?> fields, String name) {
      return fields.get(name) instanceof String value ? value : "";
    }

    private @Nullable String takeText(int length) {
      if (length < 0 || length > text.length() - offset) {
        return null;
      }
      offset += length;
      return text.substring(offset - length, offset);
    }

    private <P extends MessagePart> @Nullable P take(Class<P> type) {
      P first =
          remaining.stream().filter(type::isInstance).map(type::cast).findFirst().orElse(null);
      if (first != null) {
        remaining.remove(first);
      }
      return first;
    }
  }
}
