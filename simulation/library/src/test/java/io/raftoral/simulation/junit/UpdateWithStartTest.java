package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class UpdateWithStartTest {
  @DistributedWorkflow
  static class Cart {
    @Replicated int items;

    public String run(String customer) {
      Workflow.sleep(Duration.ofHours(1));
      return customer + items;
    }

    @Update
    public int add(int count) {
      if (count < 0) {
        throw new IllegalArgumentException("negative");
      }
      items += count;
      return items;
    }

    @Update
    public int size() {
      return items;
    }
  }

  /** Finishes too soon for an update that is sent after the start. */
  private static final WorkflowType<String, String> BRIEF =
      WorkflowType.of(
          "brief",
          1,
          String.class,
          String.class,
          (context, input) -> {
            context.onUpdate("greet", String.class, String.class, (String name) -> input + name);
            context.sleep(Duration.ZERO);
            return input;
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Cart.class)
          .register(BRIEF)
          .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32])))
          .build();

  private int add(StartOptions options, int count) {
    return cluster
        .client()
        .with(options)
        .startAndUpdate(Cart::run, "cart", "ann", Cart::add, count);
  }

  private int add(String requestId, int count) {
    return add(StartOptions.DEFAULT.withRequestId(requestId), count);
  }

  @Test
  @Tag("long")
  void repeatedCallsTakeEffectOnceWithACrashAtEveryStep() {
    // The steps include those of the cart that the requests start.
    cluster
        .everyStepOf(Cart::run, "bystander", "bob")
        .withRequests(_ -> {
          assertThat(add("first", 2)).isEqualTo(2);
          assertThat(add("second", 3)).isEqualTo(5);
        })
        .withCheck(_ -> {
          cluster.advance(Duration.ofMinutes(1));
          assertThat(cluster.describe("cart").result()).isEqualTo("\"ann5\"");
        })
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void updateIsInTheInboxBeforeTheCodeStarts() {
    assertThat(cluster.client().startAndUpdate(BRIEF, "b", "hello ", "greet", String.class, "ann"))
        .isEqualTo("hello ann");
  }

  @Test
  void failedUpdateLeavesTheRunStarted() {
    assertThatThrownBy(() -> add("first", -1)).isInstanceOf(UpdateFailedException.class);
    assertThat(cluster.client().find(Cart.class, "cart").update(Cart::add, 1)).isEqualTo(1);
  }

  @Test
  void undeclaredUpdateStartsNothing() {
    assertThatThrownBy(
            () -> cluster.client().startAndUpdate("Cart", "cart", "\"bob\"", "typo", "1"))
        .hasMessageContaining("has no update \"typo\"");
    assertThat(add("first", 1)).isEqualTo(1);
  }

  @Test
  void conflictingCallsAreRefusedAndChangeNothing() {
    add("first", 1);
    assertThatThrownBy(
            () -> cluster.client().startAndUpdate(Cart::run, "cart", "bob", Cart::add, 1))
        .hasMessageContaining("with another input");
    assertThatThrownBy(() ->
            cluster
                .client()
                .with(StartOptions.DEFAULT.withRequestId("first"))
                .startAndUpdate(Cart::run, "cart", "ann", Cart::size))
        .hasMessageContaining("already used for a different request");
    assertThatThrownBy(() -> add(StartOptions.DEFAULT.withSignal("s", 1), 1))
        .isInstanceOf(ConfigurationException.class);
    assertThat(add("second", 0)).isEqualTo(1);
  }

  @Test
  void finishedRunIsReplacedOnlyIfItsIdMayBeReused() {
    cluster.client().queues().put("q", QueueLimits.NONE);
    add("first", 1);
    cluster.advance(Duration.ofHours(2));
    assertThatThrownBy(() -> add("second", 1))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("has ended");
    assertThat(add(StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED).withQueue("q"), 7))
        .isEqualTo(7);
  }
}
