package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.weave.CatchBlocks;
import io.raftoral.workflow.internal.weave.Twin;
import io.raftoral.workflow.internal.wire.Result;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Implements {@code suspendOn} for one run: a listed exception blocks the replica instead of
 * failing or compensating the run. Nothing is recorded, so fixed code continues from the last step.
 * Thread-safe.
 */
public final class Suspension {
  private static final Suspension NONE = new Suspension(List.of());

  private static final String ADVICE =
      "; suspendOn lists this exception, so the run has not failed."
          + " Deploy a fix, or retry the run if the cause was temporary";

  private final List<Class<? extends Throwable>> types;

  /**
   * Exceptions that never block the replica: recorded failures of effects, and exceptions whose
   * handling is already recorded.
   */
  private final Set<Throwable> exempt =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private Suspension(List<Class<? extends Throwable>> types) {
    this.types = types;
  }

  /** Returns a suspension for these exception classes and their subclasses. */
  public static Suspension of(List<Class<? extends Throwable>> types) {
    return types.isEmpty() ? NONE : new Suspension(types);
  }

  /**
   * Exempts an exception that was rebuilt from a side effect's recorded failure. No deployment can
   * change it.
   */
  public void exempt(RunHost host, Throwable recordedFailure) {
    if (!types.isEmpty() || host.isProbe()) {
      exempt.add(recordedFailure);
    }
  }

  /**
   * Checks an exception that leaves a saga, a compensation, a branch or the entry method. If its
   * consequences are already recorded, it propagates like any other exception from then on.
   */
  public void check(Branch branch, Throwable thrown) {
    checkHandler(branch, thrown);
    exempt(branch.incarnation().host(), thrown);
  }

  /**
   * Checks an exception that leaves a signal handler. Unlike {@link #check}, this does not exempt
   * the exception from later checks. The next journal entry may be the outcome of an effect that
   * was in flight, which does not prove that the handler also failed on the node that wrote the
   * journal.
   */
  public void checkHandler(Branch branch, Throwable thrown) {
    if (suspends(branch, thrown)) {
      branch.journal().blocker().blockUnlessRecorded(problem(branch, thrown));
    }
  }

  /**
   * Checks an exception that enters a {@code finally} block. If the block recorded a step, fixed
   * code could not replay the run.
   */
  public void checkFinally(Branch branch, Throwable thrown) {
    boolean relevant = isListed(thrown) || branch.incarnation().host().isProbe();
    if (relevant
        && !(thrown instanceof Incarnation.ThreadDiscarded || thrown instanceof ContinueAsNew)
        && !branch.scope().recordsExceptions()
        && !CatchBlocks.willCatch(thrown)
        && suspends(branch, thrown)) {
      branch.journal().blocker().blockAtNextNewStep(problem(branch, thrown));
    }
  }

  private boolean suspends(Branch branch, Throwable thrown) {
    RunHost host = branch.incarnation().host();
    if (host.isProbe() && !(thrown instanceof RaftoralException) && !exempt.contains(thrown)) {
      branch.journal().blocker().onUnrecordedFailure(describe(branch, Result.Failure.of(thrown)));
    }
    if (!isListed(thrown) || exempt.contains(thrown)) {
      return false;
    }
    if (host.isTimedOut() && !branch.sagas().isCompensating()) {
      // No fix has arrived in time. The exception replaces the cancellation, and unwinds the sagas.
      branch.cancellation().markCancelDelivered();
      return false;
    }
    return true;
  }

  /**
   * Whether {@code suspendOn} lists the exception. The engine's own exceptions never count, because
   * they report recorded outcomes, such as a cancellation or a failed child.
   */
  private boolean isListed(Throwable thrown) {
    if (types.isEmpty()
        || thrown instanceof RaftoralException
        || thrown instanceof CancelledCodeAborted) {
      return false;
    }
    // Weaving copies the classes that are nested in a workflow class.
    for (Class<?> type = thrown.getClass(); type != null; type = type.getSuperclass()) {
      if (types.contains(Twin.original(type))) {
        return true;
      }
    }
    return false;
  }

  private static RunProblem problem(Branch branch, Throwable thrown) {
    Result.Failure failure = Result.Failure.of(thrown);
    List<String> stack = failure.origin().lines();
    String line = stack.isEmpty() ? "" : stack.getFirst();
    String message = "the workflow code threw " + describe(branch, failure) + ADVICE;
    return new RunProblem(RunProblem.Kind.ENGINE_FAILURE, message, 0, "", "", line, stack);
  }

  private static String describe(Branch branch, Result.Failure failure) {
    List<String> stack = failure.origin().lines();
    return failure.type()
        + (failure.message().isEmpty()
            ? ""
            : ": " + branch.services().sealOrRedact(failure.message()))
        + (stack.isEmpty() ? "" : " at " + stack.getFirst());
  }
}
