package io.raftoral.benchmarks.count;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Measures the resources that this process and its nodes use after the meter is created. */
final class Meter {
  private static final ThreadMXBean HEAP = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final Path THREADS = Path.of("/proc/self/task");

  /** Spans several health probes. A sample that missed some would charge them to the steps. */
  private static final int IDLE_MS = 1_500;

  private static final int IDLE_SAMPLES = 2;
  private static final String CONTEXT_SWITCHES_FIELD = "voluntary_ctxt_switches:";

  private final Supplier<Traffic> traffic;
  private final Traffic trafficBefore;
  private final Map<Path, Long> contextSwitchesBefore;
  private final long allocatedBefore;
  private final long startNanos;

  /** The cumulative log and network counters of all nodes. Raw entries count no commands. */
  record Traffic(long commands, long syncs, long logBytes, long frames, long sentBytes) {}

  Meter(Supplier<Traffic> traffic) throws IOException {
    this.traffic = traffic;
    trafficBefore = traffic.get();
    contextSwitchesBefore = contextSwitches();
    // Sampled last here and first at the end, because taking the other samples allocates.
    allocatedBefore = HEAP.getTotalThreadAllocatedBytes();
    startNanos = System.nanoTime();
  }

  /** Returns the costs of an idle cluster, per nanosecond. */
  static Map<Cost, Double> idle(Supplier<Traffic> traffic)
      throws IOException, InterruptedException {
    Map<Cost, Double> min = new EnumMap<>(Cost.class);
    // Take the minimum, because nodes may still be finishing earlier work.
    for (int i = 0; i < IDLE_SAMPLES; i++) {
      Meter meter = new Meter(traffic);
      Thread.sleep(IDLE_MS);
      long nanos = System.nanoTime() - meter.startNanos;
      meter
          .perStep(1, Map.of())
          .forEach((cost, count) -> min.merge(cost, count / nanos, Math::min));
    }
    return min;
  }

  /** Returns the costs per step, minus the {@link #idle} costs. Omits {@link Cost#COPIES}. */
  Map<Cost, Double> perStep(int steps, Map<Cost, Double> idle) throws IOException {
    long nanos = System.nanoTime() - startNanos;
    long allocated = HEAP.getTotalThreadAllocatedBytes() - allocatedBefore;
    long contextSwitches = 0;
    for (Map.Entry<Path, Long> thread : contextSwitches().entrySet()) {
      contextSwitches +=
          thread.getValue() - contextSwitchesBefore.getOrDefault(thread.getKey(), 0L);
    }
    Traffic now = traffic.get();
    Map<Cost, Double> perStep = new EnumMap<>(Cost.class);
    perStep.put(Cost.ALLOCATED, (double) allocated / steps);
    if (now.commands() > 0) {
      perStep.put(Cost.COMMANDS, (double) (now.commands() - trafficBefore.commands()) / steps);
    }
    perStep.put(Cost.SYNCS, (double) (now.syncs() - trafficBefore.syncs()) / steps);
    perStep.put(Cost.LOG_BYTES, (double) (now.logBytes() - trafficBefore.logBytes()) / steps);
    perStep.put(Cost.FRAMES, (double) (now.frames() - trafficBefore.frames()) / steps);
    perStep.put(Cost.SENT_BYTES, (double) (now.sentBytes() - trafficBefore.sentBytes()) / steps);
    if (Files.isDirectory(THREADS)) {
      perStep.put(Cost.WAKE_UPS, (double) contextSwitches / steps);
    }
    perStep.replaceAll((cost, count) -> count - idle.getOrDefault(cost, 0.0) * nanos / steps);
    return perStep;
  }

  /** Returns the voluntary context switches of each thread, on Linux. */
  private static Map<Path, Long> contextSwitches() throws IOException {
    if (!Files.isDirectory(THREADS)) {
      return Map.of();
    }
    try (Stream<Path> threads = Files.list(THREADS)) {
      return threads.collect(Collectors.toMap(Function.identity(), Meter::contextSwitches));
    }
  }

  private static long contextSwitches(Path thread) {
    try (Stream<String> lines = Files.lines(thread.resolve("status"))) {
      return lines
          .filter(line -> line.startsWith(CONTEXT_SWITCHES_FIELD))
          .mapToLong(
              line -> Long.parseLong(line.substring(CONTEXT_SWITCHES_FIELD.length()).strip()))
          .sum();
    } catch (IOException | UncheckedIOException ended) {
      // The thread has exited.
      return 0;
    }
  }
}
