package io.raftoral.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.orders.Order;
import io.raftoral.examples.orders.OrderReceipt;
import io.raftoral.examples.orders.OrderStatus;
import org.junit.jupiter.api.Test;

class VerdictTest {
  private final EvidenceFixture fixture = new EvidenceFixture();

  @Test
  void aGoodRunIsOk() {
    Verdict verdict = Verdict.of(fixture.evidence());

    assertThat(verdict.problems()).isEmpty();
    assertThat(verdict.ok()).isTrue();
    assertThat(verdict.total("charge-payment")).isEqualTo(new Verdict.Calls(2, 3));
  }

  @Test
  void aWrongOutcomeIsDetected() {
    fixture.ends.put(
        "A",
        new OrderOutcome.Receipt(new OrderReceipt("A", OrderStatus.CANCELLED, null, null, "")));

    assertThat(problemsOfFirstOrder()).isEqualTo("ended as cancelled, not as shipped");
  }

  @Test
  void anUnknownOrderIsDetected() {
    fixture.ends.remove("A");

    assertThat(problemsOfFirstOrder()).isEqualTo("no outcome was recorded");
  }

  @Test
  void anOrderWithAProblemIsDetected() {
    fixture.ends.put("A", new OrderOutcome.Problem("no end in time"));

    assertThat(problemsOfFirstOrder()).isEqualTo("no end in time");
  }

  @Test
  void anEffectThatCountedTwiceIsDetected() {
    fixture.call("A", "ship-parcel", "another key", "n2", 3, 650);

    assertThat(problemsOfFirstOrder()).isEqualTo("ship-parcel took effect twice instead of once");
  }

  @Test
  void anEffectThatIsMissingIsDetected() {
    fixture.calls.removeIf(entry -> entry.call().step().equals("ship-parcel"));

    assertThat(problemsOfFirstOrder()).isEqualTo("ship-parcel took effect never instead of once");
  }

  @Test
  void aCallByAFormerOwnerIsDetected() {
    fixture.call("A", "ship-parcel", "A/5", "n1", 2, 630);

    assertThat(Verdict.of(fixture.evidence()).stray())
        .containsExactly(
            "ship-parcel of demo/A ran on n1 with token 2, when n2 had taken over with token 3");
  }

  @Test
  void twoOwnersWithOneTokenAreDetected() {
    fixture.call("A", "ship-parcel", "A/5", "n3", 3, 640);

    assertThat(Verdict.of(fixture.evidence()).stray())
        .containsExactly(
            "ship-parcel of demo/A ran on n3 with token 3, when n2 had taken over with token 3");
  }

  @Test
  void anOrderMayGoBackToItsFirstOwner() {
    fixture.call("A", "ship-parcel", "A/5", "n1", 4, 640);

    assertThat(Verdict.of(fixture.evidence()).stray()).isEmpty();
  }

  @Test
  void lostCheckpointsAreDetected() {
    fixture.lost.add("checkpoint 3 of demo/A was committed in term 2 and is lost");

    assertThat(Verdict.of(fixture.evidence()).ok()).isFalse();
  }

  @Test
  void differingStatesAreDetected() {
    fixture.statuses.set(2, EvidenceFixture.status("n3", 10, "ffff"));

    assertThat(Verdict.of(fixture.evidence()).problems())
        .containsExactly(
            "the replicated states differ: n1 has abcd at index 10, n2 has abcd at index 10, n3 has ffff at index 10");
  }

  @Test
  void equalDigestsAtDifferentIndexesDoNotPass() {
    fixture.statuses.set(2, EvidenceFixture.status("n3", 9, "abcd"));

    assertThat(Verdict.of(fixture.evidence()).ok()).isFalse();
  }

  @Test
  void anUnresponsiveNodeIsDetected() {
    fixture.statuses.set(0, EvidenceFixture.unreachable("n1"));

    assertThat(Verdict.of(fixture.evidence()).problems())
        .containsExactly("at the end, n1 did not respond");
  }

  @Test
  void aMissingFailoverAndRestartAreDetected() {
    fixture.failoverMs = -1;
    fixture.restarted = false;

    assertThat(Verdict.of(fixture.evidence()).problems())
        .containsExactly(
            "none of n1's workflows resumed after it was killed",
            "n1 did not catch up after its restart");
  }

  @Test
  void aProblemReportedByANodeFailsTheVerdict() {
    fixture.problems.add("demo/B is blocked on n3: diverged");

    assertThat(Verdict.of(fixture.evidence()).ok()).isFalse();
  }

  private String problemsOfFirstOrder() {
    Verdict verdict = Verdict.of(fixture.evidence());
    assertThat(verdict.ok()).isFalse();
    assertThat(verdict.problems()).isEmpty();
    assertThat(verdict.rows().getFirst().order()).extracting(Order::id).isEqualTo("A");
    return String.join("; ", verdict.rows().getFirst().problems());
  }
}
