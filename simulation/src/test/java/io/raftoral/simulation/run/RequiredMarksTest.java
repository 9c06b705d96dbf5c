package io.raftoral.simulation.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.generator.PlanGenerator;
import io.raftoral.simulation.plan.SimPlan.Profile;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link RequiredMarks}. A mark counts a rare code path, and a long simulation fails if no
 * seed reaches a mark that its profile requires.
 */
class RequiredMarksTest {
  @Test
  void everyMarkIsRequiredBySomeProfile() {
    assertThat(
            Stream.of(Profile.values())
                .flatMap(profile -> RequiredMarks.of(profile).marks().stream()))
        .contains(Mark.values());
  }

  /** Routine traffic that counts as a fault would disable every check of timeliness. */
  @Test
  void workflowClustersBecomeHealthyEnoughToCheckDeadlines() {
    assertThat(
            LongStream.rangeClosed(1, 12)
                .mapToObj(seed -> PlanGenerator.generate(seed, Profile.OPERATIONS, 0))
                .anyMatch(plan -> Simulation.run(plan).marks().count(Mark.DEADLINES_CHECKED) > 0))
        .isTrue();
  }

  @Test
  void onlyALongSearchMustReachTheMarks() {
    RequiredMarks required = RequiredMarks.of(Profile.OPERATIONS);
    Marks reached = new Marks();
    required.marks().stream().filter(mark -> mark != Mark.RUN_DELETED).forEach(reached::hit);

    assertThat(required.missing(required.seeds() - 1, reached)).isEmpty();
    assertThat(required.missing(required.seeds(), reached)).containsExactly(Mark.RUN_DELETED);
  }
}
