package io.raftoral.spring.boot.test.service;

import io.raftoral.simulation.junit.SimulatedCall;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.stereotype.Component;

/** A payment service that charges once for each key. */
@Component
public class Bank {
  final Map<String, String> ordersByKey = new ConcurrentHashMap<>();

  String charge(String order, String key) {
    if (order.equals("declined")) {
      throw new CardDeclinedException();
    }
    SimulatedCall.taking(Duration.ofSeconds(2)).run(() -> ordersByKey.putIfAbsent(key, order));
    return "receipt of " + order;
  }
}
