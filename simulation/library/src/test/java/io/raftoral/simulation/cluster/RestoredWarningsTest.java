package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A restored cluster warns about what a run did before the backup. */
class RestoredWarningsTest {
  private static final WorkflowType<String, Integer> PURCHASE =
      WorkflowType.of("purchase", 1, String.class, Integer.class, RestoredWarningsTest::purchase);

  private static final WorkflowType<String, String> LEG =
      WorkflowType.<String, String>of(
          "leg",
          1,
          String.class,
          String.class,
          (context, _) -> context.shielded(() -> sleep(context) + book(context)));

  private static final WorkflowType<String, String> TRIP =
      WorkflowType.<String, String>of(
          "trip",
          1,
          String.class,
          String.class,
          (context, _) ->
              context.race(
                  List.of(
                      () -> context.startChild(LEG, "leg", "").result(),
                      () -> context.receive("stop", String.class))));

  private RestorableCluster cluster = new RestorableCluster(1, false, PURCHASE, LEG, TRIP).start();

  private static Integer purchase(WorkflowContext context, String unused) {
    AtomicInteger amount = new AtomicInteger(2_000);
    context.onSignal("set", Integer.class, amount::set);
    sleep(context);
    context.receive("approve", Integer.class);
    return amount.get();
  }

  private static String book(WorkflowContext context) {
    return context
        .<String>sideEffect("book", String.class, _ -> "booked")
        .withTimeout(Duration.ofSeconds(10))
        .call();
  }

  private static String sleep(WorkflowContext context) {
    context.sleep(Duration.ofMinutes(3));
    return "done";
  }

  /** Returns the kinds of warnings of a run that was open at the backup. */
  private List<String> completeAfterRestore(String id, boolean hold) {
    cluster.run(500);
    assertThat(cluster.client.describe(id).summary().status().ended()).isFalse();
    cluster = cluster.restore(2, cluster.backup(cluster.leader()), hold);
    if (hold) {
      cluster.client.recovery().resumeExcept(List.of());
    }
    cluster.skip(Duration.ofMinutes(2));
    cluster.await(
        id + " completes",
        () -> cluster.client.describe(id).summary().status() == RunStatus.COMPLETED);
    return cluster.client.warnings(id, cluster.client.describe(id).summary().run()).stream()
        .map(RunWarning::kind)
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"approve, set, false", "approve, set, true", "set, approve, true"})
  void anOvertakenSignalIsReported(String first, String second, boolean hold) {
    var run = cluster.client.start(PURCHASE, "p", "");
    run.signal(first, 7);
    run.signal(second, 7);

    assertThat(completeAfterRestore("p", hold))
        .isEqualTo(first.equals("approve") ? List.of(RunWarning.CODE) : List.of());
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void aLosingChildThatCompletesIsReported(boolean hold) {
    var run = cluster.client.start(TRIP, "t", "");
    cluster.run(500);
    run.signal("stop", "");

    assertThat(completeAfterRestore("t", hold)).containsExactly(RunWarning.OUTCOME_UNKNOWN);
  }
}
