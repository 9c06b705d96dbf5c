package io.raftoral.spring.ai.shop;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A shop's own service, which knows nothing of workflows and models. */
public class Shop {
  /** An order of a customer. */
  public record Order(String id, int cents) {}

  private final Map<String, Integer> refunds = new ConcurrentHashMap<>();

  /** What was paid back, by the key of the refund. */
  public Map<String, Integer> refunds() {
    return refunds;
  }

  /** The orders of a customer. */
  public List<Order> orders(String customer) {
    return List.of(new Order(customer + "-1", 1_999), new Order(customer + "-2", 500));
  }

  /** Pays money back once for a key. */
  public String refund(String order, int cents, String key) {
    refunds.merge(key, cents, (before, again) -> before);
    return "refunded " + cents + " for " + order;
  }
}
