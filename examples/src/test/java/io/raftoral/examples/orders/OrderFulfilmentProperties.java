package io.raftoral.examples.orders;

import static io.raftoral.workflow.RunStatus.CANCELLED;
import static io.raftoral.workflow.RunStatus.COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.service.PaymentDeclinedException;
import io.raftoral.examples.service.PaymentRefusedException;
import io.raftoral.examples.service.RemoteService;
import io.raftoral.examples.service.Runs;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import java.time.Duration;
import java.util.List;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;

class OrderFulfilmentProperties {
  private static final List<String> FULFILLED =
      List.of("reserve 2 tea", "charge 500", "ship to Ann");

  @Example
  void aLostReplyChargesOnce() {
    RemoteService remote = RemoteService.lenient();
    remote.losingReplies.add(OrderFulfilment.CHARGE);
    cluster(remote)
        .run(cluster -> {
          var run = cluster.start(OrderFulfilment::run, "o", order(0, false));
          cluster.advance(Duration.ofSeconds(3));
          remote.losingReplies.clear();

          assertThat(run.result().status()).isEqualTo(OrderStatus.SHIPPED);
          assertThat(remote.effects()).isEqualTo(FULFILLED);
        });
  }

  @Example
  @Tag("long")
  void theThirdDeclineReleasesTheStock() {
    RemoteService remote = RemoteService.lenient();
    cluster(remote)
        .run(cluster -> {
          assertThat(cluster.start(OrderFulfilment::run, "o", order(3, false)).result())
              .isEqualTo(new OrderReceipt("1", OrderStatus.CANCELLED, null, null, "declined 3"));
          assertThat(remote.effects()).isEmpty();
        });
  }

  @Property(tries = 15, seed = "1", shrinking = ShrinkingMode.FULL)
  @Tag("long")
  void anOrderIsFulfilledOnceOrLeavesNothingBehind(
      @ForAll FaultPlan faults,
      @ForAll @IntRange(max = 18) int cancelAfter,
      @ForAll @IntRange(max = 2) int declines,
      @ForAll boolean refused) {
    RemoteService remote = RemoteService.strict();
    cluster(remote)
        .faults(faults)
        .run(cluster -> {
          var run = cluster.start(OrderFulfilment::run, "o", order(declines, refused));
          Runs.sendAfter(cluster, cancelAfter, () -> run.cancel("not needed"));
          RunStatus end = Runs.end(run::result);

          assertThat(end).isIn(COMPLETED, CANCELLED);
          boolean shipped = end == COMPLETED && !refused;
          assertThat(remote.effects()).isEqualTo(shipped ? FULFILLED : List.of());
          assertThat(run.query(OrderFulfilment::status))
              .isEqualTo(shipped ? OrderStatus.SHIPPED : OrderStatus.CANCELLED);
        });
  }

  private static SimulatedCluster.Builder cluster(RemoteService remote) {
    return VirtualCluster.of(3).register(OrderFulfilment.class, new RemoteShop(remote));
  }

  private static Order order(int declines, boolean refused) {
    return new Order("1", "Ann", "tea", 2, 500, declines, refused, 0, null);
  }

  private record RemoteShop(RemoteService remote) implements Shop {
    @Override
    public String reserveStock(Order order, String key) {
      return remote.execute(
          "stock " + order.id(), "reserve " + order.quantity() + " " + order.item(), key);
    }

    @Override
    public String releaseStock(Order order, String key) {
      remote.undo("stock " + order.id(), key);
      return "released";
    }

    @Override
    public String chargePayment(Order order, String key) throws PaymentDeclinedException {
      int attempt = Workflow.effect().attempt();
      if (attempt <= order.declines()) throw new PaymentDeclinedException("declined " + attempt);
      if (order.refused()) throw new PaymentRefusedException("refused");
      return remote.execute("payment " + order.id(), "charge " + order.amountCents(), key);
    }

    @Override
    public void refundPayment(Order order, String key) {
      remote.undo("payment " + order.id(), key);
    }

    @Override
    public String shipParcel(Order order, String key) {
      return remote.execute("parcel " + order.id(), "ship to " + order.customer(), key);
    }

    @Override
    public void recallParcel(Order order, String key) {
      remote.undo("parcel " + order.id(), key);
    }
  }
}
