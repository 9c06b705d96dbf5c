package io.raftoral.spring.boot.service;

import io.raftoral.workflow.RaftoralClient;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.stereotype.Component;

/** A bean that effects call, and that uses the client itself. */
@Component
public class Bank {
  private final RaftoralClient client;
  private final AtomicInteger charged = new AtomicInteger();

  Bank(RaftoralClient client) {
    this.client = client;
  }

  String charge(String order) {
    return order + " by " + client.describe(order).summary().workflowId() + " " + charged.incrementAndGet();
  }
}
