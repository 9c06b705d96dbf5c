package io.raftoral.agents;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A model's response, as recorded in a run's journal. Its maps hold the AI library's objects as
 * converted by {@link LibraryValues}.
 *
 * @param model the model's name, as reported by the provider
 * @param id the provider's ID for this response, or empty if it has none
 * @param tokens the token usage of the call
 * @param messages the messages of the response; most models return one
 * @param metadata the library's other metadata about the response
 * @param cost the cost at the prices in effect at the time of the call, or null if the model has no
 *     price or reported no token usage
 */
public record ModelAnswer(
    String model,
    String id,
    Tokens tokens,
    List<Message> messages,
    Map<String, @Nullable Object> metadata,
    @Nullable Cost cost) {

  /** Creates a response whose cost is unknown. */
  public ModelAnswer(
      String model,
      String id,
      Tokens tokens,
      List<Message> messages,
      Map<String, @Nullable Object> metadata) {
    this(model, id, tokens, messages, metadata, null);
  }

  /** Returns the model's name for messages and counters. It is never empty. */
  String displayName() {
    return model.isEmpty() ? "(unnamed)" : model;
  }

  /** Returns a copy with the given cost. */
  ModelAnswer at(@Nullable Cost changed) {
    return new ModelAnswer(model, id, tokens, messages, metadata, changed);
  }

  /**
   * Returns a copy with a function applied to each string that may be large; see {@link
   * LargeMedia.Places}. This includes the response metadata, which is never sent to the provider
   * again but may contain a copy of the media.
   */
  ModelAnswer change(UnaryOperator<String> change) {
    return new ModelAnswer(
        model,
        id,
        tokens,
        messages.stream().map(each -> each.change(change)).toList(),
        LargeMedia.inMap(metadata, change),
        cost);
  }

  /**
   * The monetary cost of a model call.
   *
   * @param currency the currency code, such as {@code USD}
   */
  public record Cost(BigDecimal amount, String currency) {}

  /**
   * The token usage of a model call.
   *
   * @param input the input tokens, including cached tokens
   * @param output the output tokens
   * @param cacheRead the input tokens that were read from the provider's prompt cache
   * @param cacheWritten the input tokens that were written to the provider's prompt cache
   */
  public record Tokens(long input, long output, long total, long cacheRead, long cacheWritten) {
    /** The usage of a call for which the provider reported none. */
    public static final Tokens NONE = new Tokens(0, 0, 0, 0, 0);

    /**
     * Returns the output tokens, including those that appear only in the total, such as Gemini's
     * thinking tokens.
     */
    long billedOutput() {
      return Math.max(output, total - input);
    }

    /** Returns whether the provider reported any usage. A real call never takes zero tokens. */
    boolean reported() {
      return input + billedOutput() > 0;
    }

    /**
     * Returns the input token count as the provider reported it. Some providers exclude cached
     * tokens from that count, which is detected from the total.
     */
    public long said() {
      long cached = cacheRead + cacheWritten;
      return total == input + output - cached ? input - cached : input;
    }
  }

  /**
   * One message in a model's response.
   *
   * @param text the text of the message, or null if it has none
   * @param tools the tool calls that the model requests
   * @param finish the finish reason, or null if it is unknown
   * @param metadata data that is sent with the message in the next request, such as thinking
   *     signatures
   * @param details other information about the message
   */
  public record Message(
      @Nullable String text,
      List<ToolRequest> tools,
      @Nullable String finish,
      Map<String, @Nullable Object> metadata,
      Map<String, @Nullable Object> details) {
    /**
     * Returns a copy with a function applied to each string that may be large. Tool arguments are
     * left unchanged because workflow code needs them. See {@link LargeMedia.Places}.
     */
    public Message change(UnaryOperator<String> change) {
      return new Message(
          text == null ? null : change.apply(text),
          tools,
          finish,
          LargeMedia.inMap(metadata, change),
          LargeMedia.inMap(details, change));
    }
  }

  /**
   * A tool call that the model requests.
   *
   * @param id the ID by which the model matches the result to this call
   * @param type the type of call, usually {@code function}
   * @param name the name of the tool
   * @param arguments the arguments as JSON, exactly as the model wrote them
   */
  public record ToolRequest(String id, String type, String name, String arguments) {}
}
