package io.raftoral.benchmarks.peers.microraft;

import io.microraft.statemachine.StateMachine;
import io.raftoral.benchmarks.load.Assignments;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The benchmark's replicated map as a MicroRaft state machine. It keeps the latest command of
 * {@link Assignments} for each key.
 */
final class MapMachine implements StateMachine {
  /** What a new leader commits first. */
  private static final String NEW_TERM = "new term";

  private byte[][] values = new byte[Assignments.KEYS][];

  @Override
  public @Nullable Object runOperation(long commitIndex, Object operation) {
    if (operation instanceof byte[] command) {
      values[Assignments.key(command)] = command;
    }
    return null;
  }

  @Override
  public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
    chunks.accept(values.clone());
  }

  @Override
  public void installSnapshot(long commitIndex, List<Object> chunks) {
    values = ((byte[][]) chunks.getFirst()).clone();
  }

  @Override
  public Object getNewTermOperation() {
    return NEW_TERM;
  }
}
