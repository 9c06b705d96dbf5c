package io.raftoral.proto;

/**
 * Thrown for a record that is truncated, is of an unknown kind, or has an invalid value. It is
 * checked because data from a network or disk can always be corrupt, and the caller must decide how
 * to react.
 */
public final class DecodeException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The message names the record, the field, and what is wrong with it. */
  public DecodeException(String message) {
    super(message);
  }

  /** Creates an exception with the underlying failure as its cause. */
  public DecodeException(String message, Throwable cause) {
    super(message, cause);
  }
}
