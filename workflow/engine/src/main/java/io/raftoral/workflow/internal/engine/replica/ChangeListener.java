package io.raftoral.workflow.internal.engine.replica;

/** Is notified when workflow code reaches a {@code changed} call. */
@FunctionalInterface
public interface ChangeListener {
  /** Reports the version that the code continues with; 0 is the old path. */
  void onChangeReached(String changeId, int version);
}
