package io.raftoral.workflow;

import java.util.List;

/**
 * Which nodes act for workflows: run their code ahead, and their side effects. All others shadow it, one checkpoint behind. See {@link
 * NodeBuilder#owners}.
 */
public final class Owners {
  /** The leader acts for all workflows. */
  public static final Owners LEADER = new Owners("leader");

  /**
   * Each node acts for about the same number of them. When one dies, the others take over its share and continue their own work.
   * Long-running side effects survive a pause of up to two election timeouts on any node. Side effects of different workflows
   * then run in different processes: they share no locks, caches or sessions.
   */
  public static final Owners EVERY_NODE = new Owners("every-node");

  private final String text;

  private Owners(String text) {
    this.text = text;
  }

  /**
   * The policy that is written like this: {@code leader} or {@code every-node}.
   *
   * @throws ConfigurationException if there is none
   */
  public static Owners of(String text) {
    return List.of(LEADER, EVERY_NODE).stream()
        .filter(each -> each.text.equalsIgnoreCase(text.strip().replace('_', '-')))
        .findFirst()
        .orElseThrow(() -> new ConfigurationException("owners must be \"leader\" or \"every-node\", but is \"" + text + "\""));
  }

  /** As it is written in settings. */
  @Override
  public String toString() {
    return text;
  }
}
