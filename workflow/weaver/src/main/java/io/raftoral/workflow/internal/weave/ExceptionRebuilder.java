package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.SideEffectFailedException;
import org.jspecify.annotations.Nullable;

/**
 * Implemented by the body of a side effect whose recorded failures are rethrown as their original
 * exceptions. It lets the engine detect that a deployment has changed which exception the workflow
 * code would see.
 */
public interface ExceptionRebuilder {
  /** Returns whether this build can recreate the original exception, in a run of that format. */
  boolean canRebuild(SideEffectFailedException failure, int format);

  /**
   * Describes the restriction that prevents this JVM from recreating the exception and its causes.
   * Returns null if there is none.
   */
  @Nullable String jvmRestriction(SideEffectFailedException failure);

  /** Returns whether this build has a class of that name. */
  boolean hasClass(String name);

  /** Whether the method declares its result as {@code @Nullable}. */
  default boolean allowsNull() {
    return false;
  }

  /**
   * Describes a workflow field or an argument that the finished body has changed; null if there is
   * none.
   */
  default @Nullable String unrecordedWrite() {
    return null;
  }
}
