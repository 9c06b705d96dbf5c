package io.raftoral.workflow.internal.engine.runtime;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * The carrier threads of the JVM's virtual thread scheduler at one moment. Inspecting them needs no
 * safepoint.
 */
final class Carriers {
  /** The scheduler's default limit for its number of carriers. */
  static final int DEFAULT_MAX = 256;

  /**
   * No task is submitted while this many are queued. Each takes one array element, so this bounds
   * the heap used to a few MiB.
   */
  private static final int MAX_QUEUED_TASKS = 1 << 19;

  private static final ForkJoinTask<?> NO_OP = ForkJoinTask.adapt(() -> {});

  private final ThreadMXBean bean = ManagementFactory.getThreadMXBean();
  private final List<Thread> threads;

  /** A virtual thread that occupies a carrier. */
  record Mount(long carrierId, long threadId, String threadName) {}

  Carriers() {
    ThreadGroup root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    Thread[] all = new Thread[root.activeCount() + DEFAULT_MAX];
    threads =
        Arrays.stream(all, 0, root.enumerate(all))
            .filter(thread -> thread.getClass().getSimpleName().equals("CarrierThread"))
            .toList();
  }

  /** The CPU time of each carrier, by thread ID. */
  Map<Long, Long> cpuNanos() {
    return threads.stream()
        .collect(
            Collectors.toMap(Thread::threadId, thread -> bean.getThreadCpuTime(thread.threadId())));
  }

  /**
   * The mounted virtual threads, by thread ID. The JVM reports a carrier as waiting for a lock that
   * its virtual thread owns.
   */
  Map<Long, Mount> mounts() {
    Map<Long, Mount> mounts = new HashMap<>();
    for (ThreadInfo carrier :
        bean.getThreadInfo(threads.stream().mapToLong(Thread::threadId).toArray(), 0)) {
      if (carrier != null && carrier.getLockOwnerId() > 0) {
        mounts.put(
            carrier.getLockOwnerId(),
            new Mount(
                carrier.getThreadId(),
                carrier.getLockOwnerId(),
                String.valueOf(carrier.getLockOwnerName())));
      }
    }
    return mounts;
  }

  /**
   * Makes the scheduler use its parallelism. A {@link ForkJoinPool} does not start a worker when
   * its parallelism is raised, only when a task enters a queue that is empty or has to grow. So
   * this submits the same empty task until a worker starts.
   *
   * @param needed whether a virtual thread still waits for a carrier
   */
  void activateSpare(BooleanSupplier needed) throws InterruptedException {
    if (threads.isEmpty() || !(threads.getFirst() instanceof ForkJoinWorkerThread carrier)) {
      return;
    }
    ForkJoinPool pool = carrier.getPool();
    int active = pool.getActiveThreadCount();
    if (active >= pool.getParallelism()) {
      return;
    }
    // The submitting thread determines the queue. A new thread for each call avoids doubling the
    // same queue again and again.
    Thread.ofPlatform()
        .daemon()
        .name("raftoral-carriers-activate")
        .start(() -> {
          int allowed = MAX_QUEUED_TASKS - pool.getQueuedSubmissionCount();
          for (int i = 0;
              i < allowed && pool.getActiveThreadCount() == active && needed.getAsBoolean();
              i++) {
            var _ = pool.externalSubmit(NO_OP);
          }
        })
        .join();
  }
}
