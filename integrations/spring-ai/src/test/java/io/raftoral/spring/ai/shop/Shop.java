package io.raftoral.spring.ai.shop;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** An application service that depends on neither Raftoral nor Spring AI. */
public class Shop {
  /** An order of a customer. */
  public record Order(String id, int cents) {}

  private final Map<String, Integer> refunds = new ConcurrentHashMap<>();

  /** Returns the refunded amounts by idempotency key. */
  public Map<String, Integer> refunds() {
    return refunds;
  }

  /** The orders of a customer. */
  public List<Order> orders(String customer) {
    return List.of(new Order(customer + "-1", 1_999), new Order(customer + "-2", 500));
  }

  /** Pays a refund once per idempotency key. */
  public String refund(String order, int cents, String key) {
    refunds.merge(key, cents, (before, again) -> before);
    return "refunded " + cents + " for " + order;
  }
}
