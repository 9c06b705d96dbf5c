package io.raftoral.workflow.internal.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.raftoral.proto.Roster;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WorkerLoopTest {
  @Test
  void tasksThatGetNoThreadAreReleased() {
    ExhaustedRuntime runtime = new ExhaustedRuntime();
    Worker worker =
        new WorkerBuilder(() -> runtime, Envelopes.NONE)
            .handle(TaskType.of("mail", String.class, String.class), (input, effect) -> input)
            .start();

    runtime.advanceTo(60_000);

    assertThat(runtime.reports)
        .usingRecursiveFieldByFieldElementComparator()
        .containsExactlyInAnyOrder(TaskReport.release("n1.a.1"), TaskReport.release("n1.a.2"));
    assertThat(worker.running()).isZero();
  }

  @Test
  void aFailureCarriesTheProgressOfALostHeartbeat() {
    List<Runnable> threads = new ArrayList<>();
    CompletableFuture<Answer> heartbeat = new CompletableFuture<>();
    ExhaustedRuntime runtime =
        new ExhaustedRuntime() {
          @Override
          public Runnable spawn(Runnable task) {
            threads.add(task);
            return () -> {};
          }

          @Override
          public CompletableFuture<Answer> send(String address, Request request, long timeoutMs) {
            return nowMs > 0 && !heartbeat.isDone()
                ? heartbeat
                : super.send(address, request, timeoutMs);
          }
        };
    new WorkerBuilder(() -> runtime, Envelopes.NONE)
        .handle(
            TaskType.of("mail", String.class, String.class),
            (input, effect) -> {
              effect.progress().report(7);
              throw new IllegalStateException("the eighth mail failed");
            })
        .start();

    runtime.nowMs = 200;
    threads.getFirst().run();
    heartbeat.completeExceptionally(new IllegalStateException("the connection broke"));
    runtime.advanceTo(1_000);

    assertThat(runtime.reports)
        .filteredOn(TaskReport::isFinal)
        .extracting(TaskReport::progress)
        .containsExactly("7".getBytes(UTF_8));
  }

  @Test
  void aRequestThatRunsOutOfMemoryIsRepeated() {
    for (int failing = 0; failing <= 6; failing++) {
      AtomicInteger untilFailure = new AtomicInteger(failing);
      ExhaustedRuntime runtime =
          new ExhaustedRuntime() {
            @Override
            public CompletableFuture<Answer> send(String address, Request request, long timeoutMs) {
              if (untilFailure.decrementAndGet() == 0) {
                throw new OutOfMemoryError("injected");
              }
              return super.send(address, request, timeoutMs);
            }
          };
      Worker.Builder worker =
          new WorkerBuilder(() -> runtime, Envelopes.NONE)
              .handle(TaskType.of("mail", String.class, String.class), (input, effect) -> input);

      assertThatCode(
              () -> {
                worker.start();
                runtime.advanceTo(60_000);
              })
          .doesNotThrowAnyException();

      assertThat(runtime.reports)
          .as("request %d fails", failing)
          .filteredOn(TaskReport::isFinal)
          .hasSize(2);
    }
  }

  private record Timer(long dueMs, Runnable action) {}

  /** A process at its thread limit, whose node hands out two tasks. */
  private static class ExhaustedRuntime implements WorkerRuntime {
    final PriorityQueue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueMs));
    final List<TaskReport> reports = new ArrayList<>();
    long nowMs;
    private List<TaskExecution> waiting = List.of(execution("n1.a.1"), execution("n1.a.2"));

    void advanceTo(long endMs) {
      while (nowMs < endMs) {
        Timer next = timers.remove();
        nowMs = next.dueMs();
        next.action().run();
      }
    }

    private static TaskExecution execution(String id) {
      EffectContext effect =
          new EffectContext(
              "w",
              "mail",
              1,
              "i",
              "o",
              1,
              "n1",
              EffectProgress.NONE,
              "order",
              Map.of(),
              true,
              EffectCounts.NONE);
      return new TaskExecution(
          id, "null".getBytes(UTF_8), new byte[0], effect, "key", Map.of(), 1024);
    }

    @Override
    public CompletableFuture<Answer> send(String address, Request request, long timeoutMs) {
      CompletableFuture<Answer> response = new CompletableFuture<>();
      if (request instanceof Request.AskMembers) {
        response.complete(new Answer.Members(Roster.NONE, Map.of("n1", 1L), ""));
      } else if (request instanceof Request.ExchangeTasks exchange) {
        reports.addAll(exchange.reports());
        response.complete(new Answer.TaskBatch(waiting, Map.of(), false));
        waiting = List.of();
      } else if (!waiting.isEmpty()) {
        response.complete(new Answer.Accepted());
      }
      return response;
    }

    @Override
    public Runnable spawn(Runnable task) {
      throw new OutOfMemoryError("unable to create native thread");
    }

    @Override
    public long nowMs() {
      return nowMs;
    }

    @Override
    public long randomLong() {
      return 1;
    }

    @Override
    public void schedule(long delayMs, Runnable action) {
      timers.add(new Timer(nowMs + delayMs, action));
    }

    @Override
    public void sleep(long durationMs) {}

    @Override
    public boolean isDisconnected() {
      return false;
    }

    @Override
    public void await(CompletableFuture<?> future) {}

    @Override
    public void close() {}
  }
}
