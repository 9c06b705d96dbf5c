package io.raftoral.spring.ai;

import org.jspecify.annotations.Nullable;
import org.springframework.ai.tool.ToolCallback;
import org.springframework.ai.tool.ToolCallbackProvider;

/**
 * Caches the tools of a remote provider, such as an MCP server. Every node needs them to run
 * workflow code, and uses the last known list while the server is unavailable.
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
