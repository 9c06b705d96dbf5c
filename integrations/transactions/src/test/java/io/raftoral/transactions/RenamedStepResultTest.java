package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowType;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A deployment renames a property between a step's commit and the recording of its outcome. */
@Timeout(180)
class RenamedStepResultTest {
  record Booking(String code) {}

  record Renamed(String reference) {}

  record Retyped(int code) {}

  record Aliased(@JsonAlias("code") String reference) {}

  private final Transactions transactions =
      Transactions.of(H2OnceTest.database("renamed" + UUID.randomUUID()));
  private final String address = "127.0.0.1:" + FreePorts.next();
  @TempDir private Path directory;
  private Class<?> resultClass = Booking.class;

  private RaftoralNode deploy(Callable<String> step) {
    return start(
        WorkflowType.of(
            "booking",
            1,
            String.class,
            String.class,
            (context, _) ->
                context
                    .sideEffect("book", String.class, _ -> step.call())
                    .withTimeout(Duration.ofMinutes(1))
                    .withRetry(RetryPolicy.exponential(2, Duration.ofDays(1)))
                    .call()));
  }

  private RaftoralNode start(WorkflowType<String, String> type) {
    return Raftoral.node("n1")
        .listen(address)
        .peers("n1=" + address)
        .dataDir(directory)
        .register(type)
        .start();
  }

  @Test
  @Tag("long")
  void theRunIsBlockedUntilABuildCanReadTheResult() {
    transactions.createTables();
    try (RaftoralNode node =
        deploy(() -> {
          transactions.once(Booking.class, _ -> new Booking("first"));
          throw new IllegalStateException("failed after the commit");
        })) {
      node.client().start("booking", "b", "\"\"");
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              node.client().describe("b").activities().stream()
                  .anyMatch(activity -> activity.kind().equals("retry")));
    }

    try (RaftoralNode node =
        deploy(() -> transactions.once(Renamed.class, _ -> new Renamed("second")).reference())) {
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreException(RefusedException.class)
          .untilAsserted(() -> node.client().retryStep("b", "book", "retry"));
      var run =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> node.client().describe("b"),
                  each -> each.problem() != null || each.summary().status().ended());
      assertThat(run.summary().status()).isEqualTo(RunStatus.RUNNING);
      assertThat(run.problem()).contains("@JsonAlias(\"code\")");
    }

    try (RaftoralNode node =
        deploy(() -> transactions.once(Aliased.class, _ -> new Aliased("third")).reference())) {
      assertThat(node.client().handle("b", String.class).result(Duration.ofMinutes(1)))
          .isEqualTo("first");
    }
  }

  private String readStored() {
    return readStored(resultClass);
  }

  private <T> String readStored(Class<T> type) {
    T stored =
        transactions.<T, RuntimeException>once(
            type,
            _ -> {
              throw new AssertionError("the transaction ran again");
            });
    return stored.toString();
  }

  /** The first attempt commits a booking and then fails. */
  private WorkflowType<String, String> booking(
      Exception failure, Callable<String> retry, UnaryOperator<Effect<String>> options) {
    transactions.createTables();
    return WorkflowType.of(
        "booking",
        1,
        String.class,
        String.class,
        (context, _) -> {
          Effect<String> book =
              context
                  .sideEffect(
                      "book",
                      String.class,
                      effect -> {
                        if (effect.attempt() > 1) {
                          return retry.call();
                        }
                        transactions.once(Booking.class, _ -> new Booking("first"));
                        throw failure;
                      })
                  .withTimeout(Duration.ofMinutes(1));
          RetryPolicy policy =
              RetryPolicy.exponential(2, Duration.ofMillis(10))
                  .notExecutedOn(List.of(ConnectException.class));
          try {
            return options.apply(book.withRetry(policy)).call();
          } catch (OutcomeUnknownException _) {
            return "unknown";
          }
        });
  }

  @ParameterizedTest
  @CsvSource({
    "AT_LEAST_ONCE, retyped, retry",
    "AT_MOST_ONCE, renamed, verifier",
    "AT_MOST_ONCE, renamed, both",
    "AT_MOST_ONCE, renamed, retry"
  })
  @Tag("long")
  void aCommittedStepNeverFailsForItsUnreadableResult(
      Delivery delivery, String change, String reader) {
    resultClass = change.equals("renamed") ? Renamed.class : Retyped.class;
    boolean verifies = !reader.equals("retry");
    var type =
        booking(
            reader.equals("verifier") ? new TimeoutException() : new ConnectException(),
            this::readStored,
            step ->
                (verifies ? step.withVerify(_ -> Verified.happened(readStored())) : step)
                    .withDelivery(delivery));
    try (RaftoralNode node = start(type)) {
      node.client().start(type, "b", "");
      var run =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> node.client().describe("b"),
                  each -> each.problem() != null || each.summary().status().ended());
      assertThat(run.problem()).as("%s", run).contains("the committed result");
    }

    resultClass = Aliased.class;
    try (RaftoralNode node = start(type)) {
      assertThat(node.client().handle("b", String.class).result(Duration.ofMinutes(1)))
          .isEqualTo(
              verifies || delivery == Delivery.AT_LEAST_ONCE
                  ? "Aliased[reference=first]"
                  : "unknown");
    }
  }

  /** Also passes on release 0.7.0. */
  @Test
  void aStepMayHandleAnUndecodableResultItself() {
    Callable<String> retry =
        () -> {
          try {
            return readStored(Retyped.class);
          } catch (PayloadException _) {
            return "looked up";
          }
        };
    var type = booking(new ConnectException(), retry, step -> step);
    try (RaftoralNode node = start(type)) {
      assertThat(node.client().start(type, "b", "").result()).isEqualTo("looked up");
    }
  }
}
