package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JsonCreator;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Pins the meaning of programs without an edition on which releases 0.5.0 and 0.6.0 disagree, and
 * of their remedies. It uses only the public API of 0.5.0, so it also runs on both releases' jars.
 */
class ReleasedProgramsTest {
  private static final Duration HOUR = Duration.ofHours(1);

  static final class Down extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  static final class Services {
    final List<String> calls = new CopyOnWriteArrayList<>();
    volatile String failing = "";

    void call(String name) {
      if (name.equals(failing)) {
        throw new Down();
      }
      calls.add(name);
    }
  }

  abstract static class Program {
    private final Services services;

    Program(Services services) {
      this.services = services;
    }

    @SideEffect
    void call(String name) {
      services.call(name);
    }
  }

  @DistributedWorkflow
  static class Child {
    public void run() {
      Workflow.sleep(HOUR);
    }
  }

  private final Services services = new Services();

  private VirtualCluster open(Class<?> program) {
    return VirtualCluster.of(3).register(program, services).register(Child.class).open();
  }

  @DistributedWorkflow
  static class Voucher extends Program {
    @Replicated private String holder = "";

    Voucher(Services services) {
      super(services);
    }

    public void run() {
      Workflow.await(() -> !holder.isEmpty());
    }

    @Update
    public void redeem(String caller) {
      call(caller);
      holder = caller;
    }

    @Update(validator = "checkUnused")
    public void redeemOnce(String caller) {
      redeem(caller);
    }

    void checkUnused(String caller) {
      if (!holder.isEmpty()) {
        throw new IllegalStateException("already redeemed");
      }
    }
  }

  /** Sends its messages in one commit. */
  @DistributedWorkflow
  static class Rush {
    public void run(String handler) {
      for (String caller : List.of("a", "b", "c")) {
        Workflow.context().signal("w", handler, caller);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"redeem", "redeemOnce"})
  void messagesBehindTheAwaitedOneAreHandledUnlessAValidatorRejectsThem(String handler) {
    try (VirtualCluster cluster =
        VirtualCluster.of(3).register(Voucher.class, services).register(Rush.class).open()) {
      var voucher = cluster.start(Voucher::run, "w");
      cluster.start(Rush::run, "rush", handler).result();
      voucher.result();
      assertThat(services.calls).hasSize(handler.equals("redeem") ? 3 : 1);
    }
  }

  static final class Line {
    public final int quantity;
    public final int cents;
    private final int total;

    @JsonCreator
    Line(int quantity, int cents) {
      this.quantity = quantity;
      this.cents = cents;
      total = quantity * cents;
    }

    public int getTotal() {
      return total;
    }
  }

  @DistributedWorkflow
  static class Purchase extends Program {
    Purchase(Services services) {
      super(services);
    }

    public void run(Line line) {
      call("charge " + line.getTotal());
    }
  }

  @Test
  void aRequestOverridesAFieldThatTheConstructorComputed() {
    try (VirtualCluster cluster = open(Purchase.class)) {
      cluster
          .client()
          .start("Purchase", "w", "{\"quantity\":3,\"cents\":500,\"total\":500}")
          .result();
      assertThat(services.calls).containsExactly("charge 500");
    }
  }

  @Test
  void aRequestWithAnUnreadableComputedFieldIsRejected() {
    try (VirtualCluster cluster = open(Purchase.class)) {
      assertThatThrownBy(
              () ->
                  cluster
                      .client()
                      .start("Purchase", "w", "{\"quantity\":3,\"cents\":500,\"total\":\"$15\"}"))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("total");
    }
  }

  @DistributedWorkflow
  static class Deposit {
    @Replicated private int balance;

    public int run() {
      Workflow.sleep(HOUR);
      return balance;
    }

    @Update(validator = "checkPositive")
    public void add(int amount) {
      balance += amount;
    }

    void checkPositive(int amount) {
      if (amount <= 0) {
        throw new IllegalArgumentException("not positive");
      }
    }
  }

  @Test
  void aSignalWithTheNameOfAnUpdateIsValidated() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Deposit.class).open()) {
      var run = cluster.start(Deposit::run, "w");
      run.signal("add", -5);
      assertThat(run.result()).isZero();
    }
  }

  @DistributedWorkflow
  static class AlertInSaga extends Program {
    AlertInSaga(Services services) {
      super(services);
    }

    public void run() {
      Workflow.saga(
          saga -> {
            saga.compensateWith(this::alert);
            call("charge");
            call("ship");
            return true;
          });
    }

    @SideEffect
    void alert() {}
  }

  @DistributedWorkflow
  static class AlertInCatch extends Program {
    AlertInCatch(Services services) {
      super(services);
    }

    public void run() {
      try {
        call("charge");
        call("ship");
      } catch (Down down) {
        alert();
        throw down;
      }
    }

    @SideEffect
    void alert() {}
  }

  @DistributedWorkflow
  static class OptionalShipping extends Program {
    OptionalShipping(Services services) {
      super(services);
    }

    public String run() {
      call("charge");
      try {
        call("ship");
        return "shipped";
      } catch (Down down) {
        return "not shipped";
      }
    }
  }

  private List<String> callsWithRestart(Class<?> program) {
    services.failing = "ship";
    try (VirtualCluster cluster = open(program)) {
      var _ =
          catchThrowable(
              () -> cluster.client().start(program.getSimpleName(), "w", "null").result());
      services.failing = "";
      cluster.client().restart("w", cluster.client().restartPoint("w"));
      cluster.client().handle("w").result();
      return services.calls;
    }
  }

  @Test
  void aRestartRepeatsTheStepAfterACompensationThatOnlyAlerts() {
    assertThat(callsWithRestart(AlertInSaga.class)).containsExactly("charge", "charge", "ship");
  }

  @Test
  void aRestartKeepsTheChargeIfACatchBlockAlerts() {
    assertThat(callsWithRestart(AlertInCatch.class)).containsExactly("charge", "ship");
  }

  @Test
  void aRestartDoesNotRetryAFailureThatTheCodeHandled() {
    assertThat(callsWithRestart(OptionalShipping.class)).containsExactly("charge");
  }

  abstract static class Parent extends Program {
    Parent(Services services) {
      super(services);
    }

    @Signal
    public void check() {
      call("check");
    }
  }

  @DistributedWorkflow(name = "Parent")
  static class CatchesAtChild extends Parent {
    CatchesAtChild(Services services) {
      super(services);
    }

    public void run() {
      try {
        Workflow.startChild(Child::run, "child").result();
        call("pay");
      } catch (Down down) {
        call("stop");
      }
      Workflow.sleep(HOUR);
    }
  }

  @DistributedWorkflow(name = "Parent")
  static class CatchesAtSleep extends Parent {
    CatchesAtSleep(Services services) {
      super(services);
    }

    public void run() {
      try {
        Workflow.startChild(Child::run, "child").result();
        call("pay");
      } catch (Down down) {
        call("stop");
      }
      try {
        Workflow.sleep(HOUR);
      } catch (Down down) {
        call("report");
      }
    }
  }

  @DistributedWorkflow(name = "Parent")
  static class CatchesChildFailure extends Parent {
    CatchesChildFailure(Services services) {
      super(services);
    }

    public void run() {
      try {
        Workflow.startChild(Child::run, "child").result();
        call("pay");
      } catch (RuntimeException failed) {
        call("replace the child");
      }
    }
  }

  @DistributedWorkflow(name = "Parent")
  static class CatchesEarlierStep extends Parent {
    CatchesEarlierStep(Services services) {
      super(services);
    }

    public void run() {
      try {
        call("pay");
        Workflow.startChild(Child::run, "child").result();
      } catch (Down down) {
        call("pay with another card");
      }
    }
  }

  @DistributedWorkflow(name = "Parent")
  static class CatchesAtJoin extends Parent {
    CatchesAtJoin(Services services) {
      super(services);
    }

    public void run() {
      try {
        Workflow.all(
            List.of(HOUR),
            time -> {
              Workflow.sleep(time);
              return true;
            });
        call("pay");
      } catch (Down down) {
        call("stop");
      }
    }
  }

  @DistributedWorkflow(name = "Parent")
  static class AbortsAtJoin extends Program {
    AbortsAtJoin(Services services) {
      super(services);
    }

    public void run() {
      Workflow.all(
          List.of(HOUR),
          time -> {
            Workflow.sleep(time);
            return true;
          });
      call("pay");
    }

    @Signal
    public void check() {
      try {
        call("check");
      } catch (Down down) {
        throw new IllegalStateException(down);
      }
    }
  }

  @Test
  void aHandlerThatThrowsANewExceptionInterruptsAJoin() {
    assertThat(failHandler(AbortsAtJoin.class, AbortsAtJoin.class)).isEqualTo(RunStatus.FAILED);
    assertThat(services.calls).isEmpty();
  }

  /** Fails the handler's step during the first wait, and replays the run with other code. */
  private RunStatus failHandler(Class<?> program, Class<?> deployed) {
    services.failing = "check";
    try (VirtualCluster cluster = open(program)) {
      var run = cluster.client().start("Parent", "w", "null");
      cluster.advance(Duration.ofSeconds(1));
      run.signal("check", null);
      cluster.advance(Duration.ofSeconds(1));
      cluster.deploy(deployed, services);
      cluster.advance(HOUR.multipliedBy(3));
      return run.describe().summary().status();
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {CatchesAtChild.class, CatchesAtSleep.class})
  void aHandlersFailedStepEndsAWaitForAChildThatCatchesIt(Class<?> deployed) {
    RunStatus status = failHandler(CatchesAtChild.class, deployed);
    assertThat(services.calls).containsExactly("stop");
    assertThat(status).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aHandlersFailedStepWaitsForASleepThatCatchesIt() {
    assertThat(failHandler(CatchesAtSleep.class, CatchesAtSleep.class))
        .isEqualTo(RunStatus.COMPLETED);
    assertThat(services.calls).containsExactly("pay", "report");
  }

  @Test
  void aDeploymentDoesNotMoveAFailureThatWasDeferred() {
    assertThat(failHandler(CatchesAtSleep.class, CatchesAtChild.class)).isEqualTo(RunStatus.FAILED);
    assertThat(services.calls).containsExactly("pay");
  }

  @ParameterizedTest
  @ValueSource(classes = {CatchesChildFailure.class, CatchesEarlierStep.class, CatchesAtJoin.class})
  void aHandlersFailedStepDoesNotPassForAnotherFailure(Class<?> program) {
    assertThat(failHandler(program, program)).isEqualTo(RunStatus.FAILED);
    assertThat(services.calls).containsExactly("pay");
  }

  abstract static class Tracked extends Parent {
    String status = "paid";

    Tracked(Services services) {
      super(services);
    }

    @Query
    public String status() {
      return status;
    }

    void step(String name) {
      call(name);
    }
  }

  @DistributedWorkflow(name = "Shipment")
  static class Shipment extends Tracked {
    Shipment(Services services) {
      super(services);
    }

    public void run() {
      step("ship");
      status = "shipped";
    }
  }

  @DistributedWorkflow(name = "Shipment")
  static class AppendedStep extends Tracked {
    AppendedStep(Services services) {
      super(services);
    }

    public void run() {
      step("ship");
      status = "shipped";
      step("mail");
    }
  }

  @DistributedWorkflow(name = "Shipment")
  static class AppendedSleep extends Tracked {
    AppendedSleep(Services services) {
      super(services);
    }

    public void run() {
      step("ship");
      status = "shipped";
      Workflow.sleep(HOUR);
    }
  }

  @DistributedWorkflow(name = "Shipment")
  static class AppendedWait extends Tracked {
    AppendedWait(Services services) {
      super(services);
    }

    public void run() {
      step("ship");
      status = "shipped";
      Workflow.receive("rating", String.class);
    }
  }

  @DistributedWorkflow(name = "Shipment")
  static class AppendedLoop extends Tracked {
    AppendedLoop(Services services) {
      super(services);
    }

    public void run() {
      step("ship");
      status = "shipped";
      for (String name : List.of("mail", "text")) {
        call(name);
      }
    }
  }

  @DistributedWorkflow(name = "Shipment")
  static class InsertedStep extends Tracked {
    InsertedStep(Services services) {
      super(services);
    }

    public void run() {
      step("ship");
      step("mail");
      status = "shipped";
    }
  }

  @DistributedWorkflow(name = "Shipment")
  static class InsertedInLoop extends Tracked {
    InsertedInLoop(Services services) {
      super(services);
    }

    public void run() {
      for (String next : List.of("packed", "labelled", "shipped")) {
        status = next;
        call("ship");
      }
    }
  }

  @DistributedWorkflow(name = "Shipment")
  static class InsertedInCallback extends Tracked {
    InsertedInCallback(Services services) {
      super(services);
    }

    public void run() {
      List.of("packed", "labelled", "shipped")
          .forEach(
              next -> {
                status = next;
                call("ship");
              });
    }
  }

  @DistributedWorkflow(name = "Shipment")
  static class InsertedInRecursion extends Tracked {
    InsertedInRecursion(Services services) {
      super(services);
    }

    public void run() {
      advance(2);
    }

    private void advance(int left) {
      status = left == 0 ? "shipped" : "packed";
      call("ship");
      if (left > 0) {
        advance(left - 1);
      }
    }
  }

  private List<String> queryTwiceAfterDeploying(Class<?> changed) {
    try (VirtualCluster cluster = open(Shipment.class)) {
      var run = cluster.start(Shipment::run, "w");
      run.result();
      cluster.deploy(changed, services);
      return List.of(run.query("status", String.class), run.query("status", String.class));
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {AppendedStep.class, AppendedSleep.class, AppendedWait.class, AppendedLoop.class})
  void aFinishedRunAnswersIfNewStepsFollowItsFinalState(Class<?> changed) {
    assertThat(queryTwiceAfterDeploying(changed)).containsOnly("shipped");
    assertThat(services.calls).containsExactly("ship");
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        InsertedStep.class,
        InsertedInLoop.class,
        InsertedInCallback.class,
        InsertedInRecursion.class
      })
  void aFinishedRunNeverAnswersFromAnEarlierState(Class<?> changed) {
    assertThatThrownBy(() -> queryTwiceAfterDeploying(changed))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("cannot replay");
  }
}
