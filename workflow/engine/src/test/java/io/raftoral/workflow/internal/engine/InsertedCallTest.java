package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.base.OldRules;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An inserted call is found although the journal has no hash of one of the arguments. */
class InsertedCallTest {
  record Order(long cents) {}

  /** Passes an argument that cannot be compared. */
  @DistributedWorkflow(name = "payout")
  public static class Before {
    private final List<String> paid;
    private boolean isApproved;

    public Before(List<String> paid) {
      this.paid = paid;
    }

    public void run() {
      pay("seller", new Object());
      Workflow.await(() -> isApproved);
    }

    @Signal
    public void approve() {
      isApproved = true;
    }

    @SideEffect(timeout = "1h")
    void pay(String payee, Object order) {
      paid.add(payee);
    }
  }

  /** Inserts a call, and passes an argument that can be compared. */
  @DistributedWorkflow(name = "payout")
  public static class After {
    private final List<String> paid;
    private boolean isApproved;

    public After(List<String> paid) {
      this.paid = paid;
    }

    public void run() {
      pay("tax", new Order(5));
      pay("seller", new Order(5));
      Workflow.await(() -> isApproved);
    }

    @Signal
    public void approve() {
      isApproved = true;
    }

    @SideEffect(timeout = "1h")
    void pay(String payee, Object order) {
      paid.add(payee);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aRunOfThePreviousReleaseBlocksBeforeItRepeatsACall(OwnersMode owners) {
    List<String> paid = new CopyOnWriteArrayList<>();
    DeployedCluster cluster =
        new DeployedCluster(
            owners,
            DeployedCluster.build(Before.class, paid)
                .withOldRules(OldRules.EDITION_2.inFormat(10)));
    cluster.start("a", "null");

    cluster.deploy(DeployedCluster.build(After.class, paid));
    cluster.signal("a", "approve", "null");

    assertThat(paid).containsExactly("seller");
    assertThat(cluster.problems("a")).isNotEmpty().allMatch(each -> each.contains("another call"));
  }
}
