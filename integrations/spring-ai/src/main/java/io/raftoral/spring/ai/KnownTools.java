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
  private volatile ToolCallback @Nullable [] lastKnownTools;

  KnownTools(ToolCallbackProvider provider) {
    this.provider = provider;
  }

  @Override
  public ToolCallback[] getToolCallbacks() {
    try {
      ToolCallback[] tools = provider.getToolCallbacks();
      lastKnownTools = tools;
      return tools.clone();
    } catch (RuntimeException unavailable) {
      ToolCallback[] cachedTools = lastKnownTools;
      if (cachedTools == null) {
        throw unavailable;
      }
      return cachedTools.clone();
    }
  }
}
