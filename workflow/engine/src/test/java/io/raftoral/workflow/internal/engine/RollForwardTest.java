package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.IDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs that started on a fully deployed new build block when that build is rolled back, and finish
 * when it is deployed again. A "marked" build calls {@code changed} or {@code version}.
 */
class RollForwardTest {
  private static final WorkflowType<String, String> UNMARKED =
      WorkflowType.of("order", 1, String.class, String.class, (context, _) -> ship(context, 0));
  private static final WorkflowType<String, String> MARKED =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, _) -> ship(context, context.changed("fee") ? 1 : 0));
  private static final WorkflowType<String, String> MARKED_TWICE =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, _) -> ship(context, context.version("fee", 2)));
  private static final WorkflowType<String, String> SECOND_VERSION =
      WorkflowType.of("order", 2, String.class, String.class, (context, _) -> ship(context, 3));

  private static String ship(WorkflowContext context, int fee) {
    return context.receive("ship", String.class) + fee;
  }

  private static void assertBlocksUntilRolledForward(
      OwnersMode owners,
      WorkflowType<?, ?> older,
      List<WorkflowType<?, ?>> newer,
      String problem,
      int fee) {
    DeployedCluster cluster = new DeployedCluster(owners, older);
    cluster.deploy(newer.toArray(WorkflowType[]::new));
    cluster.startAll("''");
    cluster.deploy(older);
    cluster.signalAll("ship", "'fee '");
    cluster.assertAllBlocked(problem);

    cluster.deploy(newer.toArray(WorkflowType[]::new));
    cluster.assertAllCompleted("'fee " + fee + "'");
    assertThat(IDS).flatMap(cluster::problems).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void runsThatTookAMarkerResumeAfterARollForward(OwnersMode owners) {
    assertBlocksUntilRolledForward(owners, UNMARKED, List.of(MARKED), "no longer calls changed", 1);
  }

  @ParameterizedTest
  @EnumSource
  void runsWithAHigherMarkerVersionResumeAfterARollForward(OwnersMode owners) {
    assertBlocksUntilRolledForward(owners, MARKED, List.of(MARKED_TWICE), "has only version 1", 2);
  }

  @ParameterizedTest
  @EnumSource
  void runsOfARemovedVersionResumeAfterARollForward(OwnersMode owners) {
    assertBlocksUntilRolledForward(
        owners, UNMARKED, List.of(UNMARKED, SECOND_VERSION), "version 2 is not registered", 3);
  }
}
