package io.raftoral.spring.boot.books;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** A JPA entity for a payment. */
@Entity
public class Payment {
  @Id private String orderId = "";
  private int cents;

  /** For JPA. */
  protected Payment() {}

  Payment(String orderId, int cents) {
    this.orderId = orderId;
    this.cents = cents;
  }

  /** Returns the amount paid. */
  public int cents() {
    return cents;
  }
}
