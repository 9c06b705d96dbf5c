package io.raftoral.workflow;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status that a node reports for itself.
 *
 * @param reachable whether the node responded; if not, only its name and address are set
 * @param role {@code leader}, {@code follower} or {@code candidate}
 * @param leader the name of the leader known to the node; null if it knows none
 * @param active whether the node is the leader and has applied everything it needs to serve as
 *     such. It then owns all workflows, unless they are distributed (see {@link Owners})
 * @param stateDigest the hexadecimal SHA-256 digest of the replicated state at {@code digestIndex};
 *     it is equal on all nodes at the same index
 * @param openRuns the number of runs that have not ended
 * @param freeDiskBytes the free space on the node's data disk; -1 if unknown
 * @param warnings descriptions of problems that need an operator's attention; empty if there are
 *     none
 * @param clockAheadMs how many milliseconds the node's clock is ahead of the median of the voters'
 *     clocks; null if unknown
 * @param blockedRuns the number of runs that are blocked on the node
 * @param console the URL of the node's console, such as {@code http://127.0.0.1:7180}; null if it
 *     has none
 * @param share the fraction of workflows that the node owns, from 0 to 1; see {@link Owners}
 * @param format the format version of the log and state, which increases once every member supports
 *     a newer one; 0 if unknown
 * @param labels the node's {@linkplain NodeBuilder#label labels}, sorted
 * @param build the node's build and replay check; null if unknown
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
    List<String> labels,
    @Nullable BuildStatus build) {

  /** Copies the lists. */
  public NodeStatus {
    warnings = List.copyOf(warnings);
    labels = List.copyOf(labels);
  }
}
