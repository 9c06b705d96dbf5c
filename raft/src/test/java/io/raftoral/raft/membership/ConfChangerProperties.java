package io.raftoral.raft.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.membership.ConfChange.Change;
import io.raftoral.raft.membership.ConfChange.Kind;
import io.raftoral.raft.membership.ConfChange.Transition;
import io.raftoral.raft.membership.ConfChanger.InvalidChangeException;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

/**
 * Checks that a sequence of simple membership changes equals one joint change, and that every step
 * is valid.
 */
class ConfChangerProperties {
  private static final ConfState THREE_VOTERS = ConfState.ofVoters(List.of(1L, 2L, 3L));

  @Provide
  Arbitrary<List<Change>> changes() {
    return Combinators.combine(Arbitraries.of(Kind.class), Arbitraries.longs().between(1, 6))
        .as(Change::new)
        .list()
        .ofMinSize(1)
        .ofMaxSize(6)
        // Voter 9 is never touched, so that some voter is always left.
        .map(List::copyOf);
  }

  private static ConfState initialConfiguration() {
    return new ConfState(List.of(1L, 2L, 9L), List.of(3L), List.of(), List.of(), false);
  }

  @Property(edgeCases = EdgeCasesMode.NONE)
  void aChainOfSimpleChangesEqualsOneJointChange(@ForAll("changes") List<Change> changes) {
    ConfState chained = initialConfiguration();
    for (Change change : changes) {
      chained = ConfChanger.simple(chained, List.of(change));
    }
    ConfState joint = ConfChanger.enterJoint(initialConfiguration(), true, changes);
    assertThat(joint.autoLeave()).isTrue();
    assertThat(joint.votersOutgoing()).isEqualTo(initialConfiguration().voters());
    assertThat(ConfChanger.leaveJoint(joint)).isEqualTo(chained);
  }

  @Property(edgeCases = EdgeCasesMode.NONE)
  void everyStepLeadsToAValidConfiguration(@ForAll("changes") List<Change> changes) {
    ConfState joint = ConfChanger.enterJoint(initialConfiguration(), false, changes);
    assertThat(Membership.isValid(joint)).isTrue();
    assertThat(Membership.isValid(ConfChanger.leaveJoint(joint))).isTrue();
    assertThatThrownBy(() -> ConfChanger.enterJoint(joint, false, changes))
        .isInstanceOf(InvalidChangeException.class);
    assertThatThrownBy(() -> ConfChanger.simple(joint, changes))
        .isInstanceOf(InvalidChangeException.class);
  }

  @Property(edgeCases = EdgeCasesMode.NONE)
  void aSimpleChangeMovesAtMostOneVoter(@ForAll("changes") List<Change> changes) {
    ConfState joint =
        ConfChanger.leaveJoint(ConfChanger.enterJoint(initialConfiguration(), true, changes));
    long changedVoters =
        initialConfiguration().voters().stream().filter(id -> !joint.voters().contains(id)).count()
            + joint.voters().stream()
                .filter(id -> !initialConfiguration().voters().contains(id))
                .count();
    if (changedVoters <= 1) {
      assertThat(ConfChanger.simple(initialConfiguration(), changes)).isEqualTo(joint);
    } else {
      assertThatThrownBy(() -> ConfChanger.simple(initialConfiguration(), changes))
          .isInstanceOf(InvalidChangeException.class)
          .hasMessageContaining("more than one voter");
    }
  }

  @Test
  void aDemotedVoterWaitsInLearnersNextUntilTheJointConfigurationIsLeft() {
    ConfState joint =
        ConfChanger.apply(
            THREE_VOTERS,
            new ConfChange(
                Transition.AUTO,
                List.of(
                    new Change(Kind.ADD_LEARNER, 2),
                    new Change(Kind.REMOVE, 3),
                    new Change(Kind.ADD_LEARNER, 5))));
    assertThat(joint)
        .isEqualTo(new ConfState(List.of(1L), List.of(5L), List.of(1L, 2L, 3L), List.of(2L), true));
    assertThat(ConfChanger.apply(joint, ConfChange.leaveJoint()))
        .isEqualTo(new ConfState(List.of(1L), List.of(2L, 5L), List.of(), List.of(), false));
  }

  @Test
  void theTransitionModeSelectsASimpleOrJointChange() {
    List<Change> singleChange = List.of(new Change(Kind.ADD_VOTER, 4));
    assertThat(
            ConfChanger.apply(THREE_VOTERS, new ConfChange(Transition.AUTO, singleChange))
                .votersOutgoing())
        .isEmpty();
    assertThat(
            ConfChanger.apply(THREE_VOTERS, new ConfChange(Transition.JOINT_IMPLICIT, singleChange))
                .autoLeave())
        .isTrue();
    ConfState explicit =
        ConfChanger.apply(THREE_VOTERS, new ConfChange(Transition.JOINT_EXPLICIT, singleChange));
    assertThat(explicit.autoLeave()).isFalse();
    assertThat(explicit.votersOutgoing()).isEqualTo(THREE_VOTERS.voters());
    assertThat(ConfChanger.leavesJoint(ConfChange.leaveJoint())).isTrue();
    assertThat(ConfChanger.leavesJoint(new ConfChange(Transition.JOINT_EXPLICIT, List.of())))
        .isFalse();
    assertThat(ConfChanger.leavesJoint(new ConfChange(Transition.AUTO, singleChange))).isFalse();
  }

  @Test
  void aChangeHasASize() {
    assertThat(ConfChange.leaveJoint().sizeBytes()).isEqualTo(2);
    ConfChange singleChange = ConfChange.simple(Kind.REMOVE, 3);
    assertThat(singleChange.changes()).containsExactly(new Change(Kind.REMOVE, 3));
    assertThat(singleChange.sizeBytes()).isEqualTo(11);
  }

  @Test
  void impossibleChangesAreRefused() {
    assertThatThrownBy(() ->
            ConfChanger.simple(
                ConfState.ofVoters(List.of(1L)), List.of(new Change(Kind.REMOVE, 1))))
        .isInstanceOf(InvalidChangeException.class)
        .hasMessageContaining("no voter");
    assertThatThrownBy(() -> ConfChanger.leaveJoint(THREE_VOTERS))
        .isInstanceOf(InvalidChangeException.class);
    assertThatThrownBy(() -> ConfChanger.enterJoint(ConfState.EMPTY, true, List.of()))
        .isInstanceOf(InvalidChangeException.class);
    assertThatThrownBy(
            () -> ConfChanger.simple(THREE_VOTERS, List.of(new Change(Kind.ADD_VOTER, -1))))
        .isInstanceOf(InvalidChangeException.class)
        .hasMessageContaining("positive");
  }

  @Test
  void changeForNodeZeroHasNoEffect() {
    List<Change> changesForNodeZero =
        List.of(
            new Change(Kind.REMOVE, 0),
            new Change(Kind.ADD_VOTER, 0),
            new Change(Kind.ADD_LEARNER, 0));
    assertThat(ConfChanger.simple(THREE_VOTERS, changesForNodeZero)).isEqualTo(THREE_VOTERS);
  }

  @Test
  void membershipReportsVotersLearnersAndJointState() {
    Membership membership =
        Membership.of(
            new ConfState(List.of(1L, 2L), List.of(5L), List.of(2L, 3L), List.of(3L), true));
    assertThat(membership.members()).containsExactly(1, 2, 3, 5);
    assertThat(membership.isVoter(3)).isTrue();
    assertThat(membership.isVoter(5)).isFalse();
    assertThat(membership.isLearner(5)).isTrue();
    assertThat(membership.isLearner(3)).isFalse();
    assertThat(membership.contains(5)).isTrue();
    assertThat(membership.contains(4)).isFalse();
    assertThat(membership.isJoint()).isTrue();
    assertThat(Membership.of(THREE_VOTERS).isJoint()).isFalse();
  }

  @Test
  void inconsistentConfigurationsAreRejected() {
    assertInvalid(new ConfState(List.of(1L, 2L), List.of(2L), List.of(), List.of(), false));
    assertInvalid(new ConfState(List.of(1L), List.of(2L), List.of(1L, 2L), List.of(), false));
    assertInvalid(new ConfState(List.of(1L), List.of(), List.of(1L, 2L), List.of(3L), false));
    assertInvalid(new ConfState(List.of(1L), List.of(), List.of(1L, 2L), List.of(1L), false));
    assertInvalid(new ConfState(List.of(), List.of(), List.of(1L, 2L), List.of(), false));
    assertInvalid(new ConfState(List.of(1L), List.of(), List.of(), List.of(), true));
    assertInvalid(new ConfState(List.of(0L), List.of(), List.of(), List.of(), false));
    assertInvalid(new ConfState(List.of(1L), List.of(-1L), List.of(), List.of(), false));
  }

  private static void assertInvalid(ConfState confState) {
    assertThat(Membership.isValid(confState)).as("%s", confState).isFalse();
    assertThatThrownBy(() -> Membership.of(confState)).isInstanceOf(InvalidChangeException.class);
  }
}
