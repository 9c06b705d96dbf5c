package io.raftoral.examples.service;

/** A payment that was not made. It can be retried, unless it was refused. */
public sealed class PaymentDeclinedException extends Exception permits PaymentRefusedException {
  private static final long serialVersionUID = 1L;

  public PaymentDeclinedException(String message) {
    super(message);
  }
}
