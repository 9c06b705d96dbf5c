package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ScheduleModelTest {
  private final List<String> violations = new ArrayList<>();
  private final Marks marks = new Marks();
  private final ScheduleModel scheduleModel =
      new ScheduleModel((invariant, node, expected, actual) -> violations.add(expected), marks);

  private void read(long timeMs, WorkflowProto.Command.Builder command) {
    scheduleModel.read(
        1, new Committed.Commands(1, 1, List.of()), command.setTimeMs(timeMs).build());
  }

  /** Creates a schedule that fires every second, with a catch-up window of five seconds. */
  private void create(long timeMs) {
    read(
        timeMs,
        WorkflowProto.Command.newBuilder()
            .setCreateSchedule(
                WorkflowProto.CreateSchedule.newBuilder()
                    .setSchedule(
                        WorkflowProto.Schedule.newBuilder()
                            .setId("s1")
                            .setEveryMs(1_000)
                            .setCatchUpMs(5_000)
                            .setNextMs(timeMs / 1_000 * 1_000 + 1_000))));
  }

  private void due(long timeMs, long dueMs, long nextMs) {
    read(
        timeMs,
        WorkflowProto.Command.newBuilder()
            .setScheduleDue(
                WorkflowProto.ScheduleDue.newBuilder()
                    .setId("s1")
                    .setDueMs(dueMs)
                    .setNextMs(nextMs)));
  }

  @Test
  void everyMissedFireTimeWithinTheCatchUpWindowIsDecided() {
    create(500);
    due(4_000, 1_000, 2_000);
    due(4_001, 2_000, 3_000);
    assertThat(violations).isEmpty();
    assertThat(scheduleModel.of("s1").decidedMs())
        .containsEntry(1_000L, 4_000L)
        .containsEntry(2_000L, 4_001L);
    assertThat(marks.count(Mark.SCHEDULE_CAUGHT_UP)).isEqualTo(2);
    due(4_002, 3_000, 5_000);
    assertThat(violations).singleElement().asString().contains("to wait for 1970-01-01T00:00:04Z");
  }

  @Test
  void fireTimesOutsideTheCatchUpWindowAreSkipped() {
    create(500);
    due(9_500, 1_000, 5_000);
    assertThat(violations).isEmpty();
    assertThat(marks.count(Mark.SCHEDULE_TIME_MISSED)).isOne();
  }

  @Test
  void aCommandForAnUnexpectedFireTimeIsIgnored() {
    create(500);
    due(999, 1_000, 9_000);
    due(2_000, 2_000, 9_000);
    assertThat(violations).isEmpty();
    assertThat(scheduleModel.of("s1").decidedMs()).isEmpty();
  }
}
