package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.metrics.MetricsSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Spinning effects that ignore interrupts and outnumber the CPUs. */
@Timeout(120)
class BusyEffectsTest {
  private static final int SPINNING_EFFECTS = Runtime.getRuntime().availableProcessors() + 2;

  @Test
  void spinningEffectsTimeOutAndDoNotBlockOtherWorkflows(@TempDir Path directory) {
    AtomicBoolean released = new AtomicBoolean();
    WorkflowType<Integer, String> busy =
        WorkflowType.of(
            "busy",
            1,
            Integer.class,
            String.class,
            (context, number) -> {
              try {
                return context
                    .sideEffect(
                        "spin",
                        String.class,
                        effect -> {
                          while (!released.get()) {
                            Thread.onSpinWait();
                          }
                          return "released";
                        })
                    .withTimeout(Duration.ofSeconds(1))
                    .withRetry(RetryPolicy.NONE)
                    .call();
              } catch (SideEffectFailedException late) {
                return late.failureType();
              }
            });
    WorkflowType<Integer, Integer> quick =
        WorkflowType.of("quick", 1, Integer.class, Integer.class, (context, number) -> number + 1);
    try (TestCluster cluster = new TestCluster(directory, 1, busy, quick)) {
      RaftoralNode node = cluster.start("n1");
      RaftoralClient client = node.client();
      List<WorkflowHandle<String>> handles = new ArrayList<>();
      for (int i = 0; i < SPINNING_EFFECTS; i++) {
        handles.add(client.start(busy, "busy" + i, i));
      }
      assertThat(client.start(quick, "quick", 1).result()).isEqualTo(2);
      assertThat(handles)
          .allSatisfy(
              handle -> assertThat(handle.result()).isEqualTo(TimeoutException.class.getName()));
      // Counts the timed-out effects that still run. There are more if the node lost its lease
      // on a busy machine, because it then executes the effects again in the next term.
      assertThat(((MetricsSource) node).measurements().engine().leftEffects())
          .isGreaterThanOrEqualTo(SPINNING_EFFECTS);

      released.set(true);
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> ((MetricsSource) node).measurements().engine().leftEffects() == 0);
    } finally {
      released.set(true);
    }
  }
}
