package com.example.agent;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.stereotype.Service;

/** A fake shop backend. */
@Service
public class Shop {
  public record Order(String id, String item, int cents) {}

  private final Map<String, Integer> refunds = new ConcurrentHashMap<>();

  public List<Order> orders(String customer) {
    return List.of(
        new Order(customer + "-1", "a teapot", 1_999), new Order(customer + "-2", "two cups", 500));
  }

  /** Refunds once per idempotency key. */
  public String refund(String order, int cents, String key) {
    return refunds.putIfAbsent(key, cents) == null ? "refunded" : "was refunded before";
  }

  public Map<String, Integer> refunds() {
    return Map.copyOf(refunds);
  }
}
