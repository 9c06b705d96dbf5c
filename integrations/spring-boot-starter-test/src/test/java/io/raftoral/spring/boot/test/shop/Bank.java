package io.raftoral.spring.boot.test.shop;

import io.raftoral.spring.boot.TaskHandler;
import org.springframework.stereotype.Component;

/** Charges people. */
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
