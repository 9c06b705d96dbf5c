package com.example.shop;

/** The bank has definitely refused a charge, so a retry would not help. */
public class CardDeclinedException extends RuntimeException {
  public CardDeclinedException(String message) {
    super(message);
  }
}
