package io.raftoral.benchmarks.count;

import java.util.Locale;

/** The kinds of step whose {@linkplain Cost costs} {@link StepCounts} measures. */
public enum CountedStep {
  /** A committed assignment on an otherwise idle cluster. */
  LONE_ASSIGNMENT(1),
  /** Assignments of concurrent workflows. */
  MANY_ASSIGNMENTS(32),
  /** A side effect on an otherwise idle cluster. */
  LONE_EFFECT(1),
  /** Side effects of concurrent workflows. */
  MANY_EFFECTS(32),
  /** A client sends a signal, and the workflow has received it. */
  SIGNAL(1),
  /** A whole run of the headline workflow, on an otherwise idle cluster. */
  LONE_ORDER(1),
  /** The same on the plain API, with two assignments after each effect and no signal handler. */
  LONE_PLAIN_ORDER(1),
  /** A whole run of the headline workflow, on a simulated cluster with slow commits. */
  SLOW_ORDER(1);

  private final int workflows;

  CountedStep(int workflows) {
    this.workflows = workflows;
  }

  /** Returns the number of concurrent workflows. */
  int workflows() {
    return workflows;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
