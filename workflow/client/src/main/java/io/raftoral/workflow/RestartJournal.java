package io.raftoral.workflow;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import io.raftoral.proto.v1.WorkflowProto.Compensation;
import io.raftoral.workflow.RestartPlan.State;
import io.raftoral.workflow.base.HistoryFacts;
import io.raftoral.workflow.base.Texts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reduces a journal to the steps that other systems can see, for {@link RestartPoint}.
 *
 * <p>A <i>path</i> is a branch label and a position as numbers. Its first number is a position of
 * the main branch: that of the entry itself, or of the fork or message that led to it.
 */
final class RestartJournal {
  private static final Set<RunStatus> EXCEPTIONAL_ENDS =
      Set.of(RunStatus.FAILED, RunStatus.CANCELLED, RunStatus.TIMED_OUT);
  private static final Set<String> WAIT_KINDS =
      Set.of("timer-set", "signal", "update", "child-end", "cancel");
  private static final Set<String> BETWEEN_ATTEMPT_KINDS =
      Set.of("timer-set", "timer-fired", "now", "intent");

  /** A side effect with all its attempts, a child or a sent message. */
  static final class Step {
    final String branch;
    final String kind;
    final String name;
    final long[] path;
    final RestartFacts facts;

    /** The lowest restart position that keeps the step. */
    final long position;

    /** The restart position that repeats the step. */
    long before;

    State state;

    /** The first lines of its failure, which recur in the failure of a run that it ends. */
    List<String> failure = List.of();

    boolean retrying;

    /** Whether no further attempt follows. */
    boolean exhausted;

    /** Whether an attempt timed out or has an unknown outcome, and was not compensated. */
    boolean mayHaveSucceeded;

    /** Whether a failed attempt was neither rejected nor compensated. */
    boolean unsettled;

    /** The lowest restart position that keeps its first attempt. */
    long first;

    /** The position at which the code received this child's failure; 0 if it did not. */
    long childFailedAt;

    /** The step with which this compensation is paired. */
    @Nullable Step target;

    /** The next step of the same branch. */
    @Nullable Step next;

    Step(HistoryEntry entry, RestartFacts facts, long position) {
      this.facts = facts;
      exhausted = facts.getLastAttempt();
      this.position = position;
      first = position;
      branch = entry.branch();
      kind = entry.kind();
      name = entry.name();
      path = path(branch + entry.position());
      before = path[0] - 1;
      state = facts.hasCompensation() ? State.COMPENSATION : State.DONE;
    }

    void undo() {
      state = state == State.DONE ? State.UNDONE : state;
      mayHaveSucceeded = false;
      unsettled = false;
    }

    RestartPlan.Step preview() {
      boolean failedChild = state == State.DONE && childFailedAt > 0;
      return new RestartPlan.Step(position, kind, name, failedChild ? State.FAILED : state);
    }

    boolean isChild() {
      return kind.equals("child-start");
    }

    /** Whether it succeeded, and is not part of a compensation. */
    boolean isProgress() {
      return state == State.DONE || state == State.UNDONE;
    }

    @Override
    public String toString() {
      return kind + " " + name + " (position " + position + ")";
    }
  }

  final List<Step> steps = new ArrayList<>();

  /** The side effects that a cancellation interrupted, which have no entry of their own. */
  final List<Step> interrupted = new ArrayList<>();

  /** The positions at which the code received the ends of its children, by workflow ID. */
  final Map<String, Long> childEnds = new HashMap<>();

  /** The branches that have ended or responded, and whether they did so with an exception. */
  final Map<String, Boolean> branchFailed = new HashMap<>();

  /**
   * How the run has ended, if it has.
   *
   * @param trace the stack trace of its failure, or its result
   * @param duringEffect whether a side effect may have been in flight
   */
  record End(RunStatus status, String trace, boolean duringEffect) {}

  End end = new End(RunStatus.RUNNING, "", false);

  /** The position that keeps all steps and all entries of the main branch. */
  long lastPosition;

  /** The last position at which the main code waited or was cancelled, outside a compensation. */
  long lastWait;

  /** The position of the last cancellation; 0 if there is none. */
  long lastCancel;

  /**
   * The position of the last cancellation of a step that an earlier owner may have begun; 0 if
   * none.
   */
  long lastDoubtfulCancel;

  /** The position of a fork that a restart cannot keep, because it has no join; 0 if none. */
  long unjoinedFork;

  /** The kinds of the received messages, by the label that the branch of their handler has. */
  private final Map<String, String> messages = new HashMap<>();

  private final Map<String, Step> children = new HashMap<>();
  private final Map<String, Step> lastSteps = new HashMap<>();
  private final Set<String> branchesBetweenAttempts = new HashSet<>();
  private final Set<Step> retriedAttempts = new HashSet<>();
  private long count;

  /** Whether the code has forked branches of which it needs only one. */
  boolean hasAlternatives;

  /** The timers that compensations are waiting for, by branch. */
  private final Map<String, Step> compensationTimers = new HashMap<>();

  /** Reads the journal of a run; 0 stands for the latest. */
  static RestartJournal read(RaftoralClient client, String id, long run) {
    RestartJournal journal = new RestartJournal();
    String token = run == 0 ? "" : run + ".";
    do {
      HistoryDetails details = client.historyDetails(id, token, HistoryPage.MAX_PAGE_SIZE);
      Map<String, RestartFacts> facts =
          details instanceof HistoryFacts page ? page.restartFacts() : Map.of();
      details.page().entries().forEach(entry -> journal.add(entry, facts));
      token = details.page().nextPageToken();
    } while (!token.isEmpty());
    return journal.finish();
  }

  /** Returns an empty journal if the run was deleted. */
  static RestartJournal readIfRetained(RaftoralClient client, String id, long run) {
    try {
      return read(client, id, run);
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
      return new RestartJournal();
    }
  }

  void add(HistoryEntry entry, Map<String, RestartFacts> pageFacts) {
    String branch = entry.branch();
    String location = branch + entry.position();
    RestartFacts facts = HistoryFacts.of(location, entry.value(), pageFacts);
    // A branch with its own journal counts from 1 again, and is kept or dropped with its fork.
    long position = entry.position() == ++count ? count : path(location)[0];
    if (entry.kind().equals("timer-set") && facts.hasCompensation()) {
      compensationTimers.put(branch, new Step(entry, facts, position));
    } else if (entry.kind().equals("timer-fired") || !facts.hasCompensation()) {
      compensationTimers.remove(branch);
    }
    switch (entry.kind()) {
      case "completed", "failed", "cancelled", "terminated", "timed-out", "continued-as-new" -> {
        String status = entry.kind().toUpperCase(Locale.ROOT).replace('-', '_');
        end = new End(RunStatus.valueOf(status), entry.value(), facts.getEffectInFlight());
        return;
      }
      case "effect", "child-start", "signal-sent", "cancel-sent" -> {
        addStep(new Step(entry, facts, position), entry.value());
        return;
      }
      case "signal", "update" -> messages.put(location + ".0.", entry.kind());
      case "fork-any", "fork-race" -> hasAlternatives = true;
      case "cancel" -> {
        lastCancel = Math.max(lastCancel, position);
        if (facts.getEffectMayHaveBegun()) {
          lastDoubtfulCancel = Math.max(lastDoubtfulCancel, position);
        }
        if (facts.getEffectInFlight()) {
          Step effect = new Step(entry, facts, position);
          effect.state = State.FAILED;
          effect.mayHaveSucceeded = true;
          interrupted.add(effect);
        }
      }
      case "child-end" -> {
        childEnds.put(entry.name(), position);
        Step child = children.get(entry.name());
        if (child != null && !HistoryFacts.isSuccess(facts)) {
          child.childFailedAt = position;
        }
      }
      case "branch-end", "answer" -> {
        if (!branch.isEmpty()) {
          branchFailed.put(branch, !HistoryFacts.isSuccess(facts));
        }
      }
      case "timer-fired" -> {
        Step failedByOperator = facts.getLastAttempt() ? lastSteps.get(branch) : null;
        if (failedByOperator != null) {
          failedByOperator.retrying = false;
          failedByOperator.exhausted = true;
        }
      }
      case "timer-set" -> {
        Step last = lastSteps.get(branch);
        if (last != null) {
          last.retrying = last.state == State.FAILED && !last.exhausted;
        }
      }
      default -> {}
    }
    if (!BETWEEN_ATTEMPT_KINDS.contains(entry.kind())) {
      branchesBetweenAttempts.remove(branch);
    }
    if (branch.isEmpty()) {
      lastPosition = position;
      if (facts.getNeedsJoin()) {
        unjoinedFork = position;
      } else if (entry.kind().equals("join")) {
        unjoinedFork = 0;
      }
      lastWait =
          WAIT_KINDS.contains(entry.kind()) && !facts.hasCompensation() ? position : lastWait;
    }
  }

  private void addStep(Step step, String value) {
    if (step.isChild()) {
      children.put(step.name, step);
    } else if (step.kind.equals("effect") && !HistoryFacts.isSuccess(step.facts)) {
      step.state = State.FAILED;
      step.unsettled = !step.facts.getRejected();
      boolean unknown = step.facts.getResult() == RestartFacts.Result.RESULT_UNKNOWN;
      step.mayHaveSucceeded = unknown || step.facts.getTimedOut();
      // Without the key, only the stack frames of a failure are legible.
      step.failure =
          unknown
              ? List.of(OutcomeUnknownException.class.getName())
              : value
                  .lines()
                  .limit(2)
                  .filter(line -> !line.contains("encrypted (key "))
                  .map(line -> Texts.start(line, 200))
                  .toList();
    }
    boolean adjacent = !branchesBetweenAttempts.add(step.branch);
    Step last = lastSteps.put(step.branch, step);
    if (last != null) {
      last.next = step;
      if (last.state == State.FAILED && !last.exhausted && last.name.equals(step.name)) {
        retriedAttempts.add(last);
        step.mayHaveSucceeded |= last.mayHaveSucceeded;
        step.unsettled |= last.unsettled;
        step.first = last.first;
        step.before = adjacent ? last.before : step.before;
      }
    }
    steps.add(step);
    lastPosition = Math.max(lastPosition, step.position);
  }

  /** Pairs each compensation with the first step after its registration that no later one has. */
  RestartJournal finish() {
    steps.removeAll(retriedAttempts);
    steps.sort(
        (one, other) ->
            one.position == other.position
                ? Arrays.compare(one.path, other.path)
                : Long.compare(one.position, other.position));
    TreeMap<long[], Step> unpaired = new TreeMap<>(Arrays::compare);
    Map<Compensation, List<Step>> compensations = new LinkedHashMap<>();
    for (Step step : steps) {
      if (step.facts.hasCompensation()) {
        compensations
            .computeIfAbsent(step.facts.getCompensation(), any -> new ArrayList<>())
            .add(step);
      } else {
        unpaired.put(step.path, step);
      }
    }
    interrupted.forEach(effect -> unpaired.put(effect.path, effect));
    compensations.forEach(
        (compensation, undo) -> {
          String registered = compensation.getRegistered();
          String branch = registered.substring(0, registered.lastIndexOf('.') + 1);
          long[] from = path(registered);
          from[from.length - 1]++;
          unpaired.tailMap(from).values().stream()
              .takeWhile(
                  step ->
                      step.branch.startsWith(branch)
                          && Arrays.compare(step.path, undo.getFirst().path) < 0)
              .filter(step -> handler(step.branch).equals(handler(branch)))
              .findFirst()
              .map(step -> unpaired.remove(step.path))
              .filter(step -> undo.stream().noneMatch(each -> each.state == State.FAILED))
              .ifPresent(
                  step -> {
                    step.undo();
                    undo.forEach(each -> each.target = step);
                  });
        });
    return this;
  }

  /** Returns the label of the handler that a branch is or belongs to; empty for the main code. */
  String handler(String branch) {
    String label = branch;
    while (!label.isEmpty() && !messages.containsKey(label)) {
      label = label.substring(0, label.lastIndexOf('.', label.length() - 2) + 1);
    }
    return label;
  }

  /** Whether a step has succeeded, or may have, and was not undone. */
  boolean mayHaveLeftEffects() {
    return end.duringEffect
        || interrupted.stream().anyMatch(effect -> effect.mayHaveSucceeded)
        || steps.stream().anyMatch(step -> step.state == State.DONE || step.mayHaveSucceeded);
  }

  RunStatus status() {
    return end.status;
  }

  boolean endsWithException() {
    return EXCEPTIONAL_ENDS.contains(end.status);
  }

  /** Whether a step compensates for what happened at a position, or for the whole run. */
  boolean compensatesAfter(Step step, long position) {
    return step.facts.hasCompensation() && (step.position >= position || endsWithException());
  }

  boolean compensatesWithChild(String id) {
    Step start = children.get(id);
    return start != null && start.facts.hasCompensation();
  }

  /**
   * Whether a step and a child both compensate, and the step is no fallback for the child. A later
   * step of the same compensation may be one.
   */
  boolean compensatesAlongside(Step step, String child) {
    Step start = children.get(child);
    return start != null
        && start.facts.hasCompensation()
        && step.facts.hasCompensation()
        && (step == start
            || !step.facts.getCompensation().equals(start.facts.getCompensation())
            || follows(start, step));
  }

  /** Whether the compensation that started a child has taken a step since a position, or sleeps. */
  boolean hasFallback(String child, long position) {
    Step start = children.get(child);
    return start != null
        && Stream.concat(steps.stream(), compensationTimers.values().stream())
            .anyMatch(
                step ->
                    step.position > position
                        && step.facts.getCompensation().equals(start.facts.getCompensation())
                        && follows(step, start));
  }

  /** Returns the other children, except those whose failure may have caused this one's start. */
  Stream<String> siblingsOf(String child) {
    Step start = children.get(child);
    return steps.reversed().stream()
        .filter(
            step ->
                start != null
                    && step.isChild()
                    && !step.name.equals(child)
                    && (step.childFailedAt == 0 || step.childFailedAt >= start.position))
        .map(step -> step.name);
  }

  boolean hasSleepingCompensation() {
    return !compensationTimers.isEmpty();
  }

  /** Returns the position of the last received message of a cooperative run; 0 if there is none. */
  long lastMessage() {
    return messages.keySet().stream()
        .map(RestartJournal::path)
        .mapToLong(handler -> handler[handler.length - 2])
        .max()
        .orElse(0);
  }

  boolean mentionsChild(String id) {
    return startsChild(id) || childEnds.containsKey(id);
  }

  boolean startsChild(String id) {
    return children.containsKey(id);
  }

  boolean isInAnsweredUpdate(Step step) {
    String handler = handler(step.branch);
    return "update".equals(messages.get(handler)) && branchFailed.containsKey(handler);
  }

  /** Whether the same code executes a step after another, rather than concurrently with it. */
  boolean follows(Step step, Step earlier) {
    return Arrays.mismatch(step.path, earlier.path) % 2 == 0
        && Arrays.compare(step.path, earlier.path) > 0
        && handler(step.branch).equals(handler(earlier.branch));
  }

  static long[] path(String location) {
    return Arrays.stream(location.split("\\.")).mapToLong(Long::parseLong).toArray();
  }
}
