package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The steps of stored edition 1 and 2 runs keep their rules after an upgrade and a failover,
 * although the upgraded code declares no edition.
 */
class StoredStepsTest {
  private final Bank bank = new Bank();

  /** A service that declines the first attempt of a charge. */
  static final class Bank {
    final List<String> steps = new ArrayList<>();
    final List<String> plainCalls = new ArrayList<>();
    final List<EffectContext> charges = new ArrayList<>();

    /** The cluster's service, which can keep a charge in flight. */
    final List<World> world = new ArrayList<>();

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 2, backoff = "10ms"))
    String book(String what) throws InterruptedException {
      if (!Workflow.isEffect()) {
        plainCalls.add(what);
      } else if (what.equals("charge")) {
        charge(Workflow.effect());
        world.getFirst().call(Workflow.effect());
      } else {
        steps.add(what);
      }
      return what;
    }

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 1))
    String rate() {
      return "service";
    }

    void note(String step) {
      steps.add(step);
    }

    String charge(EffectContext call) {
      charges.add(call);
      if (call.attempt() == 1) {
        throw new Declined("no funds");
      }
      return "paid";
    }
  }

  @DistributedWorkflow(name = "w")
  static class Order {
    private final Bank bank;

    Order(Bank bank) {
      this.bank = bank;
    }

    public String run(String input) throws InterruptedException {
      bank.book("reserve");
      bank.book(Workflow.receive("pay", String.class));
      return bank.book(Workflow.receive("end", String.class));
    }
  }

  private static void upgradeAndFailOver(RacingCluster cluster, WorkflowType<?, ?> type) {
    cluster.deployed.deploy(type);
    Scenarios.make(Scenarios.Trouble.LEADER_CRASHES, cluster.nodes);
  }

  /** The attempt in flight is the second, whose key depends on the rules. */
  private void assertCallsStaySteps(UnaryOperator<WorkflowType<?, ?>> stored) {
    WorkflowType<?, ?> order = WorkflowType.of(Order.class, bank);
    RacingCluster cluster = RacingCluster.running(stored.apply(order));
    bank.world.add(cluster.nodes.world);
    cluster.nodes.world.block();
    cluster.signal("pay", "charge");
    cluster.nodes.advance(100);
    assertThat(bank.charges).map(EffectContext::attempt).containsExactly(1, 2);
    EffectContext inFlight = bank.charges.getLast();
    bank.charges.clear();

    upgradeAndFailOver(cluster, order);
    cluster.nodes.world.unblock();
    cluster.signal("end", "ship");
    cluster.assertResult("ship");

    assertThat(bank.charges)
        .as("the call in flight, repeated by the three upgraded nodes and after the failover")
        .hasSize(4)
        .map(EffectContext::idempotencyKey)
        .containsOnly(inFlight.idempotencyKey());
    assertThat(bank.steps).containsExactly("reserve", "ship");
    assertThat(bank.plainCalls).isEmpty();
  }

  @Test
  void serviceCallsStayStepsInAStoredEdition2Run() {
    assertCallsStaySteps(order -> order.withOldRules(OldRules.EDITION_2));
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_1"})
  @Tag("long")
  void serviceCallsStayStepsInAStoredEdition1RunThatHasRecordedOne(Rules rules) {

    assertCallsStaySteps(order -> order.withOldRules(rules.stored()).withEdition(3));
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_1"})
  void serviceCallsStayPlainInAStoredEdition1RunThatHasRecordedNone(Rules rules) {
    WorkflowType<?, ?> order = WorkflowType.of(Order.class, bank);
    RacingCluster cluster = RacingCluster.running(order.withOldRules(rules.stored()));
    upgradeAndFailOver(cluster, order);

    cluster.signal("pay", "charge");
    cluster.signal("end", "ship");
    cluster.assertResult("ship");

    assertThat(bank.plainCalls).filteredOn("charge"::equals).as("once on each node").hasSize(3);
    assertThat(bank.steps).isEmpty();
    assertThat(cluster.run().journal())
        .map(RunDescription.Checkpoint::kind)
        .containsExactly("signal", "signal", "completed");
    assertThat(cluster.warnings("w"))
        .map(RunWarning::message)
        .anyMatch(message -> message.contains("belongs to a service"));
  }

  @DistributedWorkflow(name = "w")
  static class WithinCompute {
    private final Bank bank;

    WithinCompute(Bank bank) {
      this.bank = bank;
    }

    public String run(String input) {
      Workflow.receive("pay", String.class);
      return Workflow.compute("rate", String.class, () -> bank.rate());
    }
  }

  @Test
  void aPlainCallWithinComputeStaysPlainInAStoredEdition1Run() {
    WorkflowType<?, ?> type = DeployedCluster.build(WithinCompute.class, bank);
    RacingCluster cluster = RacingCluster.running(type.withOldRules(OldRules.EDITION_1));
    upgradeAndFailOver(cluster, type);

    cluster.signal("pay", "");
    cluster.assertResult("service");
  }

  @DistributedWorkflow(name = "w")
  static class SameName {
    private final Bank bank;

    SameName(Bank bank) {
      this.bank = bank;
    }

    public String run(String input) {
      String rates = bank.rate() + "/" + rate();
      Workflow.receive("pay", String.class);
      return rates;
    }

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 1))
    String rate() {
      bank.note("own");
      return "own";
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_1"})
  void aPlainCallDoesNotTakeTheEntryOfAStoredRunsOwnStepWithItsName(Rules rules) {
    WorkflowType<?, ?> type = DeployedCluster.build(SameName.class, bank);
    RacingCluster cluster = RacingCluster.running(type.withOldRules(rules.stored()));
    upgradeAndFailOver(cluster, type);

    cluster.signal("pay", "");
    cluster.assertResult("service/own");
    assertThat(bank.steps).containsExactly("own");
  }

  /** The lint would ask this class to list the exception that it catches in {@code notOn}. */
  @DistributedWorkflow(name = "w")
  static class Payment {
    private final Bank bank;

    Payment(Bank bank) {
      this.bank = bank;
    }

    public String run(String input) {
      Workflow.receive("pay", String.class);
      try {
        return charge();
      } catch (Declined _) {
        return "declined";
      }
    }

    @SideEffect(timeout = "10s")
    private String charge() {
      return bank.charge(Workflow.effect());
    }
  }

  private WorkflowType<?, ?> plainPayment(UnaryOperator<Effect<String>> options) {
    return Scenarios.type((context, _) -> {
      context.receive("pay", String.class);
      try {
        return options.apply(context.sideEffect("charge", String.class, bank::charge)).call();
      } catch (SideEffectFailedException _) {
        return "declined";
      }
    });
  }

  private WorkflowType<?, ?> payment(boolean annotated) {
    return annotated
        ? DeployedCluster.build(Payment.class, bank)
        : plainPayment(step -> step.withTimeout(Duration.ofSeconds(10)));
  }

  /** Starts a run with older rules, and lets it reach its step only after the upgrade. */
  private static RacingCluster payAfterUpgrade(
      Rules rules, WorkflowType<?, ?> before, WorkflowType<?, ?> after) {
    RacingCluster cluster = RacingCluster.running(before.withOldRules(rules.stored()));
    upgradeAndFailOver(cluster, after);
    cluster.signal("pay", "");
    return cluster;
  }

  static Stream<Arguments> payments() {
    return Stream.of(Rules.THREADS, Rules.EDITION_1, Rules.EDITION_2)
        .flatMap(rules -> Stream.of(Arguments.of(rules, false), Arguments.of(rules, true)));
  }

  @ParameterizedTest
  @MethodSource("payments")
  void theDefaultRetryDoesNotReachAStoredRun(Rules rules, boolean annotated) {
    WorkflowType<?, ?> type = payment(annotated);
    payAfterUpgrade(rules, type, type).assertResult("declined");
    assertThat(bank.charges).hasSize(1);
  }

  @ParameterizedTest
  @MethodSource("payments")
  void theDefaultRetryReachesAStoredRunWhoseTypeDeclaresEdition3(Rules rules, boolean annotated) {
    WorkflowType<?, ?> type = payment(annotated);
    payAfterUpgrade(rules, type, type.withEdition(3)).assertResult("paid");
    assertThat(bank.charges).map(EffectContext::attempt).containsExactly(1, 2);
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_1", "EDITION_2"})
  void aMissingTimeLimitDoesNotBlockAStoredRun(Rules rules) {
    WorkflowType<?, ?> type = plainPayment(step -> step);
    payAfterUpgrade(rules, type, type).assertResult("declined");
    assertThat(bank.charges).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_1", "EDITION_2"})
  void aMissingTimeLimitBlocksAStoredRunWhoseTypeDeclaresEdition3(Rules rules) {
    WorkflowType<?, ?> type = plainPayment(step -> step);
    RacingCluster cluster = payAfterUpgrade(rules, type, type.withEdition(3));
    assertThat(cluster.run().problem()).contains("side effect charge has no time limit");
    assertThat(bank.charges).isEmpty();
  }
}
