package io.raftoral.simulation.mutation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.plan.SimPlan.Profile;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PlantedBugTest {

  @ParameterizedTest
  @EnumSource(PlantedBug.class)
  void everyPatchStillApplies(PlantedBug bug) {
    for (Patch patch : bug.patches()) {
      byte[] original = ProductionClasses.bytes(patch.className());
      assertThat(patch.apply(original)).isNotEqualTo(original);
    }
  }

  /** Otherwise a linkage error would end the search, or count as the detection of the bug. */
  @ParameterizedTest
  @EnumSource(PlantedBug.class)
  void everyPatchRefersOnlyToMembersThatExist(PlantedBug bug) {
    for (Patch patch : bug.patches()) {
      byte[] original = ProductionClasses.bytes(patch.className());
      int firstAdded = ClassFile.of().parse(original).constantPool().size();
      for (PoolEntry entry : ClassFile.of().parse(patch.apply(original)).constantPool()) {
        if (entry.index() >= firstAdded && entry instanceof MemberRefEntry member) {
          assertThat(membersOf(member.owner()))
              .as("%s: %s", bug, member)
              .contains(member.name() + " " + member.type());
        }
      }
    }
  }

  /** Returns the name and descriptor of each declared or inherited field and method. */
  private static List<String> membersOf(ClassEntry type) {
    ClassModel model = ClassFile.of().parse(ProductionClasses.bytes(type.asInternalName()));
    List<String> members = new ArrayList<>();
    model.fields().forEach(field -> members.add(field.fieldName() + " " + field.fieldType()));
    model.methods().forEach(method -> members.add(method.methodName() + " " + method.methodType()));
    model.superclass().ifPresent(parent -> members.addAll(membersOf(parent)));
    model.interfaces().forEach(parent -> members.addAll(membersOf(parent)));
    return members;
  }

  @Test
  void patchThatChangesNothingIsAnError() {
    Patch patch = new Patch.Returns("io.raftoral.raft.log.RaftLog", "noSuchMethod", 0);
    assertThatThrownBy(() -> patch.apply(ProductionClasses.bytes(patch.className())))
        .hasMessageContaining("no longer applies");
  }

  @Test
  @Tag("long")
  void prematureReassignmentByANewLeaderIsDetected() {
    try (WorkerJvm worker = new WorkerJvm(Profile.OWNERS)) {
      assertThat(PlantedBug.NEW_LEADER_TAKES_AT_ONCE.find(worker, 100)).isNotNull();
    }
  }

  @Test
  @Tag("long")
  void aSlotThatMovesDuringItsGracePeriodIsFoundSoon() {
    try (WorkerJvm worker = new WorkerJvm(Profile.OWNERS)) {
      assertThat(PlantedBug.GRACE_IGNORED.find(worker, 100)).isNotNull();
    }
  }

  @Test
  @Tag("long")
  void acknowledgementBeforeSyncIsDetectedAndThePatchIsReverted() {
    try (WorkerJvm worker = new WorkerJvm(Profile.SWARM)) {
      assertThat(PlantedBug.PROMISE_BEFORE_DURABLE.find(worker, 20))
          .isNotNull()
          .extracting(PlantedBug.Found::invariant)
          .isEqualTo("I7_DURABLE_FIRST");
      assertThat(worker.search(Profile.SWARM, 1, 1, "", Duration.ofMinutes(5)))
          .isEqualTo(SearchProcess.UNNOTICED);
    }
  }

  @Test
  @Tag("long")
  void stalledDisksAndSlowLinksExposeTheirBugs() {
    try (WorkerJvm worker = new WorkerJvm(Profile.ELECTION)) {
      assertThat(PlantedBug.VOTES_REQUESTED_BEFORE_SYNC.find(worker, 100))
          .isNotNull()
          .extracting(PlantedBug.Found::invariant)
          .isEqualTo("I4_LEADER_COMPLETENESS");
      assertThat(PlantedBug.ELECTED_BEFORE_OWN_VOTE_IS_DURABLE.find(worker, 100)).isNotNull();
      assertThat(PlantedBug.SNAPSHOT_RETRIES_FLOOD_LINK.find(worker, 100))
          .isNotNull()
          .extracting(PlantedBug.Found::invariant)
          .isEqualTo("I12_BOUNDS");
    }
  }

  @Test
  @Tag("long")
  void bodiesThatStartDuringAPauseOrAfterACompletionAreFound() {
    try (WorkerJvm worker = new WorkerJvm(Profile.REPAIRS)) {
      for (PlantedBug bug :
          List.of(
              PlantedBug.PAUSE_MISSES_WAITING_STEPS,
              PlantedBug.RESTART_FORGETS_PAUSE,
              PlantedBug.COMPLETED_STEP_RUNS_AGAIN)) {
        assertThat(bug.find(worker, 100))
            .as("%s", bug)
            .isNotNull()
            .extracting(PlantedBug.Found::invariant)
            .isEqualTo("COMMANDS");
      }
    }
  }

  @Test
  @Tag("long")
  void lostWakeupsAreFoundSoon() {
    try (WorkerJvm worker = new WorkerJvm(Profile.SERVER)) {
      assertThat(PlantedBug.SERVER_SNAPSHOT_WAKES_NO_READS.find(worker, 40)).isNotNull();
      assertThat(PlantedBug.EVICTED_RUN_OUTLIVES_ITS_TIMEOUT.find(worker, 60)).isNotNull();
    }
  }

  @Test
  @Tag("long")
  void logThatIsReleasedTooEarlyOrNeverIsFound() {
    try (WorkerJvm worker = new WorkerJvm(Profile.DISK)) {
      for (PlantedBug bug :
          List.of(
              PlantedBug.LOG_RELEASED_AT_INSTALLATION,
              PlantedBug.DEAD_FOLLOWER_HOLDS_LOG,
              PlantedBug.INSTALLING_FOLLOWER_TIMES_OUT,
              PlantedBug.HELD_LOG_HAS_FIXED_BOUND)) {
        assertThat(bug.find(worker, 30))
            .as("%s", bug)
            .isNotNull()
            .extracting(PlantedBug.Found::invariant)
            .isEqualTo("CATCH_UP");
      }
    }
  }
}
