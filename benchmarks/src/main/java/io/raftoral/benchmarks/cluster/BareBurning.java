package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.Computing;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** Computes what side effects of {@link BurningNode} do, without a cluster. Arguments: for how many seconds, and those before it counts. */
public final class BareBurning {
  private static final int MICROS = 1_000;

  private BareBurning() {}

  public static void main(String[] args) throws InterruptedException {
    LongAdder done = new LongAdder();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
      threads.add(
          Thread.ofPlatform()
              .daemon()
              .start(
                  () -> {
                    while (!Thread.currentThread().isInterrupted()) {
                      Computing.take(MICROS);
                      done.increment();
                    }
                  }));
    }
    TimeUnit.SECONDS.sleep(Long.parseLong(args[1]));
    long before = done.sum();
    TimeUnit.SECONDS.sleep(Long.parseLong(args[0]));
    System.out.println(done.sum() - before);
    threads.forEach(Thread::interrupt);
  }
}
