package io.raftoral.agents;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.base.Texts;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * A message that a model has not seen before, as people who look at the run see it.
 *
 * @param role {@code system}, {@code user} or {@code tool}
 * @param text what it says
 * @param tool name of the tool whose result it is, null for other messages
 * @param id by which the model knows the tool's call, null for other messages
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ModelInput(String role, String text, @Nullable String tool, @Nullable String id) {
  /** A journal keeps 4 KiB of an effect's input, and the beginning of a longer one would be no JSON. */
  static final int MAX_BYTES = 4_000;

  /** The most messages that are kept; of more these are the newest. */
  static final int MAX_MESSAGES = 20;

  private static final JsonMapper JSON = JsonMapper.shared();

  /** A message that is no tool's result. */
  public static ModelInput of(String role, String text) {
    return new ModelInput(role, text, null, null);
  }

  /** What a tool has returned, or its error. */
  public static ModelInput ofTool(String tool, String id, String result) {
    return new ModelInput("tool", result, tool, id);
  }

  /** The same messages, of which the longest are cut until a journal keeps them all. */
  static List<ModelInput> brief(List<ModelInput> news) {
    List<ModelInput> newest = news.subList(Math.max(0, news.size() - MAX_MESSAGES), news.size());
    ToIntFunction<List<ModelInput>> bytes = messages -> JSON.writeValueAsBytes(messages).length;
    List<ModelInput> brief = newest;
    for (int chars = MAX_BYTES; bytes.applyAsInt(brief) > MAX_BYTES && chars > 0; chars = chars * 3 / 4) {
      int most = chars;
      brief = newest.stream().map(each -> each.cut(most)).toList();
    }
    return brief;
  }

  private ModelInput cut(int chars) {
    return new ModelInput(role, Texts.cut(text, chars), tool == null ? null : Texts.cut(tool, chars), id == null ? null : Texts.cut(id, chars));
  }
}
