package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.base.OldRules;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Applies the remedies of the page on editions, and of edition 3's errors, to open edition 2 runs.
 * {@link EditionMoveTest} has those that only add an option to a step.
 */
class EditionRemediesTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration DAY = Duration.ofDays(1);

  /**
   * Deploys while three runs are open: after, in and before a step. Their code must sleep for an
   * hour, call steps that take ten minutes each, and sleep for a day.
   */
  private static List<String> results(
      SimulatedCluster cluster,
      Function<String, SimulatedRun<String>> start,
      Consumer<SimulatedCluster> deployment) {
    List<SimulatedRun<String>> runs = new ArrayList<>();
    runs.add(start.apply("after"));
    cluster.advance(HOUR);
    runs.add(start.apply("in"));
    cluster.advance(HOUR);
    runs.add(start.apply("before"));
    cluster.advance(MINUTE);
    deployment.accept(cluster);
    cluster.advance(DAY.multipliedBy(2));
    List<String> results = runs.stream().map(run -> run.result()).toList();
    assertThat(runs).allSatisfy(run -> assertThat(run.describe().divergences()).isEmpty());
    return results;
  }

  private static List<String> results(
      WorkflowType<String, String> before, Consumer<SimulatedCluster> deployment) {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(before).build().open()) {
      return results(cluster, id -> cluster.start(before, id, id), deployment);
    }
  }

  private static List<String> resultsOfOldOrder(Class<?> deployed) {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(OldOrder.class).build().open()) {
      return results(
          cluster, id -> cluster.start(OldOrder::run, id, id), _ -> cluster.deploy(deployed));
    }
  }

  private static WorkflowType<String, String> type(
      int edition, int version, WorkflowCode<String, String> steps) {
    return WorkflowType.of(
            "w",
            version,
            String.class,
            String.class,
            (context, input) -> {
              context.sleep(HOUR);
              String result = steps.run(context, input);
              context.sleep(DAY);
              return result;
            })
        .withOldRules(OldRules.ofEdition(edition));
  }

  private static void takeTenMinutes() {
    SimulatedCall.taking(Duration.ofMinutes(10)).run(() -> {});
  }

  private static Effect<String> step(String name) {
    return Workflow.context()
        .sideEffect(
            name,
            String.class,
            _ -> {
              takeTenMinutes();
              if (name.equals("fails")) {
                throw new IllegalStateException("503");
              }
              return name;
            });
  }

  static final class OutOfStock extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** Edition 3 rejects the missing time limits, and each {@code catch}. */
  @DistributedWorkflow(name = "Order", edition = 2)
  static class OldOrder {
    public String run(String input) {
      Workflow.sleep(HOUR);
      String result = "";
      try {
        reserve();
      } catch (OutOfStock _) {
        result += "sold out";
      }
      try {
        quote();
      } catch (TimeoutException _) {
        result += ", late";
      }
      Workflow.sleep(DAY);
      return result;
    }

    @SideEffect
    void reserve() {
      takeTenMinutes();
      throw new OutOfStock();
    }

    @SideEffect(timeout = "5m")
    void quote() throws TimeoutException {
      takeTenMinutes();
    }
  }

  @DistributedWorkflow(name = "Order", edition = 3)
  @SideEffectDefaults(timeout = "1h", notOn = OutOfStock.class)
  static class CorrectedOrder {
    public String run(String input) {
      Workflow.sleep(HOUR);
      String result = "";
      try {
        reserve();
      } catch (OutOfStock _) {
        result += "sold out";
      }
      try {
        quote();
      } catch (TimeoutException _) {
        result += ", late";
      }
      Workflow.sleep(DAY);
      return result;
    }

    @SideEffect
    void reserve() {
      takeTenMinutes();
      throw new OutOfStock();
    }

    @SideEffect(timeout = "5m", retry = @Retry(attempts = 2))
    void quote() throws TimeoutException {
      takeTenMinutes();
    }
  }

  @Test
  void theOptionsThatTheLintAdvisesKeepEachCatchReachable() {
    assertThat(resultsOfOldOrder(CorrectedOrder.class)).containsOnly("sold out, late");
  }

  @DistributedWorkflow(name = "Order", edition = 3)
  @SideEffectDefaults(timeout = "1h")
  static class SuppressedOrder {
    @AllowNondeterminism(reason = "the operator decides", rules = "wait")
    public String run(String input) {
      Workflow.sleep(HOUR);
      String result = "";
      try {
        reserve();
      } catch (OutOfStock _) {
        result += "sold out";
      }
      try {
        quote();
      } catch (Exception e) {
        result += Workflow.isStepFailure(e) ? ", late" : "";
      }
      Workflow.sleep(DAY);
      return result;
    }

    @SideEffect
    void reserve() {
      takeTenMinutes();
      throw new OutOfStock();
    }

    @SideEffect(timeout = "5m", retry = @Retry(attempts = 1))
    void quote() {
      takeTenMinutes();
    }
  }

  @Test
  void aCatchWhoseFindingIsSuppressedSeesOldFailuresAndThenOnlyTheOperators() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(OldOrder.class).build().open()) {
      List<String> results =
          results(
              cluster,
              id -> cluster.start(OldOrder::run, id, id),
              _ -> {
                cluster.deploy(SuppressedOrder.class);
                cluster.advance(DAY.multipliedBy(2));
                cluster.client().failStep("in", "reserve");
                cluster.client().failStep("before", "reserve");
              });

      assertThat(results).containsOnly("sold out, late");
    }
  }

  @DistributedWorkflow(name = "Import", edition = 2)
  static class OldImport {
    public String run(String input) {
      Workflow.sleep(HOUR);
      String result = "read";
      try {
        read();
      } catch (Exception _) {
        result = "unreadable";
      }
      Workflow.sleep(DAY);
      return result;
    }

    @SideEffect
    void read() {
      takeTenMinutes();
      throw new UncheckedIOException(new IOException());
    }
  }

  @DistributedWorkflow(name = "Import", edition = 3)
  static class NewImport {
    public String run(String input) {
      Workflow.sleep(HOUR);
      String result = "read";
      try {
        read();
      } catch (SideEffectFailedException e) {
        result = e.isA(UncheckedIOException.class) ? "unreadable" : "other";
      }
      Workflow.sleep(DAY);
      return result;
    }

    @SideEffect(timeout = "1h", notOn = UncheckedIOException.class)
    void read() {
      takeTenMinutes();
      throw new UncheckedIOException(new IOException());
    }
  }

  @Test
  void aTestWithIsARecognizesAFailureThatEdition2Recorded() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(OldImport.class).build().open()) {
      assertThat(
              results(
                  cluster,
                  id -> cluster.start(OldImport::run, id, id),
                  _ -> cluster.deploy(NewImport.class)))
          .containsOnly("unreadable");
    }
  }

  private static WorkflowType<String, String> anyOfTwo(
      int edition, UnaryOperator<Effect<String>> options) {
    return type(
        edition,
        1,
        (_, _) -> {
          Callable<String> failing = () -> options.apply(step("fails")).call();
          try {
            return Workflow.any(List.of(failing, failing));
          } catch (SideEffectFailedException _) {
            return "fallback";
          }
        });
  }

  private static Effect<String> withTwoAttempts(Effect<String> step) {
    return step.withTimeout(HOUR).withRetry(RetryPolicy.exponential(2, MINUTE));
  }

  @Test
  void aRetryPolicyLetsAnyFail() {
    assertThat(
            results(
                anyOfTwo(2, step -> step),
                cluster -> cluster.deploy(anyOfTwo(3, EditionRemediesTest::withTwoAttempts))))
        .containsOnly("fallback");
  }

  @Test
  void aRetryPolicyKeepsAScheduleFromSkipping() {
    WorkflowType<String, String> before = type(2, 1, (_, _) -> step("fails").call());
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(before).build().open()) {
      var schedules = cluster.client().schedules();
      schedules.put("s", ScheduleTiming.every(DAY), before, "", ScheduleOptions.DEFAULT);
      schedules.trigger("s");
      cluster.advance(HOUR.plus(MINUTE));
      cluster.deploy(type(3, 1, (_, _) -> withTwoAttempts(step("fails")).call()));
      cluster.advance(DAY.multipliedBy(3));

      assertThat(schedules.describe("s").started()).isEqualTo(4);
      assertThat(schedules.describe("s").skipped()).isZero();
    }
  }

  @DistributedWorkflow(name = "Import", edition = 3)
  static class MarkedImport {
    public String run(String input) {
      Workflow.sleep(HOUR);
      String result = "read";
      try {
        if (Workflow.changed("total-timeout")) {
          readWithinAnHour();
        } else {
          read();
        }
      } catch (Exception _) {
        result = "unreadable";
      }
      Workflow.sleep(DAY);
      return result;
    }

    @SideEffect(timeout = "1h", notOn = UncheckedIOException.class)
    void read() {
      takeTenMinutes();
      throw new UncheckedIOException(new IOException());
    }

    @SideEffect(totalTimeout = "1h")
    void readWithinAnHour() {}
  }

  @Test
  void aMarkerLetsATotalTimeoutBeAdded() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(OldImport.class).build().open()) {
      assertThat(
              results(
                  cluster,
                  id -> cluster.start(OldImport::run, id, id),
                  _ -> cluster.deploy(MarkedImport.class)))
          .containsExactly("unreadable", "unreadable", "read");
    }
  }

  @Test
  void aNewVersionLetsATotalTimeoutBeAdded() {
    WorkflowType<String, String> before = type(2, 1, (_, _) -> step("old").call());
    WorkflowType<String, String> after =
        type(3, 2, (_, _) -> step("new").withTotalTimeout(HOUR).call());

    assertThat(results(before, cluster -> cluster.deploy(after))).containsOnly("old");
  }

  private static final WorkflowType<String, String> CHILD =
      WorkflowType.of(
              "child",
              1,
              String.class,
              String.class,
              (context, _) -> {
                context.sleep(DAY.multipliedBy(9));
                return "";
              })
          .withEdition(3);

  @ParameterizedTest
  @EnumSource(names = {"TERMINATE", "ABANDON"})
  void anAddedChildPolicyAppliesToTheChildrenThatStartLater(ParentClosePolicy policy) {
    WorkflowType<String, String> before =
        type(2, 1, (context, id) -> context.startChild(CHILD, id + "-child", "").id());
    WorkflowType<String, String> after =
        type(3, 1, (context, id) -> context.startChild(CHILD, id + "-child", "", policy).id());
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(before).register(CHILD).build().open()) {
      List<String> children =
          results(cluster, id -> cluster.start(before, id, id), _ -> cluster.deploy(after));
      cluster.advance(MINUTE);

      assertThat(children)
          .map(id -> cluster.client().describe(id).summary().status())
          .containsExactly(
              RunStatus.TERMINATED,
              RunStatus.TERMINATED,
              policy == ParentClosePolicy.ABANDON ? RunStatus.RUNNING : RunStatus.TERMINATED);
    }
  }
}
