package io.raftoral.simulation.check;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Checks the Raft driver's responses to proposals. A refused proposal is never applied. An appended
 * one is applied at the reported index and term, or not at all.
 */
public final class ProposalChecks {
  private record LogPosition(long group, long index) {}

  private record ReportedAppend(long group, long index, long term) {}

  /** The scope within which proposals keep their order. */
  private record Proposer(int node, long group, long term) {}

  private final ClusterChecks checks;
  private final Map<Long, ReportedAppend> appended = new HashMap<>();
  private final Set<Long> refused = new HashSet<>();
  private final Map<Long, LogPosition> applied = new HashMap<>();
  private final Map<Proposer, Long> lastAppended = new HashMap<>();

  ProposalChecks(ClusterChecks checks) {
    this.checks = checks;
  }

  /** Records that a node has appended the proposal with this unique number. */
  public void appended(int node, long proposal, long group, long term, long index) {
    appended.put(proposal, new ReportedAppend(group, index, term));
    Long before = lastAppended.put(new Proposer(node, group, term), proposal);
    if (before != null && before > proposal) {
      violated(
          node, proposal, "after earlier proposals", "proposal " + before + " was appended first");
    }
    LogPosition position = applied.get(proposal);
    if (position != null && (position.group() != group || position.index() != index)) {
      violated(node, proposal, "at index " + index + " of group " + group, "" + position);
    }
  }

  /** Records that a node has refused a proposal. */
  public void refused(int node, long proposal) {
    refused.add(proposal);
    if (applied.containsKey(proposal)) {
      violated(node, proposal, "nowhere, because it was refused", "" + applied.get(proposal));
    }
  }

  /** Records that a node has applied a proposal. */
  public void applied(int node, long proposal, long group, long term, long index) {
    LogPosition position = new LogPosition(group, index);
    LogPosition before = applied.putIfAbsent(proposal, position);
    if (before != null && !before.equals(position)) {
      violated(node, proposal, "once, at " + before, "also at " + position);
    }
    if (before == null) {
      ReportedAppend reported = appended.get(proposal);
      if (reported != null && !reported.equals(new ReportedAppend(group, index, term))) {
        violated(node, proposal, "" + reported, position + " of term " + term);
      }
      if (refused.contains(proposal)) {
        violated(node, proposal, "nowhere, because it was refused", "" + position);
      }
    }
  }

  private void violated(int node, long proposal, String expected, String actual) {
    checks.violated(
        Invariant.PROPOSALS, node, "proposal " + proposal + " to be applied " + expected, actual);
  }
}
