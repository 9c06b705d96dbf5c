package io.raftoral.workflow.internal.spi;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.WorkflowContext;

/**
 * Holds the workflow or side effect that is executing on the current thread. The engine binds these
 * values around workflow code and side effect bodies.
 */
public final class Current {
  /** The context of the workflow that the current thread is executing. */
  public static final ScopedValue<WorkflowContext> CONTEXT = ScopedValue.newInstance();

  /** The context of the side effect that the current thread is executing. */
  public static final ScopedValue<EffectContext> EFFECT = ScopedValue.newInstance();

  private Current() {}

  public static boolean isWorkflow() {
    return CONTEXT.isBound();
  }

  public static WorkflowContext workflow() {
    return CONTEXT.get();
  }

  public static boolean isEffect() {
    return EFFECT.isBound();
  }

  public static EffectContext effect() {
    return EFFECT.get();
  }
}
