package io.raftoral.cli.storm;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.load.Errand;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.workflow.HistoryEntry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that {@link Reconciliation}, the final check of the chaos test, detects a violation of each
 * guarantee.
 */
class ReconciliationTest {
  private static final Errand.Request REQUEST = new Errand.Request(2, 1, 2);
  private static final Errand.Answer ANSWER = new Errand.Answer(2, true, List.of(1, 2));

  private final List<ServiceCall> ledger =
      new ArrayList<>(List.of(call("step-1", "1"), call("step-2", "2"), call("once", "3")));
  private final List<HistoryEntry> journal =
      new ArrayList<>(
          List.of(entry(1, "step-1"), entry(2, "step-2"), entry(3, "once"), entry(4, "")));

  private static ServiceCall call(String step, String key) {
    return new ServiceCall("w", step, 1, key, 1, "n1");
  }

  private static ServiceCall call(String step, String node, long token) {
    return new ServiceCall("w", step, 1, step, token, node);
  }

  private void setLedgerCalls(ServiceCall... calls) {
    ledger.clear();
    ledger.addAll(List.of(calls));
  }

  private static HistoryEntry entry(long position, String name) {
    return new HistoryEntry("", position, Instant.EPOCH, "effect", name, "", 1, "", "");
  }

  private Reconciliation result(Errand.Answer answer) {
    return Reconciliation.of(
        REQUEST, List.of(new ClientReport("w", answer, null, journal)), ledger);
  }

  private void assertFault(Errand.Answer answer, String text) {
    assertThat(result(answer).faults()).singleElement().asString().startsWith("w: ").contains(text);
  }

  @Test
  void aCorrectHistoryPasses() {
    ledger.add(call("step-1", "1"));

    assertThat(result(ANSWER)).isEqualTo(new Reconciliation(1, 4, 4, 1, 0, 0, 0, List.of(), 0));
  }

  @Test
  void aWorkflowMayGoToAnotherNodeAndComeBackWithHigherTokens() {
    setLedgerCalls(
        call("step-1", "n1", 1),
        call("step-1", "n2", 2),
        call("step-2", "n2", 3),
        call("once", "n1", 4));

    assertThat(result(ANSWER)).isEqualTo(new Reconciliation(1, 4, 4, 1, 0, 1, 0, List.of(), 0));
  }

  @Test
  void lateCallsFromFormerOwnersAreCountedButAllowed() {
    setLedgerCalls(
        call("step-1", "n3", 3),
        call("step-2", "n3", 3),
        call("step-1", "n1", 1),
        call("step-1", "n2", 2),
        call("once", "n3", 3));

    assertThat(result(ANSWER)).isEqualTo(new Reconciliation(1, 4, 5, 2, 0, 1, 2, List.of(), 0));
  }

  @Test
  void twoNodesWithOneTokenAreDetected() {
    setLedgerCalls(call("step-1", "n1", 7), call("step-2", "n2", 7), call("once", "n2", 8));
    assertFault(ANSWER, "the nodes [n1, n2] ran its effects with the same fencing token, 7");
  }

  @Test
  void aFormerOwnerThatStartsTheNextStepIsDetected() {
    setLedgerCalls(
        call("step-1", "n1", 1),
        call("step-1", "n2", 2),
        call("step-2", "n2", 2),
        call("step-2", "n1", 1),
        call("once", "n2", 2));
    assertFault(ANSWER, "token fell from step-1 (on n2, token 2) to step-2 (on n1, token 1)");
  }

  @Test
  void aDecreasingFencingTokenOnOneNodeIsDetected() {
    setLedgerCalls(call("step-1", "n1", 2), call("step-2", "n1", 2), call("once", "n1", 1));
    assertFault(ANSWER, "token fell from step-2 (on n1, token 2) to once (on n1, token 1)");
  }

  @Test
  void consecutiveStepsThatOverlapOnTwoNodesAreDetected() {
    setLedgerCalls(call("step-2", "n2", 2), call("step-1", "n1", 1), call("once", "n2", 2));
    assertFault(ANSWER, "step-2 (on n2, token 2) arrived before step-1 (on n1, token 1)");
  }

  @Test
  void tokensOfDifferentWorkflowsAreNotCompared() {
    List<ServiceCall> others =
        ledger.stream()
            .map(call -> new ServiceCall("v", call.step(), 1, call.step(), 1, "n2"))
            .toList();
    setLedgerCalls(call("step-1", "n1", 1), call("step-2", "n1", 5), call("once", "n1", 5));
    ledger.addAll(others);
    List<ClientReport> reports =
        List.of(
            new ClientReport("w", ANSWER, null, journal),
            new ClientReport("v", ANSWER, null, journal));

    assertThat(Reconciliation.of(REQUEST, reports, ledger))
        .isEqualTo(new Reconciliation(2, 8, 6, 0, 0, 0, 0, List.of(), 0));
  }

  @Test
  void anEffectThatNeverHappenedIsDetected() {
    ledger.removeFirst();
    assertFault(ANSWER, "step-1 was reported as completed, but is not in the ledger");
  }

  @Test
  void aRepetitionWithAnotherKeyIsDetected() {
    ledger.add(call("step-1", "9"));
    assertFault(ANSWER, "another idempotency key");
  }

  @Test
  void aRepeatedAtMostOnceEffectIsDetected() {
    ledger.add(call("once", "3"));
    assertFault(ANSWER, "ran 2 times");
  }

  @Test
  void aRecordedEffectThatNeverRanIsDetected() {
    ledger.removeLast();
    assertFault(
        ANSWER, "at-most-once side effect was reported as completed, but is not in the ledger");
    assertThat(result(new Errand.Answer(2, false, List.of(1, 2))).faults())
        .as("the outcome was reported as unknown")
        .isEmpty();
  }

  @Test
  void lostDuplicatedOrReorderedSignalsAreDetected() {
    assertFault(new Errand.Answer(2, true, List.of(1)), "received [1]");
    assertFault(new Errand.Answer(2, true, List.of(1, 1)), "received [1, 1]");
    assertFault(new Errand.Answer(2, true, List.of(2, 1)), "received [2, 1]");
  }

  @Test
  void aMissingOrDuplicatedCheckpointIsDetected() {
    HistoryEntry second = journal.remove(1);
    assertFault(ANSWER, "position 2 of its journal is missing");
    journal.add(1, entry(second.position(), "step-1"));
    assertFault(ANSWER, "each side effect's outcome once");
  }

  @Test
  void aWorkflowThatWasAcceptedAndDidNotCompleteIsDetected() {
    Reconciliation result =
        Reconciliation.of(REQUEST, List.of(new ClientReport("w", null, "lost", journal)), ledger);
    assertThat(result.faults()).containsExactly("w: was accepted, and did not complete: lost");
  }

  @Test
  void aWorkflowThatNobodyStartedIsDetected() {
    Reconciliation result = Reconciliation.of(REQUEST, List.of(), ledger);
    assertThat(result.faults()).containsExactly("w: executed a side effect, but was never started");
  }
}
