package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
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
  private static final EngineConfig.Sleep SUSPEND_QUICKLY =
      new EngineConfig.Sleep(IDLE_MS, MIN_SLEEP_MS);

  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  private TestCluster started(String operations) {
    TestCluster cluster =
        program.on(TestCluster.of(3, config -> config.withSleep(SUSPEND_QUICKLY), program.type));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"" + operations + "\"");
    return cluster;
  }

  private static TestCluster awaitAsleep(TestCluster cluster) {
    cluster.advance(2 * IDLE_MS);
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.engine(node).status().asleepRuns()).as("asleep on n%s", node).isEqualTo(1);
      assertThat(cluster.engine(node).status().awakeRuns()).as("in memory of n%s", node).isZero();
      assertThat(cluster.engine(node).status().openRuns()).isEqualTo(1);
    }
    return cluster;
  }

  private static void assertCompletes(TestCluster cluster) {
    cluster.advance(2 * ProgramWorkflow.SLEEP.toMillis());
    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(cluster, node, "w");
      assertThat(cluster.engine(node).status().asleepRuns()).isZero();
      assertThat(cluster.engine(node).status().openRuns()).isZero();
    }
    assertThat(cluster.digests()).hasSize(3).containsOnly(cluster.digests().getFirst());
  }

  @Test
  void aLongWaitReleasesTheThreadOnEveryNodeAndResumesOnTime() {
    TestCluster cluster = awaitAsleep(started("lat"));
    long deadline = cluster.runtime.nowMs() + ProgramWorkflow.SLEEP.toMillis() - 2 * IDLE_MS;

    cluster.advance(deadline - cluster.runtime.nowMs() - 1);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    // Every replica wakes before the timer is due.
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.engine(node).status().awakeRuns()).isEqualTo(1);
    }
    cluster.advance(1);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertCompletes(cluster);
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
    TestCluster cluster = TestCluster.of(3, config -> config.withSleep(SUSPEND_QUICKLY), nap);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("nap", "w", "\"\"");
    cluster.advance(MIN_SLEEP_MS - 1);

    assertThat(cluster.engine(2).status().asleepRuns()).isZero();
    assertThat(cluster.engine(2).status().awakeRuns()).isEqualTo(1);
  }

  @Test
  void runsAreSuspendedInBatches() {
    WorkflowType<String, String> waitingType =
        WorkflowType.of(
            "patient",
            1,
            String.class,
            String.class,
            (context, input) -> context.receive("go", String.class));
    TestCluster cluster =
        TestCluster.of(3, config -> config.withSleep(SUSPEND_QUICKLY), waitingType);
    cluster.elect(1);
    cluster.settle();
    for (int i = 0; i < 450; i++) {
      cluster.submit("patient", "w" + i, "\"\"");
    }
    cluster.settle();
    Set<Long> sleepingCounts = new LinkedHashSet<>();
    for (int i = 0; i < 100; i++) {
      cluster.advance(5);
      sleepingCounts.add(cluster.engine(1).status().asleepRuns());
    }
    assertThat(sleepingCounts).containsExactly(0L, 200L, 400L, 450L);
  }

  @Test
  void aRunIsNotSuspendedDuringAnEffect() {
    TestCluster cluster = started("l");
    cluster.world.block();
    cluster.advance(20 * IDLE_MS);

    assertThat(cluster.engine(1).status().asleepRuns()).isZero();
    assertThat(cluster.engine(1).status().effectsInFlight()).isEqualTo(1);
  }

  @Test
  void aNewLeaderWakesSuspendedRuns() {
    TestCluster cluster = awaitAsleep(started("latma"));
    cluster.elect(2);
    cluster.settle();
    assertThat(cluster.engine(2).status().awakeRuns()).isZero();

    assertCompletes(cluster);
    assertThat(cluster.world.calls()).hasSize(2);
  }

  @Test
  void overdueRunsWakeAsSoonAsANodeActivates() {
    TestCluster cluster = awaitAsleep(started("lata"));
    cluster.crash(1);
    cluster.advance(10 * ProgramWorkflow.SLEEP.toMillis());
    assertThat(cluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.RUNNING);

    cluster.elect(3);
    cluster.settle();
    assertThat(cluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aColdStartLeavesSleepingRunsAlone() {
    TestCluster cluster = awaitAsleep(started("latm"));
    for (int node = 1; node <= 3; node++) {
      cluster.engine(node).makeDurable();
    }
    cluster.crashAll();
    for (int node = 1; node <= 3; node++) {
      cluster.restart(node);
    }
    cluster.settle();
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.engine(node).status().awakeRuns()).as("in memory of n%s", node).isZero();
      assertThat(cluster.engine(node).status().asleepRuns()).isEqualTo(1);
    }

    cluster.elect(2);
    assertCompletes(cluster);
  }

  @Test
  void installingASnapshotReleasesTheThreadsOfSuspendedRuns() {
    TestCluster cluster = started("lat");
    cluster.settle();
    cluster.crash(3);
    cluster.advance(2 * IDLE_MS);
    assertThat(cluster.engine(1).status().asleepRuns()).isEqualTo(1);

    cluster.restart(3);
    cluster.sendSnapshot(1, 3);
    cluster.settle();
    assertThat(cluster.engine(3).status().asleepRuns()).isEqualTo(1);
    assertThat(cluster.engine(3).status().awakeRuns()).isZero();
    assertCompletes(cluster);
  }

  @Test
  void aRunCanResumeRepeatedlyInOneTermWithoutRepeatingEffects() {
    TestCluster cluster = awaitAsleep(started("mtmtl"));
    cluster.advance(ProgramWorkflow.SLEEP.toMillis());
    awaitAsleep(cluster);
    assertCompletes(cluster);

    assertThat(cluster.world.calls()).hasSize(3);
    assertThat(cluster.node(1).activations).containsExactly(1L);
  }

  @Test
  void runsWakeOnTimeAfterTheClockJumpsForward() {
    TestCluster cluster = awaitAsleep(started("ta"));
    cluster.runtime.jump(10 * ProgramWorkflow.SLEEP.toMillis());
    assertCompletes(cluster);
  }

  @Test
  void aRunThatProgressedSinceItWasSeenIdleIsNotSuspended() {
    TestCluster cluster = started("tl");
    cluster.world.block();
    cluster.settle();
    // Delay the suspension command until the timer has fired.
    cluster.node(1).group.mode(TestGroup.Mode.HOLD);
    cluster.advance(2 * IDLE_MS);
    assertThat(cluster.node(1).group.held()).isNotEmpty();
    List<TestGroup.Held> suspendCommands = List.copyOf(cluster.node(1).group.held());
    cluster.node(1).group.mode(TestGroup.Mode.APPEND);
    cluster.advance(ProgramWorkflow.SLEEP.toMillis());
    assertThat(cluster.engine(1).status().effectsInFlight()).isEqualTo(1);
    suspendCommands.forEach(cluster::release);
    cluster.settle();
    assertThat(cluster.engine(1).status().asleepRuns()).isZero();
    assertThat(cluster.engine(1).status().effectsInFlight()).isEqualTo(1);

    cluster.world.unblock();
    assertCompletes(cluster);
  }

  @Test
  void aFailedScanIsRetried() {
    TestCluster cluster = started("lat");
    ScanFaults faults = new ScanFaults(awaitAsleep(cluster));

    faults.failFor(ProgramWorkflow.SLEEP.toMillis() + 5_000);
    assertThat(cluster.engine(1).status().asleepRuns()).isEqualTo(1);
    assertCompletes(cluster);
  }
}
