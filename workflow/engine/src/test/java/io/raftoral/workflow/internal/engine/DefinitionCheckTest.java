package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Schedule;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.util.StdConverter;

/** Tests the replay check of a schedule's input. */
class DefinitionCheckTest {
  record Plain(String region) {}

  record Asserting(@JsonDeserialize(converter = KnownRegion.class) String region) {}

  static final class KnownRegion extends StdConverter<String, String> {
    @Override
    public String convert(String region) {
      if (region.equals("retired")) {
        throw new AssertionError(region);
      }
      return region;
    }
  }

  private static WorkflowType<?, String> report(Class<?> input) {
    return WorkflowType.of("report", 1, input, String.class, (_, _) -> "");
  }

  @ParameterizedTest
  @ValueSource(classes = {Plain.class, Asserting.class})
  void theCheckEndsEvenIfDecodingThrowsAnError(Class<?> input) {
    TestCluster cluster = TestCluster.unopened(3, config -> config, report(Plain.class));
    cluster.fingerprints = System::identityHashCode;
    cluster.open().elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(3_000);
    Schedule schedule =
        new Schedule(
            "s",
            "report",
            DeployedCluster.json("{'region':'retired'}"),
            ScheduleTiming.every(Duration.ofDays(1)),
            OverlapPolicy.ALLOW,
            60_000,
            Map.of(),
            0,
            Schedule.Progress.NONE);
    var created =
        cluster.engine(1).requests().execute(new Request.CreateSchedule(schedule, "create"));
    cluster.settle();
    assertThat(created).isCompleted();

    cluster.crash(3);
    cluster.node(3).registered = List.of(report(input));
    cluster.node(3).replayCheck = ReplayCheck.ENFORCE;
    cluster.restart(3);
    cluster.settle();
    cluster.announce(3);
    cluster.advance(3_000);

    assertThat(cluster.engine(3).replayGate().status().replayCheck())
        .isNotEqualTo(BuildStatus.CHECKING);
  }
}
