package io.raftoral.workflow.internal.weave;

/**
 * A marker parameter type that distinguishes a side effect's body from its wrapper method of the
 * same name. The argument is always null.
 */
public final class EffectMethod {
  private EffectMethod() {}
}
