package io.raftoral.simulation.junit;

import java.util.List;

/** A fault that {@link EveryStep} injects at each step of a workflow. */
public enum Disaster {
  /**
   * The node that executes the workflow loses power, and restarts once another node has taken over.
   * That node is the leader or the workflow's {@linkplain VirtualCluster#owner owner}. Requires at
   * least three nodes.
   */
  LEADER_CRASH(3, "the leader dies"),

  /** All nodes lose power at the same time and then restart. */
  COLD_RESTART(1, "all nodes die at once"),

  /**
   * A follower that has been offline since before the run started catches up from a snapshot,
   * becomes leader and continues the run. The other nodes lose power in turn to force this.
   * Requires at least three nodes.
   */
  SNAPSHOT_CATCH_UP(3, "a follower restored from a snapshot takes over");

  private final int nodes;
  private final String description;

  Disaster(int nodes, String description) {
    this.nodes = nodes;
    this.description = description;
  }

  int nodes() {
    return nodes;
  }

  String description() {
    return description;
  }

  /** Returns the points within a step at which this fault is injected. */
  List<Moment> moments() {
    return this == SNAPSHOT_CATCH_UP ? List.of(Moment.COMMITTED) : List.of(Moment.values());
  }

  /** What the leader has done since the step was committed. */
  enum Moment {
    COMMITTED("as soon as this was committed"),
    NEXT_IS_LOST("after the leader had executed the next step, but before that was replicated"),
    OUTCOME_IS_LOST(
        "after the leader had announced and run the next side effect, but before its outcome was replicated");

    private final String description;

    Moment(String description) {
      this.description = description;
    }

    String description() {
      return description;
    }
  }
}
