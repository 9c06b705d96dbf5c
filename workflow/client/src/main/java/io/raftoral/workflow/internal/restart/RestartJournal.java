package io.raftoral.workflow.internal.restart;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import io.raftoral.proto.v1.WorkflowProto.Compensation;
import io.raftoral.workflow.HistoryDetails;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RestartPlan.State;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.restart.RestartEntry.Kind;
import io.raftoral.workflow.internal.support.HistoryFacts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reduces a journal to the steps that other systems can see, for {@link RestartPoint}. Each field
 * is derived once from the entries.
 *
 * <p>A <i>path</i> is a branch label and a position as numbers. Its first number is a position of
 * the main branch: that of the entry itself, or of the fork or message that led to it.
 */
final class RestartJournal {
  private static final Comparator<RestartStep> BY_POSITION =
      Comparator.<RestartStep>comparingLong(step -> step.position)
          .thenComparing(step -> step.path, Arrays::compare);

  /** The entry that ends the run; null while it is open. */
  private final @Nullable RestartEntry end;

  final List<RestartStep> steps;

  /** The side effects that a cancellation interrupted, which have no entry of their own. */
  final List<RestartStep> interrupted;

  /** The latest start of each child, by workflow ID. */
  private final Map<String, RestartStep> children;

  /** The timers that compensations are waiting for. */
  private final List<RestartStep> compensationTimers;

  /** The positions at which the code received the ends of its children, by workflow ID. */
  final Map<String, Long> childEnds;

  /** The branches that have ended or responded, and whether they did so with an exception. */
  final Map<String, Boolean> branchFailed;

  /** The kinds of the received messages, by the label that the branch of their handler has. */
  private final Map<String, Kind> messages;

  /** The position that keeps all steps and all entries of the main branch. */
  final long lastPosition;

  /** The last position at which the main code waited or was cancelled, outside a compensation. */
  final long lastWait;

  /** The position of the last cancellation; 0 if there is none. */
  final long lastCancel;

  /**
   * The position of the last cancellation of a step that an earlier owner may have begun; 0 if
   * none.
   */
  final long lastDoubtfulCancel;

  /** The position at which the code first received the timeout that ended it; 0 if it has not. */
  final long timeout;

  /** The position of a fork that a restart cannot keep, because it has no join; 0 if none. */
  final long unjoinedFork;

  /** Whether the code has forked branches of which it needs only one. */
  final boolean hasAlternatives;

  RestartJournal(List<RestartEntry> entries) {
    end = entries.stream().filter(each -> each.isIn(Kind.ENDS)).findFirst().orElse(null);
    List<RestartStep> inEntryOrder = RestartStep.allOf(entries, end);
    steps = inEntryOrder.stream().sorted(BY_POSITION).toList();
    interrupted =
        entries.stream().filter(RestartEntry::isInterruption).map(RestartStep::of).toList();
    children = latest(inEntryOrder, RestartStep::isChild, step -> step.name, step -> step);
    compensationTimers = compensationTimers(entries);
    childEnds =
        latest(
            entries, each -> each.is(Kind.CHILD_END), RestartEntry::name, RestartEntry::position);
    branchFailed =
        latest(
            entries,
            each -> !each.isInMainBranch() && (each.is(Kind.BRANCH_END) || each.is(Kind.ANSWER)),
            RestartEntry::branch,
            each -> !each.isSuccess());
    messages =
        latest(
            entries,
            each -> each.is(Kind.SIGNAL) || each.is(Kind.UPDATE),
            each -> each.location() + ".0.",
            RestartEntry::kind);

    List<RestartEntry> main = entries.stream().filter(RestartEntry::isInMainBranch).toList();
    lastPosition =
        Math.max(
            lastPosition(main, each -> !each.isIn(Kind.ENDS)),
            lastPosition(entries, each -> each.isIn(Kind.STEPS)));
    lastWait = lastPosition(main, each -> each.isIn(Kind.WAITS) && !each.facts().hasCompensation());
    lastCancel = lastPosition(entries, each -> each.is(Kind.CANCEL));
    RestartEntry timedOut = end != null && end.is(Kind.TIMED_OUT) ? end : null;
    timeout =
        entries.stream()
            .filter(each ->
                timedOut != null && each.is(Kind.CANCEL) && timedOut.includesFailureOf(each))
            .mapToLong(RestartEntry::position)
            .min()
            .orElse(0);
    lastDoubtfulCancel =
        lastPosition(
            entries,
            each ->
                each.is(Kind.CANCEL)
                    && each.facts().getEffectMayHaveBegun()
                    && !each.facts().getReadOnly());
    long fork = lastPosition(main, each -> each.facts().getNeedsJoin());
    unjoinedFork = fork > lastPosition(main, each -> each.is(Kind.JOIN)) ? fork : 0;
    hasAlternatives =
        entries.stream().anyMatch(each -> each.is(Kind.FORK_ANY) || each.is(Kind.FORK_RACE));
    pairCompensations();
  }

  /** Reads the journal of a run; 0 stands for the latest. */
  static RestartJournal read(RaftoralClient client, String id, long run) {
    List<RestartEntry> entries = new ArrayList<>();
    String token = run == 0 ? "" : run + ".";
    do {
      HistoryDetails details = client.historyDetails(id, token, HistoryPage.MAX_PAGE_SIZE);
      Map<String, RestartFacts> facts =
          details instanceof HistoryFacts page ? page.restartFacts() : Map.of();
      for (HistoryEntry entry : details.page().entries()) {
        entries.add(RestartEntry.of(entry, entries.size() + 1, facts));
      }
      token = details.page().nextPageToken();
    } while (!token.isEmpty());
    return new RestartJournal(entries);
  }

  /** Returns an empty journal if the run was deleted. */
  static RestartJournal readIfRetained(RaftoralClient client, String id, long run) {
    try {
      return read(client, id, run);
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
      return new RestartJournal(List.of());
    }
  }

  private static long lastPosition(List<RestartEntry> entries, Predicate<RestartEntry> test) {
    return entries.stream().filter(test).mapToLong(RestartEntry::position).max().orElse(0);
  }

  /** Maps each key to the value of the last matching element that has it. */
  private static <T, V> Map<String, V> latest(
      List<T> elements, Predicate<T> test, Function<T, String> key, Function<T, V> value) {
    return elements.stream()
        .filter(test)
        .collect(Collectors.toUnmodifiableMap(key, value, (earlier, later) -> later));
  }

  private static List<RestartStep> compensationTimers(List<RestartEntry> entries) {
    Map<String, RestartEntry> byBranch = new HashMap<>();
    for (RestartEntry entry : entries) {
      if (entry.is(Kind.TIMER_FIRED) || !entry.facts().hasCompensation()) {
        byBranch.remove(entry.branch());
      } else if (entry.is(Kind.TIMER_SET)) {
        byBranch.put(entry.branch(), entry);
      }
    }
    return byBranch.values().stream().map(RestartStep::of).toList();
  }

  /** Pairs each compensation with the first step after its registration that no later one has. */
  private void pairCompensations() {
    TreeMap<long[], RestartStep> unpaired = new TreeMap<>(Arrays::compare);
    Map<Compensation, List<RestartStep>> compensations = new LinkedHashMap<>();
    for (RestartStep step : steps) {
      if (step.facts.hasCompensation()) {
        compensations
            .computeIfAbsent(step.facts.getCompensation(), any -> new ArrayList<>())
            .add(step);
      } else if (!step.facts.getReadOnly()) {
        unpaired.put(step.path, step);
      }
    }
    interrupted.forEach(effect -> unpaired.put(effect.path, effect));
    compensations.forEach((compensation, undo) -> {
      String registered = compensation.getRegistered();
      String branch = registered.substring(0, registered.lastIndexOf('.') + 1);
      long[] from = path(registered);
      from[from.length - 1]++;
      unpaired.tailMap(from).values().stream()
          .takeWhile(step ->
              step.branch.startsWith(branch) && Arrays.compare(step.path, undo.getFirst().path) < 0)
          .filter(step -> handler(step.branch).equals(handler(branch)))
          .findFirst()
          .map(step -> unpaired.remove(step.path))
          .filter(step -> undo.stream().noneMatch(each -> each.state() == State.FAILED))
          .ifPresent(step -> step.markCompensatedBy(undo));
    });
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
    return endedDuringEffect()
        || interrupted.stream().anyMatch(effect -> effect.mayHaveSucceeded())
        || steps.stream().anyMatch(step -> step.hasLeftEffect() || step.mayHaveSucceeded());
  }

  RunStatus status() {
    return end == null ? RunStatus.RUNNING : RunStatus.valueOf(end.kind().name());
  }

  /** Whether a side effect may have been in flight when the run ended. */
  boolean endedDuringEffect() {
    return end != null && end.facts().getEffectInFlight();
  }

  boolean endsWithException() {
    return end != null && end.isIn(Kind.EXCEPTIONAL_ENDS);
  }

  /** Whether a step compensates for what happened at a position, or for the whole run. */
  boolean compensatesAfter(RestartStep step, long position) {
    return step.facts.hasCompensation() && (step.position >= position || endsWithException());
  }

  boolean compensatesWithChild(String id) {
    RestartStep start = children.get(id);
    return start != null && start.facts.hasCompensation();
  }

  /**
   * Whether a step and a child both compensate, and the step is no fallback for the child. A later
   * step of the same compensation may be one.
   */
  boolean compensatesAlongside(RestartStep step, String child) {
    RestartStep start = children.get(child);
    return start != null
        && start.facts.hasCompensation()
        && step.facts.hasCompensation()
        && (step == start
            || !step.facts.getCompensation().equals(start.facts.getCompensation())
            || follows(start, step));
  }

  /** Whether the compensation that started a child has taken a step since a position, or sleeps. */
  boolean hasFallback(String child, long position) {
    RestartStep start = children.get(child);
    return start != null
        && Stream.concat(steps.stream(), compensationTimers.stream())
            .anyMatch(step ->
                step.position > position
                    && step.facts.getCompensation().equals(start.facts.getCompensation())
                    && follows(step, start));
  }

  /** Returns the other children, except those whose failure may have caused this one's start. */
  Stream<String> siblingsOf(String child) {
    RestartStep start = children.get(child);
    return steps.reversed().stream()
        .filter(step ->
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

  boolean isInAnsweredUpdate(RestartStep step) {
    String handler = handler(step.branch);
    return messages.get(handler) == Kind.UPDATE && branchFailed.containsKey(handler);
  }

  /** Whether the same code executes a step after another, rather than concurrently with it. */
  boolean follows(RestartStep step, RestartStep earlier) {
    return Arrays.mismatch(step.path, earlier.path) % 2 == 0
        && Arrays.compare(step.path, earlier.path) > 0
        && handler(step.branch).equals(handler(earlier.branch));
  }

  static long[] path(String location) {
    return Arrays.stream(location.split("\\.")).mapToLong(Long::parseLong).toArray();
  }
}
