package io.raftoral.langchain4j;

import dev.langchain4j.model.output.TokenUsage;
import io.raftoral.agents.ModelAnswer;
import java.lang.reflect.Method;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How many tokens of a request a provider has taken from its cache, or put into it. Each provider's module has its own class for that, with
 * no common one, so the methods are looked for by their names.
 *
 * @param isApart whether the tokens of the request are counted without these
 */
record CachedTokens(long read, long written, boolean isApart) {
  /** As Anthropic and Bedrock have it. */
  private static final List<String> READ = List.of("cacheReadInputTokens");

  private static final List<String> WRITTEN = List.of("cacheCreationInputTokens", "cacheWriteInputTokens");

  static CachedTokens of(TokenUsage usage) {
    // Gemini and OpenAI include cached tokens in the input tokens.
    if (call(usage, "cachedContentTokenCount") instanceof Number cached) {
      return new CachedTokens(cached.longValue(), 0, false);
    }
    Object details = call(usage, "inputTokensDetails");
    return details == null
        ? new CachedTokens(number(usage, READ), number(usage, WRITTEN), true)
        : new CachedTokens(number(details, List.of("cachedTokens")), number(details, List.of("cacheWriteTokens")), false);
  }

  ModelAnswer.Tokens with(long input, long output, long total) {
    return new ModelAnswer.Tokens(isApart ? input + read + written : input, output, total, read, written);
  }

  private static long number(Object on, List<String> names) {
    return names.stream().map(name -> call(on, name)).filter(Number.class::isInstance).findFirst().map(found -> ((Number) found).longValue()).orElse(0L);
  }

  /** What a public method returns; null if there is none. */
  private static @Nullable Object call(Object on, String name) {
    try {
      Method method = on.getClass().getMethod(name);
      return method.invoke(on);
    } catch (ReflectiveOperationException none) {
      return null;
    }
  }
}
