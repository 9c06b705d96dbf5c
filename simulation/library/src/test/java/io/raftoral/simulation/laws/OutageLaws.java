package io.raftoral.simulation.laws;

import io.raftoral.simulation.laws.Bank.Call;
import io.raftoral.simulation.laws.Bank.Endpoint;
import io.raftoral.simulation.laws.OutageExecution.Run;
import io.raftoral.simulation.laws.PaymentProgram.Form;
import java.util.List;

/** Compares the bank's ledger with what the finished runs of an execution claim and report. */
final class OutageLaws {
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
  }

  private void checkBalance(String item) {
    int balance = bank.balances.getOrDefault(item, 0);
    int price = item.endsWith("twice") ? 2 : 1;
    String saga = sagaOf(item);
    if (!saga.isEmpty() && !noted("succeeded " + saga)) {
      if (balance > 0) {
        checkMissingRefund(item);
      }
    } else {
      require(balance <= price, OutageRule.ITEM_IS_CHARGED_AT_MOST_ONCE, item);
      require(balance >= price || !noted("paid " + item), OutageRule.PAID_ITEM_IS_CHARGED, item);
    }
  }

  private void checkMissingRefund(String item) {
    List<Call> refunds = bank.calls(Endpoint.REFUND, item);
    Call charge = bank.calls(Endpoint.CHARGE, item).getLast();
    if (refunds.isEmpty()) {
      require(false, OutageRule.FAILED_SAGA_IS_REFUNDED, item);
    } else if (refunds.getLast().result == Bank.Result.PROCESSED) {
      require(form == Form.PLAIN && isReported(charge), OutageRule.REFUND_FOLLOWS_ITS_CHARGE, item);
    } else if (refunds.getLast().effect.attempt() < PaymentSource.REFUND_ATTEMPTS) {
      require(false, OutageRule.RETRYING_REFUND_IS_NOT_ABANDONED, item);
    } else {
      require(isReported(refunds.getLast()), OutageRule.FAILED_SAGA_IS_REFUNDED, item);
    }
  }

  /** Returns the tag of the innermost saga of the run that pays for an item, or an empty string. */
  private static String sagaOf(String item) {
    int saga = item.lastIndexOf("saga/");
    return saga > item.lastIndexOf("child/") ? item.substring(0, saga) + "saga" : "";
  }

  private boolean isReported(Call call) {
    return execution.runs.stream()
        .flatMap(run -> run.warnings().stream())
        .anyMatch(warning -> warning.message().contains(call.effect.effect()));
  }

  /** Whether the latest run of a workflow has recorded a note. */
  private boolean noted(String note) {
    return execution.runs.stream().anyMatch(run -> isLatest(run) && run.noted(note));
  }

  private boolean isLatest(Run run) {
    return execution.runs.stream()
        .map(Run::summary)
        .noneMatch(
            other ->
                other.workflowId().equals(run.summary().workflowId())
                    && other.run() > run.summary().run());
  }

  private void require(boolean holds, OutageRule rule, Object detail) {
    if (!holds) {
      execution.violations.putIfAbsent(rule, detail.toString());
    }
  }
}
