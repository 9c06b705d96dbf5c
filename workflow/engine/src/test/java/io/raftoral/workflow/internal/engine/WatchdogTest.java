package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.storage.StateStore;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.storage.table.TableStateStore;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.lint.LintPolicy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Detection of workflow threads that loop or block in application code. */
class WatchdogTest {
  private static final long STUCK_AFTER_MS = 100;

  private final VirtualThreadRuntime runtime = new VirtualThreadRuntime("n1");
  private final Queue<RunProblem> reportedProblems = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean released = new AtomicBoolean();
  private final CountDownLatch latch = new CountDownLatch(1);
  private StateStore store = new MemoryStateStore(new MemoryDisk());
  private AutoCloseable log = () -> {};

  private WorkflowEngine startRun(WorkflowCode<String, String> code) {
    return startRun(WorkflowType.of("w", 1, String.class, String.class, code));
  }

  private WorkflowEngine startRun(WorkflowType<?, ?> type) {
    WorkflowEngine engine =
        new WorkflowEngine(
            EngineConfig.of("test", "n1", 1).withStuckAfterMs(STUCK_AFTER_MS),
            List.of(type),
            store,
            runtime,
            new NodeListener() {
              @Override
              public void runStuck(String node, String workflowId, RunProblem problem) {
                reportedProblems.add(problem);
              }
            });
    log = new SingleNodeLog(engine, 1);
    engine
        .requests()
        .execute(new Request.Announce(1, "n1", engine.views().announcedTypes(), "a"))
        .join();
    await().until(() -> engine.status().active());
    var _ =
        engine
            .requests()
            .execute(new Request.Start("w", 1, "w", "\"in\"".getBytes(StandardCharsets.UTF_8)));
    return engine;
  }

  @AfterEach
  void release() throws Exception {
    released.set(true);
    latch.countDown();
    log.close();
    runtime.close();
  }

  @Test
  void aLoopThatSpendsItsTimeInEngineMethodsIsReportedAtItsOwnLine() {
    WorkflowEngine engine =
        startRun((context, input) -> {
          while (!released.get()) {
            try {
              // Fails inside the engine, before any operation is recorded.
              context.replicated("", String.class, "");
            } catch (IllegalArgumentException retried) {
              Thread.onSpinWait();
            }
          }
          return input;
        });
    await().until(() -> !reportedProblems.isEmpty());
    assertThat(reportedProblems.element().message()).contains("WatchdogTest.java:");
    released.set(true);
    awaitRunEnd(engine);
  }

  private static void awaitRunEnd(WorkflowEngine engine) {
    await().until(() -> engine.status().endedRuns() == 1);
    await().until(() -> engine.status().stuckRuns() == 0);
  }

  @Test
  void anEndlessLoopIsReportedWithItsStackAndForgottenWhenItEnds() {
    WorkflowEngine engine =
        startRun((context, input) -> {
          context.now();
          while (!released.get()) {
            Thread.onSpinWait();
          }
          return input;
        });

    await().until(() -> engine.status().stuckRuns() == 1);
    RunProblem problem = Objects.requireNonNull(engine.views().replica("w").problem());
    assertThat(problem.kind()).isEqualTo(RunProblem.Kind.STUCK);
    assertThat(problem.line()).contains("WatchdogTest.java:");
    assertThat(problem.message())
        .contains("more than " + STUCK_AFTER_MS + " ms", "WatchdogTest.java:");
    assertThat(problem.stack()).anyMatch(frame -> frame.contains("WatchdogTest"));
    assertThat(Objects.requireNonNull(engine.views().describe("w")).problem())
        .contains("WatchdogTest.java:");
    await().until(() -> reportedProblems.size() == 1);

    released.set(true);
    awaitRunEnd(engine);
    assertThat(reportedProblems).hasSize(1);
  }

  @DistributedWorkflow(name = "w")
  static class Spinning {
    private final AtomicBoolean released;

    Spinning(AtomicBoolean released) {
      this.released = released;
    }

    public String run(String input) {
      while (!released.get()) {
        Thread.onSpinWait();
      }
      return input;
    }
  }

  @Test
  void anAnnotatedClassIsReportedUnderItsOwnName() {
    WorkflowEngine engine =
        startRun(Registration.of(Spinning.class, true, LintPolicy.NONE, released));

    await().until(() -> engine.status().stuckRuns() == 1);
    RunProblem problem = Objects.requireNonNull(engine.views().replica("w").problem());
    assertThat(problem.line()).contains("WatchdogTest$Spinning.run(WatchdogTest.java:");
    assertThat(problem.stack()).noneMatch(frame -> frame.contains("Woven"));
  }

  @Test
  void aCallThatBlocksOutsideTheEngineIsReported() {
    WorkflowEngine engine =
        startRun((context, input) -> {
          try {
            latch.await();
          } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
          }
          return input;
        });

    await().until(() -> !reportedProblems.isEmpty());
    assertThat(reportedProblems.element().stack())
        .anyMatch(frame -> frame.contains("CountDownLatch.await"));
    latch.countDown();
    awaitRunEnd(engine);
  }

  @Test
  void slowEffectsAndTimersAreNotReported() {
    WorkflowEngine engine =
        startRun((context, input) -> {
          context.sleep(Duration.ofMillis(4 * STUCK_AFTER_MS));
          context
              .sideEffect(
                  "slow",
                  Boolean.class,
                  effect -> latch.await(4 * STUCK_AFTER_MS, TimeUnit.MILLISECONDS))
              .withTimeout(Duration.ofMinutes(10))
              .call();
          return input;
        });
    awaitRunEnd(engine);

    assertThat(reportedProblems).isEmpty();
  }

  @Test
  void aThreadThatWaitsForASlowStateStoreIsNotReported() {
    CompletableFuture<Thread> workflowThread = new CompletableFuture<>();
    store =
        new TableStateStore(new MemoryDisk().attach(), "slow store") {
          @Override
          public byte @Nullable [] get(byte[] key) {
            if (Thread.currentThread().equals(workflowThread.getNow(null))
                && !released.getAndSet(true)) {
              // The watchdog's checks run on the same timer thread, in order.
              for (int check = 0; check < 4; check++) {
                CompletableFuture<Boolean> checked = new CompletableFuture<>();
                runtime.schedule(STUCK_AFTER_MS, () -> checked.complete(true));
                checked.join();
              }
            }
            return super.get(key);
          }
        };
    WorkflowEngine engine =
        startRun((context, _) -> {
          workflowThread.complete(Thread.currentThread());
          return context.receive("go", String.class);
        });
    workflowThread.join();
    var _ =
        engine
            .requests()
            .execute(
                new Request.Signal("w", "r", "go", "\"\"".getBytes(StandardCharsets.UTF_8), false));

    awaitRunEnd(engine);
    assertThat(released).isTrue();
    assertThat(reportedProblems).noneMatch(problem -> problem.line().contains(".get("));
  }
}
