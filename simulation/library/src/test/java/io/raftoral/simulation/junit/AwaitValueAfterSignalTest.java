package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Change;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A caller of {@code awaitValue} reads its own writes. */
class AwaitValueAfterSignalTest {
  @DistributedWorkflow
  public static class Order {
    @Replicated private String status = "NEW";

    public void run() {
      status = "DECLINED";
      Workflow.await(() -> status.equals("CHARGING"));
      Workflow.sleep(Duration.ofMillis(1));
      status = "PAID";
      status = "SHIPPED";
    }

    @Signal
    public void useCard() {
      status = "CHARGING";
    }

    @Signal
    public void verifyCard(List<Integer> latenciesMs) {
      latenciesMs.forEach(ms -> verify(ms));
      status = "CHARGING";
    }

    @Signal
    public void useCardAndVerify(int ms) {
      status = "CHARGING";
      verify(ms);
    }

    @Query
    public String status() {
      return status;
    }

    @SideEffect(timeout = "1h")
    private void verify(int ms) {
      SimulatedCall.taking(Duration.ofMillis(ms)).run(() -> {});
    }

    @Signal
    public void pause(int ms) {
      call(ms);
    }

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 2, backoff = "1ms"))
    private void call(int ms) {
      if (Workflow.effect().attempt() == 1) {
        throw new RetryLaterException(Duration.ofMillis(ms), new IllegalStateException("busy"));
      }
    }
  }

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).owners(Owners.EVERY_NODE).register(Order.class).build();

  private void decline(String id) {
    cluster.client().start(Order::run, id);
    assertThat(awaitOutcome(id)).isEqualTo("DECLINED");
  }

  private String awaitOutcome(String id) {
    return cluster
        .client()
        .handle(id)
        .awaitValue(
            "status", String.class, Set.of("PAID", "DECLINED")::contains, Duration.ofHours(1));
  }

  private void useCardAfter(String id, int ms) {
    cluster.client().signal(id, "pause", "1", String.valueOf(ms));
    cluster.client().signal(id, "useCard", "2", "null");
  }

  @Test
  void aValueThatAnEarlierSignalReplacesIsSkippedButNoLaterOne() {
    Random random = new Random(1);
    int paid = 0;
    for (int i = 0; i < 20; i++) {
      String id = "w" + i;
      decline(id);
      cluster.advance(Duration.ofSeconds(random.nextInt(20)));
      if (i % 2 == 0) {
        useCardAfter(id, random.nextInt(100, 400));
      } else {
        cluster
            .client()
            .signal(
                id, "verifyCard", "1", random.ints(1 + i % 3, 0, 150).boxed().toList().toString());
      }
      Instant called = cluster.now();
      if (awaitOutcome(id).equals("PAID")) {
        paid++;
      } else {
        // A simulated node occasionally stalls while it applies an entry.
        assertThat(cluster.now()).as(id).isAfterOrEqualTo(called.plusSeconds(1));
      }
    }
    assertThat(paid).isGreaterThanOrEqualTo(18);
  }

  @Test
  void aHandlersSlowSideEffectDelaysNoQueryAndHidesNoAssignment() {
    decline("after");
    cluster.client().signal("after", "verifyCard", "1", "[20000]");
    assertThat(cluster.client().find(Order.class, "after").query(Order::status))
        .isEqualTo("DECLINED");
    assertThat(awaitOutcome("after")).isEqualTo("DECLINED");

    decline("before");
    cluster.client().signal("before", "pause", "1", "200");
    cluster.client().signal("before", "useCardAndVerify", "2", "20000");
    assertThat(awaitOutcome("before")).isEqualTo("PAID");
  }

  @Test
  void theLastValueIsAcceptedIfEarlierSignalsKeepItOrAreDelayed() {
    decline("kept");
    cluster.client().signal("kept", "pause", "1", "1");
    assertThat(awaitOutcome("kept")).isEqualTo("DECLINED");
    decline("delayed");
    useCardAfter("delayed", 3_000);
    assertThat(awaitOutcome("delayed")).isEqualTo("DECLINED");
  }

  @Test
  void onlyAPollOfTheSettledValueWaitsForEarlierSignals() {
    decline("w");
    useCardAfter("w", 300);
    assertThat(List.of(Change.LATEST, "settled"))
        .map(cursor ->
            cluster
                .client()
                .changes("w", "status", cursor, Duration.ZERO)
                .changes()
                .getFirst()
                .value())
        .containsExactly("\"DECLINED\"", "\"CHARGING\"");
  }
}
