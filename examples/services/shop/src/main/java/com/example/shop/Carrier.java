package com.example.shop;

import io.raftoral.spring.boot.TaskHandler;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/** A fake carrier without idempotency keys: two calls print two labels. */
@Component
public class Carrier {
  @Value("${shop.latency-ms:20}")
  private long latencyMs;

  /** Runs on any instance that has a worker: the nodes, and the clients that an autoscaler adds. */
  @TaskHandler("label")
  String label(String order) throws InterruptedException {
    Thread.sleep(latencyMs);
    return "L-" + order;
  }
}
