package io.raftoral.simulation.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.WorkflowType;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class StalledThreadTest {
  @Test
  void aHangingThreadIsReportedWithItsLocation() {
    Deque<Runnable> turns = new ArrayDeque<>();
    List<String> warnings = new CopyOnWriteArrayList<>();
    HandedOverThreads threads = new HandedOverThreads(turns::add, 1, warnings::add);
    threads.spawn(
        "order-42",
        () -> {
          while (warnings.isEmpty()) {
            Thread.onSpinWait();
          }
        });

    Objects.requireNonNull(turns.poll()).run();

    assertThat(warnings)
        .singleElement()
        .asString()
        .contains("order-42", "loops or blocks at ", "StalledThreadTest.java:");
  }

  @Test
  void aTimedOutTestFailsAtTheStallAndRunsNothingFurther() {
    AtomicBoolean testFinished = new AtomicBoolean();
    Thread test = Thread.currentThread();
    WorkflowType<String, String> endless =
        WorkflowType.of(
            "endless",
            1,
            String.class,
            String.class,
            (context, input) -> {
              test.interrupt();
              while (!testFinished.get()) {
                Thread.onSpinWait();
              }
              return "";
            });
    VirtualCluster cluster = VirtualCluster.of(3).register(endless).effectsMayBlock().open();
    try {
      assertThatThrownBy(() -> cluster.start(endless, "order-42", "").result())
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("order-42")
          .hasMessageContaining("loops or blocks at " + StalledThreadTest.class.getName());
      assertThat(Thread.interrupted()).isTrue();
      assertThatThrownBy(cluster::close).hasMessageContaining("loops or blocks at ");
    } finally {
      testFinished.set(true);
    }
  }
}
