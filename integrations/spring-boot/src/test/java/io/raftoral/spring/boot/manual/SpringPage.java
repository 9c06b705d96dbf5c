package io.raftoral.spring.boot.manual;

import io.raftoral.spring.boot.service.Service;
import io.raftoral.workflow.RaftoralClient;

/** The examples of docs/spring.md. */
interface SpringPage {
  default String start(RaftoralClient client, String order) {
    String receipt = client.start(Service.Checkout::run, "order-42", order).result();
    return receipt;
  }
}
