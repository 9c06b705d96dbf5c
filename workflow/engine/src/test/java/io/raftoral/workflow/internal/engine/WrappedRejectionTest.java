package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A future's exception does not hide a failure that decides about a step's retry. */
class WrappedRejectionTest {
  private static Exception declined() {
    return new NumberFormatException("card 4242");
  }

  record Bank(Queue<Exception> failures) {}

  @DistributedWorkflow
  public static class Payment {
    private final Bank bank;

    public Payment(Bank bank) {
      this.bank = bank;
    }

    public String run(String order) throws Exception {
      try {
        return order.equals("once") ? chargeOnce() : charge();
      } catch (NumberFormatException declined) {
        return "declined " + declined.getMessage();
      }
    }

    @SideEffect(timeout = "10s", notOn = IllegalArgumentException.class)
    private String charge() throws Exception {
      return call();
    }

    @SideEffect(
        timeout = "10s",
        delivery = Delivery.AT_MOST_ONCE,
        notExecutedOn = UnsupportedOperationException.class,
        retry = @Retry(attempts = 2))
    private String chargeOnce() throws Exception {
      return call();
    }

    private String call() throws Exception {
      Exception failure = bank.failures().poll();
      if (failure != null) throw failure;
      return "paid";
    }
  }

  static Stream<Exception> wrappedRejections() {
    return Stream.of(
        new CompletionException(declined()),
        new ExecutionException(declined()),
        new ExecutionException(new CompletionException(declined())));
  }

  static Stream<Exception> otherFailures() {
    return Stream.of(
        new CompletionException(new IOException("reset")),
        new CompletionException("no cause", null),
        new IllegalStateException(declined()),
        new CompletionException(new IllegalStateException(declined())));
  }

  @ParameterizedTest
  @MethodSource("wrappedRejections")
  void theCodeReceivesTheRejectionAtOnce(Exception wrapped) {
    assertThat(resultAfter("", wrapped)).isEqualTo("\"declined card 4242\"");
  }

  @ParameterizedTest
  @MethodSource("otherFailures")
  void otherFailuresAreRetried(Exception failure) {
    assertThat(resultAfter("", failure)).isEqualTo("\"paid\"");
  }

  @Test
  void aWrappedExceptionStillProvesThatNothingWasExecuted() {
    Exception wrapped = new CompletionException(new UnsupportedOperationException());

    assertThat(resultAfter("once", wrapped)).isEqualTo("\"paid\"");
  }

  @Test
  void aWrappedRequestToRetryLaterKeepsItsDelay() {
    Exception wrapped =
        new CompletionException(new RetryLaterException(Duration.ofHours(1), new IOException()));

    assertThat(resultAfter("", wrapped)).isNull();
  }

  /** Returns the run's result after ten seconds, or null. */
  private static @Nullable String resultAfter(String order, Exception failure) {
    Bank bank = new Bank(new ArrayDeque<>(List.of(failure)));
    DeployedCluster cluster =
        new DeployedCluster(OwnersMode.LEADER, DeployedCluster.build(Payment.class, bank));
    cluster.start("order-1", "'" + order + "'");
    cluster.three.advance(10_000);

    assertThat(bank.failures()).isEmpty();
    return cluster.describe("order-1").result();
  }
}
