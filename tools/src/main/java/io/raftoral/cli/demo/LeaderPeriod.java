package io.raftoral.cli.demo;

/**
 * A period during which a node was the leader.
 *
 * @param from the start, by {@link System#nanoTime}
 * @param until the end, by {@link System#nanoTime}; {@link #OPEN} if the node is still the leader
 * @param killed whether it ended because the node was killed
 */
record LeaderPeriod(String node, long term, long from, long until, boolean killed) {
  static final long OPEN = Long.MAX_VALUE;

  LeaderPeriod endedAt(long nanoTime, boolean byKill) {
    return new LeaderPeriod(node, term, from, nanoTime, byKill);
  }

  boolean open() {
    return until == OPEN;
  }
}
