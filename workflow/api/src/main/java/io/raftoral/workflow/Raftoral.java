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

  /**
   * Returns a builder for a cluster of one node, which needs only a {@linkplain NodeBuilder#dataDir
   * data directory}. The node is named {@code n1}, and listens on loopback: on port 7101 if that is
   * free, and otherwise on any port.
   */
  public static NodeBuilder node() {
    return new NodeBuilder(null);
  }
}
