package io.raftoral.raft.membership;

import java.util.List;

/**
 * A group's membership as it is stored and transmitted: its voters, its learners and any joint
 * configuration in effect.
 *
 * <p>All lists are sorted in ascending order and contain no duplicates.
 *
 * @param voters the voters; in a joint configuration, the incoming voters
 * @param learners the members that replicate the log but do not vote
 * @param votersOutgoing the outgoing voters; empty unless the configuration is joint
 * @param learnersNext the outgoing voters that become learners when the joint configuration is left
 * @param autoLeave whether the leader leaves the joint configuration automatically
 */
public record ConfState(
    List<Long> voters,
    List<Long> learners,
    List<Long> votersOutgoing,
    List<Long> learnersNext,
    boolean autoLeave) {

  /** The configuration without members, which a node has until it learns of one. */
  public static final ConfState EMPTY =
      new ConfState(List.of(), List.of(), List.of(), List.of(), false);

  /** Copies and sorts the lists. */
  public ConfState {
    voters = sorted(voters);
    learners = sorted(learners);
    votersOutgoing = sorted(votersOutgoing);
    learnersNext = sorted(learnersNext);
  }

  /** Returns a configuration with the given voters and no learners. */
  public static ConfState ofVoters(List<Long> voters) {
    return new ConfState(voters, List.of(), List.of(), List.of(), false);
  }

  private static List<Long> sorted(List<Long> ids) {
    return ids.stream().sorted().distinct().toList();
  }
}
