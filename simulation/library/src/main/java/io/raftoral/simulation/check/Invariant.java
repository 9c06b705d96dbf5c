package io.raftoral.simulation.check;

/** The invariants that the simulator checks, each with its kind of failure. */
public enum Invariant {
  I1_ONE_LEADER_PER_TERM(
      Kind.SAFETY, "a term has one leader at most, elected by durable votes of a quorum"),
  I2_LOG_MATCHING(
      Kind.SAFETY, "logs with the same index and term for an entry are identical up to that entry"),
  I3_COMMITTED_STAYS(Kind.SAFETY, "committed entries are never changed or lost"),
  I4_LEADER_COMPLETENESS(
      Kind.SAFETY, "a leader holds everything that was committed in earlier terms"),
  I5_SAME_STATE(
      Kind.SAFETY,
      "nodes apply the same commands in the same order to the same state and configuration"),
  I6_MONOTONE(Kind.SAFETY, "term, vote and commit index never regress, even across restarts"),
  I7_DURABLE_FIRST(Kind.SAFETY, "nothing is acknowledged, voted or committed before it is durable"),
  I8_LINEARIZABLE(Kind.SAFETY, "clients see one copy of the data"),
  I9_JOURNAL(Kind.SAFETY, "a workflow's journal is written once, by the active node of its term"),
  I10_TIMERS(Kind.SAFETY, "timers fire once and never early"),
  I11_NO_LOST_WORKFLOW(Kind.LIVENESS, "every accepted workflow ends once the cluster is healed"),
  QUEUES(Kind.SAFETY, "a queue dispatches each run once, in order and within its current limits"),
  TASKS(
      Kind.SAFETY,
      "tasks run on committed state, under a lease and as often as allowed, and have their own outcomes"),
  DEPLOYMENTS(
      Kind.SAFETY, "a rollout or rollback fails no run, and changes no path that a run has taken"),
  I12_BOUNDS(Kind.SAFETY, "queues and buffers stay within their bounds"),
  LEASE(Kind.SAFETY, "no other node becomes leader while a leader holds a lease"),
  PROPOSALS(
      Kind.SAFETY,
      "a refused proposal is never applied; an appended one is applied at most once, at its index"),
  STORED_AS_WRITTEN(
      Kind.SAFETY,
      "acknowledged writes are stored and read back unchanged; corruption is detected"),
  ONE_CHANGE(
      Kind.SAFETY, "a restarted node has at most one membership change above its commit index"),
  COMPACTION(Kind.SAFETY, "the log is never compacted past what is durable in the state"),
  EARLY_APPLY(
      Kind.SAFETY,
      "a node applies only a bounded number of commands ahead of its disk, all of the term in which its stored log ends"),
  RAFT_RULES(
      Kind.SAFETY, "each decision of a Raft node follows from the messages that it has received"),
  COMMANDS(Kind.SAFETY, "each command changes runs, schedules and queues as documented"),
  SERVER_REQUESTS(
      Kind.SAFETY,
      "a standalone server applies each command once and in order, and reports its outcome truthfully"),
  TIMELY(
      Kind.LIVENESS,
      "a healthy cluster serves each request without a retry, and meets its deadlines"),
  CATCH_UP(
      Kind.LIVENESS,
      "a leader keeps the log after a snapshot until its follower has caught up or stops responding"),
  PROGRESS(Kind.LIVENESS, "a healed cluster has a leader, serves its clients and converges"),
  NO_CRASH(Kind.CRASH, "production code throws only when an injected fault explains it"),
  SAME_SEED_SAME_RUN(Kind.NON_DETERMINISM, "the same plan gives the same run");

  /** Kinds of failures; they have different exit codes. */
  public enum Kind {
    SAFETY,
    LIVENESS,
    CRASH,
    NON_DETERMINISM
  }

  /** Receives violations. Only the first is kept. */
  @FunctionalInterface
  public interface Report {
    /** Reports a violation. {@code node} is 0 if it concerns no particular node. */
    void violated(Invariant invariant, int node, String expected, String actual);
  }

  private final Kind kind;
  private final String rule;

  Invariant(Kind kind, String rule) {
    this.kind = kind;
    this.rule = rule;
  }

  public Kind kind() {
    return kind;
  }

  public String rule() {
    return rule;
  }

  /**
   * A violation of an invariant.
   *
   * @param node the node on which it was detected, or 0
   * @param atNanos the virtual time
   */
  public record Violation(
      Invariant invariant, int node, long atNanos, String expected, String actual) {

    @Override
    public String toString() {
      return invariant
          + " ("
          + invariant.rule()
          + ")\n  at       "
          + atNanos / 1_000_000
          + " ms"
          + (node > 0 ? " on node " + node : "")
          + "\n  expected "
          + expected
          + "\n  actual   "
          + actual;
    }
  }
}
