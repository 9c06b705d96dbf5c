package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a workflow waits for the in-flight commit of a transactional step, even after a
 * cancellation or timeout. A deferred trigger makes each commit take two seconds.
 */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PostgresSlowCommitTest {
  private static final String COMMITTING = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'";

  private final DatabaseServer server = DatabaseServer.postgres();
  private final HikariDataSource pool = Pools.of(server, 6);
  private final Database database = new Database(pool);
  private final Transactions transactions = Transactions.of(pool);

  private final CompletableFuture<Boolean> stubbornBodyEntered = new CompletableFuture<>();
  private final CompletableFuture<Boolean> stubbornBodyReleased = new CompletableFuture<>();
  private final CompletableFuture<String> stubbornStepEnded = new CompletableFuture<>();

  /**
   * Inserts a booking, and when cancelled returns the number of bookings that a compensation finds.
   * The input selects the variant.
   */
  private final WorkflowType<String, Long> saga =
      WorkflowType.of(
          "saga",
          1,
          String.class,
          Long.class,
          (context, variant) -> {
            try {
              if (variant.equals("later-effect")) {
                // After this, the engine knows that the step has not begun, so the key and the
                // commit are sent together.
                count(context, variant);
              }
              if (variant.equals("branch")) {
                context.all(List.<Callable<String>>of(() -> book(context, variant).call()));
              } else {
                book(context, variant).call();
              }
              context.sleep(Duration.ofDays(1));
              return -1L;
            } catch (WorkflowCancelledException cancelled) {
              return context.shielded(() -> count(context, variant));
            }
          });

  private final WorkflowType<String, String> timed =
      WorkflowType.of(
          "timed",
          1,
          String.class,
          String.class,
          (context, id) -> book(context, id).withTimeout(Duration.ofMillis(1_500)).call());

  private RaftoralNode node;

  @BeforeAll
  void start(@TempDir Path directory) {
    transactions.createTables();
    database.execute(
        "CREATE TABLE bookings (id text)",
        "CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(2); RETURN NULL; END $$",
        "CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON bookings DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION slow()");
    node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(saga)
            .register(timed)
            .start();
  }

  @AfterAll
  void stop() {
    node.close();
    pool.close();
    server.close();
  }

  private Effect<String> book(WorkflowContext context, String id) {
    return context
        .sideEffect(
            "book",
            String.class,
            effect -> id.equals("stubborn") ? bookIgnoringInterrupts() : book(id, () -> {}))
        .withTimeout(Duration.ofMinutes(1))
        .withRetry(RetryPolicy.NONE)
        .withFinishOnCancel(false);
  }

  private String book(String id, Runnable beforeReturn) {
    return transactions.once(
        String.class,
        connection -> {
          Database.update(connection, "INSERT INTO bookings VALUES ('" + id + "')");
          beforeReturn.run();
          return "booked";
        });
  }

  /** Ignores the interrupt, and returns from the body only when the test allows it. */
  private String bookIgnoringInterrupts() {
    try {
      stubbornStepEnded.complete(
          book(
              "stubborn",
              () -> {
                stubbornBodyEntered.complete(true);
                stubbornBodyReleased.join();
                boolean _ = Thread.interrupted();
              }));
    } catch (TransactionFailedException failed) {
      stubbornStepEnded.complete(failed.getMessage());
    }
    return "";
  }

  private long count(WorkflowContext context, String id) {
    return context
        .sideEffect("count", Long.class, effect -> bookings(id))
        .withTimeout(Duration.ofMinutes(1))
        .call();
  }

  private long bookings(String id) {
    return database.number("SELECT count(*) FROM bookings WHERE id = '" + id + "'");
  }

  private void awaitCommit() {
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(20))
        .until(() -> database.number("SELECT count(*) " + COMMITTING) == 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"first-effect", "later-effect", "branch"})
  @Tag("long")
  void aCompensationSeesTheRowOfACommitThatWasInFlightWhenTheRunWasCancelled(String variant) {
    WorkflowHandle<Long> run = node.client().start(saga, variant, variant);
    awaitCommit();
    run.cancel("no longer needed");
    assertThat(run.result()).isEqualTo(1);
  }

  @Test
  void aTimeoutDuringTheCommitDoesNotHideItsOutcome() {
    assertThat(node.client().start(timed, "timed", "timed").result()).isEqualTo("booked");
    assertThat(bookings("timed")).isEqualTo(1);
  }

  @Test
  void aBodyThatOutlivesTheCancellationCannotCommit() {
    WorkflowHandle<Long> run = node.client().start(saga, "stubborn", "stubborn");
    stubbornBodyEntered.join();
    run.cancel("no longer needed");
    assertThat(run.result()).isZero();
    stubbornBodyReleased.complete(true);
    assertThat(stubbornStepEnded.join()).contains("was rolled back");
    assertThat(bookings("stubborn")).isZero();
  }

  @Test
  void aCommitWhoseConnectionBreaksIsAwaitedByItsKey() throws InterruptedException {
    CompletableFuture<String> outcome = new CompletableFuture<>();
    // Interrupting a virtual thread closes its socket, while the server continues to commit.
    Thread thread =
        Thread.startVirtualThread(() -> {
          try {
            outcome.complete(
                transactions.<String, RuntimeException>step(
                    OnceContract.effect("shop/broken/1/1", true),
                    String.class,
                    connection -> {
                      Database.update(connection, "INSERT INTO bookings VALUES ('broken')");
                      return "booked";
                    }));
          } catch (RuntimeException failed) {
            outcome.completeExceptionally(failed);
          }
        });
    awaitCommit();
    thread.interrupt();
    thread.join();
    assertThat(outcome).isCompletedWithValue("booked");
    assertThat(bookings("broken")).isEqualTo(1);
  }
}
