package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ProcessLocalTest {
  @DistributedWorkflow
  public static class Counting {
    private final IntSupplier counter;

    public Counting(IntSupplier counter) {
      this.counter = counter;
    }

    public int run() {
      next();
      Workflow.sleep(Duration.ofHours(1));
      return next();
    }

    @SideEffect(timeout = "10s")
    int next() {
      return counter.getAsInt();
    }
  }

  private final ProcessLocal<IntSupplier> counter =
      ProcessLocal.of(() -> new AtomicInteger()::incrementAndGet);

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(Counting.class, counter).build();

  @Test
  void runsShareAnInstanceUntilTheProcessEnds() {
    assertThat(cluster.start(Counting::run, "a").result()).isEqualTo(2);
    assertThat(cluster.start(Counting::run, "b").result()).isEqualTo(4);
    cluster.restartAll();
    assertThat(cluster.start(Counting::run, "c").result()).isEqualTo(2);
    cluster.deploy(Counting.class, counter);
    assertThat(cluster.start(Counting::run, "d").result()).isEqualTo(2);
  }

  @Test
  void everyStepFindsStateThatOnlyOneNodeHas() {
    assertThatThrownBy(
            () -> cluster.everyStepOf(Counting::run, "a").survives(Disaster.LEADER_CRASH))
        .hasMessageContainingAll("expected: COMPLETED 2", "actual:   COMPLETED 1");
  }

  @Test
  void onlyASideEffectGetsAnInstance() {
    IntSupplier indirect = () -> counter.get().getAsInt();
    cluster.deploy(Counting.class, indirect);
    assertThat(cluster.start(Counting::run, "a").result()).isEqualTo(2);
    assertThatThrownBy(counter::get).hasMessageContaining("in a side effect");
  }
}
