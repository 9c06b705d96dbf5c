package io.raftoral.simulation.laws;

import io.raftoral.simulation.laws.Bank.Call;
import io.raftoral.simulation.laws.OutageExecution.Run;
import io.raftoral.simulation.laws.SurplusExecution.Occurrence;
import io.raftoral.simulation.laws.SurplusProgram.Cover;
import io.raftoral.simulation.laws.SurplusProgram.Kind;
import io.raftoral.simulation.laws.SurplusProgram.Option;
import io.raftoral.simulation.laws.SurplusProgram.Statement;
import io.raftoral.simulation.laws.SurplusScenario.Event;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RunWarning;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares an execution's {@code outcome-unknown} warnings with the bank, step by step. A
 * <i>surplus</i> is a charge that the bank keeps, although the workflow did not get to use it.
 *
 * <p>The laws read the bank's calls and the program's notes, and know nothing of the engine's
 * accounting. Where two events are too close to order, both answers are accepted.
 */
final class SurplusLaws {
  enum Law {
    RUNS_END_WITHOUT_DIVERGING,
    /** A warning names every surplus at the bank, apart from the rule's exemptions. */
    COMPLETE,
    /** Every warning names a surplus at the worst bank that the declarations allow. */
    JUSTIFIED
  }

  /** Events in different processes are not ordered within this time. */
  private static final long RACE_MS = 100;

  private static final Pattern STEP = Pattern.compile("step (charge|read|refund)(\\d+)");
  private static final Pattern CHILD = Pattern.compile("child \"child(\\d+)\"");
  private static final Set<Kind> ACTIONS = Set.of(Kind.PAY, Kind.READ, Kind.CHILD);
  private static final Set<Event> CRASHES =
      Set.of(Event.FAILOVER, Event.WORKER_CRASH, Event.RESTORE, Event.BLACKOUT);

  /** When something happened: within a time span, and at a position if it is in a journal. */
  private record Moment(long fromMs, long untilMs, long run, long position) {
    boolean surelyPrecedes(Moment other) {
      return run != 0 && run == other.run
          ? position < other.position
          : untilMs + RACE_MS < other.fromMs;
    }
  }

  private enum Cause {
    /** A cancellation or timeout of the main run. */
    CANCELLATION,
    CONTINUATION,
    /** The main code has failed while a handler was open. */
    FAILED_MAIN,
    LOST_RACE,
    FAILED_ALL
  }

  /** Something that began to stop a statement's code. */
  private record Stop(Cause cause, Moment moment) {}

  /** One block of a statement. */
  private record Block(Statement owner, int index) {
    String tag() {
      return owner.id() + "." + index;
    }
  }

  private final SurplusExecution execution;
  private final Map<String, Moment> notes = new HashMap<>();
  private final Map<Integer, Statement> statements = new HashMap<>();
  private final Map<Integer, Block> parents = new HashMap<>();
  private final List<RunWarning> warnings = new ArrayList<>();
  private final Statement main;

  SurplusLaws(SurplusExecution execution) {
    this.execution = execution;
    main = execution.program.root(Kind.MAIN);
    for (Statement each : execution.program.statements().toList()) {
      statements.put(each.id(), each);
      for (int i = 0; i < each.blocks().size(); i++) {
        for (Statement inner : each.blocks().get(i)) {
          parents.put(inner.id(), new Block(each, i));
        }
      }
    }
    for (Run run : execution.runs) {
      warnings.addAll(run.warnings());
      for (HistoryEntry entry : run.journal()) {
        long atMs = execution.msOf(entry.time());
        Moment moment = new Moment(atMs, atMs, run.summary().run(), entry.position());
        if (entry.name().equals("note")) {
          notes.put(entry.value().replace("\"", ""), moment);
        } else if (entry.kind().equals("effect")) {
          notes.put("recorded " + entry.name(), moment);
        }
      }
    }
  }

  /** Returns the first violation of each law. */
  Map<Law, String> violations() {
    Map<Law, String> violations = new EnumMap<>(Law.class);
    execution
        .program
        .statements()
        .filter(each -> execution.bank.balances.getOrDefault(each.name(), 0) > 0)
        .filter(pay -> mustBeReported(pay) && !isReported(pay))
        .forEach(pay -> violations.putIfAbsent(Law.COMPLETE, pay.name() + " is not reported"));
    warnings.stream()
        .filter(each -> each.kind().equals(RunWarning.OUTCOME_UNKNOWN))
        .filter(each -> !isJustified(each.message()))
        .forEach(each -> violations.putIfAbsent(Law.JUSTIFIED, each.message()));
    return violations;
  }

  // Complete.

  private boolean mustBeReported(Statement pay) {
    if (hasIncompleteRefund(pay)) {
      return true;
    }
    if (!has("returned", pay)) {
      return !isExemptDoubt(pay) && !isHandledFailure(pay);
    }
    return !isCompensated(pay)
        && !hasUnclearCover(pay)
        && (isSurelyStranded(pay) || isInDiscardedSaga(pay, true));
  }

  private boolean hasIncompleteRefund(Statement pay) {
    return withAncestors(pay)
        .anyMatch(
            unit -> unit.cover() != Cover.EMPTY && isRefundDue(unit) && !has("compensated", unit));
  }

  /** Whether a unit's compensation is registered with a saga that did not keep its steps. */
  private boolean isRefundDue(Statement unit) {
    return has("registered", unit) && !hasKeptSteps(sagaOf(unit));
  }

  private boolean hasKeptSteps(Statement saga) {
    return has("returned", saga)
        || saga.tree().anyMatch(each -> each.kind() == Kind.CONTINUE && hasContinued(each));
  }

  private boolean hasContinued(Statement statement) {
    return has("began", statement) && !has("cancelled", statement);
  }

  private boolean isExemptDoubt(Statement pay) {
    if (!has("ended", pay)) {
      // A timeout outside a saga ends the run like a termination.
      return true;
    }
    if (pay.has(Option.REJECTS_LATE_REQUESTS) && hasUnclearCover(pay)) {
      return true;
    }
    return !isInSaga(pay)
        && has("cancelled", pay)
        && (pay.has(Option.INTERRUPTIBLE) || isSibling(pay));
  }

  /** Whether a step outside sagas has failed at its own limit, and that has failed no run. */
  private boolean isHandledFailure(Statement pay) {
    if (has("cancelled", pay) || pay.has(Option.AT_MOST_ONCE) || pay.has(Option.DEFAULT_RETRIES)) {
      return false;
    }
    for (Statement outer : ancestors(pay).toList()) {
      if (outer.kind() == Kind.SAGA) {
        return false;
      }
      if (outer.kind() == Kind.CATCH || has("returned", outer) || has("cancelled", outer)) {
        return ancestors(outer).noneMatch(each -> each.kind() == Kind.SAGA);
      }
    }
    return false;
  }

  private boolean isSurelyStranded(Statement pay) {
    boolean isInCommittedSaga = sagaOf(pay).kind() == Kind.SAGA && hasKeptSteps(sagaOf(pay));
    if (isSibling(pay) && !isInCommittedSaga) {
      return false;
    }
    // The code may resume long after its step has succeeded, so the last call counts too.
    long dueMs = calls(pay).mapToLong(Call::dueMs).max().orElseThrow();
    Moment answered = new Moment(dueMs, dueMs, 0, 0);
    Moment returned = note("returned", pay);
    return stops(pay).stream()
        .filter(stop -> !isExempt(stop, pay) && stop.moment.surelyPrecedes(returned))
        .anyMatch(stop -> stop.moment.run == returned.run || stop.moment.surelyPrecedes(answered));
  }

  /** Whether another branch of an {@code all} in the same run has failed before a step ended. */
  private boolean isSibling(Statement pay) {
    Moment end = note("ended", pay);
    return stops(pay).stream()
        .anyMatch(stop ->
            stop.cause == Cause.FAILED_ALL
                && stop.moment.run == end.run
                && stop.moment.surelyPrecedes(end));
  }

  /** The exemptions of steps outside sagas that have succeeded while they were being stopped. */
  private boolean isExempt(Stop stop, Statement pay) {
    if (isTooLate(stop, pay)) {
      return true;
    }
    if (isInSaga(pay)) {
      return stop.cause == Cause.CANCELLATION && isCleanedUpByItsChild(pay);
    }
    Moment recorded = Objects.requireNonNull(notes.get("recorded " + pay.name()));
    if (pay.has(Option.INTERRUPTIBLE)
        && stop.cause != Cause.CONTINUATION
        && !recorded.surelyPrecedes(stop.moment)) {
      return true;
    }
    boolean hasEndedLikeTermination = !has("ended", main) && !isInChild(pay);
    boolean hasCleanup =
        notes.entrySet().stream()
            .anyMatch(each ->
                each.getKey().startsWith("cleaning")
                    && !each.getValue().surelyPrecedes(stop.moment));
    boolean wasCutOffInBranch =
        blocks(pay).stream()
            .anyMatch(block -> block.owner.kind().forks() && !has("ended", block.owner));
    return wasCutOffInBranch
        || stop.cause == Cause.CANCELLATION && (hasEndedLikeTermination || hasCleanup);
  }

  /** Whether a saga has succeeded although the stop came first, and none around it has failed. */
  private boolean isTooLate(Stop stop, Statement pay) {
    List<Statement> sagas = ancestors(pay).filter(each -> each.kind() == Kind.SAGA).toList();
    return (stop.cause == Cause.CANCELLATION || stop.cause == Cause.FAILED_ALL)
        && !sagas.isEmpty()
        && sagas.stream().allMatch(this::hasKeptSteps);
  }

  /** A child without a saga may undo its own step, whatever its parent's saga covers. */
  private boolean isCleanedUpByItsChild(Statement pay) {
    Statement child = sagaOf(pay);
    return child.kind() == Kind.CHILD
        && child
            .tree()
            .filter(each -> each.kind() == Kind.CLEANUP && sagaOf(each).equals(child))
            .filter(each -> precedes("returned", pay, "cleaning", each))
            .anyMatch(cleanup ->
                cleanup.tree().anyMatch(each -> precedes("cancelled", each, "cleaning", cleanup)));
  }

  /** Whether a completed {@code compensateWith} may be next to a payment that has none. */
  private boolean hasUnclearCover(Statement pay) {
    return withAncestors(pay)
        .filter(unit -> unit.cover() != Cover.PAIRED && !has("registered", unit))
        .anyMatch(unit ->
            neighbours(unit)
                .filter(other -> other.cover() != Cover.PAIRED && has("compensated", other))
                .anyMatch(other -> !isSeparated(other, unit)));
  }

  /** Whether a successful payment lies between a unit and another one's registration. */
  private boolean isSeparated(Statement other, Statement unit) {
    return neighbours(unit)
        .filter(each -> each.kind() == Kind.PAY && each.cover() != Cover.PAIRED)
        .filter(each -> blocks(each).getFirst().equals(blocks(unit).getFirst()))
        .anyMatch(between ->
            precedes("ended", unit, "began", between)
                    && precedes("returned", between, "registered", other)
                || between.equals(other)
                    && precedes("registered", other, "returned", other)
                    && precedes("returned", other, "began", unit));
  }

  private boolean isReported(Statement pay) {
    for (RunWarning warning : warnings) {
      String message = warning.message();
      Matcher step = STEP.matcher(message);
      Matcher child = CHILD.matcher(message);
      boolean namesStep = step.find();
      Predicate<String> encloses =
          id -> withAncestors(pay).anyMatch(each -> each.id() == Integer.parseInt(id));
      boolean reports =
          switch (warning.kind()) {
            case RunWarning.OUTCOME_UNKNOWN, RunWarning.CHILD_CANCELLED ->
                namesStep
                    ? encloses.test(step.group(2))
                    : child.find() && encloses.test(child.group(1));
            case RunWarning.COMPENSATION_INCOMPLETE ->
                hasIncompleteRefund(pay) && (!namesStep || encloses.test(step.group(2)));
            default -> false;
          };
      if (reports) {
        return true;
      }
    }
    return false;
  }

  // Justified.

  private boolean isJustified(String message) {
    Matcher step = STEP.matcher(message);
    if (step.find()) {
      Statement named = statement(step.group(2));
      return switch (step.group(1)) {
        case "charge" -> mayBeSurplus(named);
        case "refund" -> !has("compensated", named);
        default -> false;
      };
    }
    Matcher child = CHILD.matcher(message);
    if (!child.find()) {
      return false;
    }
    // Its parent cannot know what a child does, so any child may be a payment.
    Statement named = statement(child.group(1));
    boolean hasFailedAfterWork =
        sagaOf(named).kind() == Kind.SAGA
            && !isCompensated(named)
            && !has("returned", named)
            && named
                .tree()
                .anyMatch(each ->
                    ACTIONS.contains(each.kind())
                        && has("returned", each)
                        && each.kind() != Kind.READ);
    return hasFailedAfterWork
        || named.payments().anyMatch(this::mayBeSurplus)
        || named.tree().anyMatch(each -> each.kind() == Kind.CHILD && mayBeLeftBehind(each))
        || named.tree().anyMatch(each -> has("cleaning", each) && isRefundUnfinished(each));
  }

  private boolean isRefundUnfinished(Statement unit) {
    return unit.cover() != Cover.NONE && !has("compensated", unit);
  }

  private boolean mayBeSurplus(Statement pay) {
    if (!has("began", pay)) {
      return false;
    }
    // A child that is still open can charge after its parent's refund.
    boolean isSettled = isCompensated(pay) && ancestors(pay).noneMatch(this::hasOutlivedItsWait);
    if (!has("returned", pay)) {
      return mayLackAnswer(pay) && !(isSettled && pay.has(Option.REJECTS_LATE_REQUESTS));
    }
    return !isSettled
        && (mayBeStranded(pay)
            || isInDiscardedSaga(pay, false)
            || ancestors(pay).anyMatch(each -> each.kind() == Kind.CHILD && mayBeLeftBehind(each)));
  }

  private boolean mayBeLeftBehind(Statement child) {
    return hasOutlivedItsWait(child)
        || notes.containsKey("returned " + child.id() + ".0")
            && !isCompensated(child)
            && (!has("returned", child) || mayBeStranded(child) || isInDiscardedSaga(child, false));
  }

  /** Whether a saga has compensated a child that had not ended. */
  private boolean hasOutlivedItsWait(Statement child) {
    Moment end = notes.get("ended " + child.id() + ".0");
    return child.kind() == Kind.CHILD
        && end != null
        && has("ended", child)
        && note("began", child).fromMs + 29 * 60_000 < end.fromMs
        && !has("returned", child);
  }

  private boolean mayBeStranded(Statement unit) {
    return stops(unit).stream()
        .anyMatch(stop -> !note("returned", unit).surelyPrecedes(stop.moment));
  }

  /** Whether a request may have been sent, to which the workflow got no definite answer. */
  private boolean mayLackAnswer(Statement pay) {
    long beganMs = note("began", pay).fromMs;
    long endedMs = has("ended", pay) ? note("ended", pay).fromMs : Long.MAX_VALUE - RACE_MS;
    // No owner knows what its predecessor has sent.
    boolean hasCrashed =
        execution.occurrences.stream()
            .anyMatch(each ->
                CRASHES.contains(each.event())
                    && each.untilMs() + RACE_MS >= beganMs
                    && each.fromMs() <= endedMs + RACE_MS);
    // An interrupted at-most-once step throws that its outcome is unknown, not the cancellation.
    boolean wasStopped =
        has("cancelled", pay)
            || pay.has(Option.AT_MOST_ONCE)
                && has("ended", pay)
                && stops(pay).stream()
                    .anyMatch(stop -> stop.moment.surelyPrecedes(note("ended", pay)));
    // A handler's step can keep the stopped code from resuming.
    long stoppedMs =
        wasStopped
            ? stops(pay).stream().mapToLong(stop -> stop.moment.fromMs).reduce(endedMs, Math::min)
                - RACE_MS
            : endedMs;
    boolean wasInterrupted =
        pay.has(Option.INTERRUPTIBLE) && calls(pay).anyMatch(call -> call.dueMs() > stoppedMs);
    // A task that was handed to a worker may have begun.
    boolean wasWithdrawn =
        pay.has(Option.ON_WORKER) && beganMs + RACE_MS >= endedMs && calls(pay).findAny().isEmpty();
    return hasCrashed
        || wasInterrupted
        || wasWithdrawn
        || calls(pay).anyMatch(call -> !isDefinite(call, pay));
  }

  private boolean isDefinite(Call call, Statement pay) {
    return switch (call.fault) {
      case LATE, LOST_REPLY -> false;
      case DOWN -> pay.has(Option.NOT_EXECUTED_ON_DOWN);
      case UNREACHABLE -> ancestors(pay).noneMatch(each -> each.kind() == Kind.SAGA);
      // The code has not received this success.
      case NONE, SLOW, DECLINE ->
          call.result == Bank.Result.DECLINED || call.result == Bank.Result.FENCED;
    };
  }

  // What both laws need.

  /** Returns what began to stop a statement, from its innermost fork up to a shield. */
  private List<Stop> stops(Statement statement) {
    List<Stop> stops = new ArrayList<>();
    boolean isResultUnused = false;
    for (Block block : blocks(statement)) {
      Statement owner = block.owner;
      if (owner.kind() == Kind.SHIELD) {
        // The next run's input lacks a shielded step too.
        Moment renewal = notes.get("renewing");
        if (renewal != null
            && blocks(statement).getLast().owner.equals(main)
            && !isInChild(statement)) {
          stops.add(new Stop(Cause.CONTINUATION, renewal));
        }
        break;
      }
      if (owner.kind().forks()) {
        isResultUnused |= notes.containsKey("cancelled " + block.tag()) || isPassedOver(block);
        Moment decision = decisionAgainst(block);
        if (decision != null) {
          stops.add(
              new Stop(owner.kind() == Kind.ALL ? Cause.FAILED_ALL : Cause.LOST_RACE, decision));
        }
      } else if (!parents.containsKey(owner.id())
          && !(stops.isEmpty() && !isResultUnused && hasDeliveredResult(owner))) {
        addStopsOfRun(owner, stops);
      }
    }
    return stops;
  }

  /** Whether a branch of an {@code any} has failed, and the other one has delivered the result. */
  private boolean isPassedOver(Block branch) {
    return branch.owner.kind() == Kind.ANY
        && has("returned", branch.owner)
        && !notes.containsKey("returned " + branch.tag());
  }

  /** Whether code has used its steps for a result, or for the next run's input. */
  private boolean hasDeliveredResult(Statement root) {
    return hasKeptSteps(root) && !(root.equals(main) && notes.containsKey("renewing"));
  }

  private void addStopsOfRun(Statement root, List<Stop> stops) {
    for (Occurrence each : execution.occurrences) {
      if (each.event() == Event.CANCEL || each.event() == Event.TIMEOUT) {
        long untilMs = each.event() == Event.CANCEL ? each.untilMs() : timedOutByMs(each.fromMs());
        stops.add(new Stop(Cause.CANCELLATION, new Moment(each.fromMs(), untilMs, 0, 0)));
      }
    }
    Moment renewal = notes.get("renewing");
    if (renewal != null) {
      stops.add(new Stop(Cause.CONTINUATION, renewal));
    }
    if (!root.equals(main) && !has("returned", main) && !has("cancelled", main)) {
      main.tree()
          .filter(each -> each.kind() == Kind.CONTINUE && hasContinued(each))
          .forEach(each -> stops.add(new Stop(Cause.CONTINUATION, note("began", each))));
      if (has("ended", main)) {
        stops.add(new Stop(Cause.FAILED_MAIN, note("ended", main)));
      }
    }
  }

  /** Outside a saga, a timeout first waits for the run's attempts, and children do not notice. */
  private long timedOutByMs(long deadlineMs) {
    boolean isInSaga =
        statements.values().stream()
            .filter(each -> each.kind() == Kind.SAGA && !isInChild(each) && has("ended", each))
            .anyMatch(saga ->
                note("began", saga).fromMs + RACE_MS < deadlineMs
                    && note("ended", saga).fromMs > deadlineMs + RACE_MS);
    return isInSaga
        ? deadlineMs
        : execution.runs.stream()
            .filter(run -> run.summary().workflowId().equals(Execution.MAIN))
            .flatMap(run -> run.journal().stream())
            .filter(entry -> Set.of("cancel", "timed-out").contains(entry.kind()))
            .mapToLong(entry -> execution.msOf(entry.time()))
            .filter(atMs -> atMs >= deadlineMs)
            .min()
            .orElse(Integer.MAX_VALUE);
  }

  /** Returns when the other branch decided a fork against this one, or null if it has not. */
  private @Nullable Moment decisionAgainst(Block branch) {
    String other = new Block(branch.owner, 1 - branch.index).tag();
    Moment end = notes.get("ended " + other);
    if (end == null || notes.containsKey("cancelled " + other) || beatsTimer(branch)) {
      return null;
    }
    boolean hasReturned = notes.containsKey("returned " + other);
    Moment ownEnd = notes.get("ended " + branch.tag());
    boolean isFirst = ownEnd == null || end.surelyPrecedes(ownEnd);
    boolean decides =
        switch (branch.owner.kind()) {
          case ALL -> !hasReturned;
          case ANY -> hasReturned && isFirst;
          default -> isFirst;
        };
    return decides ? end : null;
  }

  /** Whether a branch of a race has returned, and the other one has only slept. */
  private boolean beatsTimer(Block branch) {
    List<Statement> other =
        branch.owner.blocks().get(1 - branch.index).stream()
            .flatMap(Statement::tree)
            .filter(each -> has("began", each))
            .toList();
    return branch.owner.kind() != Kind.ALL
        && notes.containsKey("returned " + branch.tag())
        && other.stream().anyMatch(each -> each.kind() == Kind.NAP || each.kind() == Kind.SLEEP)
        && other.stream().noneMatch(each -> ACTIONS.contains(each.kind()) || each.kind().forks())
        && lastAction(branch).filter(each -> has("returned", each)).isPresent();
  }

  private Optional<Statement> lastAction(Block branch) {
    return branch.owner.blocks().get(branch.index).stream()
        .flatMap(Statement::tree)
        .filter(each -> ACTIONS.contains(each.kind()) && has("ended", each))
        .filter(each ->
            ancestors(each)
                .takeWhile(outer -> !outer.equals(branch.owner))
                .noneMatch(outer -> outer.kind() == Kind.CHILD))
        .max(Comparator.comparingLong(each -> note("ended", each).position));
  }

  /**
   * Whether a saga has kept a payment in a branch whose result was discarded.
   *
   * @param isCertain excludes shields, children, and a branch that had no result to discard
   */
  private boolean isInDiscardedSaga(Statement pay, boolean isCertain) {
    boolean isKept = false;
    Statement unit = pay;
    boolean isCovered = false;
    for (Block block : blocks(pay)) {
      Statement owner = block.owner;
      isCovered |= has("registered", unit) && unit.cover() != Cover.EMPTY;
      if (isCertain && (owner.kind() == Kind.SHIELD || owner.kind() == Kind.CHILD && isKept)) {
        return false;
      }
      isKept |= owner.kind() == Kind.SAGA && has("returned", owner) && (isCovered || !isCertain);
      if (isKept && owner.kind().forks()) {
        boolean hasLost = decisionAgainst(block) != null;
        boolean hasResult = notes.containsKey("returned " + block.tag());
        if (isCertain
            ? hasLost && (hasResult || owner.kind() == Kind.ALL) && has("ended", owner)
            : hasLost || !hasResult || !has("returned", owner)) {
          return true;
        }
      }
      unit = owner;
    }
    return false;
  }

  private boolean isCompensated(Statement statement) {
    return withAncestors(statement).anyMatch(each -> has("compensated", each));
  }

  /** The saga of another run counts only if it compensates. */
  private boolean isInSaga(Statement statement) {
    return sagaOf(statement).kind() == Kind.SAGA
        || ancestors(statement).anyMatch(each -> each.kind() == Kind.SAGA && !hasKeptSteps(each));
  }

  private boolean isInChild(Statement statement) {
    return ancestors(statement).anyMatch(each -> each.kind() == Kind.CHILD);
  }

  /** Returns the innermost saga or child that encloses a statement, or else its root. */
  private Statement sagaOf(Statement statement) {
    return ancestors(statement)
        .filter(each ->
            each.kind() == Kind.SAGA
                || each.kind() == Kind.CHILD
                || !parents.containsKey(each.id()))
        .findFirst()
        .orElse(statement);
  }

  /** Returns the other payments, children and inner sagas of a unit's saga. */
  private Stream<Statement> neighbours(Statement unit) {
    Set<Kind> units = Set.of(Kind.PAY, Kind.CHILD, Kind.SAGA);
    Statement saga = sagaOf(unit);
    return !units.contains(unit.kind()) || saga.kind() != Kind.SAGA
        ? Stream.of()
        : saga.tree()
            .skip(1)
            .filter(each -> units.contains(each.kind()) && each.id() != unit.id())
            .filter(each -> sagaOf(each).id() == saga.id());
  }

  /** Returns the enclosing blocks, innermost first. */
  private List<Block> blocks(Statement statement) {
    List<Block> blocks = new ArrayList<>();
    for (Block block = parents.get(statement.id());
        block != null;
        block = parents.get(block.owner.id())) {
      blocks.add(block);
    }
    return blocks;
  }

  private Stream<Statement> ancestors(Statement statement) {
    return blocks(statement).stream().map(Block::owner);
  }

  private Stream<Statement> withAncestors(Statement statement) {
    return Stream.concat(Stream.of(statement), ancestors(statement));
  }

  private Stream<Call> calls(Statement pay) {
    return execution.bank.calls(Bank.Endpoint.CHARGE, pay.name()).stream();
  }

  private Statement statement(String id) {
    return Objects.requireNonNull(statements.get(Integer.parseInt(id)));
  }

  private boolean has(String fact, Statement statement) {
    return notes.containsKey(fact + " " + statement.id());
  }

  private Moment note(String fact, Statement statement) {
    return Objects.requireNonNull(notes.get(fact + " " + statement.id()));
  }

  private boolean precedes(String fact, Statement first, String laterFact, Statement second) {
    return has(fact, first)
        && has(laterFact, second)
        && note(fact, first).surelyPrecedes(note(laterFact, second));
  }
}
