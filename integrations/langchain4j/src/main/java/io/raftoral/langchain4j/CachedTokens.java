package io.raftoral.langchain4j;

import dev.langchain4j.model.output.TokenUsage;
import io.raftoral.agents.ModelAnswer;
import java.lang.reflect.Method;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The tokens that were read from or written to a provider's prompt cache. Provider modules share no
 * class for this, so the accessors are found by name.
 *
 * @param isApart whether the input token count excludes them
 */
record CachedTokens(long read, long written, boolean isApart) {
  /** The method name that the Anthropic and Bedrock usage classes use for cache reads. */
  private static final List<String> READ_ACCESSORS = List.of("cacheReadInputTokens");

  private static final List<String> WRITE_ACCESSORS =
      List.of("cacheCreationInputTokens", "cacheWriteInputTokens");

  static CachedTokens of(TokenUsage usage) {
    // Gemini and OpenAI include cached tokens in the input tokens.
    if (call(usage, "cachedContentTokenCount") instanceof Number cached) {
      return new CachedTokens(cached.longValue(), 0, false);
    }
    Object details = call(usage, "inputTokensDetails");
    return details == null
        ? new CachedTokens(number(usage, READ_ACCESSORS), number(usage, WRITE_ACCESSORS), true)
        : new CachedTokens(
            number(details, List.of("cachedTokens")),
            number(details, List.of("cacheWriteTokens")),
            false);
  }

  /**
   * Combines these counts with a call's reported usage, so that the input count includes cached
   * tokens.
   */
  ModelAnswer.Tokens with(long input, long output, long total) {
    return new ModelAnswer.Tokens(
        isApart ? input + read + written : input, output, total, read, written);
  }

  private static long number(Object target, List<String> names) {
    return names.stream()
        .map(name -> call(target, name))
        .filter(Number.class::isInstance)
        .findFirst()
        .map(found -> ((Number) found).longValue())
        .orElse(0L);
  }

  /** Calls a public method by name, or returns null if there is none. */
  private static @Nullable Object call(Object target, String name) {
    try {
      Method method = target.getClass().getMethod(name);
      return method.invoke(target);
    } catch (ReflectiveOperationException none) {
      return null;
    }
  }
}
