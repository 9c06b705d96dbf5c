package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.DeployedCluster.build;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Open runs continue with the constants of a new build, and its nodes warn about that. */
@Isolated // Replaces System.err.
class ChangedConstantsTest {
  @DistributedWorkflow(name = "order")
  static class Original {
    public String run(String input) {
      charge(1000);
      return Workflow.receive("ship", String.class, Duration.ofDays(7)).orElseThrow();
    }

    @SideEffect(timeout = "1h")
    void charge(int cents) {}
  }

  @DistributedWorkflow(name = "order")
  static class Changed {
    public String run(String input) {
      charge(1500);
      return Workflow.receive("ship", String.class, Duration.ofDays(1)).orElseThrow();
    }

    @SideEffect(timeout = "1h")
    void charge(int cents) {}
  }

  private static List<String> warningsAfterDeploying(Class<?> next) {
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, build(Original.class));
    cluster.startAll("''");
    cluster.acceptChange("charge");
    PrintStream err = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      cluster.deploy(build(next));
      cluster.signalAll("ship", "'shipped'");
      QueuedLog.awaitWritten();
    } finally {
      System.setErr(err);
    }
    cluster.assertAllCompleted("'shipped'");
    return log.toString(UTF_8).lines().filter(line -> line.contains("changed(...)")).toList();
  }

  @Test
  void eachNodeWarnsAboutAnAcceptedArgumentAndAChangedTimer() {
    List<String> warnings = warningsAfterDeploying(Changed.class);

    for (String change : List.of("an argument of effect charge", "the duration of a timer")) {
      assertThat(warnings.stream().filter(line -> line.contains(change)))
          .as("one per node, for six runs")
          .hasSize(3);
    }
  }

  @Test
  void unchangedCodeCausesNoWarning() {
    assertThat(warningsAfterDeploying(Original.class)).isEmpty();
  }
}
