package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.TypedRun;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowRun;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Asynchronous calls on a simulated cluster, where they complete before they return. */
class SimulatedAsyncClientTest {
  private static final Duration DAY = Duration.ofDays(1);

  record Item(String name) {}

  @DistributedWorkflow
  static class Cart {
    @Replicated private int count;
    @Replicated private String payer = "";

    public String run(String shop) {
      Workflow.await(() -> !payer.isEmpty());
      return payer + " bought " + count + " at " + shop;
    }

    @Update
    public int add(int more) {
      if (more < 0) {
        throw new IllegalArgumentException("negative");
      }
      count += more;
      return count;
    }

    @Query
    public List<Item> items() {
      return List.of(new Item(count + " books"));
    }

    @Signal
    public void pay(String name) {
      payer = name;
    }
  }

  private final WorkflowType<String, String> payInEffect =
      WorkflowType.of(
          "pay-in-effect",
          1,
          String.class,
          String.class,
          (context, id) ->
              context
                  .sideEffect("pay", String.class, _ -> pay(id))
                  .withTimeout(Duration.ofHours(1))
                  .call());

  private final WorkflowType<String, String> payInCode =
      WorkflowType.of("pay-in-code", 1, String.class, String.class, (_, id) -> pay(id));

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).register(Cart.class).register(payInEffect).register(payInCode).build();

  /** Hides the cluster from the lint, which would analyze the simulator as this package's code. */
  private final Supplier<RaftoralClient> clients = cluster::client;

  private String pay(String id) {
    return clients.get().handle(id).signalAsync("pay", "payment", "Ann").isDone()
        ? "sent"
        : "pending";
  }

  @Test
  void methodReferencesGiveTypedFutures() {
    CompletableFuture<TypedRun<Cart, String>> started =
        cluster.client().startAsync(Cart::run, "c", "the shop");
    assertThat(started).isCompleted();
    TypedRun<Cart, String> run = started.join();

    assertThat(run.updateAsync(Cart::add, "first", 2)).isCompletedWithValue(2);
    cluster.killLeader();
    assertThat(run.updateAsync(Cart::add, "first", 2))
        .as("a repeated request")
        .isCompletedWithValue(2);
    assertThat(run.queryAsync(Cart::items)).isCompletedWithValue(List.of(new Item("2 books")));
    assertThat(run.signalAsync(Cart::pay, "payment", "Ann")).isCompleted();
    assertThat(run.resultAsync(DAY)).isCompletedWithValue("Ann bought 2 at the shop");
  }

  @Test
  void handlersCanBeCalledByName() {
    TypedRun<Cart, String> run = cluster.start(Cart::run, "c", "the shop");

    assertThat(run.updateAsync("add", "first", Integer.class, 3)).isCompletedWithValue(3);
    assertThat(run.queryAsync("count", Integer.class, null)).isCompletedWithValue(3);
    assertThat(run.signalAsync("pay", "payment", "Bob")).isCompleted();
    assertThat(run.result()).isEqualTo("Bob bought 3 at the shop");
  }

  @Test
  void aStartByClassChecksItsArgumentsAndUsesTheClientsOptions() {
    RaftoralClient client = cluster.client().with(StartOptions.DEFAULT.withSignal("pay", "Ann"));
    assertThatThrownBy(() -> client.startAsync(Cart.class, "c", 42).join())
        .isInstanceOf(ConfigurationException.class);

    WorkflowRun<Cart> run = client.startAsync(Cart.class, "c", "the shop").join();

    assertThat(run.<String>resultAsync(DAY)).isCompletedWithValue("Ann bought 0 at the shop");
  }

  @Test
  void failuresOfTheWorkflowFailTheFutures() {
    TypedRun<Cart, String> run = cluster.start(Cart::run, "c", "the shop");

    assertThat(run.updateAsync(Cart::add, "first", -1).exceptionNow())
        .isInstanceOf(UpdateFailedException.class);
    run.terminate("abandoned");
    assertThat(run.resultAsync(DAY).exceptionNow()).isInstanceOf(WorkflowFailedException.class);
  }

  @Test
  void aWaitForAResultAdvancesVirtualTime() {
    WorkflowHandle<String> run = cluster.start(Cart::run, "c", "the shop");
    Instant before = cluster.now();

    assertThat(run.resultAsync(DAY).exceptionNow()).isInstanceOf(StillRunningException.class);
    assertThat(cluster.now()).isAfterOrEqualTo(before.plus(DAY));
  }

  @Test
  void aSideEffectMayMakeAsynchronousCalls() {
    TypedRun<Cart, String> cart = cluster.start(Cart::run, "c", "the shop");

    assertThat(cluster.start(payInEffect, "p", "c").result()).isEqualTo("sent");
    assertThat(cart.result()).isEqualTo("Ann bought 0 at the shop");
  }

  @Test
  void workflowCodeMayNotMakeAsynchronousCalls() {
    TypedRun<Cart, String> cart = cluster.start(Cart::run, "c", "the shop");

    assertThatThrownBy(() -> cluster.start(payInCode, "p", "c").result())
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("cannot call a client from workflow code");
    assertThat(cart.query("payer", String.class)).isEmpty();
  }
}
