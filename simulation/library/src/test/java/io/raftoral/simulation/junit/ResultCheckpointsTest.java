package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A sealed result type with exceptions works wherever a workflow stores a value. */
class ResultCheckpointsTest {
  private static final TaskType<Integer, Failure> REVIEW =
      TaskType.of("review", Integer.class, Failure.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  sealed interface Result<T, E> {}

  record Ok<T, E>(T value) implements Result<T, E> {}

  record Err<T, E>(E error) implements Result<T, E> {}

  record Failure(Declined error) {}

  @SuppressWarnings("serial")
  static class Declined extends Exception {
    final int code;

    Declined(int code) {
      super("declined", new IOException("bank"));
      this.code = code;
    }
  }

  @DistributedWorkflow(name = "Payment")
  static class Payment {
    @Replicated Result<String, Exception> last = new Ok<>("");

    public Result<String, Exception> run(Err<String, Declined> input) {
      last = returning(input.error().code);
      try {
        throwing(codeOf(last));
      } catch (Declined e) {
        last = new Err<>(e);
      }
      Workflow.sleep(Duration.ofDays(1));
      return new Err<>(Workflow.task(REVIEW, codeOf(last)).call().error());
    }

    @SideEffect(timeout = "1h")
    Result<String, Exception> returning(int code) {
      return new Err<>(new Declined(code + 1));
    }

    @SideEffect(timeout = "1h", notOn = Declined.class)
    void throwing(int code) throws Declined {
      throw new Declined(code + 1);
    }

    @Query
    Result<String, Exception> last() {
      return last;
    }
  }

  /** The same code with other stack traces. */
  @DistributedWorkflow(name = "Payment")
  static class MovedPayment extends Payment {
    @Override
    public Result<String, Exception> run(Err<String, Declined> input) {
      return Objects.requireNonNull(super.run(input));
    }
  }

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Payment.class)
          .worker(worker -> worker.handle(REVIEW, (code, _) -> new Failure(new Declined(code + 1))))
          .build();

  @Test
  void errorsKeepTheirClassThroughAFailoverARestartAndADeployment() {
    Err<String, Declined> input = new Err<>(new Declined(50));
    var run = cluster.start(Payment::run, "p", input);
    cluster.advance(Duration.ofSeconds(1));
    cluster.killLeader();
    assertThat(codeOf(run.query(Payment::last))).isEqualTo(52);

    cluster.heal();
    cluster.restartAll();
    cluster.deploy(MovedPayment.class);

    // A worker chooses no classes, so only the declared one is kept.
    assertThat(((Err<String, Exception>) run.result()).error())
        .isInstanceOf(Declined.class)
        .hasFieldOrPropertyWithValue("code", 53)
        .cause()
        .hasToString("java.lang.Throwable: bank");
  }

  private static int codeOf(Result<String, Exception> result) {
    return result instanceof Err(Declined declined) && declined.getCause() instanceof IOException
        ? declined.code
        : -100;
  }
}
