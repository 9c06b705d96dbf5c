package io.raftoral.raft.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

/** Compares quorum calculations with naive reference implementations. */
class QuorumProperties {
  private static final long MAX_ID = 7;

  @Provide
  Arbitrary<List<Long>> voters() {
    return Arbitraries.longs().between(1, MAX_ID).list().ofMinSize(1).ofMaxSize((int) MAX_ID);
  }

  /**
   * Generates the old voters of a joint configuration. An empty list means that the configuration
   * is not joint.
   */
  @Provide
  Arbitrary<List<Long>> outgoing() {
    return Arbitraries.longs().between(1, MAX_ID).list().ofMaxSize((int) MAX_ID);
  }

  @Provide
  Arbitrary<Map<Long, Long>> acknowledgements() {
    return Arbitraries.maps(
            Arbitraries.longs().between(1, MAX_ID), Arbitraries.longs().between(0, 9))
        .map(TreeMap::new);
  }

  private static Membership joint(List<Long> incoming, List<Long> outgoing) {
    return Membership.of(new ConfState(incoming, List.of(), outgoing, List.of(), false));
  }

  private static boolean majority(List<Long> voterSet, LongPredicate agrees) {
    long voters = voterSet.stream().distinct().count();
    return voters == 0 || voterSet.stream().distinct().filter(agrees::test).count() > voters / 2;
  }

  @Property(edgeCases = EdgeCasesMode.NONE)
  void commitIndexIsTheHighestAcknowledgedByBothMajorities(
      @ForAll("voters") List<Long> incoming,
      @ForAll("outgoing") List<Long> outgoing,
      @ForAll("acknowledgements") Map<Long, Long> acks) {
    long committed = joint(incoming, outgoing).committed(id -> acks.getOrDefault(id, 0L));
    LongPredicate reached = id -> acks.getOrDefault(id, 0L) >= committed;
    LongPredicate passed = id -> acks.getOrDefault(id, 0L) > committed;
    assertThat(majority(incoming, reached) && majority(outgoing, reached)).isTrue();
    assertThat(majority(incoming, passed) && majority(outgoing, passed)).isFalse();
  }

  @Property(edgeCases = EdgeCasesMode.NONE)
  void jointQuorumRequiresAMajorityOfBothVoterSets(
      @ForAll("voters") List<Long> incoming,
      @ForAll("outgoing") List<Long> outgoing,
      @ForAll("acknowledgements") Map<Long, Long> acks) {
    LongPredicate agrees = acks::containsKey;
    assertThat(joint(incoming, outgoing).agree(agrees))
        .isEqualTo(majority(incoming, agrees) && majority(outgoing, agrees));
  }

  @Test
  void emptyConfigurationAlwaysHasAQuorum() {
    Membership emptyMembership = Membership.of(ConfState.EMPTY);
    assertThat(emptyMembership.committed(id -> 0)).isEqualTo(Long.MAX_VALUE);
    assertThat(emptyMembership.agree(id -> false)).isTrue();
    assertThat(emptyMembership.isOnlyVoter(1)).isFalse();
  }

  @Test
  void aQuorumKnowsItsVoters() {
    Membership joint = joint(List.of(3L, 1L, 3L), List.of(2L, 3L));
    assertThat(joint.voters()).containsExactly(1, 2, 3);
    assertThat(joint.isVoter(1)).isTrue();
    assertThat(joint.isVoter(2)).isTrue();
    assertThat(joint.isVoter(4)).isFalse();
    assertThat(joint.isOnlyVoter(3)).isFalse();
    assertThat(joint(List.of(1L), List.of()).isOnlyVoter(1)).isTrue();
    assertThat(joint(List.of(1L), List.of()).isOnlyVoter(2)).isFalse();
    assertThat(joint(List.of(1L), List.of(1L)).isOnlyVoter(1)).isFalse();
    assertThat(joint(List.of(1L, 3L), List.of()).isOnlyVoter(1)).isFalse();
  }
}
