package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.CpuWork;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** A node process whose side effects compute or sleep. Takes {@link NodeArguments}. */
public final class CpuLoadNode {
  private static final LongAdder EFFECTS = new LongAdder();
  private static final int PUBLISH_INTERVAL_MS = 20;

  /** The number of sequential side effects, and the CPU time and sleep time of each. */
  public record Work(int effects, int micros, long sleepMs) {}

  /**
   * A workflow that performs the given {@link Work}, and returns the name of the node that executed
   * its last side effect.
   */
  public static final WorkflowType<Work, String> TYPE =
      WorkflowType.of("burn", 1, Work.class, String.class, CpuLoadNode::runEffects);

  /** Where and when a side effect began, by the monotonic clock of that node's process. */
  public record StepStart(String node, long nanos) {}

  /** The side effects of one workflow, in their order. */
  public record StepStarts(List<StepStart> effects) {}

  /** Runs empty side effects sequentially, so the interval between two starts is the latency. */
  public static final WorkflowType<Integer, StepStarts> TIMED =
      WorkflowType.of("timed", 1, Integer.class, StepStarts.class, CpuLoadNode::timeEffects);

  private CpuLoadNode() {}

  private static String runEffects(WorkflowContext context, Work work) {
    String node = "";
    for (int i = 0; i < work.effects(); i++) {
      node =
          context
              .sideEffect("burn", String.class, effect -> execute(work, effect))
              .withTimeout(Duration.ofMinutes(1))
              .call();
    }
    return node;
  }

  private static String execute(Work work, EffectContext effect) throws InterruptedException {
    CpuWork.spin(work.micros());
    if (work.sleepMs() > 0) {
      Thread.sleep(work.sleepMs());
    }
    EFFECTS.increment();
    return effect.node();
  }

  private static StepStarts timeEffects(WorkflowContext context, int count) {
    List<StepStart> effects = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      effects.add(
          context
              .sideEffect(
                  "timed",
                  StepStart.class,
                  effect -> new StepStart(effect.node(), System.nanoTime()))
              .withTimeout(Duration.ofMinutes(1))
              .call());
    }
    return new StepStarts(effects);
  }

  /** Reads the number of completed side effects or tasks from a process's counter file. */
  public static long completedCount(Path directory, String name) throws IOException {
    return ByteBuffer.wrap(Files.readAllBytes(counter(directory, name))).getLong();
  }

  private static Path counter(Path directory, String name) {
    return directory.resolve(name + ".effects");
  }

  /** Runs until it is killed. */
  public static void main(String[] args) throws IOException, InterruptedException {

    NodeArguments.builder(args)
        .register(TYPE)
        .register(TIMED)
        .register(CpuLoadWorker.TYPE)
        .register(CpuLoadWorker.TIMED)
        .start();

    publishForever(EFFECTS, Path.of(args[3]), args[0]);
  }

  /** Keeps the count that {@link #completedCount} reads up to date. */
  static void publishForever(LongAdder count, Path directory, String name)
      throws IOException, InterruptedException {
    try (FileChannel file =
        FileChannel.open(
            counter(directory, name),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE)) {
      MappedByteBuffer counterBuffer = file.map(FileChannel.MapMode.READ_WRITE, 0, Long.BYTES);
      while (true) {
        counterBuffer.putLong(0, count.sum());
        TimeUnit.MILLISECONDS.sleep(PUBLISH_INTERVAL_MS);
      }
    }
  }
}
