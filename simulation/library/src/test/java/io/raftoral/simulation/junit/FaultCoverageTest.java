package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A fault that a test asks for really happens, and a correct workflow survives it. */
class FaultCoverageTest {
  @DistributedWorkflow
  public static class Plan {
    private final List<String> charges;
    private String receipt = "";

    public Plan(List<String> charges) {
      this.charges = charges;
    }

    public String run(int instalments) {
      for (int i = 0; i < instalments; i++) {
        charge("instalment " + i);
      }
      Workflow.sleep(Duration.ofDays(2));
      return receipt;
    }

    @Update
    public String upgrade(boolean dated) {
      receipt = charge("upgrade") + (dated ? Workflow.now() : "");
      return "upgraded";
    }

    @SideEffect(timeout = "1h")
    String charge(String what) {
      charges.add(Workflow.operationKey());
      return what;
    }
  }

  private final List<String> charges = new ArrayList<>();

  @RegisterExtension final SimulatedCluster cluster = builder(3).build();

  private SimulatedCluster.Builder builder(int nodes) {
    return SimulatedCluster.of(nodes).register(Plan.class, charges).reset(charges::clear);
  }

  private static void upgrade(RaftoralClient client, boolean dated) {
    assertThat(client.handle("p").update("upgrade", "u1", String.class, dated))
        .isEqualTo("upgraded");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDoubleChargeInAnUpdateHandlerIsFound(boolean later) {
    EveryStep<?, ?> steps =
        cluster
            .everyStepOf(Plan::run, "p", 0)
            .withCheck(_ -> assertThat(charges).as("the ledger").hasSize(1));
    EveryStep<?, ?> test =
        later
            ? steps.withRequestsAfter(Duration.ofDays(1), client -> upgrade(client, false))
            : steps.withRequests(client -> upgrade(client, false));
    assertThatThrownBy(() -> test.survives(Disaster.LEADER_CRASH))
        .hasMessageContainingAll("during an update", "the ledger");
  }

  @ParameterizedTest
  @EnumSource(
      value = Disaster.class,
      names = {"LEADER_CRASH", "COLD_RESTART"})
  @Tag("long")
  void anUpdateHandlerMayReadTheClock(Disaster disaster) {
    cluster
        .everyStepOf(Plan::run, "p", 0)
        .withRequests(client -> upgrade(client, true))
        .withCheck(_ -> assertThat(Set.copyOf(charges)).hasSize(1))
        .survives(disaster);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4, 5})
  @Tag("long")
  void aFollowerTakesOverFromASnapshot(int nodes) {
    try (VirtualCluster own = builder(nodes).open()) {
      own.everyStepOf(Plan::run, "p", 1)
          .withRequests(client -> upgrade(client, false))
          .withCheck(_ -> assertThat(Set.copyOf(charges)).hasSize(2))
          .survives(Disaster.SNAPSHOT_CATCH_UP);
    }
  }

  @ParameterizedTest
  @CsvSource({"sleep, false", "sleep, true", "signal, false", "call, false"})
  @Tag("long")
  void aDoubleChargeAfterALongWaitIsFound(String wait, boolean everyNode) {
    Duration time = Duration.ofMinutes(1);
    var type =
        WorkflowType.of(
            "late",
            1,
            String.class,
            Boolean.class,
            (context, _) -> {
              switch (wait) {
                case "sleep" -> context.sleep(time);
                case "signal" -> context.receive("go", String.class);
                default ->
                    context
                        .sideEffect(
                            "slow", String.class, _ -> SimulatedCall.taking(time).call(() -> ""))
                        .withTimeout(time.multipliedBy(2))
                        .call();
              }
              return context
                  .sideEffect("charge", Boolean.class, _ -> charges.add(""))
                  .withTimeout(Duration.ofHours(1))
                  .call();
            });
    try (VirtualCluster own =
        builder(3).register(type).owners(everyNode ? Owners.EVERY_NODE : Owners.LEADER).open()) {
      var steps =
          own.everyStepOf(type, "p", "")
              .withCheck(_ -> assertThat(charges).as("the ledger").hasSize(1));
      var test =
          wait.equals("signal")
              ? steps.withRequestsAfter(time, client -> client.handle("p").signal("go", ""))
              : steps;
      assertThatThrownBy(() -> test.survives(Disaster.LEADER_CRASH))
          .hasMessageContaining("the ledger");
    }
  }

  @Test
  void anIsolatedIdleLeaderIsReplaced() {
    cluster.start(Plan::run, "p", 0);
    cluster.advance(Duration.ofMinutes(1));
    String isolated = cluster.leader();
    cluster.partition(isolated);
    cluster.advance(Duration.ofSeconds(10));
    assertThat(cluster.leader()).isNotEqualTo(isolated);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void aLongOutageIsSkipped(boolean losesQuorum) {
    var run = cluster.start(Plan::run, "p", 1);
    cluster.advance(Duration.ofMinutes(1));
    cluster.partition(cluster.leader());
    if (losesQuorum) {
      cluster.nodes().forEach(cluster::partition);
      cluster.killLeader();
    }
    cluster.advance(Duration.ofHours(1));
    assertThat(Duration.ofNanos(cluster.session().control().nowNanos()))
        .isLessThan(Duration.ofMinutes(2));
    cluster.heal();
    assertThat(run.result()).isEmpty();
    assertThat(charges).hasSize(1);
  }

  @Test
  @Tag("long")
  void everyStepOfAFollowerIsRepeatedWithASeedThatStallsTheLeader() {
    Set<Integer> repeated = new HashSet<>();
    try (VirtualCluster own = builder(3).seed(7).owners(Owners.EVERY_NODE).open()) {
      assertThat(own.owner("p1")).isNotEqualTo(own.leader());
      own.everyStepOf(Plan::run, "p1", 2)
          .withCheck(_ ->
              IntStream.range(1, charges.size())
                  .filter(i -> charges.get(i).equals(charges.get(i - 1)))
                  .forEach(repeated::add))
          .survives(Disaster.LEADER_CRASH);
    }
    assertThat(repeated).containsOnly(1, 2);
  }
}
