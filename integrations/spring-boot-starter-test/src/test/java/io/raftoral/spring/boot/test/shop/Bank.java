package io.raftoral.spring.boot.test.shop;

import org.springframework.stereotype.Component;

/** Charges people. */
@Component
class Bank {
  String charge(String order) {
    return "real receipt of " + order;
  }
}
