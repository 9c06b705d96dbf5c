package io.raftoral.workflow.internal.engine;

/** An application's exception, which {@link RenamingLoader} renames. */
public final class Declined extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public Declined(String message) {
    super(message);
  }
}
