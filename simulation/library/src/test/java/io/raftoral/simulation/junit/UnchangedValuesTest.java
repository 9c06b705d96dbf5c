package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** A value reaches the workflow as its sender meant it, or not at all. */
class UnchangedValuesTest {
  private static String json(String text) {
    return text.replace('\'', '"');
  }

  /** Gives each replica another order, as a copy of {@code Map.of} has in each JVM. */
  private static Set<String> inOrderOfReplica(AtomicInteger calls) {
    List<String> names = new ArrayList<>(List.of("a", "b", "c", "d"));
    Collections.rotate(names, calls.incrementAndGet());
    return new LinkedHashSet<>(names);
  }

  @DistributedWorkflow
  public static class Shipping {
    private final ReplicatedMap<String, Integer> booked = new ReplicatedMap<>("booked");

    public String run() {
      Set<Map.Entry<String, Integer>> entries = booked.entrySet();
      Map<String, Integer> quotes = quotes();
      Workflow.sleep(Duration.ofMinutes(1));
      booked.putAll(quotes);
      return entries.iterator().next().getKey();
    }

    @SideEffect(timeout = "10s")
    Map<String, Integer> quotes() {
      Map<String, Integer> cheapestFirst = new LinkedHashMap<>();
      cheapestFirst.put("ups", 5);
      cheapestFirst.put("dhl", 9);
      return cheapestFirst;
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"leader", "every-node"})
  void aStepsMapKeepsItsOrderAcrossAFailover(String owners) {
    try (VirtualCluster cluster =
        VirtualCluster.of(3).owners(Owners.of(owners)).register(Shipping.class).open()) {
      var run = cluster.start(Shipping::run, "w");
      cluster.advance(Duration.ofSeconds(5));
      var _ = cluster.killOwner("w");

      assertThat(run.result()).isEqualTo("ups");
    }
  }

  record Names(Set<String> all) {}

  @ParameterizedTest
  @ValueSource(strings = {"leader", "every-node"})
  void replicasWhoseSetsHaveOtherOrdersDoNotDiverge(String owners) {
    AtomicInteger calls = new AtomicInteger();
    WorkflowType<Names, Integer> child =
        WorkflowType.of(
            "child",
            1,
            Names.class,
            Integer.class,
            (context, names) -> names.all.size() + context.receive("more", Names.class).all.size());
    WorkflowType<String, Names> parent =
        WorkflowType.of(
            "parent",
            1,
            String.class,
            Names.class,
            (context, _) -> {
              Names names = new Names(inOrderOfReplica(calls));
              context.replicated("names", Names.class, new Names(Set.of())).set(names);
              var started = context.startChild(child, "child", names);
              started.signal("more", names);
              context.sleep(Duration.ofMinutes(started.result()));
              return names;
            });
    try (VirtualCluster cluster =
        VirtualCluster.of(3).owners(Owners.of(owners)).register(parent, child).open()) {
      var run = cluster.start(parent, "w", "");
      cluster.advance(Duration.ofSeconds(5));
      var _ = cluster.killOwner("w");

      assertThat(run.result().all).hasSize(4);
      assertThat(run.describe().divergences()).isEmpty();
      assertThat(calls).hasValueGreaterThan(1);
    }
  }

  record Hook(Set<String> tags, JsonNode body) {}

  @Test
  void aRepeatedStartMayHaveAnotherOrder() {
    var type = WorkflowType.of("w", 1, Hook.class, String.class, (_, hook) -> hook.tags.toString());
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      RaftoralClient client = cluster.client();
      var _ = client.start("w", "w", json("{'tags':['b','a'],'body':{'x':1,'y':[1,2]}}"));

      assertThat(
              client.start("w", "w", json("{'tags':['a','b'],'body':{'y':[1,2],'x':1}}")).result())
          .isEqualTo("\"[b, a]\"");
      assertThatThrownBy(
              () -> client.start("w", "w", json("{'tags':['b','a'],'body':{'x':1,'y':[2,1]}}")))
          .isInstanceOf(RefusedException.class);
    }
  }

  public record Parcel(String item, String address) {}

  @DistributedWorkflow
  public static class Delivery {
    private boolean isPaid;

    public String run(Parcel parcel) {
      Workflow.await(() -> isPaid);
      return Workflow.receive(parcel.item.isEmpty() ? "empty" : "packed", String.class)
          + parcel.address;
    }

    @Signal
    public void paid(Parcel parcel) {
      isPaid = true;
    }

    @Update
    public void redirect(int priority, Parcel parcel) {}

    @Query
    public boolean accepts(Parcel parcel) {
      return true;
    }
  }

  @Test
  void aMisspelledPropertyIsRefusedInEveryRequestAndAnExtraOneIsNot() {
    String misspelled = json("{'item':'tea','adress':'Main St'}");
    String extra = json("{'item':'tea','address':'Main St','adress':'old','sentAt':1}");
    try (VirtualCluster cluster = VirtualCluster.of(3).register(Delivery.class).open()) {
      RaftoralClient client = cluster.client();
      var run = client.start("Delivery", "w", extra);

      assertThat(
              List.<ThrowingCallable>of(
                  () -> client.start("Delivery", "other", misspelled),
                  () -> client.signal("w", "paid", "r1", misspelled),
                  () -> client.update("w", "redirect", "r2", "[1," + misspelled + "]"),
                  () -> client.query("w", "accepts", misspelled)))
          .allSatisfy(call ->
              assertThatThrownBy(call)
                  .hasMessageContaining(json("has 'adress', but Parcel declares 'address'")));
      client.signal("w", "paid", "r3", json("{'event':'ping'}"));
      client.signal("w", "packed", "r4", json("'to '"));
      assertThat(run.result()).isEqualTo("\"to Main St\"");
    }
  }

  @DistributedWorkflow
  public static class Approval {
    private boolean isApproved;

    public void run() {
      Workflow.await(() -> isApproved);
      notifyBuyer();
    }

    @SideEffect(timeout = "10s")
    void notifyBuyer() {
      Runnable unknownCode = () -> {};
      unknownCode.run();
    }

    @Signal
    public void approve() {
      isApproved = true;
    }
  }

  /** Receives a signal in code that it does not name. */
  @DistributedWorkflow
  public static class Delegating {
    private final Supplier<String> inbox;

    public Delegating(Supplier<String> inbox) {
      this.inbox = inbox;
    }

    @AllowNondeterminism(reason = "the supplier only receives")
    public String run() {
      Workflow.sleep(Duration.ofMinutes(1));
      return inbox.get();
    }

    @Signal
    public void approve() {}
  }

  @Test
  void anUnknownSignalIsRefusedOnlyIfAllNamesAreKnown() {
    WorkflowType<String, String> sender =
        WorkflowType.of(
            "sender",
            1,
            String.class,
            String.class,
            (context, target) -> {
              try {
                context.signal(target, "confirm", "");
                return "sent";
              } catch (RefusedException refused) {
                return String.valueOf(refused.getMessage());
              }
            });
    Supplier<String> inbox = () -> Workflow.receive("confirm", String.class);
    try (VirtualCluster cluster =
        VirtualCluster.of(3)
            .register(Approval.class)
            .register(Delegating.class, inbox)
            .register(sender)
            .open()) {
      RaftoralClient client = cluster.client();
      var _ = cluster.start(Approval::run, "closed");
      var open = cluster.start(Delegating::run, "open");

      assertThatThrownBy(() -> client.signal("closed", "confirm", "r1", "null"))
          .hasMessageContaining("it receives [approve]");
      assertThat(cluster.start(sender, "s", "closed").result()).contains("it receives [approve]");
      assertThatThrownBy(() -> client.signal("open", "aprove", "r2", "null"))
          .hasMessageContaining("it receives [approve]");
      client.signal("open", "confirm", "r3", "\"yes\"");
      assertThat(open.result()).isEqualTo("yes");
    }
  }
}
