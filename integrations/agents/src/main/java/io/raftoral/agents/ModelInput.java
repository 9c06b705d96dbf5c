package io.raftoral.agents;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.internal.base.Texts;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * A message that is sent to a model for the first time, recorded so that operators can view the
 * conversation.
 *
 * @param role {@code system}, {@code user} or {@code tool}
 * @param text the content of the message
 * @param tool the name of the tool if the message is a tool result, and otherwise null
 * @param id the ID of the tool call if the message is a tool result, and otherwise null
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ModelInput(String role, String text, @Nullable String tool, @Nullable String id) {
  /**
   * The size limit for the recorded messages. The journal truncates a side effect's input at 4 KiB,
   * which would leave invalid JSON.
   */
  static final int MAX_BYTES = 4_000;

  /** Only this many of the newest messages are recorded. */
  static final int MAX_MESSAGES = 20;

  private static final JsonMapper JSON = JsonMapper.shared();

  /** Creates a message that is not a tool result. */
  public static ModelInput of(String role, String text) {
    return new ModelInput(role, text, null, null);
  }

  /** Creates a message with a tool's result or error. */
  public static ModelInput ofTool(String tool, String id, String result) {
    return new ModelInput("tool", result, tool, id);
  }

  /** Truncates the longest messages until all fit into the journal. */
  static List<ModelInput> truncateToFit(List<ModelInput> newMessages) {
    List<ModelInput> newest =
        newMessages.subList(Math.max(0, newMessages.size() - MAX_MESSAGES), newMessages.size());
    ToIntFunction<List<ModelInput>> bytes = messages -> JSON.writeValueAsBytes(messages).length;
    List<ModelInput> truncated = newest;
    for (int chars = MAX_BYTES;
        bytes.applyAsInt(truncated) > MAX_BYTES && chars > 0;
        chars = chars * 3 / 4) {
      int maxChars = chars;
      truncated = newest.stream().map(each -> each.cut(maxChars)).toList();
    }
    return truncated;
  }

  private ModelInput cut(int chars) {
    return new ModelInput(
        role,
        Texts.cut(text, chars),
        tool == null ? null : Texts.cut(tool, chars),
        id == null ? null : Texts.cut(id, chars));
  }
}
