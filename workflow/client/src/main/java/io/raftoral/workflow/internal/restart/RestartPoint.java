package io.raftoral.workflow.internal.restart;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.RestartPlan.State;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.support.RestartWarnings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Suggests where to restart a run (decision 0091). It starts before the last unhandled failure,
 * moves before every saga whose compensation that would drop, and then looks for reasons to doubt
 * the result.
 */
public final class RestartPoint {
  private static final int MAX_LOGGED_STEPS = 10;

  private final RestartJournal journal;
  private final List<RestartStep> steps;

  /** Whether the run has failed or is blocked. */
  private final boolean failed;

  private final long lastProgress;

  /** The last failure that nothing has handled. */
  private final @Nullable RestartStep cause;

  private long position;
  private boolean movedBeforeSaga;
  private String doubt = "";
  private boolean hasEvidence;

  private RestartPoint(RestartJournal journal, boolean blocked) {
    this.journal = journal;
    steps = journal.steps;
    failed = blocked || journal.status() == RunStatus.FAILED;
    lastProgress = last(RestartStep::isProgress).map(step -> step.position).orElse(0L);
    cause =
        steps.reversed().stream()
            .filter(step -> step.state() == State.FAILED && isUnhandled(step))
            .max(Comparator.comparingLong(step -> step.before))
            .orElse(null);
    position = cause == null ? journal.lastPosition : cause.before;
  }

  private void moveBeforeSagasAndForks() {
    moveBeforeSagas();
    if (cause == null && journal.timeout > 0) {
      // Otherwise the new run would replay the timeout.
      position = Math.min(position, journal.timeout - 1);
      moveBeforeSagas(); // That may have dropped a handler's compensation.
    }
    long fork = journal.unjoinedFork;
    if (fork > 0 && fork <= position) {
      position = fork - 1;
      doubt(
          true,
          "the branches forked at position " + fork + " were not joined, and would run again");
    }
  }

  /** Returns the position for a journal whose nodes send no further facts. */
  static long of(Stream<HistoryEntry> entries) {
    List<RestartEntry> converted = new ArrayList<>();
    entries.forEach(entry -> converted.add(RestartEntry.of(entry, converted.size() + 1, Map.of())));
    RestartPoint point = new RestartPoint(new RestartJournal(converted), false);
    point.moveBeforeSagasAndForks();
    return point.position;
  }

  private static RestartPoint suggest(
      RaftoralClient client, String id, long run, RunDescription description) {
    RestartPoint point =
        new RestartPoint(RestartJournal.read(client, id, run), description.problem() != null);
    point.moveBeforeSagasAndForks();
    point.checkCompensatingChildren(client);
    point.checkChildren(client);
    point.checkSteps();
    point.checkParent(client, description, false);
    for (RunActivity activity : description.activities()) {
      if (activity.kind().equals("effect")) {
        point.doubt(false, "effect " + activity.name() + " is in flight, and would get a new key");
      }
    }
    return point;
  }

  /**
   * Whether a restart with this request ID was executed. Asks for a position that no journal has,
   * which only a duplicate gets past.
   */
  public static boolean isRepeatedRestart(RaftoralClient client, String id, String requestId) {
    try {
      client.restart(id, Long.MAX_VALUE, requestId);
      return true;
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.BAD_REQUEST) {
        throw refused;
      }
      return false;
    }
  }

  public static RestartPlan plan(RaftoralClient client, String id, long run) {
    RunDescription description = run == 0 ? client.describe(id) : client.describe(id, run);
    RestartPoint point = suggest(client, id, run, description);
    point.logAssumptions(id);
    StringJoiner warning =
        new StringJoiner(
                ". Also, ", "workflow \"" + id + "\" has no clearly safe restart point: ", "")
            .setEmptyValue("");
    if (!point.doubt.isEmpty()) {
      warning.add(point.doubt + point.childAdvice(client));
    }
    String conflict = RestartAncestors.findConflict(client, description, true);
    Stream.of(
            conflict.isEmpty() ? "" : RestartWarnings.ancestorContinued(id, conflict),
            point.newKeyWarning(client, description))
        .filter(risk -> !risk.isEmpty())
        .forEach(risk -> warning.add("the " + risk));
    return new RestartPlan(
        point.position,
        warning.toString(),
        warning.length() > 0,
        point.steps.stream().map(RestartStep::preview).toList());
  }

  /** Names a repeated step that may take effect twice; empty if there is none. */
  private String newKeyWarning(RaftoralClient client, RunDescription description) {
    RunSummary run = description.summary();
    String id = run.workflowId();
    for (RunActivity activity : description.activities()) {
      if (activity.kind().equals(RestartWarnings.UNRECORDED)) {
        return RestartWarnings.unrecordedAttempt(id, activity.name());
      }
    }
    Optional<RestartStep> failure =
        last(step ->
            (step.position > position || resumesRetrying(step))
                && step.isUnsettled()
                && step.state() != State.DONE
                && step.state() != State.COMPENSATION);
    if (failure.isPresent()) {
      return RestartWarnings.newKey(id, failure.get().toString());
    }
    boolean resumesCompensation =
        cause != null && cause.facts.hasCompensation() && sagaStart(cause) < position;
    boolean repeatsSaga =
        !resumesCompensation
            && last(step -> step.position > position && step.facts.hasCompensation()).isPresent();
    if (repeatsSaga && hasWarning(client, id, run.run(), RunWarning.COMPENSATION_INCOMPLETE)) {
      return RestartWarnings.incompleteCompensation(id);
    }
    boolean mayHaveOutlastedCompensation =
        repeatsSaga
            && (hasWarning(client, id, run.run(), RunWarning.OUTCOME_UNKNOWN)
                || last(step ->
                        step.position > position
                            && step.isChild()
                            && hasWarning(client, step.name, 0, RunWarning.OUTCOME_UNKNOWN))
                    .isPresent());
    if (mayHaveOutlastedCompensation) {
      return RestartWarnings.unknownOutcome(id);
    }
    return journal.lastDoubtfulCancel > position ? RestartWarnings.newKey(id, doubtfulStep()) : "";
  }

  private String doubtfulStep() {
    return "the effect that was cancelled at position " + journal.lastDoubtfulCancel;
  }

  /** Whether a step has attempts left, which the new run would make with its own key. */
  private boolean resumesRetrying(RestartStep step) {
    return step.retrying
        && step.isLastOfBranch
        && !journal.branchFailed.containsKey(step.branch)
        // A restart before the run's timeout drops that cancellation.
        && (journal.lastCancel < step.position || journal.timeout > position);
  }

  private static boolean hasWarning(RaftoralClient client, String id, long run, String kind) {
    try {
      return client.warnings(id, run == 0 ? client.describe(id).summary().run() : run).stream()
          .anyMatch(warning -> warning.kind().equals(kind));
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
      return false;
    }
  }

  /** Logs what the journal cannot confirm. As a doubt, it would refuse every correct saga. */
  private void logAssumptions(String id) {
    List<String> undone =
        steps.stream()
            .filter(undo ->
                undo.target() != null
                    && undo.target().state() == State.UNDONE
                    && undo.target().position > position)
            .limit(MAX_LOGGED_STEPS)
            .map(undo -> undo + " has undone " + undo.target())
            .toList();
    if (!undone.isEmpty()) {
      QueuedLog.of(RestartPoint.class)
          .warn(
              "the suggested restart of workflow \"{}\" repeats compensated steps, assuming that {}. If not, pass a position that keeps them",
              id,
              String.join(", and ", undone));
    } else if (cause == null && journal.status() == RunStatus.COMPLETED) {
      last(step -> step.state() == State.FAILED)
          .ifPresent(step ->
              QueuedLog.of(RestartPoint.class)
                  .warn(
                      "the suggested restart of workflow \"{}\" does not retry {}, because its failure was handled. To retry it, pass position {}",
                      id,
                      step,
                      step.before));
    }
  }

  /**
   * Returns the position from which a finished run retries a step with the same operation key.
   *
   * @param onWarning receives a risk that the operator has to confirm
   * @throws RefusedException if that would also repeat other steps, or one may have undone it
   */
  public static long forRetry(
      RaftoralClient client, RunDescription run, String name, Consumer<String> onWarning) {
    String id = run.summary().workflowId();
    RestartPoint point =
        new RestartPoint(RestartJournal.read(client, id, run.summary().run()), false);
    if (point.cause == null) {
      point.doubt(true, "no failed step has ended it" + point.childAdvice(client));
    } else {
      point.moveBeforeAttempts(point.cause);
      point.checkRetriedSteps(point.cause, name);
      point.checkInterruptedEffects();
      if (point.journal.lastDoubtfulCancel > point.position) {
        point.doubt(false, point.doubtfulStep() + " may have succeeded, and would get a new key");
      }
      point.checkChildren(client);
      if (point.doubt.isEmpty()) {
        OpenAncestors.findRefusal(client, run, point.cause.isUnsettled())
            .ifPresent(refusal -> point.doubt(true, refusal));
      }
      point.checkParent(client, run, true);
      // A failed refund is still owed, whatever finished ancestors have done since.
      if (!point.cause.facts.hasCompensation()) {
        point.checkAncestors(client, run, onWarning);
      }
    }
    if (!point.doubt.isEmpty()) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST, RestartWarnings.notRetried(id, point.doubt));
    }
    return point.position;
  }

  /**
   * Explains how to finish a run that failed with its child; empty if that would repeat a step. The
   * position keeps the child's start, because starting it again would give its steps new keys.
   */
  private String childAdvice(RaftoralClient client) {
    long before =
        steps.stream()
            .filter(this::hasFailedRun)
            .mapToLong(step -> step.childFailedAt - 1)
            .min()
            .orElse(0);
    if (before == 0
        || journal.endedDuringEffect()
        || journal.lastDoubtfulCancel > before
        || Stream.concat(steps.stream(), journal.interrupted.stream())
            .filter(step -> !step.isFreeToRepeat())
            .anyMatch(step -> step.position > before || (step.retrying && step.isLastOfBranch))) {
      return "";
    }
    List<String> repairs =
        steps.stream()
            .filter(step -> step.isChild())
            .filter(step -> journal.childEnds.getOrDefault(step.name, Long.MAX_VALUE) > before)
            .map(step -> repairOf(client, step.name))
            .filter(repair -> !repair.isEmpty())
            .limit(MAX_LOGGED_STEPS)
            .toList();
    return ". To finish this workflow, "
        + String.join("", repairs)
        + (repairs.size() == MAX_LOGGED_STEPS ? "do the same for its other children, then " : "")
        + "restart it from position "
        + before
        + ", which repeats no step and awaits its children again";
  }

  private static String repairOf(RaftoralClient client, String id) {
    RunDescription child = RestartAncestors.describeIfRetained(client, id, 0);
    // Without a parent, it is a client's run that has reused the child's ID.
    if (child == null || child.parent().isEmpty()) {
      return "";
    }
    return switch (child.summary().status()) {
      case FAILED, TIMED_OUT -> "use retryStep on child \"" + id + "\", then ";
      case CANCELLED, TERMINATED -> "restart child \"" + id + "\", then ";
      default -> "";
    };
  }

  /** Drops as many attempts as possible, while keeping what other branches did between them. */
  private void moveBeforeAttempts(RestartStep failure) {
    long first = failure.first;
    long last = failure.position;
    for (RestartStep step : steps) {
      if (step.state() == State.FAILED
          && !step.retrying
          && step.path[0] == failure.path[0]
          && !journal.follows(failure, step)
          && isUnhandled(step)) {
        first = Math.min(first, step.first);
        last = Math.min(last, step.position);
      }
    }
    position = first - 1;
    for (RestartStep step : steps) {
      if (step.state() != State.FAILED && step.position < last) {
        position = Math.max(position, step.position);
      }
    }
  }

  private void checkRetriedSteps(RestartStep failure, String name) {
    if (!name.isEmpty()
        && last(step ->
                step.state() == State.FAILED && step.position > position && step.name.equals(name))
            .isEmpty()) {
      doubt(true, "it ended with " + failure + ", not with " + name);
    }
    for (RestartStep step : steps) {
      if (step.position <= position || step.isFreeToRepeat()) {
        continue;
      }
      if (journal.follows(step, failure) || step.state() == State.COMPENSATION) {
        doubt(true, step + " ran after " + failure + ", and may have undone it or an earlier step");
      } else if (step.state() != State.FAILED || journal.isInAnsweredUpdate(step)) {
        doubt(true, step + " would run again");
      }
    }
  }

  private boolean isUnhandled(RestartStep step) {
    if (journal.isInAnsweredUpdate(step)) {
      return false;
    }
    boolean endsWithException = journal.endsWithException();
    if (step.retrying && !failed && journal.status() != RunStatus.COMPLETED) {
      // A branch that has ended in an open run has lost a race.
      return (endsWithException
              || (step.isLastOfBranch && !journal.branchFailed.containsKey(step.branch)))
          && last(later ->
                  later.isProgress()
                      && later.position > step.before
                      && (later.before != step.before || journal.follows(later, step)))
              .isEmpty();
    }
    // The code may have replaced the exception, but has not continued.
    boolean isLast = lastProgress <= step.before && journal.lastWait <= step.position;
    return step.hasEndedRun || (isLast && failed);
  }

  private void moveBeforeSagas() {
    // A saga also fails through a cancellation, a child or an exception of its own code.
    long endingFrom =
        cause == null && journal.endsWithException()
            ? Math.max(lastProgress, journal.lastWait)
            : Long.MAX_VALUE;
    for (RestartStep step : steps.reversed()) {
      boolean endsRun = step.position >= endingFrom && journal.handler(step.branch).isEmpty();
      if (step.state() == State.COMPENSATION && (step.position > position || endsRun)) {
        long start = sagaStart(step);
        if (start < position
            && last(kept ->
                    kept.state() != State.FAILED
                        && kept.position > start
                        && kept.position <= position)
                .isPresent()) {
          position = start;
          movedBeforeSaga = true;
        }
      }
    }
  }

  private static long sagaStart(RestartStep compensation) {
    long[] path = RestartJournal.path(compensation.facts.getCompensation().getSaga());
    return path.length == 1 ? path[0] : path[0] - 1;
  }

  private void checkSteps() {
    if (journal.status() == RunStatus.CANCELLED
        && journal.lastCancel > 0
        && journal.lastCancel <= position) {
      doubt(false, "the cancellation at position " + journal.lastCancel + " would end it again");
    }
    checkInterruptedEffects();
    RestartStep kept = last(step -> step.hasLeftEffect() && step.position <= position).orElse(null);
    for (RestartStep step : steps) {
      if (step.isFreeToRepeat()) {
        continue;
      }
      if (step.position <= position) {
        checkKeptChildFailure(step);
      } else if (step.state() == State.COMPENSATION) {
        checkDroppedCompensation(step);
      } else if (step.state() == State.FAILED) {
        checkRepeatedFailure(step);
      } else if (step.state() == State.DONE && cause != null && journal.follows(step, cause)) {
        if (kept != null) {
          doubt(
              cause.facts.getUnmarkedSagas(),
              step + " ran after the failure, and may have undone " + kept + " or an earlier step");
        } else if (journal.lastWait > cause.position) {
          doubt(false, step + " would run again, although the code continued after " + cause);
        }
      } else if (step.state() == State.DONE) {
        doubt(
            movedBeforeSaga,
            step + " would run again, but no compensation is known to have undone it");
      }
    }
  }

  private void checkInterruptedEffects() {
    if (journal.endedDuringEffect()) {
      doubt(false, "an effect may have been in flight when the run ended, and would get a new key");
    }
    for (RestartStep effect : journal.interrupted) {
      if (effect.mayHaveSucceeded() && effect.position > position) {
        doubt(
            false,
            "the effect that was interrupted at position "
                + effect.position
                + " may have succeeded, and would get a new key");
      }
    }
  }

  private void checkKeptChildFailure(RestartStep step) {
    if (hasFailedRun(step) && step.childFailedAt <= position) {
      doubt(false, "the failure of " + step + " would end it again");
    }
  }

  private boolean hasFailedRun(RestartStep child) {
    // The code may have replaced the exception, but has not continued.
    boolean isLast =
        cause == null && Math.max(lastProgress, journal.lastWait) <= child.childFailedAt;
    return journal.status() == RunStatus.FAILED
        && child.childFailedAt > 0
        && (isLast || child.hasEndedRun);
  }

  /** A compensation without a successful step of its own may be meant for the preceding one. */
  private void checkDroppedCompensation(RestartStep undo) {
    RestartStep target = undo.target();
    if (target == null || !target.isProgress() || target.childFailedAt > 0) {
      long[] registered = RestartJournal.path(undo.facts.getCompensation().getRegistered());
      last(step ->
              !step.isFreeToRepeat()
                  && Arrays.compare(step.path, registered) <= 0
                  && journal.follows(undo, step))
          .filter(step -> step.state() == State.DONE && step.position <= position)
          .ifPresent(step -> doubt(false, undo + " may have undone " + step + ", which is kept"));
    }
  }

  private void checkRepeatedFailure(RestartStep step) {
    if (step.facts.hasCompensation()) {
      if (sagaStart(step) >= position) {
        doubt(true, "the compensation " + step + " failed, so its saga is only partly undone");
      }
    } else if (journal.isInAnsweredUpdate(step) || wasCaught(step)) {
      doubt(true, step + " would run again, although its failure was handled");
    }
    if (step.mayHaveSucceeded()) {
      doubt(
          false,
          step
              + " would run again with a new key, although it may have succeeded; retryStep keeps the key");
    }
  }

  private boolean wasCaught(RestartStep step) {
    boolean continued = step.isFollowedByProgress || (!failed && !step.retrying);
    return continued && !journal.branchFailed.getOrDefault(step.branch, false) && !step.hasEndedRun;
  }

  /** A compensation that starts a child has undone its step only once that child has completed. */
  private void checkCompensatingChildren(RaftoralClient client) {
    for (RestartStep step : steps) {
      if (step.isChild()
          && step.state() == State.COMPENSATION
          && step.position > position
          && (step.childFailedAt > 0 || !journal.childEnds.containsKey(step.name))
          && readChild(client, step.name).status() != RunStatus.COMPLETED) {
        doubt(true, "the compensation " + step + " has not completed");
        step.markIncomplete();
      }
    }
  }

  /** Reads the children that a saga would start again, or that the run's end may have cancelled. */
  private void checkChildren(RaftoralClient client) {
    boolean cancelsChildren =
        journal.endsWithException()
            && (journal.status() != RunStatus.CANCELLED || position < journal.lastPosition);
    boolean terminated = journal.status() == RunStatus.TERMINATED;
    for (RestartStep step : steps) {
      boolean kept = step.position <= position;
      boolean open = journal.childEnds.getOrDefault(step.name, Long.MAX_VALUE) > position;
      if (!step.isChild()
          || step.state() != State.DONE
          || !(kept ? open && (cancelsChildren || terminated) : movedBeforeSaga)) {
        continue;
      }
      RestartJournal child = readChild(client, step.name);
      boolean compensated = child.steps.stream().anyMatch(each -> each.facts.hasCompensation());
      if (kept && child.status() == RunStatus.TERMINATED) {
        doubt(false, step + " would be kept, although that child was terminated");
      } else if (kept
          && cancelsChildren
          && (child.status() == RunStatus.CANCELLED
              || (!child.status().ended() && step.facts.getCancelledWithParent()))) {
        doubt(compensated, step + " would be kept, although that child was cancelled");
      } else if (!kept
          && child.endsWithException()
          && !child.mayHaveLeftEffects()
          && isOnlyRunOfChild(client.describe(step.name))) {
        step.markUndoneByItself(
            child.lastDoubtfulCancel > 0
                || child.steps.stream()
                    .anyMatch(each -> each.state() == State.FAILED && each.isUnsettled()));
      }
    }
  }

  private static boolean isOnlyRunOfChild(RunDescription run) {
    return run.previous() == 0 && !run.parent().isEmpty();
  }

  private void checkAncestors(
      RaftoralClient client, RunDescription run, Consumer<String> onWarning) {
    String risk = RestartAncestors.findConflict(client, run, true);
    String conflict = risk.isEmpty() ? "" : RestartAncestors.findConflict(client, run, false);
    if (!conflict.isEmpty()) {
      doubt(true, conflict + ", so recover that workflow instead");
    } else if (!risk.isEmpty() && doubt.isEmpty()) {
      onWarning.accept(RestartWarnings.unnoticedRetry(run.summary().workflowId(), risk));
    }
  }

  private void checkParent(RaftoralClient client, RunDescription run, boolean keepsKeys) {
    if (run.parent().isEmpty()
        || !journal.status().ended()
        || journal.status() == RunStatus.COMPLETED) {
      return;
    }
    RestartJournal parent = RestartJournal.readIfRetained(client, run.parent(), 0);
    String id = run.summary().workflowId();
    long end = parent.childEnds.getOrDefault(id, Long.MAX_VALUE);
    for (RestartStep step : parent.steps) {
      if (keepsKeys && parent.compensatesAlongside(step, id)) {
        continue;
      }
      boolean compensates = parent.compensatesAfter(step, end);
      if (compensates || step.position > end) {
        doubt(compensates, "its parent \"" + run.parent() + "\" has continued with " + step);
      }
    }
    if (!parent.mentionsChild(id)) {
      checkRestartedParent(client, run);
    }
  }

  /** A parent that was restarted from before this child's start will start it again. */
  private void checkRestartedParent(RaftoralClient client, RunDescription run) {
    RunSummary starter =
        client.stream(RunFilter.ALL.withWorkflowId(run.parent()))
            .takeWhile(parent -> parent.run() < run.summary().run())
            .reduce((earlier, later) -> later)
            .orElse(null);
    if (starter != null && starter.successor() != 0) {
      RestartJournal parent = RestartJournal.readIfRetained(client, run.parent(), starter.run());
      if (parent.startsChild(run.summary().workflowId())
          && !Set.of(RunStatus.COMPLETED, RunStatus.CONTINUED_AS_NEW).contains(parent.status())) {
        doubt(
            parent.steps.stream().anyMatch(step -> step.facts.hasCompensation()),
            "its parent \"" + run.parent() + "\" was restarted, and may start it again");
      }
    }
  }

  /** Skips the runs with which clients have reused the child's ID. */
  private static RestartJournal readChild(RaftoralClient client, String id) {
    RunDescription latest = RestartAncestors.describeIfRetained(client, id, 0);
    long run =
        latest == null || !latest.parent().isEmpty()
            ? 0
            : client.stream(RunFilter.ALL.withWorkflowId(id)).toList().reversed().stream()
                .map(each -> RestartAncestors.describeIfRetained(client, id, each.run()))
                .filter(each -> each != null && !each.parent().isEmpty())
                .mapToLong(each -> each.summary().run())
                .findFirst()
                .orElse(0);
    return RestartJournal.readIfRetained(client, id, run);
  }

  /** Keeps the first reason, unless a later one is {@code evidence} of a wrong result. */
  private void doubt(boolean evidence, String reason) {
    if (doubt.isEmpty() || (evidence && !hasEvidence)) {
      doubt = reason;
      hasEvidence = evidence;
    }
  }

  private Optional<RestartStep> last(Predicate<RestartStep> test) {
    return steps.reversed().stream().filter(test).findFirst();
  }
}
