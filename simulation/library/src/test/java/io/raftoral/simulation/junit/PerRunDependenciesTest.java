package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.PerRun;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class PerRunDependenciesTest {
  /** Mutates its constructor argument. */
  @DistributedWorkflow
  @AllowNondeterminism(reason = "each run has its own builder", rules = "io")
  public static class Greeting {
    private final StringBuilder text;
    private final String name;

    public Greeting(StringBuilder text, String name) {
      this.text = text.append("hello ");
      this.name = name;
    }

    /** Sleeps long enough for the run to be evicted and rebuilt. */
    public String run() {
      Workflow.sleep(Duration.ofDays(2));
      return text.append(name).toString();
    }
  }

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Greeting.class, new PerRun<>(StringBuilder.class, StringBuilder::new), "ada")
          .build();

  @Test
  void eachRunGetsItsOwnMutableConstructorArguments() {
    for (String id : new String[] {"a", "b", "c"}) {
      SimulatedRun<String> run = cluster.start(Greeting::run, id);
      cluster.advance(Duration.ofDays(1));
      cluster.killLeader();
      assertThat(run.result()).isEqualTo("hello ada");
      cluster.restartAll();
    }
  }

  @Test
  void aConstructorWithMismatchedParametersIsReported() {
    assertThatThrownBy(() ->
            SimulatedCluster.of(1)
                .register(Greeting.class, new PerRun<>(Integer.class, () -> 1), "ada"))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("no constructor for (Integer, String)");
  }
}
