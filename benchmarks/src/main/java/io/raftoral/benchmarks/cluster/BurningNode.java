package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.Computing;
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
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** A node process whose side effects compute or sleep. Takes {@link NodeArguments}. */
public final class BurningNode {
  private static final LongAdder EFFECTS = new LongAdder();
  private static final int COUNTED_EVERY_MS = 20;

  /** The number of sequential side effects, and the CPU time and sleep time of each. */
  public record Work(int effects, int micros, long sleepMs) {}

  /** Returns the name of the node that executed the last side effect. */
  public static final WorkflowType<Work, String> TYPE =
      WorkflowType.of("burn", 1, Work.class, String.class, BurningNode::runEffects);

  /** Where and when a side effect began, by the monotonic clock of that node's process. */
  public record Began(String node, long nanos) {}

  /** The side effects of one workflow, in their order. */
  public record Timed(List<Began> effects) {}

  /** Runs empty side effects sequentially, so the interval between two starts is the latency. */
  public static final WorkflowType<Integer, Timed> TIMED =
      WorkflowType.of("timed", 1, Integer.class, Timed.class, BurningNode::timeEffects);

  private BurningNode() {}

  private static String runEffects(WorkflowContext context, Work work) {
    String node = "";
    for (int i = 0; i < work.effects(); i++) {
      node = context.sideEffect("burn", String.class, effect -> execute(work, effect)).call();
    }
    return node;
  }

  private static String execute(Work work, EffectContext effect) throws InterruptedException {
    Computing.take(work.micros());
    if (work.sleepMs() > 0) {
      Thread.sleep(work.sleepMs());
    }
    EFFECTS.increment();
    return effect.node();
  }

  private static Timed timeEffects(WorkflowContext context, int count) {
    List<Began> effects = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      effects.add(
          context
              .sideEffect(
                  "timed", Began.class, effect -> new Began(effect.node(), System.nanoTime()))
              .call());
    }
    return new Timed(effects);
  }

  /** Reads the number of completed side effects or tasks from a process's counter file. */
  public static long effects(Path directory, String name) throws IOException {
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
        .register(BurningWorker.TYPE)
        .register(BurningWorker.TIMED)
        .start();

    publishForever(EFFECTS, Path.of(args[3]), args[0]);
  }

  /** Keeps the count that {@link #effects} reads up to date. */
  static void publishForever(LongAdder count, Path directory, String name)
      throws IOException, InterruptedException {
    try (FileChannel file =
        FileChannel.open(
            counter(directory, name),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE)) {
      MappedByteBuffer counted = file.map(FileChannel.MapMode.READ_WRITE, 0, Long.BYTES);
      while (true) {
        counted.putLong(0, count.sum());
        TimeUnit.MILLISECONDS.sleep(COUNTED_EVERY_MS);
      }
    }
  }
}
