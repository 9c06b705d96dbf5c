package io.raftoral.simulation.workload;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.SimWorker;
import io.raftoral.simulation.workload.LongTaskProgram.Kind;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.internal.wire.TaskExecution;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The handlers of {@link LongTaskProgram} in one worker process. */
final class LongTaskWorker {
  private final SimWorker process;
  private final SimRandom random;
  private final World world;

  /** The execution of {@link Kind#CANCELLED} that a node has sent to this process last. */
  private String lastSent = "";

  /** The start time of each running {@link Kind#CANCELLED} handler, by execution ID. */
  private final Map<String, Long> runningSinceNanos = new TreeMap<>();

  /** An input type that takes long to reject its value, as a slow key service would. */
  record Undecodable(String workflowId) {
    Undecodable {
      try {
        Objects.requireNonNull(SimRuntime.ofEffect()).sleep(3_000_000_000L);
      } catch (InterruptedException interrupted) {
        throw new IllegalStateException(interrupted);
      }
      if (!workflowId.isEmpty()) {
        throw new IllegalArgumentException("an input of a newer build");
      }
    }
  }

  LongTaskWorker(World world, SimWorker process, SimRandom random) {
    this.world = world;
    this.process = process;
    this.random = random;
  }

  void register(Worker.Builder builder) {
    builder
        .handle(TaskType.of(Kind.DECLINED.name(), Undecodable.class, String.class), (_, _) -> "")
        .handle(Kind.ONCE.type(), (input, _) -> work(input, random.between(1_000, 5_000)))
        .handle(Kind.LIMITED.type(), (input, _) -> work(input, random.between(1_000, 1_400)))
        .handle(Kind.OVERDUE.type(), (input, _) -> work(input, 10_000))
        .handle(Kind.CANCELLED.type(), (input, _) -> workUntilCancelled(input));
  }

  private String work(LongTaskProgram.Input input, long durationMs) throws InterruptedException {
    process.sleep(durationMs);
    return input.workflowId();
  }

  void onSent(TaskExecution execution) {
    if (execution.effect().effect().equals(Kind.CANCELLED.name())) {
      lastSent = execution.id();
    }
  }

  private String workUntilCancelled(LongTaskProgram.Input input) throws InterruptedException {
    String execution = lastSent;
    runningSinceNanos.put(execution, world.nowNanos());
    try {
      return work(input, 5_000);
    } finally {
      runningSinceNanos.remove(execution);
    }
  }

  /**
   * Returns the running executions of {@link Kind#CANCELLED}, except those that a frozen process
   * could not interrupt.
   */
  Stream<String> cancellableExecutions() {
    return runningSinceNanos.entrySet().stream()
        .filter(each -> process.isAlive() && !process.wasPausedSince(each.getValue()))
        .map(Map.Entry::getKey);
  }
}
