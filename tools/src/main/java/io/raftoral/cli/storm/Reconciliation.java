package io.raftoral.cli.storm;

import io.raftoral.examples.load.Errand;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.workflow.HistoryEntry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Compares the clients' results of a {@link Storm} chaos test with the ledger, an external service
 * that records every side effect execution.
 *
 * <p>The ledger sees when a call arrives, not when it was sent. A delayed call, or one from a
 * paused node, can arrive after a takeover. Fencing tokens exist for that case, so it counts as
 * late and not as a violation. Delays cannot explain a token that two nodes use, a token that
 * decreases between steps, or a step that arrives before any call of the previous step. These mean
 * that a workflow had two owners at once, or that a service could not distinguish them.
 *
 * @param workflows the number of accepted workflows
 * @param checkpoints the total in all journals
 * @param effects the side effect executions in the ledger
 * @param repeated repeated executions, which at-least-once side effects allow
 * @param unknown at-most-once side effects whose outcome was reported as unknown
 * @param takenOver workflows whose side effects ran on more than one node
 * @param late executions that arrived after one of the same workflow with a higher fencing token
 * @param faults descriptions of at most {@value #MAX_FAULTS} violations
 * @param faultCount the total number of violations
 */
record Reconciliation(
    int workflows,
    long checkpoints,
    long effects,
    long repeated,
    int unknown,
    int takenOver,
    long late,
    List<String> faults,
    int faultCount) {
  /** The maximum number of violations that are described. */
  static final int MAX_FAULTS = 20;

  /** Compares the reports with the ledger. */
  static Reconciliation of(
      Errand.Request request, List<ClientReport> reports, List<ServiceCall> ledger) {
    return new Checker(request).check(reports, ledger);
  }

  private static final class Checker {
    private static final Comparator<ServiceCall> BY_TOKEN =
        Comparator.comparingLong(ServiceCall::term);

    private final Errand.Request request;
    private final List<String> faults = new ArrayList<>();
    private int faultCount;
    private long repeated;
    private int unknown;
    private int takenOver;
    private long late;

    Checker(Errand.Request request) {
      this.request = request;
    }

    Reconciliation check(List<ClientReport> reports, List<ServiceCall> ledger) {
      Map<String, List<ServiceCall>> calls = new HashMap<>();
      for (ServiceCall call : ledger) {
        calls.computeIfAbsent(call.workflow(), any -> new ArrayList<>()).add(call);
      }
      long checkpoints = 0;
      for (ClientReport report : reports) {
        check(report, calls.getOrDefault(report.workflow(), List.of()));
        checkpoints += report.journal().size();
        calls.remove(report.workflow());
      }
      calls.keySet().stream()
          .sorted()
          .forEach(workflow -> fault(workflow, "executed a side effect, but was never started"));
      return new Reconciliation(
          reports.size(),
          checkpoints,
          ledger.size(),
          repeated,
          unknown,
          takenOver,
          late,
          List.copyOf(faults),
          faultCount);
    }

    private void check(ClientReport report, List<ServiceCall> callsByArrival) {
      String workflow = report.workflow();
      Map<String, List<ServiceCall>> calls =
          callsByArrival.stream().collect(Collectors.groupingBy(ServiceCall::step));
      checkOneNodePerToken(workflow, callsByArrival);
      checkStepOrder(workflow, callsByArrival, calls);
      Errand.Answer answer = report.answer();
      if (answer == null) {
        fault(workflow, "was accepted, and did not complete: " + report.failure());
        return;
      }
      if (answer.steps() != request.steps()) {
        fault(workflow, "reports " + answer.steps() + " completed steps of " + request.steps());
      }
      List<Integer> sent = IntStream.rangeClosed(1, request.signals()).boxed().toList();
      if (!answer.numbers().equals(sent)) {
        fault(workflow, "was sent the signals " + sent + " and received " + answer.numbers());
      }
      for (int step = 1; step <= request.steps(); step++) {
        checkAtLeastOnce(
            workflow, Errand.step(step), calls.getOrDefault(Errand.step(step), List.of()));
      }
      checkAtMostOnce(workflow, answer.onceKnown(), calls.getOrDefault(Errand.ONCE, List.of()));
      checkJournal(report);
    }

    private void checkOneNodePerToken(String workflow, List<ServiceCall> callsByArrival) {
      Map<Long, Set<String>> nodes = new TreeMap<>();
      long highest = Long.MIN_VALUE;
      for (ServiceCall call : callsByArrival) {
        nodes.computeIfAbsent(call.term(), any -> new TreeSet<>()).add(call.node());
        late += call.term() < highest ? 1 : 0;
        highest = Math.max(highest, call.term());
      }
      nodes.forEach((token, users) -> {
        if (users.size() > 1) {
          fault(
              workflow,
              "the nodes " + users + " ran its effects with the same fencing token, " + token);
        }
      });
      takenOver += callsByArrival.stream().map(ServiceCall::node).distinct().count() > 1 ? 1 : 0;
    }

    /**
     * Checks that each step starts after the previous one has committed, and that no later owner
     * repeats a committed step.
     */
    private void checkStepOrder(
        String workflow, List<ServiceCall> callsByArrival, Map<String, List<ServiceCall>> calls) {
      for (int step = 1; step <= request.steps(); step++) {
        List<ServiceCall> stepCalls = calls.get(Errand.step(step));
        List<ServiceCall> nextStepCalls =
            calls.get(step < request.steps() ? Errand.step(step + 1) : Errand.ONCE);
        if (stepCalls == null || nextStepCalls == null) {
          continue;
        }
        if (callsByArrival.indexOf(nextStepCalls.getFirst())
            < callsByArrival.indexOf(stepCalls.getFirst())) {
          fault(
              workflow,
              describe(nextStepCalls.getFirst())
                  + " arrived before "
                  + describe(stepCalls.getFirst()));
        }
        ServiceCall highest = Collections.max(stepCalls, BY_TOKEN);
        ServiceCall lowest = Collections.min(nextStepCalls, BY_TOKEN);
        if (lowest.term() < highest.term()) {
          fault(
              workflow,
              "its fencing token fell from " + describe(highest) + " to " + describe(lowest));
        }
      }
    }

    private static String describe(ServiceCall call) {
      return call.step() + " (on " + call.node() + ", token " + call.term() + ")";
    }

    private void checkAtLeastOnce(String workflow, String step, List<ServiceCall> calls) {
      if (calls.isEmpty()) {
        fault(workflow, step + " was reported as completed, but is not in the ledger");
        return;
      }
      repeated += calls.size() - 1;
      Set<String> keys = new HashSet<>();
      calls.forEach(call -> keys.add(call.idempotencyKey()));
      if (keys.size() > 1) {
        fault(workflow, step + " was repeated with another idempotency key: " + keys);
      }
    }

    private void checkAtMostOnce(String workflow, boolean outcomeKnown, List<ServiceCall> calls) {
      if (calls.size() > 1) {
        fault(workflow, "an at-most-once side effect ran " + calls.size() + " times: " + calls);
      }
      if (outcomeKnown && calls.isEmpty()) {
        fault(
            workflow,
            "an at-most-once side effect was reported as completed, but is not in the ledger");
      }
      unknown += outcomeKnown ? 0 : 1;
    }

    /** Checks that the journal has no gap, and records each side effect exactly once. */
    private void checkJournal(ClientReport report) {
      long next = 1;
      Map<String, Integer> effects = new HashMap<>();
      for (HistoryEntry entry : report.journal()) {
        if (entry.position() != next++) {
          fault(report.workflow(), "position " + (next - 1) + " of its journal is missing");
          return;
        }
        if (entry.name().startsWith("step-") || entry.name().equals(Errand.ONCE)) {
          effects.merge(entry.name(), 1, Integer::sum);
        }
      }
      boolean once =
          effects.size() == request.steps() + 1
              && effects.values().stream().allMatch(count -> count == 1);
      if (!once) {
        fault(
            report.workflow(),
            "its journal should contain each side effect's outcome once, but contains " + effects);
      }
    }

    private void fault(String workflow, String what) {
      faultCount++;
      if (faults.size() < MAX_FAULTS) {
        faults.add(workflow + ": " + what);
      }
    }
  }
}
