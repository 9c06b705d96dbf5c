package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.SuppliedResult;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.wire.Result;
import org.jspecify.annotations.Nullable;

/**
 * Lets an operator complete or fail an attempt that a paused type holds. The hold has no entry of
 * its own, so the attempt's outcome records what the operator has decided.
 */
record HeldAttempt<T extends @Nullable Object>(
    RunContext context,
    EffectOptions<T> options,
    EffectAttempt<T> attempt,
    AttemptOutcomes<T> outcomes) {
  /** Whether {@link #poll} has a request to look at. Runs no user code. */
  boolean hasRequest() {
    return isFailed()
        || context
            .services()
            .resultOffers()
            .has(
                context.info().run(),
                context.branch().path(),
                options.name(),
                attempt.position - 1);
  }

  /** Returns the outcome that an operator has asked for, or null. */
  @Nullable Outcome poll() {
    if (isFailed()) {
      return outcomes.toOutcome(failure());
    }
    Branch branch = context.branch();
    SuppliedResult supplied =
        context
            .services()
            .resultOffers()
            .poll(
                context.info().run(),
                branch.path(),
                options.name(),
                attempt.position - 1,
                attempt.codec.typeName(),
                offered -> {
                  attempt.codec.checkSupplied(offered.getValue().toByteArray());
                  return offered;
                });
    if (supplied == null) {
      return null;
    }
    boolean mayHaveRun = attempt.mayHaveTakenEffect();
    byte[] json = supplied.getValue().toByteArray();
    Outcome outcome = outcomes.toOutcome(attempt.codec.encodeSupplied(json));
    attempt.supply(json);
    SuppliedResult.Builder note =
        supplied.toBuilder().clearValue().setInDoubt(mayHaveRun && !options.readOnly());
    branch.journal().annotateNext(EntryNotes.newBuilder().setSupplied(note).build());
    return outcome;
  }

  private boolean isFailed() {
    Branch branch = context.branch();
    return branch.incarnation().host().requests().steps().getDecisionsList().stream()
        .filter(decision -> decision.getEffect().equals(options.name()))
        .flatMap(decision -> decision.getHeldList().stream())
        .anyMatch(held ->
            held.getJournal().equals(branch.path().label())
                && attempt.position - 1 <= held.getPosition());
  }

  /** As after a backoff, the code receives the step's last failure, if it has one. */
  private Result.Failure failure() {
    Result.Failure last =
        attempt.previousFailure != null
            ? attempt.previousFailure
            : Result.Failure.of(
                new IllegalStateException("an operator failed the step while its type was paused"));
    return RetryRules.markNonRetryable(AttemptOutcomes.markNoEffect(last), "");
  }
}
