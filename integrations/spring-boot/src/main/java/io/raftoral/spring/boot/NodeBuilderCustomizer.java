package io.raftoral.spring.boot;

import io.raftoral.workflow.NodeBuilder;

/** A bean that has the last word on how the node is built. Called when all singletons exist. */
@FunctionalInterface
public interface NodeBuilderCustomizer {
  /** Changes the builder, which has everything that the properties say. */
  void customize(NodeBuilder builder);
}
