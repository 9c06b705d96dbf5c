package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.payload.TypedValue;

/**
 * Unwinds workflow code that continues as a new run. It is an error, so that ordinary catch blocks
 * let it pass.
 */
public final class ContinueAsNew extends Error {
  private static final long serialVersionUID = 1L;

  /** The new run's input, as JSON. */
  private final transient byte[] input;

  private final transient TypedValue value;

  /** Whether the new run takes over this run's children. */
  private final boolean transferChildren;

  private final boolean fromHandler;

  /** How many handlers had finished when the input was fixed. */
  private final long reflectedHandlers;

  public ContinueAsNew(
      byte[] input,
      TypedValue value,
      boolean children,
      boolean fromHandler,
      long reflectedHandlers) {
    super("the workflow continues as a new run", null, false, false);
    this.input = input;
    this.value = value;
    this.transferChildren = children;
    this.fromHandler = fromHandler;
    this.reflectedHandlers = reflectedHandlers;
  }

  public byte[] input() {
    return input;
  }

  /** The value that {@link #input} encodes. */
  public TypedValue value() {
    return value;
  }

  boolean isFromHandler() {
    return fromHandler;
  }

  long reflectedHandlers() {
    return reflectedHandlers;
  }

  public boolean transfersChildren() {
    return transferChildren;
  }
}
