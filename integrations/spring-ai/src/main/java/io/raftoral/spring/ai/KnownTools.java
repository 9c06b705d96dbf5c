package io.raftoral.spring.ai;

import org.jspecify.annotations.Nullable;
import org.springframework.ai.tool.ToolCallback;
import org.springframework.ai.tool.ToolCallbackProvider;

/**
 * Tools of a provider that may have to ask another process for them, such as an MCP server. Every node needs them to run a workflow's code,
 * and goes on with those that it had last while the server does not answer.
 */
final class KnownTools implements ToolCallbackProvider {
  private final ToolCallbackProvider provider;
  private volatile ToolCallback @Nullable [] last;

  KnownTools(ToolCallbackProvider provider) {
    this.provider = provider;
  }

  @Override
  public ToolCallback[] getToolCallbacks() {
    try {
      ToolCallback[] found = provider.getToolCallbacks();
      last = found;
      return found.clone();
    } catch (RuntimeException unanswered) {
      ToolCallback[] known = last;
      if (known == null) {
        throw unanswered;
      }
      return known.clone();
    }
  }
}
