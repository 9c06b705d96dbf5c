package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A restart's input is checked against the parameters for which it was first written. */
class RestartedInputTest {
  @DistributedWorkflow(name = "w")
  static class Transfer {
    public String run(String from, String to) {
      return Workflow.receive("continue", Boolean.class)
          ? Workflow.continueAsNew(List.of(from, to), ContinueOptions.DEFAULT.withChildren())
          : from + ">" + to;
    }
  }

  @DistributedWorkflow(name = "w")
  static class Swapped {
    public String run(String to, String from) {
      Workflow.receive("continue", Boolean.class);
      return from + ">" + to;
    }
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void swappedParametersBlockARestartUntilTheyAreRestored(
      boolean hasContinued, boolean deletesSources) {
    var cluster = new DeployedCluster(OwnersMode.LEADER, DeployedCluster.build(Transfer.class));
    cluster.start("w", "['a','b']");
    if (hasContinued) {
      cluster.signal("w", "continue", "true");
    }
    for (int i = 0; i < 2; i++) {
      cluster.deploy(DeployedCluster.build(Swapped.class));
      long source = restart(cluster);
      // The first run is retained, because its number identifies the children.
      if (deletesSources && (hasContinued || i > 0)) {
        cluster.execute(new Request.Delete("w", source, cluster.nextRequestId()));
      }
    }
    cluster.deploy(DeployedCluster.build(Swapped.class));
    cluster.signal("w", "continue", "false");
    assertThat(cluster.describe("w").result()).isNull();
    assertThat(cluster.describe("w").problem()).contains("parameters");

    cluster.deploy(DeployedCluster.build(Transfer.class));
    assertThat(cluster.describe("w").result()).isEqualTo("\"a>b\"");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aStoredFormat7RestartIsNotMistakenForTheWriterOfTheInput(int laterRestarts) {
    OldRules rules = OldRules.EDITION_2.inFormat(7);
    var cluster =
        new DeployedCluster(
            OwnersMode.LEADER, DeployedCluster.build(Transfer.class).withOldRules(rules));
    cluster.start("w", "['a','b']");
    cluster.deploy(DeployedCluster.build(Swapped.class).withOldRules(rules));
    restart(cluster);

    cluster.deploy(DeployedCluster.build(Transfer.class));
    for (int i = 0; i < laterRestarts; i++) {
      cluster.execute(new Request.Delete("w", restart(cluster), cluster.nextRequestId()));
    }
    cluster.deploy(DeployedCluster.build(Transfer.class));
    cluster.signal("w", "continue", "false");

    assertThat(cluster.problems("w")).isEmpty();
    assertThat(cluster.describe("w").result()).isEqualTo("\"a>b\"");
  }

  /** Restarts the current run, and returns its number. */
  private static long restart(DeployedCluster cluster) {
    long source = cluster.describe("w").summary().run();
    cluster.execute(new Request.Restart("w", 0, 0, cluster.nextRequestId(), source, "", true));
    return source;
  }
}
