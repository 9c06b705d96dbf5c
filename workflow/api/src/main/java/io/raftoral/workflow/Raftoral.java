package io.raftoral.workflow;

/** The entry point for configuring and starting an embedded node. */
public final class Raftoral {
  private Raftoral() {}

  /**
   * Returns a builder for a cluster node. Call {@link NodeBuilder#start()} to start the node.
   *
   * @param name the node's name, one of those passed to {@link NodeBuilder#peers}; may contain
   *     letters, digits and {@code . _ -}
   * @throws ConfigurationException if the name is empty or contains other characters
   */
  public static NodeBuilder node(String name) {
    return new NodeBuilder(name);
  }
}
