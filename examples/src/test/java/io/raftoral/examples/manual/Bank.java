package io.raftoral.examples.manual;

import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.simulation.junit.SimulatedCall;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The fake service of the manual's examples that move money. It executes each key once. */
final class Bank {
  record Order(String account, String card) {}

  record Receipt(String id) {}

  /** The account that each key has booked. */
  private final Map<String, String> bookings = new HashMap<>();

  private int transfers;
  int repliesToLose;

  Receipt charge(Order order, String key) {
    nextCall()
        .run(() -> {
          if (order.card().equals("expired"))
            throw new CardDeclinedException("the card has expired");
          bookings.putIfAbsent(key, order.account());
        });
    return new Receipt(key);
  }

  void credit(String account, String key) {
    nextCall().run(() -> bookings.putIfAbsent(key, account));
  }

  /** Unlike the other requests, a transfer is executed whenever it arrives. */
  Receipt transfer(Order order, String key) {
    nextCall()
        .run(() -> {
          transfers++;
          bookings.put(key, order.account());
        });
    return new Receipt(key);
  }

  Optional<Receipt> find(String key) {
    return Optional.of(key).filter(bookings::containsKey).map(Receipt::new);
  }

  List<String> bookedAccounts() {
    return List.copyOf(bookings.values());
  }

  int transfers() {
    return transfers;
  }

  private SimulatedCall nextCall() {
    SimulatedCall call = SimulatedCall.taking(Duration.ofMillis(1_500));
    return repliesToLose-- > 0 ? call.withLostReply() : call;
  }
}
