package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class PlatformThreadEffectsTest {
  private static final int LIMIT = Math.max(8, 4 * Runtime.getRuntime().availableProcessors());

  @TempDir private Path directory;

  @DistributedWorkflow
  public static class Render {
    public String run(String input) {
      return heavy() + ", " + light();
    }

    @SideEffect(timeout = "10m", platformThread = true)
    String heavy() {
      return Thread.currentThread().isVirtual() + " " + Workflow.operationKey().isEmpty();
    }

    @SideEffect(timeout = "10m")
    boolean light() {
      return Thread.currentThread().isVirtual();
    }
  }

  @Test
  void onlyAnnotatedEffectsRunOnPlatformThreadsAndTheyKeepTheirContext() {
    try (TestCluster cluster = new TestCluster(directory, 1)) {
      cluster.others = (_, builder) -> builder.register(Render.class);
      assertThat(cluster.start("n1").client().start(Render::run, "r", "").result())
          .isEqualTo("false false, true");
    }
  }

  @Test
  void aTimeoutInterruptsTheThread() throws InterruptedException {
    CountDownLatch ended = new CountDownLatch(1);
    WorkflowType<String, String> type =
        WorkflowType.of(
            "slow",
            1,
            String.class,
            String.class,
            (run, _) -> {
              try {
                return run.sideEffect(
                        "block",
                        String.class,
                        _ -> {
                          RequestServerFixture.awaitQuietly(new CountDownLatch(1));
                          ended.countDown();
                          return "late";
                        })
                    .withPlatformThread()
                    .withTimeout(Duration.ofMillis(50))
                    .withRetry(RetryPolicy.NONE)
                    .call();
              } catch (SideEffectFailedException failed) {
                return failed.failureType();
              }
            });
    try (TestCluster cluster = new TestCluster(directory, 1, type)) {
      assertThat(cluster.start("n1").client().start(type, "w", "").result())
          .isEqualTo(TimeoutException.class.getName());
      ended.await();
    }
  }

  @Test
  void effectsBeyondTheLimitWaitCanBeCancelledAndTakeOverFreedThreads() {
    Set<String> begun = ConcurrentHashMap.newKeySet();
    CountDownLatch released = new CountDownLatch(1);
    WorkflowType<String, String> type =
        WorkflowType.of(
            "heavy",
            1,
            String.class,
            String.class,
            (run, _) ->
                run.sideEffect(
                        "block",
                        String.class,
                        effect -> {
                          begun.add(effect.workflowId());
                          released.await();
                          return "done";
                        })
                    .withTimeout(Duration.ofMinutes(10))
                    .withDelivery(Delivery.AT_MOST_ONCE)
                    .withPlatformThread()
                    .call());
    try (TestCluster cluster = new TestCluster(directory, 1, type)) {
      // A lease that lapses on a busy machine would make the outcomes unknown.
      cluster.others = (_, builder) -> builder.electionTimeout(Duration.ofSeconds(3));
      RaftoralClient client = cluster.start("n1").client();
      List<WorkflowHandle<String>> first =
          IntStream.range(0, LIMIT).mapToObj(i -> client.start(type, "w" + i, "")).toList();
      await().atMost(TestCluster.MAX_WAIT).until(() -> begun.size() == LIMIT);

      WorkflowHandle<String> cancelled = client.start(type, "cancelled", "");
      WorkflowHandle<String> next = client.start(type, "next", "");
      cancelled.cancel("no longer needed");
      assertThatThrownBy(cancelled::result).isInstanceOf(RaftoralException.class);
      assertThat(cancelled.describe().summary().status()).isEqualTo(RunStatus.CANCELLED);
      assertThat(begun).hasSize(LIMIT);

      first.getFirst().terminate("frees a thread");
      await().atMost(TestCluster.MAX_WAIT).until(() -> begun.contains("next"));
      released.countDown();
      assertThat(next.result()).isEqualTo("done");
      assertThat(begun).doesNotContain("cancelled");
    } finally {
      released.countDown();
    }
  }
}
