package io.raftoral.simulation.junit;

import java.util.List;

/** What happens to a cluster at a step of a workflow; see {@link EveryStep}. */
public enum Disaster {
  /**
   * The node that acts for the workflow loses power, and comes back when another one does: the
   * leader, or the workflow's {@linkplain VirtualCluster#owner owner}. Needs three nodes.
   */
  LEADER_CRASH(3, "the leader dies"),

  /** All nodes lose power at once and start again. */
  COLD_RESTART(1, "all nodes die at once"),

  /**
   * A follower that has been away since before the start gets a snapshot, becomes leader, and
   * carries on: the others lose power. Needs three nodes.
   */
  SNAPSHOT_CATCH_UP(3, "a follower restored from a snapshot takes over");

  private final int nodes;
  private final String words;

  Disaster(int nodes, String words) {
    this.nodes = nodes;
    this.words = words;
  }

  /** How many nodes a cluster needs to survive it. */
  int nodes() {
    return nodes;
  }

  String words() {
    return words;
  }

  /** When it may happen at a step. */
  List<Moment> moments() {
    return this == SNAPSHOT_CATCH_UP ? List.of(Moment.COMMITTED) : List.of(Moment.values());
  }

  /** What the leader has done since the step was committed. */
  enum Moment {
    COMMITTED("as soon as this was committed"),
    NEXT_IS_LOST("after the leader had executed the next step, but before that was replicated"),
    OUTCOME_IS_LOST(
        "after the leader had announced and run the next side effect, but before its outcome was replicated");

    private final String words;

    Moment(String words) {
      this.words = words;
    }

    String words() {
      return words;
    }
  }
}
