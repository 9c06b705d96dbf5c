package io.raftoral.examples.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** The log lines that report what a suggested restart assumes. */
@Isolated // replaces System.err
class RestartAssumptionsTest {
  @DistributedWorkflow
  static class Order {
    public boolean run(boolean mustShip) {
      return Workflow.saga(saga -> {
        saga.compensateWith(this::alert);
        charge();
        try {
          ship();
          return true;
        } catch (IllegalStateException down) {
          if (mustShip) {
            throw down;
          }
          return false;
        }
      });
    }

    @SideEffect(timeout = "1m")
    void alert() {}

    @SideEffect(timeout = "1m")
    void charge() {}

    @SideEffect(timeout = "1m", notOn = IllegalStateException.class)
    void ship() {
      throw new IllegalStateException("down");
    }
  }

  private static String logOf(Runnable program) {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      program.run();
      QueuedLog.awaitWritten();
    } finally {
      System.setErr(original);
    }
    return log.toString(UTF_8);
  }

  private static String logOfSuggestion(boolean mustShip) {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Order.class).open()) {
      cluster.start(Order::run, "w", mustShip);
      cluster.advance(Duration.ofSeconds(1));
      return logOf(() -> cluster.client().restartPoint("w"));
    }
  }

  @Test
  void aRestartNamesTheStepThatItTakesForUndone() {
    assertThat(logOfSuggestion(true))
        .contains("effect alert (position 3) has undone effect charge (position 1)");
  }

  @Test
  void aRestartNamesTheHandledFailureThatItKeeps() {
    assertThat(logOfSuggestion(false))
        .contains("does not retry effect ship (position 2)", "pass position 1");
  }
}
