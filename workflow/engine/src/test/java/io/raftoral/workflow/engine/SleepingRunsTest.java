package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.cluster.EngineConfig;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Runs in a long wait hold no thread on any node, and still resume on time. */
class SleepingRunsTest {
  private static final long IDLE_MS = 100;
  private static final long MIN_SLEEP_MS = 500;

  /** With these settings, a one-second sleep suspends the run. */
  private static final EngineConfig.Sleep QUICK = new EngineConfig.Sleep(IDLE_MS, MIN_SLEEP_MS);

  private final ProgramWorkflow program = new ProgramWorkflow();

  private TestCluster started(String operations) {
    TestCluster three =
        program.on(TestCluster.of(3, config -> config.withSleep(QUICK), program.type));
    three.elect(1);
    three.settle();
    three.submit("program", "w", "\"" + operations + "\"");
    return three;
  }

  private static TestCluster asleep(TestCluster three) {
    three.advance(2 * IDLE_MS);
    for (int node = 1; node <= 3; node++) {
      assertThat(three.engine(node).status().asleepRuns()).as("asleep on n%s", node).isEqualTo(1);
      assertThat(three.engine(node).status().awakeRuns()).as("in memory of n%s", node).isZero();
      assertThat(three.engine(node).status().openRuns()).isEqualTo(1);
    }
    return three;
  }

  private static void completes(TestCluster three) {
    three.advance(2 * ProgramWorkflow.SLEEP.toMillis());
    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(three, node, "w");
      assertThat(three.engine(node).status().asleepRuns()).isZero();
      assertThat(three.engine(node).status().openRuns()).isZero();
    }
    assertThat(three.digests()).hasSize(3).containsOnly(three.digests().getFirst());
  }

  @Test
  void aLongWaitReleasesTheThreadOnEveryNodeAndResumesOnTime() {
    TestCluster three = asleep(started("lat"));
    long deadline = three.runtime.nowMs() + ProgramWorkflow.SLEEP.toMillis() - 2 * IDLE_MS;

    three.advance(deadline - three.runtime.nowMs() - 1);
    assertThat(three.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    // Every replica wakes before the timer is due.
    for (int node = 1; node <= 3; node++) {
      assertThat(three.engine(node).status().awakeRuns()).isEqualTo(1);
    }
    three.advance(1);
    assertThat(three.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    completes(three);
  }

  @Test
  void aShortWaitKeepsTheThread() {
    WorkflowType<String, String> nap =
        WorkflowType.of(
            "nap",
            1,
            String.class,
            String.class,
            (context, input) -> {
              context.sleep(Duration.ofMillis(MIN_SLEEP_MS));
              return input;
            });
    TestCluster three = TestCluster.of(3, config -> config.withSleep(QUICK), nap);
    three.elect(1);
    three.settle();
    three.submit("nap", "w", "\"\"");
    three.advance(MIN_SLEEP_MS - 1);

    assertThat(three.engine(2).status().asleepRuns()).isZero();
    assertThat(three.engine(2).status().awakeRuns()).isEqualTo(1);
  }

  @Test
  void runsAreSuspendedInBatches() {
    WorkflowType<String, String> patient =
        WorkflowType.of(
            "patient",
            1,
            String.class,
            String.class,
            (context, input) -> context.receive("go", String.class));
    TestCluster three = TestCluster.of(3, config -> config.withSleep(QUICK), patient);
    three.elect(1);
    three.settle();
    for (int i = 0; i < 450; i++) {
      three.submit("patient", "w" + i, "\"\"");
    }
    three.settle();
    Set<Long> asleep = new LinkedHashSet<>();
    for (int i = 0; i < 100; i++) {
      three.advance(5);
      asleep.add(three.engine(1).status().asleepRuns());
    }
    assertThat(asleep).containsExactly(0L, 200L, 400L, 450L);
  }

  @Test
  void aRunIsNotSuspendedDuringAnEffect() {
    TestCluster three = started("l");
    three.world.block();
    three.advance(20 * IDLE_MS);

    assertThat(three.engine(1).status().asleepRuns()).isZero();
    assertThat(three.engine(1).status().effectsInFlight()).isEqualTo(1);
  }

  @Test
  void aNewLeaderWakesSuspendedRuns() {
    TestCluster three = asleep(started("latma"));
    three.elect(2);
    three.settle();
    assertThat(three.engine(2).status().awakeRuns()).isZero();

    completes(three);
    assertThat(three.world.calls()).hasSize(2);
  }

  @Test
  void overdueRunsWakeAsSoonAsANodeActivates() {
    TestCluster three = asleep(started("lata"));
    three.crash(1);
    three.advance(10 * ProgramWorkflow.SLEEP.toMillis());
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.RUNNING);

    three.elect(3);
    three.settle();
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aColdStartLeavesSleepingRunsAlone() {
    TestCluster three = asleep(started("latm"));
    for (int node = 1; node <= 3; node++) {
      three.engine(node).makeDurable();
    }
    three.crashAll();
    for (int node = 1; node <= 3; node++) {
      three.restart(node);
    }
    three.settle();
    for (int node = 1; node <= 3; node++) {
      assertThat(three.engine(node).status().awakeRuns()).as("in memory of n%s", node).isZero();
      assertThat(three.engine(node).status().asleepRuns()).isEqualTo(1);
    }

    three.elect(2);
    completes(three);
  }

  @Test
  void installingASnapshotReleasesTheThreadsOfSuspendedRuns() {
    TestCluster three = started("lat");
    three.settle();
    three.crash(3);
    three.advance(2 * IDLE_MS);
    assertThat(three.engine(1).status().asleepRuns()).isEqualTo(1);

    three.restart(3);
    three.sendSnapshot(1, 3);
    three.settle();
    assertThat(three.engine(3).status().asleepRuns()).isEqualTo(1);
    assertThat(three.engine(3).status().awakeRuns()).isZero();
    completes(three);
  }

  @Test
  void aRunCanResumeRepeatedlyInOneTermWithoutRepeatingEffects() {
    TestCluster three = asleep(started("mtmtl"));
    three.advance(ProgramWorkflow.SLEEP.toMillis());
    asleep(three);
    completes(three);

    assertThat(three.world.calls()).hasSize(3);
    assertThat(three.node(1).activations).containsExactly(1L);
  }

  @Test
  void runsWakeOnTimeAfterTheClockJumpsForward() {
    TestCluster three = asleep(started("ta"));
    three.runtime.jump(10 * ProgramWorkflow.SLEEP.toMillis());
    completes(three);
  }

  @Test
  void aRunThatProgressedSinceItWasSeenIdleIsNotSuspended() {
    TestCluster three = started("tl");
    three.world.block();
    three.settle();
    // Delay the suspension command until the timer has fired.
    three.node(1).group.mode(TestGroup.Mode.HOLD);
    three.advance(2 * IDLE_MS);
    assertThat(three.node(1).group.held()).isNotEmpty();
    List<TestGroup.Held> rests = List.copyOf(three.node(1).group.held());
    three.node(1).group.mode(TestGroup.Mode.APPEND);
    three.advance(ProgramWorkflow.SLEEP.toMillis());
    assertThat(three.engine(1).status().effectsInFlight()).isEqualTo(1);
    rests.forEach(three::release);
    three.settle();
    assertThat(three.engine(1).status().asleepRuns()).isZero();
    assertThat(three.engine(1).status().effectsInFlight()).isEqualTo(1);

    three.world.unblock();
    completes(three);
  }
}
