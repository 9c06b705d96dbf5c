package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.Workflow;

/** Tells the engine that a workflow object has assigned one of its fields. */
public final class AssignmentHook {
  private AssignmentHook() {}

  /**
   * Called by code that {@link ClassWeaver} inserts, with the name of the field or of its
   * replicated variable.
   */
  public static void assigned(String name) {
    if (Workflow.isRunning() && Workflow.context() instanceof RunOfFormat run) {
      run.onFieldAssigned(name);
    }
  }

  /** Called after every assignment of a field that is neither replicated nor transient. */
  public static void assignedPlainField(String name) {
    if (Workflow.isEffect()) {
      WriteMonitor.onFieldAssigned(name);
    }
  }
}
