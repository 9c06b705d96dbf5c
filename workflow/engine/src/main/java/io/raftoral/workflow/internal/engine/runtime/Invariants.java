package io.raftoral.workflow.internal.engine.runtime;

import java.io.PrintWriter;
import java.io.StringWriter;

/**
 * The switch for the engine's invariant checks, which only this project's tests and searches set.
 * Every check is inside {@code if (Invariants.ENABLED)}, which the JIT compiler removes.
 *
 * <p>A violation is {@linkplain EngineRuntime#onInvariantViolated reported}, never thrown: workflow
 * code could catch it, and the engine would record it as the run's failure.
 */
public final class Invariants {
  public static final boolean ENABLED = Boolean.getBoolean("io.raftoral.internal.checkInvariants");

  /**
   * The system property that holds the first violation until the tests' {@code InvariantWatch}
   * takes it. Unlike a field, it is shared by the copies of the engine that some tests load.
   */
  private static final String VIOLATION = "io.raftoral.internal.violatedInvariant";

  private Invariants() {}

  static void record(AssertionError violation) {
    StringWriter trace = new StringWriter();
    violation.printStackTrace(new PrintWriter(trace));
    System.getProperties().putIfAbsent(VIOLATION, trace.toString());
  }
}
