package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Waiting for earlier messages costs a caller no value that the run replaces by itself. */
class AwaitValueCauseTest {
  @DistributedWorkflow
  public static class Packing {
    public void run() {
      Workflow.sleep(Duration.ofMillis(400));
    }
  }

  /** Replaces PAID for the given cause, while the signal "go" waits behind a slow handler. */
  @DistributedWorkflow
  public static class Parcel {
    @Replicated private String status = "NEW";
    @Replicated private boolean released;

    public void run(String cause) {
      status = "PAID";
      switch (cause) {
        case "timer", "timer in an open run" -> sleep();
        case "timeout" -> {
          var _ = Workflow.await(() -> false, Duration.ofMillis(400));
        }
        case "effect" -> call(400);
        case "child" -> Workflow.startChild(Packing::run, Workflow.id() + "-packing").result();
        case "race won by a timer" ->
            Workflow.race(List.<Callable<Boolean>>of(this::sleep, this::block));
        case "race won by a message" ->
            Workflow.race(List.<Callable<Boolean>>of(this::awaitRelease, this::block));
        case "condition" -> awaitRelease();
        case "receive" -> Workflow.receive("label", String.class);
        default -> block();
      }
      status = "SHIPPED";
      if (cause.equals("timer in an open run")) {
        block();
      }
    }

    @Signal
    public void prepare(String cause) {
      if (cause.equals("timer of a handler")) {
        sleep();
        status = "SHIPPED";
      }
    }

    @Signal
    public void pause(String cause) {
      if (cause.equals("handler that set the value")) {
        status = "PACKED";
      }
      call(500);
      if (cause.startsWith("handler")) {
        status = "SHIPPED";
      }
    }

    @Signal
    public void go(String cause) {
      released = true;
    }

    @Query
    public String status() {
      return status;
    }

    private boolean sleep() {
      Workflow.sleep(Duration.ofMillis(400));
      return true;
    }

    private boolean awaitRelease() {
      Workflow.await(() -> released);
      return true;
    }

    private boolean block() {
      Workflow.sleep(Duration.ofDays(1));
      return true;
    }

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 2, backoff = "1ms"))
    private void call(int ms) {
      if (Workflow.effect().attempt() == 1) {
        throw new RetryLaterException(Duration.ofMillis(ms), new IllegalStateException("busy"));
      }
    }
  }

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          // With this seed, no node has apply stalls, which can outlast the one-second wait.
          .seed(9)
          .owners(Owners.EVERY_NODE)
          .register(Parcel.class)
          .register(Packing.class)
          .build();

  @ParameterizedTest
  @CsvSource({
    "timer, PAID",
    "timer in an open run, PAID",
    "timer of a handler, PAID",
    "timeout, PAID",
    "effect, PAID",
    "child, PAID",
    "race won by a timer, PAID",
    "handler that set the value, PACKED",
    "handler after its effect, SHIPPED",
    "condition, SHIPPED",
    "receive, SHIPPED",
    "race won by a message, SHIPPED"
  })
  void theLastValueIsSkippedOnlyIfAMessageReplacesIt(String cause, String expected) {
    var client = cluster.client();
    for (String id : List.of("await", "poll")) {
      var run = client.start(Parcel::run, id, cause);
      for (String signal : List.of("prepare", "pause", cause.equals("receive") ? "label" : "go")) {
        client.signal(id, signal, signal, '"' + cause + '"');
      }
      cluster.advance(Duration.ofMillis(50));

      String first =
          id.equals("await")
              ? run.awaitValue("status", String.class, _ -> true, Duration.ofHours(1))
              : client.changes(id, "status", "settled", Duration.ZERO).changes().getFirst().value();
      assertThat(first).as(id).contains(expected);
    }
  }
}
