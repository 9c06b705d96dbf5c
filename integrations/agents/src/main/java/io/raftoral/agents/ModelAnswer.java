package io.raftoral.agents;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What a model has answered, as a run's journal keeps it. Maps hold what {@link LibraryValues} has made of a library's own objects.
 *
 * @param model its name, as the provider says it
 * @param id the provider's for this answer, empty if it has none
 * @param tokens how many the call has cost
 * @param messages what it said; most models send one
 * @param metadata what the library knows besides
 * @param cost by the prices of when it was asked, null if the model has no price or reported no token usage
 */
public record ModelAnswer(
    String model, String id, Tokens tokens, List<Message> messages, Map<String, @Nullable Object> metadata, @Nullable Cost cost) {

  /** An answer of which is not known what it has cost. */
  public ModelAnswer(String model, String id, Tokens tokens, List<Message> messages, Map<String, @Nullable Object> metadata) {
    this(model, id, tokens, messages, metadata, null);
  }

  /** Returns the model's name for messages and counters. It is never empty. */
  String displayName() {
    return model.isEmpty() ? "(unnamed)" : model;
  }

  /** The same answer at a price. */
  ModelAnswer at(@Nullable Cost changed) {
    return new ModelAnswer(model, id, tokens, messages, metadata, changed);
  }

  /** See {@link LargeMedia.Places}. Its own metadata goes into no request, but may have a medium once more. */
  ModelAnswer change(UnaryOperator<String> change) {
    return new ModelAnswer(model, id, tokens, messages.stream().map(each -> each.change(change)).toList(), LargeMedia.inMap(metadata, change), cost);
  }

  /**
   * Money.
   *
   * @param currency such as {@code USD}
   */
  public record Cost(BigDecimal amount, String currency) {}

  /**
   * How many tokens a call has cost.
   *
   * @param input of the request, those from a cache included
   * @param output of the answer
   * @param cacheRead of the request, taken from the provider's cache
   * @param cacheWritten of the request, put into it
   */
  public record Tokens(long input, long output, long total, long cacheRead, long cacheWritten) {
    /** Of a provider that does not say. */
    public static final Tokens NONE = new Tokens(0, 0, 0, 0, 0);

    /** Returns the output tokens, including those that appear only in the total, such as Gemini's thinking tokens. */
    long billedOutput() {
      return Math.max(output, total - input);
    }

    /** Returns whether the provider reported any usage. A real call never takes zero tokens. */
    boolean reported() {
      return input + billedOutput() > 0;
    }

    /** Those of the request as the provider says them: some leave out what they cache, which the total shows. */
    public long said() {
      long cached = cacheRead + cacheWritten;
      return total == input + output - cached ? input - cached : input;
    }
  }

  /**
   * A message of the model.
   *
   * @param text null if it has none
   * @param tools which tools it wants to be called
   * @param finish why it ended there, null if nobody knows
   * @param metadata what goes with the message into the next request, such as signatures of its thinking
   * @param details what is known of it besides
   */
  public record Message(
      @Nullable String text,
      List<ToolRequest> tools,
      @Nullable String finish,
      Map<String, @Nullable Object> metadata,
      Map<String, @Nullable Object> details) {
    /** See {@link LargeMedia.Places}. Arguments of tools stay, since workflow code needs them. */
    public Message change(UnaryOperator<String> change) {
      return new Message(text == null ? null : change.apply(text), tools, finish, LargeMedia.inMap(metadata, change), LargeMedia.inMap(details, change));
    }
  }

  /**
   * A tool that the model wants to be called.
   *
   * @param id by which the model knows the result
   * @param type mostly {@code function}
   * @param name the tool's
   * @param arguments as JSON, the way the model wrote them
   */
  public record ToolRequest(String id, String type, String name, String arguments) {}
}
