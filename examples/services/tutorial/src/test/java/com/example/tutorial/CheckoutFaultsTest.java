package com.example.tutorial;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.VirtualCluster;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Checks the business result under crashes, lost replies and late calls. */
class CheckoutFaultsTest {
  @Test
  void anOrderIsChargedOnceAndShippedOnce() {
    for (long seed = 0; seed < 30; seed++) {
      Map<String, String> requestsByKey = new LinkedHashMap<>();
      Checkout.Shop shop =
          (request, key) ->
              SimulatedCall.taking(Duration.ofSeconds(2))
                  .run(() -> requestsByKey.putIfAbsent(key, request));
      VirtualCluster.of(3)
          .register(Checkout.class, shop)
          .faults(FaultPlan.fromSeed(seed))
          .run(cluster -> {
            cluster.start(Checkout::run, "order-1", "order-1").result();
            assertEquals(
                List.of("charging order-1", "shipping order-1"),
                List.copyOf(requestsByKey.values()));
          });
    }
  }
}
