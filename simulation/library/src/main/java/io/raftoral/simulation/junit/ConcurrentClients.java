package io.raftoral.simulation.junit;

import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;

/** The threads of {@link VirtualCluster#concurrently}, which wait for the cluster as effects do. */
final class ConcurrentClients {
  private static final ScopedValue<SimRandom> THINK_TIMES = ScopedValue.newInstance();

  private final World world;
  private final Supplier<SimRuntime> newProcess;
  private int started;
  private int running;

  ConcurrentClients(World world, Supplier<SimRuntime> newProcess) {
    this.world = world;
    this.newProcess = newProcess;
  }

  static boolean isCurrentThread() {
    return THINK_TIMES.isBound();
  }

  /** Delays a client's next request, so that seeds differ in how the requests interleave. */
  static void think() {
    SimRuntime process = isCurrentThread() ? SimRuntime.ofEffect() : null;
    if (process != null) {
      SimRandom random = THINK_TIMES.get();
      try {
        process.sleep(random.between(1, random.pick(100_000, 2_000_000, 20_000_000)));
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  int running() {
    return running;
  }

  /** Starts a client. The future completes with what it throws. */
  FutureTask<?> start(Runnable client) {
    FutureTask<?> outcome = new FutureTask<>(client, true);
    SimRuntime process = newProcess.get();
    SimRandom random = world.random("client." + ++started);
    running++;
    process.spawn(
        "client-" + started,
        () -> {
          process.runApplicationCode(() -> ScopedValue.where(THINK_TIMES, random).run(outcome));
          running--;
        });
    return outcome;
  }
}
