package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workload.PermitHolderModel.Moment;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link PermitHolderModel}. A queue permit is <i>prompt</i> if it was granted within 100 ms
 * of its holder's last heartbeat, and <i>late</i> otherwise.
 */
class PermitHolderModelTest {
  private static final long KEPT_FOR_MS = 10_000;
  private static final long PROMPT = 1;
  private static final long LATE = 2;
  private static final long WAITING = 3;

  private final List<String> violations = new ArrayList<>();
  private final PermitHolderModel model =
      new PermitHolderModel(
          (invariant, node, expected, actual) -> violations.add(expected), "process");

  @BeforeEach
  void grantTwoOfThreePermits() {
    model.onHeartbeat(at(1_000));
    List.of(PROMPT, LATE, WAITING).forEach(model::onRequested);
    model.onGranted(PROMPT, at(1_100));
    model.onGranted(LATE, at(1_101));
  }

  private static Moment at(long ms) {
    return new Moment(ms, ms);
  }

  /** Asserts that no rule was violated so far, and that the step violates exactly this one. */
  private void assertViolates(String rule, Runnable step) {
    assertThat(violations).isEmpty();
    step.run();
    assertThat(violations).hasSize(1);
    assertThat(violations.removeFirst()).contains(rule);
  }

  @Test
  void aLatePermitBecomesUsableAndIsRetainedAfterAHeartbeat() {
    assertThat(model.usable()).isEqualTo(1);
    model.onHeartbeat(at(1_200));
    assertThat(model.usable()).isEqualTo(2);
    assertViolates("to lose nothing", () -> model.onRevoked(List.of(LATE), 5_000, KEPT_FOR_MS));
  }

  @Test
  void aLatePermitIsRetainedForTwoSeconds() {
    assertViolates("to lose nothing", () -> model.onRevoked(List.of(LATE), 3_100, KEPT_FOR_MS));
  }

  @Test
  void queuePositionsAreRevokedWithLatePermits() {
    assertViolates("and queue positions", () -> model.onRevoked(List.of(LATE), 3_101, KEPT_FOR_MS));
  }

  @Test
  void aPromptPermitIsNotRevokedWithLateOnes() {
    assertViolates(
        "to be kept", () -> model.onRevoked(List.of(PROMPT, LATE, WAITING), 15_999, KEPT_FOR_MS));
  }

  @Test
  void aPromptPermitIsRevokedAfterOneAndAHalfTimeouts() {
    model.onRevoked(List.of(LATE, WAITING), 3_101, KEPT_FOR_MS);
    model.checkOverdue(16_000, 0, KEPT_FOR_MS);
    assertViolates(
        "permits of an unresponsive process", () -> model.checkOverdue(18_000, 0, KEPT_FOR_MS));
    model.onRevoked(List.of(PROMPT), 16_000, KEPT_FOR_MS);
    assertThat(violations).isEmpty();
  }

  @Test
  void aNewLeaderGetsTwoMoreSecondsToRevokeALatePermit() {
    model.checkOverdue(5_000, 3_000, KEPT_FOR_MS);
    assertViolates("free after two seconds", () -> model.checkOverdue(5_000, 0, KEPT_FOR_MS));
  }
}
