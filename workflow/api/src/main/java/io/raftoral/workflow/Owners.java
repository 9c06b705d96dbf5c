package io.raftoral.workflow;

import java.util.List;

/**
 * Determines which nodes own workflows. A run's owner executes its code and side effects. The other
 * nodes execute shadows, which follow the committed journal. See {@link NodeBuilder#owners}.
 */
public final class Owners {
  /** The leader owns all workflows. */
  public static final Owners LEADER = new Owners("leader");

  /**
   * Workflows are distributed about evenly across all nodes. If a node fails, the others take over
   * its workflows and keep their own. Long-running side effects survive a pause of up to two
   * election timeouts on any node. Side effects of different workflows run in different processes,
   * so they cannot share locks, caches or sessions.
   */
  public static final Owners EVERY_NODE = new Owners("every-node");

  private final String text;

  private Owners(String text) {
    this.text = text;
  }

  /**
   * Parses a policy name: {@code leader} or {@code every-node}.
   *
   * @throws ConfigurationException if the name is unknown
   */
  public static Owners of(String text) {
    return List.of(LEADER, EVERY_NODE).stream()
        .filter(each -> each.text.equalsIgnoreCase(text.strip().replace('_', '-')))
        .findFirst()
        .orElseThrow(() ->
            new ConfigurationException(
                "owners must be \"leader\" or \"every-node\", but is \"" + text + "\""));
  }

  /** Returns the policy name as it is written in configuration. */
  @Override
  public String toString() {
    return text;
  }
}
