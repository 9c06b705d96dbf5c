package io.raftoral.spring.boot;

import io.raftoral.workflow.NodeBuilder;

/**
 * A callback bean that customizes the {@link NodeBuilder} before the node starts. It is called
 * after all singletons are created and all properties are applied, so its settings take precedence.
 */
@FunctionalInterface
public interface NodeBuilderCustomizer {
  /** Customizes the builder, which is already configured from the application's properties. */
  void customize(NodeBuilder builder);
}
