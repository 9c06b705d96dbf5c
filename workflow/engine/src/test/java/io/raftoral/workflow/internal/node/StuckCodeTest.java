package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Application code that blocks its thread. {@code FaultyCodeIT} covers code that spins. */
@Timeout(120)
@AllowNondeterminism(reason = "the workflows misbehave on purpose")
class StuckCodeTest {
  private static final CompletableFuture<String> INPUT_RELEASED = new CompletableFuture<>();
  private static final AtomicInteger INPUTS_STUCK = new AtomicInteger();

  @TempDir private Path directory;
  private final CompletableFuture<String> released = new CompletableFuture<>();
  private final CountDownLatch entered = new CountDownLatch(1);

  record Input(boolean blocks) {
    Input {
      if (blocks && Thread.currentThread().getName().contains("-requests-")) {
        INPUTS_STUCK.incrementAndGet();
        INPUT_RELEASED.join();
      }
    }
  }

  @AfterEach
  void release() {
    released.complete("");
  }

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("stuck", 1, String.class, String.class, code);
  }

  private static void awaitProblems(RaftoralNode node, String... kinds) {
    await()
        .atMost(TestCluster.MAX_WAIT)
        .until(() ->
            node.health().problems().stream()
                .map(NodeProblem::kind)
                .toList()
                .equals(List.of(kinds)));
  }

  private void startAndTerminate(RaftoralNode node, WorkflowType<String, String> type)
      throws InterruptedException {
    WorkflowHandle<String> run = node.client().start(type, "w", "");
    entered.await();
    run.terminate("it is stuck");
  }

  @Test
  void aLeakedThreadShowsInHealthStatusAndMetersUntilItEnds() throws InterruptedException {
    WorkflowType<String, String> type =
        type((_, _) -> {
          entered.countDown();
          return released.join();
        });
    try (TestCluster cluster = new TestCluster(directory, 1, type)) {
      RaftoralNode node = cluster.start("n1");
      SimpleMeterRegistry meters = new SimpleMeterRegistry();
      new RaftoralMetrics(node).bindTo(meters);
      startAndTerminate(node, type);

      awaitProblems(node, "leaked-threads");
      assertThat(node.health().available()).isTrue();
      assertThat(node.status().warnings())
          .singleElement()
          .asString()
          .contains("leaked threads", "n1/w", "StuckCodeTest.java");
      await()
          .until(() ->
              meters
                      .get("raftoral.health.problem")
                      .tags("kind", "leaked-threads", "severity", "degraded")
                      .gauge()
                      .value()
                  == 1);

      released.complete("");
      awaitProblems(node);
    }
  }

  @Test
  @Tag("long")
  void shadowsOfATerminatedRunAreReportedToo() throws InterruptedException {
    CountDownLatch everywhere = new CountDownLatch(3);
    WorkflowType<String, String> type =
        type((_, _) -> {
          everywhere.countDown();
          return released.join();
        });
    try (TestCluster cluster = new TestCluster(directory, 3, type).startAll()) {
      WorkflowHandle<String> run = cluster.leader().client().start(type, "w", "");
      everywhere.await();
      run.terminate("it is stuck");
      cluster.nodes().forEach(node -> awaitProblems(node, "leaked-threads"));
      released.complete("");
      cluster.nodes().forEach(node -> awaitProblems(node));
    }
  }

  @Test
  @Tag("long")
  void aTerminatedRunThatBlocksInterruptiblyIsInterrupted() throws InterruptedException {
    CountDownLatch ended = new CountDownLatch(1);
    WorkflowType<String, String> type =
        type((_, _) -> {
          try {
            entered.countDown();
            return released.get();
          } finally {
            ended.countDown();
          }
        });
    try (TestCluster cluster = new TestCluster(directory, 1, type)) {

      RaftoralNode node = cluster.start("n1");
      startAndTerminate(node, type);
      ended.await();
      awaitProblems(node);
    }
  }

  @Test
  @Tag("long")
  void aRetryLoopThatCatchesEveryThrowableIsParkedAfterItsRunEnds() throws InterruptedException {
    AtomicReference<Thread> thread = new AtomicReference<>(Thread.currentThread());
    WorkflowType<String, String> type =
        type((run, _) -> {
          thread.set(Thread.currentThread());
          while (!released.isDone()) {
            try {
              entered.countDown();
              run.receive("never", String.class);
            } catch (Throwable swallowed) {
              // The bug under test.
            }
          }
          return "";
        });
    try (TestCluster cluster = new TestCluster(directory, 1, type)) {

      RaftoralNode node = cluster.start("n1");
      startAndTerminate(node, type);
      awaitProblems(node, "leaked-threads");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> thread.get().getState() == Thread.State.WAITING);
    }
  }

  @Test
  @Tag("long")
  void inputsThatNeverDeserializeCostOneRequestThreadEachAndStopNoOtherRequest()
      throws InterruptedException {
    WorkflowType<Input, String> type =
        WorkflowType.of("input", 1, Input.class, String.class, (_, _) -> "done");
    try (TestCluster cluster = new TestCluster(directory, 1, type)) {
      cluster.others = (_, builder) -> builder.clientTimeout(Duration.ofSeconds(20));
      RaftoralNode node = cluster.start("n1");
      for (String id : List.of("a", "b")) {
        Thread caller =
            Thread.ofPlatform().unstarted(() -> node.client().start(type, id, new Input(true)));
        caller.setUncaughtExceptionHandler((_, _) -> {});
        caller.start();
      }
      await().atMost(TestCluster.MAX_WAIT).until(() -> INPUTS_STUCK.get() == 2);
      assertThat(node.client().start(type, "c", new Input(false)).result()).isEqualTo("done");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> node.health().problems().toString().contains("2 request threads"));

      try (RaftoralClient withShortTimeout =
          RaftoralClient.connect(
              ClientOptions.of(List.of(node.address())).withTimeout(Duration.ofSeconds(1)))) {
        assertThatThrownBy(() -> withShortTimeout.start(type, "a", new Input(true)))
            .isInstanceOf(RaftoralException.class);
      }
      assertThat(INPUTS_STUCK).hasValue(2);

      INPUT_RELEASED.complete("");
      awaitProblems(node);
    } finally {
      INPUT_RELEASED.complete("");
    }
  }
}
