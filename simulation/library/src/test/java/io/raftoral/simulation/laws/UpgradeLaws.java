package io.raftoral.simulation.laws;

import static java.util.stream.Collectors.toSet;

import io.raftoral.simulation.laws.Execution.Event;
import io.raftoral.simulation.laws.Execution.Run;
import io.raftoral.simulation.laws.Ledger.Call;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Compares an upgrade with its <i>control</i>: the same kill, after which the older rules are
 * deployed again. The <i>stored</i> runs are those that had started before the kill. Later children
 * and continuations get today's rules, and may behave differently.
 */
final class UpgradeLaws {
  enum Law {
    PROGRAM_IS_ACCEPTED,
    NO_RUN_BLOCKS,
    NO_STEP_IN_FLIGHT_IS_SKIPPED,
    NO_KEY_CHANGES,
    OUTCOME_IS_UNCHANGED,
    LEDGER_IS_UNCHANGED
  }

  private final Execution control;
  private final Execution upgrade;
  private final Set<Long> stored;
  private final Map<Law, String> violations = new EnumMap<>(Law.class);

  UpgradeLaws(Execution control, Execution upgrade) {
    this.control = control;
    this.upgrade = upgrade;
    stored =
        control.runs.stream()
            .filter(
                run -> run.description().summary().startedAt().toEpochMilli() <= control.killedAtMs)
            .map(Run::number)
            .collect(toSet());
  }

  /** Returns the first violation of each law. */
  Map<Law, String> check() {
    require(control.error == null, Law.NO_RUN_BLOCKS, "without the upgrade: " + control.error);
    require(upgrade.error == null, Law.NO_RUN_BLOCKS, String.valueOf(upgrade.error));
    checkKeys(upgrade.calls);
    if (control.error != null || upgrade.error != null) {
      return violations;
    }
    List<String> resumed = resumedSteps(upgrade);
    for (String step : resumedSteps(control)) {
      require(
          resumed.contains(step) || racedWithCancellation(step),
          Law.NO_STEP_IN_FLIGHT_IS_SKIPPED,
          step);
    }
    if (isComparable()) {
      checkKeys(Stream.concat(storedCalls(control), storedCalls(upgrade)).toList());
      requireEqual(storedOutcomes(control), storedOutcomes(upgrade), Law.OUTCOME_IS_UNCHANGED);
      requireEqual(storedLedger(control), storedLedger(upgrade), Law.LEDGER_IS_UNCHANGED);
    }
    return violations;
  }

  /** Whether the control has resumed a step only in the instant in which it was cancelled. */
  private boolean racedWithCancellation(String step) {
    return isRaced()
        && callsAfterKill(control)
            .filter(call -> step(call).equals(step))
            .allMatch(call -> Math.abs(call.startMs() - control.cancelledAtMs) <= Laws.DISPATCH_MS);
  }

  /** Whether an event after the deployment has met the two executions at different points. */
  private boolean isRaced() {
    return upgrade.events.getLast() != Event.KILL_AND_DEPLOY
        && !progressAtLastEvent(control).equals(progressAtLastEvent(upgrade));
  }

  /** Whether every new run that a stored run can observe behaves as it does in the control. */
  boolean isComparable() {
    if (isRaced()) {
      return false;
    }
    for (Run expected : control.runs) {
      for (Run actual : upgrade.runs) {
        if (!stored.contains(expected.number())
            && !expected.id().equals(Execution.MAIN)
            && expected.id().equals(actual.id())
            && expected.description().input().equals(actual.description().input())
            && !behaviour(control, expected).equals(behaviour(upgrade, actual))) {
          return false;
        }
      }
    }
    return true;
  }

  /** The two deployments announce different things, so their timing can differ. */
  private static List<Object> progressAtLastEvent(Execution execution) {
    Execution.Span event = execution.lastInjection;
    return List.of(
        execution.runs.stream()
            .filter(run -> run.status().ended() && !run.journal().isEmpty())
            .filter(run -> run.journal().getLast().time().toEpochMilli() <= event.toMs())
            .count(),
        execution.calls.stream().filter(call -> call.startMs() <= event.toMs()).count(),
        execution.runs.stream()
            .flatMap(run -> run.journal().stream())
            .filter(entry -> entry.time().toEpochMilli() < event.fromMs())
            .count());
  }

  /** Whether the kill interrupted a call. */
  boolean hasKilledAStepInFlight() {
    return callsBeforeKill(upgrade)
        .anyMatch(call -> call.run() != 0 && call.startMs() + Ledger.CALL_MS > upgrade.killedAtMs);
  }

  /** Whether the kill came between two attempts of a step. */
  boolean hasKilledAStepInBackoff() {
    return callsAfterKill(upgrade)
        .filter(call -> call.attempt() > 1 && resumedSteps(upgrade).contains(step(call)))
        .anyMatch(next ->
            callsBeforeKill(upgrade)
                .filter(call -> step(call).equals(step(next)))
                .allMatch(call -> call.startMs() + Ledger.CALL_MS < upgrade.killedAtMs));
  }

  private void checkKeys(List<Call> calls) {
    Map<String, Call> steps = new HashMap<>();
    Map<String, Call> attempts = new HashMap<>();
    Map<String, Call> keys = new HashMap<>();
    for (Call call : calls.stream().filter(each -> each.run() != 0).toList()) {
      Call sameStep = steps.computeIfAbsent(step(call), _ -> call);
      Call sameAttempt = attempts.computeIfAbsent(step(call) + "#" + call.attempt(), _ -> call);
      Call sameKey = keys.computeIfAbsent(call.key(), _ -> call);
      require(sameStep.key().equals(call.key()), Law.NO_KEY_CHANGES, List.of(sameStep, call));
      require(
          sameAttempt.idempotencyKey().equals(call.idempotencyKey()),
          Law.NO_KEY_CHANGES,
          List.of(sameAttempt, call));
      require(sameKey.tag().equals(call.tag()), Law.NO_KEY_CHANGES, List.of(sameKey, call));
    }
  }

  /** Returns the steps that were executed both before and after the kill. */
  private static List<String> resumedSteps(Execution execution) {
    Set<String> before = callsBeforeKill(execution).map(UpgradeLaws::step).collect(toSet());
    return callsAfterKill(execution)
        .filter(call -> call.run() != 0)
        .map(UpgradeLaws::step)
        .filter(before::contains)
        .toList();
  }

  private List<String> storedOutcomes(Execution execution) {
    return execution.runs.stream()
        .filter(run -> stored.contains(run.number()))
        .map(UpgradeLaws::outcome)
        .sorted()
        .toList();
  }

  private List<String> storedLedger(Execution execution) {
    return storedCalls(execution).map(call -> call.run() + " " + entry(call)).sorted().toList();
  }

  private Stream<Call> storedCalls(Execution execution) {
    return execution.calls.stream().filter(call -> stored.contains(call.run()));
  }

  private static String behaviour(Execution execution, Run run) {
    return outcome(run)
        + execution.calls.stream()
            .filter(call -> call.run() == run.number())
            .map(UpgradeLaws::entry)
            .toList();
  }

  private static String outcome(Run run) {
    return String.join(
        " ",
        run.id(),
        run.status().name(),
        String.valueOf(run.description().result()),
        String.valueOf(run.description().failureType()),
        String.valueOf(run.description().failureMessage()),
        run.notes().toString());
  }

  private static String entry(Call call) {
    return call.tag() + "(" + call.argument() + ")#" + call.attempt();
  }

  private static String step(Call call) {
    return call.run() + " " + call.tag();
  }

  private static Stream<Call> callsBeforeKill(Execution execution) {
    return execution.calls.stream().limit(execution.callsBeforeKill);
  }

  private static Stream<Call> callsAfterKill(Execution execution) {
    return execution.calls.stream().skip(execution.callsBeforeKill);
  }

  private void requireEqual(List<String> expected, List<String> actual, Law law) {
    require(actual.equals(expected), law, actual + " instead of " + expected);
  }

  private void require(boolean holds, Law law, Object detail) {
    if (!holds) {
      violations.putIfAbsent(law, detail.toString());
    }
  }
}
