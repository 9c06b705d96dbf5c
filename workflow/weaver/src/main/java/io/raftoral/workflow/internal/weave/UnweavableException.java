package io.raftoral.workflow.internal.weave;

/**
 * Thrown for a class whose bytecode cannot be {@linkplain ClassWeaver woven}. Users see it as a
 * configuration error.
 */
final class UnweavableException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  UnweavableException(String message) {
    super(message);
  }
}
