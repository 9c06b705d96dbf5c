package io.raftoral.workflow.internal.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A business failure inside a future's exception is retried, and the node says why. */
@Isolated // Replaces System.err.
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
      return charge();
    }

    @SideEffect(timeout = "10s", notOn = IllegalArgumentException.class)
    private String charge() throws Exception {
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
  void onlyTheFirstAttemptLogsHowToUnwrap(Exception wrapped) {
    assertThat(warningsAfter(wrapped, wrapped, wrapped))
        .singleElement()
        .asString()
        .contains("WARN", "charge", "order-1", "NumberFormatException", "getCause()")
        .contains(wrapped.getClass().getName())
        .doesNotContain("4242");
  }

  @Test
  void anOutageBeforeTheRejectionDoesNotHideIt() {
    Exception wrapped = new CompletionException(declined());

    assertThat(warningsAfter(new IOException("reset"), wrapped, wrapped)).hasSize(1);
  }

  @ParameterizedTest
  @MethodSource("otherFailures")
  void otherFailuresLogNoAdvice(Exception failure) {
    assertThat(warningsAfter(failure)).isEmpty();
  }

  /** Also checks that every failure is retried. */
  private static List<String> warningsAfter(Exception... failures) {
    Bank bank = new Bank(new ArrayDeque<>(List.of(failures)));
    DeployedCluster cluster =
        new DeployedCluster(OwnersMode.LEADER, DeployedCluster.build(Payment.class, bank));
    PrintStream err = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      cluster.start("order-1", "''");
      cluster.three.advance(10_000);
      QueuedLog.awaitWritten();
    } finally {
      System.setErr(err);
    }
    assertThat(bank.failures()).isEmpty();
    assertThat(cluster.describe("order-1").result()).isEqualTo("\"paid\"");
    return log.toString(UTF_8).lines().filter(line -> line.contains("notOn")).toList();
  }
}
