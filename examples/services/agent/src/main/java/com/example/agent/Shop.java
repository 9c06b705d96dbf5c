package com.example.agent;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.stereotype.Service;

/** A fake shop backend. */
@Service
public class Shop {
  public record Order(String id, String item, int cents, boolean refunded) {}

  private final Map<String, Integer> refunds = new ConcurrentHashMap<>();

  public List<Order> orders(String customer) {
    return List.of(
        order(customer + "-1", "a teapot", 1_999), order(customer + "-2", "two cups", 500));
  }

  private Order order(String id, String item, int cents) {
    return new Order(id, item, cents, refunds.containsKey("refund-" + id));
  }

  /** Refunds once per idempotency key, and returns the amount that was paid for that key. */
  public int refund(String order, int cents, String key) {
    return refunds.computeIfAbsent(key, first -> cents);
  }

  public Map<String, Integer> refunds() {
    return Map.copyOf(refunds);
  }
}
