package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A run that is terminated or times out leaves no thread on any node, even if its shadow replicas
 * lag.
 */
class ShadowCleanupTest extends Scenarios {
  private static final int STEPS = 5;

  /** Threads that are in the workflow's code. */
  private final AtomicInteger threads = new AtomicInteger();

  /** The number of side effect outcomes that shadow replicas have read from the journal. */
  private final AtomicInteger shadowedSteps = new AtomicInteger();

  private String countThread(Callable<String> code) throws Exception {
    threads.incrementAndGet();
    try {
      return code.call();
    } finally {
      threads.decrementAndGet();
    }
  }

  private String stepsAndWaits(WorkflowContext context) throws Exception {
    return countThread(() -> {
      for (int step = 0; step < STEPS; step++) {
        context
            .sideEffect("step", String.class, _ -> "")
            .withTimeout(Duration.ofMinutes(10))
            .withNoOp(_ -> shadowedSteps.incrementAndGet())
            .call();
      }
      return context.receive("never", String.class);
    });
  }

  private TestCluster cluster(int lagMs, WorkflowType<?, ?>... types) {
    TestCluster testCluster = TestCluster.of(3, config -> config.withShadowLagMs(lagMs), types);
    cluster.set(testCluster);
    testCluster.elect(1);
    testCluster.settle();
    testCluster.announceAll();
    testCluster.advance(1_000);
    return testCluster;
  }

  private TestCluster startWorkflow(int lagMs, WorkflowCode<String, String> code) {
    TestCluster testCluster = cluster(lagMs, type(code));
    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();
    return testCluster;
  }

  private static void request(TestCluster testCluster, Request.Command command) {
    var answer = testCluster.engine(1).requests().execute(command);
    testCluster.advance(2_000);
    assertThat(answer).isCompletedWithValueMatching(any -> true);
  }

  private static void terminate(TestCluster testCluster) {
    request(testCluster, new Request.Cancel("w", "t", "enough", true));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void shadowsOfATerminatedRunReplayItsJournalAndExit(int lagMs) {
    terminate(startWorkflow(lagMs, (context, _) -> stepsAndWaits(context)));

    assertThat(shadowedSteps).hasValue(2 * STEPS);
    assertThat(threads).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void everyBranchReplaysItsJournalAndExits(int lagMs) {
    terminate(
        startWorkflow(
            lagMs,
            (context, _) -> {
              List<Callable<String>> tasks =
                  List.of(
                      () -> context.receive("never", String.class),
                      () -> stepsAndWaits(context),
                      () -> "");
              return countThread(() -> context.all(tasks).getFirst());
            }));

    assertThat(shadowedSteps).hasValue(2 * STEPS);
    assertThat(threads).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void aShadowWaitingForAnEffectOutcomeExits(int lagMs) {
    terminate(
        startWorkflow(
            lagMs,
            (context, _) ->
                countThread(() ->
                    context
                        .sideEffect(
                            "slow",
                            String.class,
                            _ -> {
                              while (true) {
                                cluster.get().runtime.block();
                              }
                            })
                        .withTimeout(Duration.ofMinutes(10))
                        .call())));

    assertThat(threads).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void shadowsOfATimedOutRunExit(int lagMs) {
    TestCluster testCluster = cluster(lagMs, type((context, _) -> stepsAndWaits(context)));

    request(testCluster, new Request.Start("w", 0, "w", json("\"in\""), 500, Map.of(), 0));

    assertThat(shadowedSteps).hasValue(2 * STEPS);
    assertThat(threads).hasValue(0);
  }

  @Test
  void finishedRunsLeaveNoTimeoutTimers() {
    TestCluster testCluster = cluster(0, type((_, input) -> input));
    int before = testCluster.runtime.alarms();

    for (int run = 0; run < 50; run++) {
      var _ =
          testCluster
              .engine(1)
              .requests()
              .execute(
                  new Request.Start("w", 0, "w" + run, json("\"in\""), 3_600_000, Map.of(), 0));
    }
    testCluster.settle();

    assertThat(testCluster.describe(1, "w49").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(testCluster.runtime.alarms() - before).isLessThan(25);
  }

  @Test
  void aShadowThatCannotReadAfterTheEndOfItsRunEndsWithAllItsBranches() {
    TestCluster testCluster =
        startWorkflow(
            1_000,
            (context, _) -> {
              Callable<String> waitingBranch =
                  () -> countThread(() -> context.receive("never", String.class));
              Callable<String> readingBranch =
                  () -> {
                    context.sleep(Duration.ofSeconds(3));
                    context
                        .sideEffect("step", String.class, _ -> "")
                        .withTimeout(Duration.ofMinutes(10))
                        .call();
                    return context.all(List.of(waitingBranch)).getFirst();
                  };
              return countThread(
                  () -> context.all(List.of(waitingBranch, readingBranch)).getFirst());
            });
    testCluster.advance(3_100);
    var _ = testCluster.engine(1).requests().execute(new Request.Cancel("w", "t", "enough", true));
    testCluster.settle();

    var _ = testCluster.digests();
    MemoryDisk disk = testCluster.node(2).disk;
    for (int record = 0; record < disk.records(); record++) {
      disk.flipBit(record, 0);
    }
    testCluster.advance(2_000);

    assertThat(threads).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void aRestartLeavesOnlyTheThreadsOfTheNewRun(int lagMs) {
    TestCluster testCluster = startWorkflow(lagMs, (context, _) -> stepsAndWaits(context));

    request(testCluster, new Request.Restart("w", 0, 0, "again"));

    assertThat(threads).hasValue(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void shadowsOfAChildEndWithItsParent(int lagMs) {
    WorkflowType<String, String> child =
        WorkflowType.of(
            "child", 1, String.class, String.class, (context, _) -> stepsAndWaits(context));
    TestCluster testCluster =
        cluster(
            lagMs,
            child,
            type((context, input) -> {
              var _ = context.startChild(child, "c", input);
              return context.receive("go", String.class);
            }));
    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();

    request(testCluster, new Request.Signal("w", "s", "go", json("\"x\""), false));

    assertThat(shadowedSteps).hasValue(2 * STEPS);
    assertThat(threads).hasValue(0);
  }
}
