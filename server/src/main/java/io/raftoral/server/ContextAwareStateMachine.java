package io.raftoral.server;

/**
 * A state machine whose commands depend on their {@link CommandContext}. It implements only the
 * {@code apply} method that receives one.
 */
public interface ContextAwareStateMachine extends RaftStateMachine {
  @Override
  byte[] apply(byte[] command, CommandContext context);

  /** Never called by the server. */
  @Override
  default byte[] apply(byte[] command) {
    throw new UnsupportedOperationException(
        getClass().getName() + " needs a context; call apply(command, context)");
  }
}
