package io.raftoral.spring.boot;

import io.raftoral.workflow.NodeBuilder;

/**
 * A callback bean that customizes the {@link NodeBuilder} before the node starts. It is called
 * after all singletons are created and all properties are applied, so its settings take precedence.
 *
 * <p>Other beans already exist by then. Use properties or beans to set the injected client's
 * timeout and interceptors, and the value codec of {@code Transactions}.
 */
@FunctionalInterface
public interface NodeBuilderCustomizer {
  /** Customizes the builder, which is already configured from the application's properties. */
  void customize(NodeBuilder builder);
}
