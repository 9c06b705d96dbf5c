package io.raftoral.examples.embed;

import static io.raftoral.workflow.RunStatus.CANCELLED;
import static io.raftoral.workflow.RunStatus.COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.service.RemoteService;
import io.raftoral.examples.service.Runs;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RunStatus;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.constraints.IntRange;

/** Each run is cancelled after a generated time, which may be after its end. */
@PropertyDefaults(tries = 15, shrinking = ShrinkingMode.FULL)
class CheckoutProperties {
  private static final Order ORDER = new Order("42", 1999);

  @Property(seed = "1")
  void anOrderIsChargedOnceOrRefunded(
      @ForAll FaultPlan faults, @ForAll @IntRange(max = 12) int cancelAfter) {
    RemoteService remote = RemoteService.strict();
    VirtualCluster.of(3)
        .register(Checkout.class, new RemotePayments(remote))
        .faults(faults)
        .run(cluster -> {
          var run = cluster.start(Checkout::run, "order-42", ORDER);
          Runs.sendAfter(cluster, cancelAfter, () -> run.cancel("not needed"));

          assertConsistent(Runs.end(run::result), run.query(Checkout::status), remote);
        });
  }

  private static void assertConsistent(RunStatus end, String status, RemoteService remote) {
    assertThat(end).isIn(COMPLETED, CANCELLED);
    assertThat(remote.effects()).isEqualTo(end == COMPLETED ? List.of("1999 cents") : List.of());
    assertThat(status).isEqualTo(end == COMPLETED ? "PAID" : "CANCELLED");
  }

  private record RemotePayments(RemoteService remote) implements Payments {
    @Override
    public String charge(Order order, String idempotencyKey) {
      return remote.execute(order.id(), order.cents() + " cents", idempotencyKey);
    }

    @Override
    public void refundIfCharged(Order order, String key) {
      remote.undo(order.id(), key);
    }
  }
}
