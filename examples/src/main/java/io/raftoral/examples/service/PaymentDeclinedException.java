package io.raftoral.examples.service;

/** A temporary payment failure, which can be retried. */
public final class PaymentDeclinedException extends Exception {
  private static final long serialVersionUID = 1L;

  public PaymentDeclinedException(String message) {
    super(message);
  }
}
