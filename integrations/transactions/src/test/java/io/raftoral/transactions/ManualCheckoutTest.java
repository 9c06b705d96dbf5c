package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the workflow of docs/transactions.md under fault plans and cancellations. */
class ManualCheckoutTest {
  public record Order(String id, int cents) {}

  public record Receipt(String id, int cents) {}

  public static class PaymentRejectedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public PaymentRejectedException(@Nullable String message) {
      super(message);
    }
  }

  private static final Order ORDER = new Order("42", 1999);

  private final Database database = new Database(H2OnceTest.database("manual"));
  private final Transactions transactions = Transactions.of(database.source());

  /** Holds the class as the page shows it. */
  interface Page {
    @DistributedWorkflow
    public class Checkout {
      private final Transactions transactions;

      public Checkout(Transactions transactions) {
        this.transactions = transactions;
      }

      public Receipt run(Order order) {
        return Workflow.shielded(() -> book(order));
      }

      @SideEffect(timeout = "10s", notOn = PaymentRejectedException.class)
      private Receipt book(Order order) {
        return transactions.once(
            Receipt.class,
            connection -> {
              try (PreparedStatement insert =
                  connection.prepareStatement(
                      "INSERT INTO payments (order_id, cents) VALUES (?, ?)")) {
                insert.setString(1, order.id());
                insert.setInt(2, order.cents());
                insert.executeUpdate();
              } catch (SQLException e) {
                if (!String.valueOf(e.getSQLState()).startsWith("23")) throw e;
                throw new PaymentRejectedException(e.getMessage());
              }
              return new Receipt(order.id(), order.cents());
            });
      }
    }
  }

  @BeforeEach
  void createTables() {
    transactions.createTables();
    database.execute(
        "DROP TABLE IF EXISTS payments",
        "CREATE TABLE payments (order_id varchar(100) PRIMARY KEY, cents int)",
        "DELETE FROM raftoral_steps");
  }

  private long bookedCents() {
    return database.number("SELECT coalesce(sum(cents), 0) FROM payments");
  }

  @Test
  void aConstraintViolationFailsTheRun() {
    database.execute("INSERT INTO payments VALUES ('42', 500)");
    try (VirtualCluster cluster =
        VirtualCluster.of(1).register(Page.Checkout.class, transactions).open()) {
      assertThatThrownBy(cluster.start(Page.Checkout::run, "order-42", ORDER)::result)
          .isInstanceOf(WorkflowFailedException.class)
          .hasMessageContaining("PaymentRejectedException");
    }
    assertThat(bookedCents()).isEqualTo(500);
  }

  @ParameterizedTest
  @EnumSource(names = {"REQUEST_LOST", "ANSWER_LOST"})
  void theNextAttemptResolvesACommitInDoubtDespiteACancellation(FaultySource.Fault fault) {
    AtomicInteger connections = new AtomicInteger();
    FaultySource source =
        new FaultySource(
            database.source(),
            () -> {
              // The second connection would determine the outcome of the commit.
              if (connections.incrementAndGet() == 2) throw new IllegalStateException("down");
            });
    source.atNextCommit(fault);
    Transactions impatient = Transactions.of(source).withPatience(Duration.ofNanos(1));
    try (VirtualCluster cluster =
        VirtualCluster.of(1).register(Page.Checkout.class, impatient).open()) {
      var run = cluster.start(Page.Checkout::run, "order-42", ORDER);
      cluster.advance(Duration.ofMillis(100));
      run.cancel("during the backoff");

      assertThat(run.result()).isEqualTo(new Receipt("42", 1999));
      assertThat(cluster.client().history("order-42").toList().toString())
          .contains("may have committed");
    }
    assertThat(bookedCents()).isEqualTo(1999);
  }

  static Stream<FaultPlan> plans() {
    return Stream.concat(
        Stream.of(FaultPlan.parse("seed 7; crash 1000ms after step 1.1")),
        LongStream.range(0, 5).mapToObj(FaultPlan::fromSeed));
  }

  @ParameterizedTest
  @MethodSource("plans")
  void aCompletedRunIsBookedOnceAndACancelledRunIsNot(FaultPlan faults) {
    VirtualCluster.of(3)
        .register(Page.Checkout.class, transactions)
        .faults(faults)
        .run(cluster -> {
          var run = cluster.start(Page.Checkout::run, "order-42", ORDER);
          cluster.advance(Duration.ofMillis(100));
          try {
            run.cancel("changed my mind");
          } catch (RefusedException tooLate) {
            assertThat(tooLate.code()).isEqualTo(RefusedException.Code.RUN_ENDED);
          }
          int booked = 1999;
          try {
            run.result();
          } catch (WorkflowFailedException ended) {
            assertThat(ended.status()).isEqualTo(RunStatus.CANCELLED);
            booked = 0;
          }

          assertThat(bookedCents()).isEqualTo(booked);
        });
  }
}
