package io.raftoral.workflow.internal.restart;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.RestartPlan.State;
import io.raftoral.workflow.internal.restart.RestartEntry.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A side effect with all its attempts, a child or a sent message. Only what is known about its
 * compensation changes after construction.
 */
final class RestartStep {
  /** The entry of an attempt, and the later entries of its branch, up to the next such entry. */
  private record Attempt(RestartEntry entry, List<RestartEntry> following) {
    /** Whether it failed, and neither its policy nor an operator has given up. */
    boolean allowsRetry() {
      return entry.isFailedAttempt()
          && !entry.facts().getLastAttempt()
          && following.stream()
              .noneMatch(each -> each.is(Kind.TIMER_FIRED) && each.facts().getLastAttempt());
    }

    boolean isRetriedBy(RestartEntry next) {
      return allowsRetry() && entry.name().equals(next.name());
    }

    boolean isFollowedOnlyByBackoff() {
      return following.stream()
          .allMatch(each -> each.isIn(Kind.BETWEEN_ATTEMPTS) || each.isIn(Kind.STEPS));
    }
  }

  final Kind kind;
  final String name;
  final String branch;
  final long[] path;
  final RestartFacts facts;

  /** The lowest restart position that keeps the step. */
  final long position;

  /** The lowest restart position that keeps its first attempt. */
  final long first;

  /** The restart position that repeats the step. */
  final long before;

  /** Whether its last attempt failed, and the backoff before another one has begun. */
  final boolean retrying;

  final boolean isLastOfBranch;

  /** Whether its branch's next step succeeded at once, and is not part of a compensation. */
  final boolean isFollowedByProgress;

  /** The position at which the code received this child's failure; 0 if it did not. */
  final long childFailedAt;

  /** Whether its failure is part of the run's own. */
  final boolean hasEndedRun;

  private State state;
  private boolean mayHaveSucceeded;
  private boolean unsettled;
  private @Nullable RestartStep target;

  private RestartStep(List<Attempt> attempts, long childFailedAt, @Nullable RestartEntry end) {
    Attempt last = attempts.getLast();
    RestartEntry entry = last.entry;
    kind = entry.kind();
    name = entry.name();
    branch = entry.branch();
    path = RestartJournal.path(entry.location());
    facts = entry.facts();
    position = entry.position();
    first = attempts.getFirst().entry.position();
    before = positionBefore(attempts);
    retrying =
        last.allowsRetry() && last.following.stream().anyMatch(each -> each.is(Kind.TIMER_SET));
    isLastOfBranch = last.following.stream().noneMatch(each -> each.isIn(Kind.STEPS));
    isFollowedByProgress = !isLastOfBranch && stateOf(last.following.getLast()) == State.DONE;
    this.childFailedAt = childFailedAt;
    hasEndedRun =
        end != null
            && (entry.isFailedAttempt() || childFailedAt > 0)
            && end.includesFailureOf(entry);
    state = stateOf(entry);
    boolean changes = !facts.getReadOnly();
    mayHaveSucceeded = changes && attempts.stream().anyMatch(each -> each.entry.mayHaveSucceeded());
    unsettled =
        changes
            && attempts.stream()
                .anyMatch(
                    each -> each.entry.isFailedAttempt() && !each.entry.facts().getRejected());
  }

  /** Returns an interruption or a timer in the form of a step, to compare it with real ones. */
  static RestartStep of(RestartEntry entry) {
    return new RestartStep(List.of(new Attempt(entry, List.of())), 0, null);
  }

  /**
   * Returns a journal's steps, in the order of its entries.
   *
   * @param end the entry that ends the run, if there is one
   */
  static List<RestartStep> allOf(List<RestartEntry> entries, @Nullable RestartEntry end) {
    Map<String, Long> childFailures = childFailures(entries);
    return attemptsByStep(entries).stream()
        .map(attempts ->
            new RestartStep(
                attempts, childFailures.getOrDefault(attempts.getLast().entry.location(), 0L), end))
        .toList();
  }

  private static List<List<Attempt>> attemptsByStep(List<RestartEntry> entries) {
    List<List<Attempt>> steps = new ArrayList<>();
    Map<String, List<Attempt>> latestByBranch = new HashMap<>();
    for (RestartEntry entry : entries) {
      List<Attempt> attempts = latestByBranch.get(entry.branch());
      if (attempts != null) {
        attempts.getLast().following.add(entry);
      }
      if (entry.isIn(Kind.STEPS)) {
        if (attempts == null || !attempts.getLast().isRetriedBy(entry)) {
          attempts = new ArrayList<>();
          steps.add(attempts);
          latestByBranch.put(entry.branch(), attempts);
        }
        attempts.add(new Attempt(entry, new ArrayList<>()));
      }
    }
    return steps;
  }

  /** Returns the positions of children's failures, by the location of the child's start. */
  private static Map<String, Long> childFailures(List<RestartEntry> entries) {
    Map<String, String> latestStarts = new HashMap<>();
    Map<String, Long> failures = new HashMap<>();
    for (RestartEntry entry : entries) {
      String start = latestStarts.get(entry.name());
      if (entry.is(Kind.CHILD_START)) {
        latestStarts.put(entry.name(), entry.location());
      } else if (entry.is(Kind.CHILD_END) && !entry.isSuccess() && start != null) {
        failures.put(start, entry.position());
      }
    }
    return failures;
  }

  /** Goes back over the attempts between which the branch did nothing else. */
  private static long positionBefore(List<Attempt> attempts) {
    int earliest = attempts.size() - 1;
    while (earliest > 0 && attempts.get(earliest - 1).isFollowedOnlyByBackoff()) {
      earliest--;
    }
    return RestartJournal.path(attempts.get(earliest).entry.location())[0] - 1;
  }

  private static State stateOf(RestartEntry entry) {
    if (entry.isFailedAttempt() || entry.isInterruption()) {
      return State.FAILED;
    }
    return entry.facts().hasCompensation() ? State.COMPENSATION : State.DONE;
  }

  State state() {
    return state;
  }

  /** Whether an attempt timed out or has an unknown outcome, and was not compensated. */
  boolean mayHaveSucceeded() {
    return mayHaveSucceeded;
  }

  /** Whether a failed attempt was neither rejected nor compensated. */
  boolean isUnsettled() {
    return unsettled;
  }

  /** Returns the step with which this compensation is paired. */
  @Nullable RestartStep target() {
    return target;
  }

  /** Pairs this step with the steps of its compensation, none of which has failed. */
  void markCompensatedBy(List<RestartStep> compensation) {
    state = state == State.DONE ? State.UNDONE : state;
    mayHaveSucceeded = false;
    unsettled = false;
    compensation.forEach(each -> each.target = this);
  }

  /** Records that this compensation, a child, has not completed, so its target is not undone. */
  void markIncomplete() {
    if (target != null && target.state == State.UNDONE) {
      target.state = State.DONE;
    }
  }

  /** Records that this child has undone its own steps. */
  void markUndoneByItself(boolean hasUnsettledStep) {
    state = State.UNDONE;
    unsettled = hasUnsettledStep;
  }

  RestartPlan.Step preview() {
    boolean failedChild = state == State.DONE && childFailedAt > 0;
    return new RestartPlan.Step(position, kind.label(), name, failedChild ? State.FAILED : state);
  }

  /** Whether it has succeeded and changed something that no saga is known to have undone. */
  boolean hasLeftEffect() {
    return state == State.DONE && !facts.getReadOnly();
  }

  /** Whether it only reads. In a compensation, it still shows how far that has got. */
  boolean isFreeToRepeat() {
    return facts.getReadOnly() && !facts.hasCompensation();
  }

  boolean isChild() {
    return kind == Kind.CHILD_START;
  }

  /** Whether it succeeded, and is not part of a compensation. */
  boolean isProgress() {
    return state == State.DONE || state == State.UNDONE;
  }

  @Override
  public String toString() {
    return kind.label() + " " + name + " (position " + position + ")";
  }
}
