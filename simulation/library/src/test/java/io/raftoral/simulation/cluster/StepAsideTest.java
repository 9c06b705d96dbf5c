package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.Roster;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Drains a leader that owns all workflows, or slows it down. Each run has one effect of a given
 * length.
 */
class StepAsideTest {
  private static final WorkflowType<Long, String> CHARGE =
      WorkflowType.of(
          "charge",
          1,
          Long.class,
          String.class,
          (context, ms) ->
              context
                  .sideEffect(
                      "charge",
                      String.class,
                      call -> {
                        Objects.requireNonNull(SimRuntime.ofEffect()).sleep(ms * 1_000_000);
                        return call.node();
                      })
                  .withTimeout(Duration.ofHours(1))
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .call());

  private final List<String> mailed = new ArrayList<>();
  private final WorkflowType<Long, String> mail =
      WorkflowType.of(
          "mail",
          1,
          Long.class,
          String.class,
          (context, ms) ->
              context
                  .sideEffect(
                      "mail",
                      String.class,
                      call -> {
                        mailed.add(call.workflowId());
                        Objects.requireNonNull(SimRuntime.ofEffect()).sleep(ms * 1_000_000);
                        return call.node();
                      })
                  .withTimeout(Duration.ofHours(1))
                  .call());

  private final RestorableCluster cluster = new RestorableCluster(1, false, CHARGE, mail).start();
  private final int drained = cluster.leader();

  @BeforeEach
  void startProbes() {
    IntStream.rangeClosed(1, 3).forEach(node -> cluster.engine(node).startProbes());
    cluster.run(2_000);
  }

  private void drain() {
    Roster roster =
        Roster.NONE.with(
            new Roster.Node(drained, "n" + drained, "", Roster.Standing.VOTER).withDrained(true));
    cluster.engine(drained).ownership().slowNodes().setRoster(roster);
  }

  private RunStatus status(String id) {
    return Objects.requireNonNull(cluster.engine(cluster.leader()).views().describe(id))
        .summary()
        .status();
  }

  @Test
  void aLongEffectPostponesTheTransferAndOthersResumeMeanwhile() {
    cluster.client.start(CHARGE, "long", 20_000L);
    cluster.run(1_000);
    drain();
    cluster.run(1_000);
    cluster.client.start(CHARGE, "short", 1L);
    cluster.run(5_000);
    assertThat(status("short")).isEqualTo(RunStatus.RUNNING);
    cluster.run(7_000);
    assertThat(status("short")).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.leader()).isEqualTo(drained);
    cluster.run(52_000);
    assertThat(status("long")).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.leader()).isNotEqualTo(drained);
  }

  @Test
  void aSlowLeaderStaysRatherThanInterruptAStep() {
    for (int node = 1; node <= 3; node++) {
      cluster.engine(node).setAvoidSlowNodes(true);
      cluster.announce(node);
    }
    cluster.run(61_000);
    cluster.client.start(mail, "long", 50_000L);
    cluster.control.slowDisk(drained, 1_200);
    for (int second = 0; second < 100 && cluster.leader() == drained; second++) {
      cluster.client.start(mail, "short-" + second, 300L);
      cluster.run(1_000);
      if (second == 40) {
        assertThat(cluster.engine(drained).ownership().slowNodes().isAvoidedAsLeader(drained))
            .isTrue();
      }
    }
    cluster.run(3_000);

    assertThat(cluster.leader()).isNotEqualTo(drained);
    assertThat(status("long")).isEqualTo(RunStatus.COMPLETED);
    assertThat(mailed).hasSizeGreaterThan(50).doesNotHaveDuplicates();
  }

  @Test
  void aDrainedLeaderInterruptsOnlyTheRepeatableStepsThatOutlastItsWait() {
    cluster.client.start(mail, "long", 600_000L);
    cluster.client.start(mail, "short", 5_000L);
    drain();
    cluster.run(12_000);

    assertThat(cluster.leader()).isNotEqualTo(drained);
    assertThat(mailed).containsExactlyInAnyOrder("long", "short", "long");
  }

  @Test
  void effectsResumeIfTheChosenSuccessorHasJustDied() {
    cluster.control.kill((int) cluster.engine(drained).ownership().slowNodes().successor());
    drain();
    cluster.run(5_000);
    cluster.client.start(CHARGE, "short", 1L);
    cluster.run(3_000);
    assertThat(status("short")).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.leader()).isNotEqualTo(drained);
  }
}
