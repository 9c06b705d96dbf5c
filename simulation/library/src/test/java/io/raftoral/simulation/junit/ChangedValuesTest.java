package io.raftoral.simulation.junit;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A run blocks if a deployment has changed a value on which it still depends. */
@SuppressWarnings("SameNameButDifferent") // each build has its own class of one name
class ChangedValuesTest {
  private final List<String> calls = new ArrayList<>();

  @SuppressWarnings("NullAway.Init")
  private VirtualCluster cluster;

  private boolean isClosed;

  @AfterEach
  void close() {
    if (!isClosed) {
      cluster.close();
    }
  }

  public abstract static class Shop {
    private final List<String> calls;

    Shop(List<String> calls) {
      this.calls = calls;
    }

    String sell(Object price, int fee) {
      Workflow.saga(saga -> {
        saga.compensateWith(() -> refund(price));
        charge(price);
        collect(fee);
        return Workflow.receive("shipped", String.class);
      });
      return Workflow.receive("rated", String.class);
    }

    @SideEffect(timeout = "10s")
    void charge(Object price) {
      calls.add("charge " + price);
    }

    @SideEffect(timeout = "10s")
    void collect(int fee) {
      calls.add("collect " + fee);
    }

    @SideEffect(timeout = "10s")
    void refund(Object price) {
      calls.add("refund " + price);
    }
  }

  @DistributedWorkflow(name = "shop")
  public static class Cheap extends Shop {
    record Price(long cents) {}

    public Cheap(List<String> calls) {
      super(calls);
    }

    public String run() {
      return sell(new Price(1_000), 1);
    }
  }

  @DistributedWorkflow(name = "shop")
  public static class Dear extends Shop {
    record Price(long cents) {}

    public Dear(List<String> calls) {
      super(calls);
    }

    public String run() {
      return sell(new Price(1_500), 2);
    }
  }

  @DistributedWorkflow(name = "shop")
  public static class Detailed extends Shop {
    record Price(String currency, long cents, int taxPercent) {}

    public Detailed(List<String> calls) {
      super(calls);
    }

    public String run() {
      return sell(new Price("EUR", 1_000, 19), 1);
    }
  }

  private void start(Class<?> workflow) {
    cluster = VirtualCluster.of(1).register(workflow, calls).open();
    cluster.client().start("shop", "w", "null");
    cluster.advance(ofMinutes(1));
  }

  private void signal(String name) {
    cluster.client().handle("w").signal(name, "");
    cluster.advance(ofMinutes(1));
  }

  private void cancel() {
    cluster.client().cancel("w", "out of stock");
    cluster.advance(ofMinutes(1));
  }

  /** A simulated cluster fails its test when a run blocks. */
  private void assertDeploymentBlocks(Class<?> workflow, String name) {
    List<String> before = List.copyOf(calls);
    assertThatThrownBy(
            () -> {
              try (VirtualCluster failing = cluster) {
                isClosed = true;
                failing.deploy(workflow, calls);
                cancel();
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll("a deployment has changed", "accept-change shop " + name);
    assertThat(calls).isEqualTo(before);
  }

  private RunStatus status() {
    return cluster.describe("w").summary().status();
  }

  @Test
  void aRunDoesNotRefundAnotherPriceThanItHasCharged() {
    start(Cheap.class);
    assertDeploymentBlocks(Dear.class, "charge");
  }

  @Test
  void acceptingOneStepDoesNotWaiveAnother() {
    start(Cheap.class);
    cluster.client().acceptChange("shop", "charge");
    assertDeploymentBlocks(Dear.class, "collect");
  }

  @Test
  void acceptedChangesSurviveARestart() {
    start(Cheap.class);
    cluster.client().acceptChange("shop", "charge");
    cluster.client().acceptChange("shop", "collect");
    cluster.deploy(Dear.class, calls);
    cancel();
    assertThat(calls).endsWith("refund Price[cents=1500]");
  }

  @Test
  void aChangedArgumentStillCountsAfterItsSaga() {
    start(Cheap.class);
    signal("shipped");
    assertDeploymentBlocks(Dear.class, "charge");
  }

  public abstract static class Till {
    private final List<String> calls;

    Till(List<String> calls) {
      this.calls = calls;
    }

    String sellWithoutSaga(int price) {
      charge(price);
      try {
        return Workflow.receive("shipped", String.class);
      } catch (WorkflowCancelledException cancelled) {
        Workflow.shielded(() -> refund(price));
        throw cancelled;
      }
    }

    @SideEffect(timeout = "10s")
    void charge(int price) {
      calls.add("charge " + price);
    }

    @SideEffect(timeout = "10s")
    void refund(int price) {
      calls.add("refund " + price);
    }
  }

  @DistributedWorkflow(name = "shop")
  public static class CheapByHand extends Till {
    public CheapByHand(List<String> calls) {
      super(calls);
    }

    public String run() {
      return sellWithoutSaga(1_000);
    }
  }

  @DistributedWorkflow(name = "shop")
  public static class DearByHand extends Till {
    public DearByHand(List<String> calls) {
      super(calls);
    }

    public String run() {
      return sellWithoutSaga(1_500);
    }
  }

  @Test
  void aHandWrittenRefundDoesNotUseAnotherPriceThanTheCharge() {
    start(CheapByHand.class);
    assertDeploymentBlocks(DearByHand.class, "charge");
  }

  @Test
  void addedPropertiesAreNoChange() {
    start(Cheap.class);
    cluster.deploy(Detailed.class, calls);
    cancel();
    assertThat(status()).isEqualTo(RunStatus.CANCELLED);
  }

  static String refundable(Runnable refund) {
    return Workflow.saga(saga -> {
      saga.compensateWith(refund::run);
      return Workflow.receive("shipped", String.class);
    });
  }

  @DistributedWorkflow(name = "shop")
  public static class SmallDeposit extends Shop {
    @Replicated int deposit = 10;

    public SmallDeposit(List<String> calls) {
      super(calls);
    }

    public String run() {
      charge("deposit");
      return refundable(() -> refund(deposit));
    }
  }

  @DistributedWorkflow(name = "shop")
  public static class LargeDeposit extends Shop {
    @Replicated int deposit = 20;

    public LargeDeposit(List<String> calls) {
      super(calls);
    }

    public String run() {
      charge("deposit");
      return refundable(() -> refund(deposit));
    }
  }

  @Test
  void aChangedInitialValueBlocksTheRun() {
    start(SmallDeposit.class);
    assertDeploymentBlocks(LargeDeposit.class, "deposit");
  }

  static String visit(Enum<?>[] regions) {
    StringBuilder visited = new StringBuilder();
    for (Enum<?> region : regions) {
      visited.append(region.name()).append(Workflow.receive("next", String.class));
    }
    return visited.toString();
  }

  @DistributedWorkflow(name = "shop")
  public static class Tour extends Shop {
    enum Region {
      EU,
      US
    }

    public Tour(List<String> calls) {
      super(calls);
    }

    public String run() {
      return visit(Region.values());
    }
  }

  @DistributedWorkflow(name = "shop")
  public static class ReorderedTour extends Shop {
    enum Region {
      US,
      EU
    }

    public ReorderedTour(List<String> calls) {
      super(calls);
    }

    public String run() {
      return visit(Region.values());
    }
  }

  @DistributedWorkflow(name = "shop")
  public static class LongerTour extends Shop {
    enum Region {
      EU,
      US,
      ASIA
    }

    public LongerTour(List<String> calls) {
      super(calls);
    }

    public String run() {
      return visit(Region.values());
    }
  }

  @Test
  void reorderedConstantsBlockTheRun() {
    start(Tour.class);
    signal("next");
    assertDeploymentBlocks(ReorderedTour.class, "Region");
  }

  @Test
  void anAppendedConstantIsNoChange() {
    start(Tour.class);
    signal("next");
    cluster.deploy(LongerTour.class, calls);
    signal("next");
    signal("next");
    assertThat(cluster.client().handle("w", String.class).result()).isEqualTo("EUUSASIA");
  }

  @Test
  void anAppendedConstantCanBeRolledBack() {
    start(LongerTour.class);
    signal("next");
    cluster.deploy(Tour.class, calls);
    signal("next");
    assertThat(cluster.client().handle("w", String.class).result()).isEqualTo("EUUS");
  }

  @DistributedWorkflow(name = "shop")
  public static class Survey {
    enum Region {
      EU,
      US
    }

    public Survey(List<String> calls) {}

    public String run() {
      return count() + Workflow.receive("next", String.class);
    }

    @SideEffect(timeout = "10s")
    int count() {
      return regions();
    }

    private static int regions() {
      return Region.values().length;
    }
  }

  @DistributedWorkflow(name = "shop")
  public static class WiderSurvey {
    enum Region {
      ASIA,
      EU,
      US
    }

    public WiderSurvey(List<String> calls) {}

    public String run() {
      return count() + Workflow.receive("next", String.class);
    }

    @SideEffect(timeout = "10s")
    int count() {
      return regions();
    }

    private static int regions() {
      return Region.values().length;
    }
  }

  @Test
  void anEnumThatOnlySideEffectsUseMayBeReordered() {
    start(Survey.class);
    cluster.deploy(WiderSurvey.class, calls);
    signal("next");
    assertThat(cluster.client().handle("w", String.class).result()).isEqualTo("2");
  }
}
