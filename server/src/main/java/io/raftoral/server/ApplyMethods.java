package io.raftoral.server;

/** Finds out which of the two {@code apply} methods a state machine overrides. */
final class ApplyMethods {
  private ApplyMethods() {}

  /**
   * Returns whether the state machine overrides the method that receives a context.
   *
   * @throws IllegalArgumentException if it overrides neither method
   */
  static boolean usesContext(RaftStateMachine machine) {
    boolean usesContext = overrides(machine, byte[].class, CommandContext.class);
    if (!usesContext && !overrides(machine, byte[].class)) {
      throw new IllegalArgumentException(
          machine.getClass().getName()
              + " must override apply(command) or apply(command, context)");
    }
    return usesContext;
  }

  private static boolean overrides(RaftStateMachine machine, Class<?>... parameters) {
    try {
      return machine.getClass().getMethod("apply", parameters).getDeclaringClass()
          != RaftStateMachine.class;
    } catch (NoSuchMethodException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }
}
