package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.internal.wire.Result;
import java.io.IOException;
import java.net.ConnectException;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Failures keep their causes and stack traces wherever they are reported. */
class FailureCausesTest extends Scenarios {
  private static final String ROOT_MESSAGE = "Connection refused: bank:443";

  private static String pay() throws IOException {
    try {
      throw new ConnectException(ROOT_MESSAGE);
    } catch (ConnectException refused) {
      throw new IOException("payment failed", refused);
    }
  }

  private TestCluster runWorkflow(WorkflowCode<String, String> code) {
    TestCluster testCluster = three(type(code), CHILD);
    testCluster.announceAll();
    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();
    return testCluster;
  }

  /** Returns the exception that a client would receive. */
  private static WorkflowFailedException clientException(TestCluster testCluster, int node) {
    Result.Failure failure =
        (Result.Failure) testCluster.engine(node).waits().awaitEnd("w").join().outcome();
    return failure.explain(
        new WorkflowFailedException("w", RunStatus.FAILED, failure.type(), failure.message()));
  }

  private static String history(TestCluster testCluster, int node) {
    return Objects.requireNonNull(testCluster.engine(node).views().history("w", ""))
        .entries()
        .toString();
  }

  @Test
  void anEffectsRootCauseAppearsInTheExceptionDescriptionAndHistoryOnEveryNode() {
    TestCluster testCluster =
        runWorkflow((context, input) ->
            context.<String>sideEffect("charge", String.class, call -> pay()).call());
    for (int node = 1; node <= 3; node++) {
      assertThat(clientException(testCluster, node))
          .hasRootCauseMessage(ROOT_MESSAGE)
          .hasStackTraceContaining("FailureCausesTest.pay(");
      assertThat(testCluster.describe(node, "w").failureTrace())
          .contains(
              "payment failed",
              "Caused by: java.net.ConnectException: " + ROOT_MESSAGE,
              "FailureCausesTest.pay(")
          .doesNotContain("engine.replica.", "engine.operation.", "java.base", "ScopedValue");
      assertThat(history(testCluster, node)).contains(ROOT_MESSAGE, "FailureCausesTest.pay(");
    }
    assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
  }

  @Test
  void theWorkflowSeesTheSameCausesOnEveryNode() {
    TestCluster testCluster =
        runWorkflow((context, input) -> {
          try {
            return context.<String>sideEffect("charge", String.class, call -> pay()).call();
          } catch (SideEffectFailedException failed) {
            RecordedException cause = (RecordedException) Objects.requireNonNull(failed.getCause());
            Throwable root = Objects.requireNonNull(cause.getCause());
            context
                .replicated("seen", String.class, "")
                .set(cause + "|" + root + "|" + root.getStackTrace()[0]);
            return "";
          }
        });
    String seen = Objects.requireNonNull(testCluster.variables(3, "w").get("seen"));
    assertThat(seen)
        .contains(
            "java.io.IOException: payment failed|java.net.ConnectException: " + ROOT_MESSAGE + "|",
            "pay(");
    assertThat(testCluster.node(2).blocked).isEmpty();
  }

  @Test
  void failedCompensationsAreAttachedToTheOriginalFailure() {
    TestCluster testCluster =
        runWorkflow((context, input) ->
            context.saga(saga -> {
              saga.compensateWith(
                  () -> context.sideEffect("refund", String.class, call -> pay()).call());
              IllegalStateException originalFailure = new IllegalStateException("sold out");
              saga.compensateWith(() -> {
                throw originalFailure;
              });
              throw originalFailure;
            }));
    assertThat(testCluster.describe(2, "w").failureMessage()).isEqualTo("sold out");
    assertThat(testCluster.describe(2, "w").failureTrace())
        .contains("Suppressed: ", "refund failed", ROOT_MESSAGE);
    assertThat(clientException(testCluster, 2)).hasStackTraceContaining(ROOT_MESSAGE);
  }

  @DistributedWorkflow
  static class Refusing {
    public String run(String input) {
      throw new IllegalStateException("sold out");
    }
  }

  @Test
  void theTraceOfAnAnnotatedClassOmitsTheFramesThatRunIt() {
    TestCluster testCluster = three(WorkflowType.of(Refusing.class));
    testCluster.announceAll();
    testCluster.submit("Refusing", "w", "\"in\"");
    testCluster.settle();
    assertThat(testCluster.describe(2, "w").failureTrace())
        .contains("Refusing.run(")
        .doesNotContain("internal.annotated.");
  }

  @Test
  void aQueryThatFailsSaysWhy() {
    TestCluster testCluster =
        three(type((context, input) -> "").withQuery("bill", String.class, (run, none) -> pay()));
    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();
    assertThatThrownBy(() -> testCluster.engine(2).views().query("w", "bill", json("null")))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("payment failed")
        .hasMessageContaining(ROOT_MESSAGE);
  }

  @Test
  void aChildsFailureIncludesItsStackTrace() {
    TestCluster testCluster =
        runWorkflow((context, input) -> context.startChild(CHILD, "c", "fail").result());
    assertThat(testCluster.describe(3, "w").failureTrace())
        .contains("the child fails", "Scenarios.");
  }

  @Test
  void truncatingLongCauseChainsAndMessagesKeepsTheRootCause() {
    String longMessage = "x".repeat(100_000);
    TestCluster testCluster =
        runWorkflow((context, input) -> {
          Exception failed = new IOException(ROOT_MESSAGE);
          for (int i = 0; i < 200; i++) {
            failed = new IllegalStateException(longMessage, failed);
            for (int j = 0; j < 50; j++) {
              failed.addSuppressed(new IOException(longMessage));
            }
          }
          throw failed;
        });
    assertThat(testCluster.describe(2, "w").failureTrace())
        .contains("Caused by: java.io.IOException: " + ROOT_MESSAGE)
        .hasSizeLessThan(50_000);
  }

  @Test
  void anEndlessOrUnreadableCauseChainDoesNotBlockTheRun() {
    Exception first = new IllegalStateException("first");
    first.initCause(new IllegalStateException("second", first));
    assertThat(
            runWorkflow(
                    (context, input) -> {
                      throw first;
                    })
                .describe(1, "w")
                .failureTrace())
        .contains("first", "second");
    TestCluster testCluster =
        runWorkflow((context, input) -> {
          throw new IllegalStateException("odd") {
            @Override
            public synchronized Throwable getCause() {
              throw new IllegalStateException("no cause");
            }
          };
        });
    assertThat(testCluster.describe(1, "w").failureMessage()).isEqualTo("odd");
  }
}
