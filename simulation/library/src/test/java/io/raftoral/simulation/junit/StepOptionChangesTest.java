package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Deploys code with other options for a step or a child while runs are open. */
class StepOptionChangesTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration DAY = Duration.ofDays(1);

  private static final WorkflowType<String, String> CHILD =
      WorkflowType.of(
          "child",
          1,
          String.class,
          String.class,
          (context, _) -> context.receive("never", String.class));

  private static final WorkflowType<String, String> OLD = type((context, _) -> oldStep(context));

  private static WorkflowType<String, String> type(WorkflowCode<String, String> steps) {
    return WorkflowType.of(
        "w",
        1,
        String.class,
        String.class,
        (context, input) -> {
          context.sleep(HOUR);
          String result = steps.run(context, input);
          context.sleep(DAY);
          return result;
        });
  }

  private static Effect<String> step(WorkflowContext context, String result) {
    return context.sideEffect(
        "call", String.class, _ -> SimulatedCall.taking(Duration.ofMinutes(2)).call(() -> result));
  }

  private static String oldStep(WorkflowContext context) {
    return step(context, "old").withTimeout(HOUR).call();
  }

  private static String newStep(WorkflowContext context) {
    return step(context, "new").withTotalTimeout(HOUR).call();
  }

  /** Deploys while three runs are open: after, in and before their step. */
  private static List<String> results(
      VirtualCluster cluster, WorkflowType<String, String> changed) {
    List<SimulatedRun<String>> runs = new ArrayList<>();
    runs.add(cluster.start(changed, "after", "after"));
    cluster.advance(HOUR);
    runs.add(cluster.start(changed, "in", "in"));
    cluster.advance(HOUR);
    runs.add(cluster.start(changed, "before", "before"));
    cluster.advance(MINUTE);
    cluster.deploy(changed);
    return runs.stream().map(run -> run.result()).toList();
  }

  private static VirtualCluster open(WorkflowType<String, String> type) {
    return VirtualCluster.of(3).register(type, CHILD).open();
  }

  /** If this changes, the manual and the errors may advise a total timeout. */
  @Test
  void anAddedTotalTimeoutDoesNotReplay() {
    assertThatThrownBy(
            () -> {
              try (VirtualCluster cluster = open(OLD)) {
                var _ = results(cluster, type((context, _) -> newStep(context)));
              }
            })
        .hasMessageContaining("started with different code");
  }

  @Test
  void aMarkerLetsATotalTimeoutBeAdded() {
    // The node finds a marker only in code that it can reach from the type.
    var marked =
        WorkflowType.<String, String>of(
            "w",
            1,
            String.class,
            String.class,
            (context, _) -> {
              context.sleep(HOUR);
              String result = context.changed("total") ? newStep(context) : oldStep(context);
              context.sleep(DAY);
              return result;
            });
    try (VirtualCluster cluster = open(OLD)) {
      assertThat(results(cluster, marked)).containsExactly("old", "old", "new");
    }
  }

  @Test
  void theErrorForAMissingTimeLimitAdvisesOnlyOptionsThatReplay() {
    var unlimited = type((context, _) -> step(context, "").call());
    assertThatThrownBy(
            () -> {
              try (VirtualCluster cluster = open(unlimited)) {
                var _ = cluster.start(unlimited, "w", "").result();
              }
            })
        .hasMessageContainingAll("withTimeout", "heartbeat timeout")
        .hasMessageNotContaining("total");
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINATE", "ABANDON"})
  void anAddedChildPolicyAppliesToTheChildrenThatStartLater(ParentClosePolicy policy) {
    var before = type((context, id) -> context.startChild(CHILD, id + "-child", "").id());
    var after = type((context, id) -> context.startChild(CHILD, id + "-child", "", policy).id());
    try (VirtualCluster cluster = open(before)) {
      List<String> children = results(cluster, after);
      cluster.advance(MINUTE);

      assertThat(children)
          .map(id -> cluster.describe(id).summary().status())
          .containsExactly(
              RunStatus.CANCELLED,
              RunStatus.CANCELLED,
              policy == ParentClosePolicy.ABANDON ? RunStatus.RUNNING : RunStatus.TERMINATED);
    }
  }
}
