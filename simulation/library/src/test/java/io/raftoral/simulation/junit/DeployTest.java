package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link VirtualCluster#deploy}, which rolls out changed workflow code while runs are open.
 * The {@code world} lists record the side effects that were executed.
 */
class DeployTest {
  @DistributedWorkflow(name = "Shop")
  static class Before {
    private final List<String> world;

    Before(List<String> world) {
      this.world = world;
    }

    public String run(String order) {
      act("charge " + order);
      Workflow.sleep(Duration.ofDays(3));
      return act("send " + order);
    }

    @SideEffect(timeout = "1h")
    private String act(String what) {
      world.add(what);
      return what;
    }
  }

  /** The new code, which checks for fraud first. */
  @DistributedWorkflow(name = "Shop")
  static class After {
    private final List<String> world;

    After(List<String> world) {
      this.world = world;
    }

    public String run(String order) {
      if (Workflow.changed("fraud-check")) {
        act("check " + order);
      }
      act("charge " + order);
      Workflow.sleep(Duration.ofDays(3));
      return act("mail and send " + order);
    }

    @SideEffect(timeout = "1h")
    private String act(String what) {
      world.add(what);
      return what;
    }
  }

  @Test
  void openRunsKeepTheOldPathUnderTheNewCode() {
    List<String> world = new ArrayList<>();
    for (Owners owners : List.of(Owners.LEADER, Owners.EVERY_NODE)) {
      world.clear();
      try (SimulatedCluster cluster =
          SimulatedCluster.of(3).owners(owners).register(Before.class, world).build().open()) {
        var oldRun = cluster.start(Before::run, "old", "a");
        cluster.advance(Duration.ofDays(1));
        cluster.deploy(After.class, world);
        var newRun = cluster.start(After::run, "young", "b");
        assertThat(oldRun.result()).isEqualTo("mail and send a");
        assertThat(newRun.result()).isEqualTo("mail and send b");
        assertThat(world)
            .containsExactly(
                "charge a", "check b", "charge b", "mail and send a", "mail and send b");
      }
    }
  }

  private static WorkflowType<String, String> type(int version, WorkflowCode<String, String> code) {
    return WorkflowType.of("plain", version, String.class, String.class, code);
  }

  private static final WorkflowType<String, String> SLEEPS =
      type(
          1,
          (context, text) -> {
            context.sleep(Duration.ofDays(1));
            return context.continueAsNew(text);
          });

  @Test
  void continueAsNewSwitchesToTheNewVersion() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(SLEEPS).build().open()) {
      SimulatedRun<String> run = cluster.start(SLEEPS, "r", "x");
      cluster.deploy(type(2, (context, text) -> "version 2 of " + text));
      assertThat(run.result()).isEqualTo("version 2 of x");
    }
  }

  @Test
  void aDeploymentThatBreaksOpenRunsFailsTheTest() {
    WorkflowType<String, String> incompatible =
        type(
            1,
            (context, text) -> {
              context.randomUuid();
              context.sleep(Duration.ofDays(1));
              return text;
            });
    assertThatThrownBy(
            () -> {
              try (SimulatedCluster cluster =
                  SimulatedCluster.of(3).register(SLEEPS).build().open()) {
                cluster.start(SLEEPS, "r", "x");
                cluster.advance(Duration.ofHours(1));
                cluster.deploy(incompatible);
                cluster.advance(Duration.ofDays(2));
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("workflow r was started with different code than is deployed")
        .hasMessageContaining("DeployTest.java")
        .hasMessageContaining("changed(");
  }

  @Test
  void aDeploymentDoesNotReplayFinishedRuns() {
    WorkflowType<String, String> before = type(1, (context, text) -> "old " + context.now());
    for (Owners owners : List.of(Owners.LEADER, Owners.EVERY_NODE)) {
      try (SimulatedCluster cluster =
          SimulatedCluster.of(3).owners(owners).register(before).build().open()) {
        assertThat(cluster.start(before, "finished", "").result()).startsWith("old");
        cluster.deploy(type(1, (context, text) -> "new"));
        assertThat(cluster.start(before, "young", "").result()).isEqualTo("new");
        cluster.rollBack();
        cluster.restartAll();
      }
    }
  }
}
