package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Update-with-start, messages and child cancellation on real nodes, where threads race. */
class WorkflowInteractionIT {
  private static final WorkflowType<String, String> CHILD =
      WorkflowType.of(
          "child",
          1,
          String.class,
          String.class,
          (context, parent) ->
              context.saga(saga -> {
                saga.compensateWith(() -> context.signal(parent, "released", "compensated"));
                return context.receive("never", String.class);
              }));

  private static final WorkflowType<String, String> PARENT =
      WorkflowType.of(
          "parent",
          1,
          String.class,
          String.class,
          (context, _) -> {
            int[] sum = {0};
            context.onUpdate("add", Integer.class, Integer.class, (Integer n) -> sum[0] += n);
            try {
              return context
                  .startChild(CHILD, context.workflowId() + "-child", context.workflowId())
                  .result();
            } catch (WorkflowCancelledException _) {
              return context
                  .shielded(() -> context.poll("released", String.class))
                  .orElse("not compensated");
            }
          });

  @TempDir Path directory;

  @Test
  void concurrentClientsShareOneRunWhoseChildCompensates() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, PARENT, CHILD).startAll();
        RaftoralClient client = cluster.remote();
        ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int round = 0; round < 100; round++) {
        String id = "p" + round;
        Callable<Integer> add =
            () -> client.startAndUpdate(PARENT, id, "", "add", Integer.class, 1);
        List<Integer> sums = new ArrayList<>();
        for (Future<Integer> sum : callers.invokeAll(List.of(add, add, add))) {
          sums.add(sum.get());
        }
        assertThat(sums).containsExactlyInAnyOrder(1, 2, 3);
        // The updates can all be handled before the parent's first step starts the child.
        await()
            .atMost(Duration.ofMinutes(1))
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofMillis(1))
            .ignoreException(RefusedException.class)
            .until(() -> client.describe(id + "-child").summary().run() > 0);
        client.cancel(id, "stop");
        assertThat(client.handle(id, String.class).result(Duration.ofMinutes(1)))
            .isEqualTo("compensated");
      }
    }
  }
}
