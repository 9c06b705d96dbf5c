package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectVerifier;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import org.jspecify.annotations.Nullable;

/** One call of a verifier. It is not cancellable: a cancelled run must know what to undo. */
final class VerifierExecution<T extends @Nullable Object> extends AttemptExecution<Verified<T>> {
  private final EffectVerifier<T> verifier;

  VerifierExecution(
      RunEnvironment context,
      EffectOptions<T> options,
      ExecutableAttempt attempt,
      EffectVerifier<T> verifier) {
    super(context, options, attempt, /* cancellable= */ false, options.timeoutMs(), null);
    this.verifier = verifier;
  }

  /** Waits for the lease, and runs the verifier until it ends or is abandoned. */
  void run() {
    branch.effects().begin(running, null, /* isNewWork= */ false);
    if (Invariants.ENABLED) {
      branch.effects().checkBegun(attempt.position(), false);
    }
    // Stuck code on the branch's thread forces a rebuild of the run, which would restart the
    // verifier.
    runCodeOnSeparateThread(newEffectContext(), /* platform= */ false);
    finish();
  }

  @Override
  Verified<T> invoke(EffectContext effect) throws Exception {
    return verifier.verify(effect);
  }

  @Override
  boolean mayHaveStarted() {
    return true;
  }
}
