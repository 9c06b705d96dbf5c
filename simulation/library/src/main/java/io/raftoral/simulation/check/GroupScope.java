package io.raftoral.simulation.check;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.trace.TraceEvent;
import io.raftoral.simulation.check.ClusterChecks.ClusterInspection;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.disk.LogImage;
import org.jspecify.annotations.Nullable;

/**
 * State shared by the checks of one Raft group: the committed log, a view of the nodes, and each
 * node's active configuration, which must follow from that log.
 */
final class GroupScope {
  private final long group;
  private final ClusterInspection view;
  private final Marks marks;
  private final Report report;
  private final CommittedLog committed;

  /** For each node, the number of its active configuration in the {@link CommittedLog}. */
  private final int[] configurationNumbers;

  /** The kind of each core's latest event. */
  private final TraceEvent.@Nullable Kind[] lastEventKinds;

  GroupScope(long group, ClusterInspection view, ConfState bootstrap, Marks marks, Report report) {
    this.group = group;
    this.view = view;
    this.marks = marks;
    this.report = report;
    this.committed = new CommittedLog(bootstrap);
    this.configurationNumbers = new int[view.nodes() + 1];
    this.lastEventKinds = new TraceEvent.@Nullable Kind[view.nodes() + 1];
  }

  CommittedLog committed() {
    return committed;
  }

  int nodes() {
    return view.nodes();
  }

  /** Returns the durable part of a node's log. */
  LogImage media(int node) {
    return view.media(node, group);
  }

  /** Returns the durable log that a node had when it lost its disks. */
  LogImage formerMedia(int node) {
    return view.formerMedia(node, group);
  }

  /**
   * Whether a node has this log prefix on disk, or had it before losing its disks. An earlier
   * acknowledgement may still arrive, and stays valid as long as the node does not vote before it
   * has caught up.
   */
  boolean acknowledges(int node, long index, long hash) {
    return media(node).hashAt(index) == hash || formerMedia(node).hashAt(index) == hash;
  }

  /** A node's log as the node sees it, null if it is down. */
  @Nullable LogImage issued(int node) {
    return view.issued(node, group);
  }

  long durableState(int node) {
    return view.durableState(node, group);
  }

  boolean holdsLease(int node) {
    return view.holdsLease(node, group);
  }

  /** Records that the simulation has covered a rare path. */
  void mark(Mark mark) {
    marks.hit(mark);
  }

  void violated(Invariant invariant, int node, String expected, String actual) {
    report.violated(invariant, node, expected, actual);
  }

  /** Returns the configuration that a node uses for quorums. */
  ConfState inForce(int node) {
    return committed.configuration(configurationNumbers[node]);
  }

  /**
   * Returns the number of the configuration that a node uses for quorums. For a node that is down,
   * this is the one that it would start with.
   */
  int configurationNumber(int node) {
    return issued(node) != null
        ? configurationNumbers[node]
        : committed.configurationAt(durableState(node));
  }

  /** Tracks and checks a node's active configuration. */
  void core(int node, TraceEvent event) {
    TraceEvent.Kind previousKind = lastEventKinds[node];
    lastEventKinds[node] = event.kind();
    if (event.kind() == TraceEvent.Kind.INIT) {
      configurationNumbers[node] = committed.configurationAt(durableState(node));
      checkConfiguration(node, event.configuration());
    } else if (event.kind() == TraceEvent.Kind.APPLY_CONFIGURATION) {
      // Right after its log was replaced the configuration is the snapshot's; otherwise it is the
      // next in the log.
      configurationNumbers[node] =
          previousKind == TraceEvent.Kind.APPEND
              ? committed.configurationAt(event.commit())
              : Math.min(configurationNumbers[node] + 1, committed.configurations() - 1);
      checkConfiguration(node, event.configuration());
    }
  }

  private void checkConfiguration(int node, ConfState actual) {
    ConfState expected = inForce(node);
    if (!expected.equals(actual)) {
      violated(
          Invariant.I5_SAME_STATE,
          node,
          "configuration " + expected + ", by the committed log",
          "" + actual);
    }
  }

  /** Checks that a candidate uses the newest configuration that it knows to be committed. */
  void checkUsesNewestConfiguration(int node, TraceEvent event) {
    int newest = committed.configurationAt(Math.min(event.commit(), committed.last()));
    if (configurationNumbers[node] < newest) {
      violated(
          Invariant.I1_ONE_LEADER_PER_TERM,
          node,
          "a candidate to count votes with configuration "
              + committed.configuration(newest)
              + ", which it knows to be committed",
          "it uses " + inForce(node));
    }
  }
}
