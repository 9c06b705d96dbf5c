package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.Bug;
import io.raftoral.proto.v1.WorkflowProto.StepState;
import io.raftoral.proto.v1.WorkflowProto.WaitingStep;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.weave.CatchBlocks;
import io.raftoral.workflow.internal.weave.Twin;
import io.raftoral.workflow.internal.wire.Result;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides for one incarnation which exceptions are <i>bugs</i>. A bug blocks the replica instead of
 * failing or compensating the run. The journal gets no entry, so fixed code continues from the last
 * step. Thread-safe.
 */
public final class Suspension {
  /** The bugs of every workflow type, to which {@code suspendOn} adds. */
  private static final List<Class<? extends Throwable>> BUGS =
      List.of(
          NullPointerException.class,
          ClassCastException.class,
          IndexOutOfBoundsException.class,
          ArithmeticException.class,
          LinkageError.class);

  private static final Comparator<Bug> ORDER =
      Comparator.comparingLong(Bug::getPosition).thenComparingInt(Bug::getIndex);

  /** Marks a recorded failure of an effect, or an exception whose handling is already recorded. */
  private static final Bug EXEMPT = Bug.getDefaultInstance();

  private final RunHost host;

  /** What operators had decided when the incarnation began. A later decision replaces it. */
  private final StepState decided;

  /** The exceptions that have been checked. Created on first use. */
  @GuardedByRun private @Nullable Map<Throwable, Bug> seen;

  @GuardedByRun private @Nullable Bug latest;

  Suspension(RunHost host) {
    this.host = host;
    decided = host.requests().steps();
  }

  /**
   * Exempts an exception that was rebuilt from a side effect's recorded failure. No deployment can
   * change it.
   */
  public void exempt(Throwable recordedFailure) {
    if (host.isProbe() || isBug(recordedFailure)) {
      try (ShortLock _ = host.hold()) {
        seen().put(recordedFailure, EXEMPT);
      }
    }
  }

  /**
   * Checks an exception that leaves a saga, a compensation, a branch or the entry method. If its
   * consequences are already recorded, it propagates like any other exception from then on.
   */
  public void check(Branch branch, Throwable thrown) {
    blockOnBug(branch, thrown);
    exempt(thrown);
  }

  /**
   * Checks an exception that leaves a signal handler. Unlike {@link #check}, this does not exempt
   * the exception from later checks. The next journal entry may be the outcome of an effect that
   * was in flight, which does not prove that the handler also failed on the node that wrote the
   * journal.
   */
  public void checkHandler(Branch branch, Throwable thrown) {
    blockOnBug(branch, thrown);
    if (host.info().has(RecordedRule.ISOLATED_HANDLER_FAILURES)) {
      // The exception ends here, but compiled code may throw the same instance for the next signal.
      try (ShortLock _ = host.hold()) {
        seen().remove(thrown);
      }
    }
  }

  private void blockOnBug(Branch branch, Throwable thrown) {
    Bug bug = blockingBug(branch, thrown);
    if (bug != null) {
      branch.journal().blocker().onBug(bug);
      branch.journal().blocker().blockUnlessRecorded(problem(branch, thrown, bug));
    }
  }

  /**
   * Checks an exception that enters a {@code finally} block. If the block recorded a step, fixed
   * code could not replay the run.
   */
  public void checkFinally(Branch branch, Throwable thrown) {
    Bug bug =
        (host.isProbe() || isBug(thrown))
                && !(thrown instanceof Incarnation.ThreadDiscarded
                    || thrown instanceof ContinueAsNew)
                && !branch.scope().recordsExceptions()
                && !CatchBlocks.willCatch(thrown)
            ? blockingBug(branch, thrown)
            : null;
    if (bug != null) {
      branch.journal().blocker().onBug(bug);
      branch.journal().blocker().blockAtNextNewStep(problem(branch, thrown, bug));
    }
  }

  /** Whether an exception is a bug that is neither exempt nor let through by an operator. */
  public boolean isUndecidedBug(Branch branch, Throwable thrown) {
    Bug known = known(thrown);
    return isBug(thrown)
        && !Objects.equals(known, EXEMPT)
        && !isLetThrough(known == null ? number(branch, thrown) : known);
  }

  private @Nullable Bug known(Throwable thrown) {
    try (ShortLock _ = host.hold()) {
      return seen == null ? null : seen.get(thrown);
    }
  }

  private boolean isLetThrough(Bug bug) {
    return decided.hasLetThrough() && ORDER.compare(bug, decided.getLetThrough()) <= 0;
  }

  /** Returns null if the exception may propagate. */
  private @Nullable Bug blockingBug(Branch branch, Throwable thrown) {
    Bug known = known(thrown);
    if (Objects.equals(known, EXEMPT)) {
      return null;
    }
    if (host.isProbe() && !(thrown instanceof RaftoralException)) {
      branch.journal().blocker().onUnrecordedFailure(describe(branch, Result.Failure.of(thrown)));
    }

    // The caller of an update receives the exception, so nothing is lost.
    if (!isBug(thrown) || branch.scope().answersUpdate) {
      return null;
    }

    Bug bug = known == null ? number(branch, thrown) : known;
    if (isLetThrough(bug)) {
      return null;
    }

    if (host.isTimedOut() && !branch.sagas().isCompensating()) {
      // No fix has arrived in time. The exception replaces the cancellation, and unwinds the sagas.
      branch.cancellation().markCancelDelivered();
      return null;
    }
    return bug;
  }

  /** Identifies a new bug in a way that every replay repeats. */
  private Bug number(Branch branch, Throwable thrown) {
    Result.Failure failure = Result.Failure.of(thrown);
    List<String> stack = failure.origin().lines();
    String message =
        Texts.cut(failure.message(), RunActivity.MAX_ERROR / 2)
            + (stack.isEmpty() ? "" : " at " + stack.getFirst());
    WaitingStep.Builder step =
        WaitingStep.newBuilder()
            .setType(host.info().type())
            .setSlot(host.info().slot())
            .setEffect(stepName(branch))
            .setFailureType(failure.type())
            .setBugMessage(
                branch
                    .services()
                    .sealOrRedact(
                        Texts.storable(Texts.cut(message.strip(), RunActivity.MAX_ERROR))));

    long position = branch.journal().position();
    try (ShortLock _ = host.hold()) {
      Bug bug =
          Bug.newBuilder()
              .setSlot(host.info().slot())
              .setRun(host.info().run())
              .setDecisions(decided.getBugDecisions())
              .setPosition(position)
              .setIndex(
                  latest != null && latest.getPosition() == position ? latest.getIndex() + 1 : 0)
              .setStep(step)
              .build();
      latest = bug;
      seen().put(thrown, bug);
      return bug;
    }
  }

  /** The name under which operators find the bug. It says what letting it through would end. */
  private static String stepName(Branch branch) {
    BranchTurn turn = branch.turn();
    BranchTurn handler = turn == null ? null : turn.handler();
    return branch.sagas().isPartOfCompensation()
        ? "#compensation"
        : handler == null ? "#code" : "#signal " + handler.branch().scope().runningHandler;
  }

  private Map<Throwable, Bug> seen() {
    if (seen == null) {
      seen = new WeakHashMap<>();
    }
    return seen;
  }

  private boolean isBug(Throwable thrown) {
    return isListed(thrown, host.code().suspendOn())
        || host.info().has(RecordedRule.BUGS_BLOCK) && isListed(thrown, BUGS);
  }

  /**
   * The engine's own exceptions never count, because they report recorded outcomes, such as a
   * cancellation or a failed child.
   */
  private static boolean isListed(Throwable thrown, List<Class<? extends Throwable>> types) {
    if (thrown instanceof RaftoralException || thrown instanceof CancelledCodeAborted) {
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

  private RunProblem problem(Branch branch, Throwable thrown, Bug bug) {
    Result.Failure failure = Result.Failure.of(thrown);
    List<String> stack = failure.origin().lines();
    String line = stack.isEmpty() ? "" : stack.getFirst();
    String message =
        "the workflow code threw "
            + describe(branch, failure)
            + (isListed(thrown, host.code().suspendOn())
                ? "; suspendOn lists this exception"
                : "; this exception indicates a bug")
            + ", so the run has not failed. Deploy a fix, or retry the run if the cause was temporary"
            + (BugReporter.canReport(host, branch.services())
                ? ". To let the exception through, fail the step '"
                    + bug.getStep().getEffect()
                    + "'"
                : "");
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
