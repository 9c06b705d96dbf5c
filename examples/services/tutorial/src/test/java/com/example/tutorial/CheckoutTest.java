package com.example.tutorial;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.raftoral.simulation.junit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class CheckoutTest {
  final List<String> requests = new ArrayList<>();
  final Checkout.Shop shop = (request, key) -> requests.add(request);

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(Checkout.class, shop).build();

  @Test
  void shipsThoughTheLeaderDiesAfterTheCharge() {
    var run = cluster.start(Checkout::run, "order-1", "order-1");
    cluster.advance(Duration.ofSeconds(5));
    assertEquals(List.of("charging order-1"), requests);
    requests.clear();

    cluster.killLeader();

    assertEquals("shipped with payment-order-1", run.result());
    assertEquals(List.of("shipping order-1"), requests);
  }
}
