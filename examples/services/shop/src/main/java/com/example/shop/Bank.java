package com.example.shop;

import org.springframework.stereotype.Component;

/** A fake payment service that deduplicates by idempotency key. */
@Component
public class Bank {
  String charge(String order, int cents, String key) throws InterruptedException {
    Thread.sleep(20);
    return "R-" + Integer.toHexString((order + cents + key).hashCode());
  }
}
