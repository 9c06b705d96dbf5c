package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Request;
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

  private final AtomicInteger shadowed = new AtomicInteger();

  private String counted(Callable<String> code) throws Exception {
    threads.incrementAndGet();
    try {
      return code.call();
    } finally {
      threads.decrementAndGet();
    }
  }

  private String stepsAndWaits(WorkflowContext context) throws Exception {
    return counted(
        () -> {
          for (int step = 0; step < STEPS; step++) {
            context
                .sideEffect("step", String.class, _ -> "")
                .withNoOp(_ -> shadowed.incrementAndGet())
                .call();
          }
          return context.receive("never", String.class);
        });
  }

  private TestCluster cluster(int lagMs, WorkflowType<?, ?>... types) {
    TestCluster three = TestCluster.of(3, config -> config.withShadowLagMs(lagMs), types);
    cluster.set(three);
    three.elect(1);
    three.settle();
    three.announceAll();
    three.advance(1_000);
    return three;
  }

  private TestCluster running(int lagMs, WorkflowCode<String, String> code) {
    TestCluster three = cluster(lagMs, type(code));
    three.submit("w", "w", "\"in\"");
    three.settle();
    return three;
  }

  private static void request(TestCluster three, Request.Command command) {
    var answer = three.engine(1).requests().execute(command);
    three.advance(2_000);
    assertThat(answer).isCompletedWithValueMatching(any -> true);
  }

  private static void terminate(TestCluster three) {
    request(three, new Request.Cancel("w", "t", "enough", true));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void shadowsOfATerminatedRunReplayItsJournalAndExit(int lagMs) {
    terminate(running(lagMs, (context, _) -> stepsAndWaits(context)));

    assertThat(shadowed).hasValue(2 * STEPS);
    assertThat(threads).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void everyBranchReplaysItsJournalAndExits(int lagMs) {
    terminate(
        running(
            lagMs,
            (context, _) -> {
              List<Callable<String>> tasks =
                  List.of(
                      () -> context.receive("never", String.class),
                      () -> stepsAndWaits(context),
                      () -> "");
              return counted(() -> context.all(tasks).getFirst());
            }));

    assertThat(shadowed).hasValue(2 * STEPS);
    assertThat(threads).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void aShadowWaitingForAnEffectOutcomeExits(int lagMs) {
    terminate(
        running(
            lagMs,
            (context, _) ->
                counted(
                    () ->
                        context
                            .sideEffect(
                                "slow",
                                String.class,
                                _ -> {
                                  while (true) {
                                    cluster.get().runtime.block();
                                  }
                                })
                            .call())));

    assertThat(threads).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void shadowsOfATimedOutRunExit(int lagMs) {
    TestCluster three = cluster(lagMs, type((context, _) -> stepsAndWaits(context)));

    request(three, new Request.Start("w", 0, "w", json("\"in\""), 500, Map.of(), 0));

    assertThat(shadowed).hasValue(2 * STEPS);
    assertThat(threads).hasValue(0);
  }

  @Test
  void finishedRunsLeaveNoTimeoutTimers() {
    TestCluster three = cluster(0, type((_, input) -> input));
    int before = three.runtime.alarms();

    for (int run = 0; run < 50; run++) {
      var _ =
          three
              .engine(1)
              .requests()
              .execute(
                  new Request.Start("w", 0, "w" + run, json("\"in\""), 3_600_000, Map.of(), 0));
    }
    three.settle();

    assertThat(three.describe(1, "w49").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(three.runtime.alarms() - before).isLessThan(25);
  }

  @Test
  void aShadowThatCannotReadAfterTheEndOfItsRunEndsWithAllItsBranches() {
    TestCluster three =
        running(
            1_000,
            (context, _) -> {
              Callable<String> waits = () -> counted(() -> context.receive("never", String.class));
              Callable<String> reads =
                  () -> {
                    context.sleep(Duration.ofSeconds(3));
                    context.sideEffect("step", String.class, _ -> "").call();
                    return context.all(List.of(waits)).getFirst();
                  };
              return counted(() -> context.all(List.of(waits, reads)).getFirst());
            });
    three.advance(3_100);
    var _ = three.engine(1).requests().execute(new Request.Cancel("w", "t", "enough", true));
    three.settle();

    var _ = three.digests();
    MemoryDisk disk = three.node(2).disk;
    for (int record = 0; record < disk.records(); record++) {
      disk.flipBit(record, 0);
    }
    three.advance(2_000);

    assertThat(threads).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void aRestartLeavesOnlyTheThreadsOfTheNewRun(int lagMs) {
    TestCluster three = running(lagMs, (context, _) -> stepsAndWaits(context));

    request(three, new Request.Restart("w", 0, 0, "again"));

    assertThat(threads).hasValue(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void shadowsOfAChildEndWithItsParent(int lagMs) {
    WorkflowType<String, String> child =
        WorkflowType.of(
            "child", 1, String.class, String.class, (context, _) -> stepsAndWaits(context));
    TestCluster three =
        cluster(
            lagMs,
            child,
            type(
                (context, input) -> {
                  var _ = context.startChild(child, "c", input);
                  return context.receive("go", String.class);
                }));
    three.submit("w", "w", "\"in\"");
    three.settle();

    request(three, new Request.Signal("w", "s", "go", json("\"x\""), false));

    assertThat(shadowed).hasValue(2 * STEPS);
    assertThat(threads).hasValue(0);
  }
}
