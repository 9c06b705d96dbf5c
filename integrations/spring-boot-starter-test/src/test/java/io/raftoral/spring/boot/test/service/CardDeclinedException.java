package io.raftoral.spring.boot.test.service;

/** The bank has definitely refused a charge. */
public class CardDeclinedException extends RuntimeException {
  private static final long serialVersionUID = 1L;
}
