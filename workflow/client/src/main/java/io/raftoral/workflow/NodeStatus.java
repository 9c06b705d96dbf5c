package io.raftoral.workflow;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One node, as it sees itself.
 *
 * @param reachable whether it answered; if not, everything else but name and address is empty
 * @param role {@code leader}, {@code follower} or {@code candidate}
 * @param leader name of the leader it follows, null if it knows none
 * @param active whether it leads and has applied all that it needs for that; it acts for all workflows then, unless they have owners
 * @param stateDigest SHA-256 over the replicated state at {@code appliedIndex}, in hexadecimal: equal on all nodes at
 *     equal indexes
 * @param openRuns how many runs have not ended
 * @param freeDiskBytes free space on the disk of its data; -1 if unknown, as for nodes of release 0.1.0
 * @param warnings problems for an operator to solve, in words; empty if all is well
 * @param clockAheadMs how far its clock is ahead of the median of the voters' clocks; null if that is not known
 * @param blockedRuns how many runs have a replica there that cannot go on; 0 for nodes of release 0.1.0
 * @param console address of its console, such as {@code http://127.0.0.1:7180}; null if it has none
 * @param share for which part of the workflows it acts, from 0 to 1; see {@link Owners}
 * @param format what log and state may hold, as a number that rises once every member runs a release that knows a newer one; 0 for
 *     nodes of older releases
 * @param labels what it was started with as {@link NodeBuilder#label}, sorted; empty for nodes of older releases
 */
public record NodeStatus(
    String node,
    String address,
    boolean reachable,
    String role,
    long term,
    @Nullable String leader,
    boolean active,
    long commitIndex,
    long appliedIndex,
    long digestIndex,
    String stateDigest,
    long openRuns,
    long endedRuns,
    long freeDiskBytes,
    List<String> warnings,
    @Nullable Long clockAheadMs,
    long blockedRuns,
    @Nullable String console,
    double share,
    int format,
    List<String> labels) {

  /** The status of a node that acts for all workflows if it is active, and for none otherwise, and tells neither format nor labels. */
  public NodeStatus(
      String node,
      String address,
      boolean reachable,
      String role,
      long term,
      @Nullable String leader,
      boolean active,
      long commitIndex,
      long appliedIndex,
      long digestIndex,
      String stateDigest,
      long openRuns,
      long endedRuns,
      long freeDiskBytes,
      List<String> warnings,
      @Nullable Long clockAheadMs,
      long blockedRuns,
      @Nullable String console) {
    this(
        node, address, reachable, role, term, leader, active, commitIndex, appliedIndex, digestIndex, stateDigest, openRuns,
        endedRuns, freeDiskBytes, warnings, clockAheadMs, blockedRuns, console, active ? 1 : 0, 0, List.of());
  }

  /** The status of a node that does not know how its clock is, and has no console. */
  public NodeStatus(
      String node,
      String address,
      boolean reachable,
      String role,
      long term,
      @Nullable String leader,
      boolean active,
      long commitIndex,
      long appliedIndex,
      long digestIndex,
      String stateDigest,
      long openRuns,
      long endedRuns,
      long freeDiskBytes,
      List<String> warnings) {
    this(
        node, address, reachable, role, term, leader, active, commitIndex, appliedIndex, digestIndex, stateDigest, openRuns,
        endedRuns, freeDiskBytes, warnings, null, 0, null);
  }

  /** Copies the lists. */
  public NodeStatus {
    warnings = List.copyOf(warnings);
    labels = List.copyOf(labels);
  }

  /** The status of a node that reports neither disk nor warnings. */
  public NodeStatus(
      String node,
      String address,
      boolean reachable,
      String role,
      long term,
      @Nullable String leader,
      boolean active,
      long commitIndex,
      long appliedIndex,
      long digestIndex,
      String stateDigest,
      long openRuns,
      long endedRuns) {
    this(
        node, address, reachable, role, term, leader, active, commitIndex, appliedIndex, digestIndex, stateDigest, openRuns,
        endedRuns, -1, List.of());
  }
}
