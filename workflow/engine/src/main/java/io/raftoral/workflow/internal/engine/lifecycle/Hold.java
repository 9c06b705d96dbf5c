package io.raftoral.workflow.internal.engine.lifecycle;

import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import org.jspecify.annotations.Nullable;

/**
 * This node's view of the workflows that a restore holds. A held run gets no replica, so nothing
 * executes its code, offers its tasks or enforces its timeout. A hold only shrinks, so no replica
 * ever has to be stopped, and a stale view is safe. Thread-safe.
 */
public final class Hold {
  private final StateReader written;
  private volatile RecoveryState state;

  /** Creates the view. Every start reads {@code written}, so it must not force a write. */
  public Hold(StateReader written) {
    this.written = written;
    state = written.recovery();
  }

  void reload() {
    state = written.recovery();
  }

  public RecoveryState state() {
    return state;
  }

  public boolean coversAll() {
    return state.getAllHeld();
  }

  public boolean covers(String workflowId) {
    return written.isHeld(state, workflowId);
  }

  /** Describes what is held; null if nothing is. */
  public @Nullable String healthProblem() {
    RecoveryState now = state;
    return now.getAllHeld() || now.getHeldIds() > 0
        ? "workflows are held after a restore ("
            + (now.getAllHeld() ? "all" : now.getHeldIds())
            + "): review them, and continue with raftoral recovery resume"
        : null;
  }
}
