package com.example.tutorial;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.raftoral.simulation.junit.SimulatedCluster;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class CheckoutTest {
  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(Checkout.class).build();

  @Test
  void shipsThoughTheLeaderDiesAfterTheCharge() {
    var run = cluster.start(Checkout::run, "order-1", "order-1");
    cluster.advance(Duration.ofSeconds(5));

    cluster.killLeader();

    assertEquals("shipped with receipt-order-1", run.result());
  }
}
