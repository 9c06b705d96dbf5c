package io.raftoral.examples.service;

/** A permanent payment failure. */
public final class PaymentRefusedException extends PaymentDeclinedException {
  private static final long serialVersionUID = 1L;

  public PaymentRefusedException(String message) {
    super(message);
  }
}
