package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.cluster.CpuLoadNode.StepStart;
import io.raftoral.benchmarks.cluster.CpuLoadNode.StepStarts;
import io.raftoral.benchmarks.load.CpuWork;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * A worker process whose tasks compute, and the workflows that call them. Arguments: its name, the
 * nodes' addresses, directory.
 *
 * <p>Each pool size has its own task name, which that many workers handle. A workflow thereby
 * selects the number of workers, and no process has to be restarted and warmed up again.
 */
public final class CpuLoadWorker {
  /** The numbers of workers that a workflow can select, in ascending order. */
  public static final List<Integer> POOL_SIZES = List.of(1, 2, 4);

  private static final int TASKS_PER_WORKFLOW = 100;

  /**
   * The input of {@link #TYPE}.
   *
   * @param workers one of {@link #POOL_SIZES}
   * @param micros the CPU time of each task
   */
  public record TaskLoad(int workers, int micros) {}

  /** Calls tasks sequentially. */
  public static final WorkflowType<TaskLoad, String> TYPE =
      WorkflowType.of(
          "burn-tasks",
          1,
          TaskLoad.class,
          String.class,
          (context, load) -> {
            TaskType<Integer, String> task = computeTask(load.workers());
            String worker = "";
            for (int i = 0; i < TASKS_PER_WORKFLOW; i++) {
              worker = context.task(task, load.micros()).call();
            }
            return worker;
          });

  /** Only the first worker handles this task, so all its times come from one clock. */
  private static final TaskType<Integer, StepStart> TIMED_TASK =
      TaskType.of("timed", Integer.class, StepStart.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  /** Like {@link CpuLoadNode#TIMED}, with tasks instead of local side effects. */
  public static final WorkflowType<Integer, StepStarts> TIMED =
      WorkflowType.of(
          "timed-tasks",
          1,
          Integer.class,
          StepStarts.class,
          (context, count) -> {
            List<StepStart> tasks = new ArrayList<>();
            for (int i = 0; i < count; i++) {
              tasks.add(context.task(TIMED_TASK, i).call());
            }
            return new StepStarts(tasks);
          });

  private CpuLoadWorker() {}

  /** Has no retries, so that no task is counted twice. */
  private static TaskType<Integer, String> computeTask(int poolSize) {
    return TaskType.of("compute-on-" + poolSize, Integer.class, String.class)
        .withTimeout(Duration.ofDays(1))
        .withRetry(RetryPolicy.NONE);
  }

  /** Returns the names of the workers in the pool of the given size. */
  public static List<String> pool(int size) {
    return IntStream.rangeClosed(1, size).mapToObj(number -> "worker-" + number).toList();
  }

  /** Runs until it is killed. */
  public static void main(String[] args) throws IOException, InterruptedException {
    String name = args[0];
    LongAdder completed = new LongAdder();
    RaftoralClient client =
        RaftoralClient.connect(List.of(args[1].split(",", -1)), Duration.ofMinutes(1));
    Worker.Builder builder = client.worker().name(name);
    for (int poolSize : POOL_SIZES) {
      if (pool(poolSize).contains(name)) {
        builder.handle(
            computeTask(poolSize),
            (micros, _) -> {
              CpuWork.spin(micros);
              completed.increment();
              return name;
            });
      }
    }
    if (pool(1).contains(name)) {
      builder.handle(TIMED_TASK, (_, effect) -> new StepStart(effect.node(), System.nanoTime()));
    }
    builder.start();
    CpuLoadNode.publishForever(completed, Path.of(args[2]), name);
  }
}
