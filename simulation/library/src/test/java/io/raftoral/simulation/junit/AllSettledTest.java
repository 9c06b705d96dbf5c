package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AllSettledTest {
  /** Bills accounts. Negative ones are declined, 0 is invalid, and 13 hits a bug. */
  @DistributedWorkflow
  public static class Nightly {
    public List<String> run(List<Integer> accounts, int atOnce) {
      var settled =
          atOnce == 0
              ? Workflow.allSettled(accounts, this::bill)
              : Workflow.allSettled(accounts, atOnce, this::bill);
      return settled.stream()
          .map(each ->
              each.input()
                  + ": "
                  + Optional.ofNullable(each.failure())
                      .map(Exception::getMessage)
                      .orElse("" + each.result()))
          .toList();
    }

    private int bill(int account) {
      if (account == 0) {
        throw new IllegalArgumentException("invalid");
      }
      Workflow.sleep(Duration.ofHours(Math.abs(account)));
      return charge(account) / (account == 13 ? account - 13 : 1);
    }

    @SideEffect(timeout = "10s", notOn = ArithmeticException.class)
    private int charge(int account) {
      if (account < 0) {
        throw new ArithmeticException("declined");
      }
      return 100 * account;
    }
  }

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(Nightly.class).build();

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  @Tag("long")
  void aFailureStopsNoOtherTaskWheneverTheLeaderDies(int atOnce) {
    cluster
        .everyStepOf(Nightly::run, "n", List.of(2, -1, 0, 3), atOnce)
        .withCheck(run ->
            assertThat(run.result())
                .isEqualTo("[\"2: 200\",\"-1: declined\",\"0: invalid\",\"3: 300\"]"))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void aCancellationIsNotATasksFailure() {
    var run = cluster.start(Nightly::run, "n", List.of(1, 5, 6), 2);
    cluster.advance(Duration.ofHours(2));
    run.cancel("stop");

    assertThatThrownBy(run::result)
        .isInstanceOfSatisfying(
            WorkflowFailedException.class,
            e -> assertThat(e.status()).isEqualTo(RunStatus.CANCELLED));
  }

  @Test
  void aBugInTheWorkflowCodeIsNotATasksFailure() {
    assertThatThrownBy(() ->
            VirtualCluster.of(1)
                .register(Nightly.class)
                .run(other -> other.start(Nightly::run, "n", List.of(1, 13), 0).result()))
        .hasStackTraceContaining("ArithmeticException");
  }

  @DistributedWorkflow(suspendOn = IllegalStateException.class)
  public static class Fan {
    public List<Boolean> run(boolean isListed) {
      var settled = Workflow.allSettled(List.of(1, 2, 3), each -> item(each, isListed));
      Workflow.sleep(Duration.ofHours(1));
      return settled.stream().map(Workflow.Settled::failed).toList();
    }

    private int item(int number, boolean isListed) {
      Workflow.sleep(Duration.ofSeconds(number));
      if (number == 2) {
        throw isListed ? new IllegalStateException("bug") : new NullPointerException("bug");
      }
      return number;
    }
  }

  @ParameterizedTest
  @CsvSource({"LEADER, true", "EVERY_NODE, true", "LEADER, false", "EVERY_NODE, false"})
  void aBugBlocksTheRunAndFailsOnlyItsTaskOnceItIsLetThrough(Owners owners, boolean isListed) {
    try (VirtualCluster other = VirtualCluster.of(3).owners(owners).register(Fan.class).open()) {
      other.allowBugs("f");
      var run = other.start(Fan::run, "f", isListed);
      other.advance(Duration.ofHours(2));
      assertThat(other.describe("f").summary().status()).isEqualTo(RunStatus.RUNNING);

      other.client().failStep("f", "#code");
      other.advance(Duration.ofMinutes(1));
      other.restart(other.killOwner("f"));

      assertThat(run.result()).containsExactly(false, true, false);
    }
  }
}
