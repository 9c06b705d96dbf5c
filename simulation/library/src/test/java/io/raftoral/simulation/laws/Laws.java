package io.raftoral.simulation.laws;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.simulation.laws.Execution.Event;
import io.raftoral.simulation.laws.Execution.Note;
import io.raftoral.simulation.laws.Execution.Run;
import io.raftoral.simulation.laws.Ledger.Call;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.wire.Answer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Checks one execution against every {@link Rule}. */
final class Laws {
  /** A call that was dispatched before a cancellation committed may start this much later. */
  static final long DISPATCH_MS = 2;

  private static final Set<Event> INVISIBLE_EVENTS =
      Set.of(Event.FAILOVER, Event.COLD_RESTART, Event.SLEEP, Event.DEPLOY, Event.QUERY);

  private static final Set<Event> NEW_OWNER =
      Set.of(Event.FAILOVER, Event.COLD_RESTART, Event.DEPLOY, Event.KILL_AND_DEPLOY);

  private final Program program;
  private final Execution execution;
  private final List<Run> mainRuns;
  private final Map<Rule, String> violations = new EnumMap<>(Rule.class);

  private Laws(Program program, Execution execution) {
    this.program = program;
    this.execution = execution;
    mainRuns = execution.runs.stream().filter(run -> run.id().equals(Execution.MAIN)).toList();
  }

  /** Returns the first violation of each rule. {@code baseline} is the execution without events. */
  static Map<Rule, String> check(Program program, Execution execution, Execution baseline) {
    Laws laws = new Laws(program, execution);
    laws.checkAll(baseline);
    return laws.violations;
  }

  private void checkAll(Execution baseline) {
    checkRepeatedCalls();
    checkPastHandlers();
    if (execution.error != null) {
      String error = execution.error.toString();
      boolean blocked =
          isIncompatiblyDeployed()
              && (error.contains("different code than is deployed")
                  || error.contains("is not deterministic"));
      require(blocked, unlessEffectsWrite(Rule.RUN_ENDS_WITHOUT_DIVERGING), error);
      return;
    }
    if (execution.restartedRun != 0) {
      // The other rules count each message and call once per workflow.
      List<Run> runs =
          mainRuns.stream().filter(run -> run.number() >= execution.restartedRun).toList();
      checkRestart(runs.get(0), runs.get(1));
      return;
    }
    checkMessages();
    checkDeposits();
    checkUpdates();
    checkCancellationRequest();
    checkChildStarts();
    checkOutcome(baseline);
    for (Run run : execution.runs) {
      checkHandlers(run);
      checkSagas(run);
      checkLosingSagas(run);
      checkFailures(run);
      checkChildrenOfBranches(run);
    }
  }

  private void require(boolean holds, Rule rule, Object detail) {
    if (!holds) {
      violations.putIfAbsent(rule, detail.toString());
    }
  }

  // Restarts at the suggested point

  /** In a cancelled run, {@code continueAsNew} throws the cancellation without a journal entry. */
  private static boolean isThrownByOwnCode(Run run, Note caught) {
    return caught.detail().endsWith("throw")
        || (caught.detail().equals("cancelled")
            && run.notes("continuing").stream()
                .anyMatch(call -> isWithin(call.tag(), caught.tag())));
  }

  private void checkRestart(Run source, Run next) {
    List<String> executed = calls(next).toList();
    List<String> compensatedBodies =
        calls(source)
            .filter(tag -> tag.endsWith("/1undo/refund"))
            .map(tag -> tag.replaceFirst("1undo/refund$", "0body"))
            .toList();
    for (String body : compensatedBodies) {
      require(
          executed.stream().noneMatch(tag -> isWithin(tag, body))
              || successes(next).filter(tag -> isWithin(tag, body)).allMatch(executed::contains),
          Rule.RESTART_KEEPS_NO_COMPENSATED_CALL,
          body);
    }
    for (String tag : successes(source).filter(executed::contains).toList()) {
      // The journal does not show that a compensation's own code threw, so the restart only warns.
      boolean isReported =
          source.reports().count("compensation-incomplete") > 0
              && source.notes("caught").stream()
                  .anyMatch(note ->
                      note.tag().endsWith("/1undo")
                          && isThrownByOwnCode(source, note)
                          && isWithin(tag, note.tag().replaceFirst("1undo$", "0body")));
      require(
          isReported
              || isCleanup(tag)
              || compensatedBodies.stream().anyMatch(body -> isWithin(tag, body)),
          Rule.RESTART_REPEATS_ONLY_UNDONE_CALLS,
          tag);
    }
    for (Note caught : source.notes("caught")) {
      // A run that fails before its next successful call may only have translated the exception.
      String failed = caught.detail();
      boolean continued =
          source.status() == RunStatus.COMPLETED
              || successes(source).anyMatch(tag -> !isCleanup(tag) && follows(tag, failed));
      boolean handled =
          caught.tag().matches("update\\d+")
              || (caught.tag().matches("run.*catch_\\w+") && continued);
      require(
          !handled || !executed.contains(failed), Rule.RESTART_REPEATS_NO_HANDLED_FAILURE, caught);
    }
  }

  /** Whether a statement comes after another one, in the same branch or an enclosing one. */
  private static boolean follows(String tag, String earlier) {
    int branchEnd = Math.max(tag.indexOf('/'), tag.lastIndexOf("branch/"));
    return earlier.startsWith(tag.substring(0, branchEnd)) && tag.compareTo(earlier) > 0;
  }

  /** The tags of the successful calls in a run's journal. */
  private static Stream<String> successes(Run run) {
    return run.journal().stream()
        .filter(entry -> entry.kind().equals("effect") && entry.value().startsWith("\""))
        .map(entry -> entry.value().replace("\"", ""));
  }

  // Law 1

  private void checkMessages() {
    List<String> handled = notes("handling").map(Note::tag).toList();
    for (String id : handled) {
      boolean refused =
          execution.refused.contains(id)
              || notes("refused").anyMatch(note -> note.tag().equals(id));
      require(
          !refused && handled.indexOf(id) == handled.lastIndexOf(id),
          Rule.MESSAGE_IS_HANDLED_AT_MOST_ONCE,
          id);
      require(!id.startsWith("invalid"), Rule.VALIDATOR_GUARDS_UPDATE, id);
    }
    // The client of an update sees its outcome.
    List<String> missing = new ArrayList<>(execution.acknowledged);
    missing.removeIf(
        id -> handled.contains(id) || id.startsWith("invalid") || id.startsWith("update"));
    long reported =
        mainRuns.stream().mapToLong(run -> run.reports().count(RunWarning.UNHANDLED_MESSAGE)).sum();
    require(missing.size() <= reported, Rule.MESSAGE_IS_HANDLED_OR_REPORTED, missing);
    if (mainRuns.stream().allMatch(run -> run.description().failureType() == null)
        && !isCancelled()) {
      require(
          missing.stream().noneMatch(id -> id.startsWith("message")),
          Rule.COMPLETED_RUN_HANDLED_ITS_MESSAGES,
          missing);
    }
    if (missing.addAll(notes("sent").map(Note::tag).filter(id -> !handled.contains(id)).toList())) {
      long undelivered =
          execution.runs.stream()
              .mapToLong(run -> run.reports().count(RunWarning.UNDELIVERED_MESSAGE))
              .sum();
      require(
          missing.size() <= reported + undelivered,
          Rule.SENT_MESSAGE_IS_HANDLED_OR_REPORTED,
          missing);
    }
  }

  /**
   * Each handler deposits its message's ID when it ends or continues as new. The next run's input
   * is the balance, followed by the root of the code that has computed it.
   */
  private void checkDeposits() {
    List<Run> chain = mainRuns.stream().sorted(Comparator.comparingLong(Run::number)).toList();
    for (int i = 0; i + 1 < chain.size(); i++) {
      Run run = chain.get(i);
      String input = chain.get(i + 1).description().input();
      if (run.status() != RunStatus.CONTINUED_AS_NEW) {
        continue;
      }
      List<String> balance = List.of(input.replace("\"", "").split("\\+"));
      Note continuing =
          run.notes("continuing").stream()
              .filter(note -> isWithin(note.tag(), balance.getLast()))
              .toList()
              .getLast();
      for (Note handling : run.notes("handling")) {
        String id = handling.tag();
        if (balance.contains(id) || id.startsWith("letter")) {
          continue;
        }
        // This deployment appends a step to the handler, which can be cancelled after its deposit.
        boolean isReportedAsUnfinished =
            isIncompatiblyDeployed() && run.reports().count(RunWarning.UNHANDLED_MESSAGE) > 0;
        require(
            !run.noted("handled", id)
                || run.reports().count(RunWarning.LATE_MESSAGE) > 0
                || isReportedAsUnfinished,
            Rule.DEPOSIT_IS_PASSED_ON_OR_REPORTED,
            id);
        // As documented, handlers run while cleanup or a handler awaits a condition.
        require(
            run.notes().indexOf(handling) < run.notes().lastIndexOf(continuing)
                || program.awaitsInCleanup()
                || program.awaitsInHandler(),
            Rule.DEPOSIT_IS_PASSED_ON,
            id);
      }
    }
  }

  private void checkHandlers(Run run) {
    for (Note note : run.notes("handling")) {
      String id = note.tag();
      if (id.startsWith("letter") || wasTerminated(run)) {
        continue;
      }
      if (continuesWithin(run, id)) {
        continue;
      }
      if (id.startsWith("message") && !run.noted("handled", id)) {
        require(
            run.reports()
                    .count(
                        failedByItself(run, id)
                            ? RunWarning.HANDLER_FAILED
                            : RunWarning.UNHANDLED_MESSAGE)
                > 0,
            Rule.UNFINISHED_HANDLER_IS_REPORTED,
            id);
      }
      // The incompatible build has a further step after the ending.
      if (run.status() != RunStatus.COMPLETED || isCancelled() || isIncompatiblyDeployed()) {
        continue;
      }
      switch (program.ending()) {
        case RETURN -> {}
        case AWAIT_HANDLERS ->
            require(
                run.noted("handled", id) || failedByItself(run, id),
                Rule.AWAITED_HANDLERS_FINISH,
                id);
        case DRAIN, DRAIN_UNTIL_IDLE ->
            require(
                calls(run).anyMatch(tag -> tag.endsWith("/process/" + id))
                    || isLateAfterCommit(run),
                Rule.DRAINING_LOOP_PROCESSES_EVERY_MESSAGE,
                id);
      }
    }
  }

  /** A documented limit: the decision to return is final after a commit or a sent message. */
  private boolean isLateAfterCommit(Run run) {
    return program.ending() == Program.Ending.DRAIN
        && program.has(Construct.COMMIT, Construct.SIGNAL_MAIN, Construct.CANCELLED_CHILD)
        && run.reports().count(RunWarning.LATE_MESSAGE) > 0;
  }

  // Law 2

  private void checkSagas(Run run) {
    for (Note registered : run.notes("registered")) {
      String saga = registered.tag();
      String undo = saga + "/1undo";
      if (run.noted("succeeded", saga)) {
        require(
            calls(run).noneMatch(tag -> isWithin(tag, undo)),
            Rule.SUCCESSFUL_SAGA_IS_NOT_COMPENSATED,
            saga);
      } else if (run.status() != RunStatus.TERMINATED && !continuesWithin(run, saga)) {
        boolean finished =
            calls(run).anyMatch((undo + "/refund")::equals) && !run.noted("caught", undo);
        finished |= failedByItself(run, undo);
        require(finished, Rule.COMPENSATION_FINISHES, saga);
      }
    }
  }

  private static boolean continuesWithin(Run run, String block) {
    return run.notes("continuing").stream().anyMatch(note -> isWithin(note.tag(), block));
  }

  /** Once one branch of a race has finished, the other one keeps no further charge. */
  private void checkLosingSagas(Run run) {
    Map<String, String> losers = new HashMap<>();
    for (Note note : run.notes("finished", "succeeded")) {
      if (note.kind().equals("finished") && note.tag().matches(".*\\d(race|any)")) {
        String other = note.detail().equals("0branch") ? "/1branch" : "/0branch";
        losers.putIfAbsent(note.tag(), note.tag() + other);
      } else if (note.kind().equals("succeeded")
          && losers.values().stream()
              .anyMatch(loser ->
                  isWithin(note.tag(), loser)
                      && !isCleanup(note.tag().substring(loser.length())))) {
        require(false, Rule.LOSING_SAGA_IS_REFUNDED, note);
      }
    }
  }

  // Law 3

  private void checkFailures(Run run) {
    run.notes("wrong").forEach(note -> require(false, Rule.CALL_HAS_ITS_OWN_OUTCOME, note));
    run.notes("unmatched").forEach(note -> require(false, Rule.CATCH_CAN_MATCH, note));
    for (Note note : run.notes("threw", "caught")) {
      if (note.detail().equals(Failures.CANCELLED)) {
        checkCancelledCode(run, note);
      } else if (!isOwnFailure(run, note)) {

        require(
            false,
            isHandlerFailure(run, note.detail())
                ? Rule.HANDLER_FAILURE_STAYS_IN_HANDLER
                : Rule.CALL_HAS_ITS_OWN_OUTCOME,
            note);
      }
    }
    if (run.status() == RunStatus.FAILED) {
      String type = String.valueOf(run.description().failureType());
      String message = String.valueOf(run.description().failureMessage());
      require(!message.startsWith("message"), Rule.HANDLER_FAILURE_STAYS_IN_HANDLER, message);
      require(
          type.matches(".*(Declined|(WorkflowFailed|OutcomeUnknown|Refused)Exception)"),
          Rule.CALL_HAS_ITS_OWN_OUTCOME,
          type + ": " + message);
    }
  }

  private static boolean isHandlerFailure(Run run, String origin) {
    return origin.startsWith("message")
        || run.notes("caught").stream()
            .anyMatch(note -> note.tag().startsWith("message") && note.detail().equals(origin));
  }

  private boolean failedByItself(Run run, String block) {
    return run.notes("caught").stream()
        .anyMatch(note -> note.tag().equals(block) && isOwnFailure(run, note));
  }

  /** Whether a statement or child of the block that noted an exception has caused it. */
  private boolean isOwnFailure(Run run, Note note) {
    if (note.detail().equals(Failures.UNKNOWN_OUTCOME)) {
      return run.notes("threw").stream()
          .anyMatch(
              call -> call.tag().endsWith("at_most_once") && isWithin(call.tag(), note.tag()));
    }
    return isWithin(note.detail(), note.tag())
        || run.notes("starting").stream()
            .anyMatch(child ->
                isWithin(child.tag(), note.tag()) && note.detail().contains(child.detail()));
  }

  private void checkUpdates() {
    for (String id : execution.acknowledged) {
      if (id.contains("update")
          && !isIncompatiblyDeployed()
          && mainRuns.stream().noneMatch(Laws::wasTerminated)) {
        Answer result = execution.updateResults.get(id);
        boolean handled = notes("handled").anyMatch(note -> note.tag().equals(id));
        boolean correct =
            result instanceof Answer.Answered answered
                ? handled && new String(answered.json(), UTF_8).equals('"' + id + '"')
                : !handled && !(result instanceof Answer.StillRunning);
        // A reused ID does not know the previous run's updates.
        require(
            correct || execution.events.contains(Event.SIGNAL_WITH_START),
            Rule.UPDATE_HAS_ITS_OWN_OUTCOME,
            id + ": " + result);
      }
    }
  }

  // Law 4

  private void checkCancelledCode(Run run, Note note) {
    String tag = note.tag();
    int fork = tag.lastIndexOf("branch/");
    String branch = fork < 0 ? tag.split("/", 2)[0] : tag.substring(0, fork + "branch".length());
    String path = tag.substring(branch.length());
    // As documented, continueAsNew rethrows a cancellation, even in a compensation.
    require(continuesWithin(run, tag) || !path.contains("undo"), Rule.COMPENSATION_FINISHES, note);
    require(!path.contains("cleanup"), Rule.SHIELDED_CLEANUP_IS_NOT_CANCELLED, note);
    require(
        fork >= 0 || !tag.startsWith("run") || isCancelled(), Rule.CALL_HAS_ITS_OWN_OUTCOME, note);
    Stream.concat(calls(run), run.notes("started").stream().map(Note::tag))
        .filter(step -> isWithin(step, branch) && !isCleanup(step.substring(branch.length())))
        .filter(
            step -> isWithin(step, tag) ? isWithin(step, tag + "/1catch") : step.compareTo(tag) > 0)
        .filter(step -> !step.endsWith("/added0"))
        .forEach(
            step -> require(false, Rule.CANCELLED_CODE_STAYS_CANCELLED, step + " after " + note));
  }

  private void checkCancellationRequest() {
    if (execution.events.contains(Event.SIGNAL_WITH_START)) {
      return;
    }
    // A compensation that continues as new discards the exception, as a catch block does.
    boolean continuesInCompensation =
        execution.runs.stream()
            .flatMap(run -> run.notes("continuing").stream())
            .anyMatch(note -> note.tag().contains("undo"));
    Rule rule =
        program.has(Construct.CATCH_ALL, Construct.FINALLY) || continuesInCompensation
            ? Rule.CANCELLED_CODE_STAYS_CANCELLED
            : Rule.CANCELLATION_STOPS_RUN;
    businessCallsAfter(execution.cancelledAtMs)
        .filter(call -> call.run() != 0 && call.tag().startsWith("run"))
        .forEach(call -> require(false, rule, call.tag()));
  }

  /** A branch gets past the wait for its child only if the child has ended or is cancelled. */
  private void checkChildrenOfBranches(Run parent) {
    for (Note started : parent.notes("started")) {
      if (!started.tag().matches(".*branch/(.*/)?\\d+child\\w*")) {
        continue;
      }
      long continuedAtMs =
          execution.calls.stream()
              .filter(call -> call.run() == parent.number() && follows(call.tag(), started.tag()))
              .filter(call -> !call.tag().endsWith("/added0"))
              .mapToLong(Call::startMs)
              .min()
              .orElse(Long.MAX_VALUE);
      List<Long> children =
          execution.runs.stream()
              .filter(run -> run.id().equals(started.detail()))
              .map(Run::number)
              .toList();
      businessCallsAfter(continuedAtMs)
          .filter(call -> children.contains(call.run()))
          .forEach(call -> require(false, Rule.CANCELLED_BRANCH_STOPS_ITS_CHILD, call.tag()));
    }
  }

  /** Omits cleanup, attempts that a failover repeats, and a saga's steps that were in doubt. */
  private Stream<Call> businessCallsAfter(long timeMs) {
    Map<String, Call> firstExecutions = new LinkedHashMap<>();
    execution.calls.forEach(
        call -> firstExecutions.putIfAbsent(call.key() + "#" + call.attempt(), call));
    return firstExecutions.values().stream()
        .filter(call -> call.startMs() - DISPATCH_MS > timeMs && !isCleanup(call.tag()))
        .filter(call -> !(call.tag().contains("saga/0body") && wasInDoubt(call, timeMs)));
  }

  /**
   * Whether a step had sent a request by then. A new owner must also assume that of the step that
   * its branch had reached, which is the one before which no other step has ended since.
   */
  private boolean wasInDoubt(Call step, long timeMs) {
    boolean wasSent =
        execution.calls.stream()
            .anyMatch(
                call -> call.key().equals(step.key()) && call.startMs() - DISPATCH_MS <= timeMs);
    boolean wasReached =
        execution.calls.stream()
            .filter(call -> call.run() == step.run() && follows(step.tag(), call.tag()))
            .noneMatch(call -> call.startMs() + Ledger.CALL_MS > timeMs);
    boolean hasWaitedSince =
        !step.tag().contains("branch/")
            && execution.runs.stream()
                .filter(run -> run.number() == step.run())
                .flatMap(run -> run.journal().stream())
                .filter(entry -> entry.kind().equals("timer-fired"))
                .mapToLong(entry -> entry.time().toEpochMilli())
                .anyMatch(ms -> ms - DISPATCH_MS > timeMs && ms <= firstStartMs(step));
    return wasSent
        || (wasReached
            && !hasWaitedSince
            && execution.events.stream().anyMatch(NEW_OWNER::contains));
  }

  private long firstStartMs(Call step) {
    return execution.calls.stream()
        .filter(call -> call.key().equals(step.key()))
        .mapToLong(Call::startMs)
        .min()
        .orElseThrow();
  }

  // Law 5

  private void checkChildStarts() {

    for (String id : notes("started").map(Note::detail).distinct().toList()) {
      long starts = notes("started").filter(note -> note.detail().equals(id)).count();
      long runs = execution.runs.stream().filter(run -> run.id().equals(id)).count();
      String detail = starts + " starts of " + id + " created " + runs + " runs";
      require(starts - lostRaces(id) <= runs, Rule.CHILD_STARTS_OR_THROWS, detail);
    }
  }

  /** As documented, a start that coincides with another run's gets a warning and throws later. */
  private long lostRaces(String id) {
    List<Instant> winners =
        execution.runs.stream()
            .filter(run -> run.id().equals(id))
            .map(run -> run.description().summary().startedAt())
            .toList();
    Predicate<HistoryEntry> coincides =
        entry ->
            entry.kind().equals("child-start")
                && entry.name().equals(id)
                && winners.stream()
                    .anyMatch(
                        at -> Duration.between(at, entry.time()).abs().toMillis() <= DISPATCH_MS);
    List<Run> parents =
        execution.runs.stream().filter(run -> run.journal().stream().anyMatch(coincides)).toList();
    return Math.min(
        Math.max(0, parents.stream().map(Run::id).distinct().count() - 1),
        parents.stream()
            .filter(run -> run.reports().count(RunWarning.CHILD_NOT_STARTED) > refusedStarts(run))
            .count());
  }

  private static long refusedStarts(Run run) {
    return run.journal().stream()
        .filter(entry -> entry.kind().equals("child-end") && entry.value().contains("id is in use"))
        .count();
  }

  // Law 6

  private void checkRepeatedCalls() {
    Map<String, Call> byTag = new HashMap<>();
    Map<String, Call> byKey = new HashMap<>();

    Rule keyRule = Rule.CALL_KEEPS_ITS_KEY_AND_ARGUMENTS;
    for (Call call : execution.calls) {
      if (call.run() == 0) {
        require(false, Rule.SERVICE_CALL_IS_A_SIDE_EFFECT, call.tag());

        continue;
      }

      Call sameTag = byTag.putIfAbsent(call.run() + " " + call.tag(), call);
      if (sameTag != null) {
        require(!call.tag().endsWith("at_most_once"), Rule.AT_MOST_ONCE_CALL_IS_NOT_REPEATED, call);
        require(
            sameTag.key().equals(call.key()) && sameTag.argument().equals(call.argument()),
            unlessEffectsWrite(keyRule),
            List.of(sameTag, call));
      }
      Call sameKey = byKey.computeIfAbsent(call.key(), _ -> call);
      require(
          sameKey.tag().equals(call.tag()) || isIncompatiblyDeployed(),
          keyRule,
          List.of(sameKey, call));
    }
  }

  private void checkPastHandlers() {
    for (Run run : execution.runsBeforeDeployment) {
      for (Note handled : run.notes("handled")) {
        require(
            calls(run).noneMatch(tag -> tag.startsWith(handled.tag() + "/added")),
            Rule.DEPLOYMENT_KEEPS_THE_PAST,
            handled);
      }
    }
  }

  private void checkOutcome(Execution baseline) {
    String query = execution.finalQuery;
    if (query.startsWith(Execution.REFUSED)) {
      require(isIncompatiblyDeployed(), Rule.QUERY_SEES_FINAL_STATE, query);
    } else if (mainRuns.getLast().status() == RunStatus.COMPLETED) {
      require(query.startsWith("\"done"), Rule.QUERY_SEES_FINAL_STATE, query);
    }
    if (baseline.error == null
        && INVISIBLE_EVENTS.containsAll(execution.events)
        && !program.isTimingDependent()
        && !isIncompatiblyDeployed()
        && notes("threw").noneMatch(note -> note.detail().equals(Failures.UNKNOWN_OUTCOME))) {
      String expected = baseline.outcome();
      String actual = execution.outcome();
      require(
          actual.equals(expected),
          unlessEffectsWrite(Rule.FAULT_KEEPS_OUTCOME),
          actual + " instead of " + expected);
    }
  }

  private Rule unlessEffectsWrite(Rule rule) {
    return program.has(Construct.EFFECT_WRITES_FIELD, Construct.EFFECT_WRITES_ARGUMENT)
        ? Rule.EFFECT_WRITES_ARE_NOT_LOST
        : rule;
  }

  private boolean isIncompatiblyDeployed() {
    return program.change() == Program.Change.UNGUARDED && execution.events.contains(Event.DEPLOY);
  }

  private boolean isCancelled() {
    return execution.events.contains(Event.CANCEL) || execution.events.contains(Event.TIMEOUT);
  }

  /** Whether the run was stopped without executing more code, as by a timeout outside a saga. */
  private static boolean wasTerminated(Run run) {
    return run.status() == RunStatus.TERMINATED
        || (run.status() == RunStatus.TIMED_OUT
            && run.notes("registered").stream().allMatch(saga -> hasFinished(run, saga.tag())));
  }

  private static boolean hasFinished(Run run, String saga) {
    return run.noted("succeeded", saga)
        || run.noted("caught", saga + "/1undo")
        || run.journal().stream().anyMatch(entry -> entry.value().contains(saga + "/1undo/refund"));
  }

  private Stream<Note> notes(String kind) {
    return execution.runs.stream().flatMap(run -> run.notes(kind).stream());
  }

  private Stream<String> calls(Run run) {
    return execution.calls.stream().filter(call -> call.run() == run.number()).map(Call::tag);
  }

  private static boolean isWithin(String tag, String block) {
    return tag.equals(block) || tag.startsWith(block + "/");
  }

  private static boolean isCleanup(String tag) {
    return tag.contains("undo") || tag.contains("cleanup");
  }
}
