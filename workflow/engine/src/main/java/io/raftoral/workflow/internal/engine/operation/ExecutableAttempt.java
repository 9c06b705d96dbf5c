package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.internal.base.InheritedVariables;
import java.util.function.BooleanSupplier;

/**
 * What the execution of a body or verifier needs from its attempt. It gives no access to the
 * attempt's outcome or to retries. {@link EffectAttempt} documents the methods.
 */
interface ExecutableAttempt {
  int number();

  long position();

  long firstPosition();

  String description();

  String key();

  String operationKey();

  String idempotencyKey(String ownKey, String operationKey);

  boolean inheritsKey();

  boolean isFirstExecution();

  boolean isPastFinalDeadline();

  InheritedVariables variables();

  RunCounts.AttemptCounts newCounts();

  /** Whether signals or updates may be handled while the code runs. */
  boolean handlesSignals();

  void handleSignalsUntil(BooleanSupplier condition, boolean maySuspend);
}
