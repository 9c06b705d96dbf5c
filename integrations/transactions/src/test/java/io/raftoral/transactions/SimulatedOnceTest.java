package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests transactional steps ({@link Transactions#once}) on a simulated cluster with a node failure
 * at each step. The database stays up.
 */
@Tag("quick")
class SimulatedOnceTest {
  record Order(String id, int cents) {}

  record Receipt(int number, int cents) {}

  private final Database database = new Database(H2OnceTest.database("simulated"));
  private final Transactions transactions = Transactions.of(database.source());

  private final WorkflowType<Order, Integer> checkout =
      WorkflowType.of(
          "checkout",
          1,
          Order.class,
          Integer.class,
          (context, order) -> {
            ReplicatedVar<Integer> paid = context.replicated("paid", Integer.class, 0);
            for (int part = 0; part < 2; part++) {
              Receipt receipt =
                  context
                      .sideEffect("book", Receipt.class, effect -> book(order))
                      .withTimeout(Duration.ofMinutes(1))
                      .withRetry(RetryPolicy.exponential(3, Duration.ofSeconds(1)))
                      .call();
              paid.set(paid.get() + receipt.cents());
              context.sleep(Duration.ofHours(1));
            }
            return paid.get();
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).register(checkout).reset(this::clear).build();

  private void clear() {
    transactions.createTables();
    database.execute(
        "DROP TABLE IF EXISTS payments",
        "CREATE TABLE payments (order_id varchar(100), cents int)");
  }

  private Receipt book(Order order) {
    return transactions.once(
        Receipt.class,
        connection -> {
          Database.update(
              connection,
              "INSERT INTO payments VALUES ('" + order.id() + "', " + order.cents() + ")");
          return new Receipt(
              (int) Database.read(connection, "SELECT count(*) FROM payments"), order.cents());
        });
  }

  private void assertBothPaymentsCommittedOnce() {
    assertThat(database.number("SELECT count(*) FROM payments")).isEqualTo(2);
    assertThat(database.number("SELECT sum(cents) FROM payments")).isEqualTo(14);
  }

  @ParameterizedTest
  @EnumSource(Disaster.class)
  void eachPaymentCommitsOnceDespiteAFaultAtAnyStep(Disaster disaster) {
    cluster
        .everyStepOf(checkout, "o-1", new Order("o-1", 7))
        .withCheck(run -> assertBothPaymentsCommittedOnce())
        .survives(disaster);
  }

  @ParameterizedTest
  @EnumSource(EffectMoment.class)
  void theLeaderMayDieBeforeDuringAndAfterTheTransaction(EffectMoment moment) {
    cluster.killLeader(moment, "book");
    assertThat(cluster.start(checkout, "o-1", new Order("o-1", 7)).result()).isEqualTo(14);
    assertBothPaymentsCommittedOnce();
  }

  @Test
  void clustersWithTheSameOperationKeysDoNotShareSteps() {
    List<String> keys = new ArrayList<>();
    WorkflowType<String, String> pay =
        WorkflowType.of(
            "pay",
            1,
            String.class,
            String.class,
            (context, _) ->
                context
                    .sideEffect(
                        "book",
                        String.class,
                        effect -> {
                          keys.add(effect.operationKey());
                          SimulatedCall.taking(Duration.ofMillis(1))
                              .run(() ->
                                  transactions.once(connection ->
                                      Database.update(
                                          connection, "INSERT INTO payments VALUES ('p', 7)")));
                          return "";
                        })
                    .withTimeout(Duration.ofMinutes(1))
                    .call());
    for (int test = 0; test < 2; test++) {
      VirtualCluster.of(1).register(pay).run(other -> other.start(pay, "p", "").result());
    }
    assertThat(keys).hasSize(2).containsOnly(keys.getFirst());
    assertBothPaymentsCommittedOnce();
  }

  @Test
  void theSimulatorDispatchesTheOutboxInVirtualTime() {
    transactions.inTransaction(_ -> {
      transactions.start(checkout, "o-1", new Order("o-1", 7));
      transactions.signal("nobody", "word", "1");
      return true;
    });
    try (StartDispatcher dispatcher = transactions.dispatch(cluster.client())) {
      cluster.advance(Duration.ofMinutes(5));
      assertThat(dispatcher.counts().waiting()).isOne();
      cluster.advance(Duration.ofDays(365));
      assertBothPaymentsCommittedOnce();
      assertThat(transactions.failedStarts()).map(FailedStart::workflowId).containsOnly("nobody");
      assertThat(transactions.discardFailedStarts("nobody")).isOne();
    }
  }

  @Test
  void storedOperationKeysContainTheEscapedWorkflowId() {
    var run = cluster.start(checkout, "a/ö b", new Order("o-1", 7));
    run.result();
    long steps =
        database.number(
            "SELECT count(*) FROM raftoral_steps WHERE operation_key LIKE '%/a/%c3%b6%20b/%'");
    assertThat(steps).isEqualTo(2);
  }
}
