package io.raftoral.simulation.laws;

import io.raftoral.simulation.laws.Bank.Call;
import io.raftoral.simulation.laws.Bank.Endpoint;
import io.raftoral.simulation.laws.OutageExecution.Run;
import io.raftoral.simulation.laws.OutageScenario.Event;
import io.raftoral.simulation.laws.PaymentProgram.Form;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import java.util.List;
import java.util.Set;

/** Compares the bank's ledger with what the finished runs of an execution claim and report. */
final class OutageLaws {
  /** An event may race with a deadline for this long. */
  private static final long RACE_MS = 100;

  /** Longer than the restores that may coincide with a step. */
  private static final long MAX_DELAY_MS = 200_000;

  private final OutageExecution execution;
  private final Bank bank;
  private final Form form;

  OutageLaws(OutageExecution execution) {
    this.execution = execution;
    bank = execution.bank;
    form = execution.program.form();
  }

  void check() {
    bank.calls.stream()
        .filter(call -> call.endpoint == Endpoint.CHARGE)
        .map(call -> call.item)
        .distinct()
        .forEach(this::checkBalance);
    bank.calls.stream().filter(call -> call.endpoint != Endpoint.MAIL).forEach(this::checkAttempt);
    execution.runs.forEach(this::checkRun);
    if (execution.recoveriesMs.isEmpty()) {
      checkDeadline(execution.scenario.timeOf(Event.TIMEOUT));
    }
  }

  private void checkDeadline(long deadlineMs) {
    for (Run run : execution.runs) {
      boolean returnedInTime =
          run.journal().stream()
              .anyMatch(entry ->
                  entry.value().equals("\"returned main\"")
                      && entry.time().toEpochMilli() - execution.startMs + RACE_MS < deadlineMs);
      require(
          !returnedInTime || run.summary().status() != RunStatus.TIMED_OUT,
          OutageRule.RETURNED_RUN_DOES_NOT_TIME_OUT,
          run.summary());
    }
    for (Call call : bank.calls) {
      // A new owner may repeat the attempt that its predecessor was about to make.
      boolean isNew = call.endpoint == Endpoint.CHARGE && !call.effect.mayHaveBegun();
      require(
          !isNew || call.sentMs - RACE_MS < deadlineMs,
          OutageRule.NO_PAYMENT_STARTS_AFTER_THE_DEADLINE,
          call);
    }
  }

  private void checkAttempt(Call call) {
    long runStartMs =
        execution.recoveriesMs.stream().filter(ms -> ms <= call.sentMs).reduce(0L, Math::max);
    List<Call> sameKey = bank.calls.stream().filter(other -> other.key.equals(call.key)).toList();
    List<Call> attempts =
        sameKey.stream()
            .filter(other -> other.sentMs >= runStartMs && other.sentMs <= call.sentMs)
            .toList();
    Call first = sameKey.getFirst();
    // An event may prevent the run from recording the rejection.
    require(
        first.result != Bank.Result.DECLINED
            || !execution.scenario.events().isEmpty()
            || first.callerDied
            || first.effect.attempt() > 1
            || first.sentMs >= runStartMs,
        OutageRule.REJECTED_STEP_GETS_A_NEW_KEY,
        call);
    if (call.item.endsWith("total_timeout") && call.endpoint == Endpoint.CHARGE) {
      // An action with an undo waits for an operator after that time, whose retry starts it again.
      long startMs =
          execution.releasesMs.getOrDefault(call.effect.workflowId(), List.of()).stream()
              .filter(ms ->
                  ms <= call.sentMs && PaymentSource.hasUndo(execution.program.form(), call.item))
              .reduce(attempts.getFirst().sentMs, Math::max);
      require(
          call.sentMs - startMs < PaymentSource.TOTAL_TIMEOUT_MS + RACE_MS,
          OutageRule.NO_ATTEMPT_STARTS_AFTER_THE_TOTAL_TIMEOUT,
          call);
    }
    int round =
        call.endpoint == Endpoint.CHARGE
            ? PaymentSource.CHARGE_ATTEMPTS
            : PaymentSource.REFUND_ATTEMPTS;
    for (Call last : attempts) {
      if (last.effect.attempt() % round == 0 && last.effect.attempt() < call.effect.attempt()) {
        require(
            execution.retriesMs.stream().anyMatch(ms -> ms >= last.sentMs && ms <= call.sentMs),
            OutageRule.STEP_WAITS_FOR_THE_OPERATOR,
            call);
      }
    }
  }

  private void checkBalance(String item) {
    int balance = bank.balances.getOrDefault(item, 0);
    int price = item.endsWith("twice") ? 2 : 1;
    String saga = sagaOf(item);
    if (!saga.isEmpty() && !noted("succeeded " + saga)) {
      checkUnknownOutcome(bank.calls(Endpoint.CHARGE, item).getLast());
      checkNotAbandoned(bank.calls(Endpoint.CHARGE, item).getLast());
      if (balance > 0) {
        checkMissingRefund(item);
      }
    } else {
      long expired =
          bank.calls(Endpoint.CHARGE, item).stream()
              .filter(call ->
                  call.keyExpired && execution.confirmedSteps.contains(call.effect.effect()))
              .count();
      require(balance <= price + expired, OutageRule.ITEM_IS_CHARGED_AT_MOST_ONCE, item);
      require(balance >= price || !noted("paid " + item), OutageRule.PAID_ITEM_IS_CHARGED, item);
    }
  }

  private void checkUnknownOutcome(Call charge) {
    if (hasLostItsNode(charge) || charge.fault == Bank.Fault.LATE) {
      require(
          isReported(RunWarning.OUTCOME_UNKNOWN, ""),
          OutageRule.UNKNOWN_OUTCOME_IS_REPORTED,
          charge);
    }
  }

  /** A task, or a child on another owner, survives the crash. */
  private boolean hasLostItsNode(Call charge) {
    return charge.callerDied
        && !charge.item.endsWith("worker")
        && execution.scenario.topology() != Program.Topology.THREE_OWNERS;
  }

  private void checkNotAbandoned(Call last) {
    // The at-most-once step lists a refusal in notExecutedOn.
    boolean hasAnswer =
        Set.of(Bank.Fault.NONE, Bank.Fault.SLOW, Bank.Fault.DECLINE).contains(last.fault)
            || last.fault == Bank.Fault.DOWN && last.item.endsWith("at_most_once");
    require(
        hasAnswer && !hasLostItsNode(last) || mayEndInDoubt(last),
        OutageRule.SAGA_DOES_NOT_ABANDON_A_STEP,
        last);
  }

  /** Whether a saga may go on without an answer to this last request of a step. */
  private boolean mayEndInDoubt(Call last) {
    if (form == Form.PLAIN || execution.givenUp.contains(last)) {
      return true;
    }
    // A child's step has no undo of its own.
    if (PaymentSource.hasUndo(form, last.item) && !last.item.endsWith("pay_in_child")) {
      return false;
    }
    return last.item.endsWith("at_most_once")
        || last.item.endsWith("total_timeout")
        || last.item.indexOf("race/", last.item.lastIndexOf("saga/")) >= 0
        || form != Form.WAITING && last.effect.attempt() >= PaymentSource.CHARGE_ATTEMPTS;
  }

  private void checkRun(Run run) {
    String id = run.summary().workflowId();
    if (id.endsWith("refund_in_child")
        && execution.scenario.timeOf(Event.BLACKOUT) == Long.MAX_VALUE) {
      long startedMs = run.summary().startedAt().toEpochMilli() - execution.startMs;
      require(
          bank.calls(Endpoint.REFUND, id).stream()
              .anyMatch(call -> Math.abs(call.sentMs - startedMs) < MAX_DELAY_MS),
          OutageRule.COMPENSATING_CHILD_IS_NOT_DELAYED,
          id);
    }
    if (form == Form.WAITING
        && run.summary().status() == RunStatus.FAILED
        && execution.givenUp.isEmpty()
        && !execution.program.has(PaymentProgram.Kind.PAY_WITH_TOTAL_TIMEOUT)) {
      require(
          !run.journal()
              .getLast()
              .value()
              .lines()
              .findFirst()
              .orElse("")
              .contains(Bank.Down.class.getName()),
          OutageRule.STEP_WAITS_FOR_THE_OPERATOR,
          id);
    }
  }

  private void checkMissingRefund(String item) {
    List<Call> refunds = bank.calls(Endpoint.REFUND, item);
    Call charge = bank.calls(Endpoint.CHARGE, item).getLast();
    if (refunds.isEmpty()) {
      // An undo runs only after a success.
      require(
          PaymentSource.hasUndo(form, item)
              && mayEndInDoubt(charge)
              && isReported(RunWarning.OUTCOME_UNKNOWN, charge.effect.effect()),
          OutageRule.FAILED_SAGA_IS_REFUNDED,
          item);
      return;
    }
    Call refund = refunds.getLast();
    if (refund.result == Bank.Result.PROCESSED) {
      require(
          mayEndInDoubt(charge) && isReported(RunWarning.OUTCOME_UNKNOWN, charge.effect.effect()),
          OutageRule.REFUND_FOLLOWS_ITS_CHARGE,
          item);
      return;
    }
    if (!execution.givenUp.contains(refund)) {
      require(
          refund.effect.attempt() >= PaymentSource.REFUND_ATTEMPTS,
          OutageRule.RETRYING_REFUND_IS_NOT_ABANDONED,
          item);
      require(form != Form.WAITING, OutageRule.STEP_WAITS_FOR_THE_OPERATOR, item);
    }
    require(
        isReported(RunWarning.COMPENSATION_INCOMPLETE, ""),
        OutageRule.FAILED_SAGA_IS_REFUNDED,
        item);
  }

  /** Returns the tag of the innermost saga of the run that pays for an item, or an empty string. */
  private static String sagaOf(String item) {
    int saga = item.lastIndexOf("saga/");
    return saga > item.lastIndexOf("child/") ? item.substring(0, saga) + "saga" : "";
  }

  private boolean isReported(String kind, String step) {
    return execution.runs.stream()
        .flatMap(run -> run.warnings().stream())
        .anyMatch(warning -> warning.kind().equals(kind) && warning.message().contains(step));
  }

  /** Whether the latest run of a workflow has recorded a note. */
  private boolean noted(String note) {
    return execution.runs.stream().anyMatch(run -> isLatest(run) && run.noted(note));
  }

  private boolean isLatest(Run run) {
    return execution.runs.stream()
        .map(Run::summary)
        .noneMatch(other ->
            other.workflowId().equals(run.summary().workflowId())
                && other.run() > run.summary().run());
  }

  private void require(boolean holds, OutageRule rule, Object detail) {
    if (!holds) {
      execution.violations.putIfAbsent(rule, detail.toString());
    }
  }
}
