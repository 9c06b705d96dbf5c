package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import java.io.IOException;
import java.net.ConnectException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Failures keep their causes and stack traces wherever they are reported. */
class FailureCausesTest extends Scenarios {
  private static final String ROOT = "Connection refused: bank:443";

  private static String pay() throws IOException {
    try {
      throw new ConnectException(ROOT);
    } catch (ConnectException refused) {
      throw new IOException("payment failed", refused);
    }
  }

  private TestCluster ran(WorkflowCode<String, String> code) {
    TestCluster three = three(type(code), CHILD);
    three.announceAll();
    three.submit("w", "w", "\"in\"");
    three.settle();
    return three;
  }

  /** Returns the exception that a client would receive. */
  private static WorkflowFailedException thrown(TestCluster three, int node) {
    Result.Failure failure =
        (Result.Failure) three.engine(node).waits().awaitEnd("w").join().outcome();
    return failure.explain(new WorkflowFailedException("w", failure.type(), failure.message()));
  }

  private static String history(TestCluster three, int node) {
    return Objects.requireNonNull(three.engine(node).views().history("w", "")).entries().toString();
  }

  @Test
  void anEffectsRootCauseAppearsInTheExceptionDescriptionAndHistoryOnEveryNode() {
    TestCluster three =
        ran(
            (context, input) ->
                context.<String>sideEffect("charge", String.class, call -> pay()).call());
    for (int node = 1; node <= 3; node++) {
      assertThat(thrown(three, node))
          .hasRootCauseMessage(ROOT)
          .hasStackTraceContaining("FailureCausesTest.pay(");
      assertThat(three.describe(node, "w").failureTrace())
          .contains(
              "payment failed",
              "Caused by: java.net.ConnectException: " + ROOT,
              "FailureCausesTest.pay(")
          .doesNotContain("engine.replica.", "engine.operation.", "java.base", "ScopedValue");
      assertThat(history(three, node)).contains(ROOT, "FailureCausesTest.pay(");
    }
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  @Test
  void theWorkflowSeesTheSameCausesOnEveryNode() {
    TestCluster three =
        ran(
            (context, input) -> {
              try {
                return context.<String>sideEffect("charge", String.class, call -> pay()).call();
              } catch (SideEffectFailedException failed) {
                RecordedException told =
                    (RecordedException) Objects.requireNonNull(failed.getCause());
                Throwable root = Objects.requireNonNull(told.getCause());
                context
                    .replicated("seen", String.class, "")
                    .set(told + "|" + root + "|" + root.getStackTrace()[0]);
                return "";
              }
            });
    String seen = Objects.requireNonNull(three.variables(3, "w").get("seen"));
    assertThat(seen)
        .contains(
            "java.io.IOException: payment failed|java.net.ConnectException: " + ROOT + "|", "pay(");
    assertThat(three.node(2).blocked).isEmpty();
  }

  @Test
  void failedCompensationsAreAttachedToTheOriginalFailure() {
    TestCluster three =
        ran(
            (context, input) ->
                context.saga(
                    saga -> {
                      saga.compensateWith(
                          () -> context.sideEffect("refund", String.class, call -> pay()).call());
                      IllegalStateException why = new IllegalStateException("sold out");
                      saga.compensateWith(
                          () -> {
                            throw why;
                          });
                      throw why;
                    }));
    assertThat(three.describe(2, "w").failureMessage()).isEqualTo("sold out");
    assertThat(three.describe(2, "w").failureTrace())
        .contains("Suppressed: ", "refund failed", ROOT);
    assertThat(thrown(three, 2)).hasStackTraceContaining(ROOT);
  }

  @Test
  void aQueryThatFailsSaysWhy() {
    TestCluster three =
        three(type((context, input) -> "").withQuery("bill", String.class, (run, none) -> pay()));
    three.submit("w", "w", "\"in\"");
    three.settle();
    assertThatThrownBy(() -> three.engine(2).views().query("w", "bill", json("null")))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("payment failed")
        .hasMessageContaining(ROOT);
  }

  @Test
  void aChildsFailureIncludesItsStackTrace() {
    TestCluster three = ran((context, input) -> context.startChild(CHILD, "c", "fail").result());
    assertThat(three.describe(3, "w").failureTrace()).contains("the child fails", "Scenarios.");
  }

  @Test
  void truncatingLongCauseChainsAndMessagesKeepsTheRootCause() {
    String endless = "x".repeat(100_000);
    TestCluster three =
        ran(
            (context, input) -> {
              Exception failed = new IOException(ROOT);
              for (int i = 0; i < 200; i++) {
                failed = new IllegalStateException(endless, failed);
                for (int j = 0; j < 50; j++) {
                  failed.addSuppressed(new IOException(endless));
                }
              }
              throw failed;
            });
    assertThat(three.describe(2, "w").failureTrace())
        .contains("Caused by: java.io.IOException: " + ROOT)
        .hasSizeLessThan(50_000);
  }

  @Test
  void anEndlessOrUnreadableCauseChainDoesNotBlockTheRun() {
    Exception first = new IllegalStateException("first");
    first.initCause(new IllegalStateException("second", first));
    assertThat(
            ran((context, input) -> {
                  throw first;
                })
                .describe(1, "w")
                .failureTrace())
        .contains("first", "second");
    TestCluster three =
        ran(
            (context, input) -> {
              throw new IllegalStateException("odd") {
                @Override
                public synchronized Throwable getCause() {
                  throw new IllegalStateException("no cause");
                }
              };
            });
    assertThat(three.describe(1, "w").failureMessage()).isEqualTo("odd");
  }

  @Test
  void runsOfTheFirstFormatKeepOnlyTypeAndMessage() {
    TestCluster three = TestCluster.unopened(3, config -> config, type((context, input) -> pay()));
    List.of(1, 2, 3).forEach(node -> three.node(node).format = Format.FIRST);
    three.open();
    three.elect(1);
    three.settle();
    three.submit("w", "w", "\"in\"");
    three.settle();
    assertThat(three.describe(2, "w").failureTrace())
        .isEqualTo("java.io.IOException: payment failed");
  }
}
