package io.raftoral.spring.boot.service;

import io.raftoral.workflow.RaftoralClient;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.stereotype.Component;

/** A bean that effects call, and that uses the client itself. */
@Component
public class Bank {
  private final RaftoralClient client;
  private final Set<String> keys = ConcurrentHashMap.newKeySet();

  Bank(RaftoralClient client) {
    this.client = client;
  }

  String charge(String order, String key) {
    keys.add(key);
    return order + " by " + client.describe(order).summary().workflowId() + " " + keys.size();
  }
}
