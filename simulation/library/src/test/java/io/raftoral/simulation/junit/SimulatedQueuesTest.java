package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A flash sale under node crashes: many concurrent orders, a concurrency limit on payments, and one
 * order at a time per customer.
 */
class SimulatedQueuesTest {
  private static final int ORDERS = 60;
  private static final int CUSTOMERS = 9;
  private static final int CONCURRENCY = 4;

  /** The orders in progress. {@code maxOpen} is their peak number. */
  private final Set<String> openOrders = new HashSet<>();

  private int maxOpen;

  /** Each customer's orders, in arrival order. */
  private final Map<String, Set<String>> ordersByCustomer = new LinkedHashMap<>();

  private final WorkflowType<String, String> order =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, customer) -> {
            context
                .sideEffect("begin", Boolean.class, effect -> begin(customer, effect.workflowId()))
                .withTimeout(Duration.ofHours(1))
                .call();
            context
                .sideEffect("charge", Boolean.class, effect -> true)
                .withTimeout(Duration.ofHours(1))
                .withLimit("bank")
                .call();
            context.sleep(Duration.ofSeconds(1));
            return context
                .sideEffect("end", String.class, effect -> end(effect.workflowId()))
                .withTimeout(Duration.ofHours(1))
                .call();
          });

  private boolean begin(String customer, String id) {
    openOrders.add(id);
    maxOpen = Math.max(maxOpen, openOrders.size());
    return ordersByCustomer.computeIfAbsent(customer, _ -> new LinkedHashSet<>()).add(id);
  }

  private String end(String id) {
    openOrders.remove(id);
    return id;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void concurrencyLimitAndPerCustomerOrderHoldDespiteCrashes(boolean everyNodeOwns) {
    Owners owners = everyNodeOwns ? Owners.EVERY_NODE : Owners.LEADER;
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).owners(owners).register(order).build().open()) {
      cluster
          .client()
          .queues()
          .put(
              "sale",
              QueueLimits.atMost(CONCURRENCY)
                  .withRunningPerKey(1)
                  .withRate(20, Duration.ofSeconds(1)));
      cluster.client().queues().put("bank", QueueLimits.atMost(2));
      List<WorkflowHandle<String>> orders = new ArrayList<>();
      Map<String, List<String>> expected = new LinkedHashMap<>();
      for (int i = 0; i < ORDERS; i++) {
        String customer = "customer-" + i * i % CUSTOMERS;
        StartOptions options =
            StartOptions.DEFAULT.withQueue(QueueEntry.in("sale").withKey(customer));
        orders.add(cluster.client().start(order, "o-" + i, customer, options));
        expected.computeIfAbsent(customer, _ -> new ArrayList<>()).add("o-" + i);
      }
      for (int limit : new int[] {CONCURRENCY, 1, CONCURRENCY}) {
        cluster.client().queues().put("sale", QueueLimits.atMost(limit).withRunningPerKey(1));
        cluster.advance(Duration.ofSeconds(5));
        String killedNode = cluster.killLeader();
        cluster.advance(Duration.ofSeconds(3));
        cluster.restart(killedNode);
      }
      for (WorkflowHandle<String> each : orders) {
        assertThat(each.result(Duration.ofHours(1))).isEqualTo(each.id());
      }
      assertThat(maxOpen).isEqualTo(CONCURRENCY);
      ordersByCustomer.forEach((customer, ids) ->
          assertThat(ids).as(customer).containsExactlyElementsOf(expected.get(customer)));
      // A permit of a crashed node is released only after its timeout.
      cluster.advance(Duration.ofMinutes(1));
      assertThat(cluster.client().queues().list())
          .allSatisfy(queue -> assertThat(queue.waiting() + queue.running()).isZero());
    }
  }
}
