package io.raftoral.spring.boot.test.shop;

import io.raftoral.spring.boot.TaskHandler;
import org.springframework.stereotype.Component;

/** A payment service that the workflows depend on. */
@Component
class Bank {
  String charge(String order) {
    return "real receipt of " + order;
  }

  @TaskHandler("refund")
  String refund(String order) {
    return "refund of " + order;
  }
}
