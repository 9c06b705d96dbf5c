package com.example.shop;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/** A fake payment service that deduplicates by idempotency key. */
@Component
public class Bank {
  @Value("${shop.latency-ms:20}")
  private long latencyMs;

  String charge(String order, int cents, String key) throws InterruptedException {
    Thread.sleep(latencyMs);
    return "R-" + Integer.toHexString((order + cents + key).hashCode());
  }
}
