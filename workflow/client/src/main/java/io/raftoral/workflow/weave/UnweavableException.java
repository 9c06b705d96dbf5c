package io.raftoral.workflow.weave;

/** Thrown for a class that cannot be woven. Users see it as a configuration error. */
final class UnweavableException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  UnweavableException(String message) {
    super(message);
  }
}
